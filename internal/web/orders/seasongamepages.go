package orders

import (
	"errors"
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the page with the games of a season ticket, and the page on which one of them is transferred or returned.

var gameStateTexts = map[holdfast.GameState]string{
	holdfast.GameCovered:         locale.Message("On your season ticket"),
	holdfast.GamePlayed:          locale.Message("Played"),
	holdfast.GameCancelled:       locale.Message("Cancelled"),
	holdfast.GameOwnTicket:       locale.Message("Separate ticket"),
	holdfast.GameTransferPending: locale.Message("Transfer pending"),
	holdfast.GameTransferred:     locale.Message("Transferred"),
	holdfast.GameReturned:        locale.Message("Returned for resale"),
	holdfast.GameRefunded:        locale.Message("Refunded"),
	holdfast.GameExchanged:       locale.Message("Exchanged"),
}

// gamesLink returns the link from a season ticket to gamesPage, or nil for any other ticket.
func gamesLink(p *server.PageRequest, link ticketLink, t holdfast.Ticket) *page.Link {
	if !p.Event.Spec().IsSeason() || !link.holds(t) || link.ofStaff || t.Ended || t.AddOn {
		return nil
	}
	return &page.Link{Text: p.Locale.Text("Games: pass one on or give it back"), URL: link.gamesPath(t.Number, "")}
}

func (s *Service) gamesPage(r *server.Request, t heldTicket) error {
	games, err := s.gamesOf(r, t)
	if err != nil {
		return err
	}
	p := r.NewPage()
	v := page.GamesView{Frame: p.Frame, Event: present.EventHead(p), Seat: present.Seat(p, t.Ticket), Tickets: t.link.path(""),
		AwaitsPayment: t.link.order.InvoiceOpen || t.link.order.State == holdfast.OrderCapturing}
	now := s.cfg.Now()
	mayChange := s.mayProveBuyer(r, t.link)
	for _, g := range games {
		head := present.EventHeadOf(p, g.date.Spec())
		shown := page.Game{ID: g.Event.String(), Title: head.Title, When: head.When, State: p.Locale.Text(gameStateTexts[g.State]),
			IsValid: g.State == holdfast.GameCovered || g.State.HasOwnTicket(), OwnTicket: s.ownTicketPath(t, &g)}
		add := func(isOffered bool, text, anchor string) {
			if isOffered && mayChange {
				shown.Actions = append(shown.Actions, page.Link{Text: text, URL: t.link.gamesPath(t.Number, "/"+shown.ID) + anchor})
			}
		}
		add(g.State == holdfast.GameTransferPending, p.Locale.Text("Cancel transfer"), "")
		add(g.Allows(holdfast.MayWithdrawResale, now), p.Locale.Text("Take it back"), "")
		add(g.Allows(holdfast.MayTransfer, now) && s.canEmailTickets(), p.Locale.Text("Pass on"), "#transfer-h")
		add(g.Allows(holdfast.MayResell, now), p.Locale.Text("Give back"), "#return-h")
		v.Games = append(v.Games, shown)
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Games(w, v) })
}

// verifyForGames is verifyFirst for the page of a game.
func verifyForGames(r *server.Request, t heldTicket, _ error) error {
	return r.SeeOther(t.link.verifyPath(t.Number) + "&games=1")
}

func (s *Service) changeGamePage(r *server.Request, t heldTicket) error {
	game, err := s.namedGame(r, t)
	if err != nil {
		return err
	}
	return s.writeChangeGame(r.NewPage(), t, &game, nil)
}

func (s *Service) writeChangeGame(p *server.PageRequest, t heldTicket, g *ticketGame, wrong map[string]string) error {
	onDate := p.OnDate(g.date)
	spec := &onDate.View.Event.Spec
	now := s.cfg.Now()
	v := page.ChangeTicketView{Frame: p.Frame, Event: present.EventHead(onDate), Seat: present.Seat(p, t.Ticket),
		Action: t.link.gamesPath(t.Number, "/"+g.Event.String()), Tickets: t.link.gamesPath(t.Number, ""),
		Email: p.PostFormValue("email"), Errors: wrong, Detaches: g.State == holdfast.GameCovered,
		CanTransfer: s.canEmailTickets() && g.Allows(holdfast.MayTransfer, now), TransferUntil: deadline(onDate, spec.TransferRules()),
		CanReturn: g.Allows(holdfast.MayResell, now), ReturnUntil: deadline(onDate, spec.ResaleRules()),
		Returned: g.Allows(holdfast.MayWithdrawResale, now), IsOfFriend: t.link.only != 0}
	if g.State == holdfast.GameTransferPending {
		v.PendingUntil = acceptDeadline(onDate, g.Pending)
		v.PendingTo = s.personOf(onDate.Request, g.Pending.ID.Hold()).Email.String()
	}
	if v.CanReturn || v.Returned {
		v.OnSaleFrom = onSaleFrom(p, t.Seat, spec)
	}
	if !v.IsOfFriend {
		v.Refund = present.Money(p, g.ResaleMinor)
		v.Kept = present.Money(p, g.KeptMinor)
		v.IsPaidOutByStaff = g.IsPaidOutByStaff
		v.OffersCredit = g.ResaleMinor > 0 && s.offersCredit(p.Request, &t.link.order)
	}
	status := http.StatusOK
	if wrong != nil {
		status = http.StatusBadRequest
	}
	return p.Render(status, func(w io.Writer) error { return s.cfg.Pages.ChangeTicket(w, v) })
}

func (s *Service) changeGameForm(r *server.Request, t heldTicket) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	game, err := s.namedGame(r, t)
	if err != nil {
		return err
	}
	l := r.Language()
	var action holdfast.GameAction
	var done string
	switch r.PostFormValue("action") {
	case "transfer":
		action = holdfast.TransferGame
		done = l.Text("We have emailed your friend. Until they accept, you have a separate ticket for this game.")
	case "return":
		action = holdfast.ReturnGame
		done = l.Text("You have returned your seat for this game. Your season ticket stays valid for the others.")
	case "cancel-transfer", "withdraw-return":
		action = holdfast.TakeBackGame
		done = l.Text("The game is yours. Enter with its separate ticket, not with your season ticket.")
	default:
		return apierror.Invalid("action", "unknown")
	}
	switch err := s.changeGame(r, t, &game, action, r.PostFormValue("email")); {
	case isInvalid(err, "email"):
		wrong := map[string]string{"email": l.Text("Please enter an email address like name@example.org.")}
		return s.writeChangeGame(r.NewPage(), t, &game, wrong)
	case errors.Is(err, holdfast.SeatTaken):
		r.SetErrorNotice(errSeatResold)
	case err != nil:
		r.SetErrorNotice(err)
	default:
		r.SetNotice(page.NoticeSuccess, done)
	}
	return r.SeeOther(t.link.gamesPath(t.Number, ""))
}

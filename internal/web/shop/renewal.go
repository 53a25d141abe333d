package shop

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/firstright"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the page on which holders claim or decline their first rights. They come by the link of an email, or signed in
// from My tickets. Like the link of an offer, it is no sign-in: the order belongs to the browser that makes it.

// ownRights are those of the visitor's address.
type ownRights struct {
	renewal holdfast.Renewal
	rights  []holdfast.Right
}

// holderAddress returns the hash of the address that the request proves. It is zero if there is no link and no session.
func (s *Service) holderAddress(p *server.PageRequest) (address holdfast.EmailHash, _ error) {
	if token := p.FormValue("t"); token != "" {
		address, isValid := s.cfg.Secret.VerifyRenewalToken(token, p.Event.Ref.ID)
		if !isValid {
			return address, apierror.NotFound("link")
		}
		return address, nil
	}
	organization := p.Event.Spec().Organization
	if c, ok := s.cfg.SignIn.CustomerOf(p.Request, organization); ok && s.cfg.Persons != nil {
		address = s.cfg.Persons.EmailHash(organization, c.Email)
	}
	return address, nil
}

// withOwnRights wraps a handler of the renewal page.
func (s *Service) withOwnRights(next func(*server.PageRequest, ownRights) error) func(*server.PageRequest) error {
	return func(p *server.PageRequest) error {
		address, err := s.holderAddress(p)
		if err != nil {
			return err
		}
		if address == (holdfast.EmailHash{}) {
			return p.SeeOther("/find")
		}
		if err := s.cfg.Queue.LimitBuyer(p.Request, holdfast.BuyerID(address)); err != nil {
			return err
		}
		var own ownRights
		if own.renewal, err = conn.Ask(p.Context(), s.cfg.Client, p.Event.Ref, query.Renewal, query.None{}); err != nil {
			return err
		}
		if own.rights, err = firstright.OfAddress(p.Context(), s.cfg.Client, &own.renewal, address); err != nil {
			return err
		}
		if slices.ContainsFunc(own.rights, func(right holdfast.Right) bool { return !ordersummary.Describes(p.View.Event, right) }) {
			return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the event has just changed; try again"}
		}
		slices.SortFunc(own.rights, func(a, b holdfast.Right) int { return cmp.Compare(a.Seat, b.Seat) })
		return next(p, own)
	}
}

func (s *Service) renewalPage(p *server.PageRequest, own ownRights) error {
	v := renewalView(p, own)
	_, v.HasBasket = s.OpenHold(p)
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Renewal(w, v) })
}

func renewalView(p *server.PageRequest, own ownRights) page.RenewalView {
	v := page.RenewalView{Frame: p.Frame, Event: present.EventHead(p), Token: p.FormValue("t"), DeadlineMs: own.renewal.DeadlineMs,
		IsOver: own.renewal.State != holdfast.RenewalOpen, Wish: placeWish(p.Event.Spec(), own)}
	event := p.View.Event
	for _, right := range own.rights {
		t := ordersummary.NewTicket(event.Layout, 0, ordersummary.TicketOf(event, right))
		seat := page.RightSeat{Ticket: right.Ticket.String(), Label: t.LabelIn(p.Locale), Price: event.FullPrice(t.Tier, t.Type),
			State: right.State.String()}
		if right.CanBeAnswered() && !v.IsOver {
			v.Open = append(v.Open, seat)
			at, _ := event.Layout.SeatLocation(right.Seat)
			v.HasBox = v.HasBox || event.Spec.Sections[at.Section].Whole
		} else {
			v.Others = append(v.Others, seat)
		}
	}
	return v
}

var errNoSeatChosen = apierror.InvalidInput("ticket", "no_seat_chosen", "choose at least one of your seats")

// renewalForm acts only on tickets that the address holds, whichever the form names.
func (s *Service) renewalForm(p *server.PageRequest, own ownRights) error {
	back := "/renew"
	if token := p.FormValue("t"); token != "" {
		back += "?t=" + url.QueryEscape(token)
	}
	if err := s.saveWish(p, own.rights); err != nil {
		return p.RedirectError(err, back)
	}
	own.rights = slices.DeleteFunc(own.rights, func(right holdfast.Right) bool {
		return !slices.Contains(p.PostForm["ticket"], right.Ticket.String())
	})
	var tickets []holdfast.TicketID
	for _, right := range own.rights {
		tickets = append(tickets, right.Ticket)
	}
	var err error
	switch do := p.PostFormValue("do"); {
	case do == "keep":
	case len(tickets) == 0:
		err = errNoSeatChosen
	case len(tickets) > holdfast.UnitsPerOrderMax:
		err = &holdfast.Refusal{Outcome: holdfast.HoldTooLarge}
	case do == "decline":
		v := renewalView(p, own)
		v.AsksToDecline = len(v.Open) > 0
		return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Renewal(w, v) })
	case do == "give-up":
		err = conn.Of(s.cfg.Client).Send(p.Context(), p.Event.Ref, &command.DeclineRights{Tickets: tickets})
	default:
		if err = s.claimRights(p, tickets); err == nil {
			return p.Redirect("/checkout")
		}
	}
	if err != nil {
		return p.RedirectError(err, back)
	}
	return p.Redirect(back)
}

func (s *Service) claimRights(p *server.PageRequest, tickets []holdfast.TicketID) error {
	ref, err := s.HoldRef(p.Request, holdfast.HoldID{})
	if err != nil {
		return err
	}
	result, err := conn.Of(s.cfg.Client).Submit(p.Context(), ref.Event, &command.ClaimRights{Tickets: tickets, Buyer: ref.Buyer})
	if err != nil {
		return err
	}
	p.SetCookie(CookieHold, result.Hold.String(), server.VisitorLife)
	p.RememberHolder()
	return nil
}

package orders

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file lists the games of a season ticket, and transfers or returns one of them, for the API and for the pages in
// seasongamepages.go. Like transfer.go, it checks only who holds the season ticket.

// A ticketGame is a game of a season ticket with its date.
type ticketGame struct {
	holdfast.TicketGame
	date *eventcache.Event
}

// withSeasonTicket is withHeldTicket for a handler that only shows the ticket, for which its link is enough.
func (s *Service) withSeasonTicket(next func(*server.Request, heldTicket) error) server.Handler {
	return s.withHeldTicket(next, func(r *server.Request, t heldTicket, _ error) error { return next(r, t) })
}

// gamesOf returns the games of a season ticket that have been published.
func (s *Service) gamesOf(r *server.Request, t heldTicket) (games []ticketGame, _ error) {
	all, err := s.cfg.Client.TicketGames(r.Context(), r.Event.Ref, t.link.order.TicketID(t.Ticket))
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, apierror.NotFound("season ticket")
	}
	for _, game := range all {
		date, err := s.cfg.Events.DateOfOrder(r.Context(), game.Event)
		if err != nil {
			return nil, err
		}
		games = append(games, ticketGame{game, date})
	}
	return games, nil
}

// namedGame returns the game whose id or name is in the path.
func (s *Service) namedGame(r *server.Request, t heldTicket) (ticketGame, error) {
	games, err := s.gamesOf(r, t)
	if err != nil {
		return ticketGame{}, err
	}
	name := r.PathValue("game")
	at := slices.IndexFunc(games, func(g ticketGame) bool { return g.Event.String() == name || g.date.Ref.Name == name })
	if at < 0 {
		return ticketGame{}, apierror.NotFound("game")
	}
	return games[at], nil
}

// ownTicketPath returns the page that shows the own ticket of a game to the season ticket's holder, or "" if they have none.
// The link lasts no longer than theirs.
func (s *Service) ownTicketPath(t heldTicket, g *ticketGame) string {
	switch {
	case !g.State.HasOwnTicket():
		return ""
	case g.Holder.IsZero():
		order := holdfast.Order{ID: g.Ticket.Order, Event: g.date.Ref, TicketVersion: t.link.order.TicketVersion}
		return clustersecret.OrderPagePath(order.ID, s.cfg.Secret.OrderTokenLike(t.link.token, &order))
	case t.link.permanent:
		return s.cfg.Secret.HolderPath(g.Ticket, g.Holder)
	}
	token := s.cfg.Secret.HolderTokenUntil(g.Ticket, g.Holder, s.cfg.Now().Add(MyLinkLife))
	return "/o/" + g.Ticket.String() + "?t=" + token
}

// changeGame sends an action to the shard. typed is the friend's address for a transfer.
func (s *Service) changeGame(r *server.Request, t heldTicket, g *ticketGame, action holdfast.GameAction, typed string) (err error) {
	q := checkout.GameChange{Ticket: t.link.order.TicketID(t.Ticket).String(), Version: t.Version, Game: uint32(g.Event),
		Action: action, Language: r.Language().Tag, IdempotencyKey: r.IdempotencyKey}
	switch action {
	case holdfast.TransferGame:
		q.Email, err = s.friendOfGame(r, t, g, typed)
	case holdfast.ReturnGame:
		q.AsCredit, err = s.asksForCreditFor(r, t)
	}
	switch {
	case err != nil:
		return err
	case !s.isEdge() || t.Holder.IsZero():
		return s.sendGameChange(r, &t.link.order, t.Ticket, q)
	}
	err = s.Calls.Do(r.Context(), func(ctx context.Context) error { return s.cfg.PaymentFrontends.ChangeGame(ctx, q) })
	if _, isRefused := errors.AsType[*apierror.Error](err); err == nil || isRefused {
		return err
	}
	s.cfg.Log.WarnContext(r.Context(), "no payment frontend has changed a game of a season ticket", "ticket", q.Ticket, "err", err)
	return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the game cannot be changed right now; try again"}
}

// friendOfGame checks the address to which a game is to be transferred, and the limits that startTransfer has.
func (s *Service) friendOfGame(r *server.Request, t heldTicket, g *ticketGame, typed string) (email.Address, error) {
	if !s.canEmailTickets() {
		return email.Address{}, errNoTransfersWithoutEmail
	}
	address, err := email.ParseRecipient(typed)
	if err != nil {
		return address, err
	}
	// Each game has the limit of one ticket, so that a holder can pass on several games at once.
	ofGame := holdfast.OrderID(holdfast.CommandID(t.link.order.ID).ForEvent(g.Event))
	if wait, ok := s.cfg.Mailer.AllowTransfer(r.Address, address, ofGame, t.Ticket); !ok {
		return address, r.LimitExceeded(wait, "too_many_transfers", "too many transfers were just started; try again later")
	}
	return address, nil
}

// sendGameChange encrypts the people of a change of the ticket t, and sends it. The request's event is the season.
func (s *Service) sendGameChange(r *server.Request, order *holdfast.Order, t holdfast.Ticket, q checkout.GameChange) error {
	req := client.GameRequest{Game: holdfast.EventID(q.Game), Action: q.Action, AsCredit: q.AsCredit}
	req.TicketRequest = client.TicketRequest{Event: r.Event.Ref, Ticket: order.TicketID(t), Version: q.Version,
		IdempotencyKey: q.IdempotencyKey}
	if s.cfg.Persons != nil {
		friend := person.Person{Email: q.Email, Language: q.Language}
		if err := s.cfg.Persons.AddToGameRequest(r.Context(), s.cfg.Client, &req, r.Event.Spec().Organization, t, friend); err != nil {
			return err
		}
	}
	_, err := s.cfg.Client.ChangeGame(r.Context(), req)
	return err
}

func (s *Service) changeGameForEdge(r *server.Request) error {
	q, err := checkout.ReadForwarded[checkout.GameChange](r.Request, s.cfg.Secret.ForwardingKeys(), s.cfg.Now())
	if err != nil {
		return err
	}
	if s.isEdge() {
		return checkout.ErrUnavailable
	}
	id, err := holdfast.ParseTicketID(q.Ticket)
	if err != nil {
		return apierror.NotFound("ticket")
	}
	if err := r.LoadEvent(id.Order.Event().String()); err != nil {
		return err
	}
	order, err := s.cfg.Client.GetOrder(r.Context(), r.Event.Ref, id.Order)
	if err != nil {
		return err
	}
	if int(id.Number) > len(order.Tickets) {
		return apierror.NotFound("ticket")
	}
	if err := s.sendGameChange(r, &order, order.Tickets[id.Number-1], q); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{})
}

// GamesResponse lists the games of a season ticket, the earliest first.
type GamesResponse struct {
	Games []GameResponse `json:"games"`
}

// GameResponse is one game of a season ticket. A friend who holds that sees no amounts.
type GameResponse struct {
	organizer.TicketGame
	// The page of the game's own ticket, while the season ticket's holder has one. Its id and token also open it in this API.
	URL string `json:"url,omitempty"`
}

func (s *Service) getGames(r *server.Request, t heldTicket) error {
	games, err := s.gamesOf(r, t)
	if err != nil {
		return err
	}
	var out GamesResponse
	for _, g := range games {
		if t.link.only != 0 {
			g.ShareMinor = 0
			g.ResaleMinor = 0
		}
		g.Actions &^= holdfast.StaffMayReseat | holdfast.StaffMayRefund
		shown := GameResponse{TicketGame: orderjson.TicketGame(&g.TicketGame, g.date.Spec(), s.cfg.Now())}
		if path := s.ownTicketPath(t, &g); path != "" {
			shown.URL = s.cfg.PublicURL + path
		}
		out.Games = append(out.Games, shown)
	}
	return r.JSON(http.StatusOK, out)
}

// gameChange returns the API's handler of an action.
func (s *Service) gameChange(action holdfast.GameAction) server.Handler {
	return s.ticketChange(func(r *server.Request, t heldTicket) error {
		var in TransferRequest
		if action == holdfast.TransferGame {
			if err := r.ReadJSON(&in); err != nil {
				return err
			}
		}
		game, err := s.namedGame(r, t)
		if err != nil {
			return err
		}
		return s.changeGame(r, t, &game, action, in.Email)
	})
}

func (l ticketLink) gamesPath(number holdfast.TicketNumber, below string) string {
	return l.path("/tickets/" + strconv.Itoa(int(number)) + "/games" + below)
}

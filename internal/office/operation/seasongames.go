package operation

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file lists and changes the single games of a season ticket.

func init() {
	handle(organizer.ListTicketGames, func(c *Call, in *organizer.TicketGamesRequest) (organizer.TicketGameList, error) {
		return c.ticketGames(in.Order, in.Ticket)
	})
	handleChange(organizer.ChangeGame, changeGame, func(c *Call, in *organizer.GameChange) (organizer.TicketGameList, error) {
		return c.ticketGames(in.Order, in.Ticket)
	})
}

// seasonTicket reads a ticket of the call's event, which must be a season. The number 0 stands for the first.
func (c *Call) seasonTicket(order string, number int) (holdfast.TicketID, holdfast.Ticket, error) {
	o, err := c.orderAt(c.finderForRole(), order)
	number = cmp.Or(number, 1)
	switch {
	case err != nil:
	case !c.Event.Spec.IsSeason():
		err = apierror.Invalid("event", "%s is not a season: name the event of the season ticket", c.Event.Name)
	case number < 1 || number > len(o.Tickets):
		err = apierror.Invalid("ticket", "order %s has the tickets 1 to %d", o.Code, len(o.Tickets))
	default:
		return o.TicketID(o.Tickets[number-1]), o.Tickets[number-1], nil
	}
	return holdfast.TicketID{}, holdfast.Ticket{}, err
}

func (c *Call) ticketGames(order string, number int) (out organizer.TicketGameList, _ error) {
	id, _, err := c.seasonTicket(order, number)
	if err != nil {
		return out, err
	}
	games, err := c.Client.TicketGames(c, c.Event.EventRef, id)
	if err != nil {
		return out, err
	}
	dates, err := c.DataClient.Dates(c, c.Event)
	out.Items = []organizer.TicketGame{}
	for _, game := range games {
		if at := slices.IndexFunc(dates, func(date view.Event) bool { return date.ID == game.Event }); at >= 0 {
			out.Items = append(out.Items, orderjson.TicketGame(&game, &dates[at].Spec, c.now()))
		}
	}
	return out, err
}

func changeGame(c *Call, in *organizer.GameChange) error {
	id, ticket, err := c.seasonTicket(in.Order, in.Ticket)
	if err != nil {
		return err
	}
	req := client.GameRequest{TicketRequest: client.TicketRequest{Event: c.Event.EventRef}}
	var friend person.Person
	if req.Action, friend.Email, err = parseGameAction(in); err != nil {
		return err
	}
	if err := c.checkCredit("as_credit", in.AsCredit); err != nil {
		return err
	}
	dates, err := c.DataClient.Dates(c, c.Event)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(dates, func(date view.Event) bool { return date.Name == in.Game || date.ID.String() == in.Game })
	if at < 0 {
		return apierror.Invalid("game", "the show has no date %.60q", in.Game)
	}
	req.Game = dates[at].ID
	if err := c.Vault.AddToGameRequest(c, c.DataClient, &req, c.Event.Spec.Organization, ticket, friend); err != nil {
		return err
	}
	return c.send(&command.StaffChangeGame{Order: id.Order, Ticket: id.Number, Version: ticket.Version, Game: req.Game,
		Action: req.Action, AsCredit: in.AsCredit, Transfer: req.Transfer, EmailHash: req.EmailHash, Person: req.Person,
		Holder: req.Holder, HolderPerson: req.HolderPerson})
}

// previewSeasonEmail is previewEmail if the example of an announcement is a season's order. pretend changes a copy of the game.
func (c *Call) previewSeasonEmail(out *organizer.Announcement, p ordersummary.Purchase, order holdfast.OrderID,
	reason holdfast.NotificationReason, words mail.Words, pretend func(*eventspec.Spec, *holdfast.Order) error) error {
	spec := c.Event.Spec
	if err := pretend(&spec, nil); err != nil {
		return err
	}
	b, err := c.Brands.Of(c, spec.Organization)
	if err != nil {
		return err
	}
	if reason == holdfast.NotificationEventCancelled {
		reason = holdfast.NotificationGameCancelled
	}
	game := ordersummary.New(holdfast.Order{Event: c.Event.EventRef}, spec, c.Event.Layout)
	message, err := mail.PreviewForSeason(p, order, game, reason, words, c.PublicURL+"/o/…", b, b.Language(c.Locale))
	out.Subject = message.Subject
	out.Text = message.Text
	out.HTML = message.HTML
	return err
}

// parseGameAction returns the action of a request and, for a transfer, the friend's address.
func parseGameAction(in *organizer.GameChange) (action holdfast.GameAction, friend email.Address, err error) {
	for known := holdfast.TransferGame; known <= holdfast.RefundGame; known++ {
		if known.String() == in.Action {
			action = known
		}
	}
	switch {
	case action == 0:
		err = apierror.Invalid("action", "it must be transfer, return, take_back, detach or refund")
	case in.AsCredit && action != holdfast.ReturnGame && action != holdfast.RefundGame:
		err = apierror.Invalid("as_credit", "only a return or a refund can give credit")
	case action == holdfast.TransferGame:
		friend, err = email.ParseRecipient(in.Email)
	case in.Email != "":
		err = apierror.Invalid("email", "only a transfer has an address")
	}
	return action, friend, err
}

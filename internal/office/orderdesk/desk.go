// Package orderdesk implements customer support operations: finding an order, correcting its buyer, moving it to other
// seats, and parsing a new date for the event. The dashboard and the command line both use it.
package orderdesk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

// Desk finds and changes the orders of one event. It is safe for concurrent use. Its errors never contain a buyer's
// name or mail address.
type Desk struct {
	Event *view.Event
	// StaffClient sends the commands that change an order. It acts as the staff member, whose permissions the cluster
	// checks and whose name goes into the audit log.
	StaffClient *client.Client
	// DataClient reads orders, and reads and writes buyers' personal data. Access to personal data requires a
	// certificate with the settlement or operator role. DataClient does not act as the staff member, so the caller must
	// check that person's permissions.
	DataClient *client.Client
	Vault      *person.Vault // decrypts personal data; nil means names and mail addresses are not available
}

func invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "order", Field: field, Message: fmt.Sprintf(format, args...)}
}

var errNoVault = invalid("master-keys-file", "names, addresses and answers need the master keys; nothing was changed")

// Order reads an order together with its buyer's personal data. If the order belongs to an event other than d.Event, it
// returns an error of kind holdfast.NotFound.
func (d Desk) Order(ctx context.Context, id holdfast.OrderID) (o report.Order, err error) {
	if o.Order, err = d.DataClient.GetOrder(ctx, d.Event.EventRef, id); err == nil && d.Vault != nil {
		o.Person, _, err = d.Vault.Lookup(ctx, person.StoreOf(d.DataClient), d.Event.EventRef, id.Hold())
		if err == nil {
			o.Holders, err = d.Vault.LookupHolders(ctx, person.StoreOf(d.DataClient), d.Event.EventRef, &o.Order)
		}
	}
	return o, err
}

// ChangeBuyer corrects the name or the mail address of an order, and mails the order to the buyer. An empty argument
// leaves that field unchanged. If the order has no address, no mail is sent. It is safe to retry after an error.
func (d Desk) ChangeBuyer(ctx context.Context, id holdfast.OrderID, name, mail string) error {
	if d.Vault == nil {
		return errNoVault
	}
	o, err := d.Order(ctx, id)
	if err != nil {
		return err
	}
	buyer, name := o.Person, strings.TrimSpace(name)
	buyer.Name, buyer.Mail = cmp.Or(name, buyer.Name), cmp.Or(mail, buyer.Mail)
	// The MailOrder command reissues the tickets and increments the order's ticket version if it is passed a new hash
	// of the email address. That must happen only if the address has really changed. The hash stored in the order
	// cannot show this: it may be missing, or computed with a key that has since been removed.
	//
	// So when the address changes, store the next ticket version in TicketVersionMin, and keep passing the hash until
	// the order has reached that version. A retry then works even if the new address is already stored.
	mailHash := d.Vault.MailHash(d.Event.ID, buyer.Mail)
	hadAddress := o.Person.Mail != "" || o.MailHash != holdfast.MailHash{}
	if hadAddress && mailHash != d.Vault.MailHash(d.Event.ID, o.Person.Mail) {
		buyer.TicketVersionMin, buyer.PreviousMail = o.TicketVersion+1, o.Person.Mail
	}
	firstAddress := o.MailHash == holdfast.MailHash{}
	if o.TicketVersion >= buyer.TicketVersionMin && !firstAddress {
		mailHash = holdfast.MailHash{}
	}
	// Skip needless writes. Each write creates a new encryption key, and the number of keys per order is limited.
	if buyer != o.Person {
		if err := d.storeBuyer(ctx, id, buyer); err != nil {
			return err
		}
	}
	if buyer.Mail == "" {
		if name == "" {
			return invalid("mail", "the order has no address; nothing was sent")
		}
		return nil
	}
	return d.StaffClient.MailOrder(ctx, d.Event.EventRef, id, mailHash)
}

// Reseat moves an order's tickets to other seats. The buyer's answers to per-ticket checkout questions move with them.
// The new seats are named in the format that Desk.Seats accepts. See client.ReseatOrder for the other arguments.
func (d Desk) Reseat(
	ctx context.Context,
	id holdfast.OrderID,
	from []holdfast.SeatIndex,
	to []string,
	block bool,
) error {
	if d.Vault == nil && len(d.Event.Spec.AllQuestions()) > 0 {
		return errNoVault
	}
	o, err := d.Order(ctx, id)
	if err != nil {
		return err
	}
	states, err := d.DataClient.Seats(ctx, d.Event.EventRef)
	if err != nil {
		return err
	}
	request := client.ReseatRequest{Event: d.Event.EventRef, Order: id, From: from, Block: block}
	if request.To, err = d.findSeats(to,
		func(unit holdfast.SeatIndex, _ string) bool { return states.States[unit] == holdfast.Free }); err != nil {
		return err
	}
	for _, unit := range request.To {
		if state := states.States[unit]; state != holdfast.Free && !slices.Contains(from, unit) {
			return invalid("to", "%s is %s; nothing was moved", d.Event.Layout.Label(unit), state)
		}
	}
	if err := d.StaffClient.ReseatOrder(ctx, request); err != nil {
		return err
	}
	if err := d.moveAnswers(ctx, &o, request); err != nil {
		return &holdfast.Error{Kind: holdfast.Unknown, Op: "move order", Err: err,
			Message: "the tickets were moved, but the buyer's answers for them were not"}
	}
	return nil
}

func (d Desk) moveAnswers(ctx context.Context, o *report.Order, request client.ReseatRequest) error {
	answers, moved := o.Person.Answers.List(o.Seats), false
	for i, a := range answers {
		if at := slices.Index(request.From, a.Seat); at >= 0 {
			answers[i].Seat, moved = request.To[at], true
		}
	}
	if !moved {
		return nil
	}
	o.Person.Answers, _ = person.NewAnswers(answers) // cannot fail: the total size is unchanged
	return d.storeBuyer(ctx, o.ID, o.Person)
}

func (d Desk) storeBuyer(ctx context.Context, id holdfast.OrderID, buyer person.Person) error {
	blob, err := d.Vault.Encrypt(ctx, d.Event.ID, id.Hold(), buyer)
	if err != nil {
		return err
	}
	return person.StoreOf(d.DataClient).PutPerson(ctx, d.Event.EventRef, id.Hold(), blob)
}

// Seats converts seat names to the indexes of unrefunded seats in order o. A seat is named in any form that holdfast
// prints. Standing places and add-ons such as parking have no numbers. For those, the name of the section or add-on
// selects any such unit in the order, but is refused if that would choose between price types.
func (d Desk) Seats(o *holdfast.Order, names []string) ([]holdfast.SeatIndex, error) {
	layout := d.Event.Layout
	var untyped []holdfast.Ticket // chosen by a name without a price type
	seats, err := d.findSeats(names, func(unit holdfast.SeatIndex, priceType string) bool {
		i := slices.IndexFunc(
			o.Tickets,
			func(t holdfast.Ticket) bool { return t.Seat == unit && !t.Refunded && t.Status != holdfast.TicketMoved },
		)
		if i >= 0 && priceType == "" {
			untyped = append(untyped, o.Tickets[i])
		}
		return i >= 0 && (priceType == "" || priceType == layout.PriceType(o.Tickets[i].Type))
	})
	if err != nil {
		return nil, err
	}
	for _, chosen := range untyped {
		place := layout.Label(chosen.Seat)
		for _, t := range o.Tickets {
			if !t.Refunded && t.Type != chosen.Type && !slices.Contains(seats, t.Seat) &&
				layout.Label(t.Seat) == place {
				return nil, invalid("seat", "%q fits both %q and %q; give one of these names", place,
					place+" ("+layout.PriceType(chosen.Type)+")", place+" ("+layout.PriceType(t.Type)+")")
			}
		}
	}
	return seats, nil
}

// TicketSeats returns the seats of the named tickets of order o. A name is a ticket's number in the order, its name
// such as K7M3QXA-2, or its id, in any case.
func TicketSeats(o *holdfast.Order, names []string) (seats []holdfast.SeatIndex, err error) {
	for _, name := range names {
		t, err := ticketNamed(o, name)
		switch {
		case err != nil:
			return nil, err
		case t.Status == holdfast.TicketMoved:
			return nil, invalid(
				"ticket",
				"ticket %s has moved to another date: use its new order; nothing was changed",
				name,
			)
		case t.SeatReturned && t.Status != holdfast.TicketReturned:
			return nil, invalid("ticket", "ticket %s is already refunded; nothing was changed", name)
		}
		seats = append(seats, t.Seat)
	}
	return seats, nil
}

func ticketNamed(o *holdfast.Order, name string) (holdfast.Ticket, error) {
	for _, t := range o.Tickets {
		if name == strconv.Itoa(int(t.Number)) || strings.EqualFold(name, o.TicketID(t).String()) ||
			strings.EqualFold(name, ordersummary.TicketName(o.Code, t.Number)) {
			return t, nil
		}
	}
	return holdfast.Ticket{},
		invalid("ticket", "order %s has the tickets 1 to %d, and no ticket %q", o.Code, len(o.Tickets), name)
}

// findSeats is Layout.PickSeats for the seats of one order.
func (d Desk) findSeats(names []string, fits func(holdfast.SeatIndex, string) bool) ([]holdfast.SeatIndex, error) {
	if len(names) > holdfast.UnitsPerHoldMax {
		return nil, invalid("seat", "%d seats, at most %d", len(names), holdfast.UnitsPerHoldMax)
	}
	units, err := d.Event.Layout.PickSeats(names, fits)
	if err != nil {
		return nil, invalid("seat", "%v", err)
	}
	return units, nil
}

package person

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file gives tickets to the attendees whose addresses their buyer has entered. The shard cannot read those, so a frontend does
// it after the sale: the one that shows the order, or the one that writes the buyer's email, whichever comes first.

// attendeeOf returns the address that a buyer has entered for a ticket of their checkout, or zero.
func (p Person) attendeeOf(t holdfast.Ticket) (address email.Address) {
	for _, answer := range p.Answers.For(cmp.Or(t.Original, t.Number)) {
		if answer.Question == eventspec.AttendeeQuestionID {
			address, _ = email.Parse(answer.Value) // the checkout has checked it
		}
	}
	return address
}

// SendToAttendees gives each ticket of an order to its attendee, unless it has ever been transferred. It is safe to repeat.
// isOutdated says that the order has changed, and must be read again.
func (v *Vault) SendToAttendees(ctx context.Context, c *client.Client, spec *eventspec.Spec, o *holdfast.Order, buyer Person) (
	isOutdated bool, _ error,
) {
	if o.LinkTo(holdfast.Origin) != nil && !o.IsInBasket() {
		return false, nil
	}
	var addresses []email.Address
	ticketsOf := map[email.Address][]holdfast.Ticket{}
	for _, t := range o.Tickets {
		to := buyer.attendeeOf(t)
		hasTransfer := slices.ContainsFunc(o.Transfers, func(x holdfast.Transfer) bool { return x.Ticket == t.Number })
		canChangeHands := t.Valid() && t.Door == "" && !hasTransfer
		if to.IsZero() || !canChangeHands || v.EmailHash(spec.Organization, to) == o.EmailHash {
			continue
		}
		if ticketsOf[to] == nil {
			addresses = append(addresses, to)
		}
		ticketsOf[to] = append(ticketsOf[to], t)
	}
	for _, to := range addresses {
		err := v.assign(ctx, c, spec, o, ticketsOf[to], to, func(holdfast.Ticket) (Person, error) { return buyer, nil })
		if _, isRefused := errors.AsType[*holdfast.Refusal](err); err != nil && !isRefused {
			return isOutdated, err
		}
		// After any other refusal, as when the event no longer emails attendees, the buyer keeps the tickets.
		isOutdated = isOutdated || err == nil || errors.Is(err, holdfast.TicketChanged)
	}
	return isOutdated, nil
}

// CorrectAttendee sends a ticket whose email has bounced to another address, with the others that went to the same one.
func (v *Vault) CorrectAttendee(ctx context.Context, c *client.Client, spec *eventspec.Spec, o *holdfast.Order,
	number holdfast.TicketNumber, to email.Address) error {
	var bounced holdfast.Transfer
	if number >= 1 && int(number) <= len(o.Tickets) {
		bounced, _ = o.Transfer(o.Tickets[number-1].Holder)
	}
	if !bounced.HasBounced {
		return &holdfast.Refusal{Op: "correct an attendee's address", Outcome: holdfast.TransferNotAllowed}
	}
	tickets := slices.DeleteFunc(slices.Clone(o.Tickets), func(t holdfast.Ticket) bool {
		x, _ := o.Transfer(t.Holder)
		return t.Number != number && (!x.HasBounced || x.EmailHash != bounced.EmailHash || !t.Valid())
	})
	return v.assign(ctx, c, spec, o, tickets, to, func(t holdfast.Ticket) (Person, error) {
		holder, _, err := v.Lookup(ctx, StoreOf(c), o.Event, t.Holder.Hold())
		return holder, err
	})
}

// assign gives tickets to an address. Each keeps the answers that its present holder has for it, and so its name if it is
// personalized. That is one command, and so one email, unless they are too many.
func (v *Vault) assign(ctx context.Context, c *client.Client, spec *eventspec.Spec, o *holdfast.Order, tickets []holdfast.Ticket,
	to email.Address, holderOf func(holdfast.Ticket) (Person, error)) error {
	var assigned []command.AssignedTicket
	personBytes := 0
	submit := func() error {
		_, err := conn.Of(c).Submit(ctx, o.Event,
			&command.AssignTickets{Order: o.ID, EmailHash: v.EmailHash(spec.Organization, to), Tickets: assigned})
		return err
	}
	for _, t := range tickets {
		holder, err := holderOf(t)
		if err != nil {
			return err
		}
		attendee := Person{Email: to, Language: holder.Language}
		attendee.Answers, _ = NewAnswers(holder.AnswersFor(t)) // they have fitted before
		attendee.Name = attendee.NameOn(t)
		next := command.AssignedTicket{Ticket: t.Number, Version: t.Version, Transfer: client.NewTransferID(o.Event.ID)}
		if next.Person, err = v.Encrypt(ctx, o.Event.ID, next.Transfer.Hold(), attendee); err != nil {
			return err
		}
		if len(assigned) == command.AssignedTicketsMax || personBytes+len(next.Person) > holdfast.PersonBytesMax {
			if err := submit(); err != nil {
				return err
			}
			assigned = nil
			personBytes = 0
		}
		assigned = append(assigned, next)
		personBytes += len(next.Person)
	}
	return submit()
}

package operation

import (
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the changes of an event that email all its buyers, and their previews.

func init() {
	handleChange(organizer.PostponeEvent, func(c *Call, in *organizer.Postponement) error {
		to, err := parseNewDate(*in, &c.Event.Spec, c.now())
		if err != nil {
			return err
		}
		cmd := to.command(c.Event, in.Confirm)
		if cmd.Text, err = ownWords(in.Text); err != nil {
			return err
		}
		return c.send(cmd)
	}, showEvent)
	handleChange(organizer.ChangeVenue, func(c *Call, in *organizer.VenueChange) error {
		return c.send(&command.ChangeVenue{Venue: c.newVenue(in), Confirm: in.Confirm})
	}, showEvent)
	handleChange(organizer.CancelEvent, func(c *Call, in *organizer.Cancellation) error {
		text, err := ownWords(in.Text)
		if err != nil {
			return err
		}
		return c.send(&command.CancelEvent{Confirm: in.Confirm, Text: text})
	}, showEvent)

	handle(organizer.PreviewPostponement, func(c *Call, in *organizer.Postponement) (organizer.Announcement, error) {
		to, err := parseNewDate(*in, &c.Event.Spec, c.now())
		if err == nil {
			err = to.check(c.Event, c.now())
		}
		if err != nil {
			return organizer.Announcement{}, err
		}
		change := describeDate(to, c.Event.Spec.TimeZone.Name)
		days := daysFrom(&c.Event.Spec, to.Starts)
		for _, day := range days {
			change += fmt.Sprintf(" “%s” starts on %s.", day.Name, eventinfo.Date(day.Starts.UnixMs, &c.Event.Spec, locale.English))
		}
		change += saleAfterPostponement(c.Event.Spec, to.command(c.Event, false), c.now())
		return c.announcement(holdfast.NotificationPostponed, change, in.Text, func(s *eventspec.Spec, o *holdfast.Order) {
			s.Days = days
			d := &s.Details
			if to.Starts.UnixMilli() != d.Starts.UnixMs {
				s.Postponed.FromMs = d.Starts.UnixMs
			}
			d.Doors = eventspec.LocalTime{UnixMs: holdfast.WallMs(to.Doors)}
			d.Starts = eventspec.LocalTime{
				UnixMs: holdfast.WallMs(to.Starts),
			}
			d.Ends = eventspec.LocalTime{UnixMs: holdfast.WallMs(to.Ends)}
			o.ReturnUntil = to.RefundUntil
			for i := range o.Tickets { // the shard allows returns only after the change
				if !o.ReturnUntil.IsZero() && o.SaleKind == holdfast.SoldByPayment {
					o.Tickets[i].Actions |= holdfast.MayReturn
				}
			}
		})
	})
	handle(organizer.PreviewVenueChange, func(c *Call, in *organizer.VenueChange) (organizer.Announcement, error) {
		venue := c.newVenue(in)
		change := "New venue: " + eventinfo.Place(venue) + "."
		return c.announcement(holdfast.NotificationVenueChanged, change, "",
			func(s *eventspec.Spec, _ *holdfast.Order) { s.Details.Venue = venue })
	})
	handle(organizer.PreviewCancellation, func(c *Call, in *organizer.Cancellation) (organizer.Announcement, error) {
		const change = "The sale closes permanently, and every order is refunded, including fees."
		return c.announcement(holdfast.NotificationEventCancelled, change, in.Text, func(s *eventspec.Spec, o *holdfast.Order) {
			s.Status = eventspec.StatusCancelled
			o.Ledger.Owed = o.Ledger.Owed + o.RemainingMinor
			for i, t := range o.Tickets {
				if !t.Refunded {
					o.Tickets[i].Status = holdfast.TicketEventCancelled
				}
			}
		})
	})
}

func (c *Call) newVenue(in *organizer.VenueChange) eventspec.Venue {
	city := c.Event.Spec.Details.Venue.City
	if in.City != nil {
		city = strings.TrimSpace(*in.City)
	}
	return eventspec.Venue{Name: strings.TrimSpace(in.Name), City: city, Address: strings.TrimSpace(in.Address)}
}

// announcement asks the shard whom a change would concern, and writes the email for one of them. pretend makes the change
// in copies of the event and of that order. typed are the organizer's own words.
func (c *Call) announcement(reason holdfast.NotificationReason, change, typed string,
	pretend func(*eventspec.Spec, *holdfast.Order)) (out organizer.Announcement, _ error) {
	text, err := ownWords(typed)
	if err != nil {
		return out, err
	}
	affected, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Affected, query.None{})
	out = organizer.Announcement{Change: change, Orders: affected.Orders, Emails: affected.Emails}
	if reason == holdfast.NotificationEventCancelled {
		out.Refund = &holdfast.Money{AmountMinor: affected.RefundMinor, Currency: c.Event.Spec.Currency}
		out.Manual = &holdfast.Money{AmountMinor: affected.ManualMinor, Currency: c.Event.Spec.Currency}
	}
	if err != nil || affected.Emails == 0 {
		return out, err
	}
	o, err := c.Client.GetOrder(c, c.Event.EventRef, affected.Example)
	if err != nil {
		return out, err
	}
	spec := c.Event.Spec
	pretend(&spec, &o)
	err = c.previewEmail(&out, o, spec, reason, mail.Words{Text: text})
	return out, err
}

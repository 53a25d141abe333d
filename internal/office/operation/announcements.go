package operation

import (
	"cmp"
	"slices"
	"strings"
	"time"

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
		if err := c.checkCredit("credit_days", in.CreditDays > 0); err != nil {
			return err
		}
		return c.send(&command.CancelEvent{Confirm: in.Confirm, Text: text, AllDates: in.AllDates, CreditDays: in.CreditDays})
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
		cmd := to.command(c.Event, false)
		change += describeDays(&c.Event.Spec, cmd)
		change += saleAfterPostponement(c.Event.Spec, cmd, c.now())
		pretend := func(s *eventspec.Spec, o *holdfast.Order) error {
			s.Days = cmd.ApplyTo(c.Event.Spec.Days)
			d := &s.Details
			if to.Starts.UnixMilli() != d.Starts.UnixMs {
				s.Postponed.FromMs = d.Starts.UnixMs
				s.Postponed.FromDayOnly = d.Starts.DayOnly
			}
			d.Doors = eventspec.LocalTime{UnixMs: holdfast.WallMs(to.Doors)}
			d.Starts = cmd.Starts
			d.Ends = eventspec.LocalTime{UnixMs: holdfast.WallMs(to.Ends)}
			if o == nil {
				return nil
			}
			return c.setReturnsAfter(cmd, o)
		}
		return c.announcement(holdfast.NotificationPostponed, query.AffectedRequest{}, change, in.Text, pretend)
	})
	handle(organizer.PreviewVenueChange, func(c *Call, in *organizer.VenueChange) (organizer.Announcement, error) {
		venue := c.newVenue(in)
		if err := checkVenueChange(&c.Event.Spec, venue); err != nil {
			return organizer.Announcement{}, err
		}
		change := "New venue: " + eventinfo.Place(venue) + "."
		pretend := func(s *eventspec.Spec, _ *holdfast.Order) error {
			s.Details.Venue = venue
			return nil
		}
		return c.announcement(holdfast.NotificationVenueChanged, query.AffectedRequest{}, change, "", pretend)
	})
	handle(organizer.PreviewCancellation, func(c *Call, in *organizer.Cancellation) (organizer.Announcement, error) {
		change := "The sale closes permanently, and every order is refunded, including fees."
		if len(c.Event.Seasons) > 0 && !in.AllDates {
			change = "The sale closes permanently, and single tickets are refunded, including fees. Season tickets stay valid for their " +
				"other games, and get back this game's share. Imported tickets get no money from here."
		}
		if err := c.checkCancellation(in); err != nil {
			return organizer.Announcement{}, err
		}
		var choiceUntil time.Time
		if in.CreditDays > 0 {
			choiceUntil = c.now().AddDate(0, 0, int(in.CreditDays))
			change += " Buyers who have paid online can choose credit until " + locale.English.Day(choiceUntil.UTC()) + ". Then the others get their money."
		}
		if c.Event.Waitlisted > 0 {
			change += " The people on the waitlist get your text too."
		}
		pretend := func(s *eventspec.Spec, o *holdfast.Order) error {
			s.Status = eventspec.StatusCancelled
			if o == nil {
				return nil
			}
			return c.pretendRefund(o, choiceUntil)
		}
		return c.announcement(holdfast.NotificationEventCancelled, query.AffectedRequest{AllDates: in.AllDates}, change, in.Text, pretend)
	})
}

// checkVenueChange returns the refusal that the change would get.
func checkVenueChange(s *eventspec.Spec, venue eventspec.Venue) error {
	if s.Status == eventspec.StatusCancelled {
		return invalidOrder("venue", "the event is cancelled")
	}
	return (&command.ChangeVenue{Venue: venue}).Validate()
}

// checkCancellation returns the refusal that the cancellation would get, as far as the event's description decides it.
func (c *Call) checkCancellation(in *organizer.Cancellation) error {
	switch s := &c.Event.Spec; {
	case s.Vouchers.Enabled:
		return invalidOrder("status", "a voucher shop cannot be cancelled, because its vouchers stay valid: pause its sale")
	case s.Status == eventspec.StatusDraft:
		return invalidOrder("status", "the event is a draft that buyers have not seen: delete it instead")
	case in.AllDates && s.IsOver(c.now().UnixMilli()):
		return invalidOrder("all-dates", "this date is over, and would be refunded too: name a coming date of the show")
	}
	return cmp.Or((&command.CancelEvent{CreditDays: in.CreditDays}).Validate(), c.checkCredit("credit_days", in.CreditDays > 0))
}

// pretendRefund asks the shard what the cancellation of its event would refund, and writes that into o.
func (c *Call) pretendRefund(o *holdfast.Order, choiceUntil time.Time) error {
	preview, err := conn.Ask(c, c.Client, o.Event, query.RefundPreview,
		command.Refund{Order: o.ID, Reason: holdfast.RefundOrganizer, EvenIfUsed: true})
	if err != nil {
		return err
	}
	o.Tickets = slices.Clone(o.Tickets)
	for i, t := range o.Tickets {
		if !t.Ended {
			o.Tickets[i].Status = holdfast.TicketEventCancelled
			o.Tickets[i].Refunded = preview.Refused == 0
			o.Tickets[i].Ended = preview.Refused == 0
		}
	}
	for _, part := range preview.Orders {
		if part.Order == o.ID {
			o.Entries = append(slices.Clip(o.Entries), part.Entry)
		}
	}
	for _, payout := range preview.Payouts {
		refund := holdfast.Refund{State: payout.State, Method: payout.Method, AmountMinor: payout.AmountMinor}
		if payout.State == holdfast.RefundIsPending {
			refund.ChoiceUntil = choiceUntil
		}
		o.Refunds = append(slices.Clip(o.Refunds), refund)
	}
	return nil
}

// setReturnsAfter asks the shard what the buyer could return after a postponement, and writes that into o.
func (c *Call) setReturnsAfter(postponement *command.PostponeEvent, o *holdfast.Order) error {
	returns, err := conn.Ask(c, c.Client, c.Event.EventRef, query.PostponementPreview,
		query.PostponementRequest{Order: o.ID, Postponement: *postponement, NowMs: c.now().UnixMilli()})
	if err != nil {
		return err
	}
	o.ReturnUntil = holdfast.WallTime(returns.UntilMs)
	for i := range o.Tickets {
		o.Tickets[i].Actions &^= holdfast.MayReturn
	}
	for _, number := range returns.Tickets {
		o.Tickets[number-1].Actions |= holdfast.MayReturn
	}
	return nil
}

func (c *Call) newVenue(in *organizer.VenueChange) eventspec.Venue {
	city := c.Event.Spec.Details.Venue.City
	if in.City != nil {
		city = strings.TrimSpace(*in.City)
	}
	return eventspec.Venue{Name: strings.TrimSpace(in.Name), City: city, Address: strings.TrimSpace(in.Address)}
}

// announcement asks the shard whom a change would concern, and writes the email for one of them. pretend makes the change
// in copies of the event and of that order, which is nil for a season ticket. typed are the organizer's own words.
func (c *Call) announcement(reason holdfast.NotificationReason, scope query.AffectedRequest, change, typed string,
	pretend func(*eventspec.Spec, *holdfast.Order) error) (out organizer.Announcement, _ error) {
	text, err := ownWords(typed)
	if err != nil {
		return out, err
	}
	affected, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Affected, scope)
	out = organizer.Announcement{Change: change, Orders: affected.Orders, Emails: affected.Emails, SeasonTickets: affected.SeasonTickets}
	if reason == holdfast.NotificationEventCancelled {
		out.Refund = &holdfast.Money{AmountMinor: affected.RefundMinor, Currency: c.Event.Spec.Currency}
		out.Manual = &holdfast.Money{AmountMinor: affected.ManualMinor, Currency: c.Event.Spec.Currency}
		if affected.CreditMinor > 0 {
			out.Credit = &holdfast.Money{AmountMinor: affected.CreditMinor, Currency: c.Event.Spec.Currency}
		}
	}
	if err == nil && scope.AllDates {
		out.Dates, err = c.namesOfDates(affected.Dates)
	}
	if err != nil || affected.Emails == 0 {
		return out, err
	}
	purchase, changed, err := c.pretendChange(affected.Example, affected.Dates, pretend)
	if err != nil {
		return out, err
	}
	if len(changed) == 0 {
		err = c.previewSeasonEmail(&out, purchase, affected.Example, reason, mail.Words{Text: text}, pretend)
		return out, err
	}
	err = c.previewEmail(&out, purchase, changed, reason, mail.Words{Text: text})
	return out, err
}

// namesOfDates returns the names of some dates of the event's show.
func (c *Call) namesOfDates(ids []holdfast.EventID) (names []string, _ error) {
	dates, err := c.DataClient.Dates(c, c.Event)
	for _, date := range dates {
		if slices.Contains(ids, date.ID) {
			names = append(names, date.Name)
		}
	}
	return names, err
}

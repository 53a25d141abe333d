package operation

// This file has the emails in the organizer's own words to the holders of a date.

import (
	"math"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() {
	handleChange(organizer.EmailHolders, func(c *Call, in *organizer.HolderEmail) error {
		words, err := wordsOfEmail(in)
		if err != nil {
			return err
		}
		return c.send(&command.EmailHolders{Subject: words.Subject, Text: words.Text, Confirm: in.Confirm, Waitlist: in.Waitlist})
	}, listMessages)
	handle(organizer.PreviewHolderEmail, previewHolderEmail)
	handle(organizer.ListHolderEmails, listMessages[organizer.EventRef])
}

// wordsOfEmail returns the subject and the text of a request as they are sent.
func wordsOfEmail(in *organizer.HolderEmail) (words mail.Words, _ error) {
	var m mistakes
	words.Subject = m.text("subject", strings.Join(strings.Fields(in.Subject), " "), holdfast.MessageSubjectMax)
	words.Text = m.text("text", in.Text, holdfast.MessageTextMax)
	if words.Subject == "" {
		m.add("subject", "fill this in")
	}
	if words.Text == "" {
		m.add("text", "fill this in")
	}
	return words, m.err()
}

// ownWords returns the text that goes with a postponement or a cancellation, as it is sent. It may be empty.
func ownWords(typed string) (string, error) {
	var m mistakes
	text := m.text("text", typed, holdfast.MessageTextMax)
	return text, m.err()
}

func previewHolderEmail(c *Call, in *organizer.HolderEmail) (out organizer.Announcement, _ error) {
	words, err := wordsOfEmail(in)
	if err != nil {
		return out, err
	}
	anyone := ordersummary.New(holdfast.Order{}, c.Event.Spec, c.Event.Layout)
	purchase := ordersummary.Purchase{Summaries: []ordersummary.Summary{anyone}}
	about := []holdfast.OrderID{anyone.ID}
	reason := holdfast.NotificationMessage
	if in.Waitlist {
		waitlist, err := c.readWaitlist(math.MaxUint32)
		if err != nil {
			return out, err
		}
		out.Change = "Each person on the waitlist who has given an email address gets this email once."
		out.Emails = int64(waitlist.WithEmail)
		reason = holdfast.NotificationWaitlistMessage
	} else {
		affected, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Affected, query.AffectedRequest{})
		if err != nil {
			return out, err
		}
		out.Change = "Each person who holds a ticket gets this email once."
		out.Orders = affected.Orders
		out.Emails = affected.Holders
		out.SeasonTickets = affected.SeasonTickets
		if affected.Holders > 0 {
			unchanged := func(*eventspec.Spec, *holdfast.Order) error { return nil }
			if purchase, about, err = c.pretendChange(affected.Example, affected.Dates, unchanged); err != nil {
				return out, err
			}
			if len(about) == 0 {
				err = c.previewSeasonEmail(&out, purchase, affected.Example, reason, words, unchanged)
				return out, err
			}
		}
	}
	err = c.previewEmail(&out, purchase, about, reason, words)
	return out, err
}

// pretendChange reads the purchase of an order, and lets pretend change copies of each order that has open tickets, and of its
// event. It returns the orders that were changed. Unless dates is nil, the orders of other dates are left alone.
func (c *Call) pretendChange(example holdfast.OrderID, dates []holdfast.EventID,
	pretend func(*eventspec.Spec, *holdfast.Order) error) (p ordersummary.Purchase, changed []holdfast.OrderID, err error) {
	p.Purchase, err = c.Client.GetPurchase(c, holdfast.EventRef{ID: example.Event()}, example)
	if err != nil {
		return p, nil, err
	}
	for _, o := range p.Orders {
		event, err := c.DataClient.Event(c, holdfast.EventRef{ID: o.Event.ID})
		if err != nil {
			return p, nil, err
		}
		isOpen := slices.ContainsFunc(o.Tickets, func(t holdfast.Ticket) bool { return !t.Ended })
		if isOpen && (dates == nil || slices.Contains(dates, o.Event.ID)) {
			booked := len(o.Entries)
			if err := pretend(&event.Spec, &o); err != nil {
				return p, nil, err
			}
			for _, entry := range o.Entries[booked:] {
				p.Breakdown = withoutDate(p.Breakdown, o.Event.ID, entry)
			}
			changed = append(changed, o.ID)
		}
		p.Summaries = append(p.Summaries, ordersummary.New(o, event.Spec, event.Layout))
	}
	return p, changed, nil
}

// withoutDate returns the breakdown of a purchase after a ledger entry has refunded its tickets for one date.
func withoutDate(b holdfast.Breakdown, date holdfast.EventID, refund holdfast.LedgerEntry) holdfast.Breakdown {
	amounts := refund.Amounts()
	b.Total.AmountMinor += amounts.Total()
	if b.Total.AmountMinor == 0 {
		return holdfast.Breakdown{Total: b.Total}
	}
	rest := amounts.Total()
	b.Items = slices.DeleteFunc(slices.Clone(b.Items), func(item holdfast.BreakdownItem) bool {
		if item.Event == date {
			rest += item.AmountMinor
		}
		return item.Event == date
	})
	for _, part := range refund.Parts {
		if part.Kind == holdfast.PartOrderFee {
			b.OrderFeeMinor += part.Amounts.Total()
			rest -= part.Amounts.Total()
		}
	}
	b.DiscountMinor += rest
	b.FeesMinor += amounts.FeesMinor
	b.TaxMinor += amounts.Tax()
	return b
}

// previewEmail sets the email of an announcement to that about some orders of a purchase.
func (c *Call) previewEmail(out *organizer.Announcement, p ordersummary.Purchase, about []holdfast.OrderID,
	reason holdfast.NotificationReason, words mail.Words) error {
	b, err := c.Brands.Of(c, c.Event.Spec.Organization)
	if err != nil {
		return err
	}
	message, err := mail.Preview(p, about, reason, words, c.PublicURL+"/o/…", b, b.Language(c.Locale), c.Wallets)
	out.Subject = message.Subject
	out.Text = message.Text
	out.HTML = message.HTML
	return err
}

func listMessages[In any](c *Call, _ *In) (organizer.HolderEmailList, error) {
	all, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Messages, query.None{})
	list := organizer.HolderEmailList{Items: []organizer.SentEmail{}}
	for _, m := range all {
		list.Items = append(list.Items, organizer.SentEmail{
			SentAt:     m.SentAt.UTC(),
			Subject:    m.Subject,
			Text:       m.Text,
			Recipients: m.Recipients,
			Waitlist:   m.ToWaitlist,
			Sending:    m.Sending,
		})
	}
	return list, err
}

package operation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file says whom an erasure would erase, and what depends on their data.

func init() { handle(organizer.PreviewErasure, previewErasure) }

func previewErasure(c *Call, in *organizer.OrderRef) (out organizer.ErasurePreview, _ error) {
	p, records, record, err := c.openRecords(in.Order)
	if err != nil {
		return out, err
	}
	out = organizer.ErasurePreview{Name: cmp.Or(p.Name, p.Billing.Name), Email: p.Email.String(), Subscribed: record.IsSubscribed()}
	out.Records = make([]organizer.AffectedRecord, len(records))
	err = parallel.Each(len(records), func(i int) (err error) {
		out.Records[i], err = c.previewRecord(&records[i])
		return err
	})
	if p.isSubscriber() && !p.Email.IsZero() {
		out.Records = slices.Insert(out.Records, 0, organizer.AffectedRecord{Kind: kindSubscription, Title: c.Event.Spec.Organization,
			Name: p.Name})
	}
	return out, err
}

func (c *Call) previewRecord(r *openedRecord) (item organizer.AffectedRecord, err error) {
	item = organizer.AffectedRecord{Kind: r.kind, Event: r.event.Name, Title: r.event.Spec.FullTitle(),
		Date: eventinfo.WhenAndWhere(&r.event.Spec, locale.English), Name: cmp.Or(r.person.Name, r.person.Billing.Name)}
	switch r.kind {
	case kindPurchase:
		err = c.previewPurchase(r, &item)
	case kindTransfer:
		err = c.previewTransfer(r, &item)
	case kindHold:
		err = c.previewHold(r, &item)
	case kindWaitlistEntry:
		item.Effects = []string{"They leave the waitlist, and lose any offer."}
	case kindBallotEntry:
		item.Effects = []string{"Their entry in the ballot is withdrawn, and they lose any offer."}
	}
	item.Effects = append(effectsOf(&item), item.Effects...)
	return item, err
}

func (c *Call) previewPurchase(r *openedRecord, item *organizer.AffectedRecord) error {
	p := &r.purchase
	item.Code = p.Code.String()
	if due := p.Balance.DueMinor; due > 0 {
		item.Due = &holdfast.Money{AmountMinor: due, Currency: r.event.Spec.Currency}
	}
	if owed := p.Balance.OwedMinor(); owed > 0 {
		item.Owed = &holdfast.Money{AmountMinor: owed, Currency: r.event.Spec.Currency}
	}
	if p.PaymentLink != nil {
		item.Effects = append(item.Effects, "The payment link for their exchange is cancelled.")
	}
	if numbers, latest := person.InvoiceNumbers(p, r.person); len(numbers) > 0 {
		item.Invoices = numbers
		item.KeptUntilYear = person.LastYearKept(&r.event.Spec, latest)
	}
	hasFriends := false
	for i := range p.Orders {
		if err := c.previewTickets(r, &p.Orders[i], holdfast.TransferID{}, item); err != nil {
			return err
		}
		hasFriends = hasFriends || slices.ContainsFunc(p.Orders[i].Tickets, func(t holdfast.Ticket) bool { return !t.Holder.IsZero() })
	}
	if hasFriends {
		item.Effects = append(item.Effects, "Friends who hold tickets of this order are not erased.")
	}
	return nil
}

func (c *Call) previewTransfer(r *openedRecord, item *organizer.AffectedRecord) error {
	item.Effects = []string{"The buyer who sent the ticket is not erased."}
	if r.person.Email.IsZero() {
		return nil
	}
	for o, err := range c.DataClient.OrdersHeldBy(c, r.event.EventRef, c.Vault.EmailHash(r.event.Spec.Organization, r.person.Email)) {
		if err == nil {
			err = c.previewTickets(r, &o, holdfast.TransferID(r.Hold), item)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// previewTickets adds the valid tickets and the vouchers that one holder has in an order.
func (c *Call) previewTickets(r *openedRecord, o *holdfast.Order, holder holdfast.TransferID, item *organizer.AffectedRecord) error {
	for _, t := range o.Tickets {
		switch {
		case t.Holder != holder || t.Ended || t.AddOn:
		case r.event.Spec.Vouchers.Enabled:
			v, err := conn.Ask(c, c.DataClient, r.event.EventRef, query.Voucher, query.VoucherRequest{Voucher: o.TicketID(t)})
			if err != nil && !errors.Is(err, holdfast.NotFound) {
				return err
			}
			if v.BalanceMinor > 0 {
				item.Vouchers = append(item.Vouchers, holdfast.Money{AmountMinor: v.BalanceMinor, Currency: v.Currency})
			}
		case t.Valid():
			item.Tickets++
		}
	}
	return nil
}

func (c *Call) previewHold(r *openedRecord, item *organizer.AffectedRecord) error {
	link, err := c.DataClient.GetPaymentLink(c, r.event.EventRef, r.Hold)
	switch {
	case errors.Is(err, holdfast.NotFound):
		return nil
	case err != nil || link.State != holdfast.PaymentLinkOpen:
		return err
	case link.Transfer != nil:
		item.Effects = []string{"Their bank transfer " + link.Transfer.Reference.String() + " is cancelled, and its seats go back on sale."}
		if paid := link.Amount.AmountMinor - link.Transfer.DueMinor; paid > 0 {
			item.Owed = &holdfast.Money{AmountMinor: paid, Currency: link.Amount.Currency}
			item.Effects = append(item.Effects, "To refund what they have paid, cancel it yourself before you erase.")
		}
	default:
		item.Effects = []string{"Their payment link for " + locale.English.Money(link.Amount) + " is cancelled, and its seats go back on sale."}
	}
	return nil
}

func effectsOf(r *organizer.AffectedRecord) (sentences []string) {
	add := func(format string, args ...any) { sentences = append(sentences, fmt.Sprintf(format, args...)) }
	if r.Due != nil {
		add("They still have to pay %s. You will not be able to remind them.", locale.English.Money(*r.Due))
	}
	if r.Owed != nil {
		add("You still owe them %s. Pay it first: their bank details are erased too.", locale.English.Money(*r.Owed))
	}
	for _, balance := range r.Vouchers {
		add("A gift voucher still has %s. It stays valid, but cannot be sent again.", locale.English.Money(balance))
	}
	if r.Tickets == 1 {
		add("1 ticket stays valid.")
	} else if r.Tickets > 1 {
		add("%d tickets stay valid.", r.Tickets)
	}
	if len(r.Invoices) > 0 {
		add("The addressee stays on invoice %s until the end of %d.", strings.Join(r.Invoices, ", "), r.KeptUntilYear)
	}
	return sentences
}

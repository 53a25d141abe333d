package ordersummary

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file arranges a purchase as buyers and staff see it, whichever of its orders has what.

// Purchase is a purchase with the names of its dates and tickets.
type Purchase struct {
	holdfast.Purchase
	Summaries []Summary // Summaries[i] is that of Orders[i]
}

// Purchase reads the purchase to which an order of the event belongs, in one request if its dates are cached.
func (reader *OrderReader) Purchase(ctx context.Context, ref holdfast.EventRef, id holdfast.OrderID) (Purchase, error) {
	purchase, err := reader.client.GetPurchase(ctx, ref, id)
	if err != nil {
		return Purchase{}, err
	}
	p := Purchase{Purchase: purchase}
	for _, order := range purchase.Orders {
		summary, err := reader.summarize(ctx, holdfast.EventRef{ID: order.Event.ID, Shard: order.Event.Shard}, order)
		if err != nil {
			return Purchase{}, err
		}
		p.Summaries = append(p.Summaries, summary)
	}
	return p, nil
}

// Summary returns the summary of the purchase's order with this id, or nil.
func (p *Purchase) Summary(id holdfast.OrderID) *Summary {
	for i := range p.Summaries {
		if p.Summaries[i].ID == id {
			return &p.Summaries[i]
		}
	}
	return nil
}

// Bill names the lines of the purchase's breakdown. If its tickets are for several dates, each line item has its date in the
// language l.
func (p *Purchase) Bill(l *locale.Locale) Bill {
	all := p.Breakdown.Items
	hasSeveralDates := slices.ContainsFunc(all, func(item holdfast.BreakdownItem) bool { return item.Event != all[0].Event })
	items := make([]LineItem, len(all))
	for i, item := range all {
		date := &p.Summaries[slices.IndexFunc(p.Summaries, func(s Summary) bool { return s.Event.ID == item.Event })]
		items[i] = newLineItem(date.Spec, date.Layout, item)
		if hasSeveralDates {
			items[i].Date = eventinfo.TitleAndWhen(date.Spec, l)
		}
	}
	return billOf(&p.Breakdown, items, p.Summaries[0].Spec)
}

// IsPaidElsewhere reports whether the purchase was imported, and has had no change that cost anything. Its bill says nothing then.
func (p *Purchase) IsPaidElsewhere() bool {
	return p.Orders[0].IsImported() && !slices.ContainsFunc(p.Orders, func(o holdfast.Order) bool { return o.Amount.AmountMinor != 0 })
}

// PurchaseTicket is a ticket with the order that has it.
type PurchaseTicket struct {
	Ticket
	Order *Summary
}

// ID returns the ticket's id.
func (t PurchaseTicket) ID() holdfast.TicketID {
	return holdfast.TicketID{Order: t.Order.ID, Number: t.Number}
}

// Tickets returns all tickets and add-ons in the order of their sale, including those that have ended.
func (p *Purchase) Tickets() (all []PurchaseTicket) {
	for i := range p.Summaries {
		for _, t := range p.Summaries[i].Tickets {
			all = append(all, PurchaseTicket{t, &p.Summaries[i]})
		}
	}
	return all
}

// Date is what a purchase has for one date of its show.
type Date struct {
	Event   holdfast.EventID
	Spec    *eventspec.Spec
	Tickets []PurchaseTicket // those that have not ended, sorted by Ticket.Compare
}

// Dates returns the dates that have a ticket or an add-on that has not ended, the earliest first.
func (p *Purchase) Dates() (dates []Date) {
	for _, t := range p.Tickets() {
		if t.Ended {
			continue
		}
		at := slices.IndexFunc(dates, func(d Date) bool { return d.Event == t.Order.Event.ID })
		if at < 0 {
			at = len(dates)
			dates = append(dates, Date{Event: t.Order.Event.ID, Spec: t.Order.Spec})
		}
		dates[at].Tickets = append(dates[at].Tickets, t)
	}
	for _, date := range dates {
		slices.SortStableFunc(date.Tickets, func(a, b PurchaseTicket) int { return a.Compare(b.Ticket) })
	}
	slices.SortStableFunc(dates, func(a, b Date) int { return cmp.Compare(a.Spec.Details.Starts.UnixMs, b.Spec.Details.Starts.UnixMs) })
	return dates
}

// SpansDates reports whether the purchase has had tickets for more than one date.
func (p *Purchase) SpansDates() bool {
	return slices.ContainsFunc(p.Summaries, func(s Summary) bool { return s.Event.ID != p.Summaries[0].Event.ID })
}

// Successor returns the ticket that has replaced t in an exchange. An add-on has none.
func (p *Purchase) Successor(t PurchaseTicket) (_ PurchaseTicket, ok bool) {
	for i := range p.Orders {
		origin := p.Orders[i].LinkTo(holdfast.Origin)
		if origin == nil || origin.Order != t.Order.ID || p.Orders[i].SeasonTicket.Number != 0 {
			continue
		}
		for _, next := range p.Summaries[i].Tickets {
			if next.Continues == t.Number {
				return PurchaseTicket{next, &p.Summaries[i]}, true
			}
		}
	}
	return PurchaseTicket{}, false
}

// EndedTicket says in words what has become of a ticket.
type EndedTicket struct {
	Label, Name string
	Date        string // empty unless the purchase spans several dates
	Status      string // such as "Refunded"
	Successor   string // a sentence about the ticket that has replaced it; may be empty
}

var endedTexts = map[holdfast.TicketStatus]string{
	holdfast.TicketRefunded:       locale.Message("Refunded"),
	holdfast.TicketExchanged:      locale.Message("Exchanged"),
	holdfast.TicketEventCancelled: locale.Message("Event cancelled"),
}

// EndedTickets describes the tickets that are gone for good, in the language l.
func (p *Purchase) EndedTickets(l *locale.Locale) (all []EndedTicket) {
	for _, t := range p.Tickets() {
		if !t.Ended {
			continue
		}
		ended := EndedTicket{Label: t.LabelIn(l), Name: t.Name, Status: l.Text(cmp.Or(endedTexts[t.Status], locale.Message("Not paid")))}
		if p.SpansDates() {
			ended.Date = eventinfo.TitleAndWhen(t.Order.Spec, l)
		}
		if next, ok := p.Successor(t); ok {
			label := next.LabelIn(l)
			if next.Order.Event.ID != t.Order.Event.ID {
				label += " · " + eventinfo.TitleAndWhen(next.Order.Spec, l)
			}
			ended.Successor = l.Text("Replaced by {ticket}", "ticket", label)
		}
		all = append(all, ended)
	}
	return all
}

// PurchaseReceipt is a ledger entry that has a receipt or a credit note.
type PurchaseReceipt struct {
	holdfast.LedgerEntry
	OrderIndex int // in Purchase.Orders
}

// Receipts returns the documents of all orders, oldest first.
func (p *Purchase) Receipts() (all []PurchaseReceipt) {
	for i := range p.Orders {
		for _, entry := range p.Orders[i].Entries {
			if entry.Receipt != "" {
				all = append(all, PurchaseReceipt{entry, i})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b PurchaseReceipt) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Receipt, b.Receipt)) })
	return all
}

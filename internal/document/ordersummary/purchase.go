package ordersummary

import (
	"context"
	"slices"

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
		if p.Summaries[i].Order == id {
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
		date := &p.Summaries[slices.IndexFunc(p.Summaries, func(s Summary) bool { return s.Event == item.Event })]
		items[i] = newLineItem(date.Spec, date.layout, item)
		if hasSeveralDates {
			items[i].Date = eventinfo.When(date.Spec, l)
		}
	}
	return billOf(&p.Breakdown, items, p.Summaries[0].Spec)
}

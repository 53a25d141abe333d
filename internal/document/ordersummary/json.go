package ordersummary

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the JSON form of tickets and ledger entries, which webhooks and the organizers' operations share. Amounts are in
// minor units of the order's currency.

func amountsJSON(a holdfast.Amounts) organizer.Amounts {
	return organizer.Amounts{PriceMinor: a.PriceMinor, DiscountMinor: a.DiscountMinor, FeesMinor: a.FeesMinor,
		TaxMinor: a.TaxMinor, TaxIncludedMinor: a.TaxIncludedMinor, TotalMinor: a.Total()}
}

// TaxedJSON returns the JSON form of a sum at one tax rate.
func TaxedJSON(t holdfast.Taxed) organizer.TaxTotal {
	return organizer.TaxTotal{TaxBps: t.TaxBps, NetMinor: t.NetMinor(), TaxMinor: t.TaxMinor, GrossMinor: t.GrossMinor}
}

// TaxesJSON is TaxedJSON for each rate.
func TaxesJSON(all holdfast.Taxes) (out []organizer.TaxTotal) {
	for _, t := range all {
		out = append(out, TaxedJSON(t))
	}
	return out
}

// Records returns the order's tickets and ledger.
func (s Summary) Records() organizer.Records {
	out := organizer.Records{Tickets: []organizer.OrderTicket{}, Ledger: []organizer.LedgerEntry{}}
	for _, t := range s.Tickets {
		out.Tickets = append(
			out.Tickets,
			organizer.OrderTicket{
				ID:        holdfast.TicketID{Order: s.Order, Number: t.Number}.String(),
				Name:      t.Name,
				Status:    t.Status.String(),
				Version:   t.Version,
				Seat:      t.Seat,
				Label:     t.Label,
				PriceType: t.PriceType,
				Refunded:  t.Refunded,
				Extra:     t.Extra,
				PassedOn:  !t.Holder.IsZero(),
				TaxBps:    t.TaxBps,
				Amounts:   amountsJSON(t.Amounts),
			},
		)
	}
	if s.OrderFee != (holdfast.Amounts{}) {
		out.OrderFee = new(amountsJSON(s.OrderFee))
	}
	for _, e := range s.Entries {
		entry := organizer.LedgerEntry{Kind: e.Kind.String(), AtMs: e.At.UnixMilli(), AmountMinor: e.AmountMinor,
			Receipt: e.Receipt, Taxes: TaxesJSON(e.Taxes()), Amounts: amountsJSON(e.Amounts())}
		for _, part := range e.Parts {
			if part.Kind == holdfast.PartTicket {
				entry.Tickets = append(entry.Tickets, TicketName(s.Code, part.Ticket))
			}
		}
		out.Ledger = append(out.Ledger, entry)
	}
	return out
}

package ordersummary

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the JSON form of tickets and ledger entries, which webhooks and the command line share. Amounts are in
// minor units of the order's currency.

// AmountsJSON is holdfast.Amounts with its total.
type AmountsJSON struct {
	PriceMinor       int64 `json:"price_minor"`
	DiscountMinor    int64 `json:"discount_minor"`
	FeesMinor        int64 `json:"fees_minor"`
	TaxMinor         int64 `json:"tax_minor"`
	TaxIncludedMinor int64 `json:"tax_included_minor"`
	TotalMinor       int64 `json:"total_minor"` // the sum of the others, except for tax_included_minor
}

func amountsJSON(a holdfast.Amounts) AmountsJSON {
	return AmountsJSON{a.PriceMinor, a.DiscountMinor, a.FeesMinor, a.TaxMinor, a.TaxIncludedMinor, a.Total()}
}

// TicketJSON is a ticket as it was sold, with its current seat and status.
type TicketJSON struct {
	ID        string             `json:"id"`
	Name      string             `json:"name"`
	Status    string             `json:"status"`
	Version   uint32             `json:"version"`
	Seat      holdfast.SeatIndex `json:"seat"`
	Label     string             `json:"label"`
	PriceType string             `json:"price_type,omitempty"`
	Extra     bool               `json:"extra,omitempty"`
	TaxBps    uint16             `json:"tax_bps"`
	AmountsJSON
}

// EntryJSON is a ledger entry. AmountMinor is the sum that it is about, and the other amounts say how it changes the
// organizer's revenue.
type EntryJSON struct {
	Kind        string   `json:"kind"`
	AtMs        int64    `json:"at_ms"`
	AmountMinor int64    `json:"amount_minor"`
	Tickets     []string `json:"tickets,omitempty"` // names
	AmountsJSON
}

// RecordsJSON has the tickets and the ledger of an order. The tickets and the order fee add up to the order's amount.
type RecordsJSON struct {
	Tickets  []TicketJSON `json:"tickets"`
	OrderFee *AmountsJSON `json:"order_fee,omitempty"`
	Ledger   []EntryJSON  `json:"ledger"`
}

// Records returns the order's tickets and ledger.
func (s Summary) Records() RecordsJSON {
	out := RecordsJSON{Tickets: []TicketJSON{}, Ledger: []EntryJSON{}}
	for _, t := range s.Tickets {
		out.Tickets = append(out.Tickets, TicketJSON{ID: holdfast.TicketID{Order: s.Order, Number: t.Number}.String(),
			Name: t.Name, Status: t.Status.String(), Version: t.Version, Seat: t.Seat, Label: t.Label,
			PriceType: t.PriceType, Extra: t.Extra, TaxBps: t.TaxBps, AmountsJSON: amountsJSON(t.Amounts)})
	}
	if s.OrderFee != (holdfast.Amounts{}) {
		out.OrderFee = new(amountsJSON(s.OrderFee))
	}
	for _, e := range s.Entries {
		entry := EntryJSON{Kind: e.Kind.String(), AtMs: e.At.UnixMilli(), AmountMinor: e.AmountMinor,
			AmountsJSON: amountsJSON(e.Amounts())}
		for _, part := range e.Parts {
			if part.Kind == holdfast.PartTicket {
				entry.Tickets = append(entry.Tickets, TicketName(s.Code, part.Ticket))
			}
		}
		out.Ledger = append(out.Ledger, entry)
	}
	return out
}

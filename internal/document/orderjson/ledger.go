package orderjson

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

func amounts(a holdfast.Amounts) organizer.Amounts {
	return organizer.Amounts{PriceMinor: a.PriceMinor, DiscountMinor: a.DiscountMinor, FeesMinor: a.FeesMinor,
		TaxMinor: a.TaxMinor, TaxIncludedMinor: a.TaxIncludedMinor, TotalMinor: a.Total()}
}

// Taxed returns the JSON form of a sum at one tax rate.
func Taxed(t holdfast.Taxed) organizer.TaxTotal {
	return organizer.TaxTotal{TaxBps: t.TaxBps, NetMinor: t.NetMinor(), TaxMinor: t.TaxMinor, GrossMinor: t.GrossMinor}
}

// Taxes is Taxed for each rate.
func Taxes(all holdfast.Taxes) (out []organizer.TaxTotal) {
	for _, t := range all {
		out = append(out, Taxed(t))
	}
	return out
}

func ledger(o *holdfast.Order) []organizer.LedgerEntry {
	all := []organizer.LedgerEntry{}
	for _, e := range o.Entries {
		entry := organizer.LedgerEntry{Kind: e.Kind.String(), At: formatTime(e.At), AmountMinor: e.AmountMinor,
			Receipt: e.Receipt, Taxes: Taxes(e.Taxes()), DonationMinor: e.DonationMinor(), Amounts: amounts(e.Amounts())}
		for _, part := range e.Parts {
			if part.Kind == holdfast.PartTicket {
				entry.Tickets = append(entry.Tickets, ordersummary.TicketName(o.Code, part.Ticket))
			}
		}
		all = append(all, entry)
	}
	return all
}

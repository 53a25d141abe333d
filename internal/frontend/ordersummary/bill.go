package ordersummary

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
)

// This file groups the shard's amounts into the rows that pages and emails print. The rows always add up.

// Bill is the price of a hold or an order, as a buyer sees it.
type Bill struct {
	LineItems []LineItem     `json:"line_items"` // they add up to the total
	Total     holdfast.Money `json:"total"`
	// The tax that prices and fees already contain. Tax on top of them is a line item.
	TaxIncludedMinor int64 `json:"tax_included_minor,omitempty"`
}

// LineItem is one line of a quote or an order.
type LineItem struct {
	Text        string `json:"text"`
	Count       int    `json:"count,omitempty"` // the number of tickets, which all have one price; 0 for other items
	AmountMinor int64  `json:"amount_minor"`
}

// NewBill returns one line item for each tier, price type and price among the tickets, followed by discount, fees and
// tax. If total is less than their sum, as for an unpaid order that was given credit, the difference is a line item
// too. Texts are in English; pass them to locale.Locale.Text.
func NewBill(spec *eventspec.Spec, layout *eventspec.Layout, tickets []holdfast.Ticket, orderFee holdfast.Amounts,
	total holdfast.Money) Bill {
	type group struct {
		tier  holdfast.TierIndex
		kind  holdfast.PriceTypeIndex
		price int64
	}
	var groups []group
	var sum holdfast.Amounts
	bill := Bill{LineItems: []LineItem{}, Total: total}
	for _, t := range tickets {
		g := group{t.Tier, t.Type, t.Amounts.PriceMinor}
		if !slices.Contains(groups, g) {
			groups = append(groups, g)
			bill.LineItems = append(bill.LineItems, LineItem{Text: ticketText(spec, t.Tier, layout.PriceType(t.Type))})
		}
		item := &bill.LineItems[slices.Index(groups, g)]
		item.Count, item.AmountMinor, sum = item.Count+1, item.AmountMinor+g.price, sum.Plus(t.Amounts)
	}
	feeText, orderFeeText := cmp.Or(spec.PaymentRules.FeeName, locale.Message("Fees")), locale.Message("Order fee")
	if sum.FeesMinor == 0 {
		orderFeeText = cmp.Or(spec.PaymentRules.FeeName, orderFeeText)
	}
	all := sum.Plus(orderFee)
	for _, item := range []LineItem{
		{Text: locale.Message("Discount"), AmountMinor: all.DiscountMinor},
		{Text: feeText, AmountMinor: sum.FeesMinor},
		{Text: orderFeeText, AmountMinor: orderFee.FeesMinor},
		{Text: locale.Message("Tax"), AmountMinor: all.TaxMinor},
		{Text: locale.Message("Credit"), AmountMinor: total.AmountMinor - all.Total()},
	} {
		if item.AmountMinor != 0 {
			bill.LineItems = append(bill.LineItems, item)
		}
	}
	if total.AmountMinor == all.Total() { // the shard does not say how much tax a credit contains
		bill.TaxIncludedMinor = all.TaxIncludedMinor
	}
	return bill
}

// ticketText returns a label for tickets. It includes the tier and the price type where these are needed to distinguish
// the tickets from the event's other tickets.
func ticketText(spec *eventspec.Spec, tier holdfast.TierIndex, priceType string) string {
	switch {
	case int(tier) >= len(spec.Tiers),
		len(spec.Tiers) == 1 && priceType == "": // the caller may not know a new tier yet
		return locale.Message("Tickets")
	case spec.Tiers[tier].Extra || priceType == "":
		return spec.Tiers[tier].Name
	case len(spec.Tiers) == 1:
		return priceType
	}
	return spec.Tiers[tier].Name + ", " + priceType
}

// Change is one row of what happened to an order's money after the sale.
type Change struct {
	At     time.Time
	Text   string
	Amount holdfast.Money // negative if money went back
}

var entryTexts = map[holdfast.LedgerEntryKind]string{
	holdfast.LedgerSale:             locale.Message("Paid again"),
	holdfast.LedgerRefund:           locale.Message("Refund"),
	holdfast.LedgerProviderRefund:   locale.Message("Refund"),
	holdfast.LedgerCaptureFailed:    locale.Message("Payment failed"),
	holdfast.LedgerInvoiceCancelled: locale.Message("Invoice cancelled"),
	holdfast.LedgerChargeback:       locale.Message("Charged back"),
}

// Changes returns one row in the language l for each ledger entry that has changed the order's amount since the sale.
// The order's total and the rows add up to newTotal.
func (s Summary) Changes(l *locale.Locale) (rows []Change, newTotal holdfast.Money) {
	newTotal = s.Total
	for _, entry := range s.Entries[min(1, len(s.Entries)):] {
		minor := entry.Amounts().Total()
		if minor == 0 {
			continue
		}
		var labels []string
		for _, part := range entry.Parts {
			if part.Kind == holdfast.PartTicket && entryTexts[entry.Kind] == entryTexts[holdfast.LedgerRefund] {
				labels = append(labels, s.Tickets[part.Ticket-1].LabelIn(l))
			}
		}
		text := l.Text(entryTexts[entry.Kind])
		if len(labels) > 0 {
			text += ": " + strings.Join(labels, "; ")
		}
		rows = append(rows, Change{entry.At, text, holdfast.Money{AmountMinor: minor, Currency: s.Total.Currency}})
		newTotal.AmountMinor += minor
	}
	return rows, newTotal
}

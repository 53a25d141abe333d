package ordersummary

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file groups the shard's amounts into the rows that pages and emails print. The rows always add up.

// Bill is the price of a hold or a purchase, as buyers and staff see it. Texts are in English; pass them to
// locale.Locale.Text.
type Bill struct {
	LineItems []LineItem     `json:"line_items"` // they add up to the total and the vouchers
	Total     holdfast.Money `json:"total"`
	// The gift vouchers of a hold. The total is what they leave to pay.
	Vouchers []VoucherItem `json:"vouchers,omitempty"`
	// The fees that the line items contain, without tax on top of them, and what the organizer calls them.
	FeesIncludedMinor int64  `json:"fees_included_minor,omitempty"`
	FeeName           string `json:"fee_name,omitempty"`
	// The tax that the line items contain.
	TaxIncludedMinor int64 `json:"tax_included_minor,omitempty"`
}

// LineItem is one line of a quote or an order.
type LineItem struct {
	Text        string `json:"text"`
	Date        string `json:"date,omitempty"`  // set only if a purchase has tickets for several dates; already translated
	Event       string `json:"event,omitempty"` // the date of the tickets; set only in the bill of a basket
	Count       int    `json:"count,omitempty"` // the number of tickets, which all have one price; 0 for other items
	AmountMinor int64  `json:"amount_minor"`
}

// NewBill returns the bill of one sale, such as that of a hold at the checkout. tickets are in the order of their numbers. If
// the total is less than their sum, as for an exchange, a last line item has the credit.
func NewBill(spec *eventspec.Spec, layout *eventspec.Layout, tickets []holdfast.Ticket, orderFee holdfast.Amounts,
	donationMinor int64, total holdfast.Money) Bill {
	all := orderFee
	sold := slices.Clone(tickets)
	for i := range sold {
		sold[i].Ended = false
		all = all.Plus(sold[i].Amounts)
	}
	b := holdfast.Breakdown{OrderFeeMinor: orderFee.Total(), DonationMinor: donationMinor, Total: total}
	spec.Itemize(&b, 0, sold, orderFee)
	credit := total.AmountMinor - all.Total() - donationMinor
	if credit == 0 { // the shard does not say what a credit contains
		b.FeesMinor = all.FeesMinor
		b.TaxMinor = all.Tax()
	}
	items := make([]LineItem, len(b.Items))
	for i, item := range b.Items {
		items[i] = newLineItem(spec, layout, item)
	}
	bill := billOf(&b, items, spec)
	bill.add(locale.Message("Credit"), credit)
	return bill
}

func newLineItem(spec *eventspec.Spec, layout *eventspec.Layout, item holdfast.BreakdownItem) LineItem {
	return LineItem{Text: TicketText(spec, item.Tier, layout.PriceType(item.Type)), Count: item.Count, AmountMinor: item.AmountMinor}
}

// billOf names the amounts of a breakdown. tickets are the line items of b.Items.
func billOf(b *holdfast.Breakdown, tickets []LineItem, spec *eventspec.Spec) Bill {
	bill := Bill{LineItems: tickets, Total: b.Total, FeesIncludedMinor: b.FeesMinor, TaxIncludedMinor: b.TaxMinor}
	bill.add(locale.Message("Discount"), b.DiscountMinor)
	bill.add(locale.Message("Order fee"), b.OrderFeeMinor)
	bill.add(locale.Message("Rounding"), b.RoundingMinor)
	bill.add(locale.Message("Donation"), b.DonationMinor)
	bill.add(locale.Message("Non-refunded amount"), b.KeptMinor)
	bill.add(locale.Message("Cancelled or separate games"), b.GamesMinor)
	bill.add(locale.Message("Refunded fees"), b.RefundedFeesMinor)
	bill.add(locale.Message("Partial refund"), b.RefundedMinor)
	bill.add(locale.Message("Charged back"), b.ChargedBackMinor)
	if bill.FeesIncludedMinor != 0 {
		bill.FeeName = cmp.Or(spec.PaymentRules.FeeName, locale.Message("Fees"))
	}
	return bill
}

// add adds a line item, unless its amount is 0.
func (b *Bill) add(text string, minor int64) {
	if minor != 0 {
		b.LineItems = append(b.LineItems, LineItem{Text: text, AmountMinor: minor})
	}
}

// TicketText returns a label for tickets. It includes the tier and the price type where these are needed to distinguish
// the tickets from the event's other tickets.
func TicketText(spec *eventspec.Spec, tier holdfast.TierIndex, priceType string) string {
	switch {
	case int(tier) >= len(spec.Tiers),
		len(spec.Tiers) == 1 && priceType == "": // the caller may not know a new tier yet
		return locale.Message("Tickets")
	case spec.Tiers[tier].AddOn || priceType == "":
		return spec.Tiers[tier].Name
	case len(spec.Tiers) == 1:
		return priceType
	}
	return spec.Tiers[tier].Name + ", " + priceType
}

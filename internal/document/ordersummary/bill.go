package ordersummary

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file groups the shard's amounts into the rows that pages and emails print. The rows always add up.

// Bill is the price of a hold or an order, as a buyer sees it.
type Bill struct {
	LineItems []LineItem     `json:"line_items"` // they add up to the total
	Total     holdfast.Money `json:"total"`
	// The fees that the line items contain, without tax on top of them, and what the organizer calls them.
	FeesIncludedMinor int64  `json:"fees_included_minor,omitempty"`
	FeeName           string `json:"fee_name,omitempty"`
	// The tax that the line items contain.
	TaxIncludedMinor int64 `json:"tax_included_minor,omitempty"`
}

// LineItem is one line of a quote or an order.
type LineItem struct {
	Text        string `json:"text"`
	Count       int    `json:"count,omitempty"` // the number of tickets, which all have one price; 0 for other items
	AmountMinor int64  `json:"amount_minor"`
}

// NewBill returns one line item for each tier, price type and price among the tickets, at the price that the shop
// advertised: that of an order of one ticket, with fees and tax. Further items lead from there to the total: the
// discount, the fee per order being due only once, rounding, and the credit of an unpaid order or of an exchange. tickets are in the order
// of their numbers. Texts are in English; pass them to locale.Locale.Text.
func NewBill(spec *eventspec.Spec, layout *eventspec.Layout, tickets []holdfast.Ticket, orderFee holdfast.Amounts,
	total holdfast.Money) Bill {
	type group struct {
		tier  holdfast.TierIndex
		kind  holdfast.PriceTypeIndex
		price int64
	}
	var groups []group
	bill := Bill{LineItems: []LineItem{}, Total: total}
	all := orderFee
	listed := int64(0)
	orderFeeLeft := orderFee.Total()
	sameFees := soldWithFeesOf(spec, tickets, orderFee)
	for _, t := range tickets {
		g := group{t.Tier, t.Type, t.Amounts.PriceMinor}
		if !slices.Contains(groups, g) {
			groups = append(groups, g)
			bill.LineItems = append(bill.LineItems, LineItem{Text: TicketText(spec, t.Tier, layout.PriceType(t.Type))})
		}
		price := totalAlone(t, orderFee) - t.Amounts.DiscountMinor
		if sameFees {
			price = spec.FullPrice(t.Tier, t.Amounts.PriceMinor)
		}
		item := &bill.LineItems[slices.Index(groups, g)]
		item.Count = item.Count + 1
		item.AmountMinor = item.AmountMinor + price
		all = all.Plus(t.Amounts)
		listed = listed + price
		orderFeeLeft -= totalAlone(t, orderFee) - t.Amounts.Total()
	}
	orderFeeText := locale.Message("Order fee")
	restText := locale.Message("Rounding")
	if orderFeeLeft < 0 {
		orderFeeText = locale.Message("Order fee already charged")
	}
	if all.DiscountMinor != 0 {
		restText = locale.Message("Discount") // with the fees and the tax that it saves
	}
	for _, item := range []LineItem{
		{Text: restText, AmountMinor: all.Total() - listed - orderFeeLeft},
		{Text: orderFeeText, AmountMinor: orderFeeLeft},
		{Text: locale.Message("Credit"), AmountMinor: total.AmountMinor - all.Total()},
	} {
		if item.AmountMinor != 0 {
			bill.LineItems = append(bill.LineItems, item)
		}
	}
	if total.AmountMinor == all.Total() { // the shard does not say what a credit contains
		bill.TaxIncludedMinor = all.Tax()
		bill.FeesIncludedMinor = all.FeesMinor
	}
	if bill.FeesIncludedMinor != 0 {
		bill.FeeName = cmp.Or(spec.PaymentRules.FeeName, locale.Message("Fees"))
	}
	return bill
}

// totalAlone returns what a ticket cost, with the fee per order if its advertised price contains that.
func totalAlone(t holdfast.Ticket, orderFee holdfast.Amounts) int64 {
	if t.AddOn || t.Amounts.PriceMinor == 0 {
		return t.Amounts.Total()
	}
	return t.Amounts.Total() + orderFee.Total()
}

// soldWithFeesOf reports whether the event's fees and tax give exactly the amounts at which the tickets were sold. Only
// then do they give the advertised prices. Otherwise the organizer has changed them since, or spec is a moment behind.
func soldWithFeesOf(spec *eventspec.Spec, tickets []holdfast.Ticket, orderFee holdfast.Amounts) bool {
	basket := eventspec.Basket{Currency: spec.Currency}
	lines := make([]eventspec.Line, len(tickets))
	var discount eventspec.Promo
	var addOns uint64
	for i, t := range tickets {
		if int(t.Tier) >= len(spec.Tiers) {
			return false
		}
		basket.Add(t.Amounts.PriceMinor, t.AddOn)
		lines[i].PriceMinor = t.Amounts.PriceMinor
		discount.AmountMinor -= t.Amounts.DiscountMinor
		if t.AddOn {
			addOns |= 1 << i
		}
	}
	quote := spec.PaymentRules.Quote(basket, &discount)
	quote.Split(lines, addOns, spec.Currency)
	return quote.AmountsOf(quote.OrderFee()) == orderFee &&
		slices.EqualFunc(lines, tickets, func(l eventspec.Line, t holdfast.Ticket) bool {
			return quote.AmountsOf(l) == t.Amounts
		})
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

// Change is one row of what happened to an order's money after the sale.
type Change struct {
	At     time.Time
	Text   string
	Amount holdfast.Money // negative if money went back
}

var entryTexts = map[holdfast.LedgerEntryKind]string{
	holdfast.LedgerSale:               locale.Message("Paid again"),
	holdfast.LedgerRefund:             locale.Message("Refund"),
	holdfast.LedgerProviderRefund:     locale.Message("Refund"),
	holdfast.LedgerExchange:           locale.Message("Exchanged"),
	holdfast.LedgerCaptureFailed:      locale.Message("Payment failed"),
	holdfast.LedgerInvoiceCancelled:   locale.Message("Invoice cancelled"),
	holdfast.LedgerChargeback:         locale.Message("Charged back"),
	holdfast.LedgerChargebackReversed: locale.Message("Chargeback reversed"),
}

var entriesOfTickets = []holdfast.LedgerEntryKind{holdfast.LedgerRefund, holdfast.LedgerProviderRefund, holdfast.LedgerExchange}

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
			if part.Kind == holdfast.PartTicket && slices.Contains(entriesOfTickets, entry.Kind) {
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

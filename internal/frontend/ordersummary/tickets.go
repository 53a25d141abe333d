package ordersummary

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// TicketItem groups an order's tickets that have the same tier (price category) and price type (such as child).
type TicketItem struct {
	Text        string
	Count       int
	AmountMinor int64
}

// TicketItems splits the total price of the seats into one item per tier and price type. If some seats were returned,
// the prices may not add up to the total; it then returns a single combined item.
func TicketItems(spec *eventspec.Spec, layout *eventspec.Layout, seats []holdfast.SeatIndex, prices []holdfast.SeatPrice, totalMinor int64) (items []TicketItem) {
	type group struct {
		tier holdfast.TierIndex
		kind holdfast.PriceTypeIndex
	}
	sum, found := int64(0), map[group]int{}
	for i := range min(len(seats), len(prices)) {
		g := group{layout.Tier(seats[i]), prices[i].Type}
		at, known := found[g]
		if !known {
			at, found[g] = len(items), len(items)
			items = append(items, TicketItem{Text: ticketText(spec, g.tier, layout.PriceType(g.kind))})
		}
		items[at].Count++
		items[at].AmountMinor += prices[i].AmountMinor
		sum += prices[i].AmountMinor
	}
	if sum != totalMinor || len(seats) != len(prices) {
		return []TicketItem{{Text: LineItemTexts[holdfast.LineItemSeats], Count: len(seats), AmountMinor: totalMinor}}
	}
	return items
}

// ticketText returns a label for tickets. It includes the tier and the price type where these are needed to distinguish
// the tickets from the event's other tickets.
func ticketText(spec *eventspec.Spec, tier holdfast.TierIndex, priceType string) string {
	switch {
	case spec.Tiers[tier].Extra:
		return spec.Tiers[tier].Name
	case len(spec.Tiers) == 1 && priceType == "":
		return LineItemTexts[holdfast.LineItemSeats]
	case len(spec.Tiers) == 1:
		return priceType
	case priceType == "":
		return spec.Tiers[tier].Name
	}
	return spec.Tiers[tier].Name + ", " + priceType
}

// LineItemText names a kind of line item. Fees have the name that the organizer gave them.
func LineItemText(spec *eventspec.Spec, kind holdfast.LineItemKind) string {
	if kind == holdfast.LineItemFee && spec.PaymentRules.FeeName != "" {
		return spec.PaymentRules.FeeName
	}
	return LineItemTexts[kind]
}

package holdfast

import "slices"

// Purchase is all that a buyer has bought in one checkout, and in the changes that followed it, on any dates of one show.
// Buyers and staff call it "the order". Amounts are in minor units of Breakdown.Total.Currency.
type Purchase struct {
	ID   OrderID   // of its first order
	Code OrderCode // of its first order
	// Orders has the first sale and one order for each change, oldest first. The Event of another date than the one that
	// was asked has no Name. If there are more than 16, their Links name no Relative but the first order.
	Orders []Order
	// Status is the first in the list of statuses that one of the orders has, but never StatusExchanged.
	Status OrderStatus
	// Balance is the sum over the orders. CreditMinor and ExchangedMinor are 0, because that money stays in the purchase.
	Balance   Balance
	Breakdown Breakdown // its total is Balance.TotalMinor
	// PaymentLink is the open or outdated link that would change the purchase, or nil.
	PaymentLink *PaymentLink `cbor:",omitempty"`
}

// HasPayableLink reports whether the purchase has a PaymentLink that can be paid now.
func (p *Purchase) HasPayableLink() bool {
	return p.PaymentLink != nil && p.PaymentLink.State == PaymentLinkOpen
}

// Breakdown is the price of what a buyer has now: tickets that were refunded or exchanged are not in it. Its items and the
// amounts from DiscountMinor to ChargedBackMinor add up to Total. All amounts are in minor units, and contain their tax.
type Breakdown struct {
	Items []BreakdownItem `cbor:",omitempty"` // in the order of their first tickets

	DiscountMinor int64 `cbor:",omitzero"` // negative; with the fees and the tax that it saves
	RoundingMinor int64 `cbor:",omitzero"` // fees and tax are rounded for a whole sale, and not for each ticket
	OrderFeeMinor int64 `cbor:",omitzero"`
	DonationMinor int64 `cbor:",omitzero"`
	KeptMinor     int64 `cbor:",omitzero"` // what the organizer has kept of tickets that have ended
	// GamesMinor is negative: the shares of cancelled and detached games, which have left the season tickets among the items.
	GamesMinor int64 `cbor:",omitzero"`
	// These three are negative: money that has gone back to the buyer although the tickets stay.
	RefundedFeesMinor int64 `cbor:",omitzero"`
	RefundedMinor     int64 `cbor:",omitzero"`
	ChargedBackMinor  int64 `cbor:",omitzero"`

	Total Money
	// What the total contains. The fees are without the tax on top of them, and include the order fee.
	FeesMinor, TaxMinor int64 `cbor:",omitzero"`
	// RefundableFeesMinor is what a refund of only the fees would give back.
	RefundableFeesMinor int64 `cbor:",omitzero"`
}

// BreakdownItem is the tickets or add-ons of one date that have the same tier, price type and price.
type BreakdownItem struct {
	Event      EventID
	Tier       TierIndex      `cbor:",omitzero"`
	Type       PriceTypeIndex `cbor:",omitzero"`
	PriceMinor int64          `cbor:",omitzero"` // of each, as in Ticket.Amounts
	Count      int
	// AmountMinor is their advertised price without the order fee: with the other fees and tax, and before any discount.
	AmountMinor int64 `cbor:",omitzero"`
}

// Order returns the purchase's order with this id, or nil.
func (p *Purchase) Order(id OrderID) *Order {
	for i := range p.Orders {
		if p.Orders[i].ID == id {
			return &p.Orders[i]
		}
	}
	return nil
}

// PurchasePayment is a payment, with the order among whose payments it has its number.
type PurchasePayment struct {
	Order OrderID
	OrderPayment
}

// Payments returns the payments of all orders, oldest first.
func (p *Purchase) Payments() (all []PurchasePayment) {
	for i := range p.Orders {
		for _, payment := range p.Orders[i].Payments {
			all = append(all, PurchasePayment{p.Orders[i].ID, payment})
		}
	}
	slices.SortStableFunc(all, func(a, b PurchasePayment) int { return a.At.Compare(b.At) })
	return all
}

// PurchaseRefund is a refund, with the order on which it was granted.
type PurchaseRefund struct {
	Order OrderID
	Refund
}

// Refunds returns the refunds of all orders, oldest first.
func (p *Purchase) Refunds() (all []PurchaseRefund) {
	for i := range p.Orders {
		for _, refund := range p.Orders[i].Refunds {
			all = append(all, PurchaseRefund{p.Orders[i].ID, refund})
		}
	}
	slices.SortStableFunc(all, func(a, b PurchaseRefund) int { return a.GrantedAt.Compare(b.GrantedAt) })
	return all
}

// PurchaseID returns the id of the order's purchase, which is that of its first order.
func (o *Order) PurchaseID() OrderID {
	if o.LinkTo(Origin) == nil {
		return o.ID
	}
	return o.Links[0].Order
}

// PurchaseCode returns the code of the order's purchase. Buyers know all its orders by it.
func (o *Order) PurchaseCode() OrderCode {
	if o.LinkTo(Origin) == nil {
		return o.Code
	}
	return o.Links[0].Code
}

package holdfast

// SeatPrice is the price of one seat of a hold or order, without fees and tax.
type SeatPrice struct {
	Type        PriceTypeIndex
	AmountMinor int64
}

// ChosenPrice is the price that a buyer chooses for a ticket, without fees and tax. The zero value is no choice.
type ChosenPrice struct {
	IsSet       bool  `cbor:"1,keyasint,omitzero"`
	AmountMinor int64 `cbor:"2,keyasint,omitzero"`
}

// ChoosePrice returns the choice of an amount, or no choice for nil.
func ChoosePrice(minor *int64) ChosenPrice {
	if minor == nil {
		return ChosenPrice{}
	}
	return ChosenPrice{IsSet: true, AmountMinor: *minor}
}

// LineItem is one part of an order's total, such as the seats, a discount, a fee or tax.
type LineItem struct {
	Kind        LineItemKind
	AmountMinor int64 // negative for a discount
}

// Amounts is what a ticket, a fee or an order costs, or what a ledger entry books, in minor units. Amounts of the same
// currency can be added field by field.
type Amounts struct {
	PriceMinor       int64 `cbor:",omitzero"`
	DiscountMinor    int64 `cbor:",omitzero"` // negative in a sale, so that it can be added to PriceMinor
	FeesMinor        int64 `cbor:",omitzero"`
	TaxMinor         int64 `cbor:",omitzero"` // tax on top of the discounted price and the fees
	TaxIncludedMinor int64 `cbor:",omitzero"` // tax that the discounted price and the fees contain
}

// Total returns the amount with discount, fees and tax.
func (a Amounts) Total() int64 { return a.PriceMinor + a.DiscountMinor + a.FeesMinor + a.TaxMinor }

// Tax returns the tax in Total, whether it was added or included.
func (a Amounts) Tax() int64 { return a.TaxMinor + a.TaxIncludedMinor }

// Plus returns the sum of a and b.
func (a Amounts) Plus(b Amounts) Amounts {
	return Amounts{a.PriceMinor + b.PriceMinor, a.DiscountMinor + b.DiscountMinor, a.FeesMinor + b.FeesMinor,
		a.TaxMinor + b.TaxMinor, a.TaxIncludedMinor + b.TaxIncludedMinor}
}

// Negated returns the amounts that reverse a.
func (a Amounts) Negated() Amounts {
	return Amounts{-a.PriceMinor, -a.DiscountMinor, -a.FeesMinor, -a.TaxMinor, -a.TaxIncludedMinor}
}

// LineItems returns the line item for the seats, followed by all others that are not zero. They add up to the total,
// except for LineItemTaxIncluded, which is only informational.
func (a Amounts) LineItems() (items []LineItem) {
	for _, item := range [...]LineItem{{LineItemSeats, a.PriceMinor}, {LineItemDiscount, a.DiscountMinor},
		{LineItemFee, a.FeesMinor}, {LineItemTax, a.TaxMinor}, {LineItemTaxIncluded, a.TaxIncludedMinor}} {
		if item.AmountMinor != 0 || item.Kind == LineItemSeats {
			items = append(items, item)
		}
	}
	return items
}

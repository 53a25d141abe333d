package holdfast

// SeatPrice is the price of one seat of a hold or order, without fees and tax.
type SeatPrice struct {
	Type        PriceTypeIndex
	AmountMinor int64
}

// LineItem is one part of an order's total, such as the seats, a discount, a fee or tax.
type LineItem struct {
	Kind        LineItemKind
	AmountMinor int64 // negative for a discount
}

package holdfast

// Discount is what staff take off a sale or a change. The zero value takes nothing off. At most one of Bps, AmountMinor
// and Promo is set. They lower the prices, and fees and tax follow from what is left: see docs/concepts/money.md.
type Discount struct {
	Bps         uint16    `cbor:"1,keyasint,omitzero" audit:"discount_bps"`   // in basis points; 10,000 is the whole price
	AmountMinor int64     `cbor:"2,keyasint,omitzero" audit:"discount_minor"` // off all tickets together, and at most their price
	Promo       PromoCode `cbor:"3,keyasint,omitzero" audit:"-"`              // a promotion of the event; it counts as one use
	WithoutFees bool      `cbor:"4,keyasint,omitzero"`                        // the event's fees are waived
}

// LowersPrices reports whether d does more than waive the fees.
func (d Discount) LowersPrices() bool { return d != Discount{WithoutFees: d.WithoutFees} }

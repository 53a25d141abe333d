package eventspec

// Vouchers makes an event its organization's voucher shop: each of its tickets is a gift voucher that is worth its price.
type Vouchers struct {
	Enabled bool `cbor:"1,keyasint,omitzero"`
	// ValidMonths is how long the vouchers that are issued from now on last; 0 means for ever.
	ValidMonths uint8 `cbor:"2,keyasint,omitzero"`
}

package eventspec

// Vouchers makes an event its organization's voucher shop: each of its tickets is a gift voucher that is worth its price.
type Vouchers struct {
	Enabled bool `cbor:"1,keyasint,omitzero"`
}

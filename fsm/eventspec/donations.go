package eventspec

// Donations lets buyers add a gift of money to their order. It buys nothing, and has no fee, tax or discount. The zero value
// means that the event takes none.
type Donations struct {
	MaxMinor int64  `cbor:"1,keyasint,omitzero"` // the largest donation of one order
	Purpose  string `cbor:"2,keyasint,omitzero"` // optional; one line that buyers read at the checkout
}

// AreTaken reports whether buyers can donate.
func (d Donations) AreTaken() bool { return d.MaxMinor > 0 }

// MayDonate reports whether a buyer may give this amount. They may always give nothing.
func (s *Spec) MayDonate(minor int64) bool {
	return minor >= 0 && minor <= s.PaymentRules.Donations.MaxMinor && s.isInChargeSteps(minor)
}

func (d Donations) validate() error {
	if d.MaxMinor < 0 || d.MaxMinor > PriceMinorMax || d.MaxMinor == 0 && d.Purpose != "" {
		return invalid("checkout.donations.max", "donations need a maximum of 1 to %d minor units", int64(PriceMinorMax))
	}
	return validDetail("checkout.donations.purpose", d.Purpose)
}

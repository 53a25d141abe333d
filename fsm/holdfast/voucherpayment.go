package holdfast

// This file adds up what vouchers pay.

// VouchersMinor returns what some vouchers pay together, in minor units.
func VouchersMinor(all []AppliedVoucher) (minor int64) {
	for _, v := range all {
		minor += v.AmountMinor
	}
	return minor
}

// VouchersMinor returns what vouchers have paid of the order's Amount, in minor units.
func (o *Order) VouchersMinor() (minor int64) {
	for _, p := range o.Payments {
		if p.Method == ByVoucher {
			minor += p.AmountMinor
		}
	}
	return minor
}

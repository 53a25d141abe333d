package eventfile

import "github.com/holdfast-db/holdfast/fsm/eventspec"

// Vouchers makes an event its organization's voucher shop.
type Vouchers struct {
	// Sell gift vouchers instead of tickets. Each tier is an amount. It cannot be changed.
	Enabled bool `yaml:"enabled,omitempty"`
	// How many months a voucher is valid, at least 12. A change applies to those that are issued later.
	ValidMonths uint8 `yaml:"valid_months,omitempty" max:"VoucherMonthsMax" default:"no expiry" example:"36"`
}

func (f *Vouchers) links(spec any) []link {
	s := spec.(*eventspec.Vouchers)
	return []link{{&f.Enabled, &s.Enabled}, {&f.ValidMonths, &s.ValidMonths}}
}

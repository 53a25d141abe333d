package eventspec

import (
	"errors"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestAVoucherCostsWhatItIsWorth(t *testing.T) {
	for field, change := range map[string]func(*Spec){
		"":                      func(*Spec) {},
		"checkout.fees":         func(s *Spec) { s.PaymentRules.FeePerOrderMinor = 100 },
		"checkout.tax":          func(s *Spec) { s.PaymentRules.TaxBps = 700 },
		"checkout.promos":       func(s *Spec) { s.PaymentRules.Promos = []Promo{{Code: holdfast.PromoCode{1}, Bps: 100}} },
		"queue":                 func(s *Spec) { s.Queue.Enabled = true },
		"transfers":             func(s *Spec) { s.Transfers.Enabled = true },
		"resale":                func(s *Spec) { s.Resale.Enabled = true },
		"exchanges":             func(s *Spec) { s.Exchanges.Enabled = true },
		"tiers":                 func(s *Spec) { s.Tiers[0].Range = PriceRange{MaxMinor: 9000} },
		"vouchers.valid_months": func(s *Spec) { s.Vouchers.ValidMonths = 11 },
	} {
		s := Spec{Name: "vouchers", Currency: "eur", Vouchers: Vouchers{Enabled: true},
			Tiers: []Tier{{Name: "Fifty", PriceMinor: 5000}}, Sections: []Section{{Name: "Fifty", Tier: TierOf(0), Capacity: 5}},
			PaymentRules: PaymentRules{Mode: holdfast.ModeTest, Account: "acct"}}
		change(&s)
		got := ""
		err := s.Validate()
		if invalid, ok := errors.AsType[*holdfast.Error](err); ok {
			got = invalid.Field
		}
		if got != field {
			t.Errorf("got %v, want an error about the field %q", err, field)
		}
	}
}

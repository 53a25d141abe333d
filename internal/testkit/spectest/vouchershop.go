package spectest

import (
	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// VoucherShop draws a valid description of a voucher shop, which can have little of what Any draws.
func VoucherShop(t *rapid.T) eventspec.Spec {
	months := rapid.Uint8Range(eventspec.VoucherMonthsMin, eventspec.VoucherMonthsMax).Draw(t, "valid months")
	price := rapid.Int64Range(1, eventspec.PriceMinorMax).Draw(t, "price")
	return eventspec.Spec{
		Name:     "vouchers",
		Currency: "eur",
		Vouchers: eventspec.Vouchers{Enabled: true, ValidMonths: months},
		Tiers:    []eventspec.Tier{{Name: "Voucher", PriceMinor: price}},
		Sections: []eventspec.Section{{Name: "Voucher", Tier: eventspec.TierOf(0), Capacity: 100}},
	}
}

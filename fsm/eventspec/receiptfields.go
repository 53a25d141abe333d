package eventspec

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// MissingForReceipts returns the fields of the event's file that its receipts need, if it sells tickets for real money. A
// receipt cannot be corrected once it is issued. Not every seller has a tax number, so that is not among them.
func (s *Spec) MissingForReceipts() (fields []string) {
	if s.PaymentRules.Mode != holdfast.ModeLive {
		return nil
	}
	if !s.PaymentRules.HasTaxRate() && !s.Vouchers.Enabled {
		fields = append(fields, "checkout.tax.percent")
	}
	if s.Seller.Name == "" {
		fields = append(fields, "seller.name")
	}
	if s.Seller.Address == "" {
		fields = append(fields, "seller.address")
	}
	if fields == nil || slices.Max(s.NormalPrices()) == 0 {
		return nil
	}
	return fields
}

package ordersummary

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// VoucherItem is a gift voucher that pays a part of a quote.
type VoucherItem struct {
	ID          string `json:"id"`           // not its code
	AmountMinor int64  `json:"amount_minor"` // what it pays
	LeftMinor   int64  `json:"left_minor"`   // what stays on it after the sale
}

// PayWith lets vouchers pay a part of a hold's bill, and makes the rest its total.
func (b *Bill) PayWith(vouchers []holdfast.AppliedVoucher) {
	for _, v := range vouchers {
		b.Vouchers = append(b.Vouchers, VoucherItem{ID: v.Voucher.String(), AmountMinor: v.AmountMinor, LeftMinor: v.ReservedMinor - v.AmountMinor})
		b.Total.AmountMinor -= v.AmountMinor
	}
}

// VouchersMinor returns what vouchers pay beside the total.
func (b *Bill) VouchersMinor() (minor int64) {
	for _, v := range b.Vouchers {
		minor += v.AmountMinor
	}
	return minor
}

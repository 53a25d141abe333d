package brand

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file has the texts that a new voucher shop gets. They are stored in one language, and translated until the organizer
// changes them.

// VoucherShopTitle returns the title of a new voucher shop.
func VoucherShopTitle(l *locale.Locale) string { return l.Text("Gift vouchers") }

// VoucherOf returns the name of the tier of a fixed amount.
func VoucherOf(l *locale.Locale, amount holdfast.Money) string {
	return l.Text("Voucher for {amount}", "amount", l.Money(amount))
}

// VoucherOfAnyAmount returns the name of the tier whose amount the buyer chooses.
func VoucherOfAnyAmount(l *locale.Locale) string {
	return l.Text("Voucher for an amount of your choice")
}

// TranslateVoucherText returns a text in the language l if it is one of the above, in any language and for one of the amounts.
// It returns any other text as it is.
func TranslateVoucherText(l *locale.Locale, text string, amounts ...holdfast.Money) string {
	for _, from := range locale.All {
		switch text {
		case VoucherShopTitle(from):
			return VoucherShopTitle(l)
		case VoucherOfAnyAmount(from):
			return VoucherOfAnyAmount(l)
		}
		for _, amount := range amounts {
			if text == VoucherOf(from, amount) {
				return VoucherOf(l, amount)
			}
		}
	}
	return text
}

// voucherAmounts returns the prices of a voucher shop's tiers, or nil for any other event.
func voucherAmounts(s *eventspec.Spec) (amounts []holdfast.Money) {
	if !s.Vouchers.Enabled {
		return nil
	}
	for _, tier := range s.Tiers {
		amounts = append(amounts, holdfast.Money{AmountMinor: tier.PriceMinor, Currency: s.Currency})
	}
	return amounts
}

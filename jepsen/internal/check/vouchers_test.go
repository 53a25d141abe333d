package check

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

func TestVouchersNoticesEachWrongCent(t *testing.T) {
	for want, spoil := range map[string]func(*history.Vouchers){
		"":                 func(*history.Vouchers) {},
		"were to pay 31":   func(h *history.Vouchers) { h.Acknowledged["order"]++ },
		"was worth 29":     func(h *history.Vouchers) { h.Vouchers[0].Value = 29 },
		"is charged":       func(h *history.Vouchers) { h.Vouchers[0].Charges["use"]-- },
		"stay reserved":    func(h *history.Vouchers) { h.Vouchers[0].Reserved++ },
		"does not exist":   func(h *history.Vouchers) { h.Vouchers = h.Vouchers[1:] },
		"its credit of 11": func(h *history.Vouchers) { h.Vouchers[1].Value++ },
		"its credit of 0":  func(h *history.Vouchers) { h.Refunds = append(h.Refunds, h.Refunds[0]) },
		"has no refund":    func(h *history.Vouchers) { h.Refunds = nil },
	} {
		h := &history.Vouchers{
			Acknowledged: map[string]int64{"order": 30},
			Vouchers: []history.Voucher{
				{ID: "gift", Value: 50, Charges: map[string]int64{"use": 30}},
				{ID: "credit", Value: 10, IsCredit: true},
			},
			Spends:  []history.VoucherSpend{{Order: "order", Voucher: "gift", Use: "use", Amount: 30}},
			Refunds: []history.VoucherRefund{{Order: "order", Number: 1, Amount: 10, Credit: "credit"}},
		}
		spoil(h)
		found := Vouchers(h)
		isRight := len(found) == 0
		if want != "" {
			isRight = len(found) == 1 && strings.Contains(found[0].Message, want)
		}
		if !isRight {
			t.Errorf("found %v, want %q", found, want)
		}
	}
}

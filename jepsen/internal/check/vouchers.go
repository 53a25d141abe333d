package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Vouchers checks that no cent of a voucher is spent twice or lost.
func Vouchers(h *history.Vouchers) (found []Violation) {
	for _, message := range slices.Concat(checkSpends(h), checkCredit(h)) {
		found = append(found, Violation{"vouchers", message})
	}
	return found
}

func checkSpends(h *history.Vouchers) (messages []string) {
	violation := func(format string, args ...any) { messages = append(messages, fmt.Sprintf(format, args...)) }
	byVoucher := map[string]map[string]int64{}
	byOrder := map[string]int64{}
	for _, s := range h.Spends {
		if byVoucher[s.Voucher] == nil {
			byVoucher[s.Voucher] = map[string]int64{}
		}
		byVoucher[s.Voucher][s.Use] += s.Amount
		byOrder[s.Order] += s.Amount
	}
	for order, minor := range h.Acknowledged {
		if byOrder[order] != minor {
			violation("vouchers were to pay %d of %s, and have paid %d", minor, order, byOrder[order])
		}
	}
	for _, v := range h.Vouchers {
		var spent int64
		for _, minor := range byVoucher[v.ID] {
			spent += minor
		}
		if spent > v.Value {
			violation("orders have spent %d of %s, which was worth %d", spent, v.ID, v.Value)
		}
		if !maps.Equal(v.Charges, byVoucher[v.ID]) {
			violation("%s is charged %v, but orders were paid %v", v.ID, v.Charges, byVoucher[v.ID])
		}
		if v.Reserved != 0 {
			violation("%d of %s stay reserved", v.Reserved, v.ID)
		}
		delete(byVoucher, v.ID)
	}
	for id := range byVoucher {
		if !slices.Contains(h.Lost, id) {
			violation("%s has paid, but does not exist", id)
		}
	}
	return messages
}

func checkCredit(h *history.Vouchers) (messages []string) {
	unclaimed := map[string]int64{}
	for _, v := range h.Vouchers {
		if v.IsCredit && !v.IsWithdrawn {
			unclaimed[v.ID] = v.Value
		}
	}
	for _, r := range h.Refunds {
		if unclaimed[r.Credit] != r.Amount {
			messages = append(messages, fmt.Sprintf("refund %d of %s is of %d, but its credit of %d", r.Number, r.Order, r.Amount, unclaimed[r.Credit]))
		}
		delete(unclaimed, r.Credit)
	}
	for id, minor := range unclaimed {
		messages = append(messages, fmt.Sprintf("the credit %s of %d has no refund", id, minor))
	}
	return messages
}

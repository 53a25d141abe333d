package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Books checks purchases after their exchanges, and compares holdfast's reports with the provider's records and with the
// workload's till.
func Books(h *history.History) (found []Violation) {
	if !h.Final.Settled {
		return []Violation{{"liveness", "holds or payments were not settled in time"}}
	}
	messages := compareReports(h.Books, h.Charges)
	for i := range h.Books.Purchases {
		messages = append(messages, checkPurchase(h.Books, &h.Books.Purchases[i])...)
	}
	for _, d := range h.Differences {
		messages = append(messages, "reconciliation found a difference: "+d)
	}
	for _, c := range stillPayable(h.Charges) {
		messages = append(messages, fmt.Sprintf("%s for %s was not cancelled", c.Payment, c.Hold))
	}
	for _, message := range messages {
		found = append(found, Violation{"books", message})
	}
	return found
}

func compareReports(b *history.Books, charges []history.Charge) (messages []string) {
	compare := func(report string, got, want history.ByMethod) {
		if !maps.Equal(withoutZeros(got), withoutZeros(want)) {
			messages = append(messages, fmt.Sprintf("the %s has %v, but the money is %v", report, got, want))
		}
	}
	till := b.Till
	if b.OutcomeLost {
		till = b.CashReport
	}
	money := withoutZeros(till)
	for _, c := range charges {
		money["payment"] += c.Captured - c.Refunded
	}
	var total int64
	for _, minor := range money {
		total += minor
	}
	compare("cash report", b.CashReport, till)
	compare("ledger", b.Ledger, money)
	compare("sales report", b.Sales, money)
	compare("payout", history.ByMethod{"payment": b.Payout}, history.ByMethod{"payment": money["payment"]})
	compare("statement", history.ByMethod{"all": b.Statement}, history.ByMethod{"all": total})
	return messages
}

func withoutZeros(all history.ByMethod) history.ByMethod {
	rest := history.ByMethod{}
	for method, minor := range all {
		if minor != 0 {
			rest[method] = minor
		}
	}
	return rest
}

func checkPurchase(b *history.Books, p *history.Purchase) (messages []string) {
	violation := func(format string, args ...any) {
		messages = append(messages, p.ID+": "+fmt.Sprintf(format, args...))
	}
	for _, step := range p.Steps {
		paid, exists := p.Paid[step.Order]
		if step.Done && !exists {
			violation("the %s %s was acknowledged and is lost", step.What, step.Order)
		}
		if exists && paid != max(step.Agreed, 0) {
			violation("the buyer agreed to %d for %s, and paid %d", step.Agreed, step.Order, paid)
		}
	}
	for order := range p.Paid {
		if !slices.ContainsFunc(p.Steps, func(step history.PurchaseStep) bool { return step.Order == order }) {
			violation("the buyer never agreed to %s", order)
		}
	}
	want := p.Tickets - p.Refunded
	lacksTickets := p.Valid < want && len(p.Paid) > 0 && !b.OutcomeLost
	if p.Valid > want || lacksTickets {
		violation("%d tickets are valid, of %d bought and %d refunded", p.Valid, p.Tickets, p.Refunded)
	}
	if p.OrderFees > b.OrderFee {
		violation("it was charged %d for an order fee of %d", p.OrderFees, b.OrderFee)
	}
	return messages
}

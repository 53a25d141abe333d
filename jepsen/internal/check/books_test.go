package check

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// upgradedPurchase has two tickets that were paid online. One is refunded, and the other upgraded on the card terminal.
func upgradedPurchase() *history.History {
	return &history.History{
		Final:   history.Final{Settled: true},
		Charges: []history.Charge{{Payment: "pi_1", Attempt: 1, Captured: 122, Refunded: 60}},
		Books: &history.Books{
			OrderFee: 2,
			Purchases: []history.Purchase{{ID: "a", Tickets: 2, Refunded: 1, Valid: 1, OrderFees: 2,
				Steps: []history.PurchaseStep{{Order: "a", Agreed: 122, Done: true}, {Order: "b", Agreed: 90, Done: true}},
				Paid:  map[string]int64{"a": 122, "b": 90}}},
			Till:       history.ByMethod{"card": 90},
			CashReport: history.ByMethod{"card": 90},
			Ledger:     history.ByMethod{"payment": 62, "card": 90, "exchange": 0},
			Sales:      history.ByMethod{"payment": 62, "card": 90},
			Statement:  152,
			Payout:     62,
		},
	}
}

func TestBooksFindsEachDifference(t *testing.T) {
	if found := Check(upgradedPurchase()); len(found) > 0 {
		t.Fatalf("a correct history has %v", found)
	}
	for _, c := range []struct {
		want  string
		spoil func(*history.History)
	}{
		{"the ledger has", func(h *history.History) { h.Books.Ledger = history.ByMethod{"payment": 2, "card": 150} }},
		{"the ledger has", func(h *history.History) { h.Books.Ledger["exchange"] = 60 }},
		{"the ledger has", func(h *history.History) { h.Charges[0].Refunded = 120 }},
		{"the sales report has", func(h *history.History) { delete(h.Books.Sales, "card") }},
		{"the cash report has", func(h *history.History) { h.Books.Till["cash"] = -1 }},
		{"the statement has", func(h *history.History) { h.Books.Statement++ }},
		{"the payout has", func(h *history.History) { h.Books.Payout++ }},
		{"order fee", func(h *history.History) { h.Books.Purchases[0].OrderFees = 4 }},
		{"2 tickets are valid", func(h *history.History) { h.Books.Purchases[0].Valid = 2 }},
		{"0 tickets are valid", func(h *history.History) { h.Books.Purchases[0].Valid = 0 }},
		{"is lost", func(h *history.History) { delete(h.Books.Purchases[0].Paid, "b") }},
		{"and paid 92", func(h *history.History) { h.Books.Purchases[0].Paid["b"] = 92 }},
		{"never agreed", func(h *history.History) { h.Books.Purchases[0].Paid["c"] = 0 }},
		{"not cancelled", func(h *history.History) { h.Charges = append(h.Charges, history.Charge{Attempt: 2}) }},
		{"reconciliation", func(h *history.History) { h.Differences = []string{"x"} }},
		{"not settled", func(h *history.History) { h.Final.Settled = false }},
	} {
		h := upgradedPurchase()
		c.spoil(h)
		if found := Check(h); len(found) == 0 || !strings.Contains(found[0].Message, c.want) {
			t.Errorf("got %v, want a violation with %q", found, c.want)
		}
	}
}

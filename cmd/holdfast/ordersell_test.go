package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

func TestOrderSell(t *testing.T) {
	s := newPaidShell(t)
	sell := func(args ...string) []string {
		return append([]string{"order", "sell", "paid", "--best", "2", "-o", "json"}, args...)
	}
	s.prints(exitUsage, "not a payment method", sell("--by", "payment")...)
	s.prints(exitUsage, "105.45", sell("--by", "cash", "--total", "98.00")...)
	s.prints(exitOK, " 0 in baskets", "event", "watch", "paid", "--once")

	cash := field(t, s.must(sell("--by", "cash", "--total", "105.45", "--key", "k")...), "order")
	if again := field(t, s.must(sell("--by", "cash", "--total", "105.45", "--key", "k")...), "order"); again != cash {
		t.Errorf("a repeat has sold %s besides %s", again, cash)
	}
	if log := s.must("audit", "list", "paid"); strings.Count(log, "cash") != 1 {
		t.Errorf("the audit log must have the sale once:\n%s", log)
	}
	invoice := field(t, s.must(sell("--by", "invoice")...), "code")
	s.prints(exitOK, "due               105.45 EUR", "order", "show", "paid", invoice)
	s.must("order", "mark-paid", "paid", invoice)
	s.prints(exitConflict, "no open invoice", "order", "cancel", "paid", invoice)
	s.prints(exitOK, "payment method,cash,2,", "report", "sales", "paid", "-o", "csv")

	e, err := s.client.Event(t.Context(), s.event)
	must(t, err)
	soldAt, err := time.Parse(time.RFC3339, field(t, s.must("order", "show", "paid", cash, "-o", "json"), "sold_at"))
	must(t, err)
	today := timezone.In(soldAt.UnixMilli(), e.Spec.TimeZone.Name).Format(time.DateOnly)
	out := s.must("order", "cash-report", "--day", today)
	if !regexp.MustCompile(`cash +1 +2 +105.45 EUR`).MatchString(out) {
		t.Errorf("the cash report:\n%s", out)
	}

	month := today[:len(holdfast.MonthLayout)]
	pdf := filepath.Join(t.TempDir(), "receipts.pdf")
	for want, args := range map[string][]string{
		`,eur,cash,[\d.]+,105.45,0.00,`:  {"report", "ledger", month, "-o", "csv"},
		`E1-\d{6},receipt,sale,.*105.45`: {"report", "receipts", month},
		`E1-\d{6} +sale .* 105.45 EUR`:   {"order", "receipts", "paid", cash, "--pdf", pdf},
	} {
		if out := s.must(args...); !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%v lacks %s:\n%s", args, want, out)
		}
	}
	if file, err := os.ReadFile(pdf); err != nil || !strings.HasPrefix(string(file), "%PDF") {
		t.Errorf("the receipt was not written: %v; got file = %.2000q, want it to begin with %q",
			err, string(file), "%PDF")
	}
}

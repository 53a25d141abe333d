package receipt

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func TestEachStateOfAnInvoiceNamesItsOwnDay(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2027, time.January, n, 12, 0, 0, 0, time.UTC) }
	for paidMinor, want := range map[int64]string{0: "€10.00 by 30 January", 4_00: "€6.00 by 30 January", 10_00: "€10.00 by 20 January"} {
		r := holdfast.Receipt{Currency: "eur", At: day(10), PaidAt: day(20), Due: day(30), PaidMinor: paidMinor, DueMinor: 10_00 - paidMinor}
		if got := strings.Join(paymentTexts(&r, true, locale.English), " "); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

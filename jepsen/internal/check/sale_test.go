package check

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Many requests are pending while the sale is paused and resumed. They can be ordered in exponentially many ways, but
// the check must still finish.
func TestSaleSearchEndsWithManyPendingOperations(t *testing.T) {
	const (
		crowd   = 60
		changes = 12
	)
	h := &history.History{}
	for i := range changes {
		o := op(100, history.SetSale, 0, 0, nil, time.Duration(i)*ms, uint64(i+1), holdfast.OK)
		o.Sale = holdfast.SaleOpen
		o.Return = time.Second
		if i%2 == 0 {
			o.Sale = holdfast.SalePaused
		}
		h.Operations = append(h.Operations, o)
	}
	for i := range crowd {
		o := op(i, history.Hold, byte(i), byte(i), seats{0}, 0, uint64(changes+i), holdfast.OK)
		o.Return = time.Second + time.Duration(i)*time.Microsecond
		if i%2 == 0 {
			o.Outcome = holdfast.EventPaused
		}
		h.Operations = append(h.Operations, o)
	}
	// Add later requests with impossible answers, so that the linearizability checker has to try every ordering.
	for i := range changes {
		o := op(200+i, history.Hold, byte(200+i), byte(200+i), seats{0}, 2*time.Second+time.Duration(i)*10*ms,
			uint64(1000+i), holdfast.EventPaused)
		if i%2 == 0 {
			o.Outcome = holdfast.OK
		}
		h.Operations = append(h.Operations, o)
	}
	found := Sale(h)
	if len(found) != 1 || found[0].Check != "linearizable" {
		t.Errorf("a change of the sale after the last one: %v; want len(found) = 1, found[0].Check = %q",
			found, "linearizable")
	}
}

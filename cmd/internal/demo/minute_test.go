package demo

import (
	"testing"
	"time"
)

func TestCostsAreSplitBetweenVisitorsAndOrders(t *testing.T) {
	// The measurements below correspond to 0.1 ms of CPU time per visitor and 3 ms per order. The 50 ms between atDraw
	// and atOpening are measurement overhead, which must not be counted.
	at := func(ms time.Duration, joined int) meters {
		return meters{frontends: ms * time.Millisecond, joined: joined}
	}
	var r MinuteReport
	r.Orders = 125
	r.setCosts(&measurements{start: at(70, 0), atDraw: at(470, 4000), atOpening: at(520, 4000),
		atMostlySold: at(1420, 10_000), mostlySoldOrders: 100, mostlySoldAfter: 4 * time.Second, end: at(5000, 10_000),
		memoryAtStart: memory{frontends: 1e6}, memoryAtDraw: memory{frontends: 1e6 + 200_000}})
	if r.CPUPerBuyerMs != 0.1 || r.CPUPerOrderMs != 3 || r.BytesPerVisitor != 50 || r.OrdersPerS != 25 ||
		r.Sold95Ms != 4000 {
		t.Errorf("%+v", r)
	}
}

func TestAStepBackFailsTheComparison(t *testing.T) {
	for _, c := range []struct {
		buyer, order float64
		ok           bool
	}{{0.1, 3, true}, {0.12, 2, true}, {0.2, 3, false}, {0.1, 4.5, false}, {0, 0, false}} {
		r := MinuteReport{CPUPerBuyerMs: c.buyer, CPUPerOrderMs: c.order}
		r.compare(&MinuteReport{CPUPerBuyerMs: 0.1, CPUPerOrderMs: 3}, 1.3)
		if r.OK != c.ok {
			t.Errorf("%+v: %v; got r.OK = %v, want %v", c, r.Checks, r.OK, c.ok)
		}
	}
}

func TestMinuteHasTheSeatsAskedFor(t *testing.T) {
	for _, seats := range []int{minuteSeatsMin, 650, 5000, minuteSeatsMax} {
		if spec, err := minuteSpec(seats); err != nil || spec.Units() != seats {
			t.Errorf("%d seats: %d, %v", seats, spec.Units(), err)
		}
	}
}

func TestUnsoldSeatsAndExpiredHoldsFailTheMinute(t *testing.T) {
	for _, c := range []struct {
		sold, expired int
		short, ok     bool
	}{{100, 0, false, true}, {99, 0, false, false}, {99, 0, true, true}, {100, 1, false, false}} {
		r := MinuteReport{ProviderLimit: 100, HoldsExpiredPaying: c.expired}
		r.Buyers = 1000
		r.Capacity = 100
		r.Sold = c.sold
		r.checkSale(c.short)
		if r.OK != c.ok {
			t.Errorf("%+v: failed checks: %q; got r.OK = %v, want %v", c, r.Failures(), r.OK, c.ok)
		}
	}
}

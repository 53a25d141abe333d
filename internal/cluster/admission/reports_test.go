package admission

import (
	"strconv"
	"testing"
	"time"
)

func TestReportsAreMergedAndExpire(t *testing.T) {
	var r Reports
	r.Add(0, 1, "a", Report{HoldCount: 30, HoldLatency: 10, OrdersPerSecondMax: 25})
	r.Add(time.Second, 1, "b", Report{HoldCount: 10, HoldLatency: 50, CheckoutCount: 1, CheckoutLatency: 7})
	r.Add(0, 2, "a", Report{HoldCount: 1, HoldLatency: 9000, OrdersPerSecondMax: 1})
	got := r.Merged(time.Second, 1)
	if got != (Report{HoldCount: 40, HoldLatency: 20, CheckoutCount: 1, CheckoutLatency: 7, OrdersPerSecondMax: 25}) {
		t.Errorf("%+v", got)
	}
	if got := r.Merged(reportTTL+1, 1); got.HoldLatency != 50 || got.OrdersPerSecondMax != 0 {
		t.Errorf("got %+v; want got.HoldLatency = %v, got.OrdersPerSecondMax = 0", got, 50)
	}
	for i := range 2 * reportsMax {
		r.Add(0, 1, strconv.Itoa(i), Report{})
	}
	if len(r.latest) != reportsMax {
		t.Errorf("%d reports, want %v", len(r.latest), reportsMax)
	}
}

func TestMeansLeaveOutWhatIsNotKnown(t *testing.T) {
	var r Reports
	r.Add(0, 1, "a", Report{CPUBusy: 0.25, Cores: 1, CheckoutCount: 3, CheckoutLatency: 10})
	r.Add(0, 1, "b", Report{CPUBusy: 0.75, Cores: 2, CheckoutCount: 1, CheckoutLatency: 50})
	r.Add(0, 1, "c", Report{})
	if got := r.Merged(reportTTL, 1); got != (Report{CPUBusy: 0.5, Cores: 3, CheckoutCount: 4, CheckoutLatency: 20}) {
		t.Errorf("got %+v, want %+v", got, Report{CPUBusy: 0.5, Cores: 3, CheckoutCount: 4, CheckoutLatency: 20})
	}
}

func TestTheFirstSleepingPageOutlastsTheMeasurements(t *testing.T) {
	var r Reports
	r.Add(0, 1, "a", Report{FirstAsleep: 70})
	r.Add(0, 1, "b", Report{FirstAsleep: 50, HoldCount: 1})
	r.Add(0, 1, "c", Report{})
	r.Add(0, 2, "a", Report{FirstAsleep: 1})
	if got := r.Merged(asleepTTL, 1); got != (Report{FirstAsleep: 50}) || !r.Has(1) {
		t.Errorf("got %+v, want only the position 50", got)
	}
	if got := r.Merged(asleepTTL+1, 1); got != (Report{}) || r.Has(1) {
		t.Errorf("got %+v, want no report", got)
	}
}

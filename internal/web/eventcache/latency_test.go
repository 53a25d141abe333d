package eventcache

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestTheProviderDoesNotLimitAnEventWithoutPayments(t *testing.T) {
	limit := func(string) float64 { return 20 }
	queues := map[string]int{"": 2}
	free := newAccountReport(testEvent(t))
	if got := free.shareOfLimit(limit, queues); got != 0 {
		t.Errorf("an event without payments may have %d orders a minute, want 0", got)
	}
	if got := new(accountReport).shareOfLimit(limit, queues); got != 600 {
		t.Errorf("one of two events with payments may have %d orders a minute, want 600", got)
	}
}

func TestTheProviderLimitsAnEventWithACheckoutOnlyIfSomethingHasAPrice(t *testing.T) {
	for _, c := range []struct {
		ticketMinor, addOnMinor int64
		isFree                  bool
	}{{0, 0, true}, {100, 0, false}, {0, 100, false}} {
		event := *testEvent(t).Settings()
		event.Spec.PaymentRules.Mode = holdfast.ModeTest
		event.Spec.Tiers = []eventspec.Tier{{Name: "A", PriceMinor: c.ticketMinor}, {Name: "B", PriceMinor: c.addOnMinor, AddOn: true}}
		if got := newAccountReport(Snapshot(event, time.Now())).isFree; got != c.isFree {
			t.Errorf("tickets for %d and add-ons for %d: free is %t, want %t", c.ticketMinor, c.addOnMinor, got, c.isFree)
		}
	}
}

func TestABacklogNeedsWaitingVisitorsAndBusyCores(t *testing.T) {
	var d backlogDetector
	for second, c := range []struct {
		isMoving   bool
		cpuPercent uint8
		want       bool
	}{
		{false, 100, false}, {true, 69, false}, {true, 70, true},
		{true, 10, true}, {true, 10, true}, {false, 99, true}, {true, 10, true}, {true, 10, false},
	} {
		if got := d.observe([]accountReport{{}, {isMoving: c.isMoving}}, c.cpuPercent); got != c.want {
			t.Errorf("second %d, %+v: got %t", second, c, got)
		}
	}
}

func TestABacklogEndsWhenNothingIsOnSale(t *testing.T) {
	unused, err := client.New([]string{"127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	defer unused.Close()
	synctest.Test(t, func(t *testing.T) {
		c := New(t.Context(), &sync.WaitGroup{}, Config{Client: unused, Now: time.Now})
		c.backlogged.Store(true)
		go c.ReportLatencies("f1", nil, func() float64 { return 1 })
		time.Sleep((backlogSeconds + 1) * time.Second)
		if c.backlogged.Load() {
			t.Error("got a backlog, want none")
		}
	})
}

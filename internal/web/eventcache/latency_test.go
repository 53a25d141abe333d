package eventcache

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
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
		go c.ReportLatencies("f1", nil, func() float64 { return 1 }, func(time.Duration) {})
		time.Sleep((backlogSeconds + 1) * time.Second)
		if c.backlogged.Load() {
			t.Error("got a backlog, want none")
		}
	})
}

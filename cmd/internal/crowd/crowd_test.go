package crowd

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

func TestBuyerReportsEarlyExpiry(t *testing.T) {
	w := newCrowd(Config{}, rehearsal.Brief{}, view.Event{})
	b := &buyer{Crowd: w}
	held := func(left time.Duration) buyerHold { return buyerHold{earliestExpiry: time.Now().Add(left)} }
	expired := &visitor.APIError{Code: holdfast.HoldExpired.String()}
	how := b.checkRefusal("sell", held(-time.Second), expired)
	if how != paidTooLate ||
		len(w.record.HoldViolations) != 0 {
		t.Errorf("a hold that expired in time was reported: %s, %v; want how = %v, len(w.record.HoldViolations) = 0",
			how, w.record.HoldViolations, paidTooLate)
	}
	b.checkRefusal("sell", held(time.Hour), expired)
	if len(w.record.HoldViolations) != 1 {
		t.Errorf("a hold that expired early was not reported: got len(w.record.HoldViolations) = %v, want 1",
			len(w.record.HoldViolations))
	}
	b.checkRefusal("sell", held(-time.Second), &visitor.APIError{Code: "not_found"})
	if len(w.record.HoldViolations) != 2 {
		t.Errorf("a missing hold was not reported: got len(w.record.HoldViolations) = %v, want 2",
			len(w.record.HoldViolations))
	}
	if how := b.checkRefusal("sell", held(time.Hour), context.DeadlineExceeded); how != unanswered {
		t.Errorf("a payment without an answer: %s, want %v", how, unanswered)
	}
	id := holdfast.HoldID{1}
	hold := buyerHold{Hold: visitor.Hold{ID: id.String(), Seats: []visitor.Seat{{Index: 3}}}}
	if how := b.leaveUnconfirmed(hold, paidUnconfirmed); how != paidUnconfirmed || !slices.Contains(w.record.Unconfirmed, id) {
		t.Error("a payment without a known result must count as a possible sale")
	}
	if how := b.recordSale(hold, visitor.Checkout{},
		id.Order().String()); how != bought || len(w.record.Confirmed) != 1 ||
		w.record.Confirmed[0].Order != id.Order() {
		t.Errorf("a confirmed sale: %s, %+v", how, w.record.Confirmed)
	}
	if how := b.recordSale(hold, visitor.Checkout{}, holdfast.OrderID{2}.String()); how != unanswered ||
		len(w.record.HoldViolations) != 3 {
		t.Errorf("the order of another hold gives %v and %d violations, want %v and 3",
			how, len(w.record.HoldViolations), unanswered)
	}
}

func TestWriteGapBelongsToTheFault(t *testing.T) {
	ms := func(all ...int) (d Latencies) { // returns writes that were sent at time 0 and took these milliseconds
		for _, n := range all {
			d = append(d, sample{took: time.Duration(n) * time.Millisecond})
		}
		return d
	}
	sent := func(atMs, answeredMs time.Duration) sample {
		return sample{at: atMs * time.Millisecond, took: (answeredMs - atMs) * time.Millisecond}
	}
	for _, c := range []struct {
		name string
		acks Latencies
		at   int
		want int
	}{
		{"simple", append(ms(10, 20, 30, 910), sent(40, 900)), 35, 870},
		{"answers in flight still arrive", append(ms(10, 20, 30, 40), sent(50, 900)), 25, 875},
		{"answers out of order", append(Latencies{sent(30, 900)}, ms(10, 20)...), 25, 880},
		{"a gap long before the fault does not count", append(ms(10, 2000, 2010), sent(2016, 2020), sent(2030, 2500)), 2015, 480},
		{"a gap long after the fault does not count", append(ms(10, 20, 5000), sent(26, 30), sent(40, 800)), 25, 770},
		{"late answers do not hide the gap", append(ms(10, 100, 200, 300, 400), sent(30, 430)), 25, 405},
		{"never again", ms(10, 20), 25, 0},
		{"only late answers", ms(10, 20, 30, 40), 25, 0},
	} {
		w := &Record{acks: c.acks}
		got := w.WriteGap(epoch.Add(time.Duration(c.at) * time.Millisecond))
		if got != time.Duration(c.want)*time.Millisecond {
			t.Errorf("%s: %v, want %d ms", c.name, got, c.want)
		}
	}
}

// testCrowd returns a crowd connected to a fake frontend. The fake accepts requests to join the queue, and passes all
// other requests to serve.
func testCrowd(t *testing.T, serve http.HandlerFunc) *Crowd {
	var joined atomic.Int64
	shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			fmt.Fprintf(w, `{"number":%d,"state":"waiting"}`, joined.Add(1))
			return
		}
		serve(w, r)
	}))
	t.Cleanup(shop.Close)
	return newCrowd(Config{Frontends: []string{shop.URL}, CDN: true}, rehearsal.Brief{}, view.Event{})
}

// Buyers must arrive on schedule without waiting for earlier requests. The fake frontend withholds its responses until
// the last buyer has arrived, so the test would hang if they did wait.
func TestArrivalsDoNotWaitForTheShop(t *testing.T) {
	const (
		buyers = 300
		window = 600 * time.Millisecond
	)
	var arrived atomic.Int64
	all := make(chan struct{})
	w := testCrowd(t, func(http.ResponseWriter, *http.Request) {
		if arrived.Add(1) == buyers {
			close(all)
		}
		<-all
	})
	ctx, cancel := context.WithCancel(t.Context())
	w.arrive(ctx, buyers, window)
	cancel()
	w.wait(ctx)
	r := w.Record()
	if p50, _ := r.Joins.Percentiles(); len(r.Joins) != buyers || p50 < float64(window.Milliseconds())*0.45 {
		t.Errorf("%d joins with a median of %v ms; it must include the wait for the shop", len(r.Joins), p50)
	}
	if answered, dropped := r.Answered(); answered != 0 || dropped != buyers {
		t.Errorf("%d answered and %d dropped, but no visit had ended; want answered = 0, dropped = %v",
			answered, dropped, buyers)
	}
}

// With thousands of buyers in its run queue, a crowd would read answers late, and measure itself instead of the shop.
func TestArrivalsWaitForAnIdleCore(t *testing.T) {
	const buyers = 300
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var busy, crowded atomic.Int64
	w := newCrowd(Config{Frontends: []string{"http://shop"}}, rehearsal.Brief{}, view.Event{})
	w.http.Transport = handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
		if busy.Add(1) > buyers/10 {
			crowded.Add(1)
		}
		defer busy.Add(-1)
		for range 1000 {
			runtime.Gosched()
		}
		w.WriteHeader(http.StatusNotFound)
	})
	w.arrive(t.Context(), buyers, 0)
	if arrived := w.Live.Arrived.Load(); arrived != buyers || crowded.Load() > 0 {
		t.Errorf("%d buyers arrived, %d of them while many waited for the core; want %d and 0", arrived, crowded.Load(), buyers)
	}
}

func TestWaitingBuyersHaveNoGoroutine(t *testing.T) {
	const buyers = 1000
	w := testCrowd(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "public, max-age=0, s-maxage=60")
		fmt.Fprint(w, `{"page":"before_draw","poll_max_ms":300000}`)
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer w.wait(ctx)
	defer cancel()
	w.arrive(ctx, buyers, 500*time.Millisecond)
	for w.Live.FromCDN.Load() == 0 || runtime.NumGoroutine() > buyers/20 || w.Live.InQueue.Load() != buyers {
		w.Disconnect()
		if !timing.Sleep(ctx, 50*time.Millisecond) {
			t.Fatalf("%d goroutines for %d waiting buyers", runtime.NumGoroutine(), w.Live.InQueue.Load())
		}
	}
}

func TestTheCrowdSaysWhenItsMachineIsTheLimit(t *testing.T) {
	for want, tick := range map[string]struct{ took, cpu time.Duration }{
		"":              {strainTick + 5*time.Millisecond, strainTick / 2},
		"all its cores": {strainTick, strainTick},
		"were late":     {2 * strainTick, strainTick / 2},
	} {
		var m strainMeter
		for range 10 {
			m.add(tick.took, tick.cpu)
			m.add(strainTick, 0)
		}
		if got := m.verdict(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%+v: %q", tick, got)
		}
	}
}

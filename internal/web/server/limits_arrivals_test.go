package server

import (
	"net/http/httptest"
	"net/netip"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/web/overload"
)

func TestARequestOverItsRateLimitDoesNotQueueWithArrivals(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		gate := &overload.Gate{Capacity: 10_000, WaitingMax: 10_000}
		go gate.PaceArrivals(t.Context(), func() float64 { return 1 })
		for range 2000 {
			go gate.Enter(t.Context(), overload.Arrival, netip.Addr{})
			time.Sleep(time.Millisecond)
		}
		s := &Server{cfg: Config{Gate: gate}}
		r := &Request{Request: httptest.NewRequest("GET", "/", nil)}
		for _, withinLimit := range []bool{false, true} {
			began := time.Now()
			err := s.enter(r, overload.Arrival, withinLimit)
			if waited := time.Since(began); (err == nil) != withinLimit || (waited > 0) != withinLimit {
				t.Errorf("within the limit: %t; got %v after %v", withinLimit, err, waited)
			}
		}
	})
}

package server

import (
	"math"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/internal/web/overload"
)

func TestARouteCannotBeServedWithoutLimits(t *testing.T) {
	for name, limits := range map[string]func() Limits{
		"the zero value":  func() Limits { return Limits{}.ReadByHandler() },
		"no rate":         func() Limits { return NewLimits(overload.Internal, 0, 1) },
		"an unknown rate": func() Limits { return NewLimits(overload.Internal, rateEnd, 1) },
		"no size":         func() Limits { return NewLimits(overload.Internal, HealthRate, 0) },
		"any size":        func() Limits { return NewLimits(overload.Internal, HealthRate, math.MaxInt64) },
	} {
		s := New(Config{Registry: prometheus.NewRegistry()})
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s: the route was registered, want a panic", name)
				}
			}()
			s.Handler(Routes{{Pattern: "POST /new", Limits: limits()}})
		}()
	}
}

// An operator who is strict with visitors must not lose webhooks or scans.
func TestALowLimitForVisitorsLeavesTheOtherRates(t *testing.T) {
	visitors := RateLimit{PerSecond: 2, Burst: 3}
	limits := NewRateLimits(visitors)
	if limits[VisitorRate] != visitors {
		t.Errorf("visitors: got %+v, want %+v", limits[VisitorRate], visitors)
	}
	for rate := VisitorRate + 1; rate < rateEnd; rate++ {
		if got := limits[rate]; got.PerSecond < 1000 || got.Burst < 4000 {
			t.Errorf("rate %d: got %+v, want at least 1,000 a second and a burst of 4,000", rate, got)
		}
	}
}

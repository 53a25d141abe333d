package admission_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// rehearsal gives a sale the times of a rehearsal, and the quick buyers of its crowd.
func rehearsal(sc *Scenario) {
	sc.ManualDraw = true
	sc.ShowUpShare = 1
	sc.ShowDelay = time.Second / 2
	sc.BrowseTime = time.Second / 2
	sc.PayTime = time.Second / 2
	sc.PayShare = 0.88
	sc.TurnLength = 24 * time.Second
	sc.HoldTTL = 6 * time.Second
}

// A large crowd polls so rarely that the first visitors learn of their turn late. The waiting room must not take them
// for absent, and call others in their place. Each sale is compared with one whose visitors learn of the draw at once.
func TestOpeningWaitsForVisitorsWhoPollRarely(t *testing.T) {
	for name, change := range map[string]func(*Scenario){
		"100,000 visitors": func(sc *Scenario) { sc.WaitingAtStart = 100_000 },
		"300,000 visitors": func(*Scenario) {},
		"a million":        func(sc *Scenario) { sc.WaitingAtStart = 1_000_000 },
		"few seats":        func(sc *Scenario) { sc.Units = 1000 },
		"very few seats":   func(sc *Scenario) { sc.Units = 400 },
		"low ceiling":      func(sc *Scenario) { sc.Ceiling = 300 },
		"manual draw":      func(sc *Scenario) { sc.ManualDraw = true },
		"large rehearsal":  rehearsal,
	} {
		sc := baseScenario()
		sc.WaitingAtStart = 300_000
		sc.PollBudget = queue.PollBudgetDefault
		change(&sc)
		// Both sales run for half a turn from their first call.
		sc.SecondsMax = int(queue.PollIntervalMax.Seconds())
		delay := slices.IndexFunc(Run(sc).Samples, func(s Sample) bool { return s.Called > 0 })
		sc.SecondsMax = delay + int(sc.TurnLength.Seconds()/2)
		got := Run(sc).Figures
		sc.SecondsMax -= delay
		sc.PollBudget = 0
		want := Run(sc).Figures
		t.Logf("%s: %d calls, at most %d a second; without the delay %d and %d",
			name, got.Called, got.CalledMax, want.Called, want.CalledMax)
		if got.Called > want.Called*11/10 || got.CalledMax > want.CalledMax*5/4 {
			t.Errorf("%s: too many visitors were called; got got.Called = %v, got.CalledMax = %v; want got.Called <= %v, got.CalledMax <= %v",
				name, got.Called, got.CalledMax, want.Called*11/10, want.CalledMax*5/4)
		}
		if got.Called < want.Called*2/3 {
			t.Errorf("%s: too few visitors were called; got got.Called = %v, want at least %v",
				name, got.Called, want.Called*2/3)
		}
	}
}

// The opening causes a backlog at the provider: late visitors arrive together with those called after them, and the first
// guesses of what a visitor needs are too low. Admission must clear it quickly, and without starving the provider afterwards.
// The first crowd is that of TestRehearsalBehindNginx.
func TestOpeningLeavesNoBacklogAtTheProvider(t *testing.T) {
	for _, crowd := range []int{600, 2000} {
		sc := baseScenario()
		rehearsal(&sc)
		sc.WaitingAtStart = crowd
		sc.Arrivals = []Flow{{0, 5, 180, 180}}
		sc.PollBudget = 400
		sc.OrdersPerSecondMax = 22.6
		sc.ProviderCapacity = 19
		sc.SecondsMax = 45
		slowSeconds := 0
		ordersPerSecond := math.Inf(1)
		for sc.Seed = range 10 {
			samples := Run(sc).Samples[5:45]
			var slow, orders int
			for _, s := range samples {
				if s.CheckoutWait > 2 {
					slow++
				}
				orders += s.Orders
			}
			slowSeconds = max(slowSeconds, slow)
			ordersPerSecond = min(ordersPerSecond, float64(orders)/float64(len(samples)))
		}
		t.Logf("%d visitors: slow checkouts for up to %d s; at least %.1f orders per second", crowd, slowSeconds, ordersPerSecond)
		if slowSeconds > 10 || ordersPerSecond < 0.9*sc.ProviderCapacity {
			t.Errorf("%d visitors: the sale is not steady; got slowSeconds = %v, ordersPerSecond = %v; want slowSeconds <= 10, ordersPerSecond >= %v",
				crowd, slowSeconds, ordersPerSecond, 0.9*sc.ProviderCapacity)
		}
	}
}

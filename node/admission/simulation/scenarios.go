package simulation

import (
	"time"
)

// baseScenario is a large sale, from which the other scenarios are derived: 60,000 visitors wait for 24,000 tickets.
// Its shard is a thousand times slower than a real one, so that this number of visitors can overload it.
func baseScenario() Scenario {
	return Scenario{
		Seed: 1, Units: 24000, Ceiling: 2000, OrdersPerSecondMax: 25, Early: 60000,
		ShowUp: 0.9, Return: 0.3, ShowDelay: 4 * time.Second, Window: 120 * time.Second,
		BrowseTime: 25 * time.Second, Pay: 60 * time.Second, PayShare: 0.85, ReleaseShare: 0.6, TTL: 480 * time.Second,
		Entry: 3 * time.Millisecond, Command: 2 * time.Millisecond, AssumedLatency: 2 * time.Millisecond,
		SecondsMax: 7200,
	}
}

// Scenarios returns the scenarios in the order of docs/admission.md.
func Scenarios() []Scenario {
	named := func(name, title string, change func(*Scenario)) Scenario {
		w := baseScenario()
		w.Name, w.Title = name, title
		change(&w)
		return w
	}
	return []Scenario{
		named("step", "a few people a second, and from second 120 on many", func(w *Scenario) {
			w.Early, w.Units, w.Arrivals = 200, 12000, []Flow{{0, 120, 3, 3}, {120, 1200, 30, 30}}
		}),
		named("ramp", "arrivals grow evenly from one to sixty a second", func(w *Scenario) {
			w.Early, w.Units, w.Arrivals = 0, 12000, []Flow{{0, 600, 1, 60}}
		}),
		named("herd", "sixty thousand people wait when the sale opens", func(*Scenario) {}),
		named("weak", "a herd, a provider without limits, and a shard that is slower than expected and cannot serve the ceiling", func(w *Scenario) {
			w.Early, w.Units, w.Ceiling, w.OrdersPerSecondMax = 120000, 60000, 8000, 0
			w.Command, w.AssumedLatency = 2500*time.Microsecond, time.Millisecond
		}),
		named("frontends", "a herd, an idle shard, and frontends that 400 people on the seat map would saturate", func(w *Scenario) {
			w.Frontends = 400
		}),
		named("slow", "a herd, and the commit path becomes ten times slower for a minute", func(w *Scenario) {
			w.Faults = []Fault{{From: 300, To: 360, Slower: 10}}
		}),
		named("failover", "a herd; the leader is lost for two seconds, and the next one is told what the last one knew", func(w *Scenario) {
			w.Faults = []Fault{{From: 300, To: 302}}
		}),
		named("amnesia", "the same with seven in ten who do not come, and the next leader knows nothing but the state", func(w *Scenario) {
			w.ShowUp = 0.3
			w.Faults = []Fault{{From: 300, To: 302, LosesState: true}}
		}),
		named("noshow", "a herd; seven in ten of those who are called do not come", func(w *Scenario) { w.ShowUp = 0.3 }),
		named("payers", "a herd; people take three minutes to pay, and every third hold is not paid", func(w *Scenario) {
			w.Pay, w.PayShare, w.Units = 180*time.Second, 0.67, 12000
		}),
		named("returns", "a herd; every second hold is released or expires, so that most of the stock comes back at least once", func(w *Scenario) {
			w.PayShare, w.ReleaseShare, w.Units = 0.5, 0.3, 12000
			// Allow more time, because the last ticket may be held and abandoned many times, for eight minutes each,
			// before it is sold.
			w.SecondsMax *= 2
		}),
	}
}

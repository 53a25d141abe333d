package admission_test

import (
	"time"
)

// baseScenario is a large sale, from which the other scenarios are derived: 60,000 visitors wait for 24,000 tickets.
// Its shard is a thousand times slower than a real one, so that this number of visitors can overload it.
func baseScenario() Scenario {
	return Scenario{
		Seed:               1,
		Units:              24000,
		Ceiling:            2000,
		OrdersPerSecondMax: 25,
		WaitingAtStart:     60000,
		ShowUpShare:        0.9,
		ReturnShare:        0.3,
		ShowDelay:          4 * time.Second,
		TurnLength:         120 * time.Second,
		BrowseTime:         25 * time.Second,
		PayTime:            60 * time.Second,
		PayShare:           0.85,
		ReleaseShare:       0.6,
		HoldTTL:            480 * time.Second,
		EntryLatency:       3 * time.Millisecond,
		CommandLatency:     2 * time.Millisecond,
		SecondsMax:         7200,
	}
}

// Scenarios returns the scenarios in the order of docs/concepts/admission.md.
func Scenarios() []Scenario {
	named := func(name, title string, change func(*Scenario)) Scenario {
		sc := baseScenario()
		sc.Name = name
		sc.Title = title
		change(&sc)
		return sc
	}
	return []Scenario{
		named("step", "a few people a second, and from second 120 on many", func(sc *Scenario) {
			sc.WaitingAtStart = 200
			sc.Units = 12000
			sc.Arrivals = []Flow{{0, 120, 3, 3}, {120, 1200, 30, 30}}
		}),
		named("ramp", "arrivals grow evenly from one to sixty a second", func(sc *Scenario) {
			sc.WaitingAtStart = 0
			sc.Units = 12000
			sc.Arrivals = []Flow{{0, 600, 1, 60}}
		}),
		named("herd", "sixty thousand people wait when the sale opens", func(*Scenario) {}),
		named("weak", "a herd, a provider without limits, and a shard that cannot serve the ceiling",
			func(sc *Scenario) {
				sc.WaitingAtStart = 160000
				sc.Units = 100000
				sc.Ceiling = 16000
				sc.OrdersPerSecondMax = 0
				sc.CommandLatency = 2500 * time.Microsecond
			}),
		named("rush", "a herd of buyers who take a second to choose and two to pay, and no limit but the shard",
			func(sc *Scenario) {
				sc.Units = 60000
				sc.Ceiling = 8000
				sc.OrdersPerSecondMax = 0
				sc.CommandLatency = 500 * time.Microsecond
				sc.ShowDelay = time.Second / 2
				sc.BrowseTime = time.Second
				sc.PayTime = 2 * time.Second
				sc.TurnLength = 24 * time.Second
				sc.HoldTTL = 10 * time.Second
			}),
		named(
			"frontends",
			"a herd, an idle shard, and frontends with a seventh of the initial rate; without the first two minutes",
			func(sc *Scenario) {
				sc.FrontendCapacity = 400
				sc.OverloadedS = 120
			},
		),
		named("slow", "a herd, and the shard becomes ten times slower for a minute", func(sc *Scenario) {
			sc.Faults = []Fault{{From: 300, To: 360, LatencyFactor: 10}}
		}),
		named("failover", "a herd; the leader is lost for two seconds", func(sc *Scenario) {
			sc.Faults = []Fault{{From: 300, To: 302}}
		}),
		named("failover-noshow", "the same with seven in ten who do not come", func(sc *Scenario) {
			sc.ShowUpShare = 0.3
			sc.Faults = []Fault{{From: 300, To: 302}}
		}),
		named("noshow", "a herd; seven in ten of those who are called do not come", func(sc *Scenario) {
			sc.ShowUpShare = 0.3
		}),
		named("payers", "a herd; people take three minutes to pay, and every third hold is not paid",
			func(sc *Scenario) {
				sc.PayTime = 180 * time.Second
				sc.PayShare = 0.67
				sc.Units = 12000
			}),
		named(
			"returns",
			"a herd; every second hold is released or expires, so that most of the stock comes back at least once",
			func(sc *Scenario) {
				sc.PayShare = 0.5
				sc.ReleaseShare = 0.3
				sc.Units = 12000
				// Allow more time, because the last ticket may be held and abandoned many times, for eight minutes each,
				// before it is sold.
				sc.SecondsMax *= 2
			},
		),
	}
}

package sim

import (
	"testing"
	"time"
)

// Regression test: slow-request attacks must not delay other visitors. Frontends once counted requests whose bodies had
// not arrived as in progress, so a few hundred of them blocked everyone else.
func TestHostileClientsDelayNobody(t *testing.T) {
	plan := onlyWorkload(t, "lan", "direct-sale", *seedFlag, 30*time.Second)
	plan.Faults, plan.FrontFaults = nil, nil
	plan.drawAttacks()
	r := play(t, plan)
	if len(r.Violations) > 0 {
		reportFailure(t, r)
	}
	holds := 0
	for _, one := range r.WorkloadHistories[0].WebHolds {
		for _, f := range r.Faults {
			if one.Call >= f.Began && one.Return <= f.Began+f.For {
				holds++
			}
		}
	}
	if holds < 10 {
		t.Errorf("only %d visitors asked for seats during attacks", holds)
	}
}

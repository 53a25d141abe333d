package check

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

func TestResponsive(t *testing.T) {
	const s = time.Second
	attack := history.Fault{Names: []string{history.HostileFaultPrefix + "bodies"}, From: 10 * s, Healed: 20 * s}
	both := history.Fault{
		Names:  []string{history.HostileFaultPrefix + "bodies", "frontend-kill"},
		From:   10 * s,
		Healed: 20 * s,
	}
	for what, c := range map[string]struct {
		fault history.Fault
		hold  history.WebHold
		found int
	}{
		"at once":             {attack, history.WebHold{Call: 12 * s, Return: 12*s + s/2}, 0},
		"too late":            {attack, history.WebHold{Call: 12 * s, Return: 14 * s}, 1},
		"refused":             {attack, history.WebHold{Call: 12 * s, Return: 12 * s, Error: "overloaded"}, 1},
		"before the attack":   {attack, history.WebHold{Call: 2 * s, Return: 4 * s}, 0},
		"with another fault":  {both, history.WebHold{Call: 12 * s, Return: 14 * s}, 0},
		"after another fault": {history.Fault{Names: []string{"crash"}, From: s, Healed: 8 * s}, history.WebHold{Call: 12 * s, Return: 14 * s}, 0},
		"at the attack's end": {attack, history.WebHold{Call: 20 * s, Return: 24 * s}, 0},
	} {
		// Add a request that took 250 ms and ended before the simulated attack. It sets the normal latency.
		slow := history.WebHold{Call: s, Return: s + s/4}
		found := Check(&history.History{Faults: []history.Fault{c.fault}, WebHolds: []history.WebHold{c.hold, slow}})
		if len(found) != c.found {
			t.Errorf("%s: %v, want len(found) = %v", what, found, c.found)
		}
	}
}

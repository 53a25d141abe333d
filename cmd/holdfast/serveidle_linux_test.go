package main

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/soak"
)

// A shop with an event on sale, which a visitor has just looked at, uses under 1 % of a core while nothing happens. The
// test counts CPU time, which a busy machine hardly changes.
func TestServeIdlesCheaply(t *testing.T) {
	soak.Only(t)
	s, owner := startServe(t, t.TempDir(), "--listen", "127.0.0.1:0"), newSurfer(t)
	s.setUp(owner)
	owner.open(http.StatusOK, s.shop+"/e/"+exampleEvent)
	s.buy(&owner.Client, exampleEvent, "ada@example.org")
	used := func() (sum time.Duration) {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", s.process.Pid))
		if len(threads) == 0 {
			t.Skip("the kernel has no schedstat", err)
		}
		for _, thread := range threads {
			running, err := time.ParseDuration(strings.Fields(readFile(t, thread))[0] + "ns")
			must(t, err)
			sum += running
		}
		return sum
	}
	time.Sleep(45 * time.Second) // the shard ticks until the ids of the purchase's commands have expired
	before, began := used(), time.Now()
	time.Sleep(time.Minute)
	share := 100 * float64(used()-before) / float64(time.Since(began))
	if t.Logf("%.2f %% of a core", share); share >= 1 {
		t.Error("that is too much")
	}
}

package bench

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestTheSlowVenuesFitTheDefaultQuotas(t *testing.T) {
	var seats, bytes int64
	quotas := holdfast.Quotas{}.WithDefaults()
	for _, h := range append(slowVenues(), largestVenue(), largestBallotVenue()) {
		if err := h.spec.Validate(); err != nil {
			t.Errorf("%s: %v", h.spec.Name, err)
		}
		if parts := int64(h.spec.Parts()); parts > quotas.SeatingPlanParts != h.oversized {
			t.Errorf("%s has %d parts", h.spec.Name, parts)
		}
	}
	for _, h := range withinQuotas(slowVenues()) {
		seats += int64(h.spec.Units())
		bytes += int64(len(h.spec.Append(nil)))
	}
	if seats > quotas.Seats || bytes > quotas.EventBytes || int64(largestVenue().spec.Units()) != quotas.Seats {
		t.Errorf("the venues have %d seats and %d bytes; the quotas are %+v", seats, bytes, quotas)
	}
}

func TestTheSearchReachesEveryKindOfCommand(t *testing.T) {
	var search commandSearch
	venue := slowVenues()[0]
	for _, err := range []error{search.tryVenue(venue), search.tryLargeEvent(venue, 10), search.tryFullShard(40),
		search.tryBallot(venue, 500)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	found := search.mostExpensive()
	for _, want := range []string{"wish", "choices", "swap", "release, with a full waitlist", "allocate", "remove rows",
		"bring removed rows back", "offload", "reload", "import", "store an image", "enter a ballot",
		"a step of a ballot's seal", "a step of a ballot's draw"} {
		at := slices.IndexFunc(found, func(c cost) bool { return strings.HasPrefix(c.What, want) })
		switch {
		case at < 0:
			t.Errorf("the search has not tried %q", want)
		case found[at].By != byVisitor && found[at].Answer != "ok":
			t.Errorf("%+v", found[at])
		case want == "release, with a full waitlist" && found[at].MemoryMB > 1:
			t.Errorf("a pass through the waitlist allocates for each entry: %+v", found[at])
		}
	}
}

// The runtime sweeps a large heap beside the commands, which would double their times.
func TestACommandIsNotChargedForOtherGoroutines(t *testing.T) {
	const work = 100 * time.Millisecond
	search := commandSearch{venue: &slowVenue{}}
	ms := search.measure(byVisitor, "wait", "wait", func() string {
		var other sync.WaitGroup
		other.Go(func() {
			for began := time.Now(); time.Since(began) < work; {
			}
		})
		other.Wait()
		return "ok"
	})
	if ms > milliseconds(work/10) {
		t.Errorf("a command that only waited has taken %v ms of CPU", ms)
	}
}

func TestARunFailsForAVisitorsCommandOrAnotherOrganizationsHolds(t *testing.T) {
	flags := worstFlags{commandMax: 10 * time.Millisecond, p99Max: 250 * time.Millisecond}
	for _, c := range []struct {
		report worstReport
		fails  bool
	}{
		{worstReport{Commands: []cost{{By: byVisitor, CPUMs: 10}, {By: byOrganization, CPUMs: 99}}}, false},
		{worstReport{Commands: []cost{{By: byVisitor, CPUMs: 10.1}}}, true},
		{worstReport{Floods: []floodCosts{{Answered: 1, Holds: 9, HoldP99Ms: 250}}}, false},
		{worstReport{Floods: []floodCosts{{Answered: 1, Holds: 9, HoldP99Ms: 251}}}, true},
		{worstReport{Floods: []floodCosts{{Answered: 1, Holds: 9, HoldsFailed: 1}}}, true},
		{worstReport{Floods: []floodCosts{{Answered: 1}}}, true},
		{worstReport{Floods: []floodCosts{{Holds: 9}}}, true},
	} {
		if problem := c.report.problem(flags); (problem != "") != c.fails {
			t.Errorf("%+v: %q", c.report, problem)
		}
	}
}

package rehearsal

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// saleLimitedBy returns the report of a sale that sells 100 seats a second, before its diagnosis.
func saleLimitedBy(limit string, seconds int) *organizer.RehearsalReport {
	r := &organizer.RehearsalReport{Title: "Gala <b>", Visitors: 50_000, Seats: 20_000, Sold: 100 * seconds, Orders: 40 * seconds,
		Clean: true, Crowd: organizer.CrowdResults{Polls: 100_000, PollsCached: 99_000},
		Disks: []organizer.DiskSpeed{{Node: "n1", WriteMs: 2}, {Node: "n2", WriteMs: 3}, {Node: "n3", WriteMs: 2}}}
	for s := 1; s <= seconds; s++ {
		r.Timeline = append(r.Timeline,
			organizer.SalePoint{AtMs: int64(s) * 1000, Sold: 100 * s, Waiting: 50_000 - 50*s, LimitedBy: limit})
	}
	return r
}

func TestTheReportNamesTheCause(t *testing.T) {
	type report = organizer.RehearsalReport
	for _, c := range []struct {
		limit  string
		change func(*report)
		want   string
	}{
		{"ramp_up", func(*report) {}, causeNone},
		{"stock", func(r *report) { r.Crowd = organizer.CrowdResults{Polls: 100} }, causeNone}, // too few polls for a cache
		{"latency", func(*report) {}, causeServers},
		{"rate", func(*report) {}, causeRate},
		{"ceiling", func(*report) {}, causeCeiling},
		{"provider", func(r *report) { r.Crowd.PollsCached = 0 }, causeProvider},
		{"latency", func(r *report) { r.Crowd.PollsCached = 0 }, causeProxyCache},
		{"latency", func(r *report) { r.Disks[1].WriteMs = 80 }, causeSlowDisk},
		{"latency", func(r *report) { r.Crowd.Strain = "it was busy" }, causeLoadGenerator},
	} {
		r := saleLimitedBy(c.limit, 60)
		c.change(r)
		diagnose(r, r.Timeline, &Original{HasQueue: true, Ceiling: 50_000})
		if r.Cause != c.want || (len(r.Findings) == 0) != (c.want == causeNone) {
			t.Errorf("want %s, got %s: %+v", c.want, r.Cause, r.Findings)
		}
	}
}

func TestTheLargestShareLeads(t *testing.T) {
	for _, c := range []struct {
		first   string // the limit for 32 % of the sale
		rest    string
		writeMs float64
		want    string
	}{
		{"provider", "latency", 2, "servers provider"},
		{"provider", "latency", 80, "slow_disk servers provider"},
		{"latency", "provider", 80, "provider slow_disk servers"},
		{"rate", "ceiling", 2, "ceiling rate"},
		{"provider", "stock", 80, "provider slow_disk"},
	} {
		r := saleLimitedBy(c.rest, 100)
		for i := range 32 {
			r.Timeline[i].LimitedBy = c.first
		}
		r.Disks[0].WriteMs = c.writeMs
		diagnose(r, r.Timeline, nil)
		var causes []string
		for _, f := range r.Findings {
			causes = append(causes, f.Cause)
			if strings.Contains(c.want, causeServers) && strings.Contains(f.Advice, "servers would not help") {
				t.Errorf("%+v: the advice is %q", c, f.Advice)
			}
		}
		if strings.Join(causes, " ") != c.want || r.Cause != causes[0] {
			t.Errorf("%+v: the cause is %s, of %v", c, r.Cause, causes)
		}
	}
}

func TestTheReportSaysWhereTheRealSaleWillDiffer(t *testing.T) {
	for want, original := range map[string]*Original{
		"no waiting room": {},
		"about 62 min":    {HasQueue: true, Ceiling: 500}, // 8,000 orders need 10,256 visits of three minutes
	} {
		r := saleLimitedBy("stock", 60)
		r.SellOutMs = 190_000
		diagnose(r, r.Timeline, original)
		if len(r.Findings) != 1 || r.Cause != causeNone || !strings.Contains(r.Findings[0].Title+r.Findings[0].Text, want) {
			t.Errorf("want %q: %+v", want, r.Findings)
		}
	}
}

func TestASaleThatIsCutOffIsContinuedAtItsLastRate(t *testing.T) {
	r := saleLimitedBy("provider", 60)
	forecast(r, r.Timeline, true)
	if r.SellOutMs != 190_000 || !r.Estimated || r.OrdersPerS != 40 {
		t.Errorf("%d ms at %v orders per second", r.SellOutMs, r.OrdersPerS)
	}
	r = saleLimitedBy("provider", 60)
	r.Timeline[59].Waiting = 1000
	forecast(r, r.Timeline, true)
	if r.SellOutMs != 0 {
		t.Errorf("1,000 visitors buy 13,000 seats after %d ms, want 0", r.SellOutMs)
	}
}

func TestTheLongestReportFitsTheDirectoryAndEscapesItsTexts(t *testing.T) {
	r := saleLimitedBy("provider", organization.RehearsalSaleSecondsMax)
	last := r.Timeline[len(r.Timeline)-1]
	r.Timeline = thinOut(r.Timeline)
	diagnose(r, r.Timeline, nil)
	stored, _ := json.Marshal(r)
	if len(stored) > organization.RehearsalReportBytesMax/2 || r.Timeline[pointsMax-1] != last {
		t.Errorf("%d bytes, ending with %+v", len(stored), r.Timeline[len(r.Timeline)-1])
	}
	var page bytes.Buffer
	if err := WriteHTML(&page, r); err != nil || !strings.Contains(page.String(), "<h1>Gala &lt;b&gt;</h1>") {
		t.Errorf("got %v\n%s\nwant it to contain %q", err, &page, "<h1>Gala &lt;b&gt;</h1>")
	}
	if err := WriteHTML(&page, &organizer.RehearsalReport{Cause: causeNone, Clean: true}); err != nil {
		t.Errorf("an empty report: %v", err)
	}
}

func TestResultsArriveInPartsAndOnlyOnce(t *testing.T) {
	told := Told{QueueNumbers: 2500, MoreViolations: 2, HoldViolations: []string{"early"}}
	for n := range 2500 {
		told.Visits = append(told.Visits, Visit{Number: holdfast.QueueNumber(n)})
	}
	d := NewCoordinator(Config{Plan: Plan{Visitors: 2500, Generators: 1}})
	d.generators = []*generator{{}}
	for i, part := range told.Parts() {
		var sent Delivery
		text, _ := json.Marshal(Delivery{Part: i, Told: part})
		if err := json.Unmarshal(text, &sent); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := d.Deliver(t.Context(), sent); err != nil {
				t.Fatal(err)
			}
		}
	}
	if !reflect.DeepEqual(d.told, told) {
		t.Errorf("%d visits and %d numbers have arrived; got d.told = %+v, want %+v",
			len(d.told.Visits), d.told.QueueNumbers, d.told, told)
	}
	_, _ = d.Deliver(t.Context(), Delivery{Part: 3}) // the limit is rounded up
	if _, err := d.Deliver(t.Context(), Delivery{Part: 4}); err == nil {
		t.Error("a load generator can deliver without end")
	}
}

func TestViolationsThatAreNotKeptAreCounted(t *testing.T) {
	var told Told
	for range 3 {
		told.add(Told{HoldViolations: make([]string, 70)})
	}
	if kept, more := len(told.HoldViolations), told.MoreViolations; kept != 100 || more != 110 {
		t.Errorf("got %d violations and %d more, want 100 and 110", kept, more)
	}
}

func TestReportBeginsWithWhatAManagerNeeds(t *testing.T) {
	ready := organizer.RehearsalReport{Visitors: 5000, Seats: 800, Sold: 790, SellOutMs: 135_000, Clean: true, Cause: causeNone}
	withoutRoom := ready
	withoutRoom.Findings = []organizer.RehearsalFinding{{Cause: causeNoWaitingRoom}}
	overrun := withoutRoom
	overrun.Crowd.TurnedAway = 12
	wrong := overrun
	wrong.Clean = false
	for _, c := range []struct {
		report organizer.RehearsalReport
		want   []string // in this order
	}{
		{ready, []string{"Ready for 5,000 visitors.", "2 min 15 s", "790 of 800", "No errors"}},
		{withoutRoom, []string{"if you turn on the waiting room", "Turn on the waiting room"}},
		{overrun, []string{"Not ready for 5,000 visitors", "<dd>12</dd>"}},
		{wrong, []string{"Not ready: the test sale had errors", "failed checks", "Turn on the waiting room"}},
	} {
		var page bytes.Buffer
		if err := WriteHTML(&page, &c.report); err != nil {
			t.Fatal(err)
		}
		rest, _, _ := strings.Cut(page.String(), "Technical findings")
		for _, part := range c.want {
			var found bool
			if _, rest, found = strings.Cut(rest, part); !found {
				t.Fatalf("the beginning lacks %q:\n%s", part, &page)
			}
		}
	}
}

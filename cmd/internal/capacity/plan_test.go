package capacity

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// tour returns a test sale of 2.4 million tickets to 14 million visitors. The costs are round numbers for easy
// arithmetic.
func tour() (Sale, Costs) {
	c := Costs{VisitorMs: 0.3, OrderMs: 20, NodeOrderMs: 10, ArrivalMs: 2}
	return Sale{Tickets: 48_000, Shows: 50, Visitors: 14_000_000, TicketsPerOrder: 2.5, ArriveWithin: 700 * time.Second,
		SellWithin: 24_000 * time.Second, ShoppingTime: 4 * time.Minute, ProviderLimit: 100, Cores: 4, CDN: true,
		Queue: eventspec.QueueRules{Enabled: true, Ceiling: 2000, CallMs: 160_000}}, c
}

func TestPlanOfATour(t *testing.T) {
	// The expected number of frontends is 5: 20,000 joins/s need 6 cores, and 40 orders/s need 0.4 cores. That takes
	// four 4-core machines at half load, plus one spare.
	want := Plan{
		Tickets:                 2_400_000,
		JoinsPerS:               20_000,
		OrdersPerS:              40,
		OneMachineCores:         329,
		Nodes:                   3,
		Shards:                  1,
		Frontends:               5,
		Cores:                   4,
		PollBudget:              116_667,
		InFlight:                10_000,
		Ceiling:                 240,
		CDNRequestsPerS:         176_667,
		ProviderLimit:           200,
		EndpointLimit:           50,
		SaleWithCurrentLimitsMs: 47_128_130,
		Warnings:                []string{"the provider's rate limit is 100, too low to sell within 6h40m0s"},
	}
	s, c := tour()
	if got := New(s, c); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	s.CDN = false
	if New(s, c).Frontends != 83 { // the 116,667 polls/s after the draw take 163.3 cores
		t.Errorf("without a CDN: %+v, want New(s, c).Frontends = 83", New(s, c))
	}
}

func TestPlanWarnsOfLimits(t *testing.T) {
	for want, change := range map[string]func(*Sale){
		"no waiting room":  func(s *Sale) { s.Queue = eventspec.QueueRules{} },
		"queue.ceiling is": func(s *Sale) { s.Queue.Ceiling = 239 },
		"queue.rate is": func(s *Sale) {
			s.Queue.RatePerSecond = 1
			s.SellWithin = time.Hour
		},
		"would be full": func(s *Sale) { s.ArriveWithin = 24 * time.Hour },
		"need 16 cores": func(s *Sale) { s.SellWithin = 10 * time.Minute },
	} {
		s, c := tour()
		change(&s)
		if !strings.Contains(fmt.Sprint(New(s, c).Warnings), want) {
			t.Errorf("no warning %q: %q", want, New(s, c).Warnings)
		}
	}
}

func TestCommandPlansAFileAndNamesWrongFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--visitors 60000":                     "100 joins and 4.4 orders per second",
		"--visitors 60000 --arrive-within 3m":  "is enough with --cores 4: holdfast serve with HTTPS and no CDN needs 2,",
		"--visitors 60000 --arrive-within 1m":  "is not enough with --cores 4: holdfast serve with HTTPS and no CDN needs 6,",
		"":                                     "--visitors must be",
		"--visitors 9 --tickets-per-order NaN": "--tickets-per-order must be",
		"--visitors 9 --measured plan.go":      "--measured: the file",
	} {
		var out bytes.Buffer
		c := Command(&console.Console{Out: &out, Err: &out})
		c.SetArgs(strings.Fields("../../../internal/office/eventexample/event.yaml " + args))
		c.SilenceErrors = true
		c.SilenceUsage = true
		if err := c.Execute(); !strings.Contains(fmt.Sprint(err, &out), want) {
			t.Errorf("%q: %v\n%s", args, err, &out)
		}
	}
}

func TestEachBenchmarkReplacesItsOwnCosts(t *testing.T) {
	var paths []string
	for i, text := range []string{
		`{"cpu_ms_per_arrival": 7}`,
		`{"product_cpu_ms_per_buyer": 1, "product_cpu_ms_per_order": 3, "node_cpu_ms_per_order": 2}`,
	} {
		paths = append(paths, filepath.Join(t.TempDir(), fmt.Sprint(i)))
		if err := os.WriteFile(paths[i], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want := Costs{VisitorMs: 1, OrderMs: 3, NodeOrderMs: 2, ArrivalMs: 7}
	if got, err := readCosts(paths); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestDatesOfAShowShareAWaitingRoomAndAShard(t *testing.T) {
	const show = `name: tour
venue: {name: Stadium, time_zone: Europe/London}
currency: gbp
tiers: [{name: Stand, price: 65}]
sections: [{name: Floor, tier: Stand, capacity: 60000}]
queue: {}
`
	const dates = "dates: [{starts: 2090-06-01 20:00}, {starts: 2090-06-02 20:00}, {starts: 2090-06-03 20:00}]\n"
	const ownOnSales = "phases: [{name: All, opens: 30d before start, waiting_room: true}]"
	for _, c := range []struct {
		file, flags string
		want        []string
	}{
		{dates, "", []string{"40.0 orders", "a ceiling of at least 12000", "the provider's rate limit is 100"}},
		{"", "--dates 3", []string{"40.0 orders", "a ceiling of at least 12000"}},
		{dates, "--tickets 100", []string{"for 300 tickets"}},
		{dates, "--sell-within 2m", []string{"--shards 1", "one shard is not enough", "at least 3 shows"}},
		{"", "--shows 3 --sell-within 2m", []string{"--shards 3", "a ceiling of at least 60000"}},
		{dates + ownOnSales, "", []string{"for 60000 tickets", "1 of 3 dates"}},
		{strings.Replace(dates, "2090", "2020", 1), "", []string{"for 120000 tickets", "2 of 3 dates"}},
		{dates, "--dates 3", []string{"--dates: the file has its own 3 dates"}},
		{"", "--tickets -1", []string{"--tickets must be"}},
	} {
		var out bytes.Buffer
		cmd := Command(&console.Console{Out: &out, Err: &out})
		cmd.SetIn(strings.NewReader(show + c.file))
		cmd.SetArgs(strings.Fields("- --visitors 2000000 " + c.flags))
		cmd.SilenceErrors = true
		cmd.SilenceUsage = true
		got := fmt.Sprint(cmd.Execute(), &out)
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%q with %q lacks %q:\n%s", c.file, c.flags, want, got)
			}
		}
	}
}

package capacity

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// defaultCostsJSON holds the default Costs as JSON. They are the output of "bench minute" and "bench serve".
//
//go:embed measured.json
var defaultCostsJSON []byte

// Command returns the "holdfast event capacity" command.
func Command(out *console.Console) *cobra.Command {
	var s Sale
	var ticketsPerDate, dates int
	var costsFiles []string
	var noCDN bool
	c := &cobra.Command{
		Use:   "capacity FILE --visitors N",
		Short: "Compute whether one machine is enough for a sale, and the servers and rate limits that it needs",
		Long: `Compute what the sale of an event file needs for a crowd. It needs no cluster. The costs of a visitor and an order
were measured with "bench serve" and "bench minute"; for your own machines, run those there and give their JSON to
--measured. See docs/operating/scaling.md.`,
		Example: `  holdfast event capacity event.yaml --visitors 200000
  holdfast event capacity event.yaml --tickets 48000 --dates 50 --visitors 14000000 --sell-within 8h`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := cli.LoadEventFile(args[0], cmd.InOrStdin(), nil)
			if err != nil {
				return err
			}
			if len(file.Dates) > 1 && cmd.Flags().Changed("dates") {
				return console.Usage(cmd, "--dates: the file has its own %d dates; for several such shows, use --shows", len(file.Dates))
			}
			if err := s.check(ticketsPerDate, dates); err != nil {
				return console.Usage(cmd, "%v", err)
			}
			sale := largestOnSale(file.Events(), time.Now())
			s.Tickets = dates * cmp.Or(ticketsPerDate*sale.dates, sale.tickets)
			s.Queue = sale.queue
			s.CDN = !noCDN
			if s.Tickets == 0 {
				return console.Usage(cmd, "the file has no tickets")
			}
			costs, err := readCosts(costsFiles)
			if err != nil {
				return console.Usage(cmd, "--measured: %v", err)
			}
			plan := New(s, costs)
			if sale.dates < len(file.Dates) {
				plan.warn("the plan is for %d of %d dates: the others go on sale at other times, or are over or cancelled",
					sale.dates, len(file.Dates))
			}
			return out.Print(plan)
		},
	}
	f := c.Flags()
	f.IntVar(&s.Visitors, "visitors", 0, "number of people who join the waiting room, for all dates together")
	f.IntVar(&ticketsPerDate, "tickets", 0, "tickets of each date; 0: as in the file")
	f.IntVar(&dates, "dates", 1, "number of dates of the show, if the file has only one; they share a waiting room and a shard")
	f.IntVar(&s.Shows, "shows", 1, "number of such shows that go on sale together, each with its own waiting room")
	f.Float64Var(&s.TicketsPerOrder, "tickets-per-order", 2.5, "average size of an order")
	f.DurationVar(&s.ArriveWithin, "arrive-within", 10*time.Minute, "time in which the visitors arrive")
	f.DurationVar(&s.SellWithin, "sell-within", 30*time.Minute, "time in which the tickets should be sold")
	f.DurationVar(&s.ShoppingTime, "shopping", 4*time.Minute, "how long a buyer needs to choose seats and pay")
	f.IntVar(&s.ProviderLimit, "provider-limit", 100,
		"requests per second that the payment provider allows now in all, a quarter of them for each endpoint")
	f.IntVar(&s.Cores, "cores", 4, "cores of each machine")
	f.BoolVar(&noCDN, "no-cdn", false, "frontends serve everything themselves")
	f.StringArrayVar(&costsFiles, "measured", nil, "file with the JSON that bench serve or bench minute printed; may be repeated")
	return c
}

// check returns an error for the first flag that is out of range.
func (s *Sale) check(ticketsPerDate, dates int) error {
	const month = 31 * 24 * 3600
	for _, f := range []struct {
		name       string
		value, max float64
		unit       string
	}{
		{"visitors", float64(s.Visitors), 1e8, ""}, {"tickets", float64(cmp.Or(ticketsPerDate, 1)), holdfast.UnitsPerEventMax, ""},
		{"dates", float64(dates), eventspec.DatesMax, ""}, {"shows", float64(s.Shows), 500, ""},
		{"tickets-per-order", s.TicketsPerOrder, holdfast.UnitsPerHoldMax, ""},
		{"provider-limit", float64(s.ProviderLimit), 1e5, ""}, {"cores", float64(s.Cores), 1024, ""},
		{"arrive-within", s.ArriveWithin.Seconds(), month, " seconds"}, {"sell-within", s.SellWithin.Seconds(), month, " seconds"},
		{"shopping", s.ShoppingTime.Seconds(), 3600, " seconds"},
	} {
		if !(f.value >= 1 && f.value <= f.max) {
			return fmt.Errorf("--%s must be 1 to %.0f%s", f.name, f.max, f.unit)
		}
	}
	return nil
}

// readCosts returns the default costs, changed by files with the JSON output of "bench minute" or "bench serve".
func readCosts(paths []string) (c Costs, err error) {
	if err := json.Unmarshal(defaultCostsJSON, &c); err != nil {
		return c, err
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return c, err
		}
		var measured Costs
		isJSON := json.Unmarshal(text, &measured) == nil
		switch {
		case isJSON && measured.ArrivalMs > 0:
			c.ArrivalMs = measured.ArrivalMs
		case isJSON && min(measured.VisitorMs, measured.NodeOrderMs, measured.OrderMs-measured.NodeOrderMs) > 0:
			measured.ArrivalMs = c.ArrivalMs
			c = measured
		default:
			return c, fmt.Errorf(`the file %s has the CPU times of neither "holdfast bench minute -o json" nor "bench serve -o json"`, path)
		}
	}
	return c, nil
}

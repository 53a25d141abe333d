package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// This file implements "bench features": what each feature costs at a usual size, and at ten times that.
//
// featurestage.go has the site and its data, and featuretiming.go measures a feature. The features are in
// featurereads.go and featurechanges.go (the organizers' operations), featuredashboard.go and featurebuyers.go.

// featureSize says how much a site has. The orders of the arena, and the lines of the files that are uploaded, follow
// from its seats.
type featureSize struct {
	Events int `json:"events"`
	Seats  int `json:"seats"`
}

const (
	featureGrowth = 10
	// flatBytesRatio is the most that the bytes of a feature may grow for it to count as having the same answer.
	flatBytesRatio = 1.5
)

var (
	usualSize = featureSize{Events: 100, Seats: 2000}
	shortSize = featureSize{Events: company.EventsMin, Seats: company.ArenaSeatsMin}
)

type featureFlags struct {
	size         featureSize
	seed         uint64
	calls        int
	short        bool
	only         *regexp.Regexp
	ratioMax     float64
	flatRatioMax float64
	profileDir   string
}

func featuresCommand(out *console.Console) *cobra.Command {
	var f featureFlags
	var only string
	c := &cobra.Command{
		Use:   "features",
		Short: "Time every feature through the pages, the API, the CLI and the Go client, at two sizes",
		Long: `Measure the CPU time of each feature at a usual size and at ten times that, and list the worst ratio first.

The site is the company of "bench year" with an arena that is half sold. Its events and the arena's seats grow tenfold, and
with the seats the orders, the season tickets, the access codes, and the lines of imports and bank statements.

A time is the median of several calls. It counts one node and two frontends until their emails are sent, and for cli and go
also the caller. BYTES says how much the request, the answer and the emails have grown.

Exit code 3: a feature has failed, or a limit was missed. CPU times need Linux.`,
		Example: `  holdfast bench features --max-ratio 12
  holdfast bench features --only 'findOrders.* api' --profiles profiles`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if f.short {
				f.size = shortSize
				f.calls = 1
			}
			const eventsMax = company.EventsMax / featureGrowth
			const seatsMax = company.ArenaSeatsMax / featureGrowth
			f.only, err = regexp.Compile(only)
			switch {
			case err != nil:
				return console.Usage(cmd, "--only: %v", err)
			case len(f.selected()) == 0:
				return console.Usage(cmd, "--only matches no feature")
			case f.size.Events < company.EventsMin || f.size.Events > eventsMax:
				return console.Usage(cmd, "--events must be %d to %d", company.EventsMin, eventsMax)
			case f.size.Seats < company.ArenaSeatsMin || f.size.Seats > seatsMax:
				return console.Usage(cmd, "--seats must be %d to %d", company.ArenaSeatsMin, seatsMax)
			case !(f.ratioMax >= 0) || !(f.flatRatioMax >= 0):
				return console.Usage(cmd, "--max-ratio and --max-flat-ratio must be positive")
			}
			return benchFeatures(cmd.Context(), out, f)
		},
	}
	f.calls = featureCalls
	flags := c.Flags()
	flags.IntVar(&f.size.Events, "events", usualSize.Events, "events of the smaller site")
	flags.IntVar(&f.size.Seats, "seats", usualSize.Seats, "seats of its arena")
	flags.Uint64Var(&f.seed, "seed", 1, "seed of the data")
	flags.BoolVar(&f.short, "short", false, "call each feature once, at one very small site, to see that it works")
	flags.StringVar(&only, "only", "", `regular expression for the features to time, matched against "NAME INTERFACE"`)
	flags.Float64Var(&f.ratioMax, "max-ratio", 0, "fail if a feature costs more than this many times as much at the larger site")
	flags.Float64Var(&f.flatRatioMax, "max-flat-ratio", 0, "the same for the features whose bytes grow by less than half")
	flags.StringVar(&f.profileDir, "profiles", "", "folder for CPU profiles of each feature at the larger site; use it with --only")
	for _, other := range []string{"events", "seats", "max-ratio", "max-flat-ratio"} {
		c.MarkFlagsMutuallyExclusive("short", other)
	}
	return c
}

// allFeatures has those that only read first, because the others add to the site.
func allFeatures() []feature {
	return slices.Concat(operationReads(), dashboardPages(), buyerReads(), buyerChanges(), dashboardForms(), operationChanges())
}

func (f *featureFlags) selected() []feature {
	return slices.DeleteFunc(allFeatures(), func(x feature) bool {
		return !slices.ContainsFunc(x.through, func(via string) bool { return f.only.MatchString(x.name + " " + via) })
	})
}

// featuresReport is the result of "bench features". Keep its JSON field names stable, because results are compared over time.
type featuresReport struct {
	Cores    int               `json:"cores"`
	Sizes    []featureSize     `json:"sizes"`
	Features []featureRow      `json:"features"` // the highest ratio first
	LeftOut  map[string]string `json:"left_out"` // the reason for each operation and page that is not timed
	Problems []string          `json:"problems"`
}

// featureRow has the costs of one feature through one interface, at each size. With --short, it has no ratios.
type featureRow struct {
	Name       string        `json:"name"`
	Interface  string        `json:"interface"` // page, api, cli or go
	Costs      []featureCost `json:"costs"`
	Ratio      float64       `json:"ratio"`
	BytesRatio float64       `json:"bytes_ratio"`
}

type featureCost struct {
	CPUMs   float64 `json:"cpu_ms"`       // the median call
	FirstMs float64 `json:"first_cpu_ms"` // the first call, which may find less in caches
	Bytes   int64   `json:"bytes"`        // of the request, the answer and the emails
}

func (r *featuresReport) Table(w io.Writer) {
	if len(r.Sizes) == 1 {
		console.Row(w, "FEATURE", "THROUGH", "CPU MS")
		for _, row := range r.Features {
			console.Row(w, row.Name, row.Interface, fmt.Sprintf("%.2f", row.Costs[0].CPUMs))
		}
		return
	}
	console.Row(w, "FEATURE", "THROUGH", "CPU MS", "AT 10 TIMES", "RATIO", "BYTES")
	for _, row := range r.Features {
		console.Row(w, row.Name, row.Interface, fmt.Sprintf("%.2f", row.Costs[0].CPUMs), fmt.Sprintf("%.2f", row.Costs[1].CPUMs),
			fmt.Sprintf("%.1f", row.Ratio), fmt.Sprintf("%.1f", row.BytesRatio))
	}
}

// add adds a row, and a problem if it misses a limit.
func (r *featuresReport) add(row featureRow, f *featureFlags) {
	ratio := func(small, large float64) float64 {
		if small == 0 {
			return 0
		}
		return math.Round(large/small*100) / 100
	}
	if len(row.Costs) > 1 {
		row.Ratio = ratio(row.Costs[0].CPUMs, row.Costs[1].CPUMs)
		row.BytesRatio = ratio(float64(row.Costs[0].Bytes), float64(row.Costs[1].Bytes))
	}
	r.Features = append(r.Features, row)

	check := func(flag string, limit float64) {
		if limit > 0 && (row.Ratio > limit || row.Ratio == 0) {
			r.Problems = append(r.Problems,
				fmt.Sprintf("%s (%s) costs %.1f times as much; %s is %.1f", row.Name, row.Interface, row.Ratio, flag, limit))
		}
	}
	check("--max-ratio", f.ratioMax)
	if row.BytesRatio < flatBytesRatio {
		check("--max-flat-ratio", f.flatRatioMax)
	}
}

func benchFeatures(ctx context.Context, out *console.Console, f featureFlags) (err error) {
	r := &featuresReport{Cores: runtime.NumCPU(), Sizes: []featureSize{f.size}, LeftOut: leftOut(), Problems: []string{}}
	if !f.short {
		r.Sizes = append(r.Sizes, featureSize{Events: f.size.Events * featureGrowth, Seats: f.size.Seats * featureGrowth})
	}

	// Both sites run at once and take turns, so that a change in the machine's speed affects both.
	stages := make([]*stage, len(r.Sizes))
	for i, size := range r.Sizes {
		out.Progress("playing a year with %d events, and an arena with %d seats", size.Events, size.Seats)
		stages[i] = newStage(ctx, size, f.seed)
		defer func() { err = errors.Join(err, stages[i].close()) }()
		if err := stages[i].open(); err != nil {
			return fmt.Errorf("%d events: %w", size.Events, err)
		}
	}
	for _, x := range f.selected() {
		rows, err := timeFeature(stages, x, &f)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			r.Problems = append(r.Problems, fmt.Sprintf("%s (%s) failed: %v", x.name, x.through[0], err))
			out.Progress("  %s", r.Problems[len(r.Problems)-1])
		}
		for _, row := range rows {
			r.add(row, &f)
			var times strings.Builder
			for _, cost := range row.Costs {
				fmt.Fprintf(&times, " %9.2f ms", cost.CPUMs)
			}
			out.Progress("  %-50s %-4s%s", row.Name, row.Interface, &times)
		}
	}
	slices.SortStableFunc(r.Features, func(a, b featureRow) int { return cmp.Compare(b.Ratio, a.Ratio) })
	return out.PrintCheck(r, len(r.Problems) == 0, "%s", strings.Join(r.Problems, "; "))
}

// Package simulate implements "holdfast queue simulate". It simulates how the waiting room admits visitors in various
// scenarios, and prints the results.
package simulate

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/admission/simulation"
	"github.com/holdfast-db/holdfast/internal/suggest"
)

// Command returns the "holdfast queue simulate" command.
func Command(to *console.Console) *cobra.Command {
	var names []string
	var plot string
	var seed uint64
	var seconds bool
	c := &cobra.Command{
		Use:   "simulate",
		Short: "Simulate how the queue admits a large crowd",
		Long: `Simulate how the queue admits a large crowd: the admission controller of the cluster with a model of some ten thousand
buyers, in virtual time. It takes a second, needs no cluster, and gives the same result for the same seed. docs/admission.md
explains the scenarios and the figures:

` + scenarioList(),
		Example: `  holdfast queue simulate --scenario herd --plot herd.svg
  holdfast queue simulate -o json                      # all scenarios
  holdfast queue simulate --plot docs/images           # all scenarios, one picture each`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			scenarios, err := findScenarios(cmd, names)
			if err != nil {
				return err
			}
			out := Output{Items: []simulationResult{}}
			for _, w := range scenarios {
				if seed != 0 {
					w.Seed = seed
				}
				r := simulation.Run(w)
				if err := savePlot(plot, len(scenarios) == 1, r); err != nil {
					return err
				}
				item := simulationResult{Figures: r.Figures}
				if seconds {
					item.Samples = r.Samples
				}
				out.Items = append(out.Items, item)
			}
			return to.Print(out)
		},
	}
	c.Flags().StringSliceVar(&names, "scenario", nil, "scenarios to simulate; default: all")
	c.Flags().StringVar(&plot, "plot", "", "write an SVG file, or with several scenarios one file each into this folder")
	c.Flags().Uint64Var(&seed, "seed", 0, "seed of the simulated people; 0: the scenario's own")
	c.Flags().BoolVar(&seconds, "seconds", false, "with -o json: include every second")
	return c
}

func scenarioList() string {
	var b strings.Builder
	for _, w := range simulation.Scenarios() {
		fmt.Fprintf(&b, "  %-9s %s\n", w.Name, w.Title)
	}
	return b.String()
}

func findScenarios(cmd *cobra.Command, names []string) (scenarios []simulation.Scenario, err error) {
	all := simulation.Scenarios()
	if len(names) == 0 {
		return all, nil
	}
	known := make([]string, len(all))
	for i, w := range all {
		known[i] = w.Name
	}
	for _, name := range names {
		i := slices.Index(known, name)
		if i < 0 {
			return nil, console.Usage(cmd, "there is no scenario %q%s", name, suggest.DidYouMean(name, known))
		}
		scenarios = append(scenarios, all[i])
	}
	return scenarios, nil
}

func savePlot(path string, single bool, r simulation.Report) error {
	if path == "" {
		return nil
	}
	if !single {
		path = filepath.Join(path, "surge-"+r.Scenario.Name+".svg")
	}
	var b bytes.Buffer
	if err := simulation.Plot(&b, r); err != nil {
		return err
	}
	return os.WriteFile(path, b.Bytes(), 0o644)
}

// Output holds the results of the simulation, one item per scenario.
type Output struct {
	Items []simulationResult `json:"items"`
}

type simulationResult struct {
	simulation.Figures
	Samples []simulation.Sample `json:"samples,omitempty"`
}

func (o Output) Table(w io.Writer) {
	console.Row(w, "SCENARIO", "PEOPLE", "CAME", "SOLD", "HALF", "99%", "HOLD P99", "SWING", "SESSIONS", "ORDERS/S", "IDLE", "OVER RULE", "RECOVERY", "BURST")
	for _, f := range o.Items {
		console.Row(w, f.Scenario, f.Visitors, f.Arrived, fmt.Sprintf("%d/%d", f.Sold, f.Units), fmt.Sprintf("%d s", f.SoldHalfS), fmt.Sprintf("%d s", f.Sold99S),
			fmt.Sprintf("%.1f ms", f.HoldP99), fmt.Sprintf("%.0f %%", 100*f.Swing), f.ActiveMax, fmt.Sprintf("%.1f", f.OrdersPerSecondMax),
			fmt.Sprintf("%d s", f.IdleS), fmt.Sprintf("%.1f", f.OverStockLimitMax), fmt.Sprintf("%d s", f.RecoveryS), fmt.Sprintf("%.2f", f.Burst))
	}
}

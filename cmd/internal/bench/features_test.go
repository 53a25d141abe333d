package bench

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
)

func TestEveryOperationIsTimedOrLeftOutWithAReason(t *testing.T) {
	timed := map[string]bool{}
	for _, x := range allFeatures() {
		name, _, _ := strings.Cut(x.name, "/")
		timed[name] = true
	}
	reasons := leftOut()
	for _, row := range organizer.All() {
		if timed[row.Name] == (reasons[row.Name] != "") {
			t.Errorf("%s: timed is %t, and the reason to leave it out is %q; want one of them: see featurereads.go",
				row.Name, timed[row.Name], reasons[row.Name])
		}
		delete(reasons, row.Name)
	}
	for name := range reasons {
		if !slices.Contains(dashboard.Patterns(), name) {
			t.Errorf("%s is left out, but is neither an operation nor a page", name)
		}
	}
}

func TestTheLimitsOfFeatures(t *testing.T) {
	flags := &featureFlags{ratioMax: 12, flatRatioMax: 3}
	for _, c := range []struct {
		large featureCost
		want  string
	}{
		{featureCost{CPUMs: 24, Bytes: 1000}, ""},
		{featureCost{CPUMs: 25, Bytes: 1000}, "x (api) costs 12.5 times as much; --max-ratio is 12.0"},
		{featureCost{CPUMs: 6, Bytes: 140}, ""},
		{featureCost{CPUMs: 7, Bytes: 140}, "x (api) costs 3.5 times as much; --max-flat-ratio is 3.0"},
		{featureCost{CPUMs: 7, Bytes: 150}, ""},
		{featureCost{Bytes: 1000}, "x (api) costs 0.0 times as much; --max-ratio is 12.0"}, // it was not measured
	} {
		var r featuresReport
		r.add(featureRow{Name: "x", Interface: viaAPI, Costs: []featureCost{{CPUMs: 2, Bytes: 100}, c.large}}, flags)
		if got := strings.Join(r.Problems, "; "); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.large, got, c.want)
		}
	}
}

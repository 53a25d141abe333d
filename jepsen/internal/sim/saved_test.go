package sim

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestSavedPlans replays plans that once found a bug. Goroutine scheduling varies, so a plan may pass even if its bug
// returns; each bug therefore also has a test of its own. To add a plan, copy the file of a failed run to
// testdata/plans and shorten it.
func TestSavedPlans(t *testing.T) {
	files, err := filepath.Glob("testdata/plans/*" + planSuffix)
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), planSuffix), func(t *testing.T) {
			kept, err := LoadPlan(file)
			must(t, err)
			r := play(t, kept.Plan)
			if len(r.Faults) != len(kept.Plan.Faults)+len(kept.Plan.FrontFaults) || len(r.Operations) == 0 {
				t.Errorf("%d of %d faults were played, %d operations",
					len(r.Faults), len(kept.Plan.Faults)+len(kept.Plan.FrontFaults), len(r.Operations))
			}
		})
	}
}

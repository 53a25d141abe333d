package holdfast_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestRemovalBeyondTheLimitReplacesTheOldest(t *testing.T) {
	var all []holdfast.Removal
	for n := range int64(holdfast.RemovalsMax + 1) {
		all = append(all, holdfast.Removal{Name: fmt.Sprintf("n%04d", n), AtMs: n})
	}
	full := all[:holdfast.RemovalsMax]
	if got := holdfast.MergeRemovals(full, full[7:9]); !slices.Equal(got, full) {
		t.Errorf("repeated removals leave %d from %v, want all", len(got), got[0])
	}
	if got := holdfast.MergeRemovals(full, all[len(full):]); !slices.Equal(got, all[1:]) {
		t.Errorf("one more removal leaves %d from %v, want all but the oldest", len(got), got[0])
	}
}

package holdfast_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestRefusalsOfMissingThingsAreNotFound(t *testing.T) {
	var found []string
	for _, o := range holdfast.Outcomes() {
		if errors.Is(&holdfast.Refusal{Outcome: o}, holdfast.NotFound) {
			found = append(found, o.String())
		}
	}
	want := []string{"event_unknown", "hold_unknown", "payment_unknown", "order_unknown", "effect_unknown",
		"scan_unknown"}
	if !slices.Equal(found, want) {
		t.Errorf("%v match NotFound, want %v", found, want)
	}
}

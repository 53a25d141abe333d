package demo

import (
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

func TestFitCapacity(t *testing.T) {
	arena := func() eventspec.Spec {
		file, err := eventfile.ParseIn(eventexample.Files, "event.yaml", eventexample.Arena)
		if err != nil {
			t.Fatal(err)
		}
		return file.Spec
	}
	spec := arena()
	for _, units := range []int{0, 200, 600, 4000, 19_749, 19_750, 19_751, 50_000} {
		fitted, err := fitCapacity(spec, units)
		if err != nil {
			t.Fatal(err)
		}
		want := units
		if units == 0 {
			want = spec.Units()
		}
		if fitted.Units() != want || fitted.Validate() != nil {
			t.Errorf("fitted to %d: %d units, %v, want fitted.Units() = %v",
				units, fitted.Units(), fitted.Validate(), want)
		}
	}
	if !eventspec.Equal(spec, arena()) {
		t.Error("fitting changed the event it was given")
	}
	if _, err := fitCapacity(spec, 20); err == nil {
		t.Error("fewer units than sections were accepted")
	}
}

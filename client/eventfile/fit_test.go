package eventfile

import (
	"testing"
)

func TestFitCapacity(t *testing.T) {
	spec := read(t, string(Example))
	for _, units := range []int{0, 200, 600, 4000, 19_749, 19_750, 19_751, 50_000} {
		fitted, err := FitCapacity(spec, units)
		must(t, err)
		want := units
		if units == 0 {
			want = spec.Units()
		}
		if fitted.Units() != want || fitted.Validate() != nil {
			t.Errorf("fitted to %d: %d units, %v", units, fitted.Units(), fitted.Validate())
		}
	}
	if again, err := Read("event.yaml", Example); err != nil || again.Units() != spec.Units() || len(again.Sections[2].Rows) != len(spec.Sections[2].Rows) {
		t.Error("fitting changed the event it was given")
	}
	if _, err := FitCapacity(spec, 20); err == nil {
		t.Error("fewer units than sections were accepted")
	}
}

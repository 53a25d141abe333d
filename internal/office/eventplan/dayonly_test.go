package eventplan

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

func TestADateThatGetsItsTimeKeepsItsName(t *testing.T) {
	start := func(text string) eventspec.LocalTime {
		at, err := timezone.ParseStart(text, "Europe/Berlin")
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	var existing view.Event
	existing.Name = "derby"
	existing.Spec.Details.Starts = start("2031-03-14")
	dates := []eventspec.Date{{Starts: start("2031-03-13 19:30")}, {Starts: start("2031-03-14 19:30")}}
	nameByStart(dates, []view.Event{existing})
	if dates[0].Name != "" || dates[1].Name != "derby" {
		t.Errorf("the dates are called %q and %q, want no name and derby", dates[0].Name, dates[1].Name)
	}
}

package locale

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// Staff type what a ticket says, so the parser of seat names must know the words of every language.
func TestTranslatedSeatNamesAreReadBack(t *testing.T) {
	spec := eventspec.Spec{
		Sections: []eventspec.Section{{Name: "104", Rows: []eventspec.Row{{Label: "A", First: 9, Seats: 2}}}},
	}
	layout, err := eventspec.NewLayout(&spec, []eventspec.Growth{{Count: 1}})
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range All {
		for _, name := range []string{
			l.Text("{section}, row {row}, seat {seat}", "section", "104", "row", "A", "seat", "10"),
			"104" + l.Text(", row {value}", "value", "A") + l.Text(", seat {value}", "value", "10"),
		} {
			if seat, err := layout.FindSeat(name); seat != 1 || err != nil {
				t.Errorf("%s: %q is read as %d, %v: add its words to eventspec's allSeatWords, want 1",
					l.Tag, name, seat, err)
			}
		}
	}
}

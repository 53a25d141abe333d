package check

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

func TestSeatsThatDoNotFitTheirWishAreReported(t *testing.T) {
	head := history.Head{TierPrices: []int64{900, 500}, Layout: history.Layout{
		{First: 0, Count: 4, Section: 0, Tier: 0}, {First: 4, Count: 4, Section: 0, Tier: 1},
		{First: 8, Count: 4, Section: 0, Tier: 1}, {First: 12, Count: 4, Section: 1, Tier: 1},
		{First: 16, Count: 9, Section: 2, Tier: 1, General: true}}}
	wish := history.Selection{Count: 2, Adjacent: true,
		Wish: &command.Wish{Sections: []holdfast.SectionIndex{0, 2}, PriceMaxMinor: 500}}
	for _, c := range []struct {
		seats []holdfast.SeatIndex
		want  string
	}{
		{[]holdfast.SeatIndex{4, 5}, ""},
		{[]holdfast.SeatIndex{16, 20}, ""},
		{[]holdfast.SeatIndex{4}, "it asked for 2"},
		{[]holdfast.SeatIndex{0, 1}, "costs 900"},
		{[]holdfast.SeatIndex{12, 13}, "none of the sections"},
		{[]holdfast.SeatIndex{4, 6}, "not side by side"},
		{[]holdfast.SeatIndex{7, 8}, "not side by side"},
	} {
		found := Wishes(&history.History{Head: head,
			Operations: []history.Operation{{Kind: history.Hold, Selection: &wish, Seats: c.seats}}})
		if (len(found) == 0) != (c.want == "") || len(found) > 0 && !strings.Contains(found[0].Message, c.want) {
			t.Errorf("seats %v: got %v, want %q", c.seats, found, c.want)
		}
	}
}

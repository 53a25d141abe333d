package fsm

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// blockInFirstRow makes a show's plan block some seats of its first row, and no others there.
func blockInFirstRow(show *eventspec.Show, blocked ...int) {
	section := &show.Spec.Sections[0]
	seats := section.Rows[0].SeatList()
	for i := range seats {
		seats[i].Blocked = slices.Contains(blocked, i)
	}
	section.Rows = slices.Clone(section.Rows)
	section.Rows[0] = eventspec.NewRow("A", eventspec.TierRef{}, seats)
}

func TestASeasonSellsWithoutTheSeatsThatItsPlanBlocks(t *testing.T) {
	c := newClub(t, func(show *eventspec.Show) { blockInFirstRow(show, 0) })
	change := func(blocked ...int) {
		c.show.Spec.Sections = slices.Clone(c.show.Spec.Sections)
		blockInFirstRow(&c.show, blocked...)
	}
	c.seatIs(0, seatBlocked, seatBlocked, seatBlocked, seatBlocked)
	c.must(holdfast.SeatRestricted, wantSeats(1, 0))
	c.buy(theEvent, wantSeats(1, 1))

	c.show.Dates = slices.Insert(c.show.Dates, 3, gameDate(3))
	c.must(holdfast.OK, c.put())
	c.seatIs(0, seatBlocked, seatBlocked, seatBlocked, seatBlocked, seatBlocked)
	c.seatIs(1, seatSold, seatSold, seatSold, seatSold, seatSold)

	change(0, 1)
	c.must(holdfast.EventConflict, c.put())
	change(2)
	c.must(holdfast.OK, c.put())
	c.seatIs(2, seatBlocked, seatBlocked, seatBlocked, seatBlocked, seatBlocked)
	c.buy(theEvent, wantSeats(2, 0))
	c.seatIs(0, seatSold, seatSold, seatSold, seatSold, seatSold)
}

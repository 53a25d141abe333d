package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// clubCrowd makes random commands for two seasons and their games.
type clubCrowd struct {
	*club
	random *rand.Rand
	holds  []holdfast.HoldID // sold ones too
}

func (c *clubCrowd) anyEvent() holdfast.EventID {
	if c.random.IntN(3) == 0 {
		return theEvent
	}
	return c.ids[c.show.Dates[c.random.IntN(len(c.show.Dates))].Name]
}

// anyUnit is one of a few seats or standing places, so that buyers meet.
func (c *clubCrowd) anyUnit() holdfast.SeatIndex {
	return holdfast.SeatIndex(40*(c.random.IntN(4)/3) + c.random.IntN(14))
}

func (c *clubCrowd) anySeats() []command.SeatSelection {
	switch c.random.IntN(4) {
	case 0:
		return wantFloor(0, uint8(1+c.random.IntN(5))).Selections
	case 1:
		return []command.SeatSelection{{Kind: command.SelectBest, Count: uint8(1 + c.random.IntN(3))}}
	}
	return wantSeats(0, c.anyUnit(), c.anyUnit()).Selections
}

func (c *clubCrowd) command() command.Command {
	buyer := buyerNo(byte(1 + c.random.IntN(20)))
	at := command.Header{Event: c.anyEvent()}
	switch n := c.random.IntN(20); {
	case n < 6 || len(c.holds) == 0:
		return &command.Hold{Header: at, Buyer: buyer, Selections: c.anySeats()}
	case n == 6:
		return &command.Block{Header: at, Seats: []holdfast.SeatIndex{c.anyUnit()}, Unblock: c.random.IntN(3) > 0}
	case n == 7:
		return c.waitForFloor(at.Event, buyer[0])
	}
	h, _ := c.m.Hold(c.holds[c.random.IntN(len(c.holds))])
	at.Event = h.Event.ID
	switch n := c.random.IntN(6); {
	case h.State != holdfast.HoldSold && n < 4:
		return clubSale(&h)
	case h.State != holdfast.HoldSold && n == 4:
		return &command.Swap{Header: at, Hold: h.ID, Buyer: h.Buyer, Selections: c.anySeats()}
	case h.State != holdfast.HoldSold:
		return &command.Release{Header: at, Hold: h.ID, Buyer: h.Buyer}
	case n < 3:
		return &command.Refund{Header: at, Order: h.ID.Order(), Seats: h.Seats[:1+c.random.IntN(len(h.Seats))], ReturnSeats: c.random.IntN(8) > 0}
	case n == 3:
		to := slices.Clone(h.Seats)
		slices.Reverse(to)
		return &command.ReseatOrder{Header: at, Order: h.ID.Order(), From: h.Seats, To: to}
	}
	return &command.ReseatOrder{Header: at, Order: h.ID.Order(), From: h.Seats[:1], To: []holdfast.SeatIndex{c.anyUnit()}}
}

// changeFixtures lets a game begin, postpones or cancels one, adds one, or changes how many places the seasons have.
func (c *clubCrowd) changeFixtures() {
	dates := c.show.MoveSeasonsLast()
	n := c.random.IntN(dates)
	game := c.ids[c.show.Dates[n].Name]
	switch c.random.IntN(8) {
	case 0, 1:
		c.at(c.m.WallMs() + clubWeekMs/2)
	case 2, 3:
		postpone := postponeTo(c.m.WallMs()+int64(1+c.random.IntN(3))*clubWeekMs, 0)
		if c.entry(0, inEvent(game, postpone))[0].Outcome == holdfast.OK {
			c.show.Dates[n].Starts = postpone.Starts
			c.show.Dates[n].Ends = postpone.Ends
		}
	case 4:
		c.entry(0, inEvent(c.anyEvent(), &command.CancelEvent{Confirm: true}))
	case 5:
		c.show.Dates = append(c.show.Dates, gameDate(dates))
		c.entry(0, c.put())
		c.entry(0, inEvent(c.ids[gameDate(dates).Name], &command.SetSale{State: holdfast.SaleOpen}))
	default:
		c.show.Spec.Allocations = slices.Clone(c.show.Spec.Allocations)
		c.show.Spec.Allocations[1].Spans = []eventspec.Span{{Last: 6}, {Section: clubFloor, Last: uint32(c.random.IntN(12))}}
		c.entry(0, c.put())
	}
}

// checkNoSeatIsSoldTwice uses only what buyers see.
func (c *clubCrowd) checkNoSeatIsSoldTwice() (seasonTickets int) {
	type seat struct {
		game holdfast.EventID
		unit holdfast.SeatIndex
	}
	guests := map[seat]int{} // a whole floor counts as its first place
	for _, id := range c.holds {
		o, _ := c.m.Order(id.Order())
		for _, ticket := range o.Tickets {
			unit := min(ticket.Seat, 40)
			if ticket.Valid() && ticket.Season == nil && c.m.state.isYetToBegin(c.m.event(o.Event.ID)) {
				guests[seat{o.Event.ID, unit}]++
			}
			if !ticket.Valid() || ticket.Season == nil {
				continue
			}
			seasonTickets++
			sum := int64(0)
			for g, game := range c.view(o.Event.ID).Games {
				sum += ticket.Season.SharesMinor[g]
				if game.Open && ticket.Season.Admits(holdfast.GameIndex(g)) {
					guests[seat{game.ID, unit}]++
				}
			}
			equal(c, "sum of the shares", sum, ticket.Amounts.Total())
		}
	}
	for at, n := range guests {
		if at.unit < 40 && n > 1 || n > 20 {
			c.Fatalf("%d guests have unit %d of %s", n, at.unit, at.game)
		}
	}
	return seasonTickets
}

func TestSeasonsAndSinglesRaceForTheSameSeats(t *testing.T) {
	seasonTickets := 0
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := &clubCrowd{random: rand.New(rand.NewPCG(seed, 109)), club: newClub(t, func(show *eventspec.Show) {
				show.Spec.HoldRules.HoldTTLMs = 4000
				show.Spec.Allocations = append(show.Spec.Allocations,
					eventspec.Allocation{Name: "abo", Spans: []eventspec.Span{{Last: 6}, {Section: clubFloor, Last: 5}}})
				show.Dates[3].Season.Season.Allocation = []string{"", "abo"}[seed%2]
				show.Dates = append(show.Dates, seasonDate("half", "game-1", "game-2"))
			})}
			c.compareWithRestored()
			for step := range 150 {
				c.entry(uint32(c.random.IntN(500)), c.command(), c.command(), c.command())
				if step%12 == 11 {
					c.changeFixtures()
				}
				c.holds = nil
				for _, h := range c.m.state.holds.All() {
					if h.UnitCount > 0 {
						c.holds = append(c.holds, h.ID)
					}
				}
				seasonTickets += c.checkNoSeatIsSoldTwice()
			}
		})
	}
	if seasonTickets < 1000 {
		t.Errorf("the checks saw only %d season tickets", seasonTickets)
	}
}

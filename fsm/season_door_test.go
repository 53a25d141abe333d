package fsm

import (
	"runtime"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// newDoorClub has transfers, an entrance for gold seats, and a second season of the last two games.
func newDoorClub(t *testing.T) *club {
	c := newClub(t, func(show *eventspec.Show) {
		show.Spec.Transfers.Enabled = true
		show.Spec.Entrances = []string{"North", "South", "Lounge"}
		show.Spec.Tiers[0].Entrances = 1 << 2
		show.Dates = append(show.Dates, seasonDate("half", "game-1", "game-2"))
	})
	c.compareWithRestored()
	return c
}

// scanAt scans at a game, by default at the door North.
func (c *club) scanAt(game int, want holdfast.Verdict, scan command.Scan) holdfast.Scan {
	c.Helper()
	scan.Event = gameNo(game)
	if scan.Door == "" {
		scan.Door = "North"
	}
	return c.scan(want, scan)
}

// guestsAre compares a game's tickets, arrived, season tickets, arrived season tickets and conflicts.
func (c *club) guestsAre(game int, want ...int) {
	c.Helper()
	view := c.m.StateViewOf(gameNo(game))
	defer view.Release()
	a := view.Attendance(gameNo(game))
	equalAll(c, "attendance", []int{a.Tickets, a.Arrived, a.SeasonTickets, a.SeasonArrived, a.Conflicts}, want...)
}

func TestASeasonTicketEntersEachGameOnce(t *testing.T) {
	c := newDoorClub(t)
	full := c.codeOf(c.buy(theEvent, wantSeats(1, 3)).ID, 1)
	half := c.codeOf(c.buy(c.ids["half"], wantFloor(2, 1)).ID, 1)
	single := c.codeOf(c.buy(gameNo(1), wantSeats(3, 4)).ID, 1)
	c.must(holdfast.TicketNotValid, &command.Scan{Scan: holdfast.ScanID{1}, Ticket: full, Door: "North"})

	equal(t, "seat", c.scanAt(0, holdfast.ScanWelcome, command.Scan{Ticket: full, Door: "Lounge"}).Seat, 3)
	equal(t, "the other door", c.scanAt(0, holdfast.ScanAlreadyIn, command.Scan{Ticket: full}).OtherDoor, "Lounge")
	c.scanAt(0, holdfast.ScanNotCovered, command.Scan{Ticket: half})
	c.scanAt(0, holdfast.ScanWrongEvent, command.Scan{Ticket: single})

	byName := holdfast.TicketRef{Order: full.Order, Number: 1}
	manual := c.scanAt(1, holdfast.ScanWelcome, command.Scan{Ticket: byName})
	equal(t, "a repeat", c.scanAt(1, holdfast.ScanWelcome, command.Scan{Scan: manual.ID, Ticket: byName}), manual)
	c.scanAt(1, holdfast.ScanGoodbye, command.Scan{Ticket: full, Out: true})
	again := c.scanAt(1, holdfast.ScanWelcome, command.Scan{Ticket: full})
	c.on(gameNo(1), &command.UndoScan{Scan: again.ID})
	c.scanAt(1, holdfast.ScanWelcome, command.Scan{Ticket: full})
	c.scanAt(1, holdfast.ScanWrongDoor, command.Scan{Ticket: half, Door: "Lounge"})
	standing := c.scanAt(1, holdfast.ScanWelcome, command.Scan{Ticket: half})
	equal(t, "section", c.m.event(gameNo(1)).units.Section(standing.Seat), clubFloor)
	c.scanAt(1, holdfast.ScanWelcome, command.Scan{Ticket: half, Door: "South", OfflineMs: c.m.WallMs()})

	c.guestsAre(0, 1, 1, 1, 1, 0)
	c.guestsAre(1, 3, 2, 2, 2, 1)
	c.guestsAre(2, 2, 0, 2, 0, 0)
}

func TestASeasonTicketIsRefusedWithItsReason(t *testing.T) {
	c := newDoorClub(t)
	kept := c.buy(theEvent, wantSeats(1, 0))
	refunded := c.buy(theEvent, wantSeats(2, 1))
	code := c.codeOf(kept.ID, 1)
	c.scanAt(0, holdfast.ScanWelcome, command.Scan{Ticket: code})
	order := c.m.state.events[c.m.event(theEvent).index].orders[0]
	equal(t, "a game that was entered can be detached", c.m.canDetach(order, 0, c.m.event(gameNo(0)).seasons[0]), false)

	c.at(clubWeekMs + 1000)
	late := c.codeOf(c.buy(theEvent, wantSeats(3, 2)).ID, 1)
	c.scanAt(0, holdfast.ScanNotCovered, command.Scan{Ticket: late})
	c.scanAt(1, holdfast.ScanWelcome, command.Scan{Ticket: late})

	c.transferTicket(7, kept.ID, 1)
	c.scanAt(1, holdfast.ScanTransferred, command.Scan{Ticket: code})
	c.scanAt(0, holdfast.ScanAlreadyIn, command.Scan{Ticket: c.codeOf(kept.ID, 1)})
	c.must(holdfast.OK, refundAll(refunded))
	c.scanAt(1, holdfast.ScanRefunded, command.Scan{Ticket: c.codeOf(refunded.ID, 1)})
	c.guestsAre(0, 2, 1, 2, 1, 0) // the refunded ticket stays a no-show
	c.guestsAre(1, 2, 1, 2, 1, 0)

	c.on(gameNo(2), &command.CancelEvent{Confirm: true})
	c.scanAt(2, holdfast.ScanCancelled, command.Scan{Ticket: late})

	view := c.m.StateViewOf(gameNo(0))
	defer view.Release()
	var statuses []holdfast.TicketStatus
	for ticket := range view.DoorList(gameNo(0)) {
		statuses = append(statuses, ticket.Status)
	}
	equalAll(t, "the offline list", statuses, holdfast.TicketValid, holdfast.TicketRefunded, holdfast.TicketNotCovered)
	page := view.OrderFeed(gameNo(0), query.FeedRequest{Season: theEvent, Limit: 1}, func() {})
	equal(t, "the door in the season's order", page.Orders[0].Tickets[0].Door, "North")
}

func TestALateScanOfARefundedSeasonTicketKeepsItsSeat(t *testing.T) {
	c := newDoorClub(t)
	o := c.buy(theEvent, wantSeats(1, 0))
	c.wait(1000)
	enteredMs := c.m.WallMs()
	c.wait(1000)
	c.must(holdfast.OK, refundAll(o))
	scan := c.scanAt(0, holdfast.ScanWelcome, command.Scan{Ticket: c.codeOf(o.ID, 1), OfflineMs: enteredMs})
	equal(t, "given up", scan.GivenUp, true)
	c.seatIs(0, seatBlocked, seatBlocked, seatFree, seatFree)
	c.guestsAre(0, 1, 1, 1, 1, 1)
}

func TestSeasonEntriesSurviveMigrationAndOffloading(t *testing.T) {
	c := clubOn(shardWithNeighbour(t, 3))
	o := c.buy(theEvent, wantSeats(1, 0, 1))
	c.scanAt(1, holdfast.ScanWelcome, command.Scan{Ticket: c.codeOf(o.ID, 2)})
	for _, id := range c.ids {
		c.on(id, &command.SetSale{State: holdfast.SalePaused})
	}
	to := shardWithNeighbour(t, 4)
	equal(t, "migration", migrate(c.shard, to), holdfast.OK)
	c.shard = to
	c.scanAt(1, holdfast.ScanAlreadyIn, command.Scan{Ticket: c.codeOf(o.ID, 2)})
	c.at(9 * clubWeekMs)
	c.offload(theEvent)
	c.reload(theEvent)
	c.guestsAre(1, 2, 1, 2, 1, 0)
}

func TestASeasonSharesNoOrderCodeWithItsShow(t *testing.T) {
	c := newDoorClub(t)
	ofSeason := c.buy(theEvent, wantSeats(1, 0)).Code
	ofGame := c.buy(gameNo(0), wantSeats(2, 1)).Code
	for _, id := range []holdfast.EventID{theEvent, c.ids["half"], gameNo(0), gameNo(1)} {
		equal(t, "the season's code is taken", c.m.isOrderCodeTaken(c.m.event(id), ofSeason), true)
		equal(t, "the game's code is taken", c.m.isOrderCodeTaken(c.m.event(id), ofGame), id != gameNo(1))
	}
}

// BenchmarkSeasonDoor lets 30,000 season tickets into each of 19 games, and reads the last game's offline list.
func BenchmarkSeasonDoor(b *testing.B) {
	const games = 19
	m := New(Config{Shard: 3})
	c := newCrowd()
	c.clock = 0
	var out command.Output
	apply := func(cmds ...command.Command) {
		entry := command.BeginLogEntry(nil)
		for _, cmd := range cmds {
			if cmd.Head().ID == (holdfast.CommandID{}) {
				cmd.Head().ID = c.newID()
			}
			entry = command.Append(entry, cmd)
		}
		m.Apply(m.Index()+1, command.FinishLogEntry(entry, 0, 1, len(cmds)), &out)
	}
	show := stadiumShow(games)
	for n := range show.Dates {
		apply(inEvent(gameNo(n), &command.PutEvent{Spec: show.Event(&show.Dates[n])}),
			inEvent(gameNo(n), &command.SetSale{State: holdfast.SaleOpen}))
	}
	for seat := range holdfast.SeatIndex(stadiumSeats) {
		hold := wantSeats(0, seat)
		hold.Header = command.Header{ID: c.newID(), Event: gameNo(games)}
		hold.Buyer = c.newBuyer()
		apply(hold)
		h, _ := m.Hold(holdfast.HoldID(hold.ID))
		apply(clubSale(&h))
	}
	list := func() []holdfast.DoorTicket {
		view := m.StateViewOf(gameNo(games - 1))
		defer view.Release()
		return slices.Collect(view.DoorList(gameNo(games - 1)))
	}
	heap := func() float64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	tickets := list()
	before := heap()
	for game := range games {
		for _, ticket := range tickets { // not through the log, whose table of retries would count as memory of the scans
			_ = m.scan(&command.Scan{Header: command.Header{Event: gameNo(game)}, Scan: holdfast.ScanID(c.newID()), Ticket: ticket.Ref, Door: "North"})
		}
	}
	bytesPerEntry := (heap() - before) / float64(games*len(tickets))
	for b.Loop() {
		tickets = list()
	}
	equal(b, "inside", len(slices.DeleteFunc(tickets, func(t holdfast.DoorTicket) bool { return !t.Inside })), stadiumSeats)
	b.ReportMetric(bytesPerEntry, "B/entry")
}

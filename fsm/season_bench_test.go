package fsm

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// BenchmarkSeason sells 30,000 tickets of a stadium, one in each order: for a season of 19 games, and for one date. It
// reports what each adds to the heap, and how long the entries take that go through all seats of all games.
//
//	go test ./fsm -run '^$' -bench Season -benchtime 1x
func BenchmarkSeason(b *testing.B) {
	for _, games := range []int{0, 19} {
		b.Run(fmt.Sprint(games, "-games"), func(b *testing.B) {
			for range b.N {
				benchSeason(b, games)
			}
		})
	}
}

const stadiumSeats = 30_000

func stadiumShow(games int) eventspec.Show {
	show := clubShow()
	show.Spec.Allocations = nil
	show.Spec.Sections = []eventspec.Section{{Name: "terrace", Tier: eventspec.TierOf(1), Capacity: stadiumSeats / 3}}
	for i := range 40 {
		section := eventspec.Section{Name: fmt.Sprint(i), Tier: eventspec.TierOf(0)}
		for j := range 20 {
			section.Rows = append(section.Rows, eventspec.Row{Label: fmt.Sprint(j), First: 1, Seats: 25})
		}
		show.Spec.Sections = append(show.Spec.Sections, section)
	}
	show.Dates = nil
	for n := range max(games, 1) {
		show.Dates = append(show.Dates, gameDate(n))
	}
	if games > 0 {
		show.Dates = append(show.Dates, seasonDate("season"))
	}
	show.CompleteSeasons()
	return show
}

func benchSeason(b *testing.B, games int) {
	m := New(Config{Shard: 3})
	c := newCrowd()
	out := command.Output{WantResults: true}
	apply := func(wallMs int64, cmds ...command.Command) time.Duration {
		entry := command.BeginLogEntry(nil)
		for _, cmd := range cmds {
			if cmd.Head().ID == (holdfast.CommandID{}) {
				cmd.Head().ID = c.newID()
			}
			entry = command.Append(entry, cmd)
		}
		entry = command.FinishLogEntry(entry, 0, wallMs, len(cmds))
		start := time.Now()
		m.Apply(m.Index()+1, entry, &out)
		return time.Since(start)
	}
	heap := func() float64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	c.clock = 0
	show := stadiumShow(games)
	var last holdfast.EventID
	for n := range show.Dates {
		last = gameNo(n)
		apply(1, inEvent(last, &command.PutEvent{Spec: show.Event(&show.Dates[n])}), inEvent(last, &command.SetSale{State: holdfast.SaleOpen}))
	}

	before := heap()
	var selling time.Duration
	for seat := range holdfast.SeatIndex(stadiumSeats) {
		hold := wantSeats(0, seat)
		hold.Header = command.Header{ID: c.newID(), Event: last}
		hold.Buyer = c.newBuyer()
		selling += apply(1, hold)
		h, _ := m.Hold(holdfast.HoldID(hold.ID))
		selling += apply(1, clubSale(&h))
	}
	equal(b, "orders", m.Stats().Orders, stadiumSeats)
	b.ReportMetric((heap()-before)/stadiumSeats, "B/ticket")
	b.ReportMetric(float64(selling.Microseconds())/stadiumSeats, "µs/ticket")
	if games > 0 {
		b.ReportMetric(apply(clubWeekMs).Seconds()*1000, "ms-game-begins")
		show.Dates = append(show.Dates, gameDate(games))
		show.CompleteSeasons()
		apply(clubWeekMs, inEvent(gameNo(games+1), &command.PutEvent{Spec: show.Event(&show.Dates[games])}))
		add := &command.PutEvent{Spec: show.Event(&show.Dates[games+1]), ExpectedVersion: m.event(last).version, Confirm: true}
		b.ReportMetric(apply(clubWeekMs, inEvent(last, add)).Seconds()*1000, "ms-game-added")
		equal(b, "sold in the added game", m.event(gameNo(games + 1)).units.Total()[holdfast.Sold], stadiumSeats)
	}
	equalAll(b, "violations", m.Check())
}

package operation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// fullStadium is the worst case: each of 50,000 tickets is an order of its own, and all have entered, through 40 doors in three
// hours. 30,000 of them, at random seats, are season tickets.
func fullStadium() (*view.Event, []holdfast.DoorTicket) {
	const season = 7
	e := &view.Event{Spec: eventspec.Spec{Tiers: []eventspec.Tier{{Name: "Seats"}}},
		Seasons: []view.GameOf{{EventRef: holdfast.EventRef{ID: season}}}}
	for block := range 50 {
		section := eventspec.Section{Name: fmt.Sprint("Block ", 101+block), Tier: eventspec.TierOf(0)}
		for row := range 25 {
			section.Rows = append(section.Rows, eventspec.Row{Label: fmt.Sprint(row + 1), First: 1, Seats: 40})
		}
		e.Spec.Sections = append(e.Spec.Sections, section)
	}
	e.Layout = e.Spec.FreshLayout()
	random := rand.New(rand.NewPCG(1, 2))
	start := time.Unix(1_800_000_000, 0)
	var tickets []holdfast.DoorTicket
	for _, seat := range random.Perm(50_000) {
		tickets = append(tickets, holdfast.DoorTicket{Seat: holdfast.SeatIndex(seat), Status: holdfast.TicketValid,
			Ref: holdfast.TicketRef{Order: holdfast.OrderCode(1 + random.Uint32N(holdfast.OrderCodeMax)), Number: 1,
				Check: uint16(random.Uint32())},
			Inside: true, Door: fmt.Sprint("Gate ", random.IntN(40)),
			ScannedAt: start.Add(time.Duration(random.Int64N(int64(3 * time.Hour))))})
	}
	for i := range 30_000 {
		tickets[i].Ref.Event = season
	}
	return e, tickets
}

func BenchmarkDoorListOfAStadium(b *testing.B) {
	e, tickets := fullStadium()
	for b.Loop() {
		data := must(encodeDoorList(organizer.DoorList{}, e, slices.Clone(tickets)))
		b.ReportMetric(float64(len(data)), "bytes")
	}
}

func TestDoorListOf50000TicketsIsBelowOneMegabyte(t *testing.T) {
	e, tickets := fullStadium()
	data, err := encodeDoorList(organizer.DoorList{}, e, tickets)
	t.Logf("%d bytes", len(data))
	if err != nil || len(data) >= 1_000_000 {
		t.Errorf("the list is too large, or failed: %v; got len(data) = %v, want less than 1000000", err, len(data))
	}
}

func TestEveryVerdictHasWords(t *testing.T) {
	for v := holdfast.ScanWelcome; v.String() != fmt.Sprint("verdict_", uint8(v)); v++ {
		if VerdictTexts[v].Title == "" {
			t.Errorf("%s has no text", v)
		}
	}
}

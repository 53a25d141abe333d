package fsm

import (
	"encoding/binary"
	"fmt"
	"math"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// besideOrders returns a shard on which another event has sold the given number of orders, and theEvent 20 after them.
func besideOrders(t testing.TB, others int) *shard {
	const otherEvent = theEvent + 1
	s := newSale(t)
	spec := hall()
	spec.Name = "stadium"
	spec.Sections[2].Capacity = uint32(others + 1)
	s.must(holdfast.OK, &command.PutEvent{Header: command.Header{Event: otherEvent}, Spec: spec})
	s.must(holdfast.OK, &command.SetSale{Header: command.Header{Event: otherEvent}, State: holdfast.SaleOpen})

	buyers := uint32(0)
	sell := func(event holdfast.EventID, count int, selection command.SeatSelection) {
		var holds, sales []command.Command
		for range count {
			hold := &command.Hold{Header: command.Header{Event: event}, Selections: []command.SeatSelection{selection}}
			buyers++
			binary.BigEndian.PutUint32(hold.Buyer[:], buyers)
			holds = append(holds, hold)
		}
		for _, r := range s.entry(0, holds...) {
			header := command.Header{Event: event}
			sales = append(sales,
				&command.PutPerson{Header: header, Hold: r.Hold, Ciphertext: []byte("sealed")},
				&command.Sell{Header: header, Hold: r.Hold, SaleKind: holdfast.SoldByInvoice, Amount: r.Amount})
		}
		for _, r := range s.entry(0, sales...) {
			equal(t, "the outcome", r.Outcome, holdfast.OK)
		}
	}
	for left := others; left > 0; left -= 1000 {
		sell(otherEvent, min(left, 1000), command.SeatSelection{Kind: command.SelectGeneral, Section: 2, Count: 1})
	}
	for seat := range holdfast.SeatIndex(20) {
		sell(theEvent, 1, command.SeatSelection{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{seat}})
	}
	return s
}

// read makes a read of theEvent on a view, and returns through how many records it says that it has stepped.
func (s *shard) read(row *query.Row, request any) (steps int) {
	view := s.m.StateView()
	defer view.Release()
	call := &query.Call{Row: row, Event: theEvent, Request: request, Pause: func() { steps++ }}
	if err := view.Answer(call, func(any) error { return nil }); err != nil {
		s.Fatal(err)
	}
	return steps
}

func TestReadsDoNotStepThroughOtherEvents(t *testing.T) {
	s := besideOrders(t, 300)
	equal(t, "steps of the order feed", s.read(query.OrderFeed.Row, &query.FeedRequest{Limit: 50}), 20)
	equal(t, "steps of the report", s.read(query.ReportWithPersons.Row, &query.Range{}), 20)

	view := s.m.StateView()
	defer view.Release()
	steps := 0
	for range view.Receipts(theEvent, 0, math.MaxInt64, func() { steps++ }) {
		steps-- // each receipt takes one more
	}
	equal(t, "steps of the receipts", steps, 20)
}

// BenchmarkReadBesideALargeEvent reads an event of 20 orders. Its cost should not depend on the other event's size.
func BenchmarkReadBesideALargeEvent(b *testing.B) {
	for _, others := range []int{0, 50_000} {
		s := besideOrders(b, others)
		for _, read := range []struct {
			row     *query.Row
			request any
		}{
			{query.Attendance.Row, &query.None{}},
			{query.OrderFeed.Row, &query.FeedRequest{Limit: 50}},
			{query.OrdersOf.Row, &query.OrdersOfRequest{EmailHash: holdfast.EmailHash{1}}},
			{query.Progress.Row, &query.None{}},
		} {
			b.Run(fmt.Sprintf("%s/others=%d", read.row.Name, others), func(b *testing.B) {
				for b.Loop() {
					s.read(read.row, read.request)
				}
			})
		}
	}
}

package rpc_test

import (
	"context"
	"iter"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// testReads fills every field of the request and the answer of each read in the table, and checks that it arrives.
func testReads(t *testing.T, w *wire) {
	reads(t, w, func(at holdfast.LogPosition) []proto.Message {
		return single(&api.ReadAnswer{LogPosition: rpc.LogPositionMessage(at), Answer: codec.EncodeAnswer(fields{})})
	}, func(ctx context.Context, c *client.Client, _ holdfast.LogPosition) (holdfast.LogPosition, error) {
		seats, err := c.Seats(ctx, holdfast.EventRef{ID: 1, Shard: 1})
		return seats.LogPosition, err
	}, func(at holdfast.LogPosition) holdfast.LogPosition {
		at.Slot = 0
		return at
	})
	for _, read := range query.All() {
		for round, most := 0, roundsMin; round < most; round++ {
			f := &filler{round: round}
			from := filled[query.Origin](f)
			request := reflect.New(read.Request)
			answer := reflect.New(read.Answer)
			f.fill(request.Elem())
			f.fill(answer.Elem())
			if q, ok := request.Interface().(command.Command); ok {
				*q.Head() = command.Header{} // a read has its event in the envelope, and needs no id
			}
			if q, ok := request.Interface().(*command.ReturnTicket); ok {
				q.Ticket = holdfast.UnitsPerHoldMax
			}
			if q, ok := request.Interface().(*command.Refund); ok {
				if q.AsCredit { // staff pay nothing out
					q.Method = 0
					q.ManualReference = ""
				}
				q.OnlyDonation = q.OnlyDonation && !q.OnlyFees
				if q.OnlyFees || q.OnlyDonation { // each excludes tickets and an amount
					q.Amount = holdfast.Money{}
					q.NoTickets = false
				}
				if q.NoTickets || q.OnlyFees || q.OnlyDonation { // each excludes these
					q.Seats = nil
					q.LinkedTickets = nil
					q.ReturnSeats = false
				}
			}
			if q, ok := request.Interface().(*query.ReviewRequest); ok {
				q.Group.Kind = holdfast.Name
			}
			if q, ok := request.Interface().(*query.PeriodRequest); ok {
				q.Period = "2027-03"
			}
			if q, ok := request.Interface().(*holdfast.EventFilter); ok {
				keepOneOrder(q)
				q.Status = holdfast.EventFinished
			}
			if q, ok := request.Interface().(*query.WishChoicesRequest); ok {
				q.Count = holdfast.UnitsPerHoldMax
				q.Wish.Wheelchairs = 2
			}
			most = max(most, f.bools)
			w.seen.note(answer)

			got, err := read.DecodeRequest(codec.Append(nil, request.Interface()))
			must(t, err)
			expect(request.Elem(), query.Origin{})
			compare(t, "request of "+read.Name, reflect.ValueOf(got), request)

			decoded := reflect.New(read.Answer)
			must(t, read.DecodeAnswerInto(decoded.Interface(), codec.EncodeAnswer(answer.Interface()), from))
			expect(answer.Elem(), from)
			if p, ok := answer.Interface().(*holdfast.Purchase); ok { // the ids name other dates than the one that was asked
				for i := range p.Orders {
					p.Orders[i].Event = holdfast.EventRef{ID: p.Orders[i].ID.Event(), Shard: from.At.Shard}
				}
			}
			compare(t, "answer of "+read.Name, decoded, answer)
		}
	}
}

// keepOneOrder leaves a filter one of the orders that exclude each other.
func keepOneOrder(f *holdfast.EventFilter) {
	if f.ByDate && f.Drafts { // a list either begins or ends at a time
		f.FromMs = 0
	} else {
		f.EndedByMs = 0
	}
	if !f.ByDate || f.EndedByMs != 0 {
		f.StartsBeforeMs = 0
	}
	switch {
	case f.ByDate:
		f.OffloadedFromMs = 0
		f.NewestFirst = false
		f.After = 0
	case f.NewestFirst:
		f.FromMs = 0
		f.OffloadedFromMs = 0
	default:
		f.FromMs = 0
		f.After = 0
	}
}

// expect changes a value that was sent to the value that must arrive. It lists all that does not travel.
func expect(v reflect.Value, from query.Origin) {
	switch p := v.Addr().Interface().(type) {
	case *holdfast.LogPosition:
		*p = from.At
	case *time.Time:
		*p = p.UTC()
	case *holdfast.Hold:
		// Only commands return them.
		p.RemainingLimit = 0
		p.Repeated = false
	case *query.EventWithOrders: // the client sets it when it joins the parts of the shards
		p.Shard = 0
	case *query.LeaseRequest:
		p.Shard = 0
	case *view.Event:
		p.Shard = from.At.Shard
		defer func() { p.Layout, _ = eventspec.NewLayout(&p.Spec, p.GrowthSteps) }()
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			expect(v.Elem(), from)
		}
	case reflect.Slice:
		for i := range v.Len() {
			expect(v.Index(i), from)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.Type == reflect.TypeFor[holdfast.EventRef]() && f.Tag.Get("cbor") == "-" {
				v.Field(i).Set(reflect.ValueOf(from.Event))
			} else if f.IsExported() {
				expect(v.Field(i), from)
			}
		}
	}
}

// readAt returns a view of the state machine as a client must get it.
func readAt[T any](event holdfast.EventRef, v T, at holdfast.LogPosition) T {
	expect(reflect.ValueOf(&v).Elem(), query.Origin{Event: event, At: at})
	return v
}

// collect returns the first elements of a sequence, up to the given limit.
func collect[T any](all iter.Seq2[T, error], most int) (taken []T, err error) {
	for one, err := range all {
		if err != nil {
			return taken, err
		}
		if taken = append(taken, one); len(taken) == most {
			break
		}
	}
	return taken, nil
}

func single(m proto.Message) []proto.Message { return []proto.Message{m} }

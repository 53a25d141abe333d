package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/sequential"
)

// Violation is a violated guarantee, with the check that found it.
type Violation struct {
	Check   string `json:"check"` // name of the check; doc.go lists them
	Message string `json:"message"`
}

func (v Violation) String() string { return v.Check + ": " + v.Message }

// searchTimeout limits the search for a linearization: an order of the operations that agrees with their call and
// return times and explains every answer. A search that times out proves nothing, and is reported as a violation.
const searchTimeout = 60 * time.Second

// Undecided is the value of Violation.Check when a linearizability check took longer than searchTimeout and so proved
// nothing.
const Undecided = "undecided"

// expiringTTLMax is the longest hold duration for which the checks expect holds to expire. Longer holds are assumed to
// outlast the test run.
const expiringTTLMax = 5 * time.Minute

// Check runs every check for which the history has data.
func Check(h *history.History) []Violation {
	if h.Books != nil {
		return Books(h)
	}
	if h.Vouchers != nil {
		return Vouchers(h.Vouchers)
	}
	if h.Seasons != nil {
		return Seasons(h.Seasons)
	}
	if len(h.Visits) > 0 {
		_, violations := ordersAndOwners(h.Final)
		return slices.Concat(violations, Money(h), QueueFairness(h))
	}
	// A workload that holds seats over HTTP leaves h.Operations empty, so only its response times can be checked.
	if len(h.WebHolds) > 0 {
		return Responsive(h)
	}
	operations := slices.Clone(h.Operations)
	for _, s := range h.FullReads {
		if !s.Stale {
			operations = append(operations, history.Operation{
				Client:      s.Client,
				Kind:        history.Read,
				Call:        s.Call,
				Return:      s.Return,
				Outcome:     holdfast.OK,
				LogPosition: s.LogPosition,
			})
		}
	}
	found := slices.Concat(Order(operations), Clock(operations), Linearizable(h), Counters(h), Wishes(h), Sale(h),
		Durable(h.Operations, h.Final), Feeds(h), PersonalData(h), Tickets(h), Staff(h))
	if h.Final.Logged {
		found = append(found, Replay(h)...)
	}
	return found
}

// Order checks that log positions agree with real time. An operation that began after another was answered must not
// have a lower log index, and no two commands may have the same position. The check only sorts, so it is fast enough
// for millions of operations.
func Order(operations []history.Operation) (found []Violation) {
	type place struct {
		index uint64
		slot  uint32
	}
	seen := map[place]int{}
	var byCall, byReturn []*history.Operation
	for i := range operations {
		o := &operations[i]
		if o.Unknown() {
			continue
		}
		byCall = append(byCall, o)
		byReturn = append(byReturn, o)
		if o.Kind == history.Read {
			continue
		}
		at := place{o.LogPosition.Index, o.LogPosition.Slot}
		seen[at]++
		if seen[at] == 2 {
			found = append(found,
				Violation{"order", fmt.Sprintf("two commands have index %d slot %d", at.index, at.slot)})
		}
	}
	slices.SortFunc(byCall, func(a, b *history.Operation) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortFunc(byReturn, func(a, b *history.Operation) int { return cmp.Compare(a.Return, b.Return) })
	highest := uint64(0)
	returned := 0
	for _, o := range byCall {
		for ; returned < len(byReturn) && byReturn[returned].Return < o.Call; returned++ {
			highest = max(highest, byReturn[returned].LogPosition.Index)
		}
		if o.LogPosition.Index < highest {
			found = append(found, Violation{
				"order",
				fmt.Sprintf("a %s of client %d that began at %v has index %d, but %d was answered before",
					o.Kind, o.Client, o.Call, o.LogPosition.Index, highest),
			})
		}
	}
	return found
}

// Clock checks the hold clock values in answers. They must increase with the log index and never run faster than real
// time, or a hold could expire early. For any two operations, the clock may advance by at most the time from the call
// of the first to the return of the second.
func Clock(operations []history.Operation) (found []Violation) {
	var answered []*history.Operation
	for i := range operations {
		if o := &operations[i]; !o.Unknown() {
			answered = append(answered, o)
		}
	}
	slices.SortFunc(answered, func(a, b *history.Operation) int {
		return cmp.Compare(a.LogPosition.Index, b.LogPosition.Index)
	})
	var latest holdfast.Clock
	leadMin := time.Duration(math.MaxInt64) // smallest lead of the hold clock over the test's clock so far
	for _, o := range answered {
		clock := time.Duration(o.LogPosition.Clock) * time.Microsecond
		if o.LogPosition.Clock < latest {
			found = append(found, Violation{
				"clock",
				fmt.Sprintf("at index %d the hold clock is %v, before it was %v",
					o.LogPosition.Index, clock, latest),
			})
		}
		latest = max(latest, o.LogPosition.Clock)
		if fast := clock - withMaxDrift(o.Return) - clockResolution; fast > leadMin {
			found = append(found, Violation{
				"clock",
				fmt.Sprintf("at index %d the hold clock is %v ahead of real time",
					o.LogPosition.Index, fast-leadMin),
			})
		}
		call := o.Call
		if o.Kind == history.Read {
			call -= holdfast.ClockDeltaMax // a read may be answered from an entry that is one tick older than the read
		}
		leadMin = min(leadMin, clock-withMaxDrift(call))
	}
	return found
}

// clockResolution and withMaxDrift allow for small differences between the hold clock and the clock of the test.
const clockResolution = time.Millisecond

func withMaxDrift(d time.Duration) time.Duration { return d + d/2000 }

// Linearizable checks that the operations on each seat, and those on each hold, are linearizable: some order of them
// agrees with their timing and explains every answer.
func Linearizable(h *history.History) (found []Violation) {
	for _, part := range searchParts(h) {
		found = append(found, checkLinearizable(part.name, part.model, part.operations)...)
	}
	return found
}

// searchParts splits the history into one linearizability check per seat and one per hold.
func searchParts(h *history.History) (parts []searchPart) {
	mayExpire := h.HoldTTL > 0 && h.HoldTTL <= expiringTTLMax
	seatModel := sequential.SeatModel(mayExpire)
	holdModel := sequential.HoldModel(mayExpire)
	for s, ops := range bySeat(h.Operations) {
		parts = append(parts, searchPart{fmt.Sprintf("seat %d", s), seatModel, ops})
	}
	for id, ops := range byHold(h.Operations) {
		// Skip a hold that was only created and never used. The per-seat checks already cover its creation.
		if len(ops) > 1 || ops[0].Input.(sequential.HoldInput).Kind != history.Hold {
			parts = append(parts, searchPart{id.String(), holdModel, ops})
		}
	}
	return parts
}

// checkLinearizable searches for a linearization of the operations.
func checkLinearizable(what string, m porcupine.Model, ops []porcupine.Operation) []Violation {
	switch porcupine.CheckOperationsTimeout(m, ops, searchTimeout) {
	case porcupine.Illegal:
		return []Violation{
			{"linearizable", fmt.Sprintf("%s: no order of its %d operations explains the answers", what, len(ops))},
		}
	case porcupine.Unknown:
		return []Violation{
			{
				Undecided,
				fmt.Sprintf("%s: the search over %d operations took longer than %v", what, len(ops), searchTimeout),
			},
		}
	}
	return nil
}

// bySeat groups the operations by seat.
func bySeat(operations []history.Operation) map[holdfast.SeatIndex][]porcupine.Operation {
	seats := map[holdfast.SeatIndex][]porcupine.Operation{}
	for i := range operations {
		o := &operations[i]
		affected := slices.Clone(o.Seats)
		for _, s := range o.PreviousSeats {
			if !slices.Contains(affected, s) {
				affected = append(affected, s)
			}
		}
		for j, s := range affected {
			out := sequential.SeatOutput{Outcome: o.Outcome, Unavailable: slices.Contains(o.Unavailable, s)}
			// When a refused request is retried, the answer lists the seats that are unavailable now, not those that
			// caused the refusal. So the seat that caused it is known only if a single seat was requested.
			if o.Repeated {
				out.Unavailable = len(o.Seats) == 1 && j == 0
			}
			if o.Kind == history.Read {
				if o.Unknown() {
					continue
				}
				out.State = o.States[j]
			}
			seats[s] = append(seats[s], porcupine.Operation{
				ClientId: o.Client,
				Call:     int64(o.Call),
				Return:   returnTime(o),
				Input: sequential.SeatInput{
					Kind:        o.Kind,
					Hold:        o.Hold,
					PaidOnline:  o.Attempt != 0,
					SwappedAway: j >= len(o.Seats),
				},
				Output: out,
			})
		}
	}
	return seats
}

// byHold groups the operations by hold.
func byHold(operations []history.Operation) map[holdfast.HoldID][]porcupine.Operation {
	holds := map[holdfast.HoldID][]porcupine.Operation{}
	for i := range operations {
		if o := &operations[i]; o.Hold != (holdfast.HoldID{}) {
			holds[o.Hold] = append(holds[o.Hold], porcupine.Operation{
				ClientId: o.Client,
				Call:     int64(o.Call),
				Return:   returnTime(o),
				Input: sequential.HoldInput{
					Kind:    o.Kind,
					Buyer:   o.Buyer,
					Attempt: o.Attempt,
				},
				Output: sequential.HoldOutput{Outcome: o.Outcome},
			})
		}
	}
	return holds
}

// returnTime is the time at which an operation returned. An operation with an unknown outcome has no end, since it may
// still take effect.
func returnTime(o *history.Operation) int64 {
	if o.Unknown() {
		return math.MaxInt64
	}
	return int64(o.Return)
}

// Durable checks the final state: every acknowledged sale exists with its buyer and seats, no seat is in two orders,
// and orders and seats agree.
func Durable(operations []history.Operation, final history.Final) (found []Violation) {
	orders, found := ordersAndOwners(final)
	mayExist := map[holdfast.OrderID]bool{}
	for i := range operations {
		o := &operations[i]
		if o.Kind != history.Sell {
			continue
		}
		mayExist[o.Hold.Order()] = mayExist[o.Hold.Order()] || o.Outcome == holdfast.OK || o.Unknown()
		if o.Outcome != holdfast.OK {
			continue
		}
		switch got := orders[o.Hold.Order()]; {
		case got == nil:
			found = append(found,
				Violation{"durable", fmt.Sprintf("the sale of %s was acknowledged and is lost", o.Hold)})
		case got.Buyer != o.Buyer || !history.SameSeats(got.Seats, o.Seats):
			found = append(found, Violation{
				"durable",
				fmt.Sprintf("the sale of %s was acknowledged to %s with seats %v, but the order has %v of %s",
					o.Hold, o.Buyer, o.Seats, got.Seats, got.Buyer),
			})
		}
	}
	for id := range orders {
		if !mayExist[id] {
			found = append(found, Violation{"final", fmt.Sprintf("%s exists, but no client could have bought it", id)})
		}
	}
	return found
}

// ordersAndOwners returns the orders by id. It checks that no seat is in two orders and that orders and seats agree.
func ordersAndOwners(final history.Final) (orders map[holdfast.OrderID]*history.Order, found []Violation) {
	orders = map[holdfast.OrderID]*history.Order{}
	owner := map[holdfast.SeatIndex]holdfast.OrderID{}
	for i := range final.Orders {
		o := &final.Orders[i]
		orders[o.ID] = o
		for _, s := range o.Seats {
			if other, taken := owner[s]; taken {
				found = append(found,
					Violation{"double_sell", fmt.Sprintf("seat %d is in %s and in %s", s, other, o.ID)})
			}
			owner[s] = o.ID
		}
	}
	for s, state := range final.Seats {
		if _, sold := owner[holdfast.SeatIndex(s)]; sold != (state == holdfast.Sold) {
			found = append(found, Violation{"final", fmt.Sprintf("seat %d is %s, in an order: %v", s, state, sold)})
		}
	}
	return orders, found
}

package fsm

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
)

// A refused request is repeated after the seats that it names were removed from a draft.
func TestRetryAfterItsSectionWasRemoved(t *testing.T) {
	s := newShard(t)
	s.must(holdfast.OK, &command.PutEvent{Spec: hall()})
	request := wantSeats(1, 45)
	s.must(holdfast.EventNotOpen, request)
	smaller := hall()
	smaller.Sections = smaller.Sections[:1]
	smaller.Allocations = nil
	s.must(holdfast.OK, &command.PutEvent{ExpectedVersion: 1, Spec: smaller})
	for _, stored := range []holdfast.Outcome{holdfast.SeatHeld, holdfast.SeatRestricted, holdfast.SeatOrphaned} {
		s.m.output.result.Reset()
		s.m.execute(command.Encode(request), stored)
		equalAll(t, "unavailable seats", s.m.output.result.Unavailable)
	}
}

// The two requests have the same CRC-32C, which once made the shard take the second for a repeat of the first.
func TestKeyWithOtherSeatsOfTheSameChecksumIsRefused(t *testing.T) {
	s := newSale(t)
	s.hold(1, 0, 1, 2)
	first := wantSeats(2, 0, 1, 2)
	second := wantSeats(2, 0x05EC76F1, 0, 2)
	first.IdempotencyKey = command.NewIdempotencyKey("k", command.KindHold, first.Buyer, holdfast.HoldID{})
	second.IdempotencyKey = first.IdempotencyKey
	equal(t, "checksum", command.Fingerprint(command.Encode(second)), command.Fingerprint(command.Encode(first)))
	s.must(holdfast.SeatHeld, first)
	s.must(holdfast.CommandReused, second)
}

func TestResultShowsNoHoldOfAnotherEvent(t *testing.T) {
	s := newSale(t)
	held := s.hold(1, 3)
	other := hall()
	other.Name = "other"
	s.must(holdfast.OK, &command.PutEvent{Header: command.Header{Event: theEvent + 1}, Spec: other})
	s.m.output.result.Reset()
	s.m.execute(command.Encode(&command.Extend{Header: command.Header{Event: theEvent + 1}, Hold: held.Hold}),
		holdfast.OK)
	equalAll(t, "seats", s.m.output.result.Seats)
}

// A retry gets a stored outcome, and its result is filled in from the state as it is now. Command, outcome and state
// need not fit together, so this test combines every kind with every outcome, for events in several states.
func TestResultIsSafeForAnyCommandOutcomeAndState(t *testing.T) {
	s := newSale(t, func(spec *eventspec.Spec) {
		spec.HoldRules.NoOrphans = true
		spec.HoldRules.SeatsPerBuyer = 9
	})
	open := s.hold(1, 0, 1).Hold
	sold := s.hold(2, 2, 3)
	s.must(holdfast.OK, &command.Sell{Hold: sold.Hold, SaleKind: holdfast.SoldByInvoice, Amount: sold.Amount})
	key := holdfast.QueueKey{1}
	for event := holdfast.EventID(1); event <= 4; event++ { // 1 is a draft; the queue of 2 is closed, 3 open, 4 drawn
		spec := hall()
		spec.Name = event.String()[len("evt_"):]
		head := command.Header{Event: event}
		spec.Queue.Enabled = event > 1
		s.must(holdfast.OK, &command.PutEvent{Header: head, Spec: spec})
		if event > 2 {
			s.must(holdfast.OK, &command.OpenQueue{Header: head, Secret: holdfast.QueueSecret{1}})
			s.must(holdfast.OK, &command.JoinBatch{Header: head, Count: 1, Root: draw.Leaf(event, key)})
		}
		if event > 3 {
			s.must(holdfast.OK, &command.Draw{Header: head})
		}
	}

	before := digest(s.m)
	random := rand.New(rand.NewPCG(1, 2))
	tested := map[command.Kind]bool{}
	all := examples(open, sold.Hold.Order(), command.Proof{Key: key})
	for _, kind := range command.Kinds() { // a kind without an example gets a random one
		sameType := func(c command.Command) bool { return reflect.TypeOf(c) == reflect.TypeOf(kind.New()) }
		if !kind.ForDirectory() && !slices.ContainsFunc(all, sameType) {
			all = append(all, commandtest.Of(kind, 0))
		}
	}
	for _, example := range all {
		valid := command.Encode(example)
		for try := range 240 {
			c, err := command.Decode(valid)
			if err != nil {
				t.Fatalf("%T: %v", example, err)
			}
			if try >= 8 {
				scramble(reflect.ValueOf(c).Elem(), random)
			}
			c.Head().Event = holdfast.EventID(try % 8)
			cmd := command.Encode(c)
			if _, err := command.Decode(cmd); err != nil {
				continue
			}
			tested[command.KindOf(cmd)] = true
			for _, stored := range holdfast.Outcomes() {
				s.m.output.result.Reset()
				s.m.execute(cmd, stored)
			}
		}
	}
	equal(t, "state", digest(s.m), before)
	s.checkInvariants()
	for _, kind := range command.Kinds() {
		if !kind.ForDirectory() && !tested[kind] {
			t.Errorf("no example of %s", kind)
		}
	}
}

// scramble sets some of the numbers in v to small or very large values.
func scramble(v reflect.Value, random *rand.Rand) {
	switch {
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			scramble(v.Field(i), random)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			scramble(v.Index(i), random)
		}
	case v.CanUint() && v.CanSet() && random.IntN(3) == 0:
		v.SetUint(random.Uint64N([]uint64{4, 70, 1 << 20}[random.IntN(3)]))
	}
}

func examples(hold holdfast.HoldID, order holdfast.OrderID, proof command.Proof) []command.Command {
	buyer := buyerNo(1)
	seats := []holdfast.SeatIndex{2, 3}
	selections := []command.SeatSelection{
		{Kind: command.SelectSeats, Seats: seats},
		{Kind: command.SelectBest, Count: 2},
	}
	return []command.Command{
		&command.Hold{Buyer: buyer, Selections: selections},
		&command.Swap{Buyer: buyer, Hold: hold, Selections: selections},
		&command.Extend{Buyer: buyer, Hold: hold},
		&command.Release{Buyer: buyer, Hold: hold},
		&command.BeginPayment{Buyer: buyer, Hold: hold, Attempt: 1, Amount: eur(1)},
		&command.CancelPayment{Buyer: buyer, Hold: hold},
		&command.SetPriceTypes{Buyer: buyer, Hold: hold, Seats: []command.SeatPriceType{{Seat: 1}}},
		&command.Sell{Hold: hold, SaleKind: holdfast.SoldByInvoice, Amount: eur(1)},
		&command.PutEvent{Spec: hall()},
		&command.SetSale{State: holdfast.SaleOpen},
		&command.PutImage{Data: []byte{1}},
		&command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: 1, To: 2},
		&command.Block{Seats: seats},
		&command.PutCodes{Codes: []holdfast.AccessCode{{1}}},
		&command.OpenQueue{Secret: holdfast.QueueSecret{1}},
		&command.JoinBatch{Count: 2, Root: [32]byte{1}},
		&command.Draw{},
		&command.StartSession{Proof: proof},
		&command.AdvanceQueue{Count: 1},
		&command.SetQueue{Change: holdfast.QueuePause},
		&command.LeaveQueue{Proof: proof},
		&command.JoinWaitlist{Proof: proof, Count: 1},
		&command.LeaveWaitlist{Buyer: buyer},
		&command.ClaimOffer{Buyer: buyer, Hold: hold},
		&command.AttachPayment{Hold: hold, Attempt: 1, Payment: "p"},
		&command.FailPayment{Hold: hold, Attempt: 1},
		&command.AckEffect{Effect: 1, Result: holdfast.EffectDone, Amount: eur(1)},
		&command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: seats},
		&command.ReportUnmatchedPayment{
			Hold:    hold,
			Attempt: 1,
			Amount:  eur(1),
			Mode:    holdfast.ModeTest,
			Account: "a",
			Payment: "p",
		},
		&command.Dispute{State: holdfast.DisputeLost, Amount: eur(1), Payment: "p"},
		&command.RetryEffect{Effect: 1},
		&command.ReportRefunds{Payment: "p", Refunded: eur(1)},
		&command.MarkRefunded{Effect: 1, Reference: "r"},
		&command.SetRestoreEpoch{RestoreEpoch: 1},
		&command.PutPerson{Hold: hold, Ciphertext: []byte{1}},
		&command.ErasePerson{Hold: hold},
		&command.ReportBounce{Order: order},
		&command.EmailOrder{Order: order},
		&command.ReseatOrder{Order: order, From: seats, To: []holdfast.SeatIndex{0, 1}},
		&command.ReturnOrder{Order: order},
		&command.Scan{Scan: holdfast.ScanID{1}, Door: "a",
			Ticket: holdfast.TicketRef{Order: candidateCode(order.Hold(), 0), Number: 1}},
		&command.UndoScan{Scan: holdfast.ScanID{1}},
		&command.HashState{},
		&command.OffloadEvent{},
		&command.FinishOffload{},
		&command.ReloadEvent{},
	}
}

func TestTheResultOfAClaimHasTheBill(t *testing.T) {
	s := newSale(t, func(spec *eventspec.Spec) {
		spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1", FeePerUnitMinor: 150,
			FeePerOrderMinor: 99, FeeBps: 250, TaxBps: 1900}
	})
	check := func(what string, r command.Result, tickets int) {
		h, _ := s.m.Hold(r.Hold)
		equal(t, what+": tickets", len(r.Tickets), tickets)
		equalAll(t, what+": tickets", r.Tickets, h.Tickets...)
		equal(t, what+": order fee", r.OrderFee, h.OrderFee)
		equal(t, what+": the order fee has tax", r.OrderFee.TaxMinor > 0, true)
	}
	held := s.hold(1, 9, 10)
	check("hold", held, 2)
	swap := func(buyer byte) *command.Swap {
		return &command.Swap{
			Buyer:      buyerNo(buyer),
			Hold:       held.Hold,
			Selections: wantSeats(buyer, 10, 11, 12).Selections,
		}
	}
	check("swap", s.must(holdfast.OK, swap(1)), 3)
	equal(t, "tickets for another buyer", len(s.must(holdfast.HoldNotYours, swap(2)).Tickets), 0)
	equal(t, "tickets without payment rules", len(newSale(t).hold(1, 9, 10).Tickets), 0)
}

package fsm_test

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// FuzzApply applies batches as clients send them. Every batch that CheckBatch accepts must be executed without a panic
// and leave the machine consistent.
//
// The test overwrites the expiry time in each command ID with a valid one, so that the fuzzer need not guess it.
func FuzzApply(f *testing.F) {
	const (
		valid = 30_000_000
		step  = 100_000
	)
	id := func(n byte) holdfast.CommandID { return holdfast.NewCommandID(valid, [10]byte{n}) }
	head := func(n byte) command.Header { return command.Header{ID: id(n), Event: 1} }
	spec := eventspec.Spec{
		Name:      "gala",
		Currency:  "eur",
		HoldRules: eventspec.HoldRules{HoldTTLMs: 300, PayWindowMs: 300, NoOrphans: true, SeatsPerBuyer: 9},
		Tiers:     []eventspec.Tier{{Name: "std", PriceMinor: 1000}, {Name: "free"}},
		Sections: []eventspec.Section{
			{
				Name: "stalls",
				Tier: eventspec.TierOf(0),
				Rows: []eventspec.Row{
					{Label: "A", First: 1, Seats: 9},
					{Label: "B", First: 1, Seats: 5, Tier: eventspec.TierOf(1)},
				},
			},
			{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 5},
		},
		Allocations: []eventspec.Allocation{
			{Name: "sponsor", Spans: []eventspec.Span{{Section: 0, Row: 0, First: 7, Last: 8}}},
		},
	}
	withCheckout := spec
	withCheckout.Name = "paid"
	withCheckout.PaymentRules = eventspec.PaymentRules{
		Mode:                holdfast.ModeTest,
		Account:             "a",
		FeeBps:              100,
		KeepFees:            true,
		PayAgainMs:          300,
		AutoCaptureWindowMs: 300,
		Promos:              []eventspec.Promo{{Code: holdfast.PromoCode{1}, Bps: 5000, UsesMax: 1}},
	}
	through := func(n byte) command.Header { return command.Header{ID: id(n), Event: 3} }
	larger := spec
	larger.Tiers = []eventspec.Tier{{Name: "std", PriceMinor: 1200}, {Name: "free"}, {Name: "vip", PriceMinor: 1}}
	larger.Sections = append([]eventspec.Section{}, spec.Sections...)
	larger.Sections[1].Capacity = 9
	larger.Allocations = nil

	queued := spec
	queued.Name = "lined"
	queued.Queue = eventspec.QueueRules{Enabled: true, CallMs: 200, IdleMs: 300, OfferMs: 200}
	of := func(n byte) command.Header { return command.Header{ID: id(n), Event: 2} }
	// Two dates share a ballot that is open in the first entry, and closes before the batch is applied for the second time.
	withBallot := func(name string) eventspec.Spec {
		s := spec
		s.Name = name
		s.Details.Show = "tour"
		s.Phases = []eventspec.Phase{{Name: "ballot", Opens: eventspec.LocalTime{UnixMs: 1},
			Ballot: eventspec.BallotRules{Closes: eventspec.LocalTime{UnixMs: 2}, PayWithinMs: 150}}}
		return s
	}
	inBallot := func(n byte) command.Header { return command.Header{ID: id(n), Event: 4} }
	entryID := func(n byte) holdfast.HoldID { return holdfast.NewBallotEntryID(4, time.Unix(1, 0), [6]byte{n}) }
	enter := func(n byte, wish holdfast.BallotWish) *command.EnterBallot {
		return &command.EnterBallot{Header: inBallot(n), Buyer: holdfast.BuyerID{n}, Wish: wish, Entry: entryID(n), Person: []byte{n}}
	}
	keyOf := func(name string) holdfast.QueueKey { return sha256.Sum256([]byte("key of " + name)) }
	proof := func(n int) command.Proof {
		return command.Proof{QueueNumber: holdfast.QueueNumber(n), Key: keyOf(fmt.Sprint(n)), Path: [][32]byte{}}
	}

	seats := func(units ...holdfast.SeatIndex) []command.SeatSelection {
		return []command.SeatSelection{{Kind: command.SelectSeats, Seats: units}}
	}
	best := []command.SeatSelection{
		{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: 3},
		{Kind: command.SelectGeneral, Section: 1, Count: 2},
	}
	ann := holdfast.BuyerID{
		0:  1,
		15: 1,
	}
	ben := holdfast.BuyerID{
		0:  2,
		15: 2,
	}
	thousand := holdfast.Money{
		AmountMinor: 1000,
		Currency:    "eur",
	}
	for _, cmds := range [][]command.Command{
		{&command.Hold{Header: head(1), Buyer: ann, Selections: seats(0)}, &command.BeginPayment{Header: head(2), Buyer: ann, Hold: holdfast.HoldID(id(1)), Attempt: 1, Amount: thousand},
			&command.Sell{Header: head(3), Hold: holdfast.HoldID(id(1)), SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: thousand, Payment: "pi_1"}},
		{&command.Hold{Header: head(1), Buyer: ann, Selections: best}, &command.Swap{Header: head(2), Buyer: ann, Hold: holdfast.HoldID(id(1)), Selections: seats(1, 2, 3)},
			&command.Extend{Header: head(3), Buyer: ann, Hold: holdfast.HoldID(id(1))}, &command.Release{Header: head(4), Buyer: ann, Hold: holdfast.HoldID(id(1))}},
		{&command.Hold{Header: head(1), Buyer: ann, Selections: seats(1)}, &command.Hold{Header: head(2), Buyer: ben, Selections: seats(1)}, &command.Hold{Header: head(2), Buyer: ben, Selections: seats(3, 5)}},
		{&command.Hold{Header: head(1), Buyer: ann, Selections: seats(9)}, &command.Sell{Header: head(2), Hold: holdfast.HoldID(id(1)), SaleKind: holdfast.SoldWithoutCharge, Amount: holdfast.Money{Currency: "eur"}},
			&command.Block{Header: head(3), Seats: []holdfast.SeatIndex{9, 2}}, &command.Block{Header: head(4), Seats: []holdfast.SeatIndex{2}, Unblock: true}},
		{&command.Hold{Header: head(1), Buyer: ann, Allocation: 1, Selections: seats(7, 8)}, &command.PutEvent{Header: head(2), ExpectedVersion: 1, Spec: larger},
			&command.Swap{Header: head(3), Buyer: ann, Hold: holdfast.HoldID(id(1)), Selections: best}, &command.SetSale{Header: head(4), State: holdfast.SalePaused}, &command.HashState{Header: head(5)}},
		{&command.StartSession{Header: of(1), Proof: proof(0)}, &command.Hold{Header: of(2), Buyer: keyOf("0").Buyer(), Selections: seats(0, 1)}, &command.AdvanceQueue{Header: of(3), Count: 3},
			&command.Release{Header: of(4), Buyer: keyOf("0").Buyer(), Hold: holdfast.HoldID(id(2))}, &command.LeaveQueue{Header: of(5), Proof: proof(1)}},
		{&command.StartSession{Header: of(1), Proof: proof(0)}, &command.Hold{Header: of(2), Buyer: keyOf("0").Buyer(), Selections: seats(9, 10)},
			&command.Block{Header: of(3), Seats: []holdfast.SeatIndex{11, 12, 13}}, &command.JoinWaitlist{Header: of(4), Proof: proof(2), Wish: command.Wish{PriceMaxMinor: 1}, Count: 2},
			&command.Release{Header: of(5), Buyer: keyOf("0").Buyer(), Hold: holdfast.HoldID(id(2))}, &command.LeaveWaitlist{Header: of(6), Buyer: keyOf("2").Buyer()}},
		{&command.SetQueue{Header: of(1), Change: holdfast.QueuePause}, &command.JoinBatch{Header: of(2), Count: 3, Root: [32]byte{1}}, &command.SetQueue{Header: of(3), Change: holdfast.QueueResume},
			&command.OpenQueue{Header: of(4), Secret: holdfast.QueueSecret{1}}, &command.Draw{Header: of(5)}, &command.SetQueue{Header: of(6), Change: holdfast.QueueClose}},
		{&command.Hold{Header: through(1), Buyer: ann, Selections: seats(0)}, &command.BeginPayment{Header: through(2), Buyer: ann, Hold: holdfast.HoldID(id(1)), Attempt: 1,
			Amount: holdfast.Money{AmountMinor: 1010, Currency: "eur"}, EmailHash: holdfast.EmailHash{1}},
			&command.Sell{Header: through(3), Hold: holdfast.HoldID(id(1)), SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: holdfast.Money{AmountMinor: 1010, Currency: "eur"}, Payment: "p", Mode: holdfast.ModeTest, Account: "a"},
			&command.Refund{Header: through(4), Order: holdfast.OrderID(id(1)), Reason: holdfast.RefundBuyer, ReturnSeats: true},
			&command.AckEffect{Header: through(5), Effect: 1, Result: holdfast.EffectDone, Amount: holdfast.Money{AmountMinor: 1010, Currency: "eur"}},
			&command.Dispute{Header: through(6), State: holdfast.DisputeLost, Amount: holdfast.Money{AmountMinor: 500, Currency: "eur"}, Payment: "p"},
			&command.ReportRefunds{Header: through(7), Payment: "p", Refunded: holdfast.Money{AmountMinor: 100, Currency: "eur"},
				Accepted: true}, &command.MarkRefunded{Header: through(8), Effect: 2, Reference: "r"}},
		{&command.Hold{Header: through(1), Buyer: ann, Selections: seats(0, 1)}, &command.BeginPayment{Header: through(2), Buyer: ann, Hold: holdfast.HoldID(id(1)), Attempt: 1,
			Amount: holdfast.Money{AmountMinor: 1010, Currency: "eur"}, Capture: holdfast.CaptureAutomatic, Promo: holdfast.PromoCode{1}},
			&command.FailPayment{Header: through(3), Hold: holdfast.HoldID(id(1)), Attempt: 1, Payment: "p"}, &command.AttachPayment{Header: through(4), Hold: holdfast.HoldID(id(1)), Attempt: 1, Payment: "p"},
			&command.ReportUnmatchedPayment{Header: through(5), Hold: holdfast.HoldID(id(1)), Attempt: 1, Amount: holdfast.Money{AmountMinor: 1010, Currency: "eur"}, Captured: true, Mode: holdfast.ModeTest, Account: "a", Payment: "p"},
			&command.AckEffect{Header: through(6), Effect: 1, Result: holdfast.EffectRetry, Amount: holdfast.Money{Currency: "eur"}}, &command.RetryEffect{Header: through(7), Effect: 1},
			&command.PutPerson{Header: through(8), Hold: holdfast.HoldID(id(1)), Ciphertext: []byte{1}}, &command.ErasePerson{Header: through(9), Hold: holdfast.HoldID(id(1))},
			&command.SetRestoreEpoch{Header: through(10), RestoreEpoch: 1}},
		{enter(1, holdfast.BallotWish{Count: 4, AllowSplit: true, PriceMaxMinor: 1000, Sections: []string{"stalls"}, OrAnywhere: true}),
			enter(2, holdfast.BallotWish{Tickets: []holdfast.BallotTickets{{Section: "floor", Count: 3}}, Dates: []holdfast.EventID{5, 4}}),
			enter(3, holdfast.BallotWish{Count: 7, OrAnyDate: true}), &command.LeaveBallot{Header: inBallot(4), Buyer: holdfast.BuyerID{141}},
			&command.ErasePerson{Header: inBallot(5), Hold: entryID(2)}, &command.DrawBallot{Header: inBallot(6), Secret: holdfast.QueueSecret{1}}},
	} {
		var batch []byte
		for _, c := range cmds {
			batch = command.Append(batch, c)
		}
		f.Add(batch)
	}

	f.Fuzz(func(t *testing.T, batch []byte) {
		var d command.Decoder
		count, err := d.CheckBatch(batch)
		if err != nil || count > 64 {
			return
		}
		batch = append([]byte{}, batch...)
		for rest := batch; len(rest) > 0; {
			var cmd []byte
			cmd, rest, _ = command.Split(rest)
			was := command.IDOf(cmd)
			command.SetID(cmd, holdfast.NewCommandID(valid, [10]byte(was[6:])))
			if command.KindOf(cmd).ForDirectory() {
				return // skip this input: directory commands never reach this state machine
			}
			if command.KindOf(cmd) == command.KindFor[command.PutEvent]() {
				if put, _ := command.DecodeAs[command.PutEvent](&d, cmd); put.Spec.Units() > 10_000 {
					return // skip this input: such a large event would slow the fuzzer down
				}
			}
		}
		m := fsm.New(fsm.Config{})
		opening := command.Append(command.BeginLogEntry(nil), &command.PutEvent{Header: head(100), Spec: spec})
		opening = command.Append(opening, &command.SetSale{Header: head(101), State: holdfast.SaleOpen})
		opening = command.Append(opening, &command.PutEvent{Header: of(102), Spec: queued})
		opening = command.Append(opening, &command.SetSale{Header: of(103), State: holdfast.SaleOpen})
		opening = command.Append(opening, &command.OpenQueue{Header: of(104), Secret: holdfast.QueueSecret{1}})
		// Three visitors join. The draw takes place right after the first join, so the queue stays in order of arrival.
		for n := range 3 {
			opening = command.Append(opening, &command.JoinBatch{
				Header: of(byte(105 + n)),
				Count:  1,
				Root:   draw.Leaf(2, keyOf(fmt.Sprint(n))),
			})
			opening = command.Append(opening, &command.Draw{Header: of(byte(110 + n))})
		}
		opening = command.Append(opening, &command.AdvanceQueue{Header: of(120), Count: 1})
		opening = command.Append(opening, &command.PutEvent{Header: through(130), Spec: withCheckout})
		opening = command.Append(opening, &command.SetSale{Header: through(131), State: holdfast.SaleOpen})
		opening = command.Append(opening, &command.PutEvent{Header: inBallot(132), Spec: withBallot("first")})
		opening = command.Append(opening, &command.PutEvent{Header: command.Header{ID: id(133), Event: 5}, Spec: withBallot("second")})
		for n := range byte(4) {
			opening = command.Append(opening, enter(140+n, holdfast.BallotWish{Count: 5}))
		}
		out := command.Output{WantResults: true}
		m.Apply(1, command.FinishLogEntry(opening, 0, 1, 20), &out)
		m.Apply(2, command.FinishLogEntry(append(command.BeginLogEntry(nil), batch...), step, 1, count), &out)
		if len(out.Ends) != count {
			t.Fatalf("%d commands, %d results", count, len(out.Ends))
		}
		// Apply the same batch four more times while the clock advances, to cover retries and expiring holds. Each entry
		// also asks for the draw, which succeeds once the ballot is sealed.
		for n := range byte(4) {
			again := command.Append(append(command.BeginLogEntry(nil), batch...),
				&command.DrawBallot{Header: inBallot(150 + n), Secret: holdfast.QueueSecret{2}})
			m.Apply(m.Index()+1, command.FinishLogEntry(again, step, 2, count+1), &out)
			for _, v := range m.Check() {
				t.Error(v)
			}
		}
	})
}

package command_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/spectest"
)

// The fuzz targets decode arbitrary bytes. If a decoder accepts the input, encoding the result must give the same
// bytes. If the decoder rejects the input, its error must name the invalid field.

func seedCommands() (seeds [][]byte) {
	eur := holdfast.Money{AmountMinor: 100, Currency: "eur"}
	for _, c := range []command.Command{
		&command.Hold{Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{1, 2}}, {Kind: command.SelectBest, Count: 2, Adjacent: true}}},
		&command.Swap{Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 3}}},
		&command.Extend{}, &command.Release{}, &command.HashState{},
		&command.BeginPayment{Attempt: 1, Amount: eur},
		&command.Sell{SaleKind: command.SoldByPayment, Attempt: 1, Amount: eur, Payment: "pi_1"},
		&command.PutEvent{Spec: spectest.Wide(2, 2)}, &command.AssignEvent{Spec: spectest.Wide(0, 1)},
		&command.PutUser{User: holdfast.User{Organization: "o", Mail: "a@b", Role: holdfast.RoleOwner}},
		&command.AddShard{Shard: 2, Members: []command.ShardMember{{ID: "n1-a", Address: "n1:7000"}}},
		&command.PutKey{Key: holdfast.FrontendKey{Frontend: "f", Public: [32]byte{1}, NotAfterMs: 1}},
		&command.SetSale{State: holdfast.SaleOpen}, &command.Block{Seats: []holdfast.SeatIndex{1}},
		&command.OpenQueue{Secret: holdfast.QueueSecret{1}}, &command.JoinBatch{Count: 2, Root: [32]byte{1}},
		&command.Draw{}, &command.Draw{Beacon: holdfast.BeaconRound{Round: 1}},
		&command.StartSession{Proof: command.Proof{QueueNumber: 1, Path: [][32]byte{{1}, {2}}}}, &command.AdvanceQueue{Count: 1, Target: 2, BusyPermille: 3, ProviderPerMinute: 4, LimitedBy: 5},
		&command.SetQueue{Change: command.QueueCeiling, Value: 5}, &command.LeaveQueue{Proof: command.Proof{Path: [][32]byte{{3}}}},
		&command.JoinWaitlist{Count: 1}, &command.LeaveWaitlist{Buyer: holdfast.BuyerID{1}},
		&command.BeginPayment{Attempt: 1, Amount: eur, Capture: holdfast.CaptureAutomatic, Promo: holdfast.PromoCode{1}},
		&command.Sell{SaleKind: command.SoldByPayment, Attempt: 1, Amount: eur, Payment: "pi_1", Mode: holdfast.ModeLive, Account: "acct"},
		&command.AttachPayment{Attempt: 1, Payment: "pi_1"}, &command.FailPayment{Attempt: 1},
		&command.AckEffect{Effect: 1, Result: holdfast.EffectFailed, Amount: eur, Payment: "pi_1", ErrorCode: "expired"},
		&command.Refund{Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{1}, ReturnSeats: true},
		&command.ReportUnmatchedPayment{Attempt: 1, Amount: eur, Captured: true, Mode: holdfast.ModeTest, Account: "acct", Payment: "pi_1"},
		&command.Dispute{State: holdfast.DisputeLost, Amount: eur, Payment: "pi_1"}, &command.RetryEffect{Effect: 1},
		&command.ReportRefunds{Payment: "pi_1", Refunded: eur, RecordedMinor: 1}, &command.MarkRefunded{Effect: 1, Reference: "r"},
		&command.SetRestoreEpoch{RestoreEpoch: 2, Reconciled: true}, &command.PutPerson{Ciphertext: []byte{1}}, &command.ErasePerson{},
		&command.PutEvent{Spec: spectest.Priced()},
	} {
		seeds = append(seeds, c.Append(nil))
	}
	return seeds
}

func FuzzSplit(f *testing.F) {
	for _, seed := range seedCommands() {
		f.Add(seed)
		f.Add(append(seed, seed...))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		cmd, rest, err := command.Split(b)
		if err != nil {
			if field := fieldOf(err); field != "length" && field != "idempotency key" {
				t.Fatal(err)
			}
			return
		}
		head := len(b) - len(cmd) - len(rest)
		if want := map[bool]int{false: 2, true: 6}[command.KindOf(cmd).MayBeLong()]; head != want {
			t.Fatalf("a length of %d bytes for a %s", head, command.KindOf(cmd))
		}
		if !bytes.Equal(append(append(b[:head:head], cmd...), rest...), b) {
			t.Fatal("the parts differ from the whole")
		}
	})
}

func FuzzDecoder(f *testing.F) {
	for _, seed := range seedCommands() {
		f.Add(seed)
	}
	var d command.Decoder // reuse one decoder, to detect state that leaks from one input to the next
	f.Fuzz(func(t *testing.T, b []byte) {
		count, err := d.CheckBatch(b)
		if err != nil {
			if f := fieldOf(err); f == "" || !errors.Is(err, holdfast.Invalid) {
				t.Fatal(err)
			}
			return
		}
		var again []byte
		for rest := b; len(rest) > 0; count-- {
			var cmd []byte
			if cmd, rest, err = command.Split(rest); err != nil {
				t.Fatal(err)
			}
			c, err := d.Decode(cmd)
			if err != nil {
				t.Fatal(err)
			}
			again = c.Append(again)
		}
		if count != 0 || !bytes.Equal(again, b) {
			t.Fatalf("%d more commands than counted; encoded again:\n%x\n%x", -count, again, b)
		}
	})
}

func FuzzDecodeResult(f *testing.F) {
	for _, r := range []command.Result{
		{Outcome: holdfast.OK, Hold: holdfast.HoldID{1}, Deadline: 5, Amount: holdfast.Money{AmountMinor: 3, Currency: "eur"}, Seats: []holdfast.SeatIndex{1, 2}, RemainingLimit: 3},
		{Outcome: holdfast.SeatSold, Repeated: true, Unavailable: []holdfast.SeatIndex{1}, Alternatives: []holdfast.SeatIndex{2}},
		{Outcome: holdfast.BuyerCoolingDown, RetryAfterMs: 1},
		{Outcome: holdfast.OK, Event: 1, Shard: 2, Version: 3, Attempt: 4, OrderState: 2, Effect: 5},
	} {
		f.Add(r.Append(nil))
	}
	var used command.Result
	f.Fuzz(func(t *testing.T, b []byte) {
		rest, err := command.DecodeResult(b, &used)
		if err != nil {
			if f := fieldOf(err); f == "" || !errors.Is(err, holdfast.Invalid) {
				t.Fatal(err)
			}
			return
		}
		if again := used.Append(nil); !bytes.Equal(again, b[:len(b)-len(rest)]) {
			t.Fatalf("encoded again:\n%x\n%x", again, b[:len(b)-len(rest)])
		}
	})
}

func FuzzOpenEntry(f *testing.F) {
	for _, seed := range seedCommands() {
		b := append(command.BeginEntry(nil), seed...)
		f.Add(command.FinishEntry(b, 1000, 2000, 1))
		f.Add(command.FinishEntry(command.AppendAuthors(slices.Clone(b), []command.AuthorRange{{Author: "operator/anna"}}), 1000, 2000, 1))
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		// Also try the input with a valid checksum appended, since random bytes would rarely get past that check.
		for _, b := range [][]byte{b, seal(b)} {
			e, err := command.OpenEntry(b)
			if err != nil {
				if fieldOf(err) != "entry" {
					t.Fatal(err)
				}
				continue
			}
			again := command.AppendAuthors(append(command.BeginEntryAtVersion(nil, e.ClusterVersion), e.Commands...), e.Authors)
			again = command.FinishEntry(again, e.ClockDeltaMicros, e.WallMs, e.Count)
			if !bytes.Equal(again, b) {
				t.Fatalf("finished again:\n%x\n%x", again, b)
			}
		}
	})
}

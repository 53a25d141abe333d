package command_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
)

// The fuzz targets decode arbitrary bytes. If a decoder accepts the input, encoding the result must give the same
// bytes. If the decoder rejects the input, its error must name the invalid field.

func seedCommands() (seeds [][]byte) {
	for _, kind := range command.Kinds() {
		for seed := range uint64(3) {
			seeds = append(seeds, command.Append(nil, commandtest.Of(kind, seed)))
		}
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
			t.Fatalf("a length of %d bytes for a %s, want head = %v", head, command.KindOf(cmd), want)
		}
		if !bytes.Equal(append(append(b[:head:head], cmd...), rest...), b) {
			t.Fatal("the parts differ from the whole")
		}
		if gotCmd, gotRest := command.SplitValid(b); !bytes.Equal(gotCmd, cmd) || !bytes.Equal(gotRest, rest) {
			t.Fatal("SplitValid differs from Split")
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
				t.Fatalf("got %v; got f = %q; want f != %q, err = %v", err, f, "", holdfast.Invalid)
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
			again = command.Append(again, c)
		}
		if count != 0 || !bytes.Equal(again, b) {
			t.Fatalf("%d more commands than counted; encoded again:\n%x\n%x; got count = %v; want count = 0, again = %x",
				-count, again, b, count, b)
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
				t.Fatalf("got %v; got f = %q; want f != %q, err = %v", err, f, "", holdfast.Invalid)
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
		b := append(command.BeginLogEntry(nil), seed...)
		f.Add(command.FinishLogEntry(b, 1000, 2000, 1))
		f.Add(command.FinishLogEntry(
			command.AppendAuthors(slices.Clone(b), []command.AuthorRange{{Author: "operator/anna"}}), 1000, 2000,
			1))
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		// Also try the input with a valid checksum appended, since random bytes would rarely get past that check.
		for _, b := range [][]byte{b, seal(b)} {
			e, err := command.OpenLogEntry(b)
			if err != nil {
				if got := fieldOf(err); got != "entry" {
					t.Fatalf("got %v; got %q, want %q", err, got, "entry")
				}
				continue
			}
			again := command.AppendAuthors(append(command.BeginLogEntryAtVersion(nil, e.ClusterVersion), e.Commands...),
				e.Authors)
			again = command.FinishLogEntry(again, e.ClockDeltaMicros, e.WallMs, e.Count)
			if !bytes.Equal(again, b) {
				t.Fatalf("finished again:\n%x\n%x", again, b)
			}
		}
	})
}

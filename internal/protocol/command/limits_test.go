package command_test

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/spectest"
)

// seal appends the checksum of an entry.
func seal(b []byte) []byte {
	return binary.LittleEndian.AppendUint32(b[:len(b):len(b)], crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
}

// command.Split must refuse input that does not start with a complete command of a valid length. The error must name
// "length" as the invalid field.
func TestSplitRefuses(t *testing.T) {
	sized := func(kind command.Kind, n int) []byte {
		b := binary.LittleEndian.AppendUint16(nil, uint16(n))
		return append(append(b, byte(kind)), make([]byte, max(n-1, 0))...)
	}
	longSized := func(kind command.Kind, n int) []byte {
		b := binary.LittleEndian.AppendUint32([]byte{0xFF, 0xFF}, uint32(n))
		return append(append(b, byte(kind)), make([]byte, max(n-1, 0))...)
	}
	const (
		shortMax = holdfast.CommandBytesMax - 2
		longMax  = 21 + 64 + holdfast.SpecBytesMax
	)
	for _, c := range []struct {
		name string
		b    []byte
		ok   bool
	}{
		{"nothing", nil, false},
		{"one byte", []byte{21}, false},
		{"header only", sized(command.KindFor[command.HashState](), 21), true},
		{"shorter than a header", sized(command.KindFor[command.HashState](), 20), false},
		{"cut off", sized(command.KindFor[command.HashState](), 21)[:22], false},
		{"largest", sized(command.KindHold, shortMax), true},
		{"larger than the largest", sized(command.KindHold, shortMax+1), false},
		{"unknown kind with a valid length", sized(127, 21), true},
		{"truncated long length", []byte{0xFF, 0xFF, 30, 0, 0}, false},
		{"long, only a header", longSized(command.KindFor[command.PutEvent](), 21), true},
		{"long, largest", longSized(command.KindFor[command.PutEvent](), longMax), true},
		{"long, larger than the largest", longSized(command.KindFor[command.PutEvent](), longMax+1), false},
		{"long, length overflows", []byte{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, byte(command.KindFor[command.PutEvent]())}, false},
		{"a long length for a short kind", longSized(command.KindHold, 21), false},
		{"a short length for a long kind", sized(command.KindFor[command.AssignEvent](), 21), false},
	} {
		cmd, rest, err := command.Split(append(c.b, 1, 2, 3)[:len(c.b)])
		if c.ok && (err != nil || len(rest) != 0 || command.KindOf(cmd) == 0) || !c.ok && fieldOf(err) != "length" {
			t.Errorf("%s: %d bytes, %d left, %v", c.name, len(cmd), len(rest), err)
		}
		if got := cap(cmd); got != len(cmd) {
			t.Errorf("%s: appending to the command would overwrite the following one; got %v, want %v",
				c.name, got, len(cmd))
		}
	}
}

// patched encodes a command and overwrites bytes of its body. A negative offset counts from the end.
func patched(c command.Command, at int, with ...byte) []byte {
	b := command.Append(nil, c)
	if at < 0 {
		at += len(b)
	} else {
		at += 2 + 21
	}
	copy(b[at:], with)
	return b
}

// emptyKey encodes a command with an idempotency key of zeros, which is invalid.
func emptyKey(c command.Command) []byte {
	c.Head().IdempotencyKey = holdfast.IdempotencyKey{1}
	b := command.Append(nil, c)
	b[2+21] = 0
	return b
}

// resized encodes a command, changes its size by n bytes (n may be negative), and updates the length prefix to match.
func resized(c command.Command, n int) []byte {
	b := command.Append(nil, c)
	if n < 0 {
		b = b[:len(b)+n]
	} else {
		b = append(b, make([]byte, n)...)
	}
	binary.LittleEndian.PutUint16(b, uint16(len(b)-2))
	return b
}

// Decoders must refuse a command that could not be valid for any event, with an error that names the invalid field.
func TestDecodersRefuse(t *testing.T) {
	eur := holdfast.Money{AmountMinor: 1, Currency: "eur"}
	best := func(count uint8) command.SeatSelection {
		return command.SeatSelection{Kind: command.SelectBest, Count: count}
	}
	hold := func(selections ...command.SeatSelection) command.Command {
		return &command.Hold{Selections: selections}
	}
	named := func(n int) command.SeatSelection {
		return command.SeatSelection{Kind: command.SelectSeats, Seats: make([]holdfast.SeatIndex, n)}
	}
	sell := func(as holdfast.SaleKind, attempt holdfast.Attempt, payment string) command.Command {
		return &command.Sell{SaleKind: as, Attempt: attempt, Amount: eur, Payment: payment}
	}
	block := func(n int) command.Command { return &command.Block{Seats: make([]holdfast.SeatIndex, n)} }
	const beyond = holdfast.UnitsPerEventMax
	for _, c := range []struct {
		name  string
		cmd   []byte
		field string // the field that the error must name; empty if the command is valid
	}{
		{"an idempotency key for a kind without", append([]byte{1 + 20 + 100, 0, 0x80 | byte(command.KindFor[command.Block]())}, make([]byte, 120)...), "idempotency key"},
		{"an idempotency key of zeros", emptyKey(&command.Release{}), "idempotency key"},
		{"hold without selections", command.Append(nil, hold()), "selections"},
		{"the maximum number of selections", command.Append(nil, hold(best(1), best(1), best(1), best(1), best(1), best(1), best(1), best(1))), ""},
		{"one selection too many", command.Append(nil, hold(best(1), best(1), best(1), best(1), best(1), best(1), best(1), best(1), best(1))), "selections"},
		{"selection of zero best seats", command.Append(nil, hold(best(0))), "selections"},
		{"selection of zero general admission units", command.Append(nil, hold(command.SeatSelection{Kind: command.SelectGeneral})), "selections"},
		{"selection of zero named seats", command.Append(nil, hold(named(0))), "selections"},
		{"selection without a kind", command.Append(nil, hold(command.SeatSelection{})), "selections"},
		{"selection of an unknown kind", command.Append(nil, hold(command.SeatSelection{Kind: 99, Count: 1})), "selections"},
		{"64 units", command.Append(nil, hold(best(64))), ""},
		{"65 units", command.Append(nil, hold(best(65))), "selections"},
		{"64 seats", command.Append(nil, hold(named(64))), ""},
		{"65 seats", command.Append(nil, hold(named(65))), "selections"},
		{"65 units in total", command.Append(nil, hold(named(32), best(33))), "selections"},
		{"adjacent is neither 0 nor 1", patched(hold(best(1)), -2, 2), "flag"},
		{"last seat", command.Append(nil, hold(command.SeatSelection{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{beyond - 1}})), ""},
		{"seat index above the limit", command.Append(nil, hold(command.SeatSelection{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{beyond}})), "seats"},
		{"truncated hold", resized(hold(best(1)), -1), "body"},
		{"hold with extra bytes", resized(hold(best(1)), 1), "body"},
		{"swap without selections", command.Append(nil, &command.Swap{}), "selections"},
		{"swap for too many units", command.Append(nil, &command.Swap{Selections: []command.SeatSelection{best(65)}}), "selections"},

		{"truncated extend", resized(&command.Extend{}, -1), "body"},
		{"extend with extra bytes", resized(&command.Extend{}, 1), "body"},
		{"truncated release", resized(&command.Release{}, -32), "body"},
		{"release with extra bytes", resized(&command.Release{}, 300), "body"},
		{"mark with extra bytes", resized(&command.HashState{}, 1), "body"},

		{"first attempt", command.Append(nil, &command.BeginPayment{Attempt: 1, Amount: eur}), ""},
		{"attempt zero", command.Append(nil, &command.BeginPayment{Amount: eur}), "attempt"},
		{"negative amount", command.Append(nil, &command.BeginPayment{Attempt: 1, Amount: holdfast.Money{AmountMinor: -1, Currency: "eur"}}), "amount"},
		{"currency in upper case", command.Append(nil, &command.BeginPayment{Attempt: 1, Amount: holdfast.Money{Currency: "EUR"}}), "currency"},
		{"currency of two letters", command.Append(nil, &command.BeginPayment{Attempt: 1, Amount: holdfast.Money{Currency: "eu"}}), "currency"},

		{"sale kind zero", command.Append(nil, sell(0, 0, "")), "as"},
		{"unknown sale kind", command.Append(nil, sell(7, 0, "")), "as"},
		{"paid without an attempt", command.Append(nil, sell(holdfast.SoldByPayment, 0, "pi")), "attempt"},
		{"paid without a payment", command.Append(nil, sell(holdfast.SoldByPayment, 1, "")), "payment"},
		{"free", command.Append(nil, sell(holdfast.SoldWithoutCharge, 0, "")), ""},
		{"free with an attempt", command.Append(nil, sell(holdfast.SoldWithoutCharge, 1, "")), "attempt"},
		{"free with a payment", command.Append(nil, sell(holdfast.SoldWithoutCharge, 0, "pi")), "payment"},
		{"invoiced with an attempt", command.Append(nil, sell(holdfast.SoldByInvoice, 1, "")), "attempt"},
		{"invoiced without a reference", command.Append(nil, sell(holdfast.SoldByInvoice, 0, "")), ""},
		{"longest reference", command.Append(nil, sell(holdfast.SoldByInvoice, 0, strings.Repeat("x", 64))), ""},
		{"reference too long", command.Append(nil, sell(holdfast.SoldByInvoice, 0, strings.Repeat("x", 65))), "payment"},
		{"reference with a control character", command.Append(nil, sell(holdfast.SoldByInvoice, 0, "a\nb")), "payment"},
		{"reference that is not UTF-8", command.Append(nil, sell(holdfast.SoldByInvoice, 0, "a\xFFb")), "payment"},
		{"reference longer than the command", patched(sell(holdfast.SoldByInvoice, 0, "pi"), 32, 60), "body"},

		{"sale set to draft", command.Append(nil, &command.SetSale{State: holdfast.SaleDraft}), "state"},
		{"sale set to closed", command.Append(nil, &command.SetSale{State: holdfast.SaleClosed}), ""},
		{"sale set to an unknown state", command.Append(nil, &command.SetSale{State: 4}), "state"},

		{"block without seats", command.Append(nil, block(0)), "seats"},
		{"largest block", command.Append(nil, &command.Block{Seats: slices.Repeat([]holdfast.SeatIndex{beyond - 1}, 4096)}), ""},
		{"block too large", command.Append(nil, block(4097)), "seats"},
		{"block of a seat index above the limit", command.Append(nil, &command.Block{Seats: []holdfast.SeatIndex{beyond}}), "seats"},

		{"unknown kind", patched(&command.HashState{}, -22, 127), "kind"},
		{"kind zero", patched(&command.HashState{}, -22, 0), "kind"},
	} {
		var d command.Decoder
		n, err := d.CheckBatch(c.cmd)
		if c.field == "" && (err != nil || n != 1) || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("%s: want an error for field %q: %v", c.name, c.field, err)
		}
	}
}

func TestBatchesAreBounded(t *testing.T) {
	mark := command.Append(nil, &command.HashState{})
	repeat := func(n int) []byte { return []byte(strings.Repeat(string(mark), n)) }
	var d command.Decoder
	for _, c := range []struct {
		name  string
		b     []byte
		count int
		field string
	}{
		{"none", nil, 0, "batch"},
		{"the maximum number of commands", repeat(holdfast.BatchCommandsMax), holdfast.BatchCommandsMax, ""},
		{"one more", repeat(holdfast.BatchCommandsMax + 1), 0, "batch"},
		{"too many bytes", make([]byte, holdfast.BatchBytesMax+1), 0, "batch"},
		{"the second command truncated", append(repeat(1), mark[:5]...), 0, "length"},
		{"the second command invalid", append(repeat(1), command.Append(nil, &command.SetSale{})...), 0, "state"},
	} {
		n, err := d.CheckBatch(c.b)
		if n != c.count || c.field == "" && err != nil ||
			c.field != "" && fieldOf(err) != c.field {
			t.Errorf("%s: %d commands, %v; want %d and field %q", c.name, n, err, c.count, c.field)
		}
	}
}

// The largest valid event spec must fit in both commands that create an event: AssignEvent, which chooses its shard,
// and PutEvent, which stores it there. Otherwise an event could get a shard but never be created.
func TestTheLargestDescriptionFitsABatch(t *testing.T) {
	s := spectest.Wide(0, eventspec.RowsMax).WithIDs(eventspec.Stored{})
	rows := s.Sections[0].Rows
	// Pad labels and the title so that the encoded spec has exactly the maximum size.
	s.Title = "x"
	room := holdfast.SpecBytesMax - len(s.Append(nil))
	for i := range room / 10 {
		rows[i].Label += "----------"
	}
	s.Title += strings.Repeat("x", room%10)
	tooLong := s
	tooLong.Title += "x"
	if n := len(s.Append(nil)); n != holdfast.SpecBytesMax {
		t.Fatalf("the largest description has %d bytes, want %v", n, holdfast.SpecBytesMax)
	}
	var d command.Decoder
	for _, c := range []command.Command{&command.PutEvent{Spec: s, ExpectedVersion: 1 << 31, Confirm: true}, &command.AssignEvent{Spec: s}} {
		if _, err := d.CheckBatch(command.Append(nil, c)); err != nil {
			t.Errorf("%T: %v", c, err)
		}
	}
	if _, err := d.CheckBatch(command.Append(nil, &command.AssignEvent{Spec: tooLong})); fieldOf(err) != "sections" {
		t.Errorf("one byte more: %v", err)
	}
	tooLong.Tiers[0].ID = "" // it fits now, but would not with the id that the shard adds
	if err := tooLong.Validate(); fieldOf(err) != "sections" {
		t.Errorf("without room for an id: %v", err)
	}
}

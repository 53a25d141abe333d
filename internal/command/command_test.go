package command_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

func kinds() []command.Kind {
	return []command.Kind{command.KindHold, command.KindSwap, command.KindExtend, command.KindRelease, command.KindBeginPayment, command.KindSell,
		command.KindPutEvent, command.KindCorrectEvent, command.KindSetSale, command.KindBlock, command.KindPutPicture, command.KindMoveEvent, command.KindHashState,
		command.KindOpenQueue, command.KindJoinBatch, command.KindDraw, command.KindStartSession, command.KindAdvanceQueue, command.KindSetQueue,
		command.KindLeaveQueue, command.KindJoinWaitlist, command.KindLeaveWaitlist,
		command.KindAssignEvent, command.KindPutKey, command.KindPutUser, command.KindAddShard, command.KindReassignEvent,
		command.KindAttachPayment, command.KindFailPayment, command.KindAckEffect, command.KindRefund, command.KindReportUnmatchedPayment,
		command.KindDispute, command.KindRetryEffect, command.KindSetRestoreEpoch, command.KindPutPerson, command.KindErasePerson, command.KindMailOrder, command.KindCancelPayment,
		command.KindReportRefunds, command.KindMarkRefunded, command.KindPutCodes, command.KindSetPriceTypes,
		command.KindReseatOrder, command.KindReturnOrder, command.KindClaimOffer}
}

// pinnedKinds lists every kind of command with its number, name and properties (MayBeLong, HasPriority, CanHaveKey).
// The numbers are stored in Raft logs, so existing lines must not change. New lines may be added.
const pinnedKinds = `
1 hold keyed
2 swap keyed
3 extend keyed
4 release priority keyed
5 begin_payment priority keyed
6 sell priority keyed
16 put_event long
19 correct_event long
17 set_sale
18 block
24 put_picture long
25 move_event long
32 hash_state
40 open_queue
41 join_batch
42 draw
43 start_session
44 advance_queue
45 set_queue
46 leave_queue keyed
47 join_waitlist keyed
48 leave_waitlist keyed
64 assign_event long
65 put_key
66 put_user
67 add_shard
68 reassign_event
70 attach_payment priority
71 fail_payment priority
72 ack_effect priority
73 refund priority
74 report_unmatched_payment priority
75 dispute priority
76 retry_effect
77 set_restore_epoch
78 put_person prepares
79 erase_person
80 mail_order
81 cancel_payment priority prepares
82 report_refunds priority
83 mark_refunded
90 put_codes
96 set_price_types keyed
110 reseat_order
111 return_order priority
112 claim_offer
`

func TestKindsKeepTheirNumbersAndNames(t *testing.T) {
	var got strings.Builder
	got.WriteString("\n")
	for _, k := range kinds() {
		fmt.Fprintf(&got, "%d %s", uint8(k), k)
		if k.MayBeLong() {
			got.WriteString(" long")
		}
		if k.HasPriority() {
			got.WriteString(" priority")
		}
		if k.CanHaveKey() {
			got.WriteString(" keyed")
		}
		if k.IsPreparatory() {
			got.WriteString(" prepares")
		}
		got.WriteString("\n")
	}
	if got.String() != pinnedKinds {
		t.Errorf("the kinds changed:%swant:%s", got.String(), pinnedKinds)
	}
	if command.Kind(99).String() != "kind_99" || command.Kind(99).MayBeLong() {
		t.Error("an unknown kind must not be long, and must print its number")
	}
}

// The random command generators must cover every Kind constant. The test finds the constants by parsing kind.go.
func TestEveryKindIsTested(t *testing.T) {
	f, err := parser.ParseFile(token.NewFileSet(), "kind.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	declared := 0
	ast.Inspect(f, func(n ast.Node) bool {
		if v, ok := n.(*ast.ValueSpec); ok {
			if id, ok := v.Type.(*ast.Ident); ok && id.Name == "Kind" {
				declared += len(v.Names)
			}
		}
		return true
	})
	if declared != len(kinds()) {
		t.Errorf("%d kinds are declared, but %d are tested", declared, len(kinds()))
	}
}

func TestSelectionAndSaleKindsKeepTheirNumbers(t *testing.T) {
	got := fmt.Sprint(command.SelectSeats, command.SelectBest, command.SelectGeneral, command.SoldByPayment, command.SoldWithoutCharge, command.SoldByInvoice,
		holdfast.AnySection, holdfast.AnyTier, command.EntryFormat)
	if got != "1 2 3 1 2 3 65535 255 2" {
		t.Errorf("stored numbers changed: %s", got)
	}
}

// The encoding of commands must never change, because existing logs and archives contain it.
func TestThePackedFormIsPinned(t *testing.T) {
	h := command.Header{ID: holdfast.CommandID{0xC0, 15: 0xC1}, Event: 7}
	buyer, hold := holdfast.BuyerID{0xB0, 15: 0xB1}, holdfast.HoldID{0xD0, 15: 0xD1}
	const id, b, d = "c00000000000000000000000000000c1", "b00000000000000000000000000000b1", "d00000000000000000000000000000d1"
	const head = id + "07000000"
	eur := holdfast.Money{AmountMinor: 0x0102, Currency: "eur"}
	spec := eventspec.Spec{Name: "a", Title: "A", Currency: "eur",
		HoldRules:   eventspec.HoldRules{HoldTTLMs: 1, PayWindowMs: 2, ExtensionMs: 3, CoolDownMs: 4, SeatsPerHold: 5, SeatsPerBuyer: 6, NoOrphans: true},
		Tiers:       []eventspec.Tier{{Name: "t", PriceMinor: 9}},
		Sections:    []eventspec.Section{{Name: "s", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "r", First: 10, Seats: 11, Tier: eventspec.TierOf(255)}}}, {Name: "g", Tier: eventspec.TierOf(0), Capacity: 12}},
		Allocations: []eventspec.Allocation{{Name: "x", Spans: []eventspec.Span{{Section: 0, Row: 0, First: 1, Last: 2}}}}}
	packedSpec := hex.EncodeToString(spec.Append(nil)) // package eventspec pins it
	long := func(before int) string { return fmt.Sprintf("ffff%02x000000", before+len(packedSpec)/2) }
	for _, c := range []struct {
		name string
		cmd  command.Command
		want string
	}{
		{"hold", &command.Hold{Header: h, Buyer: buyer, Allocation: 2, Selections: []command.SeatSelection{
			{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{3, 0x010203}},
			{Kind: command.SelectBest, Section: 0x0405, Tier: 6, Count: 7, Adjacent: true},
			{Kind: command.SelectGeneral, Section: 8, Count: 9}}},
			"3b00" + "01" + head + b + "02" + "03" + "01" + "02" + "03000000" + "03020100" + "02" + "0504" + "06" + "07" + "01" + "03" + "0800" + "09"},
		{"release with an idempotency key", &command.Release{Header: command.Header{ID: h.ID, Event: 7, IdempotencyKey: holdfast.IdempotencyKey(buyer)}, Buyer: buyer, Hold: hold},
			"4500" + "84" + head + b + b + d},
		{"swap", &command.Swap{Header: h, Buyer: buyer, Hold: hold, Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: 1}}},
			"3b00" + "02" + head + b + d + "00" + "01" + "03" + "0100" + "01"},
		{"extend", &command.Extend{Header: h, Buyer: buyer, Hold: hold}, "3500" + "03" + head + b + d},
		{"release", &command.Release{Header: h, Buyer: buyer, Hold: hold}, "3500" + "04" + head + b + d},
		{"release with a cool-down", &command.Release{Header: h, Buyer: buyer, Hold: hold, CoolDown: true}, "3600" + "04" + head + b + d + "01"},
		{"begin payment", &command.BeginPayment{Header: h, Buyer: buyer, Hold: hold, Attempt: 2, Amount: eur},
			"4400" + "05" + head + b + d + "02000000" + "0201000000000000" + "657572"},
		{"sell", &command.Sell{Header: h, Hold: hold, SaleKind: command.SoldByPayment, Attempt: 2, Amount: eur, Payment: "pi"},
			"3800" + "06" + head + d + "01" + "02000000" + "0201000000000000" + "657572" + "02" + "7069"},
		{"put event", &command.PutEvent{Header: h, ExpectedVersion: 3, Spec: spec}, long(25) + "10" + head + "03000000" + packedSpec},
		{"assign event", &command.AssignEvent{Header: h, Spec: spec}, long(21) + "40" + head + packedSpec},
		{"put key", &command.PutKey{Header: h, Key: holdfast.FrontendKey{Frontend: "f", Public: [32]byte{31: 7}, NotBeforeMs: 1, NotAfterMs: 2}},
			"4700" + "41" + head + strings.Repeat("00", 31) + "07" + "0100000000000000" + "0200000000000000" + "0166"},
		{"put user", &command.PutUser{Header: h, User: holdfast.User{Organization: "o", Mail: "a@b", Role: holdfast.RoleViewer}}, "1c00" + "42" + head + "016f" + "03614062" + "04"},
		{"move event", &command.MoveEvent{Header: h, Step: command.MoveReceive, MoveNumber: 1, To: 3, Offset: 4, Data: []byte{5}},
			"ffff21000000" + "19" + head + "02" + "0100" + "03000000" + "04000000" + "05"},
		{"reassign event", &command.ReassignEvent{Header: h, MoveNumber: 1, To: 3}, "1b00" + "44" + head + "0100" + "03000000"},
		{"add shard", &command.AddShard{Header: h, Shard: 2, Members: []command.ShardMember{{ID: "n1-a", Address: "n1:7"}}},
			"2100" + "43" + head + "02" + "01" + "046e312d61" + "046e313a37"},
		{"set sale", &command.SetSale{Header: h, State: holdfast.SalePaused}, "1600" + "11" + head + "02"},
		{"block", &command.Block{Header: h, Unblock: true, Seats: []holdfast.SeatIndex{1, 2}}, "2000" + "12" + head + "01" + "0200" + "01000000" + "02000000"},
		{"mark", &command.HashState{Header: h}, "1500" + "20" + head},
		{"begin payment with all fields", &command.BeginPayment{Header: h, Buyer: buyer, Hold: hold, Attempt: 2, Amount: eur,
			Capture: holdfast.CaptureAutomatic, Promo: holdfast.PromoCode(buyer), MailHash: holdfast.MailHash(hold)},
			"6500" + "05" + head + b + d + "02000000" + "0201000000000000" + "657572" + "02" + b + d},
		{"sell with an account", &command.Sell{Header: h, Hold: hold, SaleKind: command.SoldByPayment, Attempt: 2, Amount: eur, Payment: "pi", Mode: holdfast.ModeLive, Account: "a"},
			"3b00" + "06" + head + d + "01" + "02000000" + "0201000000000000" + "657572" + "02" + "7069" + "02" + "0161"},
		{"sell before an authorisation ends", &command.Sell{Header: h, Hold: hold, SaleKind: command.SoldByPayment, Attempt: 2, Amount: eur, Payment: "pi",
			Mode: holdfast.ModeLive, Account: "a", CaptureBeforeMs: 5},
			"4300" + "06" + head + d + "01" + "02000000" + "0201000000000000" + "657572" + "02" + "7069" + "02" + "0161" + "0500000000000000"},
		{"attach payment", &command.AttachPayment{Header: h, Hold: hold, Attempt: 2, Payment: "pi"}, "2c00" + "46" + head + d + "02000000" + "02" + "7069"},
		{"fail payment", &command.FailPayment{Header: h, Hold: hold, Attempt: 2}, "2a00" + "47" + head + d + "02000000" + "00"},
		{"ack effect", &command.AckEffect{Header: h, Effect: 3, Result: holdfast.EffectFailed, Amount: eur, Payment: "pi", ErrorCode: "x"},
			"2e00" + "48" + head + "0300000000000000" + "02" + "0201000000000000" + "657572" + "02" + "7069" + "01" + "78"},
		{"refund", &command.Refund{Header: h, Order: holdfast.OrderID(hold), Reason: holdfast.RefundOrganizer, ReturnSeats: true, Seats: []holdfast.SeatIndex{5}},
			"2c00" + "49" + head + d + "02" + "01" + "01" + "05000000"},
		{"unmatched payment", &command.ReportUnmatchedPayment{Header: h, Hold: hold, Attempt: 2, Amount: eur, Captured: true, Mode: holdfast.ModeTest, Account: "a", Payment: "pi"},
			"3b00" + "4a" + head + d + "02000000" + "0201000000000000" + "657572" + "01" + "01" + "0161" + "02" + "7069"},
		{"dispute", &command.Dispute{Header: h, State: holdfast.DisputeLost, Amount: eur, Payment: "pi"},
			"2400" + "4b" + head + "03" + "0201000000000000" + "657572" + "02" + "7069"},
		{"correct event", &command.CorrectEvent{Header: h, ExpectedVersion: 3, Spec: spec}, long(25) + "13" + head + "03000000" + packedSpec},
		{"mail order", &command.MailOrder{Header: h, Order: [16]byte{1}, MailHash: [16]byte{2}},
			"3500" + "50" + head + "01" + strings.Repeat("00", 15) + "02" + strings.Repeat("00", 15)},
		{"move order", &command.ReseatOrder{Header: h, Order: [16]byte{1}, From: []holdfast.SeatIndex{2}, To: []holdfast.SeatIndex{3}, Block: true},
			"3000" + "6e" + head + "01" + strings.Repeat("00", 15) + "01" + "0102000000" + "0103000000"},
		{"return order", &command.ReturnOrder{Header: h, Order: [16]byte{1}}, "2500" + "6f" + head + "01" + strings.Repeat("00", 15)},
		{"claim offer", &command.ClaimOffer{Header: h, Hold: [16]byte{1}, Buyer: [16]byte{2}},
			"3500" + "70" + head + "01" + strings.Repeat("00", 15) + "02" + strings.Repeat("00", 15)},
		{"report refunds", &command.ReportRefunds{Header: h, Payment: "pi", Refunded: eur, RecordedMinor: 3, ErrorCode: "x"},
			"2d00" + "52" + head + "0201000000000000" + "657572" + "0300000000000000" + "02" + "7069" + "01" + "78"},
		{"mark refunded", &command.MarkRefunded{Header: h, Effect: 3, Reference: "r"}, "1f00" + "53" + head + "0300000000000000" + "01" + "72"},
		{"retry effect", &command.RetryEffect{Header: h, Effect: 3}, "1d00" + "4c" + head + "0300000000000000"},
		{"set incarnation", &command.SetRestoreEpoch{Header: h, RestoreEpoch: 3, Reconciled: true}, "1a00" + "4d" + head + "03000000" + "01"},
		{"put person", &command.PutPerson{Header: h, Hold: hold, Ciphertext: []byte{1, 2}}, "2900" + "4e" + head + d + "0200" + "0102"},
		{"forget person", &command.ErasePerson{Header: h, Hold: hold}, "2500" + "4f" + head + d},
	} {
		if got := hex.EncodeToString(c.cmd.Append(nil)); got != c.want {
			t.Errorf("the encoding of %s changed:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// Encoding and decoding must not change commands. The test splits an encoded batch into its commands; each must decode
// to the original and pass Check.
func TestCommandsSurviveTheRoundTrip(t *testing.T) {
	var d command.Decoder
	rapid.Check(t, func(t *rapid.T) {
		cmds := rapid.SliceOfN(rapid.Custom(anyCommand), 1, 5).Draw(t, "commands")
		var batch []byte
		for _, c := range cmds {
			batch = c.Append(batch)
		}
		if n, err := d.CheckBatch(batch); len(batch) <= holdfast.BatchBytesMax && (err != nil || n != len(cmds)) {
			t.Fatalf("CheckBatch counts %d of %d: %v", n, len(cmds), err)
		}
		rest := batch
		for _, want := range cmds {
			cmd, after, err := command.Split(rest)
			if err != nil {
				t.Fatal(err)
			}
			got, err := d.Decode(cmd)
			if err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("decoded\n%+v\nfrom\n%+v", got, want)
			}
			if again := got.Append(nil); !bytes.Equal(again, rest[:len(rest)-len(after)]) {
				t.Fatalf("encoding it again gives other bytes:\n%x\n%x", again, rest[:len(rest)-len(after)])
			}
			h := *want.Head()
			if command.KindOf(cmd) != h.Kind || command.IDOf(cmd) != h.ID || command.EventOf(cmd) != h.Event {
				t.Fatalf("header %v, but IDOf, EventOf or KindOf returned %v %v %v", h, command.KindOf(cmd), command.IDOf(cmd), command.EventOf(cmd))
			}
			rest = after
		}
		if len(rest) != 0 {
			t.Fatalf("%d bytes left", len(rest))
		}
	})
}

// SetID must change only the id of an encoded command. Clients rely on this when they resend a command whose id has
// expired.
func TestSetIDChangesNothingElse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c, id := anyCommand(t), holdfast.CommandID(id16(t, "new id"))
		cmd, _, err := command.Split(c.Append(nil))
		if err != nil {
			t.Fatal(err)
		}
		command.SetID(cmd, id)
		c.Head().ID = id
		want, _, _ := command.Split(c.Append(nil))
		if !bytes.Equal(cmd, want) {
			t.Fatalf("with SetID:\n%x\nencoded with the new ID:\n%x", cmd, want)
		}
	})
}

// The kind in an encoded command must come from the command's Go type, not from Header.Kind.
func TestAppendSetsTheKind(t *testing.T) {
	for _, kind := range kinds() {
		c := exampleOf(kind)
		c.Head().Kind = kind + 1
		cmd, rest, err := command.Split(c.Append(nil))
		if err != nil || len(rest) != 0 || command.KindOf(cmd) != kind {
			t.Errorf("%s was encoded as %s: %v", kind, command.KindOf(cmd), err)
		}
	}
}

// The Decoder has one method for each command, named like its struct. Each must refuse every kind but its own.
func TestDecodersTakeTheirOwnKindOnly(t *testing.T) {
	commands := map[string][]byte{} // one encoded command of each kind, by the name of its struct
	for _, kind := range kinds() {
		c := exampleOf(kind)
		commands[reflect.TypeOf(c).Elem().Name()], _, _ = command.Split(c.Append(nil))
	}
	d := reflect.ValueOf(new(command.Decoder))
	for method := range commands {
		for name, cmd := range commands {
			err, _ := d.MethodByName(method).Call([]reflect.Value{reflect.ValueOf(cmd)})[1].Interface().(error)
			if name == method && err != nil || name != method && fieldOf(err) != "kind" {
				t.Errorf("decoder of %s with a %s: %v", method, name, err)
			}
		}
	}
}

// Decoding a command must not change a command of another kind that the same Decoder returned earlier.
func TestDecodedCommandsShareNoMemory(t *testing.T) {
	var d command.Decoder
	want := func(seats ...holdfast.SeatIndex) []command.SeatSelection {
		return []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats, Count: uint8(len(seats))}}
	}
	hold, _, _ := command.Split((&command.Hold{Selections: want(1, 2)}).Append(nil))
	swap, _, _ := command.Split((&command.Swap{Selections: want(3, 4)}).Append(nil))
	for range 2 { // run twice, because the decoder reuses its buffers only from the second round on
		h, err := d.Hold(hold)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := d.Swap(swap); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(h.Selections, want(1, 2)) {
			t.Fatalf("decoding a swap changed the hold's selections to %v", h.Selections)
		}
	}
}

func TestDecodingAllocatesNothingOnceGrown(t *testing.T) {
	var d command.Decoder
	var batch []byte
	batch = (&command.Hold{Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: make([]holdfast.SeatIndex, 60)}, {Kind: command.SelectBest, Count: 2}}}).Append(batch)
	batch = (&command.BeginPayment{Attempt: 1, Amount: holdfast.Money{Currency: "eur"}}).Append(batch)
	batch = (&command.Sell{SaleKind: command.SoldByPayment, Attempt: 1, Amount: holdfast.Money{Currency: "eur"}, Payment: "pi_1"}).Append(batch)
	batch = (&command.Block{Seats: make([]holdfast.SeatIndex, 100)}).Append(batch)
	batch = (&command.JoinBatch{Count: 9}).Append(batch)
	batch = (&command.StartSession{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax)}}).Append(batch)
	batch = (&command.AdvanceQueue{Count: 9}).Append(batch)
	if n := testing.AllocsPerRun(100, func() {
		if _, err := d.CheckBatch(batch); err != nil {
			t.Fatal(err)
		}
	}); n != 0 {
		t.Errorf("%v allocations per batch", n)
	}
}

// fieldOf returns the Field of an error of kind holdfast.Invalid. For any other error it returns a message that cannot
// match a field name, so that the test's comparison fails.
func fieldOf(err error) string {
	var e *holdfast.Error
	if !errors.As(err, &e) || e.Kind != holdfast.Invalid {
		return fmt.Sprintf("(%v is not an invalid field)", err)
	}
	return e.Field
}

package ticket_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

func signer(t testing.TB, b byte) *ticketcode.Signer {
	t.Helper()
	s, err := ticketcode.NewSigner(bytes.Repeat([]byte{b}, 32))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func newVerifier(t testing.TB, s *ticketcode.Signer) *ticket.Verifier {
	t.Helper()
	d, err := ticket.NewVerifier(s.Public())
	if err != nil {
		t.Fatal(err)
	}
	return d
}

var example = ticket.Ticket{
	TicketRef: holdfast.TicketRef{Event: 7, Order: 123456789, Check: 4711, Number: 3, Version: 2},
}

// Buyers keep printed codes for months, so the code of a ticket must not change.
func TestStoredCodeIsUnchanged(t *testing.T) {
	const pinned = "HFAAAAOB23ZUKREZYDALOALFIKZMP5JWHSRRKVGGXJ7DOGDURSRKBAAEGZ7OC2KIOBM3OW2XVUCQQNFEGUJMGRM2K534XVFYKG66XAT74225PPQKB4SW5G22AI"
	if code := signer(t, 1).Code(ticketcode.Ticket(example)); code != pinned || len(code) != 122 {
		t.Errorf("the code is\n%s, want\n%s", code, pinned)
	}
}

func TestTheCodeOfAHighNumberIsNotThatOfALowOne(t *testing.T) {
	s := signer(t, 1)
	d := newVerifier(t, s)
	high := example
	high.Number += 128
	lowCode := s.Code(ticketcode.Ticket(example))
	highCode := s.Code(ticketcode.Ticket(high))
	if got, err := d.Verify(highCode); err != nil || got != high || len(highCode) != len(lowCode) {
		t.Errorf("%s was read as %v, %v", highCode, got, err)
	}
	for _, mixed := range []string{highCode[:2] + lowCode[2:], lowCode[:2] + highCode[2:]} {
		if got, err := d.Verify(mixed); !errors.Is(err, ticket.ErrForged) {
			t.Errorf("with the other prefix, a code was read as %v, %v", got, err)
		}
	}
}

func TestSignVerifyRoundTrip(t *testing.T) {
	s := signer(t, 1)
	d := newVerifier(t, s)
	soak.Check(t, func(t *rapid.T) {
		want := ticket.Ticket{TicketRef: holdfast.TicketRef{
			Event:   holdfast.EventID(rapid.Uint32Max(1<<24-1).Draw(t, "event")),
			Order:   holdfast.OrderCode(rapid.Uint32().Draw(t, "order")),
			Check:   rapid.Uint16Min(1).Draw(t, "check"),
			Number:  holdfast.TicketNumber(rapid.ByteMax(holdfast.UnitsPerOrderMax).Draw(t, "number")),
			Version: rapid.Uint32().Draw(t, "version"),
		}}
		code := s.Code(ticketcode.Ticket(want))
		for _, typed := range []string{code, " " + strings.ToLower(code) + "\n"} {
			if got, err := d.Verify(typed); err != nil || got != want {
				t.Fatalf("%v was read as %v, %v", want, got, err)
			}
		}
	})
}

func TestVerifyRefusesForgedCodes(t *testing.T) {
	s := signer(t, 1)
	code := s.Code(ticketcode.Ticket(example))
	d := newVerifier(t, s)
	if _, err := newVerifier(t, signer(t, 2)).Verify(code); !errors.Is(err, ticket.ErrForged) {
		t.Errorf("a verifier with another shop's key returned %v, want %v", err, ticket.ErrForged)
	}
	for i := 0; i < len(code); i++ {
		for _, c := range []byte("A7") {
			changed := []byte(code)
			if changed[i] == c {
				continue
			}
			changed[i] = c
			if got, err := d.Verify(string(changed)); err == nil {
				t.Fatalf("with %c at %d the code is valid for %v", c, i, got)
			}
		}
	}
	for _, text := range []string{"", "HF", code[:121], code + "A", code[2:], "ZZ" + code[2:], "https://example.org"} {
		if _, err := d.Verify(text); !errors.Is(err, ticket.ErrNotATicket) {
			t.Errorf("%.20q gave %v, want %v", text, err, ticket.ErrNotATicket)
		}
	}
}

func TestReplaceSigningKey(t *testing.T) {
	old := signer(t, 1)
	next := signer(t, 2)
	d, err := ticket.NewVerifier(old.Public(), next.Public())
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*ticketcode.Signer{old, next} {
		if got, err := d.Verify(s.Code(ticketcode.Ticket(example))); err != nil || got != example {
			t.Errorf("got %v, %v, want %+v", got, err, example)
		}
	}
	if _, err := ticket.NewVerifier(old.Public()[:31]); err == nil {
		t.Error("an incomplete key was accepted")
	}
	for keys, isAccepted := range map[int]bool{64: true, 65: false} {
		_, err := ticket.NewVerifier(slices.Repeat([]ed25519.PublicKey{old.Public()}, keys)...)
		if (err == nil) != isAccepted {
			t.Errorf("%d keys: %v", keys, err)
		}
	}
	if _, err := ticketcode.NewSigner([]byte("short")); err == nil {
		t.Error("a short seed was accepted")
	}
	if shown := fmt.Sprintf("%v %+v %#v %x", old, old, old, old); strings.Contains(shown, "01") {
		t.Errorf("the formatted signer contains its key: %s", shown)
	}
}

func TestListRefusesWhatASignatureCannotShow(t *testing.T) {
	code := func(order holdfast.OrderCode, version uint32) ticket.Ticket {
		return ticket.Ticket{
			TicketRef: holdfast.TicketRef{Event: 7, Order: order, Check: 9, Number: 1, Version: version},
		}
	}
	list, err := ticket.NewList(organizer.DoorList{Event: 7, Tickets: []organizer.DoorTicket{
		{Ticket: code(1, 0).TicketRef.String(), Check: 9, Refusal: "refunded"},
		{Ticket: code(2, 2).TicketRef.String(), Check: 9, Version: 2, TransferredVersion: 1},
		{Ticket: code(3, 0).TicketRef.String(), Check: 9},
		{Ticket: code(5, 0).TicketRef.String(), Check: 9, Door: "north"},
		{Ticket: code(7, 0).TicketRef.String(), Check: 9, Refusal: holdfast.ScanExchanged.String()},
		{Ticket: code(6, 0).TicketRef.String(), Check: 9, Refusal: "of_a_newer_version"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	ofLostOrder := code(3, 0)
	ofOtherEvent := code(3, 0)
	ofLostOrder.Check = 8
	ofOtherEvent.Event = 8
	for i, step := range []struct {
		code ticket.Ticket
		out  bool
		want holdfast.Verdict
	}{
		{code(1, 0), false, holdfast.ScanRefunded},
		{code(2, 0), false, holdfast.ScanTransferred},
		{code(2, 1), false, holdfast.ScanReplaced},
		{code(2, 2), false, holdfast.ScanWelcome},
		{code(2, 2), false, holdfast.ScanAlreadyIn},
		{code(2, 0), true, holdfast.ScanTransferred},
		{code(2, 2), true, holdfast.ScanGoodbye},
		{code(2, 2), false, holdfast.ScanWelcome},
		{ofLostOrder, false, holdfast.ScanUnknown},
		{ofOtherEvent, false, holdfast.ScanWrongEvent},
		{code(3, 1), false, holdfast.ScanWelcome}, // newer than the list
		{code(3, 0), false, holdfast.ScanReplaced},
		{ticket.Ticket{TicketRef: holdfast.TicketRef{Order: 4, Number: 1}}, false, holdfast.ScanUnknown},
		{code(4, 0), false, holdfast.ScanWelcome}, // sold since
		{code(4, 0), false, holdfast.ScanAlreadyIn},
		{code(5, 0), false, holdfast.ScanAlreadyIn},
		{code(6, 0), false, holdfast.ScanUnknown},
		{code(7, 0), false, holdfast.ScanExchanged},
	} {
		if got := list.Scan(step.code, ticket.Door{Out: step.out}); got != step.want {
			t.Errorf("step %d: %s, want %s", i, got, step.want)
		}
	}
}

func FuzzVerify(f *testing.F) {
	s := signer(f, 1)
	d := newVerifier(f, s)
	f.Add(s.Code(ticketcode.Ticket(example)))
	f.Add("HF")
	f.Fuzz(func(t *testing.T, code string) {
		got, err := d.Verify(code)
		if err == nil &&
			s.Code(ticketcode.Ticket(got)) != strings.ToUpper(strings.TrimSpace(code)) {
			t.Errorf("%q is another valid code of %v", code, got)
		}
	})
}

func TestListKnowsDaysAndEntrances(t *testing.T) {
	friday := time.Date(2041, 7, 5, 20, 0, 0, 0, time.UTC)
	pass := holdfast.TicketRef{Event: 7, Order: 1, Number: 1}
	saturday := holdfast.TicketRef{Event: 7, Order: 1, Number: 2}
	camping := holdfast.TicketRef{Event: 7, Order: 1, Number: 3}
	list, err := ticket.NewList(organizer.DoorList{
		Event:     7,
		DayEnds:   []time.Time{friday.Add(8 * time.Hour), friday.Add(32 * time.Hour)},
		Entrances: []organizer.Entrance{{Name: "Gate"}, {Name: "Camp site", Tiers: []int{2}}},
		Tickets: []organizer.DoorTicket{
			{Ticket: pass.String(), Days: []int{0, 1}},
			{Ticket: saturday.String(), Tier: 1, Days: []int{1}},
			{Ticket: camping.String(), Tier: 2, AddOn: true},
		}})
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		ref   holdfast.TicketRef
		door  string
		hours time.Duration
		want  holdfast.Verdict
	}{
		{pass, "Old name", 0, holdfast.ScanUnknownDoor},
		{pass, "Gate", 0, holdfast.ScanWelcome},
		{saturday, "Gate", 0, holdfast.ScanWrongDay},
		{pass, "camp site", 1, holdfast.ScanWrongDoor},
		{camping, "Camp site", 1, holdfast.ScanWelcome},
		{pass, "Gate", 7, holdfast.ScanAlreadyIn}, // after midnight
		{pass, "Gate", 16, holdfast.ScanWelcome},
		{pass, "Gate", 17, holdfast.ScanAlreadyIn},
		{saturday, "Gate", 17, holdfast.ScanWelcome},
		{camping, "Camp site", 17, holdfast.ScanAlreadyIn}, // it has no days
	} {
		code := ticket.Ticket{TicketRef: c.ref}
		code.AddOn = c.ref == camping
		if got := list.Scan(code, ticket.Door{Name: c.door, At: friday.Add(c.hours * time.Hour)}); got != c.want {
			t.Errorf("scan %d: %s, want %s", i, got, c.want)
		}
	}
}

func TestListNamesTheRefusalOfAReplacedCodeThatLeavesOnAnotherDay(t *testing.T) {
	friday := time.Date(2041, 7, 5, 20, 0, 0, 0, time.UTC)
	old := holdfast.TicketRef{Event: 7, Order: 1, Number: 1, Check: 5, Version: 1}
	list, err := ticket.NewList(organizer.DoorList{Event: 7, DayEnds: []time.Time{friday.Add(8 * time.Hour), friday.Add(32 * time.Hour)},
		Tickets: []organizer.DoorTicket{{Ticket: old.String(), Check: 5, Version: 2, Days: []int{1}, Refusal: "cancelled"}}})
	if err != nil {
		t.Fatal(err)
	}
	if got := list.Scan(ticket.Ticket{TicketRef: old}, ticket.Door{Out: true, At: friday}); got.String() != "cancelled" {
		t.Errorf("got %s, want cancelled", got)
	}
}

func TestLongestCodeIsWithinTheLimit(t *testing.T) {
	want := ticketcode.Ticket(example)
	want.Version = math.MaxUint32
	code := signer(t, 1).Code(want)
	if got, ok := ticketcode.Parse("  " + code + "\r\n"); !ok || got.Ticket != want {
		t.Errorf("the longest code, with a scanner's spaces, is read as %+v", got.Ticket)
	}
	if _, ok := ticketcode.Parse(code + "AA"); ok {
		t.Error("a longer text is a code")
	}
}

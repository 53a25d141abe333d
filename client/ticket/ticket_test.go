package ticket_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/ticketcode"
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
	Event:   7,
	ID:      holdfast.TicketID{Order: holdfast.OrderID{1, 2, 3}, Number: 3},
	Seat:    4711,
	Version: 2,
}

// Buyers keep printed codes for months, so the code of a ticket must not change.
func TestStoredCodeIsUnchanged(t *testing.T) {
	const want = "HFTAE" // the prefix "HFT", followed by the version byte 1 in base32
	code := signer(t, 1).Code(ticketcode.Ticket(example))
	if !strings.HasPrefix(code, want) || len(code) != 160 ||
		strings.Trim(code, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") != "" {
		t.Errorf("the code is %s, %d characters", code, len(code))
	}
	if code != signer(t, 1).Code(ticketcode.Ticket(example)) {
		t.Error("the same ticket got two codes")
	}
	const pinned = "HFTAE2HKD4YA4AAAAABAIBQAAAAAAAAAAAAAAAAAAAAANTREAAAAIAAAAFNWTIR4AMLFJWJCPP7SELGSUBMD63NNSEQMI4ZOJO6KFZNVRWUJKABC2JGZRE2NLMGRAVNEWD64MFV4MJ4IDNXC6ZHYSPBEE6DWTMAI"
	if code != pinned {
		t.Errorf("the code is\n%s, want\n%s", code, pinned)
	}
}

func TestSignVerifyRoundTrip(t *testing.T) {
	s := signer(t, 1)
	d := newVerifier(t, s)
	rapid.Check(t, func(t *rapid.T) {
		want := ticket.Ticket{
			Event:   holdfast.EventID(rapid.Uint32().Draw(t, "event")),
			Seat:    holdfast.SeatIndex(rapid.Uint32().Draw(t, "seat")),
			Version: rapid.Uint32().Draw(t, "version"),
		}
		want.ID.Number = holdfast.TicketNumber(rapid.Byte().Draw(t, "number"))
		copy(want.ID.Order[:], rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "order"))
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
	code, d := s.Code(ticketcode.Ticket(example)), newVerifier(t, s)
	if _, err := newVerifier(t, signer(t, 2)).Verify(code); !errors.Is(err, ticket.ErrUnknownKey) {
		t.Errorf("a verifier with another shop's key returned %v", err)
	}
	for i := 3; i < len(code); i++ {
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
	for _, text := range []string{"", "HFT", code[:len(code)-1], code + "A", code[3:], "ZZZ" + code[3:], strings.Repeat("A", 155), "https://example.org"} {
		if _, err := d.Verify(text); !errors.Is(err, ticket.ErrNotATicket) {
			t.Errorf("%.20q gave %v", text, err)
		}
	}
}

func TestReplaceSigningKey(t *testing.T) {
	old, next := signer(t, 1), signer(t, 2)
	d, err := ticket.NewVerifier(old.Public(), next.Public())
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*ticketcode.Signer{old, next} {
		if got, err := d.Verify(s.Code(ticketcode.Ticket(example))); err != nil || got != example {
			t.Errorf("%v, %v", got, err)
		}
	}
	if _, err := ticket.NewVerifier(old.Public(), old.Public()); err == nil {
		t.Error("the same key was accepted twice")
	}
	if _, err := ticket.NewVerifier(old.Public()[:31]); err == nil {
		t.Error("an incomplete key was accepted")
	}
	if _, err := ticketcode.NewSigner([]byte("short")); err == nil {
		t.Error("a short seed was accepted")
	}
	if shown := fmt.Sprintf("%v %+v %#v %x", old, old, old, old); strings.Contains(shown, "01") {
		t.Errorf("the formatted signer contains its key: %s", shown)
	}
}

func FuzzVerify(f *testing.F) {
	s := signer(f, 1)
	d := newVerifier(f, s)
	f.Add(s.Code(ticketcode.Ticket(example)))
	f.Add("HFT")
	f.Fuzz(func(t *testing.T, code string) {
		if got, err := d.Verify(
			code,
		); err == nil &&
			s.Code(ticketcode.Ticket(got)) != strings.ToUpper(strings.TrimSpace(code)) {
			t.Errorf("%q is another valid code of %v", code, got)
		}
	})
}

package voucher

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

func signerOf(t *testing.T, seed string) *ticketcode.Signer {
	signer, err := ticketcode.NewSigner([]byte(strings.Repeat(seed, 32)))
	if err != nil {
		t.Fatal(err)
	}
	return signer
}

func orderIn(shop holdfast.EventID, code holdfast.OrderCode) *holdfast.Order {
	return &holdfast.Order{ID: holdfast.OrderID(holdfast.CommandID{15: 1}.ForEvent(shop)), Code: code}
}

// Printed vouchers must work in every later release.
func TestACodeNeverChanges(t *testing.T) {
	code := CodeOf(signerOf(t, "a"), orderIn(7, 12345), holdfast.Ticket{Number: 2, Version: 1})
	if got, want := code.Text(), "QPPN-J3H3-Q3HT-W69X"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if printed := fmt.Sprintf("%v %+v %#v", code, code, code); strings.ContainsAny(printed, "0123456789") {
		t.Errorf("printing a code reveals %s", printed)
	}
}

func TestACodeNamesItsVoucherAlone(t *testing.T) {
	seen := map[Code]bool{}
	for _, signer := range []*ticketcode.Signer{signerOf(t, "a"), signerOf(t, "b")} {
		for _, order := range []*holdfast.Order{orderIn(7, 1), orderIn(8, 1), orderIn(7, holdfast.OrderCodeMax)} {
			for _, ticket := range []holdfast.Ticket{{Number: 1}, {Number: 255}, {Number: 1, Version: 1}, {Number: 1, Version: versions - 1}} {
				code := CodeOf(signer, order, ticket)
				typed, ok := ParseCode(" " + strings.ToLower(strings.ReplaceAll(code.Text(), "-", " \u2013")) + "\n")
				orderCode, number, named := cipherOf(signer, order.ID.Event()).named(typed)
				if !ok || !named || typed != code || orderCode != order.Code || number != ticket.Number || seen[code] {
					t.Errorf("%s of %s-%d names %s-%d; seen before: %t", code.Text(), order.Code, ticket.Number, orderCode, number, seen[code])
				}
				seen[code] = true
			}
		}
	}
}

func TestWhatIsNoCode(t *testing.T) {
	for _, typed := range []string{"", "K7M3QXA", "3333-3333-3333-333", "3333-3333-3333-33333", "3333-3303-3333-3333", "3333-3Ä3-3333-3333"} {
		if _, ok := ParseCode(typed); ok {
			t.Errorf("%q is taken for a code", typed)
		}
	}
}

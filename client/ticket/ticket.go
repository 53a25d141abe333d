// Package ticket verifies the codes on tickets, for scanners at the door.
//
// A code identifies one version of one ticket, and has no personal data. It is signed, so a Verifier with the public key
// detects forgeries offline. Whether the ticket has since been refunded, transferred or used is decided by
// organizer.ScanTicket or, without a network, by a List.
package ticket

import (
	"crypto/ed25519"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// Ticket is the data encoded in a ticket's QR code.
type Ticket struct {
	holdfast.TicketRef
	AddOn bool // an add-on, such as parking: see ErrAddOn
}

// Verifier verifies codes without a network. It is safe for concurrent use.
type Verifier struct{ keys []ed25519.PublicKey }

// keysMax limits the number of public keys, current and retired, that a Verifier accepts.
const keysMax = 64

// NewVerifier returns a verifier for codes that were signed with one of these keys. It tries them in this order.
func NewVerifier(keys ...ed25519.PublicKey) (*Verifier, error) {
	invalid := func(key ed25519.PublicKey) bool { return len(key) != ed25519.PublicKeySize }
	if len(keys) == 0 || len(keys) > keysMax || slices.ContainsFunc(keys, invalid) {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "ticket keys", Field: "keys",
			Message: "give 1 to 64 keys of 32 bytes"}
	}
	return &Verifier{slices.Clone(keys)}, nil
}

// Reasons why a code is refused.
var (
	ErrNotATicket = errors.New("this is not a ticket")
	ErrForged     = errors.New("the ticket is forged, is from another shop, or has a newer key than this scanner")
	// ErrAddOn means that the code is valid but is for an add-on, such as parking. It is returned with the decoded
	// Ticket, so that a car park scanner can accept the code while a door scanner refuses it.
	ErrAddOn = errors.New("this is an add-on, not valid for entry")
)

// Verify checks a ticket code's signature and returns the ticket. It cannot know whether the order is still paid.
func (v *Verifier) Verify(code string) (Ticket, error) {
	parsed, ok := ticketcode.Parse(code)
	switch {
	case !ok:
		return Ticket{}, ErrNotATicket
	case !slices.ContainsFunc(v.keys, parsed.SignedBy):
		return Ticket{}, ErrForged
	case parsed.Ticket.AddOn:
		return Ticket(parsed.Ticket), ErrAddOn
	}
	return Ticket(parsed.Ticket), nil
}

// Package ticket verifies the codes on tickets, for scanners at the door.
//
// A code identifies one version of one ticket. It is signed, so a scanner with the public key can detect forgeries
// offline. The code cannot show whether the ticket has since been refunded; for that, a scanner has to read the order.
// When a ticket moves to another seat or is reissued to a corrected email address, its version increases. A scanner that
// has seen the new version should refuse the old one.
//
// Codes contain no personal data.
package ticket

import (
	"crypto/ed25519"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/ticketcode"
)

// Ticket is the data encoded in a ticket's QR code.
type Ticket struct {
	Event   holdfast.EventID
	ID      holdfast.TicketID
	Seat    holdfast.SeatIndex // the seat that the ticket had in this version
	Version uint32             // see holdfast.Ticket.Version
	Extra   bool               // a voucher for an extra, such as parking: see ErrVoucher
}

// Verifier verifies codes without a network. It is safe for concurrent use.
type Verifier struct {
	keys map[[ticketcode.KeyIDBytes]byte]ed25519.PublicKey
}

// keysMax limits the number of public keys, current and retired, that a Verifier accepts.
const keysMax = 64

// NewVerifier returns a verifier for codes that were signed with one of these keys.
func NewVerifier(keys ...ed25519.PublicKey) (*Verifier, error) {
	v := &Verifier{keys: map[[ticketcode.KeyIDBytes]byte]ed25519.PublicKey{}}
	for _, key := range keys {
		if len(key) != ed25519.PublicKeySize || len(v.keys) == keysMax || v.keys[ticketcode.KeyID(key)] != nil {
			return nil, &holdfast.Error{
				Kind:    holdfast.Invalid,
				Op:      "ticket keys",
				Field:   "keys",
				Message: "a key is invalid, duplicate, or exceeds the limit",
			}
		}
		v.keys[ticketcode.KeyID(key)] = key
	}
	return v, nil
}

// Reasons why a code is refused.
var (
	ErrNotATicket = errors.New("this is not a ticket")
	ErrUnknownKey = errors.New("the ticket is from another shop, or was signed with a newer key than this scanner has")
	ErrForged     = errors.New("the ticket is forged")
	// ErrVoucher means that the code is valid but is for an add-on, such as parking. It is returned with the decoded
	// Ticket, so that a car park scanner can accept the code while a door scanner refuses it.
	ErrVoucher = errors.New("this is a voucher for an extra, and no ticket")
)

// Verify checks a ticket code's signature and returns the ticket. It cannot know whether the order is still paid.
func (v *Verifier) Verify(code string) (Ticket, error) {
	parsed, ok := ticketcode.Parse(code)
	if !ok {
		return Ticket{}, ErrNotATicket
	}
	switch key, known := v.keys[parsed.Key]; {
	case !known:
		return Ticket{}, ErrUnknownKey
	case !parsed.SignedBy(key):
		return Ticket{}, ErrForged
	case parsed.Ticket.Extra:
		return Ticket(parsed.Ticket), ErrVoucher
	}
	return Ticket(parsed.Ticket), nil
}

// Package ticket creates and verifies the codes on tickets.
//
// A code identifies one seat of one order. It is signed, so a scanner with the public key can detect forgeries offline.
// The code cannot show whether the order has since been refunded; for that, a scanner has to ask the API. The shop
// displays only the codes of valid tickets (see ordersummary.Summary.TicketsValid). When a ticket is reissued, for
// example to a corrected email address, its version increases. A scanner that has seen the new version refuses the
// old one.
//
// Codes contain no personal data.
package ticket

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
)

// Ticket is the data encoded in a ticket's QR code.
type Ticket struct {
	Event   holdfast.EventID
	Order   holdfast.OrderID
	Seat    holdfast.SeatIndex
	Version uint16 // 0 at first; increases when the ticket is reissued
	Extra   bool   // a voucher for an extra, such as parking: see ErrVoucher
}

// A ticket code is "HFT" followed by the base32 encoding of a body and its Ed25519 signature. The body is:
//
//	format uint8 | key id [4] | event uint32 | order [16] | seat uint32 | ticket version uint16
//
// Integers are little-endian. The format byte determines the signature algorithm, so that a forger cannot choose
// another. Base32 has only capital letters and digits, which QR codes encode compactly and which are easy to read out.
const (
	codePrefix   = "HFT"
	formatTicket = 1
	// signingDomain is prepended to the signed data. Changing it would invalidate all tickets.
	signingDomain = "holdfast ticket v1\x00"

	// formatVoucher is the first byte in the code of an extra, such as parking. The rest is laid out like a ticket,
	// but this byte keeps older scanners from accepting the code as one.
	formatVoucher = 2

	keyIDBytes = 4
	bodyBytes  = 1 + keyIDBytes + 4 + 16 + 4 + 2
	codeBytes  = bodyBytes + ed25519.SignatureSize
)

var encoding = base32.StdEncoding.WithPadding(base32.NoPadding)

// Signer signs tickets. It is safe for concurrent use.
type Signer struct {
	key ed25519.PrivateKey
	id  [keyIDBytes]byte
}

// KeyID returns the short id by which a ticket code names the key that signed it.
func KeyID(public ed25519.PublicKey) (id [keyIDBytes]byte) {
	sum := sha256.Sum256(public)
	copy(id[:], sum[:])
	return id
}

// NewSigner returns a signer whose Ed25519 key is derived from the given 32-byte seed.
func NewSigner(seed []byte) (*Signer, error) {
	if len(seed) != ed25519.SeedSize {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "ticket key", Field: "seed", Message: fmt.Sprintf("the seed must have %d bytes", ed25519.SeedSize)}
	}
	s := &Signer{key: ed25519.NewKeyFromSeed(seed)}
	s.id = KeyID(s.Public())
	return s, nil
}

// Public returns the key that scanners need.
func (s *Signer) Public() ed25519.PublicKey { return s.key.Public().(ed25519.PublicKey) }

// Format implements fmt.Formatter, so that printing a Signer never reveals its private key.
func (s *Signer) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("(ticket signer)")) }

// Code returns the code of a ticket. The same ticket always has the same code.
func (s *Signer) Code(t Ticket) string {
	b := append(make([]byte, 0, codeBytes), formatTicket)
	if t.Extra {
		b[0] = formatVoucher
	}
	b = append(b, s.id[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(t.Event))
	b = append(b, t.Order[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(t.Seat))
	b = binary.LittleEndian.AppendUint16(b, t.Version)
	b = append(b, ed25519.Sign(s.key, append([]byte(signingDomain), b...))...)
	return codePrefix + encoding.EncodeToString(b)
}

// SeatCode is a seat together with the signed code that is printed on its ticket.
type SeatCode struct {
	Ticket
	Label string
	Code  string
}

// ErrOrderNotValid is returned by Codes for an order whose tickets are not currently valid.
var ErrOrderNotValid = errors.New("the order is not paid or is disputed, so its tickets are not valid")

// Codes returns the codes of an order's seats that were not refunded, or ErrOrderNotValid.
func (s *Signer) Codes(o ordersummary.Summary) ([]SeatCode, error) {
	if !o.TicketsValid() {
		return nil, ErrOrderNotValid
	}
	var all []SeatCode
	for _, seat := range o.Seats {
		if seat.Live {
			t := Ticket{Event: o.Event, Extra: seat.Extra, Order: o.Order, Seat: seat.Unit, Version: o.TicketVersion}
			all = append(all, SeatCode{Ticket: t, Label: seat.Label, Code: s.Code(t)})
		}
	}
	return all, nil
}

// Verifier verifies codes without a network. It is safe for concurrent use.
type Verifier struct {
	keys map[[keyIDBytes]byte]ed25519.PublicKey
}

// keysMax limits the number of public keys, current and retired, that a Verifier accepts.
const keysMax = 64

// NewVerifier returns a verifier for codes that were signed with one of these keys.
func NewVerifier(keys ...ed25519.PublicKey) (*Verifier, error) {
	v := &Verifier{keys: map[[keyIDBytes]byte]ed25519.PublicKey{}}
	for _, key := range keys {
		if len(key) != ed25519.PublicKeySize || len(v.keys) == keysMax || v.keys[KeyID(key)] != nil {
			return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "ticket keys", Field: "keys", Message: "a key is invalid, duplicate, or exceeds the limit"}
		}
		v.keys[KeyID(key)] = key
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
	b, err := decode(code)
	if err != nil {
		return Ticket{}, err
	}
	key, ok := v.keys[[keyIDBytes]byte(b[1:])]
	if !ok {
		return Ticket{}, ErrUnknownKey
	}
	body, signature := b[:bodyBytes], b[bodyBytes:]
	if !ed25519.Verify(key, append([]byte(signingDomain), body...), signature) {
		return Ticket{}, ErrForged
	}
	at := 1 + keyIDBytes
	if b[0] == formatVoucher {
		err = ErrVoucher
	}
	return Ticket{Extra: err != nil, Event: holdfast.EventID(binary.LittleEndian.Uint32(body[at:])), Order: holdfast.OrderID(body[at+4:]),
		Seat: holdfast.SeatIndex(binary.LittleEndian.Uint32(body[at+20:])), Version: binary.LittleEndian.Uint16(body[at+24:])}, err
}

func decode(code string) ([]byte, error) {
	rest, ok := strings.CutPrefix(strings.ToUpper(strings.TrimSpace(code)), codePrefix)
	if !ok || len(rest) != encoding.EncodedLen(codeBytes) {
		return nil, ErrNotATicket
	}
	b, err := encoding.DecodeString(rest)
	// Encode b again and compare the result with the input. This rejects non-canonical base32, so that each ticket has
	// exactly one valid code.
	if err != nil || len(b) != codeBytes || b[0] != formatTicket && b[0] != formatVoucher || encoding.EncodeToString(b) != rest {
		return nil, ErrNotATicket
	}
	return b, nil
}

// OrderOf extracts the order id from a ticket code, to look up the order. It does not verify the signature.
func OrderOf(code string) (holdfast.OrderID, error) {
	b, err := decode(code)
	if err != nil {
		return holdfast.OrderID{}, err
	}
	return holdfast.OrderID(b[1+keyIDBytes+4:]), nil
}

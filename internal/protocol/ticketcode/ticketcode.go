// Package ticketcode is the format of the signed codes on tickets. Scanners use package client/ticket.
package ticketcode

import (
	"crypto/ed25519"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// Ticket is the data encoded in a ticket's QR code.
type Ticket struct {
	holdfast.TicketRef
	AddOn bool // an add-on, such as parking
}

// A ticket code is "HF" followed by the base32 encoding of a body and its Ed25519 signature. The body is:
//
//	event uint24 | order code uint32 | check uint16 | 128 if it is an add-on + ticket number uint8 | version uvarint
//
// Integers are big-endian. Below version 128 a code has 122 characters, which is all that a QR code of version 5 (37
// modules a side) holds at level M. The signature takes 103 of them. Base32 has only capital letters and digits, which
// QR codes encode compactly and hand scanners type without a dead key. The code does not name its key, because a verifier
// has few and can try each. Another format needs another prefix. The scanner page has a copy of Parse in JavaScript.
//
// The body has seven bits for the number, and no room for another. So the code of a number from 128 has the prefix "HG", and
// a signing domain of its own, which keeps the holder of ticket 1 from making ticket 129.
const (
	addOnBit      = 0x80
	fixedBytes    = 3 + 4 + 2 + 1
	codeLengthMax = 130
)

// A numberRange has the ticket numbers from first to first+127.
type numberRange struct {
	first  holdfast.TicketNumber
	prefix string
	// signingDomain is prepended to the signed data. Changing it would invalidate all tickets.
	signingDomain string
}

var (
	lowNumbers  = numberRange{0, "HF", "holdfast ticket v2\x00"}
	highNumbers = numberRange{128, "HG", "holdfast ticket v2+128\x00"}
)

func (t Ticket) numberRange() numberRange {
	if t.Number >= highNumbers.first {
		return highNumbers
	}
	return lowNumbers
}

var encoding = base32.StdEncoding.WithPadding(base32.NoPadding)

// Signer signs tickets. It is safe for concurrent use.
type Signer struct{ key ed25519.PrivateKey }

// NewSigner returns a signer whose Ed25519 key is derived from the given 32-byte seed.
func NewSigner(seed []byte) (*Signer, error) {
	if len(seed) != ed25519.SeedSize {
		return nil, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "ticket key",
			Field:   "seed",
			Message: fmt.Sprintf("the seed must have %d bytes", ed25519.SeedSize),
		}
	}
	return &Signer{ed25519.NewKeyFromSeed(seed)}, nil
}

// Public returns the key that scanners need.
func (s *Signer) Public() ed25519.PublicKey { return s.key.Public().(ed25519.PublicKey) }

// VoucherKey returns the key of the codes in a voucher shop: see package voucher.
func (s *Signer) VoucherKey(shop holdfast.EventID) []byte {
	key := hashdomain.VoucherKey.MAC(s.key.Seed(), binary.BigEndian.AppendUint32(nil, uint32(shop)))
	return key[:]
}

// Format implements fmt.Formatter, so that printing a Signer never reveals its private key.
func (s *Signer) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("(ticket signer)")) }

// Code returns the code of a ticket. The same ticket always has the same code.
func (s *Signer) Code(t Ticket) string {
	return t.code(ed25519.Sign(s.key, t.signedData()))
}

func (t Ticket) signedData() []byte {
	return append([]byte(t.numberRange().signingDomain), t.body()...)
}

func (t Ticket) body() []byte {
	b := binary.BigEndian.AppendUint32([]byte{byte(t.Event >> 16), byte(t.Event >> 8), byte(t.Event)}, uint32(t.Order))
	b = append(binary.BigEndian.AppendUint16(b, t.Check), byte(t.Number-t.numberRange().first))
	if t.AddOn {
		b[len(b)-1] |= addOnBit
	}
	return binary.AppendUvarint(b, uint64(t.Version))
}

func (t Ticket) code(signature []byte) string {
	return t.numberRange().prefix + encoding.EncodeToString(append(t.body(), signature...))
}

// Parsed is a well-formed code whose signature has not been checked.
type Parsed struct {
	Ticket    Ticket
	signature []byte
}

// Parse decodes a code, ignoring case and surrounding spaces. It returns false if the text is no ticket code.
func Parse(code string) (Parsed, bool) {
	if code = strings.TrimSpace(code); len(code) > codeLengthMax {
		return Parsed{}, false
	}
	code = strings.ToUpper(code)
	numbers := lowNumbers
	if strings.HasPrefix(code, highNumbers.prefix) {
		numbers = highNumbers
	}
	b, err := encoding.DecodeString(strings.TrimPrefix(code, numbers.prefix))
	if err != nil || len(b) <= fixedBytes+ed25519.SignatureSize {
		return Parsed{}, false
	}
	version, _ := binary.Uvarint(b[fixedBytes:])
	t := Ticket{AddOn: b[9]&addOnBit != 0, TicketRef: holdfast.TicketRef{
		Event:   holdfast.EventID(binary.BigEndian.Uint32(b) >> 8),
		Order:   holdfast.OrderCode(binary.BigEndian.Uint32(b[3:])),
		Check:   binary.BigEndian.Uint16(b[7:]),
		Number:  numbers.first + holdfast.TicketNumber(b[9]&^addOnBit),
		Version: uint32(version),
	}}
	// Encoding it again rejects every other spelling, so that each ticket has exactly one valid code.
	p := Parsed{t, b[len(b)-ed25519.SignatureSize:]}
	if t.IsManual() || t.code(p.signature) != code {
		return Parsed{}, false
	}
	return p, true
}

// SignedBy reports whether the code has a valid signature by this key.
func (p *Parsed) SignedBy(key ed25519.PublicKey) bool {
	return ed25519.Verify(key, p.Ticket.signedData(), p.signature)
}

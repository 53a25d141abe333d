// Package ticketcode is the format of the signed codes on tickets. Scanners use package client/ticket.
package ticketcode

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Ticket is the data encoded in a ticket's QR code.
type Ticket struct {
	Event   holdfast.EventID
	ID      holdfast.TicketID
	Seat    holdfast.SeatIndex // the seat that the ticket had in this version
	Version uint32             // see holdfast.Ticket.Version
	Extra   bool               // a voucher for an extra, such as parking
}

// A ticket code is "HFT" followed by the base32 encoding of a body and its Ed25519 signature. The body is:
//
//	format uint8 | key id [4] | event uint32 | order [16] | ticket number uint8 | seat uint32 | version uint32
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

	KeyIDBytes = 4
	bodyBytes  = 1 + KeyIDBytes + 4 + 16 + 1 + 4 + 4
	codeBytes  = bodyBytes + ed25519.SignatureSize
)

var encoding = base32.StdEncoding.WithPadding(base32.NoPadding)

// Signer signs tickets. It is safe for concurrent use.
type Signer struct {
	key ed25519.PrivateKey
	id  [KeyIDBytes]byte
}

// KeyID returns the short id by which a ticket code names the key that signed it.
func KeyID(public ed25519.PublicKey) (id [KeyIDBytes]byte) {
	sum := sha256.Sum256(public)
	copy(id[:], sum[:])
	return id
}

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
	b = append(append(b, t.ID.Order[:]...), byte(t.ID.Number))
	b = binary.LittleEndian.AppendUint32(b, uint32(t.Seat))
	b = binary.LittleEndian.AppendUint32(b, t.Version)
	b = append(b, ed25519.Sign(s.key, append([]byte(signingDomain), b...))...)
	return codePrefix + encoding.EncodeToString(b)
}

// Parsed is a well-formed code whose signature has not been checked.
type Parsed struct {
	Ticket Ticket
	Key    [KeyIDBytes]byte // the KeyID of the key that the code claims to be signed with
	raw    []byte
}

// Parse decodes a code, ignoring case and surrounding spaces. It returns false if the text is no ticket code.
func Parse(code string) (Parsed, bool) {
	rest, ok := strings.CutPrefix(strings.ToUpper(strings.TrimSpace(code)), codePrefix)
	if !ok || len(rest) != encoding.EncodedLen(codeBytes) {
		return Parsed{}, false
	}
	b, err := encoding.DecodeString(rest)
	// Encode b again and compare the result with the input. This rejects non-canonical base32, so that each ticket has
	// exactly one valid code.
	if err != nil || len(b) != codeBytes || b[0] != formatTicket && b[0] != formatVoucher ||
		encoding.EncodeToString(b) != rest {
		return Parsed{}, false
	}
	fields := b[1+KeyIDBytes:]
	return Parsed{Key: [KeyIDBytes]byte(b[1:]), raw: b, Ticket: Ticket{
		Event:   holdfast.EventID(binary.LittleEndian.Uint32(fields)),
		ID:      holdfast.TicketID{Order: holdfast.OrderID(fields[4:]), Number: holdfast.TicketNumber(fields[20])},
		Seat:    holdfast.SeatIndex(binary.LittleEndian.Uint32(fields[21:])),
		Version: binary.LittleEndian.Uint32(fields[25:]),
		Extra:   b[0] == formatVoucher,
	}}, true
}

// SignedBy reports whether the code has a valid signature by this key.
func (p *Parsed) SignedBy(key ed25519.PublicKey) bool {
	return ed25519.Verify(key, append([]byte(signingDomain), p.raw[:bodyBytes]...), p.raw[bodyBytes:])
}

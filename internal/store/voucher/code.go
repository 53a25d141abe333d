// Package voucher finds an organization's voucher shop, and converts between vouchers and their codes.
//
// No code is stored. A code is the encryption of what names its voucher: the order's code, the ticket's number, and the
// ticket's version. So a frontend can show a code again, and raising the version replaces it. Without the key, the codes
// are as hard to guess as random ones: an attempt succeeds with a chance of the number of vouchers in 2^71.
package voucher

import (
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// Code is the secret that spends a voucher. Printing or logging it reveals nothing: use Text.
type Code struct{ left, right uint64 } // each is below halfSize

const (
	codeLength  = 16
	groupLength = 4
	base        = uint64(len(holdfast.CodeAlphabet))
	halfSize    = base * base * base * base * base * base * base * base

	// rounds is that of FF1 (NIST SP 800-38G), which is a Feistel network of the same shape.
	rounds = 10
)

// The right half of a plaintext has the ticket's number and version, and as much of OrderID.Check as there is room for. That
// tells apart two orders that have had the same order code, before and after a restore.
const (
	numbers  = 1 << 8
	versions = holdfast.VoucherVersionsMax
	checks   = halfSize / numbers / versions
)

// ParseCode reads what a person has typed. It ignores case, and spaces and dashes of any kind. ok is false if the text cannot be a code.
func ParseCode(typed string) (_ Code, ok bool) {
	text := holdfast.PlainCode(typed)
	if len(text) != codeLength || strings.Trim(text, holdfast.CodeAlphabet) != "" {
		return Code{}, false
	}
	return Code{parseHalf(text[:codeLength/2]), parseHalf(text[codeLength/2:])}, true
}

func parseHalf(text string) (n uint64) {
	for _, r := range text {
		n = n*base + uint64(strings.IndexRune(holdfast.CodeAlphabet, r))
	}
	return n
}

// Text returns the code as its holder reads it, such as K7M3-QXA4-9CDE-FHJW.
func (c Code) Text() string {
	text := formatHalf(c.left) + formatHalf(c.right)
	var groups []string
	for ; text != ""; text = text[groupLength:] {
		groups = append(groups, text[:groupLength])
	}
	return strings.Join(groups, "-")
}

func formatHalf(n uint64) string {
	var text [codeLength / 2]byte
	for i := len(text) - 1; i >= 0; i-- {
		text[i] = holdfast.CodeAlphabet[n%base]
		n /= base
	}
	return string(text[:])
}

// Format implements fmt.Formatter. It prints a placeholder instead of the code.
func (Code) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, "(voucher code)") }

func (c Code) equals(other Code) bool {
	return subtle.ConstantTimeCompare([]byte(c.Text()), []byte(other.Text())) == 1
}

// CodeOf returns the code of a voucher, which is a ticket of an order in a voucher shop. Like the code of a ticket, it comes from the
// oldest of the frontends' secrets, so it stays the same when another is added.
func CodeOf(signer *ticketcode.Signer, order *holdfast.Order, t holdfast.Ticket) Code {
	rest := (uint64(order.ID.Check())%checks*versions+uint64(t.Version)%versions)*numbers + uint64(t.Number)
	return cipherOf(signer, order.ID.Event()).encrypt(Code{uint64(order.Code), rest})
}

// A cipher is a permutation of all codes. Each voucher shop has its own.
type cipher struct{ key []byte }

func cipherOf(signer *ticketcode.Signer, shop holdfast.EventID) cipher {
	return cipher{signer.VoucherKey(shop)}
}

func (x cipher) encrypt(c Code) Code {
	for round := range byte(rounds) {
		c = Code{c.right, (c.left + x.mask(round, c.right)) % halfSize}
	}
	return c
}

func (x cipher) decrypt(c Code) Code {
	for round := byte(rounds); round > 0; round-- {
		c = Code{(c.right + halfSize - x.mask(round-1, c.left)) % halfSize, c.left}
	}
	return c
}

func (x cipher) mask(round byte, half uint64) uint64 {
	sum := hashdomain.VoucherCode.MAC(x.key, binary.BigEndian.AppendUint64([]byte{round}, half))
	return binary.BigEndian.Uint64(sum[:]) % halfSize
}

// named returns the order and the ticket that a code claims to be for. ok is false if it names no order.
func (x cipher) named(c Code) (_ holdfast.OrderCode, _ holdfast.TicketNumber, ok bool) {
	plain := x.decrypt(c)
	return holdfast.OrderCode(plain.left), holdfast.TicketNumber(plain.right % numbers), plain.left >= 1 && plain.left <= holdfast.OrderCodeMax
}

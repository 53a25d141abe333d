// Package command defines the commands that change a shard, their results, and the log entries that carry them, each
// with its binary encoding. The client encodes commands, the node copies them into log entries unchanged, and the state
// machines decode them.
//
// Start with this file, which has the commands on seats, and with kind.go, which lists all commands.
//
// Integers are little-endian. The format is canonical: each value has exactly one encoding. Decoders check every length
// against its limit before they allocate memory.
//
// An encoded command is
//
//	length uint16 | kind uint8 | id [16] | event uint32 | body
//
// where length counts the bytes that follow it. If the highest bit of kind is set, a 16-byte idempotency key follows
// the event. Some commands, such as PutEvent and PutPicture, can exceed 64 KiB (see Kind.MayBeLong). Their length field
// is 0xFFFF, followed by the true length as uint32.
package command

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Header is the common part of all commands.
type Header struct {
	Kind  Kind
	ID    holdfast.CommandID
	Event holdfast.EventID // 0 for commands without an event
	// IdempotencyKey, if not zero, identifies a request across retries: a retry gets the original outcome even if its
	// ID differs. Only buyers' commands can have one; see Kind.CanHaveKey and Kind.IsPreparatory.
	IdempotencyKey holdfast.IdempotencyKey
}

// NewIdempotencyKey hashes the caller's idempotency key (text) together with the request's kind, buyer and hold into a
// fixed-size key. Requests that differ in any of these get different keys. If text is empty, it returns the zero key.
//
// Never change this computation: a request that is repeated after an upgrade must have the same key.
func NewIdempotencyKey(text string, kind Kind, buyer holdfast.BuyerID, hold holdfast.HoldID) (key holdfast.IdempotencyKey) {
	if text == "" {
		return key
	}
	h := sha256.New()
	h.Write([]byte{byte(kind)})
	h.Write(buyer[:])
	h.Write(hold[:])
	h.Write([]byte(text))
	copy(key[:], buyer[:8])
	copy(key[8:], h.Sum(nil))
	return key
}

// Head returns the header. Every command struct embeds Header, and so gets this method of the Command interface.
func (h *Header) Head() *Header { return h }

// Command is a pointer to one of the command structs.
type Command interface {
	Head() *Header
	// Append appends the encoded command.
	Append(b []byte) []byte
}

// SelectionKind says how a SeatSelection chooses its seats.
type SelectionKind uint8

// The ways to select seats.
const (
	SelectSeats   SelectionKind = 1 // exactly the seats listed in Seats
	SelectBest    SelectionKind = 2 // the best Count free seats of a section or tier
	SelectGeneral SelectionKind = 3 // any Count places of a general-admission section
	// SelectWheelchair takes one wheelchair space and Count-1 companion seats beside it. The command must name the
	// allocation of the accessible seats.
	SelectWheelchair SelectionKind = 4
	// SelectExtra sets the hold's quantity of an extra, such as parking, to Count, which may be 0. A hold cannot
	// consist of extras alone.
	SelectExtra SelectionKind = 5
)

// SeatSelection is one item of a request for seats, such as a list of specific seats or a number of best available
// seats.
type SeatSelection struct {
	Kind SelectionKind
	// Seats lists 1 to UnitsPerHoldMax seats. Only SelectSeats uses it.
	Seats []holdfast.SeatIndex
	// Section is the section to choose from. SelectBest and SelectWheelchair also accept AnySection.
	Section holdfast.SectionIndex
	// Tier restricts SelectBest and SelectWheelchair to one price tier, unless it is AnyTier.
	Tier holdfast.TierIndex
	// Count is the number of units to choose, at most UnitsPerHoldMax. SelectSeats does not need it.
	Count uint8
	// Adjacent makes SelectBest choose only seats that are side by side in one row.
	Adjacent bool
}

// SelectionsMax is the maximum number of SeatSelections in one Hold command.
const SelectionsMax = 8

// Hold reserves all selected seats for the buyer, or none. The hold's id is the command's id.
type Hold struct {
	Header
	Buyer      holdfast.BuyerID
	Allocation holdfast.AllocationIndex // where to take seats from; Public means the seats on general sale
	Selections []SeatSelection
	Code       holdfast.AccessCode // for a presale: access code or invited address; zero means none
}

// Swap atomically replaces a hold's seats with the selected ones, which may overlap with the current seats. The
// deadline does not change. Extras such as parking stay in the hold unless a selection changes them. If only extras are
// selected, the seats stay as they are.
type Swap struct {
	Header
	Buyer      holdfast.BuyerID
	Hold       holdfast.HoldID
	Allocation holdfast.AllocationIndex
	Selections []SeatSelection
	Code       holdfast.AccessCode // new access code for the hold; zero keeps the current one
}

// Extend postpones the deadline of an open hold by the event's extension time. A hold can be extended only once.
type Extend struct {
	Header
	Buyer holdfast.BuyerID
	Hold  holdfast.HoldID
}

// Release gives up an open hold and frees its seats.
type Release struct {
	Header
	Buyer holdfast.BuyerID
	Hold  holdfast.HoldID
	// CoolDown makes the buyer wait before the next hold: the longer the hold has lasted, the longer the wait. This
	// keeps a buyer from blocking seats by holding and releasing them over and over.
	CoolDown bool
}

// BeginPayment starts a payment attempt. It locks in the amount before the payment is created at the provider. The
// first attempt moves the hold's deadline to the end of the event's pay window. Attempts count from 1; a new one voids
// the previous one.
type BeginPayment struct {
	Header
	Buyer   holdfast.BuyerID
	Hold    holdfast.HoldID
	Attempt holdfast.Attempt
	Amount  holdfast.Money // must equal the hold's price, including any fees, tax and discount

	// The following fields apply only to events that have PaymentRules.
	Capture  holdfast.CaptureMethod // 0 means CaptureManual
	Promo    holdfast.PromoCode
	MailHash holdfast.MailHash // identifies the mail address for the receipt
}

// CancelPayment ends the hold's payment attempt, so that the buyer can change or release the seats. The attempt is
// voided at the provider, and money that still arrives is refunded. The hold's deadline does not change; a hold whose
// deadline has passed expires at once. Without a payment attempt the command does nothing.
type CancelPayment struct {
	Header
	Buyer holdfast.BuyerID
	Hold  holdfast.HoldID
}

// SaleKind says how an order is paid.
type SaleKind uint8

// The ways in which an order can be paid.
const (
	SoldByPayment     SaleKind = 1 // paid through an attempt started by BeginPayment
	SoldWithoutCharge SaleKind = 2 // the total is 0: no payment
	SoldByInvoice     SaleKind = 3 // paid outside the system, at the box office or by invoice
)

// Sell turns a hold into an order. Repeating the same sale returns OK, even with another command id.
//
// For an online payment, a BeginPayment with the same Attempt and Amount must come first, and Payment must not belong
// to another order. For free and invoiced sales, Attempt is 0 and the hold must be open.
type Sell struct {
	Header
	Hold     holdfast.HoldID
	SaleKind SaleKind
	Attempt  holdfast.Attempt
	Amount   holdfast.Money
	Payment  string // the provider's payment id, or an optional invoice reference

	// Mode (test or live) and Account identify the provider account that received the payment. They are required for a
	// paid sale if the event has payment rules.
	Mode    holdfast.PaymentMode
	Account string
	// CaptureBeforeMs is when the authorisation ends, on the provider's clock in Unix milliseconds; 0 means not known.
	CaptureBeforeMs int64

	// Promo and MailHash are used only for free and invoiced sales. For an online payment, the shard uses the values
	// that the earlier BeginPayment command gave it.
	Promo    holdfast.PromoCode
	MailHash holdfast.MailHash // identifies the mail address for the receipt
}

// PutEvent creates an event or replaces its spec. To detect concurrent changes, ExpectedVersion must be the version of
// the current spec, or 0 for a new event.
type PutEvent struct {
	Header
	ExpectedVersion uint32
	Spec            eventspec.Spec
}

// CorrectEvent replaces an event's spec, and allows changes that PutEvent refuses. The payment account may change until
// the first payment. Seats that are neither held nor sold may get new labels and tiers. In a draft with no holds,
// orders or queue, everything but the name may change. Access codes and blocked seats are carried over, even if the
// seats are renumbered.
type CorrectEvent struct {
	Header
	ExpectedVersion uint32 // must be the version of the event's current spec
	Spec            eventspec.Spec
	// RefuseIfTaken makes the command fail with SeatTaken if it would move a held or sold seat to another allocation
	// (the public seats, or a reserved group).
	RefuseIfTaken bool
}

// SetSale opens, pauses or closes the event's sale.
type SetSale struct {
	Header
	State holdfast.SaleState // SaleOpen, SalePaused or SaleClosed
}

// Block takes free seats off sale or, with Unblock, puts blocked seats back on sale. It changes all of them or none.
type Block struct {
	Header
	Unblock bool
	Seats   []holdfast.SeatIndex // 1 to UnitsPerBlockMax seats
}

// HashState makes every replica hash its state at the same log entry, so that the replicas can be compared.
type HashState struct{ Header }

// AssignEvent asks the cluster to give a new event an id and a shard. Repeating it with the same spec returns the same
// result. If Spec.Status is StatusDeleted, the command frees the name of the event Header.Event instead.
type AssignEvent struct {
	Header
	Spec eventspec.Spec
}

const (
	headerBytes = 1 + 16 + 4 // kind, id, event
	keyBytes    = len(holdfast.IdempotencyKey{})
	// keyFlag is a bit in the encoded kind byte. If it is set, an idempotency key follows the header.
	keyFlag = 0x80
)

// bodyOffset returns the offset of an encoded command's body, which follows the header and any idempotency key.
func bodyOffset(cmd []byte) int {
	if cmd[0]&keyFlag != 0 {
		return headerBytes + keyBytes
	}
	return headerBytes
}

// longLengthMarker in a command's length field means that the true length follows as uint32.
const longLengthMarker = 0xFFFF

// Split cuts the first encoded command off b, and returns it without its length prefix. It fails if the command is
// truncated, or is longer than its kind allows.
func Split(b []byte) (cmd, rest []byte, err error) {
	if len(b) < 2 {
		return nil, nil, malformed("length", "%d bytes left, need 2", len(b))
	}
	n, b := int(binary.LittleEndian.Uint16(b)), b[2:]
	long := n == longLengthMarker
	if long {
		if len(b) < 4 {
			return nil, nil, malformed("length", "the long length is incomplete")
		}
		n, b = int(binary.LittleEndian.Uint32(b)), b[4:]
	}
	if n < headerBytes || n > len(b) || n < bodyOffset(b) {
		return nil, nil, malformed("length", "%d bytes, have %d", n, len(b))
	}
	kind := KindOf(b)
	if n > kind.bytesMax() || long != kind.MayBeLong() {
		return nil, nil, malformed("length", "a %s of %d bytes", kind, n)
	}
	if HasKey(b) && !kind.CanHaveKey() && !kind.IsPreparatory() {
		return nil, nil, malformed("idempotency key", "a %s cannot have one", kind)
	}
	return b[:n:n], b[n:], nil
}

// begin starts encoding a command of kind k: it sets h.Kind, and appends a length placeholder and the header to b. It
// returns b and the placeholder's offset, where finishCommand later writes the length.
func (h *Header) begin(b []byte, k Kind) ([]byte, int) {
	h.Kind = k
	at := len(b)
	if k.MayBeLong() {
		b = binary.LittleEndian.AppendUint16(b, longLengthMarker)
		b = append(b, 0, 0, 0, 0)
	} else {
		b = append(b, 0, 0)
	}
	kind := byte(k)
	if h.IdempotencyKey != (holdfast.IdempotencyKey{}) {
		kind |= keyFlag
	}
	b = append(b, kind)
	b = append(b, h.ID[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(h.Event))
	if kind&keyFlag != 0 {
		b = append(b, h.IdempotencyKey[:]...)
	}
	return b, at
}

// finishCommand writes the length of an encoded command into the placeholder at b[at:].
func finishCommand(b []byte, at int) []byte {
	if binary.LittleEndian.Uint16(b[at:]) == longLengthMarker {
		binary.LittleEndian.PutUint32(b[at+2:], uint32(len(b)-at-6))
	} else {
		binary.LittleEndian.PutUint16(b[at:], uint16(len(b)-at-2))
	}
	return b
}

// malformed builds the error that this package's decoders return for invalid input.
func malformed(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "decode", Field: field, Message: fmt.Sprintf(format, args...)}
}

// KindOf returns the kind of an encoded command. cmd must not include the length prefix.
func KindOf(cmd []byte) Kind { return Kind(cmd[0] &^ keyFlag) }

// IDOf returns the id of an encoded command. cmd must be a single command, as Split returns it.
func IDOf(cmd []byte) holdfast.CommandID { return holdfast.CommandID(cmd[1:17]) }

// SetID replaces the id in an encoded command. cmd must not include the length prefix.
func SetID(cmd []byte, id holdfast.CommandID) { copy(cmd[1:17], id[:]) }

// EventOf returns the event id of an encoded command. cmd must not include the length prefix.
func EventOf(cmd []byte) holdfast.EventID {
	return holdfast.EventID(binary.LittleEndian.Uint32(cmd[17:]))
}

// HasKey reports whether an encoded command has an idempotency key. cmd must not include the length prefix.
func HasKey(cmd []byte) bool { return cmd[0]&keyFlag != 0 }

// KeyOf returns the idempotency key of a command for which HasKey is true.
func KeyOf(cmd []byte) holdfast.IdempotencyKey { return holdfast.IdempotencyKey(cmd[headerBytes:]) }

// RequestFingerprint returns a hash of an encoded command that leaves out the command's id and event. It is for
// comparing commands that have the same idempotency key but different ids. Visitors choose both the key and the
// contents, so the hash is cryptographic: the first half of a SHA-256.
func RequestFingerprint(cmd []byte) [16]byte {
	// A retried JoinWaitlist command contains a new id for a future seat offer and a newly encrypted email address.
	// Leave both out of the hash, so that the retry compares as equal to the original.
	if KindOf(cmd) == KindJoinWaitlist {
		if c, err := new(Decoder).JoinWaitlist(cmd); err == nil && c.Person != nil {
			cmd = cmd[:len(cmd)-len(c.Offer)-2-len(c.Person)]
		}
	}
	contents := append(append(make([]byte, 0, 512), cmd[0]), cmd[headerBytes:]...) // on the stack, for a claim
	sum := sha256.Sum256(contents)
	return [16]byte(sum[:])
}

// HoldOf, SaleKindOf and BuyerAndFirstSeatOf read a field of an encoded command without decoding or validating it. If
// the command has no such field, the result is zero.

// HoldOf returns the id of the hold that an encoded command refers to. A command that creates a hold gives the hold its
// own id.
func HoldOf(cmd []byte) holdfast.HoldID {
	at := bodyOffset(cmd)
	switch KindOf(cmd) {
	case KindHold:
		at = 1 // the command's id follows the kind byte
	case KindSwap, KindExtend, KindRelease, KindBeginPayment, KindCancelPayment, KindSetPriceTypes:
		at += 16 // skip the buyer id
	case KindSell, KindAttachPayment, KindFailPayment, KindReportUnmatchedPayment, KindRefund, KindPutPerson, KindErasePerson:
		// In these commands, the hold id is the first field after the header.
	default:
		return holdfast.HoldID{}
	}
	if len(cmd) < at+16 {
		return holdfast.HoldID{}
	}
	return holdfast.HoldID(cmd[at:])
}

// SaleKindOf returns how the order in an encoded Sell command is paid.
func SaleKindOf(cmd []byte) SaleKind {
	if KindOf(cmd) == KindSell && len(cmd) > bodyOffset(cmd)+16 { // the sale kind is the byte after the 16-byte hold id
		return SaleKind(cmd[bodyOffset(cmd)+16])
	}
	return 0
}

// BuyerAndFirstSeatOf returns the buyer of an encoded Hold command, and the first seat of its first selection. named is
// false if that selection does not list specific seats.
func BuyerAndFirstSeatOf(cmd []byte) (buyer holdfast.BuyerID, unit holdfast.SeatIndex, named bool) {
	body := bodyOffset(cmd)
	// The first selection starts after the buyer id (16 bytes), the allocation (1) and the selection count (1).
	selection := body + 16 + 2
	if len(cmd) < selection+6 || KindOf(cmd) != KindHold {
		return buyer, 0, false
	}
	return holdfast.BuyerID(cmd[body:]), holdfast.SeatIndex(binary.LittleEndian.Uint32(cmd[selection+2:])), SelectionKind(cmd[selection]) == SelectSeats
}

// Check decodes a command of any kind and returns the error, if there is one. An unknown kind is an error.
func (d *Decoder) Check(cmd []byte) error {
	kind := KindOf(cmd)
	if kinds[kind].decode == nil {
		return malformed("kind", "%s is not known to this version", kind)
	}
	_, err := kinds[kind].decode(d, cmd)
	return err
}

// CheckBatch checks that b consists of complete and valid commands, and counts them.
func (d *Decoder) CheckBatch(b []byte) (count int, err error) {
	if len(b) > holdfast.BatchBytesMax {
		return 0, malformed("batch", "%d bytes, at most %d", len(b), holdfast.BatchBytesMax)
	}
	for len(b) > 0 {
		var cmd []byte
		if cmd, b, err = Split(b); err != nil {
			return 0, err
		}
		if err := d.Check(cmd); err != nil {
			return 0, err
		}
		if count++; count > holdfast.BatchCommandsMax {
			return 0, malformed("batch", "more than %d commands", holdfast.BatchCommandsMax)
		}
	}
	if count == 0 {
		return 0, malformed("batch", "no commands")
	}
	return count, nil
}

// Package command defines the commands that change a shard, their results, and the log entries that carry them. The
// client encodes commands, the node copies them into log entries unchanged, and the state machines decode them.
//
// A command is a struct that embeds Header, and a call of declare below it, in the file of its topic. kindsandroles.go explains
// the roles and flags. Its body is the struct in CBOR (see package codec), and an optional method Validate refuses values that would
// be invalid for every event. Only the six claims (claims.go) and the results are encoded by hand, with little-endian
// integers. The format is canonical: each value has exactly one encoding. See docs/internals/extending.md.
//
// An encoded command is
//
//	length uint16 | kind uint8 | id [16] | event uint32 | body
//
// where length counts the bytes that follow it. If the lower seven bits of kind are 0, the kind is 128 or more, and stands in one
// more byte after the event. If the highest bit of kind is set, a 16-byte idempotency key precedes the body. Some commands,
// such as PutEvent and PutImage, can exceed 64 KiB (see Kind.MayBeLong). Their length field is 0xFFFF, followed by the true length as uint32.
package command

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"reflect"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// Header is the common part of all commands.
type Header struct {
	Kind  Kind // set by Append and by decoding
	ID    holdfast.CommandID
	Event holdfast.EventID // 0 for commands without an event
	// IdempotencyKey, if not zero, identifies a request across retries: a retry gets the original outcome even if its
	// ID differs. Only some commands can have one; see Kind.CanHaveKey and Kind.IsPreparatory.
	IdempotencyKey holdfast.IdempotencyKey
}

// NewIdempotencyKey hashes the caller's idempotency key (text) together with the request's kind, buyer and hold into a
// fixed-size key. Requests that differ in any of these get different keys. If text is empty, it returns the zero key.
//
// Never change this computation: a request that is repeated after an upgrade must have the same key.
func NewIdempotencyKey(
	text string, kind Kind, buyer holdfast.BuyerID, hold holdfast.HoldID,
) (key holdfast.IdempotencyKey) {
	if text == "" {
		return key
	}
	sum := hashdomain.CommandIdempotency.Sum([]byte{byte(kind)}, buyer[:], hold[:], []byte(text))
	copy(key[:], buyer[:8])
	copy(key[8:], sum[:])
	return key
}

// Head returns the header. Every command struct embeds Header, and so gets this method of the Command interface.
func (h *Header) Head() *Header { return h }

// Command is a pointer to one of the command structs.
type Command interface{ Head() *Header }

const (
	headerBytes = 1 + 16 + 4 // kind, id, event
	keyBytes    = len(holdfast.IdempotencyKey{})
	// keyFlag is a bit in the encoded kind byte. If it is set, an idempotency key follows the header.
	keyFlag = 0x80
	// highKindMin is the first kind that does not fit beside keyFlag.
	highKindMin Kind = keyFlag
)

// keyOffset returns the offset at which an encoded command has its idempotency key, if it has one.
func keyOffset(cmd []byte) int {
	if cmd[0]&^keyFlag == 0 {
		return headerBytes + 1
	}
	return headerBytes
}

// bodyOffset returns the offset of an encoded command's body, which follows the header and any idempotency key.
func bodyOffset(cmd []byte) int {
	if cmd[0]&keyFlag != 0 {
		return keyOffset(cmd) + keyBytes
	}
	return keyOffset(cmd)
}

// longLengthMarker in a command's length field means that the true length follows as uint32.
const longLengthMarker = 0xFFFF

// Split cuts the first encoded command off b, and returns it without its length prefix. It fails if the command is
// truncated, or is longer than its kind allows.
func Split(b []byte) (cmd, rest []byte, err error) {
	if len(b) < 2 {
		return nil, nil, malformed("length", "%d bytes left, need 2", len(b))
	}
	n := int(binary.LittleEndian.Uint16(b))
	b = b[2:]
	long := n == longLengthMarker
	if long {
		if len(b) < 4 {
			return nil, nil, malformed("length", "the long length is incomplete")
		}
		n = int(binary.LittleEndian.Uint32(b))
		b = b[4:]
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

// SplitValid is Split for commands that Split has accepted before. It checks nothing, and may panic on other bytes.
func SplitValid(b []byte) (cmd, rest []byte) {
	if n := int(binary.LittleEndian.Uint16(b)); n != longLengthMarker {
		return b[2 : 2+n : 2+n], b[2+n:]
	}
	n := int(binary.LittleEndian.Uint32(b[2:]))
	return b[6 : 6+n : 6+n], b[6+n:]
}

// Append appends the encoding of c to b, and sets c's Kind. It does not validate c; Decoder.Check does. It panics if c's
// type is not declared.
func Append(b []byte, c Command) []byte {
	h := c.Head()
	h.Kind = kindOfType(reflect.TypeOf(c))
	at := len(b)
	if h.Kind.MayBeLong() {
		b = append(binary.LittleEndian.AppendUint16(b, longLengthMarker), 0, 0, 0, 0)
	} else {
		b = append(b, 0, 0)
	}
	start := len(b)
	var kind byte
	if h.Kind < highKindMin {
		kind = byte(h.Kind)
	}
	if h.IdempotencyKey != (holdfast.IdempotencyKey{}) {
		kind |= keyFlag
	}
	b = append(append(b, kind), h.ID[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(h.Event))
	if h.Kind >= highKindMin {
		b = append(b, byte(h.Kind))
	}
	if kind&keyFlag != 0 {
		b = append(b, h.IdempotencyKey[:]...)
	}
	if claim, ok := c.(interface{ appendBody([]byte) []byte }); ok {
		b = claim.appendBody(b)
	} else {
		b = codec.Append(b, c)
	}
	if h.Kind.MayBeLong() {
		binary.LittleEndian.PutUint32(b[at+2:], uint32(len(b)-start))
	} else {
		binary.LittleEndian.PutUint16(b[at:], uint16(len(b)-start))
	}
	return b
}

// Encode returns the encoding of c without its length prefix, as Split returns it and Decode takes it.
func Encode(c Command) []byte {
	b := Append(nil, c)
	if c.Head().Kind.MayBeLong() {
		return b[6:]
	}
	return b[2:]
}

// KindOf returns the kind of an encoded command, or 0 if it names none. cmd must not include the length prefix.
func KindOf(cmd []byte) Kind {
	if cmd[0]&^keyFlag == 0 && len(cmd) > headerBytes && Kind(cmd[headerBytes]) >= highKindMin {
		return Kind(cmd[headerBytes])
	}
	return Kind(cmd[0] &^ keyFlag)
}

// IDOf returns the id of an encoded command. cmd must be a single command, as Split returns it.
func IDOf(cmd []byte) holdfast.CommandID { return holdfast.CommandID(cmd[1:17]) }

// SetID replaces the id in an encoded command. cmd must not include the length prefix.
func SetID(cmd []byte, id holdfast.CommandID) { copy(cmd[1:17], id[:]) }

// EventOf returns the event id of an encoded command. cmd must not include the length prefix.
func EventOf(cmd []byte) holdfast.EventID {
	return holdfast.EventID(binary.LittleEndian.Uint32(cmd[17:]))
}

// HasHeader reports whether an encoded command is long enough for KindOf and EventOf.
func HasHeader(cmd []byte) bool { return len(cmd) >= headerBytes && len(cmd) >= keyOffset(cmd) }

// HeaderOf returns a copy of the part of an encoded command that KindOf and EventOf read. HasHeader must be true.
func HeaderOf(cmd []byte) []byte { return bytes.Clone(cmd[:keyOffset(cmd)]) }

// HasKey reports whether an encoded command has an idempotency key. cmd must not include the length prefix.
func HasKey(cmd []byte) bool { return cmd[0]&keyFlag != 0 }

// KeyOf returns the idempotency key of a command for which HasKey is true.
func KeyOf(cmd []byte) holdfast.IdempotencyKey { return holdfast.IdempotencyKey(cmd[keyOffset(cmd):]) }

// IntentOf returns the kind of an encoded command, and a hash of its event and its body. So the hash is equal for commands
// that say the same, whatever their ids and idempotency keys. Bytes that are too short for a command give zeros.
// For a Sell, the id of its hold stands for the hash.
func IntentOf(cmd []byte) (Kind, [16]byte) {
	if len(cmd) < headerBytes || len(cmd) < bodyOffset(cmd) {
		return 0, [16]byte{}
	}
	body := cmd[bodyOffset(cmd):]
	if KindOf(cmd) == KindSell && len(body) >= len(holdfast.HoldID{}) {
		return KindSell, [16]byte(body) // a hold is sold once, so all that name it say the same
	}
	contents := binary.LittleEndian.AppendUint32(make([]byte, 0, 256), uint32(EventOf(cmd)))
	sum := sha256.Sum256(append(contents, body...))
	return KindOf(cmd), [16]byte(sum[:])
}

// RequestFingerprint returns a hash of an encoded command that leaves out the command's id and event. It is for
// comparing commands that have the same idempotency key but different ids. Visitors choose both the key and the
// contents, so the hash is cryptographic: the first half of a SHA-256.
func RequestFingerprint(cmd []byte) [16]byte {
	if _, ok := table[KindOf(cmd)].zero.(withRandomFields); ok {
		if c, err := Decode(cmd); err == nil {
			c.(withRandomFields).clearRandomFields()
			cmd = Encode(c)
		}
	}
	_, cmd = cutSpecVersion(cmd)
	contents := append(append(make([]byte, 0, 512), cmd[0]), cmd[headerBytes:]...) // on the stack, for a claim
	sum := sha256.Sum256(contents)
	return [16]byte(sum[:])
}

// withRandomFields is a command with fields that differ when its request is repeated. Its fingerprint leaves them out.
type withRandomFields interface{ clearRandomFields() }

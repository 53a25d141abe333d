package command

import (
	"crypto/sha256"
	"hash/crc32"

	"github.com/holdfast-db/holdfast"
)

// NewIdempotencyKey derives a fixed-size key from text, the idempotency key that the caller chose, and from the
// request's kind, buyer and hold. Requests that differ in any of these get different keys. If text is empty, it returns
// the zero key.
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

// HasKey reports whether a command that Split returned has an idempotency key.
func HasKey(cmd []byte) bool { return cmd[0]&hasKey != 0 }

// KeyOf returns the idempotency key of a command for which HasKey is true.
func KeyOf(cmd []byte) holdfast.IdempotencyKey { return holdfast.IdempotencyKey(cmd[headerBytes:]) }

// FingerprintWithoutID is like Fingerprint, but without the command's id and event, because each repetition of a
// request has a new id.
func FingerprintWithoutID(cmd []byte) uint32 {
	// Each retry of a JoinWaitlist has a new offer id and a newly encrypted address, so leave those out too.
	if KindOf(cmd) == KindJoinWaitlist {
		if c, err := new(Decoder).JoinWaitlist(cmd); err == nil && c.Person != nil {
			cmd = cmd[:len(cmd)-len(c.Offer)-2-len(c.Person)]
		}
	}
	return crc32.Update(crc32.Checksum(cmd[:1], castagnoli), castagnoli, cmd[headerBytes:])
}

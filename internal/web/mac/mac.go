// Package mac computes the message authentication codes (MACs) of tokens, cookies and links.
package mac

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
)

// Size is the length of a MAC in bytes. 128 bits are too many to brute-force.
const Size = 16

// Append appends the MAC of the parts to b: HMAC-SHA256 truncated to Size. The length of each part is included, so that
// different lists of parts have different MACs. Do not change the computation: it would invalidate all existing tokens,
// cookies and links.
func Append(b, key []byte, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, key)
	var length [4]byte
	for _, p := range parts {
		binary.LittleEndian.PutUint32(length[:], uint32(len(p)))
		h.Write(length[:])
		h.Write(p)
	}
	var sum [sha256.Size]byte
	return append(b, h.Sum(sum[:0])[:Size]...)
}

// Keys holds the current MAC key, followed by other keys that are still accepted. New MACs use the first key, and
// verification tries all of them. This keeps tokens, cookies and links valid while the cluster secret is rotated.
type Keys [][]byte

// Append appends to b a MAC that covers all of parts.
func (k Keys) Append(b []byte, parts ...[]byte) []byte { return Append(b, k[0], parts...) }

// Valid reports whether code is the MAC of parts under any of the keys.
func (k Keys) Valid(code []byte, parts ...[]byte) (valid bool) {
	var want [Size]byte
	for _, key := range k {
		valid = subtle.ConstantTimeCompare(code, Append(want[:0], key, parts...)) == 1 || valid
	}
	return valid
}

// Cut removes the MAC from the end of b and returns the rest as body. ok is true if the MAC is valid for purpose and
// body together. The purpose keeps a MAC that was made for one use, such as a cookie, from being valid for another.
func (k Keys) Cut(b []byte, purpose string) (body []byte, ok bool) {
	if len(b) < Size {
		return nil, false
	}
	body = b[:len(b)-Size]
	return body, k.Valid(b[len(b)-Size:], []byte(purpose), body)
}

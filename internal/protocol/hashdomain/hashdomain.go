// Package hashdomain computes the hashes, MACs and derived keys from which holdfast makes ids, traits and tokens. Each
// use has a domain of its own in table.go. So equal input gives unrelated results in two uses: a customer id, which
// others may know, never stands for the same buyer as a visitor's secret.
//
// SHA-256, HMAC-SHA-256 and HKDF-SHA-256 all get this message, which can be read in only one way:
//
//	"holdfast " | the domain's name | the number of parts - 1, as a byte | the parts
//
// Each part but the last follows its length, a big-endian uint32. Names are printable and a call has at most 32 parts,
// so the count also ends the name.
//
// All methods are pure, and safe for concurrent use. The package imports only the standard library.
// internal/testkit/tidy lists the hashes that are computed elsewhere, each with its reason.
package hashdomain

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
)

// Hash is the result of Sum or MAC. Callers may shorten it.
type Hash = [sha256.Size]byte

// Domain is one use of a hash or a MAC. Only table.go makes domains, and no two have the same name.
type Domain struct{ prefix string }

// KeyDomain is one use of a key that is derived from a secret.
type KeyDomain struct{ domain Domain }

func define(name string) Domain { return Domain{"holdfast " + name} }

func defineKey(name string) KeyDomain { return KeyDomain{define(name)} }

// Sum returns the hash of the parts. It does not allocate if the message has at most 256 bytes.
func (d Domain) Sum(first []byte, more ...[]byte) Hash {
	return sha256.Sum256(d.appendMessage(make([]byte, 0, 256), first, more))
}

// MAC returns the keyed hash of the parts.
func (d Domain) MAC(key, first []byte, more ...[]byte) Hash {
	size := len(d.prefix) + 1 + len(first)
	for _, part := range more {
		size += 4 + len(part)
	}
	buffer := make([]byte, 0, max(size, sha256.Size)) // for the message, and then for the result
	h := hmac.New(sha256.New, key)
	h.Write(d.appendMessage(buffer, first, more))
	return Hash(h.Sum(buffer))
}

// Derive returns a key of 32 bytes. scope tells the keys of one domain apart, such as those of two events. It may be
// nil.
func (k KeyDomain) Derive(secret, scope []byte) []byte {
	key, err := hkdf.Key(sha256.New, secret, nil, string(k.domain.appendMessage(nil, scope, nil)), sha256.Size)
	if err != nil {
		// Unreachable: HKDF fails only if the requested key is longer than 255 times the hash size.
		panic("hashdomain: HKDF cannot give 32 bytes: " + err.Error())
	}
	return key
}

func (d Domain) appendMessage(b, part []byte, more [][]byte) []byte {
	b = append(append(b, d.prefix...), byte(len(more)))
	for _, next := range more {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(part))), part...)
		part = next
	}
	return append(b, part...)
}

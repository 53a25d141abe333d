package holdfast

import (
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// KeyID identifies the frontend key that signed a token. It is the first eight bytes of the public key's SHA-256 hash.
type KeyID [8]byte

func (id KeyID) String() string { return hex.EncodeToString(id[:]) }

// FrontendKey is the public key of one frontend (web server). A frontend signs the tokens that it gives to visitors,
// and publishes this key in the cluster so that the other frontends can verify them. To rotate keys, a frontend
// publishes the new key before it signs with it, and keeps the old one published until all its tokens have expired.
type FrontendKey struct {
	Frontend    string   `cbor:"1,keyasint,omitzero" json:"frontend"`      // name of the frontend
	Public      [32]byte `cbor:"2,keyasint,omitzero" json:"-"`             // Ed25519 public key
	NotBeforeMs int64    `cbor:"3,keyasint,omitzero" json:"not_before_ms"` // Unix milliseconds: tokens signed earlier are invalid
	NotAfterMs  int64    `cbor:"4,keyasint,omitzero" json:"not_after_ms"`  // Unix milliseconds: tokens signed later are invalid
}

// ID returns the first eight bytes of the public key's SHA-256 hash, which identify the key.
func (k *FrontendKey) ID() KeyID {
	sum := sha256.Sum256(k.Public[:])
	return KeyID(sum[:8])
}

// Limits on the keys with which frontends sign tokens.
const (
	// FrontendKeysMax is the maximum number of unexpired frontend signing keys in a cluster.
	FrontendKeysMax = 64
	// FrontendKeyLifeMax is the longest time for which a key may be valid. It limits how long a stolen key can be used
	// if it is never revoked.
	FrontendKeyLifeMax = 90 * 24 * time.Hour
)

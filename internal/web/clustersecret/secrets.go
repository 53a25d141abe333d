// Package clustersecret derives keys from the secret that all frontends of a cluster share. With them it signs cookies,
// encrypts email addresses, and makes the links that buyers get by email. Any frontend can check what another has made.
package clustersecret

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"log/slog"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/web/mac"
)

// Secrets are the cluster secrets, which all frontends of a cluster share. The frontends derive their common keys from
// them, one for each purpose and event. The newest secret signs, and all secrets verify, so a secret can be replaced
// while visitors wait and buy. Secrets never appear in logs, errors or responses. Secrets is safe for concurrent use.
type Secrets struct {
	current func() *secretfile.Set

	mu          sync.RWMutex    // guards the fields below
	derivedFrom *secretfile.Set // the secrets from which the cached keys below were derived
	derived     map[keyID]derivedKeys
}

type keyID struct {
	purpose Purpose
	event   holdfast.EventID
}

// derivedKeys holds the keys for one purpose, one key per cluster secret, in two orders. The first key of a list signs,
// and all keys verify. newestFirst is the normal order. previousFirst starts with the second newest key, and is used
// for some minutes after a secret is added, while other frontends may not have that secret yet.
type derivedKeys struct{ newestFirst, previousFirst mac.Keys }

// Env is the environment variable with the cluster secrets. It is used if no file is given.
const Env = "HOLDFAST_SECRET"

// New returns Secrets for a fixed list of secrets, oldest first.
func New(secrets ...secretfile.Secret) *Secrets {
	set := &secretfile.Set{Secrets: secrets}
	return Following(func() *secretfile.Set { return set })
}

// Following returns Secrets that call current for each use, so that the secrets can change.
func Following(current func() *secretfile.Set) *Secrets { return &Secrets{current: current} }

// Read reads the cluster secrets from a file, and again whenever the file changes (see package secretfile). If
// path is empty, it reads them from Env.
func Read(path string, log *slog.Logger) (*Secrets, error) {
	set, err := secretfile.Open(path, Env, "secret-file", log)
	return Following(set), err
}

// Set returns the secrets themselves, from which package person derives its keys.
func (s *Secrets) Set() *secretfile.Set { return s.current() }

// Purpose says what a derived key is for.
type Purpose string

// These strings are inputs to the key derivation. Changing one would invalidate existing links, cookies, tokens or
// tickets.
const (
	ForAccounts    Purpose = "account"     // derives the ids of signed-in visitors, on a frontend without master keys
	ForQueueTokens Purpose = "poll"        // MACs of queue tokens
	forCookies     Purpose = "cookie"      // MACs of cookies
	ForChallenges  Purpose = "work"        // MACs of proof-of-work challenges
	forContacts    Purpose = "contact"     // keyed hashes of email addresses
	forOrderLinks  Purpose = "ticket"      // MACs of order links
	ForTicketCodes Purpose = "ticket code" // seeds of the keys that sign tickets
	forAddresses   Purpose = "address"     // encryption of email addresses in links and cookies
	forForwarding  Purpose = "fleet"       // MACs of requests to payment frontends
	ForEmailLinks  Purpose = "mail link"   // MACs of emailed sign-in links and codes
	forBounces     Purpose = "bounce"      // MACs of the tokens that come back in bounces
	forBallots     Purpose = "ballot"      // derives the randomness of ballots without a beacon
)

// Keys returns the keys for a purpose and an event. event is 0 if the keys are not event-specific.
func (s *Secrets) Keys(p Purpose, event holdfast.EventID) mac.Keys {
	set, keys := s.derivedKeys(keyID{p, event})
	if set.ActiveIndex(time.Now()) < len(set.Secrets)-1 {
		return keys.previousFirst
	}
	return keys.newestFirst
}

// OldestKey returns the key derived from the oldest secret, which stays the same when a newer secret is added. It is
// for values that must never change, such as ticket codes.
func (s *Secrets) OldestKey(p Purpose, event holdfast.EventID) []byte {
	_, keys := s.derivedKeys(keyID{p, event})
	return keys.newestFirst[len(keys.newestFirst)-1]
}

func (s *Secrets) derivedKeys(id keyID) (*secretfile.Set, derivedKeys) {
	set := s.current()
	s.mu.RLock()
	keys, known := s.derived[id]
	known = known && s.derivedFrom == set
	s.mu.RUnlock()
	if known {
		return set, keys
	}
	keys = derivedKeys{}
	for _, secret := range set.Secrets {
		keys.newestFirst = append(mac.Keys{deriveKey(secret, id)}, keys.newestFirst...)
	}
	keys.previousFirst = keys.newestFirst
	if len(keys.newestFirst) > 1 {
		keys.previousFirst = append(mac.Keys{keys.newestFirst[1], keys.newestFirst[0]}, keys.newestFirst[2:]...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.derivedFrom != set {
		s.derivedFrom = set
		s.derived = map[keyID]derivedKeys{}
	}
	s.derived[id] = keys // this cache needs no eviction: it has one entry per purpose and event
	return set, keys
}

func deriveKey(secret secretfile.Secret, id keyID) []byte {
	// Do not change this text: all existing tokens, cookies and links would become invalid.
	info := append(
		[]byte("holdfast frontend v1 "+string(id.purpose)+"\x00"),
		binary.LittleEndian.AppendUint32(nil, uint32(id.event))...)
	key, err := hkdf.Key(sha256.New, secret[:], nil, string(info), sha256.Size)
	if err != nil {
		// Unreachable: HKDF fails only if the requested key is longer than 255 times the hash size.
		panic("clustersecret: HKDF cannot give 32 bytes: " + err.Error())
	}
	return key
}

// ContactHash is a keyed hash of an email address.
func (s *Secrets) ContactHash(address email.Address) (hash [16]byte) {
	copy(hash[:], mac.Append(nil, s.OldestKey(forContacts, 0), []byte(address.String())))
	return hash
}

// BallotSecret returns the randomness of a ballot without a beacon, from the digest of its sealed record. It is the same on
// every frontend, so a draw that a restore from a backup has lost gives the same order again.
func (s *Secrets) BallotSecret(digest []byte) holdfast.QueueSecret {
	hash := hmac.New(sha256.New, s.OldestKey(forBallots, 0))
	hash.Write(digest)
	return holdfast.QueueSecret(hash.Sum(nil))
}

// ForwardingKeys returns the keys with which frontends sign their payment requests to each other.
func (s *Secrets) ForwardingKeys() mac.Keys { return s.Keys(forForwarding, 0) }

// BounceKeys returns the keys that sign a mail.Origin.
func (s *Secrets) BounceKeys() mac.Keys { return s.Keys(forBounces, 0) }

var b64 = base64.RawURLEncoding

package frontend

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/web/mac"
	"github.com/holdfast-db/holdfast/rpc/identity"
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
	purpose purpose
	event   holdfast.EventID
}

// derivedKeys holds the keys for one purpose, one key per cluster secret, in two orders. The first key of a list signs,
// and all keys verify. newestFirst is the normal order. previousFirst starts with the second newest key, and is used
// for some minutes after a secret is added, while other frontends may not have that secret yet.
type derivedKeys struct{ newestFirst, previousFirst mac.Keys }

// SecretEnv is the environment variable with the cluster secrets. It is used if no file is given.
const SecretEnv = "HOLDFAST_SECRET"

// NewSecrets returns Secrets for a fixed list of secrets, oldest first.
func NewSecrets(secrets ...secretfile.Secret) *Secrets {
	set := &secretfile.Set{Secrets: secrets}
	return &Secrets{current: func() *secretfile.Set { return set }}
}

// ReadSecrets reads the cluster secrets from a file, and again whenever the file changes (see package secretfile). If
// path is empty, it reads them from SecretEnv.
func ReadSecrets(path string, log *slog.Logger) (*Secrets, error) {
	set, err := secretfile.Open(path, SecretEnv, "secret-file", log)
	return &Secrets{current: set}, err
}

// Set returns the secrets themselves, from which package person derives its keys.
func (s *Secrets) Set() *secretfile.Set { return s.current() }

// purpose says what a derived key is for.
type purpose string

// These strings are inputs to the key derivation. Changing one would invalidate existing links, cookies, tokens or
// tickets.
const (
	forAccounts    purpose = "account"     // derives a signed-in visitor's queue key from their account
	forQueueTokens purpose = "poll"        // MACs of queue tokens
	forCookies     purpose = "cookie"      // MACs of cookies
	forChallenges  purpose = "work"        // MACs of proof-of-work challenges
	forContacts    purpose = "contact"     // keyed hashes of mail addresses
	forOrderLinks  purpose = "ticket"      // MACs of order links
	forTicketCodes purpose = "ticket code" // seeds of the keys that sign tickets
	forAddresses   purpose = "address"     // encryption of mail addresses in links and cookies
	forSettlement  purpose = "fleet"       // MACs of requests to settlement frontends
	forMailLinks   purpose = "mail link"   // MACs of mailed sign-in links
)

// keys returns the keys for a purpose and an event. event is 0 if the keys are not event-specific.
func (s *Secrets) keys(p purpose, event holdfast.EventID) mac.Keys {
	set, keys := s.derivedKeys(keyID{p, event})
	if set.ActiveIndex(time.Now()) < len(set.Secrets)-1 {
		return keys.previousFirst
	}
	return keys.newestFirst
}

// oldestKey returns the key derived from the oldest secret, which stays the same when a newer secret is added. It is
// for values that must never change, such as ticket codes and a signed-in visitor's id in the queue.
func (s *Secrets) oldestKey(p purpose, event holdfast.EventID) []byte {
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
	if keys.previousFirst = keys.newestFirst; len(keys.newestFirst) > 1 {
		keys.previousFirst = append(mac.Keys{keys.newestFirst[1], keys.newestFirst[0]}, keys.newestFirst[2:]...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.derivedFrom != set {
		s.derivedFrom, s.derived = set, map[keyID]derivedKeys{}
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
		panic("frontend: HKDF cannot give 32 bytes: " + err.Error())
	}
	return key
}

// contactHash is a keyed hash of a mail address.
func (s *Secrets) contactHash(address string) (hash [16]byte) {
	copy(hash[:], mac.Append(nil, s.oldestKey(forContacts, 0), []byte(strings.ToLower(strings.TrimSpace(address)))))
	return hash
}

// SettlementKeys returns the keys with which frontends sign their payment requests to each other.
func (s *Secrets) SettlementKeys() mac.Keys { return s.keys(forSettlement, 0) }

func (s *Secrets) addMAC(purpose string, body []byte) []byte {
	return s.keys(forCookies, 0).Append(body, []byte(purpose), body)
}

// DashboardLink returns a URL that signs the user with the given mail address in to the dashboard. site is the
// frontend's base URL, and life is how long the link is valid. operator is the TLS identity of the operator who creates
// the link, or nil if the cluster runs without certificates.
func (s *Secrets) DashboardLink(operator *identity.Identity, site, mail string, life time.Duration) (string, error) {
	signer := staff.Service{Config: staff.Config{Identity: operator, AddMAC: s.addMAC, Now: time.Now}}
	link, err := signer.Link(mail, life)
	return strings.TrimSuffix(site, "/") + dashboard.Path + "/signin/" + link, err
}

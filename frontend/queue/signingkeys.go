package queue

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/timing"
)

// SigningKeys holds the key with which this frontend signs queue tokens, and the public keys with which it verifies
// tokens from other frontends. Frontends exchange public keys through the cluster's directory (shard 0). A public key
// stays there until the last token signed with it has expired.
type SigningKeys struct {
	client       *client.Client
	frontendName string // this frontend's name
	log          *slog.Logger
	now          func() time.Time

	mu         sync.RWMutex // guards the fields below
	signer     *Signer
	publicKeys map[holdfast.KeyID]holdfast.FrontendKey
	loadedAt   time.Time // when the public keys were last loaded
	published  bool      // this frontend's key is in the directory

	reloadLock chan struct{} // used as a lock, so that only one request at a time reloads the public keys
}

// Signer is a frontend's Ed25519 key for signing queue tokens. The private key exists only in memory.
type Signer struct {
	ID         holdfast.KeyID
	Public     ed25519.PublicKey
	private    ed25519.PrivateKey
	signsUntil time.Time // the key must not sign after this time
}

const (
	// signerLifetime is how long a frontend signs with one key.
	signerLifetime = 24 * time.Hour
	// clockSkew is how far the clocks of frontends and cluster may differ.
	clockSkew = 5 * time.Minute
	// keyCheckInterval is how often Run checks whether this frontend's key must be published or replaced.
	keyCheckInterval = 5 * time.Second
	// directoryTimeout bounds one call to the directory. A frontend that starts while the directory does not answer waits this
	// long.
	directoryTimeout = 3 * time.Second
	// KeyReloadIntervalMin rate-limits the directory reads triggered by tokens with an unknown signing key.
	KeyReloadIntervalMin = 2 * time.Second
)

// ErrSignerUnknown says that a token's signing key is not in the directory.
var ErrSignerUnknown = apierror.New(http.StatusUnauthorized, "token_invalid", "the key that signed this token is not in the directory")

// NewSigner generates a new signing key.
func NewSigner(now time.Time) (*Signer, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	key := holdfast.FrontendKey{Public: [32]byte(public)}
	return &Signer{ID: key.ID(), Public: public, private: private, signsUntil: now.Add(signerLifetime)}, nil
}

// NewSigningKeys generates a frontend's first signing key and tries to publish its public half in the directory. An
// unreachable directory is not an error: polls and holds work without a published key, and Run tries again later.
func NewSigningKeys(ctx context.Context, c *client.Client, name string, log *slog.Logger, now func() time.Time) (*SigningKeys, error) {
	signer, err := NewSigner(now())
	if err != nil {
		return nil, err
	}
	k := &SigningKeys{client: c, frontendName: name, log: log, now: now, signer: signer, reloadLock: make(chan struct{}, 1)}
	if err := k.publish(ctx, signer); err != nil {
		log.Warn("this frontend's signing key is not published yet; it is tried again every few seconds", "err", err)
	}
	return k, nil
}

// Signer returns the current signing key.
func (k *SigningKeys) Signer() *Signer {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.signer
}

// PublicKeys returns the public keys of all frontends.
func (k *SigningKeys) PublicKeys() []holdfast.FrontendKey {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return slices.Collect(maps.Values(k.publicKeys))
}

func (k *SigningKeys) publish(ctx context.Context, s *Signer) error {
	ctx, cancel := context.WithTimeout(ctx, directoryTimeout)
	defer cancel()
	err := k.client.PutKey(ctx, holdfast.FrontendKey{Frontend: k.frontendName, Public: [32]byte(s.Public),
		NotBeforeMs: k.now().Add(-clockSkew).UnixMilli(), NotAfterMs: s.signsUntil.Add(TokenLifetime + clockSkew).UnixMilli()})
	if err != nil {
		return err
	}
	k.mu.Lock()
	k.published = true
	k.mu.Unlock()
	return k.reload(ctx)
}

// reload reloads the public keys of all frontends from the cluster's directory.
func (k *SigningKeys) reload(ctx context.Context) error {
	keys, err := k.client.Keys(ctx, client.AllowStale())
	if err != nil {
		return err
	}
	public := make(map[holdfast.KeyID]holdfast.FrontendKey, len(keys))
	for _, key := range keys {
		public[key.ID()] = key
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.publicKeys, k.loadedAt = public, k.now()
	return nil
}

// reloadUnlessLoadedAfter reloads the public keys, unless another request has done so since the given time. It gives up if ctx ends
// while another reload is in progress.
func (k *SigningKeys) reloadUnlessLoadedAfter(ctx context.Context, since time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, directoryTimeout)
	defer cancel()
	select {
	case k.reloadLock <- struct{}{}:
		defer func() { <-k.reloadLock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	k.mu.RLock()
	done := k.loadedAt.After(since)
	k.mu.RUnlock()
	if done {
		return nil
	}
	return k.reload(ctx)
}

// Run publishes this frontend's key, and replaces it before it expires, until ctx ends.
func (k *SigningKeys) Run(ctx context.Context) {
	for range timing.Ticks(ctx, keyCheckInterval) {
		k.mu.RLock()
		own, published := k.signer, k.published
		k.mu.RUnlock()
		switch {
		case !published:
			if err := k.publish(ctx, own); err != nil {
				k.log.Debug("this frontend's signing key is not published yet", "err", err)
			}
		case k.now().Add(time.Hour).After(own.signsUntil):
			k.Rotate(ctx)
		}
	}
}

// Rotate publishes a new key and signs with it from then on.
func (k *SigningKeys) Rotate(ctx context.Context) {
	next, err := NewSigner(k.now())
	if err == nil {
		err = k.publish(ctx, next)
	}
	if err != nil {
		k.log.Warn("the next signing key could not be published; the old one stays in use", "err", err)
		return
	}
	k.mu.Lock()
	k.signer = next
	k.mu.Unlock()
	k.log.Info("a new key signs queue tokens", "key", next.ID.String())
}

// Verify checks the signature of a token whose MAC was already verified. The key must have been valid when the token was
// signed. If the key is not in the directory, the error is ErrSignerUnknown.
func (k *SigningKeys) Verify(ctx context.Context, t *Token, text string) error {
	k.mu.RLock()
	own, readAt := k.signer, k.loadedAt
	key, known := k.publicKeys[t.SignerID]
	k.mu.RUnlock()
	if own.ID == t.SignerID {
		return verify(text, own.Public)
	}
	if !known && k.now().Sub(readAt) > KeyReloadIntervalMin {
		if err := k.reloadUnlessLoadedAfter(ctx, readAt); err != nil {
			return err
		}
		k.mu.RLock()
		key, known = k.publicKeys[t.SignerID]
		k.mu.RUnlock()
	}
	issued := t.IssuedAt.UnixMilli()
	switch {
	case !known:
		return ErrSignerUnknown
	case issued < key.NotBeforeMs || issued > key.NotAfterMs:
		return ErrTokenInvalid
	}
	return verify(text, key.Public[:])
}

func verify(text string, public ed25519.PublicKey) error {
	if !verifySignature(text, public) {
		return ErrTokenInvalid
	}
	return nil
}

package queue

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// SigningKeys holds the private key with which this frontend signs queue tokens, and the public keys of all frontends,
// with which it verifies tokens. Each frontend stores its public key in the cluster (in shard 0). The key stays there
// until the last token signed with it has expired.
type SigningKeys struct {
	client       *client.Client
	frontendName string
	log          *slog.Logger
	now          func() time.Time

	mu         sync.RWMutex // guards the fields below
	signer     *Signer
	publicKeys map[holdfast.KeyID]holdfast.FrontendKey
	loadedAt   time.Time // when the public keys were last loaded
	published  bool      // true once this frontend's public key is in the directory

	reloadLock chan struct{} // held while a request reloads publicKeys; a channel, so that waiting can time out
}

// Signer is a frontend's Ed25519 key for signing queue tokens. The private key exists only in memory.
type Signer struct {
	ID         holdfast.KeyID
	Public     ed25519.PublicKey
	private    ed25519.PrivateKey
	signsUntil time.Time // when the key is due to be replaced

	latest [16]atomic.Pointer[signedMessage] // the latest signature for each event, by its id
}

type signedMessage struct{ message, signature []byte }

// sign returns the signature of a message, which the caller must not change. The visitors of one batch of joins follow
// each other with the same message, so only the first pays for the signature.
func (s *Signer) sign(event holdfast.EventID, message []byte) []byte {
	slot := &s.latest[int(event)%len(s.latest)]
	latest := slot.Load()
	if latest == nil || !bytes.Equal(latest.message, message) {
		latest = &signedMessage{message, ed25519.Sign(s.private, message)}
		slot.Store(latest)
	}
	return latest.signature
}

const (
	// signerLifetime is how long a frontend signs with one key.
	signerLifetime = 24 * time.Hour
	// clockSkew is how far the clocks of frontends and cluster may differ.
	clockSkew = 5 * time.Minute
	// keyCheckInterval is how often Run checks whether this frontend's key must be published or replaced.
	keyCheckInterval = 5 * time.Second
	// directoryTimeout limits each call that stores or reads public keys in the cluster. If the cluster is down, the
	// frontend's start is delayed by this much.
	directoryTimeout = 3 * time.Second
	// A token with an unknown signing key makes the frontend reload the public keys, but at most once every
	// KeyReloadIntervalMin.
	KeyReloadIntervalMin = 2 * time.Second
)

// ErrSignerUnknown means that a queue token was signed with a key that no frontend has registered with the cluster.
var ErrSignerUnknown = apierror.New(http.StatusUnauthorized, "token_invalid",
	"the key that signed this token is not in the directory").WithSubcode("token_signer_unknown")

// NewSigner generates a new key for signing queue tokens.
func NewSigner(now time.Time) (*Signer, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	key := holdfast.FrontendKey{Public: [32]byte(public)}
	return &Signer{ID: key.ID(), Public: public, private: private, signsUntil: now.Add(signerLifetime)}, nil
}

// NewSigningKeys generates a frontend's first key for signing queue tokens, and stores the public key in the cluster.
// If the cluster is unreachable, NewSigningKeys still succeeds, and Run stores the key later. Visitors can poll
// meanwhile, because a poll checks only their token's MAC, not its signature.
func NewSigningKeys(
	ctx context.Context, c *client.Client, name string, log *slog.Logger, now func() time.Time,
) (*SigningKeys, error) {
	signer, err := NewSigner(now())
	if err != nil {
		return nil, err
	}
	k := &SigningKeys{
		client:       c,
		frontendName: name,
		log:          log,
		now:          now,
		signer:       signer,
		reloadLock:   make(chan struct{}, 1),
	}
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
	err := admin.Of(k.client).PutKey(ctx, holdfast.FrontendKey{
		Frontend: k.frontendName,
		Public:   [32]byte(s.Public),
		NotBeforeMs: k.now().
			Add(-clockSkew).
			UnixMilli(),
		NotAfterMs: s.signsUntil.Add(TokenLifetime + clockSkew).UnixMilli(),
	})
	if err != nil {
		return err
	}
	k.mu.Lock()
	k.published = true
	k.mu.Unlock()
	return k.reload(ctx)
}

// reload fetches the public keys of all frontends from the cluster.
func (k *SigningKeys) reload(ctx context.Context) error {
	keys, err := admin.Of(k.client).Keys(ctx, client.AllowStale())
	if err != nil {
		return err
	}
	public := make(map[holdfast.KeyID]holdfast.FrontendKey, len(keys))
	for _, key := range keys {
		public[key.ID()] = key
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.publicKeys = public
	k.loadedAt = k.now()
	return nil
}

// reloadUnlessLoadedAfter reloads the public keys, unless another request has loaded them after the given time. As a
// result, concurrent requests that need an unknown key share one reload.
func (k *SigningKeys) reloadUnlessLoadedAfter(ctx context.Context, after time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, directoryTimeout)
	defer cancel()
	select {
	case k.reloadLock <- struct{}{}:
		defer func() { <-k.reloadLock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	k.mu.RLock()
	reloaded := k.loadedAt.After(after)
	k.mu.RUnlock()
	if reloaded {
		return nil
	}
	return k.reload(ctx)
}

// Run publishes this frontend's key if that has not succeeded yet, and replaces the key an hour before it expires. It
// returns when ctx ends.
func (k *SigningKeys) Run(ctx context.Context) {
	for range timing.Ticks(ctx, keyCheckInterval) {
		k.mu.RLock()
		signer := k.signer
		published := k.published
		k.mu.RUnlock()
		switch {
		case !published:
			if err := k.publish(ctx, signer); err != nil {
				k.log.Debug("this frontend's signing key is not published yet", "err", err)
			}
		case k.now().Add(time.Hour).After(signer.signsUntil):
			k.Rotate(ctx)
		}
	}
}

// Rotate generates a new key, stores its public half in the cluster, and signs queue tokens with it from then on.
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

// Verify checks the signature of a queue token, given both parsed (t) and as text. The signing key must have been valid
// when the token was issued. If no frontend has registered that key, the error is ErrSignerUnknown.
func (k *SigningKeys) Verify(ctx context.Context, t *Token, text string) error {
	k.mu.RLock()
	signer := k.signer
	loadedAt := k.loadedAt
	key, found := k.publicKeys[t.SignerID]
	k.mu.RUnlock()
	if signer.ID == t.SignerID {
		return signatureError(text, signer.Public)
	}
	if !found && k.now().Sub(loadedAt) > KeyReloadIntervalMin {
		if err := k.reloadUnlessLoadedAfter(ctx, loadedAt); err != nil {
			return err
		}
		k.mu.RLock()
		key, found = k.publicKeys[t.SignerID]
		k.mu.RUnlock()
	}
	issuedMs := t.IssuedAt.UnixMilli()
	switch {
	case !found:
		return ErrSignerUnknown
	case issuedMs < key.NotBeforeMs || issuedMs > key.NotAfterMs:
		return ErrTokenInvalid
	}
	return signatureError(text, key.Public[:])
}

// signatureError returns ErrTokenInvalid if the signature is wrong, and otherwise nil.
func signatureError(text string, public ed25519.PublicKey) error {
	if !verifySignature(text, public) {
		return ErrTokenInvalid
	}
	return nil
}

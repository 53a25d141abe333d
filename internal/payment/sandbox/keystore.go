package sandbox

import (
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// keyStore remembers the first response for each idempotency key for 24 hours, as Stripe does. It keeps successes,
// declines and server errors. If a request is rejected before it is executed, its key can be used again.
type keyStore struct {
	answers map[string]*storedAnswer
	byAge   []*storedAnswer // sorted by start time
}

type storedAnswer struct {
	Key         string `json:"key"`
	Fingerprint string `json:"request"` // fingerprint of the request; another request with the same key is refused
	Status      int    `json:"status"`
	Body        []byte `json:"body"`
	BeganMs     int64  `json:"began_ms"`

	inProgress bool // the first request with this key is still running
	released   bool // the request was rejected before it was executed, so the key is free again
}

func newKeyStore() *keyStore { return &keyStore{answers: map[string]*storedAnswer{}} }

// fingerprint returns a hash of a request, to detect an idempotency key that is reused for a different one.
func fingerprint(method, path, form string) string {
	sum := sha256.Sum256([]byte(method + "\x00" + path + "\x00" + form))
	return hex.EncodeToString(sum[:])
}

// deleteOld deletes idempotency keys that are older than a day.
func (k *keyStore) deleteOld(now time.Time) {
	old := 0
	for old < len(k.byAge) && (k.byAge[old].released || now.UnixMilli()-k.byAge[old].BeganMs > idempotencyKeyLifetime.Milliseconds() && !k.byAge[old].inProgress) {
		r := k.byAge[old]
		if k.answers[r.Key] == r {
			delete(k.answers, r.Key)
		}
		old++
	}
	k.byAge = k.byAge[old:]
}

// reserve returns the answer stored under an idempotency key. If there is none, it reserves the key for the caller.
func (k *keyStore) reserve(
	key string, requestHash string, now time.Time,
) (existing *storedAnswer, reserved *storedAnswer) {
	k.deleteOld(now)
	if existing = k.answers[key]; existing != nil {
		return existing, nil
	}
	if len(k.answers) >= idempotencyKeysMax {
		return &storedAnswer{
			inProgress: true,
		}, nil // too many keys: report the key as in use, so that the caller retries later
	}
	reserved = &storedAnswer{Key: key, Fingerprint: requestHash, BeganMs: now.UnixMilli(), inProgress: true}
	k.put(reserved)
	return nil, reserved
}

func (k *keyStore) put(r *storedAnswer) {
	k.answers[r.Key] = r
	k.byAge = append(k.byAge, r)
}

// finish ends the request that reserved a key. If keep is true, it saves the response for retries; otherwise it frees
// the key.
func (k *keyStore) finish(r *storedAnswer, status int, body []byte, keep bool) {
	r.inProgress = false
	if keep {
		r.Status = status
		r.Body = body
		return
	}
	r.released = true
	delete(k.answers, r.Key)
}

package eventspec

import (
	"crypto/sha256"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// AccessCodeOf returns the hash of an access code. Case, spaces and dashes do not matter. The hash keeps codes out of
// the log, snapshots and backups. Never change this computation: it would invalidate all codes.
func AccessCodeOf(code string) holdfast.AccessCode {
	return accessHash("access code", strings.ToUpper(strings.NewReplacer(" ", "", "-", "").Replace(code)))
}

// AddressCodeOf returns the hash that represents an email address in a phase's list of allowed buyers. Case does not
// matter. Never change this computation: stored events contain the hashes.
func AddressCodeOf(address string) holdfast.AccessCode {
	return accessHash("mail address", strings.ToLower(strings.TrimSpace(address)))
}

// PromoOf returns the hash of a promotion code. Case and surrounding spaces do not matter. Only the hash appears in
// event specs, logs and change feeds. A short code can still be recovered by brute force, so valuable codes must be
// long. Never change this computation: it would invalidate the codes of all events.
func PromoOf(code string) holdfast.PromoCode {
	sum := sha256.Sum256([]byte("holdfast promotion\x00" + strings.ToUpper(strings.TrimSpace(code))))
	return holdfast.PromoCode(sum[:16])
}

func accessHash(kind, text string) holdfast.AccessCode {
	sum := sha256.Sum256([]byte("holdfast " + kind + "\x00" + text))
	return holdfast.AccessCode(sum[:16])
}

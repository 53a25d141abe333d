package payment

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Key identifies one payment attempt for one hold, and is unique among all clusters that share a provider account. It
// serves as the payment's idempotency key. It is also stored in the payment's metadata at the provider, so that every
// payment can be traced back to its hold.
type Key struct {
	Cluster      string                // 1 to ClusterNameBytesMax letters, digits, '-', '_' and '.'
	RestoreEpoch holdfast.RestoreEpoch // increases with each restore from a backup, so that old keys are not reused
	Event        holdfast.EventID
	Hold         holdfast.HoldID
	Attempt      holdfast.Attempt
}

// ClusterNameBytesMax is the maximum length of a cluster's name in a key. Stripe allows 255 characters for an
// idempotency key; the rest of the key needs fewer than 130, including the suffix for the operation.
const ClusterNameBytesMax = 64

// IsZero reports whether k is the zero Key.
func (k Key) IsZero() bool { return k == Key{} }

// String returns the key as cluster:restoreEpoch:event:hold:attempt. The format must not change, because payments at
// the provider contain this text.
func (k Key) String() string {
	restoreEpoch := strconv.FormatUint(uint64(k.RestoreEpoch), 10)
	attempt := strconv.FormatUint(uint64(k.Attempt), 10)
	return strings.Join([]string{k.Cluster, restoreEpoch, k.Event.String(), k.Hold.String(), attempt}, ":")
}

// Check validates the key: it must survive a round trip through String and ParseKey.
func (k Key) Check() error {
	_, err := ParseKey(k.String())
	return err
}

// ParseKey is the inverse of Key.String. It accepts only the exact form that String produces.
func ParseKey(s string) (Key, error) {
	parts := strings.Split(s, ":")
	if len(parts) != 5 || !isClusterName(parts[0]) {
		return Key{}, notAKey(s)
	}
	restoreEpoch, epochErr := strconv.ParseUint(parts[1], 10, 32)
	event, eventErr := holdfast.ParseEventID(parts[2])
	hold, holdErr := holdfast.ParseHoldID(parts[3])
	attempt, attemptErr := strconv.ParseUint(parts[4], 10, 32)
	k := Key{
		Cluster:      parts[0],
		RestoreEpoch: holdfast.RestoreEpoch(restoreEpoch),
		Event:        event,
		Hold:         hold,
		Attempt:      holdfast.Attempt(attempt),
	}
	if errors.Join(epochErr, eventErr, holdErr, attemptErr) != nil || k.String() != s {
		return Key{}, notAKey(s)
	}
	return k, nil
}

func notAKey(s string) error {
	return &Error{
		Kind:    Invalid,
		Op:      "parse key",
		Message: fmt.Sprintf("%.200q is not a payment key like main:1:evt_7:hold_…:1", s),
	}
}

func isClusterName(s string) bool {
	for _, c := range []byte(s) {
		if !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.') {
			return false
		}
	}
	return s != "" && len(s) <= ClusterNameBytesMax
}

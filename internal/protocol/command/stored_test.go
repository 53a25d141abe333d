package command_test

import (
	"encoding/hex"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// A request must map to the same idempotency key before and after an upgrade of the frontends, because shards remember
// these keys for a day to recognize retries.
func TestIdempotencyKeysAreStable(t *testing.T) {
	const want = "01020304050607085c48252f6c4ed1c4"
	key := command.NewIdempotencyKey("press", command.KindSwap, holdfast.BuyerID{1, 2, 3, 4, 5, 6, 7, 8, 9},
		holdfast.HoldID{5})
	if got := hex.EncodeToString(key[:]); got != want {
		t.Errorf("%s, want %s", got, want)
	}
	none := command.NewIdempotencyKey("", command.KindSwap, holdfast.BuyerID{1}, holdfast.HoldID{5})
	if none != (holdfast.IdempotencyKey{}) {
		t.Errorf("no text gives the key %x, want %x", none, holdfast.IdempotencyKey{})
	}
}

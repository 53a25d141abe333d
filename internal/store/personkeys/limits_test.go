package personkeys

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// withIdleStore runs a test with a store that applies no requests until the test starts Run.
func withIdleStore(t *testing.T, test func(*testing.T, *Store)) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(Config{Disk: memcluster.NewDisk(1, 4<<30).Mount(), FailStop: &disk.FailStop{Fatal: func(error) {}},
			IsDiskLow: func() bool { return false }, Log: slog.New(slog.DiscardHandler)})
		disktest.Must(t, err)
		test(t, s)
	})
}

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func wantCounts(t *testing.T, s *Store, keys, erased int) {
	t.Helper()
	if got := s.Status(); got.Keys != keys || got.Erased != erased {
		t.Errorf("%d keys and %d erasures, want %d and %d", got.Keys, got.Erased, keys, erased)
	}
}

func holdsOf(numbers ...int) (holds []holdfast.HoldID) {
	for _, n := range numbers {
		holds = append(holds, personKey(n).Hold)
	}
	return holds
}

func TestLimitOfKeysRefusesOnlyNewOnes(t *testing.T) {
	withIdleStore(t, func(t *testing.T, s *Store) {
		ctx := t.Context()
		s.index.keysMax = 2
		go s.Run(ctx)
		wantError(t, "the first key", s.Put(ctx, personKey(1)), nil)
		wantError(t, "the last key", s.Put(ctx, personKey(2)), nil)
		wantError(t, "one more", s.Put(ctx, personKey(3)), holdfast.Overloaded)
		wantError(t, "a repeat", s.Put(ctx, personKey(2)), nil)
		wantError(t, "another node's key", s.Merge(ctx, []holdfast.PersonKey{personKey(4)}, nil), nil)
		wantCounts(t, s, 3, 0)
		wantError(t, "an erasure", s.Erase(ctx, holdsOf(1, 2)), nil)
		wantError(t, "a key after it", s.Put(ctx, personKey(3)), nil)
	})
}

func TestLimitOfErasuresRefusesOnlyNewOnes(t *testing.T) {
	withIdleStore(t, func(t *testing.T, s *Store) {
		ctx := t.Context()
		s.index.erasedMax = 2
		var batch sync.WaitGroup
		batch.Go(func() { wantError(t, "too many at once", s.Erase(ctx, holdsOf(1, 2, 3)), holdfast.Overloaded) })
		batch.Go(func() { wantError(t, "a buyer's key in the same batch", s.Put(ctx, personKey(9)), nil) })
		synctest.Wait()
		go s.Run(ctx)
		batch.Wait()
		wantCounts(t, s, 1, 0)
		wantError(t, "the last erasures", s.Erase(ctx, holdsOf(1, 2, 2)), nil)
		wantError(t, "one more", s.Erase(ctx, holdsOf(3)), holdfast.Overloaded)
		wantError(t, "another node's records", s.Merge(ctx, []holdfast.PersonKey{personKey(8)}, holdsOf(4)), nil)
		wantError(t, "a repeat", s.Erase(ctx, holdsOf(1)), nil)
		wantCounts(t, s, 2, 3)
	})
}

func TestQueuedRequestsAreLimited(t *testing.T) {
	withIdleStore(t, func(t *testing.T, s *Store) {
		put := func(n int) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return s.Put(ctx, personKey(n))
		}
		for n := range requestsMax {
			wantError(t, "a queued request", put(n), holdfast.Unavailable)
		}
		wantError(t, "one more", put(requestsMax), holdfast.Overloaded)
		go s.Run(t.Context())
		synctest.Wait()
		wantCounts(t, s, requestsMax, 0)
	})
}

func TestAnswerOfASyncIsLimited(t *testing.T) {
	for counts, want := range map[[2]uint32]error{
		{syncAnswerRecordsMax, syncAnswerRecordsMax}: nil,
		{syncAnswerRecordsMax + 1, 0}:                errSyncTooLong,
		{0, syncAnswerRecordsMax + 1}:                errSyncTooLong,
	} {
		head, _ := binary.Append([]byte{0, 0, 0}, binary.LittleEndian, counts)
		records := bytes.Repeat([]byte{1}, int(counts[0])*len(holdfast.HoldID{})+int(counts[1])*keyBytes)
		_, err := readSyncBatch(bytes.NewReader(append(head, records...)))
		wantError(t, fmt.Sprint(counts, " erasures and keys"), err, want)
	}
}

package personkeys

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// personKey returns a deterministic test key that differs for each n.
func personKey(n int) holdfast.PersonKey {
	k := holdfast.PersonKey{Salt: [holdfast.PersonSaltBytes]byte{byte(n)}}
	sum := sha256.Sum256([]byte(fmt.Sprint("hold ", n)))
	copy(k.Hold[:], sum[:])
	wrapped := sha256.Sum256([]byte(fmt.Sprint("wrapped ", n)))
	copy(k.Wrapped[:], wrapped[:])
	copy(k.Wrapped[32:], wrapped[:])
	return k
}

// Corruption in the synced part of a key file must not be mistaken for an incomplete last write. Conversely, if a power
// failure leaves a gap in the last write, that gap must not be mistaken for corruption.
func TestDamagedKeyFileIsRefused(t *testing.T) {
	const record = 96
	for name, c := range map[string]struct {
		at      int  // offset of the flipped byte, not counting the 8-byte magic
		rewrite bool // whether an erasure rewrites the segment first
		keys    int  // expected number of keys; 0 if the file must be refused
	}{
		"in the first write":                      {at: 20},
		"in the last write, before whole records": {at: 2*record + 20, keys: 2},
		"at the end":                              {at: 4*record + 20, keys: 4},
		"in a segment that was rewritten":         {at: record + 20, rewrite: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk := memcluster.NewDisk(1, 4<<30)
				dir, err := disk.Mount().Dir("persons")
				disktest.Must(t, err)
				ring := newKeyIndex()
				files, err := openKeyFiles(dir, ring)
				disktest.Must(t, err)
				for _, write := range [][]holdfast.PersonKey{{personKey(1), personKey(2)}, {personKey(3), personKey(4), personKey(5)}} {
					segment, err := files.addKeys(write)
					disktest.Must(t, err)
					for i := range write {
						ring.add(&write[i], segment)
					}
				}
				if c.rewrite {
					disktest.Must(t, files.rewriteSegment(1, ring))
				}
				disktest.Must(t, files.Close())
				disk.Damage("persons/keys-00000001", 8+c.at)
				ring = newKeyIndex()
				files, err = openKeyFiles(dir, ring)
				if err == nil {
					disktest.Must(t, files.Close())
				}
				if got := ring.summary().Keys; (err != nil) != (c.keys == 0) || c.keys > 0 && got != c.keys {
					t.Errorf("%d keys were read, %v", got, err)
				}
			})
		})
	}
}

// The other node gets keys faster than this one copies them, as in a sale with a large store.
func TestAStoreIsSyncedAfterOnePassOverTheBuckets(t *testing.T) {
	withIdleStore(t, func(t *testing.T, s *Store) {
		go s.Run(t.Context())
		other := &Store{index: newKeyIndex()}
		voters := []string{"n1", "n2"}
		dial := func() (net.Conn, error) {
			near, far := net.Pipe()
			go other.ServeSync(far)
			return near, nil
		}
		cluster := Cluster{Self: "n1", Voters: voters, Others: []Member{{ID: "n2", Voters: voters[1:], Dial: dial}}}
		passes := map[string]*pass{}
		added := 0
		round := func() {
			for range syncBatchRecords * 5 / 4 {
				other.index.add(new(personKey(added)), 1)
				added++
			}
			if more := s.syncRound(t.Context(), cluster, passes); !more {
				t.Fatal("the store has caught up")
			}
		}
		for range 3 {
			round()
		}
		if s.SyncedUnder() != nil {
			t.Error("it has counted a node that knows other voters")
		}
		cluster.Others[0].Voters = voters
		before := added
		for rounds := 0; s.SyncedUnder() == nil; rounds++ {
			round()
			if rounds == 30 {
				t.Fatal("it is never synced")
			}
		}
		for i := range before {
			if _, err := s.Get(personKey(i).Hold, personKey(i).Salt); err != nil {
				t.Fatalf("it is synced without key %d: %v", i, err)
			}
		}
	})
}

// A key store that is too large to send to another node in one batch must still be copied completely.
func TestSyncTransfersLargeStoreInBatches(t *testing.T) {
	const many = 20_000
	teacher := newKeyIndex()
	pupil := newKeyIndex()
	for i := range many {
		k := personKey(i)
		k.Salt = [8]byte{byte(i), byte(i >> 8)}
		teacher.add(&k, 1)
	}
	for i := range 100 {
		teacher.erase(personKey(i * 7).Hold)
	}
	lessons := 0
	for from := uint16(0); ; lessons++ {
		theirs := pupil.bucketDigests()
		batch, err := teacher.diff(&theirs, from)
		disktest.Must(t, err)
		if len(batch.erased)+len(batch.keys) > 9000 {
			t.Fatalf("a batch of %d holds and %d keys; got len(batch.erased)+len(batch.keys) = %v, want at most 9000",
				len(batch.erased), len(batch.keys), len(batch.erased)+len(batch.keys))
		}
		for _, h := range batch.erased {
			pupil.erase(h)
		}
		for i := range batch.keys {
			pupil.add(&batch.keys[i], 1)
		}
		from = batch.next
		if !batch.more {
			break
		}
	}
	if pupil.summary() != teacher.summary() || pupil.summary().Keys != many-100 {
		t.Errorf("after %d batches the receiver has %+v, the sender %+v", lessons+1, pupil.summary(), teacher.summary())
	}
	if lessons < 2 {
		t.Errorf("only %d batches: too few to test that a sync continues; got lessons = %v, want at least 2",
			lessons+1, lessons)
	}
}

// The store has more segments than it caches, and is opened anew after each change.
func TestOldKeysAreReadFromDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const segments = cachedSegmentsMax + 3
		files := memcluster.NewDisk(1, 4<<30)
		ctx := t.Context()
		withStore := func(use func(*Store)) {
			s, err := Open(Config{Disk: files.Mount(), FailStop: &disk.FailStop{Fatal: func(error) {}},
				IsDiskLow: func() bool { return false }, Log: slog.New(slog.DiscardHandler)})
			disktest.Must(t, err)
			running, stop := context.WithCancel(ctx)
			go s.Run(running)
			use(s)
			stop()
			synctest.Wait()
			disktest.Must(t, s.Close())
		}
		var keys []holdfast.PersonKey
		for i := range segments * segmentKeysMax {
			k := holdfast.PersonKey{
				Event: holdfast.EventID(1 + i%2),
				Hold:  holdfast.HoldID{0xAB, byte(i), byte(i >> 8), byte(i >> 16), 15: 0xCD},
			}
			keys = append(keys, k)
		}
		corrected := keys[0] // a second key of the oldest hold, in the newest segment
		corrected.Salt[0]++
		var before Status
		withStore(func(s *Store) {
			for part := range slices.Chunk(keys, segmentKeysMax) {
				disktest.Must(t, s.Merge(ctx, part, nil))
			}
			disktest.Must(t, s.Merge(ctx, []holdfast.PersonKey{corrected, corrected}, nil))
			disktest.Must(t, s.Merge(ctx, keys[:10], []holdfast.HoldID{keys[segmentKeysMax].Hold}))
			before = s.Status()
		})
		withStore(func(s *Store) {
			if got := s.Status(); got != before || got.Keys != len(keys) {
				t.Errorf("after a restart: %+v, before: %+v; want the result = %+v, got.Keys = %v",
					got, before, before, len(keys))
			}
			holds := 0
			exported := 0
			for from, first := uint32(0), true; first || from != 0; first = false {
				page, next, err := s.HoldsOfEvent(1, from)
				disktest.Must(t, err)
				holds = holds + len(page)
				from = next
			}
			disktest.Must(t, s.All(func(keys []holdfast.PersonKey, _ []holdfast.HoldID) error {
				exported += len(keys)
				return nil
			}))
			if holds != len(keys)/2-1 || exported != len(keys) || len(s.index.cached) > cachedSegmentsMax {
				t.Errorf("%d holds of event 1, %d keys, %d segments in memory; want holds = %v, exported = %v, len(s.index.cached) <= %v",
					holds, exported, len(s.index.cached), len(keys)/2-1, len(keys), cachedSegmentsMax)
			}
			for _, k := range []holdfast.PersonKey{keys[0], corrected, keys[segmentKeysMax+1]} {
				if got, err := s.Get(k.Hold, k.Salt); err != nil || got != k {
					t.Errorf("the key of %s: %v; got %+v, want %+v", k.Hold, err, got, k)
				}
			}
			disktest.Must(t, s.Erase(ctx, []holdfast.HoldID{corrected.Hold}))
			for number := range uint32(segments + 1) {
				data, _ := readWhole(s.files.dir, segmentFileName(number+1))
				if bytes.Contains(data, corrected.Hold[:]) {
					t.Errorf("segment %d still has an erased key", number+1)
				}
			}
			for i := range segments { // empties the cache
				k := keys[i*segmentKeysMax+2]
				_, err := s.Get(k.Hold, k.Salt)
				disktest.Must(t, err)
			}
			files.Damage("persons/keys-00000001", 100)
			_, err := s.Get(keys[2].Hold, keys[2].Salt)
			if !errors.Is(err, holdfast.Unavailable) ||
				s.FailStop.Failed() == nil {
				t.Errorf("a key in a damaged segment: %v", err)
			}
		})
	})
}

func TestANearlyFullDiskTakesTheKeysOfBuyersWhoHaveSeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(Config{Disk: memcluster.NewDisk(1, 4<<30).Mount(), FailStop: &disk.FailStop{Fatal: func(error) {}},
			IsDiskLow: func() bool { return true }, Log: slog.New(slog.DiscardHandler)})
		disktest.Must(t, err)
		go s.Run(t.Context())
		disktest.Must(t, s.Put(t.Context(), holdfast.PersonKey{Event: 1, Hold: holdfast.HoldID{1}}))
		entry := holdfast.PersonKey{Event: 1, Hold: holdfast.NewBallotEntryID(1, time.Now(), [6]byte{})}
		if err := s.Put(t.Context(), entry); !errors.Is(err, holdfast.Overloaded) {
			t.Errorf("the key of a ballot's entry: %v, want %v", err, holdfast.Overloaded)
		}
	})
}

package personkeys

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/disk/disktest"
	"github.com/holdfast-db/holdfast/internal/memcluster"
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

// A key store that is too large to send to another member in one batch must still be copied completely.
func TestSyncTransfersLargeStoreInBatches(t *testing.T) {
	const many = 20_000
	teacher, pupil := newKeyIndex(), newKeyIndex()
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
		batch := teacher.diff(&theirs, from)
		if len(batch.erased)+len(batch.keys) > 9000 {
			t.Fatalf("a batch of %d holds and %d keys", len(batch.erased), len(batch.keys))
		}
		for _, h := range batch.erased {
			pupil.erase(h)
		}
		for i := range batch.keys {
			pupil.add(&batch.keys[i], 1)
		}
		if from = batch.next; !batch.more {
			break
		}
	}
	if pupil.summary() != teacher.summary() || pupil.summary().Keys != many-100 {
		t.Errorf("after %d batches the receiver has %+v, the sender %+v", lessons+1, pupil.summary(), teacher.summary())
	}
	if lessons < 2 {
		t.Errorf("only %d batches: too few to test that a sync continues", lessons+1)
	}
}

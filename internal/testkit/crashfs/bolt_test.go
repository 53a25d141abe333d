//go:build linux

package crashfs

import (
	"bufio"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"
)

// cuts is the number of power failures. A long run: go test ./internal/testkit/crashfs -run Bolt -cuts 2000 -timeout 1h
var cuts = flag.Int("cuts", 8, "number of power failures under bbolt")

var (
	boltBucket = []byte("bucket")
	boltLast   = []byte("last") // key that stores the number of the last transaction
)

// boltOptions returns the options that holdfast uses for its Raft logs.
func boltOptions() *bbolt.Options {
	return &bbolt.Options{NoFreelistSync: true, FreelistType: bbolt.FreelistMapType}
}

const boltKeys = 300

// boltPut generates the writes of transaction i deterministically, and calls put for each. Some values are larger than
// a page; a nil value deletes the key.
func boltPut(i uint64, put func(key, value []byte) error) error {
	r := rand.New(rand.NewPCG(i, 2))
	for range 1 + r.IntN(8) {
		key := fmt.Appendf(nil, "key-%03d", r.IntN(boltKeys))
		var value []byte
		if r.IntN(4) > 0 {
			value = make([]byte, 8+r.IntN(1<<(4+r.IntN(11))))
			for j := range value {
				value[j] = byte(i) + byte(j)
			}
		}
		if err := put(key, value); err != nil {
			return err
		}
	}
	return nil
}

// writeWithBolt runs in the child process whose power is cut. It keeps adding transactions to a bbolt file, and prints
// the number of each one that commits. plan is the file's path; a trailing "!" disables syncs.
func writeWithBolt(plan string) error {
	path, noSync := strings.CutSuffix(plan, "!")
	o := boltOptions()
	o.NoSync = noSync
	db, err := bbolt.Open(path, 0o600, o)
	if err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	if err := dir.Sync(); err != nil {
		return err
	}
	for {
		last := uint64(0)
		err := db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists(boltBucket)
			if err != nil {
				return err
			}
			if v := b.Get(boltLast); v != nil {
				last = binary.BigEndian.Uint64(v)
			}
			last++
			if err := b.Put(boltLast, binary.BigEndian.AppendUint64(nil, last)); err != nil {
				return err
			}
			return boltPut(last, func(key, value []byte) error {
				if value == nil {
					return b.Delete(key)
				}
				return b.Put(key, value)
			})
		})
		if err != nil {
			return err
		}
		fmt.Println(last)
	}
}

// boltModel is the expected content after a number of transactions.
type boltModel struct {
	last   uint64
	values map[string]string
}

func (m *boltModel) goOn(until uint64) {
	for m.last < until {
		m.last++
		// The error can be ignored, because the callback always returns nil.
		_ = boltPut(m.last, func(key, value []byte) error {
			if value == nil {
				delete(m.values, string(key))
			} else {
				m.values[string(key)] = string(value)
			}
			return nil
		})
	}
}

// check verifies that the bbolt file is not corrupt and contains every confirmed transaction. It may contain one more,
// which was being committed when the power failed.
func (m *boltModel) check(path string, confirmed uint64) (err error) {
	// A damaged page can point outside the mapped file. Turn the resulting memory fault into a panic that can be
	// recovered.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("damaged: %v", r)
		}
	}()
	o := boltOptions()
	o.ReadOnly = true
	if st, err := os.Stat(path); err != nil || st.Size() == 0 {
		return errors.Join(errors.New("the file is missing"), err)
	}
	db, err := bbolt.Open(path, 0o600, o)
	if err != nil {
		return err
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error {
		for bad := range tx.Check() {
			err = errors.Join(err, bad)
		}
		b := tx.Bucket(boltBucket)
		if err != nil || b == nil {
			if b == nil && confirmed > 0 {
				err = errors.Join(err, errors.New("the file is empty"))
			}
			return err
		}
		last := binary.BigEndian.Uint64(b.Get(boltLast))
		if last < confirmed || last < m.last {
			return fmt.Errorf("transaction %d was confirmed, but the last one in the file is %d",
				max(confirmed, m.last), last)
		}
		m.goOn(last)
		if n := b.Stats().KeyN; n != len(m.values)+1 {
			return fmt.Errorf("%d keys, want %d", n, len(m.values)+1)
		}
		for key, value := range m.values {
			if string(b.Get([]byte(key))) != value {
				return fmt.Errorf("%s does not have the value of transaction %d", key, last)
			}
		}
		return nil
	})
}

// powerCut runs writeWithBolt in a child process and cuts the power at the nth disk operation. It returns the number of
// the last transaction that the child reported as committed.
func powerCut(t *testing.T, d *Disk, plan string, nth int, seed uint64) (confirmed uint64, counts Counts) {
	t.Helper()
	frozen := make(chan error, 1)
	go func() { frozen <- d.FreezeAt(nth, 10*time.Second) }()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), helperEnvVar+"="+plan)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	must(t, <-frozen)
	must(t, cmd.Process.Kill())
	counts, err = d.Cut(seed)
	must(t, err)
	// The last number that the child printed is the last transaction confirmed before the power failure.
	for lines := bufio.NewScanner(out); lines.Scan(); {
		fmt.Sscan(lines.Text(), &confirmed)
	}
	_ = cmd.Wait() // Wait returns an error because the child was killed
	must(t, d.Resume())
	return confirmed, counts
}

// boltUnderCuts cuts the power repeatedly while bbolt is writing. It returns an error at the first data loss or
// corruption.
func boltUnderCuts(t *testing.T, loseSyncs, fault string, cuts int) error {
	t.Helper()
	r := rand.New(rand.NewPCG(uint64(cuts), 3))
	m := &boltModel{values: map[string]string{}}
	d := startDisk(t, loseSyncs)
	path := filepath.Join(d.Path(), "bolt.db")
	var counts Counts
	half := 0
	all := uint64(0)
	for i := range cuts {
		var confirmed uint64
		// Pick the disk operation at which the power fails. A transaction takes about five operations, so the failure
		// comes within the first 40 or so transactions.
		nth := 1 + r.IntN(200)
		// Every fourth time, start with a new file and cut the power while bbolt is creating it.
		if i%4 == 0 {
			nth = 1 + r.IntN(12)
			_ = os.Remove(path) // ignore the error: the file may not exist yet
			must(t, d.Sync())
			all = all + m.last
			m = &boltModel{values: map[string]string{}}
		}
		confirmed, counts = powerCut(t, d, path+fault, nth, r.Uint64())
		err := m.check(path, confirmed)
		// bbolt cannot open a half-created file. No data is lost, because no transaction had committed yet. Start over
		// with a new file.
		if err != nil && confirmed == 0 && m.last == 0 {
			half++
			_ = os.Remove(path)
			err = d.Sync()
		}
		if err != nil {
			return fmt.Errorf("cut %d: %w", i+1, err)
		}
	}
	t.Logf("%d power failures, %d of them left an incomplete new file; %d transactions: %+v",
		cuts, half, all+m.last, counts)
	return nil
}

func TestBoltLosesNothingThatItConfirmed(t *testing.T) {
	if err := boltUnderCuts(t, "", "", *cuts); err != nil {
		t.Error(err)
	}
}

// This validates the power-cut test itself: it must detect data loss when bbolt or the disk skips syncs.
func TestAMissingSyncUnderBoltIsSeen(t *testing.T) {
	for _, c := range []struct{ name, forget, plant string }{
		{"bbolt's NoSync", "", "!"},
		{"a disk that loses syncs of the file", `bolt\.db`, ""},
		{"a disk that loses syncs of the folder", `/$`, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			// Allow up to 100 power failures, although the first one usually reveals the data loss.
			err := boltUnderCuts(t, c.forget, c.plant, 100)
			if err == nil {
				t.Error("not detected in a hundred power failures")
			}
			t.Log(err)
		})
	}
}

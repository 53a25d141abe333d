package node_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/personkeys"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/node"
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

// onDisk returns the content of all files in a node's folder of personal data keys.
func onDisk(t *testing.T, disk disk.Disk) string {
	t.Helper()
	dir, err := disk.Dir("persons")
	must(t, err)
	names, err := dir.Names()
	must(t, err)
	var all bytes.Buffer
	for _, name := range names {
		f, err := dir.Open(name)
		must(t, err)
		_, err = io.Copy(&all, f)
		must(t, err)
		f.Close()
	}
	return all.String()
}

func (c *cluster) equalKeyrings() bool {
	for _, n := range c.Nodes {
		if n.PersonKeys().Status() != c.Nodes[0].PersonKeys().Status() {
			return false
		}
	}
	return true
}

func TestErasedKeyIsInNoFileOfAnyMember(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		ctx := t.Context()
		for i := range 5 {
			must(t, c.Nodes[0].PersonKeys().Put(ctx, personKey(i)))
		}
		c.await("all nodes have all keys", c.equalKeyrings)
		for i, n := range c.Nodes {
			if k, err := n.PersonKeys().Get(personKey(3).Hold, personKey(3).Salt); err != nil || k != personKey(3) {
				t.Errorf("node %d has %v, %v", i+1, k, err)
			}
			if wrapped := personKey(3).Wrapped; !strings.Contains(onDisk(t, n.Disk()), string(wrapped[:])) {
				t.Errorf("the key is not in the files of node %d: the test reads the wrong files", i+1)
			}
		}
		must(t, c.Nodes[1].PersonKeys().Erase(ctx, []holdfast.HoldID{personKey(3).Hold}))
		if wrapped := personKey(3).Wrapped; strings.Contains(onDisk(t, c.Nodes[1].Disk()), string(wrapped[:])) {
			t.Error("the node that confirmed the erasure still has the key on disk")
		}
		c.await("all nodes have the erasures", c.equalKeyrings)
		for i, n := range c.Nodes {
			if _, err := n.PersonKeys().Get(personKey(3).Hold, personKey(3).Salt); !errors.Is(err, holdfast.ErrErased) {
				t.Errorf("node %d answers %v, want %v", i+1, err, holdfast.ErrErased)
			}
			// Poll, because the node may still be rewriting its files after learning of the erasure.
			c.await(fmt.Sprintf("the key is in no file of node %d", i+1), func() bool {
				wrapped := personKey(3).Wrapped
				return !strings.Contains(onDisk(t, n.Disk()), string(wrapped[:]))
			})
			if k, err := n.PersonKeys().Get(personKey(4).Hold, personKey(4).Salt); err != nil || k != personKey(4) {
				t.Errorf("node %d has lost another key: %v, %v", i+1, k, err)
			}
		}
	})
}

func TestReturningMemberLearnsAboutErasures(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		ctx := t.Context()
		hold := personKey(1).Hold
		must(t, c.Nodes[0].PersonKeys().Put(ctx, personKey(1)))
		c.await("all nodes have the key", c.equalKeyrings)
		c.Kill(2)
		for _, n := range c.Nodes[:2] {
			must(t, n.PersonKeys().Erase(ctx, []holdfast.HoldID{hold}))
		}
		c.open(2)
		c.await("the restarted node has the erasure", func() bool {
			_, err := c.Nodes[2].PersonKeys().Get(hold, personKey(1).Salt)
			return errors.Is(err, holdfast.ErrErased)
		})
		if wrapped := personKey(1).Wrapped; strings.Contains(onDisk(t, c.Nodes[2].Disk()), string(wrapped[:])) {
			t.Error("the restarted node still has the key on disk")
		}
		for i, n := range c.Nodes {
			if err := n.PersonKeys().Put(ctx, personKey(1)); !errors.Is(err, holdfast.ErrErased) {
				t.Errorf("node %d accepted a key for an erased hold: %v, want %v", i+1, err, holdfast.ErrErased)
			}
		}
	})
}

// A node that was down when a buyer's personal data was erased still accepts an encryption key for that data. When
// the nodes sync, the erasure must win, and the key must not spread to other nodes.
func TestErasureWinsOverALateKey(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		ctx := t.Context()
		hold := personKey(1).Hold
		c.Kill(2)
		for _, n := range c.Nodes[:2] {
			must(t, n.PersonKeys().Erase(ctx, []holdfast.HoldID{hold}))
		}
		c.Kill(0)
		c.Kill(1)
		c.open(2) // this node runs alone, so it cannot learn of the erasure
		must(t, c.Nodes[2].PersonKeys().Put(ctx, personKey(1)))
		c.open(0)
		c.open(1)
		c.await("all agree", func() bool { return c.equalKeyrings() && c.Nodes[0].PersonKeys().Status().Erased == 1 })
		for i, n := range c.Nodes {
			if _, err := n.PersonKeys().Get(hold, personKey(1).Salt); !errors.Is(err, holdfast.ErrErased) {
				t.Errorf("node %d answers %v, want %v", i+1, err, holdfast.ErrErased)
			}
			if s := n.PersonKeys().Status(); s.Keys != 0 {
				t.Errorf("node %d has %d keys, want 0", i+1, s.Keys)
			}
		}
	})
}

func TestKeysAndErasuresSurviveCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newNodes(t, 1, node.Config{})
		defer c.closeAll()
		c.Disks[0].SetFaults(memcluster.Faults{TearTails: true, SyncTime: 2 * time.Millisecond})
		kept := map[int]bool{}
		gone := map[int]bool{}
		for round := range 40 {
			c.open(0)
			for n := range kept {
				if k, err := c.Nodes[0].PersonKeys().Get(personKey(n).Hold, personKey(n).Salt); err != nil ||
					k != personKey(n) {
					t.Fatalf("round %d: key %d is %v, %v", round, n, k, err)
				}
			}
			files := onDisk(t, c.Nodes[0].Disk())
			// Check every encryption key that was written before an earlier crash, whether or not the write was
			// acknowledged.
			for n := range 3 * round {
				wrapped := personKey(n).Wrapped
				_, err := c.Nodes[0].PersonKeys().Get(personKey(n).Hold, personKey(n).Salt)
				if erased := errors.Is(err, holdfast.ErrErased); gone[n] && !erased {
					t.Fatalf("round %d: erased key %d is %v", round, n, err)
				} else if erased && strings.Contains(files, string(wrapped[:])) {
					t.Fatalf("round %d: key %d was erased, but is on disk", round, n)
				}
			}
			living := c.Nodes[0]
			var mu sync.Mutex
			dead := false // set at the crash; calls that return later do not count as acknowledged
			var calls sync.WaitGroup
			for i := range 3 {
				calls.Go(func() {
					n := 3*round + i
					err := living.PersonKeys().Put(t.Context(), personKey(n))
					if err == nil && i == 0 {
						err = living.PersonKeys().Erase(t.Context(), []holdfast.HoldID{personKey(n).Hold})
					}
					mu.Lock()
					defer mu.Unlock()
					if dead {
						return
					}
					if err == nil && i == 0 {
						gone[n] = true
					} else if err == nil {
						kept[n] = true
					}
				})
			}
			// Vary the delay, so that each round crashes at a different point of the writes.
			time.Sleep(time.Duration(round) * 400 * time.Microsecond)
			mu.Lock()
			dead = true
			mu.Unlock()
			c.Kill(0)
			calls.Wait()
		}
		if len(kept) < 40 || len(gone) < 5 {
			t.Errorf("only %d keys and %d erasures were acknowledged: too few for this test; want len(kept) >= 40, len(gone) >= 5",
				len(kept), len(gone))
		}
		c.open(0)
	})
}

func TestPutRefusesInvalidKeys(t *testing.T) {
	inCluster(t, 1, node.Config{}, func(t *testing.T, c *cluster) {
		ctx := t.Context()
		n := c.Nodes[0]
		k := personKey(1)
		for i := range 8 {
			k.Salt[7] = byte(i)
			must(t, n.PersonKeys().Put(ctx, k))
		}
		if err := n.PersonKeys().Put(ctx, k); err != nil {
			t.Errorf("the same key again gave %v", err)
		}
		k.Salt[7] = 8
		if err := n.PersonKeys().Put(ctx, k); !errors.Is(err, holdfast.Denied) {
			t.Errorf("a ninth key of one hold gave %v, want %v", err, holdfast.Denied)
		}
		k.Salt[7] = 7
		k.Wrapped[0]++
		if err := n.PersonKeys().Put(ctx, k); !errors.Is(err, holdfast.Invalid) {
			t.Errorf("another key under the same name gave %v, want %v", err, holdfast.Invalid)
		}
		if err := n.PersonKeys().Put(ctx, holdfast.PersonKey{}); !errors.Is(err, holdfast.Invalid) {
			t.Errorf("a key without a hold gave %v, want %v", err, holdfast.Invalid)
		}
		if err := n.PersonKeys().Erase(ctx, make([]holdfast.HoldID, personkeys.EraseMax+1)); !errors.Is(err,
			holdfast.Invalid) {
			t.Errorf("too many keys at once gave %v, want %v", err, holdfast.Invalid)
		}
		if _, err := n.PersonKeys().Get(personKey(2).Hold, personKey(2).Salt); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("a key that was never stored gave %v, want %v", err, holdfast.NotFound)
		}
		gone, cancel := context.WithCancel(ctx)
		cancel()
		if err := n.PersonKeys().Put(gone, personKey(3)); err != nil && !errors.Is(err, holdfast.Unavailable) &&
			!errors.Is(err, holdfast.Overloaded) {
			t.Errorf("a cancelled call returned %v", err)
		}
	})
}

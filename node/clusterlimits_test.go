package node_test

import (
	"crypto/sha256"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/admission"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/internal/store/coldstore"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/node"
)

func TestLagOfAHealthyVoterIsLimited(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("gala", 10, eventspec.HoldRules{})
		time.Sleep(time.Minute) // until the shard is idle, and at its preferred node
		i := c.awaitLeader(shard)
		leader := c.Nodes[i]
		open := &command.SetSale{Header: c.header(shard, event), State: holdfast.SaleOpen}
		time.Sleep(2 * time.Second) // a follower reports its last index with the next append
		matched := leader.Status().Shards[shard].LastIndex
		c.isolate((i + 1) % 3)
		defer c.Network.HealAll()
		last := matched
		for excess, want := range []int{3, 2} {
			for last < matched+node.CaughtUpLagMax+uint64(excess) {
				reply := submit(leader, shard, open)
				must(t, reply.Err)
				last = reply.LogPosition.Index
			}
			if healthy := leader.Status().Shards[shard].HealthyVoters; len(healthy) != want {
				t.Errorf("with one voter %d entries behind, %v are healthy; want %d", last-matched, healthy, want)
			}
		}
	})
}

func TestOffloadWaitsWhileHoldsAreAtTheLimit(t *testing.T) {
	inCluster(t, 1, node.Config{Shards: 1, OffloadAfter: time.Second}, func(t *testing.T, c *cluster) {
		event, shard := c.event("busy", 100, eventspec.HoldRules{})
		var last *command.Hold
		for i := range byte(node.OffloadHoldsMax) {
			last = c.hold(shard, event, i+1, holdfast.SeatIndex(i))
			c.expect(holdfast.OK, shard, last)
		}
		f := c.finishedEvent("gala")
		f.offload()
		f.reload() // an event without a date is due only after a reload
		time.Sleep(30 * time.Second)
		if f.coldOn(0) != nil {
			t.Error("an event was offloaded during another's sale")
		}
		c.expect(holdfast.OK, shard, c.release(shard, last))
		f.awaitOffloaded()
	})
}

func TestNameOfAFrontendIsLimited(t *testing.T) {
	inCluster(t, 1, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("gala", 10, eventspec.HoldRules{})
		longest := strings.Repeat("f", node.FrontendNameMax)
		must(t, c.Nodes[0].ReportLatency(shard, event, longest, admission.Report{}))
		err := c.Nodes[0].ReportLatency(shard, event, longest+"f", admission.Report{})
		if !errors.Is(err, holdfast.Invalid) {
			t.Errorf("a longer name: %v, want %v", err, holdfast.Invalid)
		}
	})
}

func TestQuestionAboutColdFilesIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, err := memcluster.NewDisk(1, 1<<30).Mount().Dir(coldstore.DirName)
		must(t, err)
		files, err := coldstore.Open(dir)
		must(t, err)
		export := []byte("an event")
		hash := coldstore.Hash(sha256.Sum256(export))
		must(t, files.Put(hash, export))
		for excess, want := range []bool{true, false} {
			asking, answering := net.Pipe()
			go files.Serve(answering)
			hashes := slices.Repeat([]coldstore.Hash{hash}, coldstore.HashesPerRequestMax+excess)
			if got := coldstore.PeerHas(asking, hashes); got != want {
				t.Errorf("the node confirms %d files: %t, want %t", len(hashes), got, want)
			}
		}
	})
}

func TestReadOfTheDirectoryWritesAnEntryAfterALimitedTime(t *testing.T) {
	inCluster(t, 1, node.Config{}, func(t *testing.T, c *cluster) {
		indexAfter := func(pause time.Duration) uint64 {
			time.Sleep(pause)
			at, err := c.Nodes[0].ReadDirectory(t.Context(), false, func(*directory.Machine) {})
			must(t, err)
			return at.Index
		}
		first := indexAfter(2 * node.DirectoryTimeAgeMax)
		before := indexAfter(node.DirectoryTimeAgeMax-time.Millisecond) - first
		if after := indexAfter(time.Millisecond) - first; before != 0 || after != 1 {
			t.Errorf("%d entries before the limit and %d at it, want 0 and 1", before, after)
		}
	})
}

package node_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/node"
)

// A follower's state can briefly move backwards: Raft may install a snapshot that is older than the follower's state,
// and then apply the later entries again. Even so, the revisions that Watch reports must never decrease.
func TestWatcherNeverGetsAnOlderRevision(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 100, eventspec.HoldRules{ManyOpenHolds: true})
		follower := c.Nodes[(c.awaitLeader(shard)+1)%len(c.Nodes)]
		time.Sleep(time.Second) // wait until the event has been replicated to the follower
		view, _, err := follower.StateView(t.Context(), shard, true)
		must(t, err)
		var older bytes.Buffer
		_, err = view.WriteTo(&older)
		must(t, err)
		view.Release()

		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		seen := holdfast.Revision(0)
		watched := make(chan error)
		go func() {
			watched <- follower.Watch(ctx, shard, event, 0, func(ch holdfast.Changes) error {
				if ch.Revision < seen {
					t.Errorf("a watcher at revision %d was sent %d", seen, ch.Revision)
				}
				seen = ch.Revision
				return nil
			})
		}()
		time.Sleep(100 * time.Millisecond)
		c.do(shard, c.hold(shard, event, 1, 1, 2, 3))
		time.Sleep(500 * time.Millisecond)
		must(t, follower.FallBack(shard, &older))
		err = <-watched
		if seen < 3 {
			t.Errorf("the watcher saw revision %d, then %v, want at least 3", seen, err)
		}
	})
}

package node_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/internal/cluster/upgrade"
	"github.com/holdfast-db/holdfast/node"
)

func TestNewClusterHasTheLatestVersion(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		for _, n := range c.Nodes {
			if v := n.Status().ClusterVersion; v != upgrade.Latest {
				t.Errorf("version %d, want %v", v, upgrade.Latest)
			}
		}
	})
}

func TestStartedWaitsForCatchingUpButNotForALeader(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		c.await("a node has started", c.Nodes[0].Started)
		c.Kill(1)
		c.Kill(2)
		c.await("the leader is lost", func() bool { return !c.Nodes[0].Ready() })
		if !c.Nodes[0].Started() {
			t.Error("not started without a leader")
		}
		c.Kill(0)
		c.open(0)
		if c.Nodes[0].Started() {
			t.Error("started before it could catch up")
		}
		c.await("a single node has started", c.Nodes[0].Started)
	})
}

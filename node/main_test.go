package node_test

import (
	"testing"

	"go.uber.org/goleak"
)

// A failed leadership transfer leaves goroutines of the Raft library blocked: see testcluster.InBubble.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leadershipTransfer"),
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leaderLoop.func2"))
}

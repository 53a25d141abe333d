package sim

import (
	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/node"
)

// Sabotage replaces parts of the system with deliberately broken ones, to prove that the checkers detect the bugs. The
// zero value breaks nothing.
type Sabotage struct {
	// Submit replaces Cluster.Submit when a simulated client sends a batch of commands directly to a node.
	Submit func(c *Cluster, i int, b node.Batch) node.Reply
	// StaleReads, if it returns true, makes a node answer linearizable reads without confirming that it is the leader.
	StaleReads func(n *node.Node) bool
	// FreshIDs makes simulated clients retry an unanswered command with a new id, so that the command may be executed
	// twice.
	FreshIDs bool
	// Clock replaces a node's clock.
	Clock func(node.Clock) node.Clock
	// LoseSyncs makes disks report a successful sync without making the data durable. It takes effect once the sale is
	// open.
	LoseSyncs bool
	// AlterLogEntry changes an entry that a node reads from its log.
	AlterLogEntry func(node string, l *raft.Log)
	// Provider replaces the payment provider of frontends.
	Provider func(payment.Provider) payment.Provider
	// SkipReceipts makes frontends mark receipt emails as sent without sending them.
	SkipReceipts bool
}

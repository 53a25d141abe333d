// Package node implements one member of a cluster. A cluster is divided into shards. Each shard is a Raft group with
// its own log and state machine, and every node has a replica of every shard. Shard 0, the directory, records which
// shard stores which event, such as a concert. The other shards, the sales shards, store the events and sell their
// seats.
//
// For the shards that it leads, a node packs commands into log entries, replicates them with hashicorp/raft, applies
// them, and answers the callers. Start with Node.Submit in submit.go.
//
// # The path of a command
//
// A caller passes a Batch of encoded commands to Submit. The batch waits in the leader's command queue (batch.go). A
// full queue refuses new batches. The proposer takes the queued batches, packs them into one log entry, and proposes
// the entry to Raft (propose.go). When a quorum has the entry on disk, the applier runs it through the state machine
// (apply.go), and each batch receives its results (commits.go).
//
// An entry is "in flight" from the moment it is packed until it is applied or has failed. Thousands of commands can
// share one entry, and the node creates no goroutine or channel per command.
//
// # Leadership
//
// A new leader first proposes an entry without commands, the barrier. When the barrier is applied, all entries of
// earlier terms are applied too. From then on the leader serves the shard: it answers reads and proposes commands.
//
// A leader whose disk stalls stops serving, although Raft may still consider it the leader (slowdisk.go). If the disk
// recovers before another node is elected, the leader proposes a new barrier and serves again in the same Raft term.
// One term can thus contain several periods of serving. To tell them apart, the node keeps a local counter, the leader
// epoch, which it increments whenever it is elected or its disk stalls.
//
// # Guarantees
//
// Each batch is answered exactly once, in one of three ways:
//
//   - Without an error: its commands were executed, and a quorum has them on disk.
//   - With an error of kind holdfast.Unknown: its commands may have been executed, or may still be. To find out, the
//     caller submits them again with the same command ids. The shard executes each id at most once.
//   - With any other error: its commands were not executed.
//
// Read sees every command that was acknowledged before the call. To ensure this, the leader first has a quorum
// confirm that it still leads. A caller that accepts stale data skips this wait (read.go). CatchUp makes
// any replica current, so that a stale read can be trusted (catchup.go).
//
// Watch streams an event's changes, and works on any replica. A watcher that falls too far behind gets the full current
// state instead of the changes that it missed (watch.go).
//
// Slow readers of the state, such as snapshots, do not block the shard. They read a copy-on-write view while the state
// machine keeps applying entries.
//
// # Time
//
// A hold reserves seats for a limited time. That time is measured on the shard's hold clock, which only log entries
// advance. Each entry carries a clock delta: the time since the leader's previous entry, measured on a monotonic clock
// and capped at half a second. The hold clock is the sum of all deltas. It therefore stands still while there is no
// leader, and a failover, a paused process or a jump of the wall clock cannot expire a hold early.
//
// While a hold or anything else is waiting to expire, an idle leader writes empty entries to keep the clock advancing.
//
// # Failures
//
// If an assertion fails in a state machine, the node halts its replica of that shard, and its other shards continue
// (group.halt). A disk write error stops the whole node: Node.Failed delivers the error, and the process should exit.
//
// The package works around these defects of hashicorp/raft. The numbers are its GitHub issues.
//
//   - A vote is not saved atomically (#661, package storage).
//   - A leadership transfer may never end (#696, leadertasks.go).
//   - The same snapshot may be installed again and again (#697, snapshot.go).
//   - A follower can take up to three heartbeat timeouts to notice a dead leader (shard.go).
//
// # Parts in other packages
//
// In internal/store:
//
//	disk        the interface to the disk
//	storage     the node's identity, Raft logs and snapshots
//	archive     keeps and verifies all applied entries
//	personkeys  stores the encryption keys of buyers' personal data, outside the log
//
// In internal/cluster:
//
//	transport   connects the nodes
//	holdclock   measures the clock deltas
//	admission   decides how many visitors to admit from the waiting room
//	outbox      assigns pending captures, refunds and emails to workers, which run in the frontends
//	upgrade     keeps new kinds of commands out of the log until all nodes support them
//	tally       collects statistics, which a server exports as metrics
//	raftlog     passes the Raft library's messages to slog
package node

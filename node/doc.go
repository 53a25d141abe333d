// Package node is one member of a cluster. It has a replica of every shard. For the shards that it leads, it packs
// commands into log entries, replicates them with Raft, applies them, and answers the callers.
//
// # The path of a command
//
// Submit takes a Batch: encoded commands of one shard that go into the same log entry. Batches wait in a queue
// (batch.go), which refuses new ones when it has too many commands or bytes. One goroutine (propose.go) packs the
// queued batches into an entry, adds the time since the previous entry, and proposes it. When a majority has the entry
// on disk, the node applies it to the state machine and passes each batch its results (apply.go). The method that Raft
// calls for this is named ApplyBatch, after a batch of log entries; it has nothing to do with the type Batch.
//
// Thousands of commands can share one entry, and the node creates no goroutine or channel per command. An entry is in
// flight from its packing until it is applied or has failed.
//
// # Leadership
//
// A new leader first proposes an entry without commands, the barrier. When the barrier is applied, all entries of
// earlier terms are applied too. From then on the leader serves the shard: it answers reads and proposes commands.
//
// A leader whose disk stalls stops serving, although Raft may still consider it the leader. If the disk
// recovers before another member is elected, it proposes a new barrier and resumes serving in the same Raft term. So
// the term cannot identify a period of uninterrupted leadership. A local counter does that: the leader epoch.
//
// # Guarantees
//
// Each batch is answered once. Without an error, its commands were executed at the returned log position, and a
// majority has them on disk. An error of kind Unknown means that they may have been executed, or may still be: the
// caller must repeat them with the same ids to find out. Any other error means that they were not executed.
// proposer.classifyRaftError decides which.
//
// Read waits for a log entry that was packed after the call, so it sees every command that was acknowledged before the
// call. A caller that accepts stale data skips this wait (read.go).
//
// Watch streams an event's changes, and works on any replica. A watcher that falls too far behind gets the full current
// state instead of the changes that it missed (watch.go).
//
// Snapshots, state hashes and seat maps are written from copy-on-write views while the state machine keeps applying
// entries.
//
// # Time
//
// Holds expire by the shard's hold clock, which is the sum of the clock deltas in its entries. A delta is the time
// since the leader's previous entry, on its monotonic clock, and at most ClockDeltaMax. So the hold clock stops while
// there is no leader, and no failover, pause or jump of the wall clock expires a hold early. If no commands arrive,
// the leader writes empty entries to keep the clock advancing. It does so only while a timer is running, such as that
// of a hold.
//
// # Failures
//
// A failed assertion of a state machine stops its shard on this node only (group.halt). A write error of the disk stops
// the node: Failed reports it, and the process should end. A leader whose disk stalls stops serving (slowdisk.go).
//
// The package works around these defects of hashicorp/raft:
//
//   - A vote is not saved atomically (#661, package storage).
//   - A leadership transfer may never end (#696, leadertasks.go).
//   - The same snapshot may be installed again and again (#697, snapshot.go).
//   - Election timeouts fire late (shard.go).
//
// # Subpackages
//
//	disk        the interface to the disk
//	storage     the member's identity, Raft logs and snapshots
//	archive     keeps and verifies all applied entries
//	transport   connects the members
//	personkeys  keeps the keys to personal data outside the log
//	holdclock   measures the clock deltas
//	admission   decides how many visitors to admit from the waiting room
//	outbox      assigns pending captures, refunds and mails to workers, which run in the frontends
//	upgrade     keeps new commands out of the log until all members support them
//	tally       collects statistics, which package metrics exports
//	raftlog     passes the Raft library's messages to slog
//	sim         a network and disks in memory, for tests
//
// Code behind faultinject.Active is a deliberate bug that shows whether the tests notice it. Normal builds do not
// contain it.
package node

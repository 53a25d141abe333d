package node

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Batch is a sequence of encoded commands for one shard. They go into the same log entry, in order.
type Batch struct {
	Shard holdfast.ShardID
	// Commands are the encoded commands. The caller must validate them with command.Decoder.CheckBatch, and must not
	// modify them until Done is called.
	Commands []byte
	Count    int // number of commands, from CheckBatch
	// Priority is true if every command releases seats or completes a payment. Part of the leader's command queue is
	// reserved for such batches, and a node with a nearly full disk still accepts them. See command.Kind.HasPriority.
	Priority bool
	// Author identifies the organizer or operator who sent the commands, for the audit log. It is empty for buyers.
	Author string
	// Deadline is when the caller stops waiting. A batch that is still queued then is not executed. The zero value
	// means no deadline.
	Deadline time.Time
	// Linger is how long the batch may wait for others to share its log entry, like linger.ms in Kafka. More than 5 ms
	// count as 5 ms.
	Linger time.Duration
	// Done is called exactly once, from a goroutine of the node. It must not block, because the shard waits for it.
	Done func(Reply)
}

// A Reply is the result of a batch of commands.
type Reply struct {
	// LogPosition identifies the log entry that contained the batch. LogPosition.Slot is the index of the batch's first
	// command within that entry.
	LogPosition holdfast.LogPosition
	// Results holds one encoded result for each command, in order. The receiver of the Reply owns the slice.
	Results []byte
	// ReplicateTime is the time from building the log entry until the entry was committed. ApplyTime is the time from
	// the commit until this reply.
	ReplicateTime, ApplyTime time.Duration
	// Err is nil or a *holdfast.Error. With an error there are no results. Kind Unknown means that the commands may
	// have been executed, or may still be; every other kind means that they were not executed.
	Err error
}

// Limits of the queue in which batches of commands wait for a shard. A batch that would exceed them is refused at once.
const (
	// queueCommandsMax and queueBytesMax limit the queue to what a shard can execute in about 250 ms at its highest
	// measured throughput. Beyond that, it is better for callers to retry later than to wait.
	queueCommandsMax = 1 << 17
	queueBytesMax    = 16 << 20
	// One quarter of the queue is reserved for priority batches, so that a flood of new holds cannot block payments.
	queueReserveDivisor = 4
)

// batchQueue holds the batches that are waiting to go into a log entry, in order of arrival.
type batchQueue struct {
	batches      []Batch // only batches[head:] are still queued
	head         int
	totalBytes   int
	commandCount int
}

func (q *batchQueue) len() int { return len(q.batches) - q.head }

// hasRoom reports whether a batch fits into the queue.
func (q *batchQueue) hasRoom(b *Batch) bool {
	bytesMax := queueBytesMax
	commandsMax := queueCommandsMax
	if !b.Priority {
		bytesMax -= bytesMax / queueReserveDivisor
		commandsMax -= commandsMax / queueReserveDivisor
	}
	return q.totalBytes+len(b.Commands) <= bytesMax && q.commandCount+b.Count <= commandsMax
}

func (q *batchQueue) push(b Batch) {
	// Once more than half of the slice has been consumed, move the rest to the front to reuse the space.
	if q.head > len(q.batches)/2 {
		n := copy(q.batches, q.batches[q.head:])
		clear(q.batches[n:])
		q.batches = q.batches[:n]
		q.head = 0
	}
	q.batches = append(q.batches, b)
	q.totalBytes += len(b.Commands)
	q.commandCount += b.Count
}

// takeBatches dequeues as many batches as fit into one log entry, and appends them to taken. The first batch is taken
// even if it exceeds the limits. Batches whose deadline has passed are appended to expired instead. Both slices are
// returned.
func (q *batchQueue) takeBatches(limits entryLimits, now time.Time, taken, expired []Batch) (_, _ []Batch) {
	bytes := 0
	commands := 0
	for q.len() > 0 {
		b := &q.batches[q.head]
		switch {
		case !b.Deadline.IsZero() && b.Deadline.Before(now):
			expired = append(expired, *b)
		case commands > 0 && (bytes+len(b.Commands) > limits.bytesMax || commands+b.Count > limits.commandsMax):
			return taken, expired
		default:
			bytes += len(b.Commands)
			commands += b.Count
			taken = append(taken, *b)
		}
		q.pop()
	}
	return taken, expired
}

func (q *batchQueue) pop() {
	b := &q.batches[q.head]
	q.totalBytes -= len(b.Commands)
	q.commandCount -= b.Count
	*b = Batch{} // lets the garbage collector free the commands
	q.head++
	if q.head == len(q.batches) {
		q.batches = q.batches[:0]
		q.head = 0
	}
}

// drain empties the queue and returns its batches.
func (q *batchQueue) drain() []Batch {
	all := append([]Batch(nil), q.batches[q.head:]...)
	*q = batchQueue{}
	return all
}

// entryLimits limit the size of a Raft log entry and the number of entries being replicated at once.
type entryLimits struct {
	inFlightMax int // maximum number of entries in flight: packed and not yet applied
	bytesMax    int // maximum size of an entry's commands; a larger batch gets an entry of its own
	commandsMax int // maximum number of commands in an entry
}

// defaultLimits allows two log entries in flight, so that the leader can write one while the followers write the other.
// An entry of 512 KiB has room for 9,500 single-seat holds and takes 7 ms to apply. Lower limits reduce throughput, and
// higher ones only add latency; see BenchmarkEntryLimits.
var defaultLimits = entryLimits{inFlightMax: 2, bytesMax: 512 << 10, commandsMax: 16 << 10}

package node

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/holdclock"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file waits for proposed log entries to commit or fail, and sends the results to the waiting callers.

// takeInFlight finds the proposed log entry whose encoding is data, removes it from p.inFlight and returns it. The
// caller must then reply to the batches in that entry. The result is nil if data came from another leader or from disk.
//
// When Raft applies an entry that this node proposed, it passes the original slice, not a copy. Comparing the addresses
// of the first bytes is therefore enough.
func (p *proposer) takeInFlight(data []byte) *entry {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, e := range p.inFlight {
		if len(e.data) > 0 && &e.data[0] == &data[0] {
			p.removeInFlight(i)
			return e
		}
	}
	return nil
}

// removeInFlight deletes element i of p.inFlight. The caller must hold p.mu.
func (p *proposer) removeInFlight(i int) {
	if p.inFlight[i].commandCount == 0 {
		p.emptyInFlight--
	}
	p.inFlight = slices.Delete(p.inFlight, i, i+1)
	if len(p.inFlight) == 0 && p.noneInFlight != nil {
		close(p.noneInFlight)
		p.noneInFlight = nil
	}
}

// cacheMachineState copies the facts that the proposer needs from the state machine, so that the proposer never has to
// lock the machine. It is called after each log entry is applied.
func (p *proposer) cacheMachineState(machineHasTimers bool, nextScheduledMs int64, dedupUsage tableUsage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.machineHasTimers = machineHasTimers
	p.nextScheduledMs = nextScheduledMs
	p.dedupUsage = dedupUsage
}

// answerEntry replies to the commands and reads that were waiting for a log entry to be applied. If that entry is a new
// leader's first (the barrier), the leader starts serving.
func (p *proposer) answerEntry(e *entry, position holdfast.LogPosition, out *command.Output) {
	now := p.clock.Monotonic()
	p.mu.Lock()
	if e.isBarrier && p.leading && e.leaderEpoch == p.leaderEpoch {
		p.serving = true
		p.term = position.Term
		p.stopwatch.Start(now)
	}
	if p.lastUnapplied == e {
		p.lastUnapplied = nil
	}
	p.mu.Unlock()
	p.notify()      // there is room for another entry in flight now
	if e.answered { // setDiskStalled has already sent an error
		return
	}
	// out is reused for the next log entry, so copy the results. Each batch gets its own part of the copy. out.Ends[i]
	// is the offset at which the result of command i ends.
	results := append([]byte(nil), out.Results...)
	start := uint32(0)
	commandsSoFar := 0
	for i := range e.batches {
		b := &e.batches[i]
		position.Slot = uint32(commandsSoFar) // index of the batch's first command within the entry
		commandsSoFar += b.Count
		end := out.Ends[commandsSoFar-1]
		b.Done(Reply{LogPosition: position, Results: results[start:end:end],
			ReplicateTime: e.committedAt - e.packedAt, ApplyTime: now - e.committedAt})
		start = end
	}
	for _, c := range e.reads {
		c <- nil
	}
}

// awaitCommits is the goroutine that waits for Raft to commit or reject each proposed entry. It reports failures to the
// callers; successes are reported when the entry is applied. Waiting for Raft cannot be cancelled, so proposer.close
// waits for this goroutine only up to a timeout.
func (p *proposer) awaitCommits() {
	defer close(p.commitsDone)
	for e := range p.proposed {
		if err := e.future.Error(); err != nil {
			p.failIfInFlight(e, err)
			continue // the applier or failAllInFlight may have taken the entry first, and still be using it
		}
		p.mu.Lock()
		p.transferRefusalsSince = 0 // Raft accepts entries again
		p.mu.Unlock()
		p.recycle(e)
	}
}

// failIfInFlight removes a failed entry from p.inFlight and sends its callers an error. It does nothing if the entry is
// no longer in flight, because the code that removed the entry also answers its callers.
func (p *proposer) failIfInFlight(e *entry, err error) {
	p.mu.Lock()
	i := slices.Index(p.inFlight, e)
	found := i >= 0
	if found {
		p.removeInFlight(i)
	}
	if found && e.isBarrier && e.leaderEpoch == p.leaderEpoch {
		// The failed entry was the barrier: the first entry of a new leader, which must be applied before the leader
		// can serve. Let the leader propose another barrier.
		p.barrierProposed = false
	}
	p.mu.Unlock()
	if found {
		p.failEntry(e, err)
		p.notify()
	}
}

// failEntry sends an error to the callers that wait for a log entry. The entry must no longer be in p.inFlight.
func (p *proposer) failEntry(e *entry, err error) {
	failure := p.classifyRaftError(err)
	if !e.answered {
		answerWithError(e.batches, e.reads, failure)
	}
}

// recycle clears an entry with which the applier has finished, and keeps it for newEntry to reuse.
func (p *proposer) recycle(e *entry) {
	clear(e.batches)
	clear(e.reads)
	*e = entry{batches: e.batches[:0], reads: e.reads[:0]}
	p.mu.Lock()
	p.spareEntries = append(p.spareEntries, e)
	p.mu.Unlock()
}

// classifyRaftError converts Raft's error for a log entry into the error that the entry's callers receive. Two of
// Raft's errors prove that the entry never reached the log, so the callers are told that nothing was attempted. After
// any other error, the outcome of the commands is unknown.
func (p *proposer) classifyRaftError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		p.backOff(false)
		return p.notLeaderError()
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		p.backOff(true)
		return p.newError(holdfast.Unavailable, "leadership of the shard is being transferred; nothing was attempted",
			retryAfterElection)
	default:
		// Leadership was lost, Raft stopped, or the disk failed. The entry may still be committed by another node.
		return &holdfast.Error{
			Kind:    holdfast.Unknown,
			Shard:   p.shard,
			Err:     err,
			Message: "the shard lost its leader during the request, and its outcome is unknown; repeat the request with the same ids",
		}
	}
}

// backOff delays the next proposal after Raft has refused an entry. During a leadership transfer, it also records the
// time of the first refusal.
func (p *proposer) backOff(dueToTransfer bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.backOffUntil = time.Now().Add(p.tickInterval / 4)
	if dueToTransfer && p.transferRefusalsSince == 0 {
		p.transferRefusalsSince = max(p.clock.Monotonic(), 1) // at least 1, because 0 means "no refusals"
	}
}

// transferStuckFor returns how long Raft has been refusing entries because of a leadership transfer, or 0 if it is not
// refusing them.
func (p *proposer) transferStuckFor() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.transferRefusalsSince == 0 {
		return 0
	}
	return p.clock.Monotonic() - p.transferRefusalsSince
}

// refuseAll fails all queued batches with err and makes the proposer refuse all future ones. If it is called more than
// once, future batches get the first error.
func (p *proposer) refuseAll(err error) {
	p.mu.Lock()
	if p.stopErr == nil {
		p.stopErr = err
	}
	p.leading = false
	p.serving = false
	batches := p.queue.drain()
	reads := p.pendingReads
	p.pendingReads = nil
	p.mu.Unlock()
	answerWithError(batches, reads, err)
}

// setDiskStalled records whether a write to the Raft log is hanging. When a stall begins, a leader stops serving and
// refuses its queued commands. Commands already passed to Raft fail with an unknown result, because they may still
// commit. wasLeading reports whether a stall began while this node was the leader.
//
// After the stall, the node serves again only once resumeLeadership is called.
func (p *proposer) setDiskStalled(stalled bool) (wasLeading bool) {
	var batches []Batch
	var reads []chan error
	var unanswered []entry
	p.mu.Lock()
	p.diskStalled = stalled
	if stalled {
		wasLeading = p.leading
		p.pausedForDiskStall = true
		p.barrierProposed = false
		p.serving = false
		p.leaderEpoch++
		batches = p.queue.drain()
		reads = p.pendingReads
		p.pendingReads = nil
		for _, e := range p.inFlight {
			// Collect the unanswered entries, so that the code below can fail them. Clone their slices, because
			// p.recycle reuses those.
			if !e.answered {
				e.answered = true
				unanswered = append(unanswered, entry{batches: slices.Clone(e.batches), reads: slices.Clone(e.reads)})
			}
		}
	}
	p.mu.Unlock()
	p.notify()
	answerWithError(batches, reads, p.diskStallError())
	for i := range unanswered {
		p.failEntry(&unanswered[i], raft.ErrLeadershipLost)
	}
	return wasLeading
}

// failAllInFlight fails all log entries that were proposed but not yet answered. It is called after Raft has stopped.
func (p *proposer) failAllInFlight() {
	p.mu.Lock()
	entries := p.inFlight
	p.inFlight = nil
	p.emptyInFlight = 0
	p.mu.Unlock()
	for _, e := range entries {
		p.failEntry(e, raft.ErrRaftShutdown)
	}
}

// close stops proposing entries, and waits up to timeout for those already proposed to commit or fail.
func (p *proposer) close(timeout time.Duration) {
	close(p.stop)
	select {
	case <-p.commitsDone:
	case <-time.After(timeout):
	}
}

// termCheckedLogStore wraps Raft's log store to keep holds from expiring early.
//
// Each log entry advances the hold clock by a delta: the time that this leader measured since its previous entry.
// Between building an entry and storing it, the node could lose leadership and win it back. Another leader may then
// have added the same time to the hold clock already. The wrapper detects this case by the changed term, and sets the
// delta to zero.
type termCheckedLogStore struct {
	raft.LogStore
	proposer *proposer
}

func (s termCheckedLogStore) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if l.Type == raft.LogCommand {
			s.proposer.zeroDeltaIfTermChanged(l)
		}
	}
	return s.LogStore.StoreLogs(logs)
}

// zeroDeltaIfTermChanged keeps the log entry l from advancing the hold clock if this node built the entry in an earlier
// Raft term. It does so by setting the clock delta in l.Data to zero.
func (p *proposer) zeroDeltaIfTermChanged(l *raft.Log) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, e := range p.inFlight {
		if len(e.data) > 0 && &e.data[0] == &l.Data[0] &&
			holdclock.ValidDelta(e.clockDelta, e.term, l.Term) != e.clockDelta {
			e.clockDelta = holdclock.ValidDelta(e.clockDelta, e.term, l.Term)
			// Rewrite the header and the checksum in place.
			command.FinishLogEntry(l.Data[:len(l.Data)-command.ChecksumBytes], e.clockDelta, e.wallMs, e.commandCount)
		}
	}
}

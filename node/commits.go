package node

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/node/holdclock"
)

// This file waits for proposed log entries to commit or fail, and sends the results to the waiting callers.

// takeInFlight removes and returns the in-flight entry that was proposed with data; the caller must then answer its
// batches. Raft hands the proposer's own slice back, so comparing addresses is enough. For data that came from another
// leader or from disk, it returns nil.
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

// cacheMachineState caches facts about the state machine after each entry.
// nextScheduledMs is the Unix time of the next scheduled change, or 0 if there is none. dedupUsage says how full the
// table of recent command ids is.
func (p *proposer) cacheMachineState(timerRunning bool, nextScheduledMs int64, dedupUsage tableUsage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timerRunning, p.nextScheduledMs, p.dedupUsage = timerRunning, nextScheduledMs, dedupUsage
}

// answerEntry answers the batches and reads that wait for an applied entry. out is reused for the next entry, so the
// results are copied once, and each batch gets a subslice of the copy.
func (p *proposer) answerEntry(e *entry, at holdfast.LogPosition, out *command.Output) {
	now := p.clock.Monotonic()
	p.mu.Lock()
	if e.isBarrier && p.leading && e.leaderEpoch == p.leaderEpoch {
		p.serving, p.term = true, at.Term
		p.stopwatch.Start(now)
	}
	p.commitStats.recordApplied(now, e)
	p.mu.Unlock()
	p.notify() // wake the proposer, which now has room for another entry in flight
	if e.answered {
		return
	}
	if faultinject.Active(faultinject.EarlyAck) {
		lastAnswerClocks.Store(p, at.Clock)
	}
	results := append([]byte(nil), out.Results...)
	from, slot := uint32(0), 0
	for i := range e.batches {
		b := &e.batches[i]
		at.Slot = uint32(slot)
		slot += b.Count
		to := out.Ends[slot-1]
		b.Done(Reply{LogPosition: at, Results: results[from:to:to], ReplicateTime: e.committedAt - e.packedAt, ApplyTime: now - e.committedAt})
		from = to
	}
	for _, c := range e.reads {
		c <- nil
	}
}

// awaitCommits is the goroutine that waits for Raft to commit or reject each proposed entry. The wait cannot be
// cancelled, because Raft futures have no timeout. See group.stop for how shutdown deals with that.
func (p *proposer) awaitCommits() {
	defer close(p.commitsDone)
	for e := range p.proposed {
		if err := e.future.Error(); err != nil {
			p.failIfInFlight(e, err)
		} else {
			p.mu.Lock()
			p.transferRefusalsSince = 0
			p.mu.Unlock()
		}
		p.recycle(e)
	}
}

// failIfInFlight removes a failed entry from p.inFlight and sends its callers an error. If the entry has already been
// removed, for example by takeInFlight, its callers get their answer from there.
func (p *proposer) failIfInFlight(e *entry, err error) {
	p.mu.Lock()
	i := slices.Index(p.inFlight, e)
	found := i >= 0
	if found {
		p.removeInFlight(i)
	}
	if found && e.isBarrier && e.leaderEpoch == p.leaderEpoch {
		// A new leader cannot serve until its first entry, the barrier, is applied. Let it propose another one.
		p.barrierProposed = false
	}
	p.mu.Unlock()
	if found {
		p.failEntry(e, err)
		p.notify()
	}
}

// failEntry answers the callers of an entry with an error. The entry must no longer be in inFlight.
func (p *proposer) failEntry(e *entry, err error) {
	failure := p.classifyRaftError(err)
	if !e.answered {
		answerWithError(e.batches, e.reads, failure)
	}
}

// recycle keeps the slices of an entry for reuse.
func (p *proposer) recycle(e *entry) {
	clear(e.batches)
	clear(e.reads)
	*e = entry{batches: e.batches[:0], reads: e.reads[:0]}
	p.mu.Lock()
	p.spareEntries = append(p.spareEntries, e)
	p.mu.Unlock()
}

// classifyRaftError decides what a Raft error means for the commands of an entry. Unless the entry was certainly
// refused, its commands may have been executed.
func (p *proposer) classifyRaftError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		p.backOff(false)
		return p.notLeaderError()
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		p.backOff(true)
		return p.newError(holdfast.Unavailable, "leadership of the shard is being transferred; nothing was attempted", retryAfterElection)
	default:
		// Leadership was lost, Raft stopped, or the disk failed. The entry may still be committed by another member.
		return &holdfast.Error{Kind: holdfast.Unknown, Shard: p.shard, Err: err,
			Message: "the shard lost its leader during the request, and its outcome is unknown; repeat the request with the same ids"}
	}
}

// backOff delays the next proposal after Raft has refused an entry. If a leadership transfer was the reason, it also
// records when the refusals began.
func (p *proposer) backOff(transfer bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Monotonic()
	p.backOffUntil = now + p.tickInterval/4
	if transfer && p.transferRefusalsSince == 0 {
		p.transferRefusalsSince = max(now, 1)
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
	p.leading, p.serving = false, false
	batches, readers := p.queue.drain(), p.pendingReads
	p.pendingReads = nil
	p.mu.Unlock()
	answerWithError(batches, readers, err)
}

// setDiskStalled records whether a write to the Raft log is hanging. When a stall begins, a leader stops serving: it
// refuses its queued batches, and answers those already proposed with an error of kind Unknown. The result is true if
// the node stopped leading because of this call. See also resumeLeadership.
func (p *proposer) setDiskStalled(stalled bool) (wasLeading bool) {
	var batches []Batch
	var readers []chan error
	var unanswered []entry
	p.mu.Lock()
	p.diskStalled = stalled
	if stalled {
		wasLeading = p.leading
		p.fencedByDiskStall, p.barrierProposed, p.serving = true, false, false
		p.leaderEpoch++
		batches, readers, p.pendingReads = p.queue.drain(), p.pendingReads, nil
		for _, e := range p.inFlight {
			// Collect the unanswered entries to fail them below. Clone their slices, because recycle reuses them.
			if !e.answered {
				e.answered, unanswered = true, append(unanswered, entry{batches: slices.Clone(e.batches), reads: slices.Clone(e.reads)})
			}
		}
	}
	p.mu.Unlock()
	p.notify()
	answerWithError(batches, readers, p.diskStallError())
	for i := range unanswered {
		p.failEntry(&unanswered[i], raft.ErrLeadershipLost)
	}
	return wasLeading
}

// failAllInFlight answers all entries in flight after Raft has stopped.
func (p *proposer) failAllInFlight() {
	p.mu.Lock()
	entries := p.inFlight
	p.inFlight, p.emptyInFlight = nil, 0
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

// termCheckedLogStore wraps Raft's log store to keep holds from expiring early. Each entry advances the hold clock by
// the time that the leader measured since its previous entry. If the node loses and regains leadership before Raft
// stores the entry, another leader may already have counted that time. So when an entry is stored in a different term
// from the one it was built in, the wrapper sets its elapsed time to zero.
type termCheckedLogStore struct {
	raft.LogStore
	proposer *proposer
}

func (f termCheckedLogStore) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if l.Type == raft.LogCommand {
			f.proposer.zeroDeltaIfTermChanged(l)
		}
	}
	return f.LogStore.StoreLogs(logs)
}

func (p *proposer) zeroDeltaIfTermChanged(l *raft.Log) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, e := range p.inFlight {
		if len(e.data) > 0 && &e.data[0] == &l.Data[0] && holdclock.ValidDelta(e.clockDelta, e.term, l.Term) != e.clockDelta {
			e.clockDelta = holdclock.ValidDelta(e.clockDelta, e.term, l.Term)
			command.FinishEntry(l.Data[:len(l.Data)-command.ChecksumBytes], e.clockDelta, e.wallMs, e.commandCount)
		}
	}
}

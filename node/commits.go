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

// This file answers batches after their entry has been proposed.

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
	if p.inFlight[i].commands == 0 {
		p.emptyInFlight--
	}
	copy(p.inFlight[i:], p.inFlight[i+1:])
	p.inFlight[len(p.inFlight)-1] = nil
	p.inFlight = p.inFlight[:len(p.inFlight)-1]
	if len(p.inFlight) == 0 && p.drained != nil {
		close(p.drained)
		p.drained = nil
	}
}

// updateTimers caches what the proposer needs from the state machine after each entry: whether a deadline is pending on
// the hold clock, the Unix time of the next scheduled change (0: none), and how full the deduplication table is.
func (p *proposer) updateTimers(hasTimers bool, nextScheduledMs int64, dedupUsage usage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hasTimers, p.nextScheduledMs, p.dedup = hasTimers, nextScheduledMs, dedupUsage
}

// answerEntry answers the batches and reads that wait for an applied entry. out is reused for the next entry, so the
// results are copied once, and each batch gets a subslice of the copy.
func (p *proposer) answerEntry(e *entry, at holdfast.LogPosition, out *command.Output) {
	now := p.clock.Monotonic()
	p.mu.Lock()
	if e.barrier && p.leading && e.leaderEpoch == p.leaderEpoch {
		p.serving, p.term = true, at.Term
		p.holdClock.Start(now)
	}
	p.load.entryApplied(now, e)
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
		b.Done(Reply{LogPosition: at, Results: results[from:to:to], Replicate: e.committedAt - e.packedAt, Apply: now - e.committedAt})
		from = to
	}
	for _, c := range e.readers {
		c <- nil
	}
}

// awaitCommits is the goroutine that waits for the result of each proposal. It cannot stop waiting, because Raft
// futures have no timeout: see group.stop.
func (p *proposer) awaitCommits() {
	defer close(p.commitsDone)
	for e := range p.proposed {
		if err := e.future.Error(); err != nil {
			p.dropEntry(e, err)
		} else {
			p.mu.Lock()
			p.transferSince = 0
			p.mu.Unlock()
		}
		p.recycle(e)
	}
}

// dropEntry answers the callers of an entry whose proposal failed, unless the applying goroutine has already taken the
// entry.
func (p *proposer) dropEntry(e *entry, err error) {
	p.mu.Lock()
	found := false
	for i := range p.inFlight {
		if found = p.inFlight[i] == e; found {
			p.removeInFlight(i)
			break
		}
	}
	if found && e.barrier && e.leaderEpoch == p.leaderEpoch {
		p.barrierProposed = false // so that the barrier is proposed again if this node still leads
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
		answerError(e.batches, e.readers, failure)
	}
}

// recycle keeps the slices of an entry for reuse.
func (p *proposer) recycle(e *entry) {
	clear(e.batches)
	clear(e.readers)
	*e = entry{batches: e.batches[:0], readers: e.readers[:0]}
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
	p.retryAt = now + p.tick/4
	if transfer && p.transferSince == 0 {
		p.transferSince = max(now, 1)
	}
}

// transferStuckFor returns how long Raft has refused entries because of a leadership transfer; 0 if it does not.
func (p *proposer) transferStuckFor() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.transferSince == 0 {
		return 0
	}
	return p.clock.Monotonic() - p.transferSince
}

// refuseAll fails all queued batches with err. Later batches are refused with the error passed to the first call.
func (p *proposer) refuseAll(err error) {
	p.mu.Lock()
	if p.stopErr == nil {
		p.stopErr = err
	}
	p.leading, p.serving = false, false
	batches, readers := p.queue.drain(), p.readers
	p.readers = nil
	p.mu.Unlock()
	answerError(batches, readers, err)
}

// setDiskStalled is called with true when the disk of the log does not respond, and with false when it has responded.
// A stalled disk ends the leader epoch: queued batches are refused, and batches in flight are answered with an
// unknown outcome. It reports whether this node led and has now stepped down. See resumeLeadership.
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
		batches, readers, p.readers = p.queue.drain(), p.readers, nil
		for _, e := range p.inFlight {
			// Collect the unanswered entries to fail them below. Clone their slices, because recycle reuses them.
			if !e.answered {
				e.answered, unanswered = true, append(unanswered, entry{batches: slices.Clone(e.batches), readers: slices.Clone(e.readers)})
			}
		}
	}
	p.mu.Unlock()
	p.notify()
	answerError(batches, readers, p.diskStallError())
	for i := range unanswered {
		p.failEntry(&unanswered[i], raft.ErrLeadershipLost)
	}
	return wasLeading
}

// failInFlight answers all entries in flight after Raft has stopped.
func (p *proposer) failInFlight() {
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
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-p.commitsDone:
	case <-timer.C:
	}
}

// termCheckedLogStore is the log store as Raft sees it. The clock delta of an entry is valid only for the term in which
// the entry was packed. If this node lost leadership and won it again, Raft may append the entry in a later term, after
// another leader has already counted the same time. The final term is known here, before the entry is stored; if it
// differs, the clock delta is set to zero, so that no time counts twice and no hold expires early.
type termCheckedLogStore struct {
	raft.LogStore
	proposer *proposer
}

func (f termCheckedLogStore) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if l.Type == raft.LogCommand {
			f.proposer.checkTerm(l)
		}
	}
	return f.LogStore.StoreLogs(logs)
}

func (p *proposer) checkTerm(l *raft.Log) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, e := range p.inFlight {
		if len(e.data) > 0 && &e.data[0] == &l.Data[0] && holdclock.ValidDelta(e.clockDelta, e.term, l.Term) != e.clockDelta {
			e.clockDelta = holdclock.ValidDelta(e.clockDelta, e.term, l.Term)
			command.FinishEntry(l.Data[:len(l.Data)-command.ChecksumBytes], e.clockDelta, e.wallMs, e.commands)
		}
	}
}

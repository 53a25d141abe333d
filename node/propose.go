package node

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file packs queued batches into log entries and passes them to Raft. The proposer type is in proposer.go.

// start launches the proposer's two goroutines. packEntries builds and proposes entries. awaitCommits (commits.go)
// waits for Raft's result for each entry, so that packEntries can go on to the next one.
func (p *proposer) start(r *raft.Raft) {
	p.raft = r
	go p.packEntries()
	go p.awaitCommits()
}

// packEntries builds log entries from queued commands and proposes them to Raft, until the proposer stops.
func (p *proposer) packEntries() {
	defer close(p.proposed)
	timer := time.NewTimer(p.tickInterval)
	defer timer.Stop()
	for {
		e, expired := p.nextEntry()
		if len(expired) > 0 {
			answerWithError(expired, nil, p.newError(holdfast.Unavailable,
				"the caller's deadline passed before the shard processed the request; nothing was attempted", 0))
		}
		if e != nil {
			p.propose(e)
			continue
		}
		timer.Reset(p.untilNextEntry())
		select {
		case <-p.wake:
		case <-timer.C:
		case <-p.stop:
			return
		}
	}
}

// untilNextEntry returns how long the goroutine that builds log entries may sleep if no commands arrive.
func (p *proposer) untilNextEntry() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Monotonic()
	switch {
	case p.leading && time.Now().Before(p.backOffUntil): // Raft has just refused an entry
		return time.Until(p.backOffUntil)
	case !p.serving:
		return time.Hour // nothing is due; p.wake interrupts the sleep
	case p.queue.len() > 0 && p.mayPropose():
		return time.Until(p.lingerUntil)
	}
	until := time.Hour
	if p.machineHasTimers {
		until = p.tickInterval - p.stopwatch.SinceLastLogEntry(now)
	}
	// Wake up in time for the next scheduled change, such as the opening of a sale. Check at least once a second in
	// case the wall clock jumps.
	if p.nextScheduledMs != 0 {
		until = min(until, time.UnixMilli(p.nextScheduledMs).Sub(p.clock.Now()), time.Second)
	}
	return max(until, time.Millisecond)
}

// scheduledChangeDue reports whether the wall clock has reached the time of the next scheduled change, such as the
// opening of a sale. The state machine makes the change when it applies the next entry.
func (p *proposer) scheduledChangeDue() bool {
	return p.nextScheduledMs != 0 && p.clock.Now().UnixMilli() >= p.nextScheduledMs
}

// mayPropose reports whether a new entry may be proposed now. The caller must hold p.mu.
func (p *proposer) mayPropose() bool {
	suspended := p.pausedForTransfer || p.pausedForDiskStall
	pipelineFull := len(p.inFlight) >= p.limits.inFlightMax
	awaitingBarrier := p.barrierProposed && !p.serving
	backingOff := time.Now().Before(p.backOffUntil) // Raft has just refused an entry
	return p.leading && !suspended && !pipelineFull && !awaitingBarrier && !backingOff
}

// needsEmptyEntry reports whether an entry is needed even if no commands are queued: to answer a linearizable read, to
// advance the hold clock, or to trigger a scheduled change. The caller must hold p.mu.
func (p *proposer) needsEmptyEntry(now time.Duration) bool {
	if p.emptyInFlight > 0 {
		return false // one empty entry at a time
	}
	readsWaiting := len(p.pendingReads) > 0
	clockUpdateDue := p.machineHasTimers && p.stopwatch.SinceLastLogEntry(now) >= p.tickInterval
	return readsWaiting || clockUpdateDue || p.scheduledChangeDue()
}

// nextEntry builds the next log entry from the queued batches, and sets how far the entry advances the hold clock. It
// returns a nil entry if none is needed or none can be proposed now. Batches whose deadline has passed are left out of
// the entry, and are returned as the second result.
func (p *proposer) nextEntry() (e *entry, expired []Batch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Monotonic()
	if !p.mayPropose() {
		return nil, nil
	}
	// A new leader first proposes an empty entry as a barrier. Once that entry is applied, all entries of earlier terms
	// have been applied too.
	if !p.barrierProposed {
		p.barrierProposed = true
		e = p.newEntry()
		e.isBarrier = true
		p.emptyInFlight++
		p.addInFlight(now, e)
		return e, nil
	}
	if p.queue.len() > 0 && time.Now().Before(p.lingerUntil) {
		return nil, nil
	}
	dueEvenIfEmpty := p.needsEmptyEntry(now)
	if p.queue.len() == 0 && !dueEvenIfEmpty {
		return nil, nil
	}
	e = p.newEntry()
	// Callers set their deadlines in real time, so p.clock, which tests can replace, is not used here.
	e.batches, expired = p.queue.takeBatches(p.limits, time.Now(), e.batches, expired)
	for i := range e.batches {
		e.commandCount += e.batches[i].Count
	}
	if e.commandCount == 0 {
		if !dueEvenIfEmpty {
			p.spareEntries = append(p.spareEntries, e)
			return nil, expired
		}
		p.emptyInFlight++
	}
	// Attach the pending read requests to the log entry, and reuse the entry's empty slice for future requests.
	e.reads, p.pendingReads = p.pendingReads, e.reads
	e.clockDelta = p.stopwatch.NextDelta(now)
	p.addInFlight(now, e)
	return e, expired
}

// addInFlight records that e was packed. The caller must hold p.mu.
func (p *proposer) addInFlight(now time.Duration, e *entry) {
	p.recordPacked(now, e)
	p.inFlight = append(p.inFlight, e)
	p.lastUnapplied = e
	p.lastWallMs = e.wallMs
}

// newEntry returns an empty log entry for the current leadership and wall time. It reuses the memory of an earlier
// entry if possible.
func (p *proposer) newEntry() *entry {
	e := &entry{}
	if n := len(p.spareEntries); n > 0 {
		e = p.spareEntries[n-1]
		p.spareEntries = p.spareEntries[:n-1]
	}
	e.leaderEpoch = p.leaderEpoch
	e.term = p.term
	e.wallMs = p.clock.Now().UnixMilli()
	return e
}

// propose copies the commands into the entry and passes it to Raft. It blocks while Raft is busy writing earlier
// entries to disk.
func (p *proposer) propose(e *entry) {
	size := command.LogEntryOverheadBytes
	for i := range e.batches {
		size += len(e.batches[i].Commands)
	}
	// The entry records the cluster version, at which the state machine applies it. So during a rolling
	// upgrade, old and new builds apply the entry by the same rules (see package upgrade).
	data := command.BeginLogEntryAtVersion(make([]byte, 0, size), p.clusterVersion.Get())
	var authors []command.AuthorRange // which organizer or operator sent which commands, for the audit log
	firstCommand := uint32(0)
	author := ""
	for i := range e.batches {
		b := &e.batches[i]
		data = append(data, b.Commands...)
		if b.Author != author {
			author = b.Author
			authors = append(authors, command.AuthorRange{FirstCommand: firstCommand, Author: author})
		}
		firstCommand += uint32(b.Count)
	}
	data = command.AppendAuthors(data, authors)
	data = command.FinishLogEntry(data, e.clockDelta, e.wallMs, e.commandCount)

	p.mu.Lock()
	sameEpoch := p.leading && e.leaderEpoch == p.leaderEpoch
	e.data = data
	p.mu.Unlock()
	// Drop the entry if leadership has changed since it was packed. Another leader may have advanced the hold clock in
	// the meantime, and this entry would count the same time again.
	if !sameEpoch {
		p.failIfInFlight(e, raft.ErrNotLeader)
		return
	}
	e.future = p.raft.Apply(data, 0) // 0: no timeout
	p.proposed <- e
}

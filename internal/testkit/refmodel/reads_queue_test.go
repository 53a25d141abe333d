package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the twins of the reads about the waiting room and the waitlist.

func (r *reader) compareQueue(e *modelEvent) {
	if !e.queueSpec().Enabled {
		wantError(r, e.id, query.Queue, query.None{}, holdfast.NotFound)
		return
	}
	want := r.model.queueView(e)
	wantAnswer(r, e.id, query.Queue, query.None{}, want)
	if e.queue == nil {
		return
	}
	for _, queued := range r.machine.EventsWithQueue() {
		if queued.ID == e.id && (queued.Totals != fsm.QueueTotals(e.queue.totals) ||
			queued.CalledRecently != r.model.recentlyCalled(e)) {
			r.Fatalf("the leader's view of the queue of %s is %+v; the model has %+v", e.id, queued, e.queue.totals)
		}
	}
	sum := uint32(0)
	for _, n := range want.Counts {
		sum += n
	}
	must(r.dice, "the sum of a queue's counts by state", sum, want.Joined)
}

// someProofs returns one entry of each of the queue's last batches. Proofs are slow to make.
func (r *reader) someProofs(e *modelEvent) []command.Proof {
	if e.queue == nil || !e.queueSpec().Enabled {
		return nil
	}
	return mapped(e.queue.joinBatches[max(len(e.queue.joinBatches)-3, 0):], func(batch modelJoinBatch) command.Proof {
		return r.model.proofOf(e, batch, below(r.dice, "entry", int(batch.count)))
	})
}

func (r *reader) compareQueueEntries(e *modelEvent) {
	for _, p := range r.someProofs(e) {
		want := r.model.queueEntryView(e, &p)
		want.Remaining = r.left(want.Until)
		wantAnswer(r, e.id, query.QueueEntry,
			query.QueueEntryRequest{Number: p.QueueNumber, Key: p.Key, Path: p.Path, Network: p.Network}, want)
		r.wantVisitor(e, p.Key.Buyer(), &p)
	}
}

// compareVisitors reads those on the waitlist, and someone else. compareQueueEntries reads those in the queue.
func (r *reader) compareVisitors(e *modelEvent) {
	for _, w := range e.waitlist {
		r.wantVisitor(e, w.buyer, nil)
	}
	r.wantVisitor(e, drawBuyer(r.dice), nil)
}

// wantVisitor compares one buyer. Without a proof, it skips a visitor of the queue, unless the buyer is one of people.
func (r *reader) wantVisitor(e *modelEvent, buyer holdfast.BuyerID, p *command.Proof) {
	m := r.model
	q := query.VisitorRequest{Buyer: buyer}
	rank := e.waitlistRank(buyer)
	want := holdfast.Visitor{Event: e.ref(), Buyer: buyer, Units: m.ticketCount(e, buyer), Waitlisted: rank >= 0,
		WaitlistRank: uint32(max(rank, 0))}
	holds := m.unsoldHolds(e, buyer)
	var v *modelVisitor
	if e.queue != nil {
		v = e.queue.visitors[buyer]
	}
	switch {
	case v != nil && p == nil && !slices.Contains(people, buyer):
		return
	case v != nil:
		if p == nil {
			p = &command.Proof{Key: keyOf(peopleNames[slices.Index(people, buyer)])}
		}
		entry := m.entryView(e, p)
		want.Number = entry.Number
		want.State = entry.State
		want.Position = entry.Position
		if entry.State == holdfast.QueueEntryAdmitted {
			want.Session = entry.Until
			want.SessionLimit = v.sessionEnd
			want.SessionRemaining = r.left(entry.Until)
			want.SessionLimitRemaining = r.left(v.sessionEnd)
		}
		if v.away {
			elsewhere := m.holdsElsewhere(e, buyer)
			holds = slices.Concat(elsewhere[len(elsewhere)-1:], holds)
		}
	case e.queue != nil && !m.usesWaitlist(e, buyer):
		wantError(r, e.id, query.Visitor, q, holdfast.NotFound)
		return
	case rank < 0 && len(e.holdsOf[buyer]) == 0: // the shard may or may not remember the buyer
		return
	}
	for _, h := range slices.Backward(holds) {
		want.Holds = append(want.Holds, h.id)
	}
	wantAnswer(r, e.id, query.Visitor, q, want)
}

// compareDrawRecord also verifies the record, as a visitor would.
func (r *reader) compareDrawRecord(e *modelEvent) {
	room := e.room()
	q := room.queue
	if q == nil {
		wantError(r, e.id, query.DrawRecord, query.None{}, holdfast.NotFound)
		return
	}
	rules := room.queueRules()
	want := draw.Record{Format: draw.Format, Event: room.id, Commitment: draw.Commitment(room.id, q.secret),
		DrawMs: rules.DrawMs, Beacon: rules.Beacon, OpenedMs: q.openedMs}
	if rules.Beacon.Kind != holdfast.BeaconNone {
		want.FallbackMs = rules.FallbackMs
	}
	if q.frozen {
		want.FrozenMs = q.frozenMs
		want.Participants = q.cohortSize
		want.Chain = q.chain(room.id)
		want.Weights = q.weights
		for _, b := range filter(q.joinBatches, func(b modelJoinBatch) bool { return b.base < q.cohortSize }) {
			want.Batches = append(want.Batches,
				draw.JoinBatch{Base: holdfast.QueueNumber(b.base), Count: b.count, Root: b.root})
		}
	}
	if q.drawn {
		want.Drawn = true
		want.DrawnMs = q.drawnMs
		want.Secret = draw.RevealedSecret(q.secret)
		want.Round = q.round
		want.Fallback = q.drawnWithoutBeacon
		want.Seed = q.seed
	}
	wantAnswer(r, e.id, query.DrawRecord, query.None{}, want)
	if q.drawn && !r.d.verified[q] { // signatures are slow to verify, and the record no longer changes
		r.d.verified[q] = true
		if err := draw.Verify(&want); err != nil {
			r.Fatalf("the draw record of %s: %v", e.id, err)
		}
	}
}

func (r *reader) compareWaitlist(e *modelEvent) {
	from := one[uint32](r.dice, "from", 0, 0, 1, 9)
	want := holdfast.WaitlistPage{Total: len(e.waitlist), WithEmail: count(e.waitlist, (*modelWaiter).byEmail)}
	for rank, w := range e.waitlist {
		want.TicketTotal += w.count
		if rank >= int(from) && len(want.Entries) < r.model.limits.WaitlistPageMax {
			want.Entries = append(want.Entries, holdfast.WaitlistEntry{Number: w.number, Tickets: w.count, Offer: w.offer, Traits: w.traits})
		}
	}
	wantAnswer(r, e.id, query.Waitlist, query.WaitlistRequest{From: from}, want)
}

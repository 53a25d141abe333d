package refmodel

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file generates random waiting room commands for twelve visitors. All timeouts are short, so that they expire
// during a run. Most commands carry a valid proof of the visitor's queue entry.

var peopleNames = []string{"p0", "p1", "p2", "p3", "p4", "p5", "p6", "p7", "p8", "p9", "p10", "p11"}

// drawQueueRules generates random waiting room rules. Half of the time the waiting room is disabled.
func drawQueueRules(t *rapid.T) (l eventspec.QueueRules) {
	if often(t, "no line", 1, 2) {
		return l
	}
	last := int64(0)
	// instant returns a random time that is no earlier than the previous one, or 0 for "not scheduled".
	instant := func(what string) int64 {
		ms := one[int64](t, what, 0, 0, 1, 700, 1500)
		if ms == 0 {
			return 0
		}
		last = max(last, transcriptStart+ms)
		return last
	}
	l = eventspec.QueueRules{Enabled: true, OpensMs: instant("opens"), DrawMs: instant("draw"), SaleMs: instant("sale"),
		Ceiling: one[uint32](t, "ceiling", 0, 1, 3, 100), RatePerSecond: one[uint32](t, "rate", 0, 0, 1, 10),
		SessionMs: one[uint32](t, "session", 0, 1500, 60_000), IdleMs: one[uint32](t, "idle", 0, 700, 20_000),
		CallMs: one[uint32](t, "call", 0, 600, 30_000), OfferMs: one[uint32](t, "offer", 0, 900, 30_000), Identity: one(t, "who", eventspec.Anonymous, eventspec.ByLink)}
	if often(t, "beacon", 1, 3) {
		l.Beacon = chainOf(one[uint32](t, "period", 100, 900))
		l.FallbackMs = one[uint32](t, "fallback", 0, 1, 500)
	}
	return l
}

// openAndDrawQueue opens the event's queue and runs its lottery at once, with probability 3/4. Without this shortcut,
// commands that are allowed only after the lottery would rarely be tested.
func (d *driver) openAndDrawQueue(t *rapid.T, id holdfast.EventID) {
	if !d.model.events[id].spec.Queue.Enabled || often(t, "slow", 1, 4) {
		return
	}
	d.apply(t, 0, 1, func() command.Command {
		return &command.OpenQueue{Header: d.header(id), Secret: holdfast.QueueSecret{1}}
	})
	for range 3 {
		d.apply(t, 1000, 1, func() command.Command { return d.joinBatch(t, id) })
		d.apply(t, 1000, 1, func() command.Command { return d.queueCommand(t, id, "draw") })
	}
}

// joinBatch generates a JoinBatch command for one to six random people.
func (d *driver) joinBatch(t *rapid.T, id holdfast.EventID) command.Command {
	var tree []holdfast.QueueKey
	for range between(t, "joiners", 1, 6) {
		tree = append(tree, keyOf(one(t, "joiner", peopleNames...)))
	}
	if often(t, "listed", 1, 3) {
		leaves := leavesOf(id, tree)
		for i, leaf := range leaves {
			d.model.keysByLeaf[leaf] = tree[i]
		}
		return &command.JoinBatch{Header: d.header(id), Leaves: leaves}
	}
	root := draw.Root(leavesOf(id, tree))
	d.model.keysByRoot[root] = tree
	return &command.JoinBatch{Header: d.header(id), Count: uint16(len(tree)), Root: root}
}

// proof returns the Merkle proof of a random queue entry. Occasionally it returns an invalid proof on purpose.
func (d *driver) proof(t *rapid.T, id holdfast.EventID) command.Proof {
	p := command.Proof{Key: keyOf(one(t, "person", peopleNames...)), QueueNumber: holdfast.QueueNumber(uniform(20).Draw(t, "number"))}
	e := d.model.events[id]
	if e == nil || e.queue == nil {
		return p
	}
	proofs := proofsOf(d.model, e)
	if len(proofs) == 0 {
		return p
	}
	p = proofs[uniform(len(proofs)).Draw(t, "place")]
	if often(t, "wrong", 1, 20) {
		switch word(t, "wrong", "key number path") {
		case "key":
			p.Key = keyOf("nobody")
		case "number":
			p.QueueNumber++
		case "path":
			p.Path = append(slices.Clone(p.Path), [32]byte{1})
		}
	}
	return p
}

// proofsOf returns the Merkle proof of every entry in the event's queue.
func proofsOf(m *model, e *modelEvent) (proofs []command.Proof) {
	for _, enter := range e.queue.joinBatches {
		for i, key := range m.keysByRoot[enter.root] {
			proofs = append(proofs, command.Proof{QueueNumber: holdfast.QueueNumber(enter.base) + holdfast.QueueNumber(i), Key: key, Path: pathIn(e.id, m.keysByRoot[enter.root], i)})
		}
	}
	return proofs
}

// queueCommand generates a random queue command of the given kind.
func (d *driver) queueCommand(t *rapid.T, id holdfast.EventID, kind string) command.Command {
	h, e := d.header(id), d.model.events[id]
	switch kind {
	case "open-line":
		return &command.OpenQueue{Header: h, Secret: holdfast.QueueSecret{one[byte](t, "secret", 1, 1, 1, 2)}}
	case "enter":
		return d.joinBatch(t, id)
	case "draw":
		c := &command.Draw{Header: h}
		if rules := e.queueRules(); rules.Beacon.Kind != holdfast.BeaconNone && e.queue != nil && often(t, "a round", 7, 8) {
			c.Beacon = beaconRound(rules.Beacon.RoundAfter(e.queue.frozenMs) + one[uint64](t, "too many", 0, 0, 0, 1))
		}
		return c
	case "redeem":
		return &command.StartSession{Header: h, Proof: d.proof(t, id)}
	case "admit":
		return &command.AdvanceQueue{Header: h, Count: one[uint32](t, "count", 0, 1, 2, 9), Target: uint32(between(t, "target", 0, 9)), BusyPermille: 300, ProviderPerMinute: 5}
	case "set-line":
		c := &command.SetQueue{Header: h, Change: one(t, "change", holdfast.QueuePause, holdfast.QueueResume, holdfast.QueueResume, holdfast.QueueResume, holdfast.QueueCeiling, holdfast.QueueRate, holdfast.QueueFreeze)}
		if often(t, "over", 1, 40) {
			c.Change = holdfast.QueueClose
		}
		if c.Change == holdfast.QueueCeiling || c.Change == holdfast.QueueRate {
			c.Value = one[uint32](t, "value", 0, 1, 2, 50)
		}
		return c
	case "leave":
		return &command.LeaveQueue{Header: h, Proof: d.proof(t, id)}
	case "returns":
		c := &command.JoinWaitlist{Header: h, Proof: d.proof(t, id), Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: uint8(between(t, "count", 1, 6))}
		if often(t, "in a section", 1, 2) {
			c.Section = holdfast.SectionIndex(between(t, "section", 0, len(e.spec.Sections)))
		}
		if often(t, "of a tier", 1, 4) {
			c.Tier = drawTier(t, &e.spec)
		}
		return c
	default:
		return &command.LeaveWaitlist{Header: h, Buyer: keyOf(one(t, "person", peopleNames...)).Buyer()}
	}
}

// visitorOf picks a random buyer for a hold. If the event has a queue, it is usually a buyer with a session.
func (d *driver) visitorOf(t *rapid.T, e *modelEvent) holdfast.BuyerID {
	if e == nil || e.queue == nil || often(t, "a stranger", 1, 20) {
		return d.buyer(t)
	}
	var admitted []holdfast.BuyerID
	for _, name := range peopleNames {
		if v := e.queue.visitors[keyOf(name).Buyer()]; v != nil && v.state == holdfast.EntryAdmitted {
			admitted = append(admitted, keyOf(name).Buyer())
		}
	}
	if len(admitted) == 0 || often(t, "anybody", 1, 10) {
		return keyOf(one(t, "person", peopleNames...)).Buyer()
	}
	return one(t, "visitor", admitted...)
}

// observeQueue compares everything that a machine reports about an event's queue with the model.
func (d *driver) observeQueue(t *rapid.T, m *fsm.Machine, e *modelEvent) {
	got, ok := m.Queue(e.id)
	if ok != e.queueSpec().Enabled {
		t.Fatalf("%s has a queue: %t", e.id, ok)
	}
	if !ok {
		return
	}
	if want := d.model.queueView(e); got != want {
		t.Fatalf("the queue of %s:\n got %+v\nwant %+v", e.id, got, want)
	}
	if e.queue == nil {
		return
	}
	for _, queued := range m.EventsWithQueue() {
		if queued.ID == e.id && (queued.Totals != fsm.QueueTotals(e.queue.totals) ||
			queued.CalledRecently != d.model.recentlyCalled(e)) {
			t.Fatalf("the leader's view of the queue of %s is %+v; the model has %+v", e.id, queued, e.queue.totals)
		}
	}
	sum := uint32(0)
	for _, n := range got.Counts {
		sum += n
	}
	if sum != got.Joined {
		t.Fatalf("%s issued %d queue entries, but the counts by state add up to %d", e.id, got.Joined, sum)
	}
	for _, p := range proofsOf(d.model, e) {
		entry, ok := m.QueueEntry(e.id, p.QueueNumber, p.Key, p.Path)
		if want := d.model.queueEntryView(e, &p); !ok || entry != want {
			t.Fatalf("queue entry %d of %s: %t\n got %+v\nwant %+v", p.QueueNumber, e.id, ok, entry, want)
		}
		v := e.queue.visitors[p.Key.Buyer()]
		visitor, ok := m.Visitor(e.id, p.Key.Buyer())
		if ok != (v != nil) || ok && (visitor.State != entry.State || visitor.Units != int(d.model.ticketCount(e, p.Key.Buyer())) || visitor.Waitlisted != (v.waitlistRequest != nil) ||
			len(visitor.Holds) != len(d.model.unsoldHolds(e, p.Key.Buyer()))) {
			t.Fatalf("the visitor of queue entry %d of %s: %t, %+v", p.QueueNumber, e.id, ok, visitor)
		}
	}
	d.observeRecord(t, m, e)
}

// observeRecord checks that the public record of a queue's draw passes verification, and that the draw's secret is not
// published early.
func (d *driver) observeRecord(t *rapid.T, m *fsm.Machine, e *modelEvent) {
	view := m.StateView()
	defer view.Release()
	r, ok := view.DrawRecord(e.id)
	if !ok || r.Drawn != e.queue.drawn {
		t.Fatalf("%s has a draw record: %t, %+v", e.id, ok, r)
	}
	if !r.Drawn {
		if r.Secret != (draw.RevealedSecret{}) || r.Seed != [32]byte{} {
			t.Fatalf("%s publishes its secret before the draw", e.id)
		}
		return
	}
	if err := draw.Verify(r); err != nil {
		t.Fatalf("the draw record of %s: %v", e.id, err)
	}
}

package refmodel

import (
	"bytes"
	"encoding/binary"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/soak"
)

// Random commands from competing buyers are applied to several state machines and to the reference model. After each
// log entry, every machine must have the same results and the same visible state as the model.
//
// The machines differ in ways that must not matter: one is saved and restored from time to time, one returns no
// results, and one gets each command in its own entry.

func TestMain(m *testing.M) {
	// The number of log entries in one random test run. A run is long enough for a buyer to pay for a hold, or to let
	// it expire and be allowed a new one.
	flag.Set("rapid.steps", "100")
	flag.Set("rapid.checks", soak.Pick("20", "1000"))
	m.Run()
}

func TestMachineAgainstTheModel(t *testing.T) {
	reached := outcomeCounts{}
	defer reached.report(t)
	rapid.Check(t, func(t *rapid.T) { againstTheModel(t, fsm.Config{Shard: 3}, reached) })
}

// A command that is refused because the deduplication table is full must have no effect.
func TestMachineAgainstTheModelWithASmallDedupTable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { againstTheModel(t, fsm.Config{Shard: 3, OutcomesMax: 40}, outcomeCounts{}) })
}

func againstTheModel(t *rapid.T, cfg fsm.Config, reached outcomeCounts) {
	d := newDriver(t, cfg, reached)
	t.Repeat(map[string]func(*rapid.T){"entry": d.entry, "crowd": d.crowd, "idle": d.idle, "restore": d.restore, "cut": d.takeView})
}

// outcomeCounts counts how often each outcome occurred. Run with -v to check that the generators reach them all.
type outcomeCounts map[holdfast.Outcome]int

func (r outcomeCounts) report(t *testing.T) {
	for _, o := range holdfast.Outcomes() {
		t.Logf("%6d %s", r[o], o.String())
	}
}

// driver applies the same commands to several real state machines and to the reference model.
type driver struct {
	cfg   fsm.Config
	model *model

	answering   *fsm.Machine // returns results; restored from time to time
	silent      *fsm.Machine // a replica that returns no results and is never restored
	singly      *fsm.Machine // gets each command in its own entry
	singlyIndex uint64       // last log index applied to the machine d.singly

	out       command.Output
	serial    uint64            // makes command IDs unique
	past      []command.Command // all commands so far, from which retries are picked
	lastKeyed command.Command   // the last command with an idempotency key
	seen      map[holdfast.EventID]*mirror

	views []savedView // views of d.silent, kept to check that later log entries do not change them

	reached outcomeCounts
}

// savedView is a read-only view of a machine's state, with the hash that it had when it was created.
type savedView struct {
	view   *fsm.StateView
	digest [32]byte
}

// mirror is a copy of an event's state, built only from the change notifications that the machine publishes.
type mirror struct {
	revision holdfast.Revision
	states   []holdfast.SeatState
	sale     holdfast.SaleState
}

func newDriver(t *rapid.T, cfg fsm.Config, reached outcomeCounts) *driver {
	d := &driver{cfg: cfg, model: modelFor(cfg), answering: fsm.New(cfg), silent: fsm.New(cfg), singly: fsm.New(cfg),
		seen: map[holdfast.EventID]*mirror{}, reached: reached}
	for _, id := range []holdfast.EventID{7, 9}[:between(t, "events", 1, 2)] {
		d.apply(t, 0, 1, func() command.Command { return &command.PutEvent{Header: d.header(id), Spec: drawSpec(t)} })
		d.apply(t, 0, 1, func() command.Command { return &command.SetSale{Header: d.header(id), State: holdfast.SaleOpen} })
		d.openAndDrawQueue(t, id)
	}
	return d
}

// entry applies a log entry with a few random commands.
func (d *driver) entry(t *rapid.T) {
	step := one[uint32](t, "step", 0, 1, 999, 1000, 50_000, 250_000, 500_000, 500_001, 4_000_000_000)
	d.apply(t, step, between(t, "commands", 0, 7), func() command.Command { return d.command(t) })
	d.verify(t)
}

// crowd applies a log entry in which many buyers try to hold the same seats.
func (d *driver) crowd(t *rapid.T) {
	id := one(t, "event", d.model.eventIDs()...)
	selections, allocation := d.selections(t, d.model.events[id]), d.allocation(t, d.model.events[id])
	buyer := 0
	d.apply(t, 250_000, between(t, "crowd", 2, 2*buyers), func() command.Command {
		buyer++
		who := buyerNo(buyer % buyers)
		if e := d.model.events[id]; e.spec.Queue.Enabled {
			if buyer%3 > 0 {
				return d.queueCommand(t, id, word(t, "of a crowd", "redeem redeem redeem returns admit"))
			}
			who = d.visitorOf(t, e)
		}
		return &command.Hold{Header: d.header(id), Buyer: who, Allocation: allocation, Selections: selections}
	})
	d.verify(t)
}

// idle advances the clock by applying empty log entries, like those that an idle leader writes.
func (d *driver) idle(t *rapid.T) {
	for range one(t, "entries", 1, 2, 4, 31, 70, 125) {
		d.apply(t, 500_000, 0, nil)
	}
	d.verify(t)
}

// apply generates count commands and applies them as one log entry to every state machine under test. The reference
// model executes each command before the next is generated.
func (d *driver) apply(t *rapid.T, step uint32, count int, draw func() command.Command) {
	wall := int64(1_900_000_000_000) + int64(between(t, "wall", 0, 2000))
	d.model.beginEntry(d.model.index+uint64(between(t, "index", 1, 2)), step, wall)
	var cmds []command.Command
	var want []command.Result
	for range count {
		c := draw()
		r := d.model.decide(c)
		r.Seats, r.Unavailable, r.Alternatives = slices.Clone(r.Seats), slices.Clone(r.Unavailable), slices.Clone(r.Alternatives)
		d.checkAlternatives(t, c, r)
		cmds, want = append(cmds, c), append(want, r)
	}
	d.model.finishEntry()
	d.past = append(d.past, cmds...)
	entry := d.pack(step, wall, cmds...)

	d.compare(t, cmds, d.applyTo(t, d.answering, d.model.index, entry), want)
	d.follow(t, d.answering.Changes())
	d.silent.Apply(d.model.index, entry, &command.Output{})
	if !slices.Equal(d.answering.Changes(), d.silent.Changes()) {
		t.Fatalf("replicas report different changes:\n%v\n%v", d.answering.Changes(), d.silent.Changes())
	}
	var got []command.Result
	for i := range max(len(cmds), 1) {
		d.singlyIndex++
		got = append(got, d.applyTo(t, d.singly, d.singlyIndex, d.pack(step, wall, cmds[min(i, len(cmds)):min(i+1, len(cmds))]...))...)
		step = 0
	}
	d.compare(t, cmds, got, want)
}

// checkAlternatives checks that the alternative seats suggested for a refused Hold can really be held.
func (d *driver) checkAlternatives(t *rapid.T, c command.Command, r command.Result) {
	hold, ok := c.(*command.Hold)
	if !ok || len(r.Alternatives) == 0 || slices.ContainsFunc(hold.Selections, func(selection command.SeatSelection) bool { return selection.Kind != command.SelectSeats }) {
		return
	}
	e := d.model.events[hold.Event]
	if len(e.codes[hold.Code].Seats) > 0 {
		// Skip the check: the buyer's access code allows only certain seats, and the suggested alternatives ignore that
		// restriction.
		return
	}
	pick := e.pick(e.newSeatRequest(e.allocationFor(hold.Allocation, hold.Code), []command.SeatSelection{{Kind: command.SelectSeats, Seats: r.Alternatives}}, nil))
	if pick.outcome != holdfast.OK || len(r.Alternatives) != ticketsRequested(hold.Selections) {
		t.Fatalf("%s: the alternatives were %v, but holding them returns %s", formatCommand(c), r.Alternatives, pick.outcome.String())
	}
}

// verify compares all machines with the model and checks their invariants.
func (d *driver) verify(t *rapid.T) {
	if a, b := digest(d.answering), digest(d.silent); a != b {
		t.Fatalf("replicas differ after entry %d: %x and %x", d.model.index, a, b)
	}
	for name, m := range map[string]*fsm.Machine{"answering": d.answering, "singly": d.singly} {
		for _, v := range m.Check() {
			t.Fatalf("%s: %s", name, v)
		}
		d.observe(t, m)
	}
	for _, f := range d.views {
		if f.view.Digest() != f.digest {
			t.Fatalf("the view of entry %d had changed by entry %d", f.view.Index(), d.model.index)
		}
	}
}

// takeView saves a read-only view of one machine's state, so that the test can check later that the view has not
// changed. Only the last three views are kept.
func (d *driver) takeView(t *rapid.T) {
	if len(d.views) == 3 {
		d.views[0].view.Release()
		d.views = d.views[1:]
	}
	c := d.silent.StateView()
	d.views = append(d.views, savedView{c, c.Digest()})
}

func (d *driver) pack(step uint32, wall int64, cmds ...command.Command) []byte {
	b := command.BeginEntry(nil)
	for _, c := range cmds {
		b = command.Append(b, c)
	}
	return command.FinishEntry(b, step, wall, len(cmds))
}

// applyTo applies an entry and decodes the results.
func (d *driver) applyTo(t *rapid.T, m *fsm.Machine, index uint64, entry []byte) (results []command.Result) {
	d.out.WantResults = true
	m.Apply(index, entry, &d.out)
	for rest := d.out.Results; len(rest) > 0; {
		var r command.Result
		var err error
		if rest, err = command.DecodeResult(rest, &r); err != nil {
			t.Fatalf("decoding the results: %v", err)
		}
		results = append(results, r)
		if end := d.out.Ends[len(results)-1]; int(end) != len(d.out.Results)-len(rest) {
			t.Fatalf("result %d ends at %d, but Ends has %d", len(results)-1, len(d.out.Results)-len(rest), end)
		}
	}
	return results
}

func digest(m *fsm.Machine) [32]byte {
	c := m.StateView()
	defer c.Release()
	return c.Digest()
}

// compare fails the test if any command's result differs from the expected one.
func (d *driver) compare(t *rapid.T, cmds []command.Command, got, want []command.Result) {
	if len(got) != len(want) {
		t.Fatalf("%d commands, %d results", len(want), len(got))
	}
	for i := range want {
		if g, w := formatResult(&got[i]), formatResult(&want[i]); g != w {
			t.Fatalf("command %d: %s\n got %s\nwant %s", i, formatCommand(cmds[i]), g, w)
		}
		d.reached[want[i].Outcome]++
	}
}

func formatResult(r *command.Result) string { return fmt.Sprintf("%s %+v", r.Outcome.String(), *r) }

func formatCommand(c command.Command) string {
	return fmt.Sprintf("%s %+v", command.KindOf(command.Append(nil, c)[2:]), reflect.ValueOf(c).Elem().Interface())
}

// follow acts as a watcher: it rebuilds each event's state from the published changes alone, and compares it with the
// model.
func (d *driver) follow(t *rapid.T, changes []fsm.Change) {
	for _, c := range changes {
		w := d.seen[c.Event]
		if w == nil {
			w = &mirror{}
			d.seen[c.Event] = w
		}
		if w.revision++; c.Revision != w.revision {
			t.Fatalf("a change of %s has revision %d, want %d", c.Event, c.Revision, w.revision)
		}
		w.sale = c.Sale
		for len(w.states) < len(d.model.events[c.Event].units) {
			w.states = append(w.states, holdfast.Free)
		}
		if c.Seat == fsm.NoSeat {
			continue
		}
		if w.states[c.Seat] == c.State {
			t.Fatalf("a change of unit %d of %s to %s has no effect", c.Seat, c.Event, c.State)
		}
		w.states[c.Seat] = c.State
	}
	for id, e := range d.model.events {
		w := d.seen[id]
		if w == nil || w.revision != e.revision || w.sale != e.sale {
			t.Fatalf("the changes of %s add up to %+v; the model has %s at revision %d", id, w, e.sale, e.revision)
		}
		for u, at := range e.units {
			if w.states[u] != at.state {
				t.Fatalf("by the changes, unit %d of %s is %s; in the model it is %s", u, id, w.states[u], at.state)
			}
		}
	}
}

// observe reads the whole visible state of a state machine, and compares it with the reference model.
func (d *driver) observe(t *rapid.T, m *fsm.Machine) {
	must := func(what string, got, want any) {
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%s:\n got %+v\nwant %+v", what, got, want)
		}
	}
	stateView := m.StateView()
	defer stateView.Release()
	if m != d.singly {
		must("index", m.Index(), d.model.index)
		must("index of the view", stateView.Index(), d.model.index)
		must("marked", m.HashRequested(), d.model.hashRequested)
	}
	must("clock", m.Clock(), d.model.clock)
	must("clock of the view", stateView.Clock(), d.model.clock)
	must("wall clock", m.WallMs(), d.model.wallMs)
	must("timed", m.HasTimers(), d.model.hasTimers())

	stats := fsm.Stats{Events: len(d.model.events), DedupEntries: len(d.model.dedupTable), DedupEntriesMax: d.model.dedupTableMax}
	var views []view.Event
	for _, id := range d.model.eventIDs() {
		e := d.model.events[id]
		view := d.viewOf(e)
		stats.Holds, stats.Orders = stats.Holds+view.Holds, stats.Orders+view.Orders
		views = append(views, view)
		got, ok := m.Event(id)
		d.checkNumbers(t, e, got)
		d.observeQueue(t, m, e)
		got.GrowthSteps = nil // checkNumbers has verified this field, so leave it out of the comparison
		hasQueue := m == d.singly && e.spec.Queue.Enabled
		// Ignore the event's revision number on the machine that gets each command in its own log entry. The revision
		// grows once per log entry that changes the queue, so on that machine it runs ahead of the model's.
		if hasQueue {
			got.Revision = e.revision
		}
		must("event", got, view)
		states, revision, ok2 := stateView.Seats(id)
		want := []holdfast.SeatState{}
		for _, u := range e.units {
			want = append(want, u.state)
		}
		if !ok || !ok2 || revision != e.revision && !hasQueue || !slices.Equal(states, want) {
			t.Fatalf("seats of %s at revision %d:\n%v\nthe model at revision %d:\n%v", id, revision, states, e.revision, want)
		}
		var orders []holdfast.Order
		for _, h := range d.model.orders(e) {
			orders = append(orders, orderOf(h))
		}
		must("orders", slices.Collect(stateView.Orders(id)), orders)
	}
	all := m.Events()
	for i := range all {
		all[i].GrowthSteps = nil
		if m == d.singly && all[i].Spec.Queue.Enabled {
			all[i].Revision = d.model.events[all[i].ID].revision
		}
	}
	must("events", all, append([]view.Event{}, views...))
	must("stats", m.Stats(), stats)
	_, ok := m.Event(1000)
	must("an unknown event", ok, false)

	for id, h := range d.model.holds {
		got, ok := m.Hold(id)
		must("hold", ok, true)
		must("hold", got, holdfast.Hold{ID: id, Event: h.event.ref(), Buyer: h.buyer, State: h.state, Seats: h.units, Prices: h.seatPrices(), Amount: h.amount(),
			Deadline: h.deadline, Remaining: d.model.clock.Until(h.deadline), Attempt: h.attempt, Extended: h.extended})
		order, ok := m.Order(id.Order())
		must("a sold hold has an order", ok, h.state == holdfast.HoldSold)
		if ok {
			must("order", order, orderOf(h))
		}
	}
	for id, endReason := range d.model.endReasons {
		_, there := m.Hold(id)
		got, ok := m.HoldEndReason(id)
		if there || !ok || got != endReason {
			t.Fatalf("%s: hold found: %v; outcome found: %v, %s; the model has %s", id, there, ok, got.String(), endReason.String())
		}
	}
}

// checkNumbers checks that a client can compute the correct seat indexes from the event's description and the list of
// seats that were added later.
func (d *driver) checkNumbers(t *rapid.T, e *modelEvent, view view.Event) {
	layout, err := eventspec.NewLayout(&view.Spec, view.GrowthSteps)
	if err != nil {
		t.Fatal(err)
	}
	for u, at := range e.units {
		p, ok := layout.SeatLocation(holdfast.SeatIndex(u))
		back, there := layout.Unit(p)
		if !ok || !there || back != holdfast.SeatIndex(u) || p != (eventspec.SeatLocation{Section: holdfast.SectionIndex(at.section), Row: at.row, Seat: uint32(at.position)}) {
			t.Fatalf("unit %d of %s is at %+v; the layout has it at %+v, which is unit %d", u, e.id, at, p, back)
		}
	}
	if p, ok := layout.SeatLocation(holdfast.SeatIndex(len(e.units))); ok {
		t.Fatalf("%s has %d units, but the layout has another at %+v", e.id, len(e.units), p)
	}
}

func orderOf(h *modelHold) holdfast.Order {
	return holdfast.Order{ID: h.id.Order(), Event: h.event.ref(), Buyer: h.buyer, Seats: h.units, Amount: h.amount(),
		SaleKind: h.sale.SaleKind, Payment: h.sale.Payment, Attempt: h.attempt, SoldAt: holdfast.WallTime(h.soldAtMs), EventVersion: h.event.version, RemainingMinor: h.amount().AmountMinor,
		State: holdfast.OrderPaid}
}

func (d *driver) viewOf(e *modelEvent) view.Event {
	v := view.Event{EventRef: e.ref(), Sale: e.sale, Version: e.version, Revision: e.revision, Spec: e.spec,
		Total: e.counts(func(u holdfast.SeatIndex) bool { return !e.isExtra(u) })}
	if e.queueSpec().Enabled {
		v.Queue = new(d.model.queueView(e).QueueSummary)
	}
	if e.queue != nil {
		v.Waitlisted = len(e.queue.waitlist())
	}
	prices := d.model.pricesNow(e)
	for i := range e.spec.Tiers {
		for k := range e.priceTypeCount() {
			v.Prices = append(v.Prices, prices[priceKey{holdfast.TierIndex(i), holdfast.PriceTypeIndex(k)}])
			v.FullPrices = append(v.FullPrices, e.spec.FullPrice(holdfast.TierIndex(i), v.Prices[len(v.Prices)-1]))
		}
	}
	for i := range e.spec.Sections {
		v.Sections = append(v.Sections, e.counts(func(u holdfast.SeatIndex) bool { return e.units[u].section == i }))
	}
	for i := range e.spec.Tiers {
		v.Tiers = append(v.Tiers, e.counts(func(u holdfast.SeatIndex) bool { return int(e.units[u].tier) == i }))
	}
	for i := range 1 + len(e.spec.Allocations) {
		v.Allocations = append(v.Allocations, e.counts(func(u holdfast.SeatIndex) bool { return int(e.units[u].specAllocation) == i && !e.isExtra(u) }))
	}
	for _, h := range d.model.holds {
		switch {
		case h.event != e:
		case h.state == holdfast.HoldSold:
			v.Orders++
		default:
			v.Holds++
		}
	}
	return v
}

// restore takes a snapshot of d.answering, and replaces that machine with one restored from the snapshot.
func (d *driver) restore(t *rapid.T) {
	restored := restart(t, d.cfg, d.answering)
	for _, v := range restored.Check() {
		t.Errorf("restored: %s", v)
	}
	// Snapshots do not record that the last entry asked for a state hash, so clear that flag in the model too.
	d.model.hashRequested = false
	d.answering = restored
	d.observe(t, restored)
}

// restart returns a machine restored from a snapshot of m, and checks that both have the same state hash.
func restart(t rapid.TB, cfg fsm.Config, m *fsm.Machine) *fsm.Machine {
	view := m.StateView()
	defer view.Release()
	var b bytes.Buffer
	if n, err := view.WriteTo(&b); err != nil || n != int64(b.Len()) {
		t.Fatalf("wrote %d of %d bytes: %v", n, b.Len(), err)
	}
	restored, err := fsm.Restore(cfg, &b)
	if err != nil {
		t.Fatal(err)
	}
	if before, after := view.Digest(), digest(restored); after != before {
		t.Fatalf("the saved state has digest %x, the restored one %x", before, after)
	}
	return restored
}

const buyers = 5

func buyerNo(n int) holdfast.BuyerID { return holdfast.BuyerID{0: byte(n), 15: byte(n)} }

// header returns a command header with a new command ID that has not expired.
func (d *driver) header(event holdfast.EventID) command.Header {
	return d.headerUntil(event, d.model.clock.Add(30_000_000_000))
}

func (d *driver) headerUntil(event holdfast.EventID, until holdfast.Clock) command.Header {
	d.serial++
	var random [10]byte
	// Scramble the serial number, so that IDs are not generated in sorted order.
	binary.BigEndian.PutUint64(random[:], d.serial*0x9E3779B97F4A7C15)
	return command.Header{ID: holdfast.NewCommandID(until, random), Event: event}
}

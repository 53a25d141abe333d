package refmodel

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/frozenlog"
)

var traceLength = flag.Int("commands", 30, "how many of the last commands a failed random run prints")

// driver applies the same commands to the model and to real state machines, on two shards.
type driver struct {
	feed feedReader

	*shard // the shard that gets the next entry
	shards [2]*shard

	events       []*modelEvent     // all that were created, on whichever shard they are
	holdIDs      []holdfast.HoldID // of all holds, offers and entries of ballots so far
	lastEvent    holdfast.EventID
	hasShows     bool                                  // new events are dates of a show
	ballotPhases []eventspec.Phase                     // if there are any, new events have them
	serial       uint64                                // makes command ids unique
	written      map[holdfast.EventID][]eventspec.Spec // the descriptions that each event has accepted
	offers       int                                   // makes the ids of emailed offers unique
	switchedOff  map[command.Kind]bool                 // see switchOffCommands
	out          command.Output

	entriesPerRestore int // on average: see restoreNowAndThen

	keysByRoot map[[32]byte][]holdfast.QueueKey     // the visitors of each join batch; a leaf is the root of one visitor
	proofs     map[holdfast.EventID][]command.Proof // of those who have joined a queue

	seen  map[string]bool // the kinds of commands that were accepted, and what else a test wants to reach
	trace []tracedCommand
}

// shard is one model and two machines. The machines differ in ways that must not matter.
type shard struct {
	cfg   fsm.Config
	model *model

	answering *fsm.Machine // returns results; restored from time to time
	silent    *fsm.Machine // a replica that returns no results and is never restored

	past       []command.Command  // all commands so far, from which retries are picked
	named      []holdfast.EventID // by the commands since the last call of verify
	lastKeyed  command.Command    // the last command with an idempotency key
	lastEffect holdfast.EffectID
	watched    map[holdfast.EventID]*mirror
	views      []savedView        // views of silent, kept to check that later entries do not change them
	entries    []*frozenlog.Entry // see keepEntry
}

// savedView is a read-only view of a machine's state, with the hash that it had when it was created.
type savedView struct {
	view   *fsm.StateView
	digest [32]byte
}

// mirror is a copy of an event's state, built only from the changes that the machine publishes.
type mirror struct {
	version  uint32
	revision holdfast.Revision
	states   []holdfast.SeatState
	sale     holdfast.SaleState
}

type tracedCommand struct {
	shard   holdfast.ShardID
	index   uint64
	command command.Command
	result  command.Result
}

func newDriver(t *dice, cfg fsm.Config) *driver {
	d := &driver{
		seen:       map[string]bool{},
		written:    map[holdfast.EventID][]eventspec.Spec{},
		keysByRoot: map[[32]byte][]holdfast.QueueKey{},
		proofs:     map[holdfast.EventID][]command.Proof{},

		entriesPerRestore: 200,
	}
	cfg.Limits = cmp.Or(cfg.Limits, fsm.DefaultLimits())
	if often(t.aside(), "every show counts as large", 1, 2) {
		cfg.Limits.CopiedRecordsMax = 0
		cfg.Limits.JobItemsMax = 3
	}
	for i := range d.shards {
		cfg.Shard = holdfast.ShardID(3 + i)
		d.shards[i] = &shard{
			cfg:       cfg,
			model:     modelFor(cfg),
			answering: fsm.New(cfg),
			silent:    fsm.New(cfg),
			watched:   map[holdfast.EventID]*mirror{},
		}
	}
	d.shard = d.shards[0]
	d.shards[1].model.exports = d.model.exports
	t.Cleanup(func() {
		d.saveLogs(t)
		if t.Failed() {
			for _, c := range d.trace[max(len(d.trace)-*traceLength, 0):] {
				t.Logf("shard %s, entry %d: %.400s: %s",
					c.shard, c.index, formatCommand(c.command), c.result.Outcome.String())
			}
		}
	})
	return d
}

// other returns the shard that does not have the model m.
func (d *driver) other(m *model) *shard {
	if d.shards[0].model == m {
		return d.shards[1]
	}
	return d.shards[0]
}

// shardOf returns the shard that has the model m.
func (d *driver) shardOf(m *model) *shard { return d.other(d.other(m).model) }

// goTo makes the shard with the model m the one that gets the next entry.
func (d *driver) goTo(m *model) { d.shard = d.shardOf(m) }

// do applies up to count commands, and then verifies the shard.
func (d *driver) do(t *dice, stepMicros uint32, count int, draw func() command.Command) {
	d.apply(t, stepMicros, count, draw)
	d.verify(t)
}

// send applies a command as an entry of its own, and returns its outcome.
func (d *driver) send(t *dice, c command.Command) holdfast.Outcome {
	checkPreview := d.previewRefund(t, c)
	d.do(t, 1000, 1, func() command.Command { return c })
	r := d.lastResult()
	if r.Outcome == holdfast.OK && !r.Repeated {
		checkPreview()
	}
	return r.Outcome
}

// sendAll applies commands, whatever their outcomes.
func (d *driver) sendAll(t *dice, cmds []command.Command) {
	d.do(t, 0, len(cmds), func() command.Command {
		next := cmds[0]
		cmds = cmds[1:]
		return next
	})
}

func (d *driver) lastResult() command.Result { return d.trace[len(d.trace)-1].result }

// expect sends a command for an event under a new id, which it returns, and fails the test unless the outcome is as wanted.
func (d *driver) expect(t *dice, want holdfast.Outcome, event holdfast.EventID, c command.Command) holdfast.HoldID {
	t.Helper()
	c.Head().ID = d.header(event).ID
	c.Head().Event = event
	if got := d.send(t, c); got != want {
		t.Fatalf("%s: %s, want %s", formatCommand(c), got.String(), want.String())
	}
	return holdfast.HoldID(c.Head().ID)
}

// apply applies up to count commands, in as few log entries as the model allows. It stops if draw returns nil.
func (d *driver) apply(t *dice, stepMicros uint32, count int, draw func() command.Command) {
	next := func() (c command.Command) {
		if count > 0 {
			c = draw()
			count--
		}
		if c == nil {
			count = 0
		}
		return c
	}
	for isFirst := true; isFirst || count > 0; isFirst = false {
		cmds := d.applyEntry(t, stepMicros, next)
		stepMicros = 0
		if len(cmds) > 0 && bringsEvents(cmds[len(cmds)-1]) && d.lastResult().Outcome == holdfast.OK {
			d.collectGarbage(t) // their records may now be too old
		}
	}
}

// applyEntry applies one log entry to the model and to each machine, and compares the results and the published changes.
// If it can, the model executes each command before next makes another.
func (d *driver) applyEntry(t *dice, stepMicros uint32, next func() command.Command) (cmds []command.Command) {
	d.restoreNowAndThen(t.aside())
	m := d.model
	wallMs := t.wallMs - one[int64](t, "the leader's clock is behind", 0, 0, 0, 100)
	mayExpire := m.earliestDeadline <= m.clock+holdfast.Clock(stepMicros)
	m.beginEntry(m.index+uint64(between(t, "index", 1, 2)), stepMicros, wallMs)
	var authors []string
	var want []command.Result
	for c := next(); c != nil; c = next() {
		if _, err := command.Decode(command.Encode(c)); err != nil {
			t.Fatalf("the generator made an invalid command, %s: %v", formatCommand(c), err)
		}
		m.author = staff[(m.index+d.serial)%uint64(len(staff))]
		cmds = append(cmds, c)
		authors = append(authors, m.author)
		if leavesScope(c) {
			d.shards[0].model.onlyFollows = true
			d.shards[1].model.onlyFollows = true
		}
		if !m.onlyFollows && m.outsideRefusal(c) == 0 {
			want = append(want, d.decide(t, c))
		}
		if d.endsEntry(t.aside(), c) {
			break
		}
	}
	entry := pack(m.olderVersion, stepMicros, wallMs, cmds, authors)
	d.keepEntry(m.index, entry)
	got := d.applyTo(t, d.answering, m.index, entry)
	must(t, "results", len(got), len(cmds))
	for i, c := range cmds {
		if i == len(want) {
			m.author = authors[i]
			want = append(want, m.decideAfter(c, got[i]))
		}
		d.noteResult(c, got[i])
		if text := resultDifference(got[i], want[i]); text != "" {
			t.Fatalf("%s\n%s", formatCommand(c), text)
		}
	}
	m.finishEntry()

	d.silent.Apply(m.index, entry, &command.Output{})
	if !slices.Equal(d.answering.Changes(), d.silent.Changes()) {
		t.Fatalf("replicas report different changes:\n%v\n%v", d.answering.Changes(), d.silent.Changes())
	}
	d.watch(t, d.silent.Changes())
	before := d.lastEffect
	d.learnEffects(t)
	if len(cmds) == 1 && !bringsEvents(cmds[0]) && !mayExpire && !m.onlyFollows {
		d.checkOneEmailEach(t, cmds[0], before)
	}
	d.learnColdExports(t)
	d.learnMigrations(t)
	d.workOnJobs(t.aside())
	return cmds
}

// endsEntry reports whether the model needs to hear from the machine after a command, or has work for the entry's end.
func (d *driver) endsEntry(t *dice, c command.Command) bool {
	switch m := d.model; {
	case bringsEvents(c), m.outsideRefusal(c) != 0:
		return true
	case m.onlyFollows: // the next command is drawn without knowing this one's result
		return often(t, "end the entry", 4, 5)
	}
	isNewCapture := func(x *modelEffect) bool { return x.kind == holdfast.EffectCapture && x.id == 0 }
	return slices.ContainsFunc(d.model.arrived, func(e *modelEvent) bool {
		return len(e.toSweep) > 0 || slices.ContainsFunc(e.effects, isNewCapture)
	})
}

// bringsEvents reports whether a command may put events on the shard, whose effects then get other ids.
func bringsEvents(c command.Command) bool {
	switch c := c.(type) {
	case *command.ReloadEvent:
		return true
	case *command.MigrateEvent:
		return c.Step == command.MigrationImport
	}
	return false
}

// noteResult notes what the generators and the test need to know about a command.
func (d *driver) noteResult(c command.Command, r command.Result) {
	d.trace = append(d.trace, tracedCommand{d.model.shard, d.model.index, c, r})
	d.past = append(d.past, c)
	d.named = append(d.named, c.Head().Event)
	if e := d.model.events[c.Head().Event]; e != nil && !slices.Contains(d.events, e) {
		d.events = append(d.events, e)
	}
	d.noteHold(r.Hold)
	if r.Outcome != holdfast.OK || r.Repeated {
		return
	}
	d.seen[command.KindOfCommand(c).String()] = true
	switch c := c.(type) {
	case *command.PutImport:
		d.model.events[c.Event].hadImportDraft = true
	case *command.PutEvent:
		d.written[c.Event] = append(d.written[c.Event], c.Spec)
	case *command.EnterBallot:
		d.noteHold(c.Entry)
	case *command.JoinWaitlist:
		d.noteHold(c.Offer)
	case *command.JoinBatch:
		d.noteProofs(c, r)
	}
}

func (d *driver) noteHold(id holdfast.HoldID) {
	if !id.IsZero() && !slices.Contains(d.holdIDs, id) {
		d.holdIDs = append(d.holdIDs, id)
	}
}

// note records that a run has reached something.
func (d *driver) note(what string, isReached bool) {
	if isReached {
		d.seen[what] = true
	}
}

// learnEffects tells the model the ids of its effects, and which others the machine has. An effect keeps its id unless it
// has migrated.
func (d *driver) learnEffects(t *dice) {
	m := d.model
	m.otherEffects = d.effects()
	if n := len(m.otherEffects); n > 0 {
		d.lastEffect = max(d.lastEffect, m.otherEffects[n-1].ID)
	}
	take := func(x *modelEffect, id holdfast.EffectID) bool {
		at := slices.IndexFunc(m.otherEffects, func(y holdfast.Effect) bool { return (id == 0 || y.ID == id) && x.isTaskOf(y) })
		x.id = 0
		if at >= 0 {
			x.id = m.otherEffects[at].ID
			m.otherEffects = slices.Delete(m.otherEffects, at, at+1)
		}
		return at >= 0
	}
	for _, e := range m.arrived {
		for _, x := range filter(e.effects, func(x *modelEffect) bool { return x.id == 0 || !take(x, x.id) }) {
			if !take(x, 0) && !m.onlyFollows {
				t.Fatalf("the machine lacks the effect %+v", effectView(x, holdfast.Effect{}))
			}
		}
		slices.SortStableFunc(e.effects, byEffectID)
	}
	if at := slices.IndexFunc(m.otherEffects, movesMoney); at >= 0 && !m.onlyFollows {
		t.Fatalf("the model lacks the effect %+v", m.otherEffects[at])
	}
}

// checkOneEmailEach fails the test if a command has caused two emails to one person of a purchase. Only new bank details have
// an email of their own beside other news, and no email may have them as a lesser topic.
func (d *driver) checkOneEmailEach(t *dice, c command.Command, before holdfast.EffectID) {
	const bank = holdfast.NotificationBankDetailsChanged
	type recipient struct {
		purchase holdfast.OrderID
		friend   holdfast.EmailHash // zero for the buyer
		isBank   bool
	}
	emailed := map[recipient]holdfast.NotificationReason{}
	for _, x := range d.model.otherEffects {
		goesToOldAddress := x.Reason == holdfast.NotificationAddressChanged
		if x.ID <= before || x.Kind != holdfast.EffectReceipt || x.Order == (holdfast.OrderID{}) || goesToOldAddress {
			continue
		}
		if slices.ContainsFunc(x.Also, func(topic holdfast.EmailTopic) bool { return topic.Reason == bank }) {
			t.Fatalf("%s hides new bank details in an email about %s", formatCommand(c), x.Reason)
		}
		o := d.order(x.Order.Hold())
		to := recipient{purchase: o.PurchaseID(), isBank: x.Reason == bank}
		if at := slices.IndexFunc(o.Transfers, func(y holdfast.Transfer) bool { return y.ID == x.Transfer }); at >= 0 {
			to.friend = o.Transfers[at].EmailHash
		}
		if other, isSecond := emailed[to]; isSecond {
			t.Fatalf("%s emails one person twice: %s and %s", formatCommand(c), other, x.Reason)
		}
		emailed[to] = x.Reason
	}
}

// effects returns the machine's outbox, in the order of ids.
func (d *driver) effects() []holdfast.Effect { return d.answering.Effects(0, 1<<30) }

func movesMoney(x holdfast.Effect) bool {
	return slices.Contains([]holdfast.EffectKind{holdfast.EffectCheckStatus, holdfast.EffectCapture, holdfast.EffectVoid,
		holdfast.EffectRefund}, x.Kind)
}

// learnMigrations tells the model which bytes stand for an event that has just been exported.
func (d *driver) learnMigrations(t *dice) {
	for id, migration := range d.model.migrations {
		if migration.parcel == nil || migration.parcel.data != nil {
			continue
		}
		migration.parcel.data = d.answering.Migrations().Of(id).Data
		state := ask(t, d.answering, 0, query.Migration, query.MigrationRequest{Event: id, Offset: 50})
		must(t, "the migration", []any{state.Number, state.To, state.Data[:50]},
			[]any{migration.number, migration.to, migration.parcel.data[50:100]})
		exported, err := fsm.Restore(fsm.Config{Shard: migration.to, Limits: d.cfg.Limits}, bytes.NewReader(migration.parcel.data))
		if err != nil {
			t.Fatalf("the exported %s cannot be read: %v", id, err)
		}
		for _, v := range exported.Check() {
			t.Fatalf("the exported %s: %s", id, v)
		}
		d.model.exports[string(migration.parcel.data)] = migration.parcel
	}
}

// correctModel tells a model that only follows what waiting rooms have done to events, so that its commands still fit.
func (d *driver) correctModel() {
	for _, e := range d.model.arrived {
		if v, ok := d.answering.Event(e.id); ok {
			e.sale = v.Sale
			e.version = v.Version
			if v.Spec.Status == eventspec.StatusPublished {
				e.spec.Status = v.Spec.Status
			}
		}
	}
}

// watch acts as a watcher: it follows the published changes, and reads all seats only of a new description.
func (d *driver) watch(t *dice, changes []fsm.Change) {
	maps.DeleteFunc(d.watched, func(id holdfast.EventID, _ *mirror) bool { return d.silent.Spec(id) == nil })
	for _, id := range distinct(mapped(changes, func(c fsm.Change) holdfast.EventID { return c.Event })) {
		w := d.watched[id]
		if now := mirrorOf(d.silent, id); w == nil || now == nil || now.version != w.version {
			d.watched[id] = now
			continue
		}
		for _, c := range filter(changes, func(c fsm.Change) bool { return c.Event == id }) {
			w.revision++
			must(t, "the revision of a change", c.Revision, w.revision)
			w.sale = c.Sale
			if c.Seat == fsm.NoSeat {
				continue
			}
			if w.states[c.Seat] == c.State {
				t.Fatalf("a change of unit %d of %s to %s has no effect", c.Seat, id, c.State)
			}
			w.states[c.Seat] = c.State
		}
	}
}

// mirrorOf returns nil if the machine does not have the event.
func mirrorOf(m *fsm.Machine, id holdfast.EventID) *mirror {
	e, ok := m.Event(id)
	if !ok {
		return nil
	}
	stateView := m.StateViewOf(id)
	defer stateView.Release()
	states, revision, _ := stateView.Seats(id)
	return &mirror{e.Version, revision, states, e.Sale}
}

// compareMirrors checks that the changes have told the watcher all that has happened to the events that commands named.
func (d *driver) compareMirrors(t *dice) {
	for _, id := range distinct(d.named) {
		if w := d.watched[id]; w != nil {
			must(t, "what the changes of "+id.String()+" add up to", w, mirrorOf(d.silent, id))
		}
	}
}

// decide executes a command on the model before the machine has it.
func (d *driver) decide(t *dice, c command.Command) command.Result {
	r := d.model.decide(c)
	r.Seats = slices.Clone(r.Seats)
	d.checkAlternatives(t, c, r)
	return r
}

// verify checks the invariants of the shard's machines, and compares them with the model.
func (d *driver) verify(t *dice) {
	if often(t, "the replica too", 1, 8) { // its changes are compared after every entry
		d.verifyReplica(t)
	}
	for _, v := range d.answering.Check() {
		t.Fatal(v)
	}
	d.feed.catchUp(t, d.silent)
	d.compareMirrors(t)
	if d.model.onlyFollows {
		d.correctModel()
	} else {
		d.observe(t.aside())
	}
	if often(t.aside(), "reports", 1, 32) {
		d.checkReports(t)
	}
	d.named = nil
}

// verifyReplica checks that the replica has the same state, and that its earlier views have not changed.
func (d *driver) verifyReplica(t *dice) {
	if a, b := digest(d.answering), digest(d.silent); a != b {
		t.Fatalf("replicas differ after entry %d: %x and %x", d.model.index, a, b)
	}
	for _, f := range d.views {
		if f.view.Digest() != f.digest {
			t.Fatalf("the view of entry %d had changed by entry %d", f.view.Index(), d.model.index)
		}
	}
}

// takeView saves a read-only view of one machine's state, for verifyReplica. Only the last two views are kept.
func (d *driver) takeView() {
	if len(d.views) == 2 {
		d.views[0].view.Release()
		d.views = d.views[1:]
	}
	c := d.silent.StateView()
	d.views = append(d.views, savedView{c, c.Digest()})
}

// restore takes a snapshot of d.answering, and replaces that machine with one restored from the snapshot.
func (d *driver) restore(t *dice) {
	d.answering = restart(t.T, d.cfg, d.answering)
	d.verify(t)
	d.checkReports(t)
}

// restart returns a machine restored from a snapshot of m, and checks that both have the same state hash.
func restart(t testing.TB, cfg fsm.Config, m *fsm.Machine) *fsm.Machine {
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

// checkAlternatives checks that the alternative seats suggested for a refused Hold can really be held.
func (d *driver) checkAlternatives(t *dice, c command.Command, r command.Result) {
	hold, ok := c.(*command.Hold)
	if !ok || r.Repeated || len(r.Alternatives) == 0 ||
		slices.ContainsFunc(hold.Selections, func(selection command.SeatSelection) bool {
			return selection.Kind != command.SelectSeats
		}) {
		return
	}
	e := d.model.events[hold.Event]
	if len(e.codes[hold.Code].Seats) > 0 {
		// Skip the check: the buyer's access code allows only certain seats, and the suggested alternatives ignore that
		// restriction.
		return
	}
	pick := e.pick(e.newSeatRequest(e.allocationFor(hold.Allocation, hold.Code),
		[]command.SeatSelection{{Kind: command.SelectSeats, Seats: r.Alternatives}}, nil))
	if pick.outcome != holdfast.OK || len(r.Alternatives) != ticketsRequested(hold.Selections) {
		t.Fatalf("%s: the alternatives were %v, but holding them returns %s",
			formatCommand(c), r.Alternatives, pick.outcome.String())
	}
}

// staff are the authors of commands. A buyer's command has none.
var staff = []string{"", "operator/ann", "operator/bob"}

// pack returns a log entry. Each command has the author at its index.
func pack(olderVersion uint8, step uint32, wall int64, cmds []command.Command, authors []string) []byte {
	b := command.BeginLogEntryAtVersion(nil, cmp.Or(olderVersion, command.ClusterVersion))
	var ranges []command.AuthorRange
	last := ""
	for i, c := range cmds {
		b = command.Append(b, c)
		if authors[i] != last {
			last = authors[i]
			ranges = append(ranges, command.AuthorRange{FirstCommand: uint32(i), Author: authors[i]})
		}
	}
	return command.FinishLogEntry(command.AppendAuthors(b, ranges), step, wall, len(cmds))
}

// applyTo applies an entry and decodes the results.
func (d *driver) applyTo(t *dice, m *fsm.Machine, index uint64, entry []byte) (results []command.Result) {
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

func formatCommand(c command.Command) string {
	return fmt.Sprintf("%s %+v", command.KindOfCommand(c), reflect.ValueOf(c).Elem().Interface())
}

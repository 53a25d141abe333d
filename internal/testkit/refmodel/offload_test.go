package refmodel

import (
	"reflect"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// firstPartBytes is the size of the first part of a reload in two parts.
const firstPartBytes = 100

// learnColdExports tells the model about the exports of the events that the last entry has offloaded.
func (d *driver) learnColdExports(t *dice) {
	for id, cold := range d.model.cold {
		if cold.parcel.data != nil {
			continue
		}
		record := d.answering.Cold(id).File()
		cold.parcel.data = record.Data
		cold.inState = record.Data
		cold.hash = record.Hash
		m, err := record.Open(d.model.shard, record.Data)
		if err != nil {
			t.Fatalf("the offloaded %s cannot be read: %v", id, err)
		}
		m.ShareView(d.answering.SharedView()) // as a node does; Check needs the shard's limits
		for _, v := range m.Check() {
			t.Fatalf("the offloaded %s: %s", id, v)
		}
		part, _ := m.PublicPart()
		part.ShareView(d.answering.SharedView())
		for _, date := range cold.parcel.dates {
			if got, want := publicAnswers(part, date.id), publicAnswers(m, date.id); !reflect.DeepEqual(got, want) {
				t.Fatalf("the public part of %s answers %+v, want %+v", date.id, got, want)
			}
		}
		d.compareCold(t, m, cold)
	}
}

// workOnJobs lets one replica finish its jobs, or do a part of them. The other does only what an entry needs.
func (d *driver) workOnJobs(t *dice) {
	if d.answering.NextJob() == nil {
		return
	}
	finishes := often(t, "finish the jobs", 1, 2)
	for job := d.answering.NextJob(); job != nil && (finishes || often(t, "another step", 29, 30)); job = d.answering.NextJob() {
		job.Prepare()
		d.answering.Continue(job)
	}
	if often(t, "compare, which retires the other's slots", 1, 4) {
		d.verifyReplica(t)
	}
	for _, v := range d.answering.Check() {
		t.Fatalf("after the steps of a job: %s", v)
	}
}

// compareCold checks the opened file of an offloaded show against the model, and against the shard's index.
func (d *driver) compareCold(t *dice, opened *fsm.Machine, cold *modelCold) {
	stateView := opened.StateView()
	defer stateView.Release()
	for _, date := range cold.parcel.dates {
		if sums := d.sumsOf(date); len(sums) > 0 {
			must(t, "the sums of an offloaded event", sums, scannedSums(stateView, date.id, false))
		}
		if !d.model.onlyFollows {
			compareOrders(t, stateView, date)
			compareScans(t.aside(), stateView, date)
		}
	}
}

func publicAnswers(m *fsm.Machine, id holdfast.EventID) []any {
	view := m.StateViewOf(id)
	defer view.Release()
	seats, revision, _ := view.Seats(id)
	event, _ := m.Event(id)
	queue, _ := m.Queue(id)
	return []any{seats, revision, event, queue, m.Image(id)}
}

func (d *driver) offloadEvent(_ *dice, h command.Header, _ *modelEvent) command.Command {
	return &command.OffloadEvent{Header: h}
}

func (d *driver) finishOffload(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.FinishOffload{Header: h}
	if cold := d.model.cold[e.id]; cold != nil && often(t, "its hash", 5, 6) {
		c.Hash = cold.hash
	}
	return c
}

// reloadEvent usually generates the part that is due.
func (d *driver) reloadEvent(t *dice, h command.Header, e *modelEvent) command.Command {
	cold := d.model.cold[e.id]
	if cold == nil || cold.parcel.data == nil {
		return &command.ReloadEvent{Header: h}
	}
	at := len(cold.inState)
	c := &command.ReloadEvent{Header: h, Hash: cold.hash, Offset: uint32(at), Data: cold.parcel.data[at:]}
	c.Reserve = often(t.aside(), "reserve", 1, 10) || at == len(cold.parcel.data) && d.answering.Arriving() == 0 && often(t.aside(), "reserve", 2, 3)
	switch word(t, "part", "rest rest rest first first zeros elsewhere") {
	case "first":
		if at == 0 {
			c.Data = c.Data[:firstPartBytes]
		}
	case "zeros":
		c.Data = damaged(c.Data)
	case "elsewhere":
		c.Offset = 1
		c.Data = nil
	}
	return c
}

// damaged returns the rest of an export with zeros before its last frame, which tells the shard that it has all.
func damaged(rest []byte) []byte {
	zeros := max(0, len(rest)-frame.LastBytes)
	return append(make([]byte, zeros), rest[zeros:]...)
}

// lastReload returns the command that follows the parts of an export.
func (d *driver) lastReload(date holdfast.EventID) command.Command {
	cold := d.model.cold[date]
	return &command.ReloadEvent{Header: d.header(date), Hash: cold.hash, Offset: uint32(len(cold.parcel.data))}
}

func (d *driver) letPass(t *dice, ms int64) {
	t.wallMs += ms
	for range d.shards {
		d.shard = d.other(d.model)
		d.collectGarbage(t)
	}
}

// finishAndOffload ends the event's show and its pending work, and offloads it. It returns false if that was refused.
func (d *driver) finishAndOffload(t *dice, e *modelEvent) bool {
	for _, date := range d.model.datesOf(e) {
		d.send(t, &command.SetSale{Header: d.header(date.id), State: holdfast.SaleClosed})
		if end := date.spec.EndMs(); end > t.wallMs {
			d.send(t, &command.OffloadEvent{Header: d.header(e.id)})
			d.letPass(t, end+100-t.wallMs)
		}
	}
	return d.drainAndOffload(t, e)
}

// drainAndOffload is finishAndOffload for a show that has ended.
func (d *driver) drainAndOffload(t *dice, e *modelEvent) bool {
	for _, date := range d.model.datesOf(e) {
		d.drain(t, date)
	}
	return d.send(t, &command.OffloadEvent{Header: d.header(e.id)}) == holdfast.OK
}

// drain releases the holds of a date, and completes its effects.
func (d *driver) drain(t *dice, e *modelEvent) {
	for _, h := range filter(d.model.holdsIn(e), isOpen) {
		d.send(t, &command.Release{Header: d.header(e.id), Buyer: h.buyer, Hold: h.id})
	}
	for _, h := range d.offersOn(e) {
		d.send(t, &command.Release{Header: d.header(e.id), Buyer: h.Buyer, Hold: h.ID})
	}
	d.completeEffects(t, func(x holdfast.Effect) bool { return x.Event.ID == e.id })
}

// continueOffload does one thing to an offloaded event.
func (d *driver) continueOffload(t *dice, e *modelEvent) {
	switch word(t, "action", "finish finish reload reload reload restore later commands") {
	case "finish":
		d.send(t, d.finishOffload(t, d.header(e.id), e))
	case "reload":
		d.send(t, d.reloadEvent(t, d.header(e.id), e))
	case "restore":
		d.restore(t)
	case "later":
		d.letPass(t, dayMs)
		fallthrough
	default:
		d.everyKind(t, e)
	}
}

// offloadAtTheEnd offloads an event of a random run, reloads it, and goes on with its orders.
func (d *driver) offloadAtTheEnd(t *dice, e *modelEvent) {
	d.goTo(e.shard)
	if d.model.events[e.id] == nil || !d.finishAndOffload(t, e) {
		return
	}
	for i := 0; i < 20 && d.model.cold[e.id] != nil; i++ {
		d.continueOffload(t, e)
	}
	d.commands(t, e, "orders", 10)
}

// directedOffload meets the refusals of offloading and migrating that random runs reach too seldom.
func directedOffload(t *dice) {
	d := newDriver(t, fsm.Config{})
	send := func(want holdfast.Outcome, c command.Command) {
		t.Helper()
		must(t, formatCommand(c), d.send(t, c).String(), want.String())
	}
	spec := eventspec.Spec{Name: "gala", Currency: "eur", Tiers: []eventspec.Tier{{Name: "std", PriceMinor: 1000}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 3}}}
	send(holdfast.OK, &command.PutEvent{Header: d.header(1), Spec: spec})
	send(holdfast.OK, &command.SetSale{Header: d.header(1), State: holdfast.SaleClosed})
	send(holdfast.OK, &command.SetRestoreEpoch{Header: d.header(0), RestoreEpoch: 1})
	send(holdfast.PaymentsPaused, &command.OffloadEvent{Header: d.header(1)})
	send(holdfast.PaymentsPaused, &command.MigrateEvent{Header: d.header(1), Step: command.MigrationExport, MigrationNumber: 1,
		To: d.other(d.model).model.shard})
	send(holdfast.OK, &command.SetRestoreEpoch{Header: d.header(0), RestoreEpoch: 1, Reconciled: true})
	send(holdfast.OK, &command.OffloadEvent{Header: d.header(1)})
	e := d.events[0]
	cold := d.model.cold[1]
	for range 2 { // a day later, visitors no longer cause a reload
		for _, g := range t.generators() {
			if !g.kind.IsForOffloaded() {
				c := g.draw(d, t, d.header(e.id), e)
				c.Head().Event = e.id
				d.send(t, c)
			}
		}
		t.wallMs += dayMs + 100
	}
	send(holdfast.OK, &command.FinishOffload{Header: d.header(1), Hash: cold.hash})
	reload := func(data []byte) command.Command {
		return &command.ReloadEvent{Header: d.header(1), Hash: cold.hash, Data: data}
	}
	send(holdfast.EventConflict, reload(damaged(cold.parcel.data)))
	send(holdfast.OK, reload(cold.parcel.data))
	send(holdfast.OK, &command.ReloadEvent{Header: d.header(1), Reserve: true})
	d.restore(t) // one replica must open the export again
	send(holdfast.OK, d.lastReload(1))
	d.verifyReplica(t)
}

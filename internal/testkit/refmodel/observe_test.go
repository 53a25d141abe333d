package refmodel

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file reads the whole visible state of a machine, and compares it with what view_test.go computes from the model.

// must fails the test if the machine's value differs from the model's.
func must[T any](t *dice, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		if text := difference(got, want); text != "" {
			t.Fatalf("%s:\n%sof %.1500s", what, text, fmt.Sprintf("%+v", want))
		}
	}
}

// difference lists the fields in which two values differ. An empty slice equals nil.
func difference(got, want any) string {
	return differenceAt("", reflect.ValueOf(got), reflect.ValueOf(want))
}

func differenceAt(path string, got, want reflect.Value) (text string) {
	switch kind := got.Kind(); {
	case !got.CanInterface():
		if got.Equal(want) {
			return ""
		}
	case reflect.DeepEqual(got.Interface(), want.Interface()):
		return ""
	case kind == reflect.Struct && got.Type() != reflect.TypeFor[time.Time]():
		for i := range got.NumField() {
			text += differenceAt(path+"."+got.Type().Field(i).Name, got.Field(i), want.Field(i))
		}
		return text
	case kind == reflect.Slice && got.Len() == want.Len():
		for i := range got.Len() {
			text += differenceAt(fmt.Sprintf("%s[%d]", path, i), got.Index(i), want.Index(i))
		}
		return text
	case kind == reflect.Pointer && !got.IsNil() && !want.IsNil():
		return differenceAt(path, got.Elem(), want.Elem())
	}
	return fmt.Sprintf("%s: machine %+v, model %+v\n", path, got, want)
}

func (d *driver) observe(t *dice, m *fsm.Machine) {
	model := d.model
	stateView := m.StateView()
	defer stateView.Release()
	if m != d.singly {
		must(t, "index", []uint64{m.Index(), stateView.Index()}, []uint64{model.index, model.index})
		must(t, "hash requested", m.HashRequested(), model.hashRequested)
	}
	must(t, "clock", []holdfast.Clock{m.Clock(), stateView.Clock()}, []holdfast.Clock{model.clock, model.clock})
	must(t, "wall clock", m.WallMs(), model.wallMs)
	must(t, "timers", m.HasTimers(), model.hasTimers())
	epoch, suspended := m.RestoreEpoch()
	must(t, "restore epoch", []any{epoch, suspended}, []any{model.epoch, model.suspended})

	events := m.Events()
	must(t, "events", len(events), len(model.events))
	for i, id := range model.eventIDs() {
		d.observeEvent(t, m, stateView, model.events[id], events[i])
		d.observeQueue(t, m, model.events[id])
		d.observeBallots(t, m, stateView, model.events[id])
		d.observeHolds(t, m, stateView, model.events[id])
		d.observePayments(t, m, model.events[id])
	}
	for _, e := range d.events {
		_, here := m.Event(e.id)
		to, migrated := m.MigratedTo(e.id)
		wantTo, wantMigrated := model.migratedTo(e.id)
		must(t, "where "+e.id.String()+" is", []any{here, to, migrated},
			[]any{model.events[e.id] != nil, wantTo, wantMigrated})
	}
	for _, id := range d.holdIDs {
		if model.holds[id] == nil {
			_, there := m.Hold(id)
			reason, _ := m.HoldEndReason(id)
			if there || reason != model.endReasons[id] {
				t.Fatalf("%s exists: %t, or has ended with %s; model: %s",
					id, there, reason.String(), model.endReasons[id].String())
			}
		}
		if person, _ := m.Person(id); !slices.Equal(person, model.person(id)) {
			t.Fatalf("the personal data of %s is %.8x; model: %.8x", id, person, model.person(id))
		}
	}
	d.observeOutbox(t, m)
	must(t, "stats", m.Stats(), model.stats())
}

func (d *driver) observeEvent(t *dice, m *fsm.Machine, stateView *fsm.StateView, e *modelEvent, got view.Event) {
	states, revision, _ := stateView.Seats(e.id)
	if m == d.singly { // a queue's changes count once per entry, and this machine has had more entries
		got.Revision = e.revision
		revision = e.revision
		d.checkNumbers(t, e, got)
	}
	got.GrowthSteps = nil // see checkNumbers
	// The model does not compute what is only shown.
	got.FullPrices = nil
	got.MoreTicketsAt = time.Time{}
	want := d.viewOf(e)
	if len(e.spec.Removed) > 0 { // nor from which allocation's count removed places are taken
		got.Allocations = nil
		want.Allocations = nil
	}
	if dates := e.room().roomDates(); len(dates) > 1 || dates[0] != e {
		for _, date := range dates {
			want.QueueDates = append(want.QueueDates, date.id)
		}
	}
	if e.limitsDays() {
		observeDays(t, e, &got, &want)
	} else if len(e.spec.Days) == 0 {
		must(t, "available", got.Available.Total.Tickets, want.Total.Available)
	}
	got.Available = eventspec.Availability{}
	got.AvailableByAllocation = nil
	must(t, "event", got, want)
	must(t, "revision", revision, e.revision)
	must(t, "seats", states, e.states())
	for rank, w := range e.waitlist {
		visitor, _ := m.Visitor(e.id, w.buyer)
		if !visitor.Waitlisted || int(visitor.WaitlistRank) != rank {
			t.Fatalf("%s has the rank %d on the waitlist of %s, but is %+v", w.buyer, rank, e.id, visitor)
		}
	}
	must(t, "image", m.Image(e.id), d.model.images[e.spec.Details.Image.Hash])
	codes := slices.Collect(stateView.Codes(e.id, query.Range{}))
	must(t, "codes", len(codes), len(e.codes))
	for _, code := range codes {
		must(t, "code", code, d.model.codeView(e, code.Code))
	}
}

func (d *driver) observeHolds(t *dice, m *fsm.Machine, stateView *fsm.StateView, e *modelEvent) {
	for _, h := range d.model.holdsIn(e) {
		got, _ := m.Hold(h.id)
		got.Prices = nil
		if isOrder(h) {
			got.Tickets = nil
			got.OrderFee = holdfast.Amounts{}
		}
		must(t, "hold", got, d.model.holdView(h))
		if _, sold := m.Order(h.id.Order()); sold != isOrder(h) {
			t.Fatalf("%s is %s, and has an order: %t", h.id, h.state, sold)
		}
		if mayPay(h) {
			promo := drawPromo(t)
			quote, outcome := m.Quote(e.id, h.id, promo)
			wantQuote, wantOutcome := d.model.quoteView(h, promo)
			if isOrder(h) {
				quote.Tickets = nil
				quote.OrderFee = holdfast.Amounts{}
				quote.LineItems = nil
			}
			must(t, "outcome of a quote", outcome, wantOutcome)
			must(t, "quote", quote, wantQuote)
		}
	}
	var scans []holdfast.Scan
	for request, more := (query.ScansRequest{Limit: 3}), true; more; more = request.Before != 0 {
		page := stateView.Scans(e.id, request, func() {})
		scans = append(scans, page.Scans...)
		request.Before = page.Next
	}
	must(t, "scans", len(scans), len(e.scans))
	for i, s := range e.scans {
		must(t, "scan", &scans[len(scans)-1-i], e.scanView(s.ID))
	}
	orders := slices.Collect(stateView.Orders(e.id))
	must(t, "orders", len(orders), len(e.orders))
	for i, got := range orders {
		got.Code = 0 // Check verifies that it is unique
		for j := range got.Links {
			got.Links[j].Code = 0
		}
		must(t, "order", got, d.model.orderView(e.orders[i]))
	}
}

func (d *driver) observePayments(t *dice, m *fsm.Machine, e *modelEvent) {
	for _, p := range e.payments {
		got, _ := m.Attempt(p.hold, p.attempt)
		if p.ref != "" {
			got, _ = m.Payment(p.ref)
		}
		must(t, "payment", got, paymentView(p))
	}
	must(t, "ledger", m.Ledger(e.id), ledgerView(e))
}

func (d *driver) observeOutbox(t *dice, m *fsm.Machine) {
	all := d.model.allEffects()
	effects := m.Effects(0, 1<<30)
	for i := range min(len(all), len(effects)) {
		must(t, "effect", effects[i], effectView(all[i]))
	}
	must(t, "effects", len(effects), len(all))
	due := d.model.dueEffects()
	wantDue := func(list func(visit func(holdfast.Effect) bool), belongs func(*modelEffect) bool) {
		var got, want []holdfast.EffectID
		list(func(x holdfast.Effect) bool {
			got = append(got, x.ID)
			return true
		})
		for _, x := range filter(due, belongs) {
			want = append(want, x.id)
		}
		must(t, "due effects", got, want)
	}
	for _, kind := range []holdfast.EffectKind{holdfast.EffectReceipt, holdfast.EffectNotify} {
		wantDue(func(visit func(holdfast.Effect) bool) { m.DueMessages(kind, 1<<30, visit) },
			func(x *modelEffect) bool { return x.kind == kind })
	}
	accountOf := func(x *modelEffect) (a holdfast.PaymentAccount) {
		if x.payment != nil {
			rules := x.payment.event.spec.PaymentRules
			a = holdfast.PaymentAccount{Name: rules.Account, Mode: rules.Mode}
		}
		return a
	}
	checked := map[holdfast.PaymentAccount]bool{{}: true}
	for _, x := range all {
		if a := accountOf(x); !checked[a] {
			checked[a] = true
			wantDue(func(visit func(holdfast.Effect) bool) { m.DuePayments(a, 1<<30, visit) },
				func(x *modelEffect) bool { return accountOf(x) == a })
		}
	}
}

// checkNumbers checks that a client can compute the correct seat indexes from the event's description and the list of
// seats that were added later.
func (d *driver) checkNumbers(t *dice, e *modelEvent, view view.Event) {
	layout, err := eventspec.NewLayout(&view.Spec, view.GrowthSteps)
	if err != nil {
		t.Fatal(err)
	}
	for u, at := range e.units {
		p, ok := layout.SeatLocation(holdfast.SeatIndex(u))
		back, there := layout.Unit(p)
		if !ok || !there || back != holdfast.SeatIndex(u) ||
			p != (eventspec.SeatLocation{Section: holdfast.SectionIndex(at.section), Row: at.row, Seat: uint32(at.position)}) {
			t.Fatalf("unit %d of %s is at %+v; the layout has it at %+v, which is unit %d", u, e.id, at, p, back)
		}
	}
	if p, ok := layout.SeatLocation(holdfast.SeatIndex(len(e.units))); ok {
		t.Fatalf("%s has %d units, but the layout has another at %+v", e.id, len(e.units), p)
	}
}

func (d *driver) viewOf(e *modelEvent) view.Event {
	shown := func(of func(holdfast.SeatIndex) bool) holdfast.Counts { // removed seats are blocked, and are not shown
		counts := e.counts(of)
		for _, r := range e.spec.Removed {
			if of(e.row(int(r.Section), int(r.Row))[0]) {
				counts.Blocked -= int(r.Units)
			}
		}
		return counts
	}
	v := view.Event{
		Over:      e.over,
		EventRef:  e.ref(),
		Sale:      e.sale,
		Suspended: d.model.suspended, AccountDisconnected: d.model.lacksAccount(e),
		Version:  e.version,
		Revision: e.revision,
		Spec:     e.spec,
		Dates:    d.model.datesView(e), FirstDate: e.firstDate,
		Total: shown(func(u holdfast.SeatIndex) bool { return !e.isAddOn(u) }),
	}
	if e.queueSpec().Enabled {
		v.Queue = new(d.model.queueView(e).QueueSummary)
	}
	v.Waitlisted = len(e.waitlist)
	for i := range holdfast.TierIndex(len(e.spec.Tiers)) {
		for k := range holdfast.PriceTypeIndex(e.priceTypeCount()) {
			v.Prices = append(v.Prices, d.model.priceNow(e, i, k, e.takenIn(i)))
		}
		v.Tiers = append(v.Tiers, shown(func(u holdfast.SeatIndex) bool { return e.units[u].tier == i }))
	}
	for i := range e.spec.Sections {
		v.Sections = append(v.Sections, shown(func(u holdfast.SeatIndex) bool { return e.units[u].section == i }))
	}
	for i := range 1 + len(e.spec.Allocations) {
		v.Allocations = append(v.Allocations,
			e.counts(func(u holdfast.SeatIndex) bool { return int(e.units[u].specAllocation) == i && !e.isAddOn(u) }))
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

// observeQueue compares everything that a machine reports about an event's queue with the model.
func (d *driver) observeQueue(t *dice, m *fsm.Machine, e *modelEvent) {
	got, ok := m.Queue(e.id)
	if ok != e.queueSpec().Enabled {
		t.Fatalf("%s has a queue: %t", e.id, ok)
	}
	if !ok {
		return
	}
	must(t, "queue", got, d.model.queueView(e))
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
	for _, batch := range e.queue.joinBatches[max(len(e.queue.joinBatches)-3, 0):] { // proofs are slow to make
		p := d.model.proofOf(e, batch, below(t, "entry", int(batch.count)))
		entry, ok := m.QueueEntry(e.id, &p)
		if want := d.model.queueEntryView(e, &p); !ok || entry != want {
			t.Fatalf("queue entry %d of %s: %t\n got %+v\nwant %+v", p.QueueNumber, e.id, ok, entry, want)
		}
		v := e.queue.visitors[p.Key.Buyer()]
		visitor, ok := m.Visitor(e.id, p.Key.Buyer())
		if ok != (v != nil || d.model.usesWaitlist(e, p.Key.Buyer())) ||
			v != nil &&
				(visitor.State != entry.State || visitor.Units != int(d.model.ticketCount(e, p.Key.Buyer())) || visitor.Waitlisted != (e.waitlistRank(p.Key.Buyer()) >= 0) ||
					!v.away && len(visitor.Holds) != len(d.model.unsoldHolds(e, p.Key.Buyer()))) {
			t.Fatalf("the visitor of queue entry %d of %s: %t, %+v", p.QueueNumber, e.id, ok, visitor)
		}
	}
	if often(t, "record", 1, 8) { // signatures are slow to verify
		d.observeRecord(t, m, e)
	}
}

// observeRecord checks that the public record of a queue's draw passes verification, and that the draw's secret is not
// published early.
func (d *driver) observeRecord(t *dice, m *fsm.Machine, e *modelEvent) {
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

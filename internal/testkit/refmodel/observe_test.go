package refmodel

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file compares the seats, the money and the tickets of a machine with the model. Each comparison starts from a copy of
// the machine's answer, and overwrites the fields that the model knows. So a new field of an answer needs no edit here.

// must fails the test if the machine's value differs from the model's.
func must[T any](t *dice, what string, got, want T) {
	if !isSame(&got, &want) {
		t.Helper()
		t.Fatalf("%s:\n%.3000sof %.1500s", what, difference(got, want), fmt.Sprintf("%+v", want))
	}
}

// isSame reports whether two values are deeply equal. An empty slice or map equals nil.
func isSame[T any](a, b *T) bool { return equal(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem()) }

// equal is several times as fast as reflect.DeepEqual, which looks out for cycles.
func equal(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Struct:
		for i := range a.NumField() {
			if !equal(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Slice, reflect.Array:
		if a.Len() != b.Len() {
			return false
		}
		if a.Len() > 0 && a.Index(0).Kind() == reflect.Uint8 && a.CanAddr() {
			return bytes.Equal(a.Bytes(), b.Bytes())
		}
		for i := range a.Len() {
			if !equal(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return true
	case reflect.Pointer, reflect.Interface:
		if a.IsNil() || b.IsNil() {
			return a.IsNil() == b.IsNil()
		}
		return a.Elem().Type() == b.Elem().Type() && equal(a.Elem(), b.Elem())
	case reflect.Map:
		return a.Len()+b.Len() == 0 || reflect.DeepEqual(a.Interface(), b.Interface())
	}
	return a.Equal(b)
}

// difference lists the fields in which two values differ. An empty slice equals nil.
func difference(got, want any) string {
	return differenceAt("", reflect.ValueOf(got), reflect.ValueOf(want))
}

func differenceAt(path string, got, want reflect.Value) (text string) {
	switch kind := got.Kind(); {
	case equal(got, want):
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
	if got.Kind() == reflect.Slice { // of two lengths
		at := 0
		for at < min(got.Len(), want.Len()) && equal(got.Index(at), want.Index(at)) {
			at++
		}
		path += fmt.Sprintf("[%d:]", at)
		got = got.Slice(at, got.Len())
		want = want.Slice(at, want.Len())
	}
	return fmt.Sprintf("%s: machine %+v, model %+v\n", path, got, want)
}

// resultDifference describes how a machine's result differs from the model's, or returns "".
func resultDifference(got, want command.Result) string {
	if want.Outcome == unpredicted {
		return difference(command.Result{Repeated: got.Repeated}, want)
	}
	modelled := func(r command.Result) command.Result {
		if r.Event != 0 { // the seats only explain why a change of the event is refused
			r.Unavailable = nil
		}
		return command.Result{Outcome: r.Outcome, Repeated: r.Repeated, Hold: r.Hold, Deadline: r.Deadline, Amount: r.Amount,
			Seats: r.Seats, Attempt: r.Attempt, Unavailable: r.Unavailable, Alternatives: r.Alternatives,
			RemainingLimit: r.RemainingLimit, RetryAfterMs: r.RetryAfterMs, Event: r.Event, Shard: r.Shard, Version: r.Version,
			OrderState: r.OrderState, Scan: r.Scan}
	}
	return difference(modelled(got), modelled(want))
}

// observe compares the answering machine with the model after an entry.
func (d *driver) observe(t *dice) {
	m := d.answering
	model := d.model
	stateView := m.StateView()
	defer stateView.Release()
	must(t, "index", []uint64{m.Index(), stateView.Index()}, []uint64{model.index, model.index})
	must(t, "clock", []holdfast.Clock{m.Clock(), stateView.Clock()}, []holdfast.Clock{model.clock, model.clock})
	must(t, "wall clock", m.WallMs(), model.wallMs)
	epoch, suspended := m.RestoreEpoch()
	must(t, "restore epoch", []any{epoch, suspended}, []any{model.epoch, model.suspended})

	for _, e := range model.arrived {
		// A command seldom changes another show, and a wrong change is still there some entries later.
		if len(d.named) > 0 && !d.hasNamedShowOf(e) && often(t, "later", 3, 4) {
			continue
		}
		states, _, _ := stateView.Seats(e.id)
		must(t, "seats", states, e.states())
		d.compareEvent(t, e)
		d.compareCodes(t, stateView, e)
		d.compareHolds(t, e)
		d.comparePayments(t, stateView, e)
		compareOrders(t, stateView, e)
		compareScans(t, stateView, e)
	}
	for _, e := range d.events {
		here := m.Spec(e.id) != nil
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
	}
	d.compareEffects(t)
	stats := m.Stats()
	must(t, "holds, payments and remembered commands", []int{stats.Holds + stats.Orders, stats.Payments, stats.DedupEntries},
		[]int{len(model.holds), len(model.allPayments()), len(model.dedupTable)})
	if stats.Holds > 0 && !m.HasTimers() && slices.ContainsFunc(slices.Collect(maps.Values(model.holds)), isOpen) {
		t.Fatal("a hold waits to expire, but the machine has no timers")
	}
}

// hasNamedShowOf reports whether a command has named a date of the event's show since the last comparison.
func (d *driver) hasNamedShowOf(e *modelEvent) bool {
	return slices.ContainsFunc(d.model.datesOf(e), func(date *modelEvent) bool {
		return slices.Contains(d.named, date.id)
	})
}

func (d *driver) compareEvent(t *dice, e *modelEvent) {
	got := d.eventView(e.id)
	want := got
	want.Sale = e.sale
	want.Over = e.over
	want.Version = e.version
	want.Spec = e.spec
	want.AccountDisconnected = d.model.lacksAccount(e)
	want.Holds = len(d.model.holdsIn(e)) - len(e.orders)
	want.Orders = len(e.orders)
	want.Total = e.counts(func(u holdfast.SeatIndex) bool { return !e.isAddOn(u) })
	want.Tiers = nil
	want.Prices = nil
	want.FullPrices = nil
	for tier := range holdfast.TierIndex(len(e.spec.Tiers)) {
		want.Tiers = append(want.Tiers, e.counts(func(u holdfast.SeatIndex) bool { return e.units[u].tier == tier }))
		for priceType := range holdfast.PriceTypeIndex(e.priceTypeCount()) {
			price := d.model.priceNow(e, tier, priceType, e.takenIn(tier))
			want.Prices = append(want.Prices, price)
			want.FullPrices = append(want.FullPrices, e.fullPrice(tier, price))
		}
	}
	must(t, "event", got, want)
	observeDays(t, e, &got)
	if often(t, "the numbers of seats", 1, 16) {
		checkNumbers(t, e, got)
	}
}

// checkNumbers checks that a client can compute the correct seat indexes from the event's description and the list of
// seats that were added later.
func checkNumbers(t *dice, e *modelEvent, view view.Event) {
	layout, err := eventspec.NewLayout(&view.Spec, view.GrowthSteps)
	if err != nil {
		t.Fatal(err)
	}
	for u, at := range e.units {
		p, ok := layout.SeatLocation(holdfast.SeatIndex(u))
		back, there := layout.Unit(p)
		if !ok || !there || back != holdfast.SeatIndex(u) ||
			p != (eventspec.SeatLocation{Section: holdfast.SectionIndex(at.section), Row: at.row,
				Seat: uint32(at.position)}) {
			t.Fatalf("unit %d of %s is at %+v; the layout has it at %+v, which is unit %d", u, e.id, at, p, back)
		}
	}
	if p, ok := layout.SeatLocation(holdfast.SeatIndex(len(e.units))); ok {
		t.Fatalf("%s has %d units, but the layout has another at %+v", e.id, len(e.units), p)
	}
}

func (d *driver) compareCodes(t *dice, stateView *fsm.StateView, e *modelEvent) {
	got := slices.Collect(stateView.Codes(e.id, query.Range{}))
	must(t, "access codes", mapped(got, func(c holdfast.Code) holdfast.AccessCode { return c.Code }), e.codeList)
	for _, c := range got {
		want := c
		want.CodeTerms = e.codes[c.Code]
		want.Uses = uint32(d.model.codeUses(e, c.Code))
		want.Outcome = d.model.codeOutcome(e, c.Code)
		must(t, "access code", c, want)
	}
}

// compareHolds compares what may still be paid for, and what it would cost with some discount.
func (d *driver) compareHolds(t *dice, e *modelEvent) {
	for _, h := range filter(d.model.holdsIn(e), mayPay) {
		if !isOrder(h) {
			got := d.holdView(h.id)
			must(t, "hold", got, d.model.holdView(h, got))
		}
		q := query.QuoteRequest{Hold: h.id, Discount: drawDiscount(t)}
		got := ask(t, d.answering, e.id, query.Quote, q)
		total, refusal := d.model.quoteOf(h, q.Discount)
		must(t, "the total and the refusal of a quote", []any{got.Total.AmountMinor, got.Refused}, []any{total, refusal})
	}
	for _, l := range e.paymentLinks {
		got := ask(t, d.answering, e.id, query.PaymentLink, query.HoldRequest{Hold: l.Hold})
		want := l.State
		if h := d.model.holds[l.Hold]; want == holdfast.PaymentLinkOpen && h.change != nil && !d.model.canPayLink(h) {
			want = holdfast.PaymentLinkOutdated
		}
		must(t, "the state and the amount of a payment link", []any{got.State, got.Amount}, []any{want, l.Amount})
		if !l.isLink() {
			d.compareBankTransfer(t, e, l, *got.Transfer)
		}
	}
}

func compareOrders(t *dice, stateView *fsm.StateView, e *modelEvent) {
	orders := slices.Collect(stateView.Orders(e.id))
	must(t, "orders", len(orders), len(e.orders))
	for i, got := range orders {
		must(t, "order", got, orderView(e.orders[i], got))
	}
}

// comparePayments ignores the order of the payments, which has no meaning.
func (d *driver) comparePayments(t *dice, stateView *fsm.StateView, e *modelEvent) {
	must(t, "the event's ledger", d.answering.Ledger(e.id), ledgerView(e))
	must(t, "payments", len(slices.Collect(stateView.Payments(e.id))), len(e.payments))
	for _, p := range e.payments {
		got, _ := d.answering.Attempt(p.hold, p.attempt)
		if p.ref != "" {
			got, _ = d.answering.Payment(p.ref)
		}
		must(t, "payment", got, paymentView(p, got))
	}
}

// compareEffects also checks in which order the workers of each account get them.
func (d *driver) compareEffects(t *dice) {
	accountOf := func(x *modelEffect) holdfast.PaymentAccount {
		return holdfast.PaymentAccount{Name: x.event.spec.PaymentRules.Account, Mode: x.event.spec.PaymentRules.Mode}
	}
	all := d.model.allEffects()
	for _, x := range all {
		got, _ := d.answering.Effect(x.id)
		must(t, "effect", got, effectView(x, got))
	}
	for _, account := range distinct(mapped(all, accountOf)) {
		var got []holdfast.EffectID
		d.answering.DuePayments(account, 1<<30, func(x holdfast.Effect) bool {
			got = append(got, x.ID)
			return true
		})
		due := filter(d.model.dueEffects(), func(x *modelEffect) bool { return accountOf(x) == account })
		must(t, "due effects", got, mapped(due, func(x *modelEffect) holdfast.EffectID { return x.id }))
	}
}

func compareScans(t *dice, stateView *fsm.StateView, e *modelEvent) {
	var got []holdfast.Scan
	for q := (query.ScansRequest{Limit: between[uint8](t, "limit", 3, 30)}); ; {
		page := stateView.Scans(e.id, q, func() {})
		got = append(got, page.Scans...)
		if page.Next == 0 {
			break
		}
		q.Before = page.Next
	}
	slices.Reverse(got)
	must(t, "scans", got, mapped(e.scans, func(s *modelScan) holdfast.Scan { return *e.scanView(s.ID) }))
}

// compareDoorList compares what a door without a connection decides by.
func (d *driver) compareDoorList(t *dice, stateView *fsm.StateView, e *modelEvent) {
	list := slices.Collect(stateView.DoorList(e.id))
	tickets := e.ticketsWhere(func(*modelTicket) bool { return true })
	must(t, "tickets on the door's list", len(list), len(tickets))
	for i, ticket := range tickets {
		h := e.orderOf(ticket)
		want := list[i]
		want.Ref = holdfast.TicketRef{Order: h.shortCode(), Number: ticket.Number, Event: e.id, Check: h.id.Order().Check(),
			Version: ticket.Version}
		want.AddOn = ticket.AddOn
		want.Tier = e.units[ticket.Seat].tier
		want.Days = ticket.Days
		want.Status = h.statusOf(ticket)
		want.TransferredVersion = ticket.TransferredVersion
		want.InvoiceOpen = hasOpenInvoice(h) || ticket.Import.State == holdfast.ImportDue
		want.Inside = ticket.Inside
		must(t, "ticket on the door's list", list[i], want)
	}
}

// compareStatement compares the sums from which a promoter is paid, for tickets and add-ons together.
func (d *driver) compareStatement(t *dice, e *modelEvent) {
	s := ask(t, d.answering, e.id, query.Statement, query.StatementRequest{})
	var got view.Proceeds
	for _, part := range []view.Proceeds{s.Proceeds, s.AddOns} {
		got.GrossSalesMinor += part.GrossSalesMinor
		got.RefundsMinor += part.RefundsMinor
		got.ExchangesMinor += part.ExchangesMinor
		got.ChargebacksMinor += part.ChargebacksMinor
		got.GrossMinor += part.GrossMinor
		got.BookingFeesMinor += part.BookingFeesMinor
		got.TaxMinor += part.TaxMinor
		got.NetMinor += part.NetMinor
	}
	must(t, "statement", got, proceedsOf(e))
}

package fsm

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// TestEveryFieldIsStoredDerivedOrScratch damages one field at a time. In a struct named …Derived, the comparison with a
// rebuild must notice that. Anywhere else, except in a struct named …Scratch, the snapshot must.
func TestEveryFieldIsStoredDerivedOrScratch(t *testing.T) {
	drawn := newBallotShard(t)
	drawn.enterMany(3, rowOfLeft)
	drawn.decide()
	drawn.authored([]string{"operator/anna"}, &command.SetSale{State: holdfast.SalePaused})
	used := usedOrder(t)
	used.must(holdfast.OK, &command.Refund{Order: used.m.state.orderID(1), Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{11}})
	sold := used.m
	sold.state.orderPayments.Append(&sold.editDetails(1).Payments, orderPayment{})
	sold.state.voucherCharges.Append(&sold.editDetails(1).Charges, voucherCharge{})
	sold.state.changes.Append(&sold.editPurchase(1).Changes, changeRecord{})
	sold.state.credits.Append(&sold.editPurchase(1).Credits, creditRecord{})
	sold.state.notes.Append(&sold.editPurchase(1).Notes, noteRecord{})
	for slot := range sold.state.effects.All() {
		sold.state.emailTopics.Append(&sold.state.effects.Edit(slot).Also, topicRecord{})
	}
	sold.addCard(1, holdfast.Trait{8})
	sold.beginChange(sold.state.orderID(2).Hold(), changeRequest{order: 1})
	queued, _ := randomQueue(t)
	e := queued.m.event(theEvent)
	e.show = &showRecord{Spec: hall()}
	e.overrides = &dateRecord{}
	renewing := newTarget(t, true)
	renewing.renew(rightsTo(1, 0, 1))

	isNoticed := map[string]bool{"state.limits": true} // it comes from Config
	for _, m := range []*Machine{sold, drawn.m, queued.m, renewing.m, newClub(t).m, runRandomQueuePayments(t, 2, 100).m} {
		before := storedBytes(m)
		changesSnapshot := func() bool { return !bytes.Equal(storedBytes(m), before) }
		differsFromRebuild := func() bool { return m.differencesFromRebuild() != nil }
		var visit func(v reflect.Value)
		visit = func(v reflect.Value) {
			notices := changesSnapshot
			if strings.HasSuffix(v.Type().Name(), "Derived") {
				notices = differsFromRebuild
			}
			for field, value := range v.Fields() {
				name := v.Type().Name() + "." + field.Name
				switch {
				case strings.HasSuffix(field.Name, "Scratch"):
				case strings.HasSuffix(field.Name, "Derived"), slices.Contains(partsOfTheState, field.Type):
					visit(value)
				case !isNoticed[name]:
					isNoticed[name] = someDamage(value, notices)
				}
			}
		}
		visit(reflect.ValueOf(m).Elem())
		e := m.event(theEvent)
		visit(reflect.ValueOf(e).Elem())
		if e.queue != nil {
			visit(reflect.ValueOf(e.queue).Elem())
		}
		if e.renewal != nil {
			visit(reflect.ValueOf(e.renewal).Elem())
		}
		for _, b := range e.ballots {
			visit(reflect.ValueOf(b).Elem())
		}
		equal(t, "a damage is left", changesSnapshot() || differsFromRebuild(), false)
	}
	for name, ok := range isNoticed {
		if !ok {
			t.Errorf("a damage to %s goes unnoticed: write it to snapshots, or see machine_derived.go", name)
		}
	}
}

// partsOfTheState are the structs whose fields are damaged one by one.
var partsOfTheState = []reflect.Type{
	reflect.TypeFor[state](), reflect.TypeFor[eventRecords](), reflect.TypeFor[topicRecords](),
	reflect.TypeFor[admissionState](), reflect.TypeFor[networkTable](), reflect.TypeFor[ballotEntries](),
	reflect.TypeFor[ballotCursors](), reflect.TypeFor[dedup.Joins](), reflect.TypeFor[accesscode.Table](),
}

// storedBytes is snapshot without freezing, which reads derived fields.
func storedBytes(m *Machine) []byte {
	var b bytes.Buffer
	_, _ = (&StateView{shard: m.shard, state: m.state, pin: &container.Pin{}}).WriteTo(&b)
	return b.Bytes()
}

// someDamage reports whether a change to some part of v is noticed, or causes a panic. It undoes each change.
func someDamage(v reflect.Value, notices func() bool) (isNoticed bool) {
	v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
	old := reflect.ValueOf(v.Interface())
	defer func() {
		v.Set(old)
		isNoticed = recover() != nil || isNoticed
	}()
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			if someDamage(field, notices) {
				return true
			}
		}
		return false
	case kind == reflect.Array:
		return someDamage(v.Index(0), notices)
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1 + 1<<40) // a clock moves into the future
	case kind == reflect.Bool:
		v.SetBool(!v.Bool())
	case kind == reflect.String:
		v.SetString(v.String() + "x")
	case kind == reflect.Slice && v.Len() == 0:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case kind == reflect.Map && v.Len() == 0:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	default:
		v.SetZero()
	}
	return notices()
}

// usedOrder returns a shard whose first order has a card, a buyer's data, a transfer, and a scan of its first ticket. Its
// second order has a returned ticket.
func usedOrder(t *testing.T) *shard {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 10, 11)
	s.m.setPerson(order.Hold(), []byte("Ann"))
	s.m.addCard(1, holdfast.Trait{7})
	s.applied = nil
	s.transferTicket(7, order, 2)
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: s.codeOf(order, 1), Door: "North"})
	s.must(holdfast.OK, &command.ReturnTicket{Order: s.paidOrder("pi_2", 0), Ticket: 1})
	return s
}

// TestCheckReportsDerivedStateAndRepairsNothing damages derived fields in records, and those that may have leftovers.
func TestCheckReportsDerivedStateAndRepairsNothing(t *testing.T) {
	for name, damage := range map[string]func(s *state, e *event){
		"a hold's code":           func(s *state, e *event) { s.holds.Edit(1).UsesCode = true },
		"an order's buyer":        func(s *state, e *event) { s.orders.Edit(1).Person++ },
		"a transfer's friend":     func(s *state, e *event) { s.transfers.Edit(1).Person = 0 },
		"a ticket's scan":         func(s *state, e *event) { s.tickets.Edit(1).LastScan = 0 },
		"a ticket without a scan": func(s *state, e *event) { s.tickets.Edit(2).LastScan = 1 },
		"a scan's ticket":         func(s *state, e *event) { e.scans.Edit(1).OfTicket++ },
		"a returned seat":         func(s *state, e *event) { e.units.SetReturned(0, false) },
		"a payment of the event":  func(s *state, e *event) { s.paymentLists.Remove(&e.payments, 1) },
		"the order of changes":    func(s *state, e *event) { slices.Reverse(e.changes) },
		"the order of sale":       func(s *state, e *event) { slices.Reverse(e.orders) },
	} {
		t.Run(name, func(t *testing.T) {
			s := usedOrder(t)
			damage(&s.m.state, s.m.event(theEvent))
			s.mustViolate(RuleIndex)
			s.mustViolate(RuleIndex)
		})
	}
}

package refmodel

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file compares the whole visible state of a machine with the model. reads_test.go lists the reads.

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

// observe compares a machine with the model after an entry.
func (d *driver) observe(t *dice, m *fsm.Machine) {
	model := d.model
	r := d.newReader(t, m)
	stateView := r.view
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

	for _, e := range model.arrived {
		// A command seldom changes another show, and a wrong change is still there some entries later.
		if len(d.named) > 0 && !d.hasNamedShowOf(e) && often(r.dice, "later", 3, 4) {
			continue
		}
		for _, row := range allReads {
			if compare := stateTwins[row]; compare != nil {
				compare(r, e)
			}
		}
	}
	if m == d.answering {
		r.compareReports(reportEvery)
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
		if person, _ := m.Person(id); !slices.Equal(person, model.person(id)) {
			t.Fatalf("the personal data of %s is %.8x; model: %.8x", id, person, model.person(id))
		}
	}
	d.observeOutbox(t, m)
	must(t, "stats", m.Stats(), model.stats())
}

// hasNamedShowOf reports whether a command has named a date of the event's show since the last comparison.
func (d *driver) hasNamedShowOf(e *modelEvent) bool {
	return slices.ContainsFunc(d.model.datesOf(e), func(date *modelEvent) bool {
		return slices.Contains(d.named, date.id)
	})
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

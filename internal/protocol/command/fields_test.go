package command_test

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
)

// The random test generators must set every field of all commands and results, so that the round-trip tests cover every
// field. When you add a field to a result or a claim, add it to the encoding too.
func TestTheGeneratorsSetEveryField(t *testing.T) {
	set := map[reflect.Type][]bool{} // for each type: which fields a generator has set
	// The tickets of a result are not sold yet, and its times are in UTC.
	notEncoded := []string{"Ticket.Import", "Ticket.ExternalCode", "Ticket.Actions", "Ticket.Inside", "Ticket.Door", "Ticket.ScannedAt", "Ticket.Holder",
		"Ticket.TransferredVersion", "Ticket.Days", "Ticket.DaysEntered", "Ticket.Ended", "Ticket.Continues", "Ticket.Original",
		"Ticket.Voucher", "Ticket.Season", "Time.loc"}
	var note func(reflect.Value)
	note = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer, reflect.Interface:
			note(v.Elem())
		case reflect.Slice:
			for i := range v.Len() {
				note(v.Index(i))
			}
		case reflect.Struct:
			fields := set[v.Type()]
			if fields == nil {
				fields = make([]bool, v.NumField())
				set[v.Type()] = fields
				for i := range fields {
					fields[i] = slices.Contains(notEncoded, v.Type().Name()+"."+v.Type().Field(i).Name)
				}
			}
			for i := range fields {
				fields[i] = fields[i] || !v.Field(i).IsZero()
				note(v.Field(i))
			}
		}
	}
	var isComplete func(reflect.Type) bool
	isComplete = func(typ reflect.Type) bool {
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice:
			return isComplete(typ.Elem())
		case reflect.Struct:
			for i, isSet := range set[typ] {
				if !isSet || !isComplete(typ.Field(i).Type) {
					return false
				}
			}
			return set[typ] != nil
		}
		return true
	}
	// A few fields are valid in one of some hundred commands of their kind.
	kinds := command.Kinds()
	for seed := uint64(0); seed < 2000 && len(kinds) > 0; seed++ {
		for _, kind := range kinds {
			note(reflect.ValueOf(commandtest.Of(kind, seed)))
		}
		kinds = slices.DeleteFunc(kinds, func(k command.Kind) bool { return isComplete(reflect.TypeOf(k.New())) })
	}
	results := rapid.Custom(result)
	for seed := range 200 {
		note(reflect.ValueOf(results.Example(seed)))
	}
	for typ, fields := range set {
		for i, ok := range fields {
			if !ok {
				t.Errorf("no generator sets %s.%s", typ, typ.Field(i).Name)
			}
		}
	}
	if len(set) < len(command.Kinds()) {
		t.Errorf("%d types were drawn, but there are %d kinds", len(set), len(command.Kinds()))
	}
}

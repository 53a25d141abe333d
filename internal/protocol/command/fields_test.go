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
	missing := 0
	// The tickets of a result are not sold yet, and its times are in UTC.
	notEncoded := []string{"Ticket.Import", "Ticket.ExternalCode", "Ticket.Actions", "Ticket.Inside", "Ticket.Door", "Ticket.ScannedAt", "Ticket.Holder",
		"Ticket.TransferredVersion", "Ticket.Days", "Ticket.DaysEntered", "Ticket.Ended", "Ticket.Continues", "Ticket.Original",
		"Time.loc"}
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
					if !fields[i] {
						missing++
					}
				}
			}
			for i := range fields {
				if !fields[i] && !v.Field(i).IsZero() {
					fields[i] = true
					missing--
				}
				note(v.Field(i))
			}
		}
	}
	commands := rapid.Custom(anyCommand)
	results := rapid.Custom(result)
	// A few fields are valid in one of some thousand commands, and each new kind changes which seeds find them.
	for seed := 0; seed < 200 || missing > 0 && seed < 100_000; seed++ {
		note(reflect.ValueOf(commands.Example(seed)))
		kinds := command.Kinds() // rapid prefers the first kinds
		note(reflect.ValueOf(commandtest.Of(kinds[seed%len(kinds)], uint64(seed))))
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

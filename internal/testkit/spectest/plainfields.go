package spectest

import (
	"math"
	"reflect"
	"slices"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file sets the switches, numbers and texts of a description from its structs, so a new field needs no generator.

// composed has the types whose fields mean something only together.
var composed = []reflect.Type{
	reflect.TypeFor[eventspec.Section](),
	reflect.TypeFor[eventspec.Span](),
	reflect.TypeFor[eventspec.Removal](),
	reflect.TypeFor[eventspec.Shape](),
	reflect.TypeFor[eventspec.LocalTime](),
	reflect.TypeFor[eventspec.TimeZone](),
	reflect.TypeFor[eventspec.Postponement](),
	reflect.TypeFor[eventspec.Image](),
	reflect.TypeFor[eventspec.Season](),
	reflect.TypeFor[holdfast.Beacon](),
}

var (
	anyText = rapid.StringMatching(`[A-Za-zäß][a-zäß ]{0,59}`)
	// anyCeiling has the sizes that limits usually have.
	anyCeiling = rapid.SampledFrom([]uint64{holdfast.UnitsPerHoldMax, eventspec.BpsMax, eventspec.DurationMsMax, math.MaxInt64})
)

// Filled is Any with most of its empty fields set. Any does that for only a few descriptions.
func Filled(t *rapid.T) eventspec.Spec {
	s := Any(t)
	fillPlainFields(t, &s)
	return s
}

// fillPlainFields gives most empty fields of a valid description a value with which it stays valid. Of a list, it changes the
// last entry. Some stay empty, because one field can exclude another.
func fillPlainFields(t *rapid.T, s *eventspec.Spec) {
	var visit func(v reflect.Value)
	visit = func(v reflect.Value) {
		switch {
		case slices.Contains(composed, v.Type()):
		case v.Kind() == reflect.Struct:
			for _, field := range v.Fields() {
				visit(field)
			}
		case v.Kind() == reflect.Slice && v.Len() > 0:
			visit(v.Index(v.Len() - 1))
		case v.IsZero() && rapid.IntRange(0, 3).Draw(t, "is set") != 2:
			for _, value := range candidates(t, v) {
				v.Set(reflect.ValueOf(value).Convert(v.Type()))
				if s.Validate() == nil {
					return
				}
			}
			v.SetZero()
		}
	}
	visit(reflect.ValueOf(s).Elem())
}

// candidates returns values for v: a random one, and then one that more rules accept.
func candidates(t *rapid.T, v reflect.Value) []any {
	const address = "steward@example.org"
	switch {
	case v.Kind() == reflect.Bool:
		return []any{true}
	case v.CanInt(), v.CanUint():
		return []any{rapid.Uint64Range(1, anyCeiling.Draw(t, "ceiling")).Draw(t, "number"), rapid.Uint64Range(1, 3).Draw(t, "small")}
	case v.Kind() == reflect.String:
		return []any{anyText.Draw(t, "text"), address}
	case v.Type() == reflect.TypeFor[[]string]():
		return []any{rapid.SliceOfN(anyText, 1, 3).Draw(t, "texts"), []string{address}}
	}
	return nil
}

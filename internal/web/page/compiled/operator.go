package compiled

import (
	"cmp"
	"reflect"
)

// This file has the predefined functions of text/template.

func operator(name string, args []expression) expression {
	switch {
	case name == "and" && len(args) > 0:
		return firstThatIs(false, args)
	case name == "or" && len(args) > 0:
		return firstThatIs(true, args)
	case name == "call":
		return func(x *execution, dot reflect.Value) reflect.Value { return invoke(args[0](x, dot), args[1:], x, dot) }
	case name == "eq" && len(args) > 1:
		return equalsAny(args[0], args[1:])
	case name == "not" && len(args) == 1:
		return func(x *execution, dot reflect.Value) reflect.Value { return reflect.ValueOf(!isTrue(args[0](x, dot))) }
	case name == "len" && len(args) == 1:
		return func(x *execution, dot reflect.Value) reflect.Value { return reflect.ValueOf(args[0](x, dot).Len()) }
	case name == "index" && len(args) == 2:
		return func(x *execution, dot reflect.Value) reflect.Value { return index(args[0](x, dot), args[1](x, dot)) }
	case comparisons[name] != nil && len(args) == 2:
		holds := comparisons[name]
		return func(x *execution, dot reflect.Value) reflect.Value {
			return reflect.ValueOf(holds(args[0](x, dot), args[1](x, dot)))
		}
	}
	panic("the function " + name)
}

var comparisons = map[string]func(a, b reflect.Value) bool{
	"ne": func(a, b reflect.Value) bool { return !equal(a, b) },
	"lt": func(a, b reflect.Value) bool { return compare(a, b) < 0 },
	"le": func(a, b reflect.Value) bool { return compare(a, b) <= 0 },
	"gt": func(a, b reflect.Value) bool { return compare(a, b) > 0 },
	"ge": func(a, b reflect.Value) bool { return compare(a, b) >= 0 },
}

// firstThatIs returns the first argument with this truth value, or else the last.
func firstThatIs(truth bool, args []expression) expression {
	return func(x *execution, dot reflect.Value) (v reflect.Value) {
		for _, arg := range args {
			if v = arg(x, dot); isTrue(v) == truth {
				break
			}
		}
		return v
	}
}

func equalsAny(first expression, others []expression) expression {
	return func(x *execution, dot reflect.Value) reflect.Value {
		v := first(x, dot)
		found := false
		for _, other := range others {
			found = equal(v, other(x, dot)) || found
		}
		return reflect.ValueOf(found)
	}
}

// isTrue is template.IsTrue without an allocation.
func isTrue(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Invalid:
		return false
	case reflect.Array, reflect.Map, reflect.Slice, reflect.String:
		return v.Len() > 0
	case reflect.Struct:
		return true
	}
	return !v.IsZero()
}

func equal(a, b reflect.Value) bool {
	if a.Type() == b.Type() {
		return a.Equal(b)
	}
	return compare(a, b) == 0
}

// compare orders two strings, or two integers of any types.
func compare(a, b reflect.Value) int {
	if a.Kind() == reflect.String && b.Kind() == reflect.String {
		return cmp.Compare(a.String(), b.String())
	}
	return cmp.Compare(integer(a), integer(b))
}

func integer(v reflect.Value) int64 {
	if v.CanUint() && int64(v.Uint()) >= 0 {
		return int64(v.Uint())
	}
	return v.Int()
}

func index(of, key reflect.Value) reflect.Value {
	if of.Kind() != reflect.Map {
		return concrete(of.Index(int(integer(key))))
	}
	if v := of.MapIndex(key); v.IsValid() {
		return concrete(v)
	}
	return concrete(reflect.Zero(of.Type().Elem()))
}

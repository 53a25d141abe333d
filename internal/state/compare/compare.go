// Package compare finds the fields in which a state machine's live state differs from a rebuilt copy of it.
//
// It looks at every field, private ones too, so a new field is compared without further code. A slice must have the
// same order, and an empty slice or map equals nil. Memory that both sides share is skipped at once. There are two ways
// to allow a difference: a type implements Matcher, or a field has the tag `compare:"-"`.
package compare

import (
	"bytes"
	"fmt"
	"reflect"
	"unsafe"
)

// Matcher is a type whose layout depends on its history, such as a hash table.
type Matcher interface {
	// Matches reports whether the receiver has the content of rebuilt, which has the receiver's type.
	Matches(rebuilt any) bool
}

// For returns a function that describes each difference between two values, beginning with its path, such as
// ".events[2].holdCount". Of a slice or a map it describes only one element. The function only reads, and is safe for
// concurrent use. The values must have no cycle of pointers that they do not share.
func For[T any]() func(live, rebuilt *T) []string {
	p := newPlan(reflect.TypeFor[T](), map[reflect.Type]*plan{})
	return func(live, rebuilt *T) []string { return p.differences(unsafe.Pointer(live), unsafe.Pointer(rebuilt)) }
}

// plan has what a comparison needs to know of one type. Asking package reflect each time would take most of its time.
type plan struct {
	of        reflect.Type
	size      uintptr
	isMatcher bool
	fields    []field // of a struct
	element   *plan   // of an array, a slice, a map or a pointer
}

type field struct {
	*plan
	name   string
	offset uintptr
}

func newPlan(t reflect.Type, known map[reflect.Type]*plan) *plan {
	if p := known[t]; p != nil {
		return p
	}
	p := &plan{of: t, size: t.Size()}
	known[t] = p
	// Only a named type has methods, and PointerTo is slow for the others.
	p.isMatcher = t.Name() != "" && reflect.PointerTo(t).Implements(reflect.TypeFor[Matcher]())
	switch t.Kind() {
	case reflect.Struct:
		for f := range t.Fields() {
			if f.Tag.Get("compare") != "-" {
				p.fields = append(p.fields, field{newPlan(f.Type, known), f.Name, f.Offset})
			}
		}
	case reflect.Array, reflect.Slice, reflect.Map, reflect.Pointer:
		p.element = newPlan(t.Elem(), known)
	}
	return p
}

// differences takes the addresses of two values of the plan's type.
func (p *plan) differences(live, rebuilt unsafe.Pointer) []string {
	switch {
	case sameBytes(live, rebuilt, p.size):
		return nil
	case p.isMatcher:
		if reflect.NewAt(p.of, live).Interface().(Matcher).Matches(reflect.NewAt(p.of, rebuilt).Interface()) {
			return nil
		}
		return []string{" has another content than a rebuild"}
	case p.of.Kind() == reflect.Struct:
		return p.inFields(live, rebuilt)
	case p.of.Kind() == reflect.Array:
		return p.inElements(live, rebuilt, p.of.Len())
	}
	return p.inValues(reflect.NewAt(p.of, live).Elem(), reflect.NewAt(p.of, rebuilt).Elem())
}

func (p *plan) inValues(live, rebuilt reflect.Value) []string {
	switch live.Kind() {
	case reflect.Slice, reflect.Map:
		if live.Len() != rebuilt.Len() {
			return []string{fmt.Sprintf(" has %d elements, but a rebuild has %d", live.Len(), rebuilt.Len())}
		}
		if live.Kind() == reflect.Map {
			return p.inMap(live, rebuilt)
		}
		return p.inElements(live.UnsafePointer(), rebuilt.UnsafePointer(), live.Len())
	case reflect.Pointer:
		if live.IsNil() || rebuilt.IsNil() {
			return []string{" is nil on one side only"}
		}
		return p.element.differences(live.UnsafePointer(), rebuilt.UnsafePointer())
	case reflect.Func, reflect.Chan, reflect.Interface, reflect.UnsafePointer:
		return []string{fmt.Sprintf(" has the type %s, which cannot be compared", p.of)}
	}
	if live.Equal(rebuilt) {
		return nil
	}
	return []string{fmt.Sprintf(" is %v, but a rebuild gives %v", live, rebuilt)}
}

func (p *plan) inFields(live, rebuilt unsafe.Pointer) (all []string) {
	for _, f := range p.fields {
		if found := f.differences(unsafe.Add(live, f.offset), unsafe.Add(rebuilt, f.offset)); found != nil {
			all = append(all, below("."+f.name, found)...)
		}
	}
	return all
}

func (p *plan) inElements(live, rebuilt unsafe.Pointer, count int) []string {
	for i := range uintptr(count) {
		offset := i * p.element.size
		if found := p.element.differences(unsafe.Add(live, offset), unsafe.Add(rebuilt, offset)); found != nil {
			return below(fmt.Sprintf("[%d]", i), found)
		}
	}
	return nil
}

// inMap does not name the key, which may be derived from personal data.
func (p *plan) inMap(live, rebuilt reflect.Value) []string {
	addressOfCopy := func(v reflect.Value) unsafe.Pointer {
		pointer := reflect.New(v.Type())
		pointer.Elem().Set(v)
		return pointer.UnsafePointer()
	}
	for entry := live.MapRange(); entry.Next(); {
		other := rebuilt.MapIndex(entry.Key())
		if !other.IsValid() || p.element.differences(addressOfCopy(entry.Value()), addressOfCopy(other)) != nil {
			return []string{" has an entry that a rebuild has not"}
		}
	}
	return nil
}

func below(path string, found []string) []string {
	for i := range found {
		found[i] = path + found[i]
	}
	return found
}

func sameBytes(a, b unsafe.Pointer, size uintptr) bool {
	return bytes.Equal(unsafe.Slice((*byte)(a), size), unsafe.Slice((*byte)(b), size))
}

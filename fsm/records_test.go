package fsm

import (
	"reflect"
	"strings"
	"testing"
)

// TestArraysHaveNoPointers checks that no container.Array in a Machine has elements that contain pointers. The garbage
// collector would otherwise have to scan these large arrays.
func TestArraysHaveNoPointers(t *testing.T) {
	arrays := 0
	seen := map[reflect.Type]bool{}
	var visit func(reflect.Type)
	visit = func(of reflect.Type) {
		if seen[of] {
			return
		}
		seen[of] = true
		switch of.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			visit(of.Elem())
		case reflect.Struct:
			if strings.HasPrefix(of.Name(), "Array[") {
				leaves, _ := of.FieldByName("leaves")
				pages, _ := leaves.Type.Elem().Elem().FieldByName("pages")
				items, _ := pages.Type.Elem().FieldByName("items")
				arrays++
				if path := pointerIn(items.Type.Elem(), items.Type.Elem().String()); path != "" {
					t.Errorf("%s is stored in an array and contains a pointer", path)
				}
				return
			}
			for i := range of.NumField() {
				visit(of.Field(i).Type)
			}
		}
	}
	visit(reflect.TypeFor[Machine]())
	if arrays < 15 {
		t.Errorf("found only %d array types", arrays)
	}
}

func pointerIn(t reflect.Type, path string) string {
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			if p := pointerIn(t.Field(i).Type, path+"."+t.Field(i).Name); p != "" {
				return p
			}
		}
		return ""
	case reflect.Array:
		return pointerIn(t.Elem(), path+"[]")
	case reflect.Pointer,
		reflect.Slice,
		reflect.String,
		reflect.Map,
		reflect.Chan,
		reflect.Func,
		reflect.Interface,
		reflect.UnsafePointer:
		return path
	default:
		return ""
	}
}

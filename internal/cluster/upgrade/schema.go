package upgrade

import (
	"embed"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// commandLists has one file for each cluster version, which describes the commands that the version supports. Each line
// has the name of a type, followed by its fields if it is a struct, or by its values if it is an enumeration. What follows
// a colon is only for the test that keeps these stable: a field's CBOR key, or the name of a kind. Anything that is not
// listed counts as new. The file of a released version never changes.
//
//go:embed commands/v*.txt
var commandLists embed.FS

func commandListPath(version uint8) string { return fmt.Sprintf("commands/v%d.txt", version) }

// commandList returns the text of a version's file. It panics if the build lacks the file.
func commandList(version uint8) string {
	text, err := commandLists.ReadFile(commandListPath(version))
	if err != nil {
		panic(err)
	}
	return string(text)
}

// olderSchemas has the schema of each cluster version from Oldest up to, but not including, Latest.
var olderSchemas = func() (schemas [Latest]*schema) {
	for version := uint8(Oldest); version < Latest; version++ {
		schemas[version] = parseSchema(commandList(version))
	}
	return schemas
}()

// schema lists the command types, fields and enumeration values that one cluster version supports. Checking a command
// against it uses reflection, which is slow but only needed during a rolling upgrade.
type schema struct {
	namesByType map[string][]string // known field names or enumeration values, by type name
	checks      sync.Map            // caches the result of s.compile for each reflect.Type
}

// A check function reports whether a cluster version supports a given value. A nil check accepts every value.
type check func(reflect.Value) bool

func parseSchema(text string) *schema {
	s := &schema{namesByType: map[string][]string{}}
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 {
			for i := range words {
				words[i], _, _ = strings.Cut(words[i], ":")
			}
			s.namesByType[words[0]] = words[1:]
		}
	}
	return s
}

// supports reports whether the schema's cluster version can represent cmd. The command's kind and all its enumeration
// values must exist in that version, and all fields that were added later must be empty.
func (s *schema) supports(cmd any) bool {
	v := reflect.ValueOf(cmd)
	c, ok := s.checks.Load(v.Type())
	if !ok {
		c, _ = s.checks.LoadOrStore(v.Type(), s.compile(v.Type()))
	}
	return c.(check) == nil || c.(check)(v)
}

// compile builds a function that checks whether the schema supports a value of type t.
func (s *schema) compile(t reflect.Type) check {
	switch t.Kind() {
	case reflect.Struct:
		return s.compileStruct(t)
	case reflect.Pointer:
		if elem := s.compile(t.Elem()); elem != nil {
			return func(v reflect.Value) bool { return v.IsNil() || elem(v.Elem()) }
		}
	case reflect.Slice, reflect.Array:
		if elem := s.compile(t.Elem()); elem != nil {
			return func(v reflect.Value) bool {
				for i := range v.Len() {
					if !elem(v.Index(i)) {
						return false
					}
				}
				return true
			}
		}
	case reflect.Uint8: // enumerations; zero is always allowed
		// A type without values is a plain number, such as that of a ticket.
		if values := s.namesByType[t.String()]; len(values) > 0 {
			var known [256]bool
			for i := range known {
				known[i] = i == 0 || slices.Contains(values, strconv.Itoa(i))
			}
			return func(v reflect.Value) bool { return known[v.Uint()] }
		}
	}
	return nil
}

// compileStruct returns a function that checks a value of struct type t against the schema. Fields that the schema does
// not list must be empty.
func (s *schema) compileStruct(t reflect.Type) check {
	fields := make([]check, t.NumField())
	for i := range fields {
		fields[i] = isEmpty
		if f := t.Field(i); slices.Contains(s.namesByType[t.String()], f.Name) {
			fields[i] = s.compile(f.Type)
		}
	}
	return func(v reflect.Value) bool {
		for i, fieldCheck := range fields {
			if fieldCheck != nil && !fieldCheck(v.Field(i)) {
				return false
			}
		}
		return true
	}
}

// isEmpty reports whether v is zero or an empty slice. Decoders reuse slices, so an empty one may be non-nil.
func isEmpty(v reflect.Value) bool { return v.IsZero() || v.Kind() == reflect.Slice && v.Len() == 0 }

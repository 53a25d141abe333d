package eventform

import (
	"fmt"
	"maps"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
)

// object is an event file, or a part of it with fields. Its values are scalars, objects and []any.
type object map[string]any

func objectOf(e eventfile.Event) (object, error) {
	var n yaml.Node
	var file object
	if err := n.Encode(e); err != nil {
		return nil, err
	}
	err := n.Decode(&file)
	return file, err
}

func clone(value any) any {
	switch v := value.(type) {
	case object:
		out := make(object, len(v))
		for key, one := range v {
			out[key] = clone(one)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, one := range v {
			out[i] = clone(one)
		}
		return out
	}
	return value
}

// get returns the value at a path such as venue.name, or nil.
func (o object) get(path string) any { return o.at(strings.Split(path, ".")) }

func (o object) at(path []string) any {
	if len(path) == 1 {
		return o[path[0]]
	}
	inner, _ := o[path[0]].(object)
	return inner.at(path[1:])
}

func (o object) text(path string) string {
	if value := o.get(path); value != nil {
		return fmt.Sprint(value)
	}
	return ""
}

func (o object) list(path string) (entries []object) {
	all, _ := o.get(path).([]any)
	for _, one := range all {
		entry, _ := one.(object)
		entries = append(entries, entry)
	}
	return entries
}

func (o object) names(list string) (names []string) {
	for _, entry := range o.list(list) {
		names = append(names, entry.text("name"))
	}
	return names
}

// set sets the value at a path. nil removes it, and the blocks that this leaves empty.
func (o object) set(path []string, value any) {
	key := path[0]
	if len(path) > 1 {
		inner, exists := o[key].(object)
		if !exists {
			inner = object{}
		}
		inner.set(path[1:], value)
		if len(inner) > 0 {
			value = inner
		} else {
			value = nil
		}
	}
	if value == nil {
		delete(o, key)
	} else {
		o[key] = value
	}
}

// rename replaces the names at a path, and returns the changed value. In the path, * stands for every element of a list or object.
// A last step ? or ! stands for the keys of an object: with ? those without a new name go, and with ! they stay.
func rename(value any, path []string, names map[string]string) any {
	switch v := value.(type) {
	case string:
		if len(path) == 0 && names[v] != "" {
			return names[v]
		}
	case []any:
		for i := range v {
			v[i] = rename(v[i], path[1:], names)
		}
	case object:
		if path[0] == "*" {
			for key := range v {
				v[key] = rename(v[key], path[1:], names)
			}
			break
		}
		if path[0] != "?" && path[0] != "!" {
			if inner, ok := v[path[0]]; ok {
				v[path[0]] = rename(inner, path[1:], names)
			}
			break
		}
		before := maps.Clone(v)
		clear(v)
		for key, inner := range before {
			if next := names[key]; next != "" {
				v[next] = inner
			} else if path[0] == "!" {
				v[key] = inner
			}
		}
	}
	return value
}

// Package yamlfile reads configuration files. It reports all mistakes of a file at once, each with its line and key.
// Messages never repeat a value, which may be a secret in the wrong place.
package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// Read decodes a YAML file into the value that v points to. It returns an error if the file has more than maxBytes,
// unknown keys, or values of the wrong kind.
func Read(path string, maxBytes int64, v any) error {
	f, err := Open(path, maxBytes)
	if err != nil {
		return err
	}
	f.Decode(f.Root, "", v)
	return f.Err()
}

// File is a parsed file, and the mistakes that have been found in it so far.
type File struct {
	Root     *yaml.Node // an empty mapping if the file has only comments
	path     string
	mistakes []mistake
	values   int // values checked so far
}

type mistake struct {
	line int
	text string
}

const (
	mistakesMax = 100
	// valuesMax bounds the values of a file after its aliases are expanded.
	valuesMax = 1 << 20
)

// Open parses a YAML file of at most maxBytes.
func Open(path string, maxBytes int64) (*File, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > maxBytes {
		return nil, fmt.Errorf("the file has %d bytes, at most %d are allowed", info.Size(), maxBytes)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(text, &document); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	f := &File{Root: &yaml.Node{Kind: yaml.MappingNode}, path: path}
	if len(document.Content) > 0 && !IsNull(document.Content[0]) {
		f.Root = document.Content[0]
	}
	return f, nil
}

// IsNull reports whether a key was written without a value.
func IsNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// Report records a mistake at the line of n. key is the path to the value, such as shops[0].issuer.
func (f *File) Report(n *yaml.Node, key, format string, args ...any) {
	if len(f.mistakes) < mistakesMax {
		text := fmt.Sprintf("%s:%d: %s: %s", f.path, n.Line, cmp.Or(key, "the file"), fmt.Sprintf(format, args...))
		f.mistakes = append(f.mistakes, mistake{n.Line, text})
	}
}

// Err returns all reported mistakes, one on each line in the order of the file, or nil.
func (f *File) Err() error {
	slices.SortStableFunc(f.mistakes, func(a, b mistake) int { return a.line - b.line })
	var all []error
	for _, m := range f.mistakes {
		all = append(all, errors.New(m.text))
	}
	return errors.Join(all...)
}

// Entry is a key of a mapping with its value.
type Entry struct {
	Key   string
	Path  string // such as smtp.host
	Value *yaml.Node
}

// Entries returns the entries of the mapping n, whose own path is key. It reports and leaves out keys that are
// repeated, and keys that are not in known. If known is nil, every key is allowed.
func (f *File) Entries(n *yaml.Node, key string, known []string) (entries []Entry) {
	if n.Kind != yaml.MappingNode {
		f.Report(n, key, "must have keys and values, such as {name: value}")
		return nil
	}
	seen := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		name := pair[0].Value
		path := strings.TrimPrefix(key+"."+name, ".")
		switch {
		case known != nil && !slices.Contains(known, name):
			f.Report(pair[0], path, "unknown key%s", advice(name, known))
		case seen[name] != 0:
			f.Report(pair[0], path, "is also in line %d", seen[name])
		default:
			seen[name] = pair[0].Line
			entries = append(entries, Entry{name, path, cmp.Or(pair[1].Alias, pair[1])})
		}
	}
	return entries
}

// advice names the known key that an unknown one probably means.
func advice(unknown string, known []string) string {
	if slices.Contains(known, unknown+"_file") {
		return fmt.Sprintf("; a secret goes into a file of its own: did you mean %q?", unknown+"_file")
	}
	if hint := suggest.DidYouMean(unknown, known); hint != "" {
		return hint
	}
	for _, k := range known {
		isPart := len(unknown) > 2 && (strings.Contains(k, unknown) || strings.Contains(unknown, k))
		if isPart || suggest.DidYouMean(unknown, strings.Split(k, "_")) != "" {
			return fmt.Sprintf("; did you mean %q?", k)
		}
	}
	if len(known) <= 12 {
		return "; the keys here are " + strings.Join(known, ", ")
	}
	return ""
}

// Decode stores n in the value that v points to, or reports all that is wrong with it.
func (f *File) Decode(n *yaml.Node, key string, v any) {
	before := len(f.mistakes)
	f.check(n, key, reflect.TypeOf(v))
	if len(f.mistakes) == before && n.Decode(v) != nil {
		f.Report(n, key, "cannot be read")
	}
}

// isUnmarshaler reports whether a type has one of the two forms of UnmarshalYAML that package yaml calls.
func isUnmarshaler(t reflect.Type) bool {
	switch reflect.New(t).Interface().(type) {
	case yaml.Unmarshaler, interface{ UnmarshalYAML(func(any) error) error }:
		return true
	}
	return false
}

func (f *File) check(n *yaml.Node, key string, t reflect.Type) {
	n = cmp.Or(n.Alias, n)
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	decodesItself := isUnmarshaler(t)
	f.values++
	switch {
	case f.values > valuesMax:
		if f.values == valuesMax+1 {
			f.Report(n, key, "the file has more than %d values", valuesMax)
		}
	case IsNull(n):
	case t.Kind() == reflect.Struct && !decodesItself:
		fields := Fields(t)
		for _, e := range f.Entries(n, key, slices.Sorted(maps.Keys(fields))) {
			f.check(e.Value, e.Path, fields[e.Key].Type)
		}
	case t.Kind() == reflect.Map && !decodesItself:
		for _, e := range f.Entries(n, key, nil) {
			f.check(e.Value, e.Path, t.Elem())
		}
	case t.Kind() == reflect.Slice && n.Kind == yaml.SequenceNode && !decodesItself:
		for i, item := range n.Content {
			f.check(item, fmt.Sprintf("%s[%d]", key, i), t.Elem())
		}
	case n.Decode(reflect.New(t).Interface()) != nil:
		name := t.Kind().String()
		if t == reflect.TypeFor[time.Duration]() {
			name = "duration"
		}
		f.Report(n, key, "must be %s", Describe(name))
	}
}

// Fields returns the fields of a struct by their YAML keys. The fields of inlined structs are included, with an Index
// that leads to them.
func Fields(t reflect.Type) map[string]reflect.StructField {
	fields := map[string]reflect.StructField{}
	for field := range t.Fields() {
		switch name, options, _ := strings.Cut(field.Tag.Get("yaml"), ","); {
		case options == "inline":
			for name, inner := range Fields(field.Type) {
				inner.Index = slices.Concat(field.Index, inner.Index)
				fields[name] = inner
			}
		case field.IsExported() && name != "-":
			fields[cmp.Or(name, strings.ToLower(field.Name))] = field
		}
	}
	return fields
}

// Describe says in plain words what a value of a kind looks like. kind is the name of a reflect.Kind, or the type of a
// flag.
func Describe(kind string) string {
	switch {
	case kind == "duration":
		return "a duration such as 90s, 15m or 2h"
	case kind == "bool":
		return "true or false"
	case kind == "string":
		return "one text"
	case strings.HasSuffix(strings.ToLower(kind), "slice"), strings.HasSuffix(kind, "Array"):
		return "a list such as [a, b]"
	case strings.HasPrefix(kind, "int"):
		return "a whole number"
	case strings.HasPrefix(kind, "uint"):
		return "a whole number that is not negative"
	case strings.HasPrefix(kind, "float"):
		return "a number"
	}
	return "a value that --help describes"
}

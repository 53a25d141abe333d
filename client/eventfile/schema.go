package eventfile

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// Schema is the JSON schema of event files, generated from Event. Do not change its bytes.
//
//go:embed event.schema.json
var Schema []byte

// formats maps each string format named in the schema to its validation function.
var formats = map[string]func(text string) error{
	"time-span": checkDuration,
	"percentage": func(text string) error {
		_, err := Percent(text).bps()
		return err
	},
	"period": func(text string) error {
		_, err := Period(text).Milliseconds()
		return err
	},
	"positions": func(text string) error {
		_, err := parsePositions(text)
		return err
	},
	"time": checkTime,
}

const schemaURL = "holdfast:///event.schema.json"

// compiler returns the shared JSON schema compiler, with Schema loaded. Hold compilerLock while using it.
var compiler = sync.OnceValue(func() *jsonschema.Compiler {
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(Schema))
	if err != nil {
		panic(err) // the schema is embedded, so this is a programming error
	}
	c := jsonschema.NewCompiler()
	c.AssertFormat()
	for name, check := range formats {
		c.RegisterFormat(&jsonschema.Format{Name: name, Validate: func(v any) error { return check(fmt.Sprint(v)) }})
	}
	if err := c.AddResource(schemaURL, doc); err != nil {
		panic(err)
	}
	return c
})

var compilerLock sync.Mutex

// schemaAt compiles and returns the part of the JSON schema that url refers to.
func schemaAt(url string) *jsonschema.Schema {
	compilerLock.Lock()
	defer compilerLock.Unlock()
	return compiler().MustCompile(url)
}

// checkSchema reports everything in the file that the schema does not allow.
func (f *reader) checkSchema(url string) {
	v := f.value(f.root, nil)
	if f.tooLarge {
		f.addError("", "more than %d values, or fields that are nested more than %d times", valuesMax, nestingMax)
	}
	if len(f.errs) > 0 {
		return
	}
	if err, ok := schemaAt(url).Validate(v).(*jsonschema.ValidationError); ok {
		f.addSchemaError(err)
	}
}

// value converts a YAML node to the maps, slices and scalars that the schema validator expects. It reports duplicate
// keys as errors.
func (f *reader) value(n *yaml.Node, path []string) any {
	// Limit size and depth, because YAML aliases can expand exponentially or refer to themselves.
	f.valueCount++
	if len(path) > 0 && path[len(path)-1] == "positions" { // one text has the points of a row
		f.valueCount += len(n.Value) / len("100,100 ")
	}
	if f.valueCount > valuesMax || len(path) > nestingMax {
		f.tooLarge = true
		return nil
	}
	n = resolve(n)
	if entries := entriesOf(n); entries > entriesMax {
		f.addError(strings.Join(path, "."), "%d entries, at most %d", entries, entriesMax)
		return nil
	}
	switch n.Kind {
	case yaml.MappingNode:
		m := map[string]any{}
		lines := map[string]int{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			key := n.Content[i]
			if line := lines[key.Value]; line != 0 && len(f.errs) < errorsKeptMax {
				_, _, field := f.find(path)
				message := fmt.Sprintf("is already set in line %d", line)
				f.errs = append(f.errs,
					&FieldError{File: f.name, Line: key.Line, Field: join(field, key.Value), Message: message})
			}
			lines[key.Value] = key.Line
			m[key.Value] = f.value(n.Content[i+1], append(path, key.Value))
		}
		return m
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, e := range n.Content {
			list[i] = f.value(e, append(path, strconv.Itoa(i)))
		}
		return list
	}
	switch tag := n.ShortTag(); {
	case tag == "!!null":
		return nil
	case tag == "!!bool":
		return true
	case (tag == "!!int" || tag == "!!float") && number.MatchString(n.Value):
		return json.Number(strings.ReplaceAll(n.Value, "_", ""))
	}
	return n.Value
}

func entriesOf(n *yaml.Node) int {
	if n.Kind == yaml.MappingNode {
		return len(n.Content) / 2
	}
	return len(n.Content)
}

// The pattern matches plain decimal numbers. It rejects leading zeros, because YAML reads 010 as octal.
var number = regexp.MustCompile(`^-?(0|[1-9][0-9_]*)(\.[0-9]+)?$`)

// addSchemaError translates a schema validation error into readable messages with line numbers, and records them.
func (f *reader) addSchemaError(e *jsonschema.ValidationError) {
	if len(f.errs) >= errorsKeptMax {
		return
	}
	n, line, field := f.find(e.InstanceLocation)
	add := func(field, format string, args ...any) *FieldError {
		added := &FieldError{File: f.name, Line: line, Field: field, Message: fmt.Sprintf(format, args...)}
		f.errs = append(f.errs, added)
		return added
	}
	at := cmp.Or(field, "event")
	switch k := e.ErrorKind.(type) {
	case *kind.AdditionalProperties:
		known := slices.Sorted(maps.Keys(schemaAt(e.SchemaURL).Properties))
		for _, name := range k.Properties[:min(len(k.Properties), errorsKeptMax)] {
			_, line, _ = f.find(append(slices.Clone(e.InstanceLocation), name))
			add(join(field, name), "no such field%s", suggest.DidYouMean(name, known))
		}
	case *kind.Required:
		for _, name := range k.Missing {
			add(join(field, name), "is missing").Missing = true
		}
	case *kind.OneOf:
		var names []string
		for _, s := range schemaAt(e.SchemaURL).OneOf {
			names = append(names, s.Required...)
		}
		add(at, "needs either %s", strings.Join(names, " or ")).OneOf = names
	case *kind.AnyOf:
		// The schema allows several forms for this value, and none matches. Report only the error for the last form,
		// which is the one most often used.
		f.addSchemaError(e.Causes[len(e.Causes)-1])
	case *kind.Enum:
		var words []string
		for _, w := range k.Want {
			words = append(words, fmt.Sprint(w))
		}
		add(at, "%q is not one of %s%s",
			fmt.Sprint(k.Got), wordList(words), suggest.DidYouMean(fmt.Sprint(k.Got), words))
	case *kind.Type:
		add(at, "%s", typeMessage(k.Want, n.Value))
	case *kind.Format:
		add(at, "%v", k.Err)
	case *kind.MinLength:
		add(at, "is empty")
	case *kind.Minimum:
		add(at, "%s is less than %s", k.Got.RatString(), k.Want.RatString())
	case *kind.Maximum:
		add(at, "%s is more than %s", k.Got.RatString(), k.Want.RatString())
	default:
		if len(e.Causes) == 0 {
			add(at, "%v", e)
		}
		for _, cause := range e.Causes {
			f.addSchemaError(cause)
		}
	}
}

func typeMessage(want []string, value string) string {
	has := func(name string) bool { return slices.Contains(want, name) }
	switch {
	case has("array"):
		return "expected a list"
	case has("object"):
		return "expected fields with values"
	case has("string"):
		return "expected a value"
	case has("boolean"):
		return fmt.Sprintf("%q is neither true nor false", value)
	}
	return fmt.Sprintf("%q is not a whole number", value)
}

// wordList joins words in the form "a, b and c".
func wordList(words []string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}

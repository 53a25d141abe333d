package eventfile

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// TestSchemaAndStructsHaveTheSameFields checks that the JSON schema of event files and the Go structs that read them
// have exactly the same fields.
func TestSchemaAndStructsHaveTheSameFields(t *testing.T) {
	compareFields(t, "", reflect.TypeFor[eventFile](), schemaAt(schemaURL))
	compareFields(t, "", reflect.TypeFor[planFile](), schemaAt(planSchemaURL))
}

func compareFields(t *testing.T, at string, typ reflect.Type, s *jsonschema.Schema) {
	for s.Ref != nil {
		s = s.Ref
	}
	for typ.Kind() == reflect.Pointer || typ.Kind() == reflect.Slice {
		if items, ok := s.Items2020, typ.Kind() == reflect.Slice; ok {
			if items == nil {
				t.Errorf("%s is a list, but not in the schema", at)
				return
			}
			if s = items; len(s.AnyOf) > 0 {
				s = s.AnyOf[len(s.AnyOf)-1]
			}
		}
		typ = typ.Elem()
		for s.Ref != nil {
			s = s.Ref
		}
	}
	if len(s.Properties) == 0 {
		return
	}
	if typ.Kind() != reflect.Struct {
		t.Errorf("%s has fields in the schema, but is a %s", at, typ)
		return
	}
	fields := structFields(typ)
	for name, sub := range s.Properties {
		if field, ok := fields[name]; ok {
			compareFields(t, at+"."+name, field, sub)
			delete(fields, name)
		} else {
			t.Errorf("%s.%s is in event.schema.json, but not in %s", at, name, typ)
		}
	}
	for name := range fields {
		t.Errorf("%s.%s is in %s, but not in event.schema.json", at, name, typ)
	}
}

func structFields(typ reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(typ) {
		tag := strings.Split(f.Tag.Get("yaml"), ",")
		if f.IsExported() && tag[0] != "" {
			fields[tag[0]] = f.Type
		}
		if slices.Contains(tag, "inline") {
			maps.Copy(fields, structFields(f.Type))
		}
	}
	return fields
}

// TestExamplesOfTheSchemaAreValid checks that each example in the JSON schema is a valid value for its field.
func TestExamplesOfTheSchemaAreValid(t *testing.T) {
	var schema struct {
		Properties map[string]struct{ Examples []any }
		Defs       map[string]struct {
			Properties map[string]struct{ Examples []any }
		} `json:"$defs"`
	}
	must(t, json.Unmarshal(Schema, &schema))
	check := func(at string, examples []any) {
		for _, example := range examples {
			if err := schemaAt(schemaURL + "#" + at).Validate(example); err != nil {
				t.Error(err)
			}
		}
	}
	for name, p := range schema.Properties {
		check("/properties/"+name, p.Examples)
	}
	for def, d := range schema.Defs {
		for name, p := range d.Properties {
			check("/$defs/"+def+"/properties/"+name, p.Examples)
		}
	}
}

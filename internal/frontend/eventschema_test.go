package frontend_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/frontend"
)

// This file copies the schema of event files into organizer.yaml.

// eventSchemaName is the name of an event's schema there, and the prefix of the names of its parts.
const eventSchemaName = "EventSpec"

var bodiesWithSpec = []reflect.Type{reflect.TypeFor[organizer.EventFile](), reflect.TypeFor[organizer.EventUpdate]()}

// writeEventSchema appends the schema of an event, and those that it refers to.
func (g schemaGenerator) writeEventSchema(out *bytes.Buffer) {
	text, err := os.ReadFile("../../client/eventfile/event.schema.json")
	must(g.t, err)
	text = bytes.ReplaceAll(text, []byte("#/$defs/"), []byte("#/components/schemas/"+eventSchemaName))
	var root, parts map[string]json.RawMessage
	must(g.t, json.Unmarshal(text, &root))
	must(g.t, json.Unmarshal(root["$defs"], &parts))
	delete(root, "$defs")
	delete(root, "$schema")
	parts[""], err = json.Marshal(root)
	must(g.t, err)

	used := map[string]bool{}
	var use func(part string)
	use = func(part string) {
		if !used[part] {
			used[part] = true
			for _, reference := range schemaReference.FindAllSubmatch(parts[part], -1) {
				use(strings.TrimPrefix(string(reference[1]), eventSchemaName))
			}
		}
	}
	use("")
	for _, part := range slices.Sorted(maps.Keys(used)) {
		g.writeJSON(out, fmt.Appendf(nil, "{%q: %s}", eventSchemaName+part, parts[part]))
	}
}

// removeDefaults removes the keyword default from the schemas below n, which is the value of key. openapi-typescript would require
// every field that has one.
func removeDefaults(n *yaml.Node, key string) {
	for i := len(n.Content) - 1; i >= 0; i-- {
		if n.Kind != yaml.MappingNode {
			removeDefaults(n.Content[i], "")
			continue
		}
		i--
		if name := n.Content[i].Value; name == "default" && key != "properties" {
			n.Content = slices.Delete(n.Content, i, i+2)
		} else {
			removeDefaults(n.Content[i+1], name)
		}
	}
}

func TestTheOrganizersDocumentTypesAnEventAndAWebhook(t *testing.T) {
	var document map[string]any
	must(t, yaml.Unmarshal(frontend.OrganizerYAML, &document))
	text, err := json.Marshal(document)
	must(t, err)
	parse := func(text string) any {
		value, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
		must(t, err)
		return value
	}
	compiler := jsonschema.NewCompiler()
	must(t, compiler.AddResource("organizer.json", parse(string(text))))

	const event = `{"spec": {"name": "gala", "currency": "eur", "tiers": [{"name": "Stalls", "price": "25.00"}],
		"sections": [{"name": "Stalls", "tier": "Stalls", "rows": "A-B x 12"}]}}`
	for _, c := range []struct {
		schema, body string
		isValid      bool
	}{
		{"EventFile", event, true},
		{"EventFile", strings.Replace(event, `"price"`, `"cost"`, 1), false},
		{"EventUpdate/properties/spec", `{"name": 7}`, false},
		{"WebhookMessage/properties/type", `"order.metadata_changed"`, true},
		{"WebhookMessage/properties/type", `"paid"`, false},
	} {
		schema, err := compiler.Compile("organizer.json#/components/schemas/" + c.schema)
		must(t, err)
		if err := schema.Validate(parse(c.body)); (err == nil) != c.isValid {
			t.Errorf("%s as %s: got %v, want valid = %v", c.body, c.schema, err, c.isValid)
		}
	}
}

package frontend_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

var rewrite = flag.Bool("rewrite", false, "write the reference again")

// docs/reference/http.md is generated from openapi.yaml, with the schemas as the structs have them now.
func TestReferenceIsUpToDate(t *testing.T) {
	const path = "../../docs/reference/http.md"
	want := reference(t, generatedOpenAPI(t),
		"# The HTTP API\n\nWritten from `internal/frontend/openapi.yaml` by `go test ./internal/frontend -run Reference -rewrite`; every frontend serves the same as\n`GET /api/v1/openapi.json`. [Frontends](../operating/frontend.md) says how it behaves under load, and how to embed it.")
	if *rewrite {
		must(t, os.WriteFile(path, want, 0o644))
	}
	got, err := os.ReadFile(path)
	must(t, err)
	if !bytes.Equal(got, want) {
		t.Errorf("%s differs from openapi.yaml; update it with go test ./internal/frontend -run Reference -rewrite",
			path)
	}
}

// node looks up values in a YAML document by key, and keeps the file's order.
type node struct{ *yaml.Node }

func (n node) get(keys ...string) node {
	for _, key := range keys {
		if n.Node == nil || n.Kind != yaml.MappingNode {
			return node{}
		}
		found := node{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			if n.Content[i].Value == key {
				found = node{n.Content[i+1]}
			}
		}
		n = found
	}
	return n
}

func (n node) text() string {
	if n.Node == nil {
		return ""
	}
	return strings.TrimSpace(n.Value)
}

func (n node) each(f func(key string, v node)) {
	if n.Node == nil {
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		f(n.Content[i].Value, node{n.Content[i+1]})
	}
}

func reference(t *testing.T, document []byte, head string) []byte {
	var doc yaml.Node
	must(t, yaml.Unmarshal(document, &doc))
	root := node{doc.Content[0]}
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s\n\n%s\n\n## Methods\n", head, root.get("info", "description").text())
	root.get("paths").each(func(path string, item node) {
		item.each(func(method string, op node) {
			if method == "parameters" {
				return
			}
			fmt.Fprintf(&b, "\n### %s %s\n\n%s.", strings.ToUpper(method), path, op.get("summary").text())
			if d := op.get("description").text(); d != "" {
				fmt.Fprintf(&b, " %s", d)
			}
			b.WriteString("\n")
			if list := op.get("parameters"); list.Node != nil {
				var names []string
				for _, p := range list.Content {
					if in := (node{p}).get("in").text(); in != "" && in != "path" {
						names = append(names, "`"+node{p}.get("name").text()+"`")
					}
				}
				if names != nil {
					fmt.Fprintf(&b, "Parameters: %s.\n", strings.Join(names, ", "))
				}
			}
			body := op.get("requestBody", "content", "application/json", "schema", "$ref").text()
			if body != "" {
				fmt.Fprintf(&b, "Body: %s.\n", link(body))
			}
			op.get("responses").each(func(status string, r node) {
				if status == "default" || status == "4XX" {
					return
				}
				fmt.Fprintf(&b, "\n- %s: %s", status, r.get("description").text())
				if ref := r.get("content", "application/json", "schema", "$ref").text(); ref != "" {
					fmt.Fprintf(&b, ", %s", link(ref))
				}
			})
			b.WriteString("\n")
		})
	})
	fmt.Fprintf(&b, "\nAny other status is a [Failure](#failure): %s\n",
		root.get("components", "responses", "Failure", "description").text())
	root.get("webhooks").each(func(name string, item node) {
		op := item.get("post")
		fmt.Fprintf(&b, "\n## Webhook: %s\n\n%s. %s\nBody: %s.\n", name, op.get("summary").text(),
			op.get("description").text(), link(op.get("requestBody", "content", "application/json", "schema", "$ref").text()))
	})
	b.WriteString("\n## Bodies\n")
	root.get("components", "schemas").each(func(name string, schema node) {
		if strings.HasPrefix(name, eventSchemaName) { // events.md has these
			return
		}
		fmt.Fprintf(&b, "\n### %s\n\n", name)
		if d := schema.get("description").text(); d != "" {
			fmt.Fprintf(&b, "%s\n\n", d)
		}
		b.WriteString("| field | type | always | what it is |\n|---|---|---|---|\n")
		fields(&b, "", schema)
	})
	return b.Bytes()
}

func link(ref string) string {
	name := ref[strings.LastIndexByte(ref, '/')+1:]
	if name == eventSchemaName {
		return "[" + name + "](events.md)"
	}
	return "[" + name + "](#" + strings.ToLower(name) + ")"
}

// fields writes the Markdown documentation of a schema's fields, including nested ones.
func fields(b *bytes.Buffer, prefix string, schema node) {
	var required []string
	if r := schema.get("required"); r.Node != nil {
		for _, n := range r.Content {
			required = append(required, n.Value)
		}
	}
	schema.get("properties").each(func(name string, s node) {
		always := ""
		if slices.Contains(required, name) {
			always = "yes"
		}
		what := s.get("description").text()
		if e := s.get("enum"); e.Node != nil {
			values := make([]string, len(e.Content))
			for i, v := range e.Content {
				values[i] = "`" + v.Value + "`"
			}
			what = strings.TrimPrefix(strings.TrimSuffix(what, ".")+": "+strings.Join(values, ", "), ": ")
		}
		fmt.Fprintf(b, "| `%s%s` | %s | %s | %s |\n",
			prefix, name, kind(s), always, strings.ReplaceAll(what, "|", "\\|"))
		if items := s.get("items"); items.get("properties").Node != nil {
			fields(b, prefix+name+"[].", items)
		} else if s.get("properties").Node != nil {
			fields(b, prefix+name+".", s)
		}
	})
}

func kind(s node) string {
	if ref := s.get("$ref").text(); ref != "" {
		return link(ref)
	}
	switch t := s.get("type"); {
	case t.Node == nil && s.get("oneOf").Node == nil:
		return "any"
	case t.Node == nil:
		var all []string
		for _, option := range s.get("oneOf").Content {
			all = append(all, kind(node{option}))
		}
		return strings.Join(all, " or ")
	case t.Value == "array":
		return "list of " + kind(s.get("items"))
	case t.Value == "string":
		return "text"
	default:
		return t.Value
	}
}

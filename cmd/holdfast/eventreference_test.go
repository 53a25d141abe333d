package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
)

func TestEventFileReferenceIsCurrent(t *testing.T) {
	// Parse the JSON schema as YAML, because yaml.Node preserves the order of the fields.
	var doc yaml.Node
	must(t, yaml.Unmarshal(eventfile.Schema, &doc))
	page := schemaPage{root: doc.Content[0]}
	page.WriteString(`# Event files

Generated from the JSON schema of event files by ` + "`go test ./cmd/holdfast -run Reference -rewrite`" + `.

An event file is YAML. It describes an event, its seats, prices and rules. ` + "`holdfast event example`" + ` prints a complete one,
and ` + "`holdfast event schema`" + ` prints the schema, with which editors complete and check the fields. A Go program
loads the file with ` + "`eventfile.Load`" + `, or writes the same fields as an ` + "`eventfile.Event`" + `.

Durations are written like ` + "`5m` or `1h30m`" + `, and prices like ` + "`49.00` or `49`" + `. Instants are local times of the venue, like ` + "`2026-12-15 10:00`" + `, or
have their offset from UTC, like ` + "`2026-12-15T10:00:00-07:00`" + `. Labels can be ranges: ` + "`A-Z`, `101-124`, `AA-AD`" + `.

Entries refer to each other by name. To rename one, keep its id: exported files have the ids, and
[the rules](rules.md#applying-a-description) say what happens without them.

## Event
`)
	page.fields("", page.root)
	fmt.Fprintf(&page, planText, readFile(t, "../../client/eventfile/testdata/stadttheater.yaml"))
	current(t, "../../docs/reference/events.md", page.Bytes())
}

const planText = `
## Seating plans

A plan can be a file of its own, which many events name as ` + "`venue.plan`" + `. This one is a theatre:

` + "```yaml\n%s```" + `

Seats on two sides of an aisle are not adjacent: best available seats never cross it. Buyers see the seat map as it is drawn.
Without ` + "`at` or `positions`" + ` the map shows the order of the sections.

Wheelchair spaces and the seats beside them are sold from the same start and at the same price as others, to everyone who
ticks a box. Each price category should have some. Others can buy them only when all other seats are sold: see ` + "`accessible`" + `.
[What a hold may contain](rules.md#what-a-hold-may-contain) has the exact rules for these seats and for price steps.

Plans from pretix's editor and from spreadsheets are converted by ` + "`holdfast venue import --format pretix hall.json`" + `, and back
by ` + "`holdfast venue export --format pretix hall.yaml`" + `. Identifiers, colours and areas of pretix are kept.

The cluster stores at most 1 MiB for an event's description, and a seat's position takes two bytes or more. Leave the
positions out of plans with hundreds of thousands of seats.
`

// schemaPage builds a Markdown reference page from a JSON schema.
type schemaPage struct {
	bytes.Buffer
	root *yaml.Node
}

// fields writes a table of an object's fields, followed by a section for each nested object.
func (p *schemaPage) fields(at string, object *yaml.Node) {
	var required []string
	if list := member(object, "required"); list != nil {
		if err := list.Decode(&required); err != nil {
			panic(err)
		}
	}
	p.WriteString("\n| field | meaning | example |\n|---|---|---|\n")
	properties := member(object, "properties").Content
	for i := 0; i < len(properties); i += 2 {
		name := properties[i].Value
		value := properties[i+1]
		about := memberText(value, "description")
		if slices.Contains(required, name) {
			about = strings.TrimSpace("**Required.** " + about)
		}
		if byDefault := memberText(value, "default"); byDefault != "" && byDefault != "false" {
			about += " Default: " + byDefault + "."
		}
		example := ""
		if list := member(value, "examples"); list != nil {
			example = "`" + flowText(list.Content[0]) + "`"
		}
		name = "`" + name + "`"
		if _, ok := p.object(value); ok {
			name = fmt.Sprintf("[%s](#%s)", name, strings.ReplaceAll(at+properties[i].Value, ".", ""))
		}
		fmt.Fprintf(p, "| %s | %s | %s |\n",
			name, strings.ReplaceAll(about, "|", `\|`), strings.ReplaceAll(example, "|", `\|`))
	}
	for i := 0; i < len(properties); i += 2 {
		if sub, ok := p.object(properties[i+1]); ok {
			heading := at + properties[i].Value
			fmt.Fprintf(p, "\n## %s\n", heading)
			p.fields(heading+".", sub)
		}
	}
}

// object returns the schema of an object, or of the objects in a list.
func (p *schemaPage) object(s *yaml.Node) (object *yaml.Node, ok bool) {
	if items := member(p.resolve(s), "items"); items != nil {
		if forms := member(items, "anyOf"); forms != nil {
			items = forms.Content[len(forms.Content)-1]
		}
		s = items
	}
	s = p.resolve(s)
	return s, member(s, "properties") != nil
}

// resolve returns the schema that s refers to, or else s.
func (p *schemaPage) resolve(s *yaml.Node) *yaml.Node {
	if ref := memberText(s, "$ref"); ref != "" {
		return member(member(p.root, "$defs"), strings.TrimPrefix(ref, "#/$defs/"))
	}
	return s
}

// flowText formats a value in YAML flow style, on one line.
func flowText(n *yaml.Node) string {
	if n.Kind == yaml.ScalarNode {
		return n.Value
	}
	text, err := yaml.Marshal(n)
	if err != nil {
		panic(err)
	}
	return strings.TrimSpace(string(text))
}

// member returns the value for a key of a YAML mapping, or nil if the key is missing.
func member(n *yaml.Node, name string) *yaml.Node {
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return n.Content[i+1]
		}
	}
	return nil
}

func memberText(n *yaml.Node, name string) string {
	if v := member(n, name); v != nil {
		return v.Value
	}
	return ""
}

package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file compares the OpenAPI documents and the schema of event files with oasdiff.

const (
	buyersDocument     = "internal/frontend/openapi.yaml"
	organizersDocument = "internal/frontend/organizer.yaml"
	eventSchema        = "client/eventfile/event.schema.json"
)

// levels has the checks that we judge differently from oasdiff. Nothing may be removed, even if it was optional or
// deprecated. Responses may gain fields and values.
//
//go:embed oasdiff-levels.txt
var levels []byte

func compareHTTP(release, tree string) ([]breakage, error) {
	ofBuyers, err := compareDocument(release, tree, buyersDocument, withWebhooksAsResponses)
	if err != nil {
		return nil, err
	}
	ofOrganizers, err := compareDocument(release, tree, organizersDocument, func(document []byte) ([]byte, error) {
		return withWebhooksAsResponses(withoutEventSchema(document))
	})
	return append(ofBuyers, ofOrganizers...), err
}

// withoutEventSchema makes each request's event a plain object. The server checks it by the schema of event files, whether or not
// a document says so, and compareEventFiles compares that schema.
func withoutEventSchema(document []byte) []byte {
	return bytes.ReplaceAll(document, []byte("{$ref: '#/components/schemas/EventSpec'"), []byte("{additionalProperties: true, type: object"))
}

func compareEventFiles(release, tree string) ([]breakage, error) {
	return compareDocument(release, tree, eventSchema, asRequest)
}

// compareDocument compares two versions of a file, which prepare turns into OpenAPI documents.
func compareDocument(release, tree, name string, prepare func([]byte) ([]byte, error)) ([]breakage, error) {
	before, after, err := readBoth(release, tree, name)
	if err == nil {
		before, err = prepare(before)
	}
	if err == nil {
		after, err = prepare(after)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return oasdiff(before, after)
}

func readBoth(release, tree, name string) (before, after []byte, err error) {
	before, err = os.ReadFile(filepath.Join(release, name))
	if err != nil {
		return nil, nil, err
	}
	after, err = os.ReadFile(filepath.Join(tree, name))
	return before, after, err
}

// withWebhooksAsResponses turns each webhook into an operation that responds with the webhook's headers and body. oasdiff
// gives the changes of a webhook the ids of those of a request, so the levels for responses would not apply to them.
func withWebhooksAsResponses(document []byte) ([]byte, error) {
	type object = map[string]any
	var doc struct {
		Paths    object
		Webhooks map[string]map[string]struct {
			Parameters []object
			Body       object `yaml:"requestBody"`
		}
		Rest object `yaml:",inline"`
	}
	if err := yaml.Unmarshal(document, &doc); err != nil {
		return nil, err
	}
	for name, methods := range doc.Webhooks {
		operations := object{}
		for method, webhook := range methods {
			headers := object{}
			for _, p := range webhook.Parameters {
				headers[fmt.Sprint(p["name"])] = object{"required": p["required"] == true, "schema": p["schema"]}
			}
			response := object{"description": name, "headers": headers, "content": webhook.Body["content"]}
			operations[method] = object{"responses": object{"200": response}}
		}
		doc.Paths["/webhooks/"+name] = operations
	}
	doc.Webhooks = nil
	return yaml.Marshal(doc)
}

// asRequest returns an OpenAPI document whose only request has the schema of event files. The rule is the same for both:
// what was accepted is still accepted.
func asRequest(schema []byte) ([]byte, error) {
	var root map[string]any
	if err := json.Unmarshal(bytes.ReplaceAll(schema, []byte("#/$defs/"), []byte("#/components/schemas/")), &root); err != nil {
		return nil, err
	}
	schemas, ok := root["$defs"].(map[string]any)
	if !ok {
		return nil, errors.New("the schema has no $defs")
	}
	delete(root, "$defs")
	schemas["event"] = root
	text, err := json.MarshalIndent(schemas, "", " ")
	return fmt.Appendf(nil, `{"openapi": "3.1.0", "info": {"title": "event files", "version": "1"},
"paths": {"/event-file": {"put": {"responses": {"200": {"description": "accepted"}},
"requestBody": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/event"}}}}}}},
"components": {"schemas": %s}}`, text), err
}

// A finding is one item of the output of oasdiff.
type finding struct {
	Text, Operation, Path      string
	BaseSource, RevisionSource position // zero if that document lacks the element
}

// oasdiff returns the breaks between two documents. It must run in the module that pins the tool.
func oasdiff(before, after []byte) (breaks []breakage, err error) {
	folder, err := os.MkdirTemp("", "oasdiff")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	in := func(name string) string { return filepath.Join(folder, name) }
	for name, text := range map[string][]byte{"before.yaml": before, "after.yaml": after, "levels.txt": levels} {
		if err := os.WriteFile(in(name), text, 0o600); err != nil {
			return nil, err
		}
	}
	command := exec.Command("go", "tool", "oasdiff", "breaking", in("before.yaml"), in("after.yaml"),
		"--severity-levels", in("levels.txt"), "--format", "json")
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("oasdiff: %w", err)
	}

	var findings []finding
	if err := json.Unmarshal(output, &findings); err != nil {
		return nil, fmt.Errorf("the output of oasdiff: %w", err)
	}
	old, err := indexFields(before)
	if err != nil {
		return nil, err
	}
	current, err := indexFields(after)
	if err != nil {
		return nil, err
	}
	for _, f := range findings {
		operation := strings.TrimSpace(f.Operation + " " + f.Path)
		names := old.namesAt(f.BaseSource, f.Text, current)
		if names == nil {
			names = current.namesAt(f.RevisionSource, f.Text, old)
		}
		if names == nil {
			names = []string{operation}
		}
		for _, name := range names {
			breaks = append(breaks, breakage{name, operation + ": " + f.Text})
		}
	}
	return breaks, nil
}

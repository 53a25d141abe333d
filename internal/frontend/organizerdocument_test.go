package frontend_test

import (
	"bytes"
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file generates organizer.yaml and its reference from the table of operations. A description is the comment of the
// row's variable. openapi_test.go has the rules for schemas.

func TestOrganizerReferenceIsUpToDate(t *testing.T) {
	document := generatedOrganizerAPI(t)
	page := reference(t, document, "# The organizers' HTTP API\n\nWritten from `client/organizer` by "+
		"`go test ./internal/frontend -run Reference -rewrite`; every frontend serves the same as\n"+
		"`GET /api/v1/organizer/openapi.json`. Start with the [guide](../developers/organizer-api.md).")
	for path, want := range map[string][]byte{"organizer.yaml": document, "../../docs/reference/organizer-api.md": page} {
		if *rewrite {
			must(t, os.WriteFile(path, want, 0o644))
		}
		if got, err := os.ReadFile(path); !bytes.Equal(got, want) {
			t.Errorf("%s differs from the table (%v); run go test ./internal/frontend -run Reference -rewrite",
				path, err)
		}
	}
}

func generatedOrganizerAPI(t *testing.T) []byte {
	const start = "\npaths:\n"
	written, _, _ := strings.Cut(string(frontend.OrganizerYAML), start)
	out := bytes.NewBufferString(written + start)
	path := ""
	g := newSchemaGenerator(t, organizerBodies())
	comments := operationComments(t)
	for _, row := range organizer.All() {
		method, own, _ := strings.Cut(row.Pattern(), " ")
		if own != path {
			path = own
			fmt.Fprintf(out, "  %s:\n", path)
		}
		var roles []string
		for _, r := range row.Roles {
			roles = append(roles, r.String())
		}
		description := fmt.Sprintf("%sRoles: %s. Command: holdfast %s.",
			comments[row.Name], strings.Join(roles, ", "), row.Command)
		fmt.Fprintf(out, "    %s:\n      operationId: %s\n      summary: %q\n      description: %q\n",
			strings.ToLower(method), row.Name, row.Summary, description)
		g.writeParameters(out, row)
		content := `content: {application/json: {schema: {$ref: "#/components/schemas/%s"}}}`
		if row.HasBody() {
			fmt.Fprintf(out, "      requestBody: {required: true, "+content+"}\n", row.Request.Name())
		}
		content = fmt.Sprintf(content, row.Response.Name())
		if row.Response == reflect.TypeFor[organizer.File]() {
			content = `content: {"*/*": {schema: {type: string, format: binary}}}`
		}
		fmt.Fprintf(out, `      responses:
        "200": {description: Success, %s}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
`, content)
	}
	out.WriteString(`webhooks:
  order:
    post:
      summary: An order has changed
      description: >-
        Each of your webhooks gets this request, signed as Standard Webhooks specifies. It is repeated until you answer
        with 2xx or 410.
      security: []
      parameters:
        - {name: webhook-id, in: header, required: true, schema: {type: string}}
        - {name: webhook-timestamp, in: header, required: true, schema: {type: string}}
        - {name: webhook-signature, in: header, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/WebhookMessage"}}}}
      responses:
        "2XX": {description: The message has arrived}
components:
  securitySchemes:
    key: {type: http, scheme: bearer, description: An API key or the session of a person}
  responses:
    Failure:
      description: >-
        400 a field is wrong, 401 the key is not valid, 403 the role does not allow it, 404 not found in your organization,
        409 refused, 422 the Idempotency-Key was used for other contents, 429 too many requests, 503 not available now.
      headers: {Request-Id: {description: Names the request in the log of the frontend, schema: {type: string}}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Failure"}}}
  schemas:
`)
	g.write(out)
	g.writeEventSchema(out)
	return out.Bytes()
}

func (g schemaGenerator) writeParameters(out *bytes.Buffer, row *organizer.Row) {
	for i, p := range row.Parameters() {
		if i == 0 {
			out.WriteString("      parameters:\n")
		}
		kind := "integer"
		description := ""
		switch p.Field.Type.Kind() {
		case reflect.String:
			kind = "string"
		case reflect.Bool:
			kind = "boolean"
		}
		declaredIn := row.Request
		for _, embedded := range p.Field.Index[:len(p.Field.Index)-1] {
			declaredIn = declaredIn.Field(embedded).Type
		}
		if comment := g.comment(declaredIn, "."+p.Field.Name); comment != "" {
			description = fmt.Sprintf(", description: %q", comment)
		}
		fmt.Fprintf(out, "        - {name: %s, in: %s, required: %t%s, schema: {type: %s}}\n",
			p.Name, p.In, p.In == "path" || p.Field.Tag.Get("required") != "", description, kind)
	}
}

// organizerBodies returns the named structs in the requests and responses of all operations.
func organizerBodies() []namedBody {
	found := map[string]any{"Failure": server.ErrorResponse{}}
	var add, addFields func(reflect.Type)
	add = func(of reflect.Type) {
		switch kind := of.Kind(); {
		case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Map:
			add(of.Elem())
		case kind == reflect.Struct && of != reflect.TypeFor[time.Time]() && of != reflect.TypeFor[organizer.File]():
			if other := found[of.Name()]; other != nil && reflect.TypeOf(other) != of {
				panic("two bodies are called " + of.Name())
			} else if of.Name() != "" {
				found[of.Name()] = reflect.Zero(of).Interface()
			}
			addFields(of)
		}
	}
	addFields = func(of reflect.Type) {
		for _, field := range reflect.VisibleFields(of) {
			if field.IsExported() && !field.Anonymous && field.Tag.Get("json") != "-" {
				add(field.Type)
			}
		}
	}
	for _, row := range organizer.All() {
		add(row.Response)
		if row.HasBody() {
			add(row.Request)
		}
	}
	add(reflect.TypeFor[organizer.WebhookMessage]())
	var all []namedBody
	for _, name := range slices.Sorted(maps.Keys(found)) {
		all = append(all, namedBody{name, found[name]})
	}
	return all
}

// operationComments returns the comment of each row's variable by the row's name, beginning with "It".
func operationComments(t *testing.T) map[string]string {
	comments := map[string]string{}
	eachSpec(t, reflect.TypeFor[organizer.Row](), func(decl *ast.GenDecl, spec ast.Spec) {
		ast.Inspect(spec, func(n ast.Node) bool {
			if field, ok := n.(*ast.KeyValueExpr); ok && decl.Tok == token.VAR && fmt.Sprint(field.Key) == "Name" {
				name, _ := strconv.Unquote(field.Value.(*ast.BasicLit).Value)
				variable := spec.(*ast.ValueSpec)
				words := strings.Fields(cmp.Or(variable.Doc.Text(), decl.Doc.Text()))
				if len(words) > 1 && words[0] == variable.Names[0].Name { // otherwise it is about a group
					comments[name] = "It " + strings.Join(words[1:], " ") + " "
				}
			}
			return true
		})
	})
	return comments
}

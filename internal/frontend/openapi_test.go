package frontend_test

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/invopop/jsonschema"
	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file generates the schemas at the end of openapi.yaml from the structs that the handlers read and write.
//
//   - A field is required unless its json tag says omitempty, in requests too.
//   - Its description is its comment: the one behind it, or else the one above it. The Go names of the struct's fields
//     become their JSON names. A schema's description is the first sentence of the struct's comment.
//   - Only a schema that no response contains forbids unknown fields.
//   - The tag jsonschema adds limits. The tag jsonschema_extras:"enumOf=NAME" allows the values of an entry in enums.

type namedBody struct {
	name string
	of   any
}

// bodies gives the structs their names in the document. Any other struct is described where it is used.
var bodies = []namedBody{
	{"Failure", server.ErrorResponse{}}, {"Money", holdfast.Money{}}, {"Keys", queuehttp.KeysResponse{}},

	{"Events", shop.EventListResponse{}}, {"Tier", eventcache.Tier{}}, {"Section", eventcache.Section{}},
	{"Queue", queuehttp.QueueResponse{}}, {"Event", shop.EventResponse{}}, {"Details", shop.DetailsResponse{}},
	{"Question", shop.QuestionResponse{}}, {"Phase", shop.PhaseResponse{}}, {"Map", eventcache.MapDocument{}},
	{"Seats", eventcache.SeatsDocument{}},

	{"Challenge", queue.Challenge{}}, {"JoinQueue", queuehttp.JoinQueueRequest{}}, {"QueueDocument", queue.StatusDocument{}},
	{"TierStock", queue.TierStock{}}, {"QueueEntry", queuehttp.EntryResponse{}}, {"JoinWaitlist", shop.JoinWaitlistRequest{}},
	{"WaitlistEntry", shop.WaitlistResponse{}},

	{"RequestEmailConfirmation", signin.ConfirmationRequest{}}, {"EmailConfirmation", signin.ConfirmationResponse{}},
	{"EmailConfirmationCode", signin.ConfirmationCodeRequest{}}, {"Account", signin.AccountResponse{}},

	{"BallotRules", shop.BallotRulesResponse{}}, {"Ballot", shop.BallotResponse{}}, {"EnterBallot", shop.EnterBallotRequest{}},
	{"BallotEntry", shop.BallotEntryResponse{}},

	{"Basket", shop.BasketResponse{}}, {"BasketAddition", shop.BasketRequest{}}, {"OtherDates", shop.OtherDatesResponse{}},
	{"Donation", shop.DonationRequest{}},
	{"PriceTypes", shop.PriceTypesRequest{}}, {"SeatSelection", shop.CreateHoldRequest{}}, {"Wish", seatwish.Wish{}},
	{"Seat", present.SeatResponse{}}, {"TicketSeat", organizer.TicketSeat{}}, {"Ticket", organizer.Ticket{}},
	{"Amounts", organizer.Amounts{}},
	{"Hold", shop.HoldResponse{}}, {"Buyer", checkouthttp.CheckoutRequest{}}, {"Checkout", checkouthttp.CheckoutResponse{}},
	{"VoucherCode", checkouthttp.VoucherRequest{}}, {"Vouchers", checkouthttp.VouchersResponse{}},
	{"ChangeRequest", checkouthttp.ChangeRequest{}}, {"Change", checkouthttp.ChangeResponse{}},
	{"ChangeConfirmation", checkouthttp.ChangeConfirmation{}},
	{"Confirmation", checkouthttp.PaymentStatusResponse{}}, {"Order", orders.OrderResponse{}}, {"Tickets", orders.TicketsResponse{}},
	{"Purchase", organizer.Purchase{}},
	{"Transfer", orders.TransferRequest{}}, {"Accept", orders.AcceptRequest{}}, {"Accepted", orders.AcceptResponse{}},
	{"CustomerSignIn", orders.CustomerSignInRequest{}}, {"CustomerSession", orders.CustomerSessionResponse{}},
	{"Games", orders.GamesResponse{}}, {"Game", orders.GameResponse{}},
	{"MyTickets", orders.MyTicketsResponse{}}, {"MyDate", orders.MyDateResponse{}}, {"MyOrder", orders.MyOrderResponse{}},
	{"SetPreferences", orders.PreferencesRequest{}}, {"Preferences", orders.PreferencesResponse{}},

	{"DeviceLogin", staff.DeviceResponse{}}, {"DeviceLoginRequest", staff.DeviceRequest{}},
	{"EmailLoginRequest", staff.EmailRequest{}}, {"EmailLogin", staff.EmailResponse{}}, {"EmailCode", staff.CodeRequest{}},
	{"SignOut", staff.SignOutRequest{}}, {"Verification", orders.VerificationRequest{}},
	{"StaffSession", staff.Session{}},
}

// enums has the values of each enumeration. A field whose Go type has one of these names needs no tag.
func enums(t *testing.T) map[string][]string {
	return map[string][]string{
		"SaleState":        namesOf[holdfast.SaleState](),
		"QueueState":       namesOf[holdfast.QueueState](),
		"QueueEntryState":  namesOf[holdfast.QueueEntryState](),
		"BallotState":      namesOf[holdfast.BallotState](),
		"BallotEntryState": namesOf[holdfast.BallotEntryState](),
		"HoldState":        namesOf[holdfast.HoldState](),
		"OrderState":       namesOf[holdfast.OrderState](),
		"TicketStatus":     namesOf[holdfast.TicketStatus](),
		"UserRole":         namesOf[holdfast.UserRole](),
		"QuestionKind":     namesOf[eventspec.QuestionKind](),
		"WebhookType":      webhook.Types(),
		"Screen":           namesOf[page.Screen](),
		"Identity":         namesIn(signin.IdentityNames),
		"Audience":         namesIn(shop.AudienceNames),
		"Challenge":        namesIn(queue.ChallengeNames),
		"Availability":     constantsOf[queue.Availability](t),
		"WaitReason":       constantsOf[queue.WaitReason](t),
	}
}

func TestReferenceSchemasAreUpToDate(t *testing.T) {
	want := generatedOpenAPI(t)
	if *rewrite {
		must(t, os.WriteFile("openapi.yaml", want, 0o644))
	} else if !bytes.Equal(frontend.OpenAPIYAML, want) {
		t.Error(
			"openapi.yaml differs from the structs; update it with go test ./internal/frontend -run Reference -rewrite")
	}
}

// generatedOpenAPI returns openapi.yaml with newly generated schemas.
func generatedOpenAPI(t *testing.T) []byte {
	const start = "\n  schemas:\n"
	written, _, _ := strings.Cut(string(frontend.OpenAPIYAML), start)
	out := bytes.NewBufferString(
		written + start + "    # Generated from here on: go test ./internal/frontend -run Reference -rewrite\n")
	newSchemaGenerator(t, bodies).write(out)
	return out.Bytes()
}

func newSchemaGenerator(t *testing.T, bodies []namedBody) schemaGenerator {
	return schemaGenerator{t: t, bodies: bodies, enums: enums(t), comments: map[string]map[string]string{}}
}

// write appends the schemas of all bodies to the rest of their document.
func (g schemaGenerator) write(out *bytes.Buffer) {
	t := g.t
	strict := g.onlyInRequests(out.Bytes())
	for _, body := range g.bodies {
		encoded, err := json.Marshal(map[string]any{body.name: g.schema(body, strict[body.name])})
		must(t, err)
		g.writeJSON(out, encoded)
	}
}

// writeJSON appends an object with a schema's name and the schema to a document.
func (g schemaGenerator) writeJSON(out *bytes.Buffer, encoded []byte) {
	var doc yaml.Node // unlike a map, it keeps the order of the fields
	must(g.t, yaml.Unmarshal(encoded, &doc))
	removeDefaults(&doc, "")
	g.layOut(doc.Content[0])
	doc.Content[0].Style = 0
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	must(g.t, encoder.Encode(&doc))
	for line := range strings.Lines(text.String()) {
		out.WriteString("    " + line)
	}
}

var schemaReference = regexp.MustCompile(`#/components/schemas/(\w+)`)

// onlyInRequests returns the names of the schemas that the operations of a document receive and never send.
func (g schemaGenerator) onlyInRequests(document []byte) map[string]bool {
	var root yaml.Node
	must(g.t, yaml.Unmarshal(document, &root))
	doc := node{root.Content[0]}
	received := map[string]bool{}
	sent := map[string]bool{}
	g.addReferences(sent, doc.get("webhooks").Node)
	g.addReferences(sent, doc.get("components", "responses").Node)
	doc.get("paths").each(func(_ string, item node) {
		item.each(func(_ string, operation node) {
			g.addReferences(received, operation.get("requestBody").Node)
			g.addReferences(sent, operation.get("responses").Node)
		})
	})
	maps.DeleteFunc(received, func(name string, _ bool) bool { return sent[name] })
	return received
}

// addReferences adds the names of the schemas that a part of a document refers to, directly or not.
func (g schemaGenerator) addReferences(names map[string]bool, part any) {
	text, err := json.Marshal(part)
	must(g.t, err)
	for _, reference := range schemaReference.FindAllStringSubmatch(string(text), -1) {
		for _, body := range g.bodies {
			if body.name == reference[1] && !names[body.name] {
				names[body.name] = true
				g.addReferences(names, g.schema(body, false))
			}
		}
	}
}

type schemaGenerator struct {
	bodies   []namedBody
	t        *testing.T
	enums    map[string][]string
	comments map[string]map[string]string // by package, then by "Type" or "Type.Field"
}

// schema returns the schema of a body. If it is strict, it forbids unknown fields.
func (g schemaGenerator) schema(described namedBody, strict bool) *jsonschema.Schema {
	name := described.name
	root := reflect.TypeOf(described.of)
	r := jsonschema.Reflector{Anonymous: true, DoNotReference: true, AllowAdditionalProperties: !strict}
	r.Mapper = func(of reflect.Type) *jsonschema.Schema {
		for _, body := range g.bodies {
			if of != root && of == reflect.TypeOf(body.of) {
				return &jsonschema.Schema{Ref: "#/components/schemas/" + body.name}
			}
		}
		switch {
		case of == reflect.TypeFor[holdfast.Currency]():
			return &jsonschema.Schema{Type: "string", Pattern: "^[a-z]{3}$"}
		case of.Kind() != reflect.Struct && g.enums[of.Name()] != nil:
			return &jsonschema.Schema{Type: "string", Extras: map[string]any{"enumOf": of.Name()}}
		case of == reflect.TypeFor[json.RawMessage]() && slices.Contains(bodiesWithSpec, root):
			return &jsonschema.Schema{Ref: "#/components/schemas/" + eventSchemaName}
		case of == reflect.TypeFor[json.RawMessage](), of == reflect.TypeFor[map[string]any]():
			return &jsonschema.Schema{Type: "object", AdditionalProperties: jsonschema.TrueSchema}
		case of.Kind() != reflect.Struct && of.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
			return &jsonschema.Schema{Type: "string"}
		}
		return nil
	}
	r.LookupComment = func(of reflect.Type, field string) string {
		if field != "" {
			return withJSONNames(of, g.comment(of, "."+field))
		}
		if sentence, _, _ := strings.Cut(g.comment(of, ""), ". "); of == root && sentence != "" {
			return name + strings.TrimSuffix(strings.TrimPrefix(sentence, of.Name()), ".") + "."
		}
		return ""
	}
	s := r.ReflectFromType(root)
	s.Version = ""
	return s
}

// layOut replaces each enumOf with its values, and puts every schema without properties on one line. It reports whether
// n takes several lines.
func (g schemaGenerator) layOut(n *yaml.Node) (block bool) {
	for i, child := range n.Content {
		if isKey := n.Kind == yaml.MappingNode && i%2 == 0; isKey && child.Value == "enumOf" {
			values := g.enums[n.Content[i+1].Value]
			if len(values) == 0 {
				g.t.Fatalf("enums has no values for %s", n.Content[i+1].Value)
			}
			child.Value = "enum"
			must(g.t, n.Content[i+1].Encode(values))
		}
		if i > 0 && n.Content[i-1].Value == "properties" && child.Kind == yaml.MappingNode {
			g.layOut(child)
			child.Style = 0
			block = true
		} else {
			block = g.layOut(child) || block
		}
	}
	n.Style = 0
	if n.Kind != yaml.ScalarNode && !block {
		n.Style = yaml.FlowStyle
	}
	return block
}

// comment returns, on one line, the comment of a struct or, if suffix is ".Field", of a field. The library's own
// reader of comments skips unexported types.
func (g schemaGenerator) comment(of reflect.Type, suffix string) string {
	if g.comments[of.PkgPath()] == nil {
		found := map[string]string{}
		eachSpec(g.t, of, func(decl *ast.GenDecl, spec ast.Spec) {
			if spec, ok := spec.(*ast.TypeSpec); ok {
				found[spec.Name.Name] = decl.Doc.Text()
				if fields, ok := spec.Type.(*ast.StructType); ok {
					for _, field := range fields.Fields.List {
						for _, name := range field.Names {
							found[spec.Name.Name+"."+name.Name] = cmp.Or(field.Comment.Text(), field.Doc.Text(), helpOf(field))
						}
					}
				}
			}
		})
		g.comments[of.PkgPath()] = found
	}
	return strings.Join(strings.Fields(g.comments[of.PkgPath()][of.Name()+suffix]), " ")
}

// helpOf returns the text with which the command line describes a field.
func helpOf(field *ast.Field) string {
	if field.Tag == nil {
		return ""
	}
	return reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("help")
}

var goName = regexp.MustCompile(`\b[A-Z]\w+`)

// withJSONNames replaces the Go names of a struct's fields in a text.
func withJSONNames(of reflect.Type, text string) string {
	return goName.ReplaceAllStringFunc(text, func(word string) string {
		field, _ := of.FieldByName(word)
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		return cmp.Or(name, word)
	})
}

// eachSpec calls do for each top-level type, constant and variable in the package of a type, if that is one of ours.
func eachSpec(t *testing.T, of reflect.Type, do func(*ast.GenDecl, ast.Spec)) {
	folder, ours := strings.CutPrefix(of.PkgPath(), "github.com/holdfast-db/holdfast/")
	paths, err := filepath.Glob(filepath.Join("../..", folder, "*.go"))
	must(t, err)
	for _, path := range paths {
		if !ours || strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		must(t, err)
		for _, decl := range file.Decls {
			if decl, ok := decl.(*ast.GenDecl); ok {
				for _, spec := range decl.Specs {
					do(decl, spec)
				}
			}
		}
	}
}

// constantsOf returns the values of the constants of a string type, except the empty one.
func constantsOf[S ~string](t *testing.T) (values []string) {
	of := reflect.TypeFor[S]()
	eachSpec(t, of, func(decl *ast.GenDecl, spec ast.Spec) {
		if spec, ok := spec.(*ast.ValueSpec); ok && decl.Tok == token.CONST && fmt.Sprint(spec.Type) == of.Name() {
			if value, _ := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value); value != "" {
				values = append(values, value)
			}
		}
	})
	return values
}

// namesOf returns the names of all values of a numeric enum type. Its String method must return "", or a name that ends
// in the number, for any other value.
func namesOf[S interface {
	~uint8
	fmt.Stringer
}]() (names []string) {
	for i := range 100 {
		if name := S(i).String(); name != "" && !strings.HasSuffix(name, "_"+strconv.Itoa(i)) {
			names = append(names, name)
		}
	}
	return names
}

// namesIn returns the names in a table, in the order of their keys.
func namesIn[K cmp.Ordered](table map[K]string) (names []string) {
	for _, key := range slices.Sorted(maps.Keys(table)) {
		names = append(names, table[key])
	}
	return names
}

package office_test

// This file puts acme's names and ids into the requests, forms and files of other organizations. Each must get the
// answer that an unknown name gets.

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

// names returns what requests call a tenant's objects, by kind. No two organizations share one.
func (t *tenant) names() map[string]string {
	organization := t.spec.Organization
	unlike := strings.Repeat(organization, 3) // so that no error suggests one organization's name for another's
	return map[string]string{
		"organization": organization,
		"event":        t.spec.Name,
		"event id":     t.event.String(),
		"show":         t.spec.Details.Show,
		"order":        t.order.String(),
		"order code":   t.orderCode.String(),
		"ticket":       t.orderCode.String() + "-1",
		"ticket id":    t.ticket().String(),
		"access code":  "code-" + t.spec.Name,
		"hold":         t.hold.String(),
		"effect":       t.effect.String(),
		"buyer":        t.person.Name,
		"email":        t.person.Email.String(),
		"invited":      "invited@" + organization + ".example",
		"payment":      "pi_" + t.spec.Name,
		"account":      "acct_" + organization,
		"own account":  "acct_own_" + organization,
		"venue":        unlike,
		"plan":         strings.ToUpper(unlike),
		"webhook":      "wh_" + organization,
		"delivery":     "msg_" + t.spec.Name,
		"rehearsal":    t.rehearsal,
		"image":        fmt.Sprintf("%x", t.spec.Details.Image.Hash),
	}
}

var searches = []string{"order", "order code", "buyer", "email", "payment"}

// namingFields has the kinds of names that a field of a request can have. Its key is the field's name in Go, which the
// operation's name may precede. A field that only stores its text has none, because later trials would find that.
var namingFields = map[string][]string{
	"Event":                 {"event", "event id", "show"},
	"First":                 {"event", "event id"},
	"Date":                  {"event", "event id"},
	"Game":                  {"event", "event id"},
	"Show":                  {"show", "event"},
	"Compare":               {"event", "event id", "show"},
	"Order":                 {"order", "order code"},
	"Orders":                {"order"},
	"Ticket":                {"ticket"},
	"Hold":                  {"hold"},
	"Basket":                {"hold"},
	"Effect":                {"effect"},
	"Effects":               {"effect"},
	"Email":                 {"email", "invited"},
	"Account":               {"account", "own account"},
	"Venue":                 {"venue"},
	"Plan":                  {"plan"},
	"Webhook":               {"webhook"},
	"Delivery":              {"delivery"},
	"Rehearsal":             {"rehearsal"},
	"AccessCode":            {"access code"},
	"Codes":                 {"access code"},
	"Cursor":                {"order", "event id"},
	"Query":                 searches,
	"findGuests.Text":       searches,
	"listEvents.Search":     {"event"},
	"listEvents.Name":       {"event"},
	"previewRenewal.From":   {"event", "event id", "show"},
	"startRenewal.From":     {"event", "event id", "show"},
	"claimRights.Tickets":   {"ticket id"},
	"declineRights.Tickets": {"ticket id"},
	"emailRights.Ticket":    {"ticket id"},
	"changeBuyer.Email":     {},
	"updateProfile.Email":   {},
	"sendPaymentLink.Email": {},
	"sellTickets.Email":     {},
	"putCodes.Codes":        {},
}

// plainFields name nothing, or only parts of the request's own event or order. tryNamesInFiles has the field File.
var plainFields = strings.Fields(`Amount Percent PerTicket
	Action Address Allocation Alternative Appeal Attacker Buyer By City Code Colour
	CommandID Currency Dates Day Decision Door Doors Ends ExpectedMethod FeeName FeePerOrder FeePerSeat FeePercent
	File Footer Format From Group ID IdempotencyKey Language LegalNoticeURL ManualReference Methods Name Number
	OrderNote Paper Payment Period Phase PriceType PriceTypes PrivacyURL PublishableKey Reason Reference Refund
	RefundUntil Report Scan Seats SecretKey Section SellerAddress SellerName SellerPayTo SellerTaxID Signature Since
	Starts State Subject TaxPercent TaxPercentAddOns TaxPercentFees Terms TermsURL Text Tickets Tier TimeZone Title To
	Topics Type URL Until WebhookSecrets Welcome DiscountPercent Promo ValidFor Note TicketName Entry
	Source Columns Statuses Products Entrance Amounts Voucher Vouchers RemoveVouchers
	AtProvider CheckIns Encoding Version Import OtherDates Quantities Holder Deadline Wishes DateOrder Team
	Status SoldFrom SoldBefore Before Metadata`)

// requiredFields has values without which a request would be refused before its names are looked up. Its keys are like
// those of namingFields.
var requiredNameFields = map[string]any{"By": "cash", "Reference": "transfer", "Role": holdfast.RoleViewer,
	"URL": "https://hooks.example.org", "Report": "tickets", "Language": "de", "Group": "card-0123456789abcdef",
	"Scan": holdfast.ScanID{1}.String(), "Import": "imp_1", "Payment": "1", "Refund": "1", "Door": "Main", "Tickets": []string{"1"},
	"Period": "2026", "Deadline": "2091-05-01T12:00:00Z",
	"saveVenue.Name": "Hall", "saveVenue.TimeZone": "UTC", "holdAtBoxOffice.General": 1,
	"saveSeatingPlan.Data": []byte("{tiers: [a], sections: [{name: S, tier: a, capacity: 5}]}")}

func lookUp[V any](table map[string]V, row *organizer.Row, field reflect.StructField) (V, bool) {
	value, ok := table[row.Name+"."+field.Name]
	if !ok {
		value, ok = table[field.Name]
	}
	return value, ok
}

// nobody returns a tenant that does not exist, and whose ids are well-formed.
func (tr *trial) nobody(organization string) *tenant {
	t := tr.imaginary(organization)
	t.event = holdfast.EventID(100_000 + tr.events)
	t.effect += holdfast.EffectID(tr.events)
	t.orderCode = holdfast.OrderCode(1<<30 + tr.events)
	return t
}

// wantUnknown checks that acme's names are answered like unknown ones. An answer may repeat the names. If two unknown
// names get different answers, as when each creates something, only the statuses must be equal.
func (tr *trial) wantUnknown(what string, ask func(names map[string]string) (status, body string)) {
	answer := func(t *tenant) (status, body string) {
		names := t.names()
		status, body = ask(names)
		longestFirst := func(a, b string) int { return cmp.Or(len(names[b])-len(names[a]), strings.Compare(a, b)) }
		for _, kind := range slices.SortedFunc(maps.Keys(names), longestFirst) {
			if kind == "event id" { // evt_13 is no part of evt_130
				body = regexp.MustCompile(names[kind]+`\b`).ReplaceAllString(body, "{event id}")
				continue
			}
			body = strings.ReplaceAll(body, names[kind], "{"+kind+"}")
			body = strings.ReplaceAll(body, url.QueryEscape(names[kind]), "{"+kind+"}")
		}
		return status, body
	}
	wantStatus, want := answer(tr.nobody("zyxw")) // no answer has these letters by chance
	gotStatus, got := answer(tr.victim)
	if gotStatus == wantStatus && got == want {
		return
	}
	againStatus, again := answer(tr.nobody("qvjk"))
	isStable := again == want
	if !isStable && wantStatus == "refused" { // it has changed nothing
		tr.Errorf("%s is answered in two ways for unknown names, so this test shows nothing", what)
	}
	if isStable || gotStatus != wantStatus && gotStatus != againStatus {
		tr.Errorf("%s is answered\n%s %s\nfor acme's names, and for unknown ones\n%s %s", what,
			gotStatus, firstDifference(got, want), wantStatus, firstDifference(want, got))
	}
	tr.lacks(what, []byte(got), "Title of {", "Barn of {", "hooks.{", "staff-owner")
}

// firstDifference returns the part of a text in which it begins to differ from another.
func firstDifference(text, other string) string {
	same := 0
	for same < min(len(text), len(other)) && text[same] == other[same] {
		same++
	}
	return text[max(same-100, 0):min(same+200, len(text))]
}

// call returns the whole answer to an operation.
func (tr *trial) call(c organizer.Caller, row *organizer.Row, in any) (status, body string) {
	out := reflect.New(row.Response).Interface()
	err := c.Do(tr.Context(), row, in, out)
	var answer bytes.Buffer
	if file, isFile := out.(*organizer.File); isFile && err == nil {
		err = file.Write(&answer)
	} else if err == nil {
		err = json.NewEncoder(&answer).Encode(out)
	}
	if err != nil {
		return "refused", fmt.Sprintf("%T: %v", err, err)
	}
	return "done", answer.String()
}

// tryNamesInOperations has an organization of its own, because random commands have damaged some of rival's events.
func (tr *trial) tryNamesInOperations() {
	const name = "other"
	tr.must(admin.Of(tr.client).PutOrganization(tr.Context(),
		holdfast.Organization{Name: name, PaymentAccounts: []string{"acct_" + name}}))
	olga := tr.hire("olga", name, holdfast.RoleOwner)
	service := operation.New(operation.Config{DataClient: tr.client, Identity: tr.frontend, Vault: tr.vault,
		NoRateLimit: true, Now: tr.cluster.Wall, PublicURL: "https://tickets.example.org"})
	defer service.Close()
	owner := service.As([]holdfast.User{olga}, "")
	own := tr.tenant(name)
	tr.tryNamesInFiles(owner, own)
	tr.tryNamesInFiles(service.AsOperator(name), own) // the nodes let an operator read everything
	rows := organizer.All()
	isSaveVenue := func(row *organizer.Row) bool { return row == organizer.SaveVenue.Row }
	for _, row := range append(slices.DeleteFunc(rows, isSaveVenue), organizer.SaveVenue.Row) { // it takes acme's slug
		for _, field := range reflect.VisibleFields(row.Request) {
			if !slices.Contains(textTypes, field.Type) {
				continue
			}
			kinds, isNaming := lookUp(namingFields, row, field)
			if !isNaming && !slices.Contains(plainFields, field.Name) {
				tr.Errorf("%s has the field %s: add it to namingFields or to plainFields", row.Name, field.Name)
			}
			for _, kind := range kinds {
				what := fmt.Sprintf("%s with the %s in %s", row.Name, kind, field.Name)
				tr.wantUnknown(what, func(names map[string]string) (status, body string) {
					in := requestOf(row, own)
					setText(in.Elem().FieldByIndex(field.Index), names[kind])
					return tr.call(owner, row, in.Interface())
				})
			}
		}
	}
}

var textTypes = []reflect.Type{reflect.TypeFor[string](), reflect.TypeFor[*string](), reflect.TypeFor[[]string]()}

// requestOf returns a request whose path names a tenant's objects.
func requestOf(row *organizer.Row, t *tenant) reflect.Value {
	in := reflect.New(row.Request)
	for _, field := range reflect.VisibleFields(row.Request) {
		value := in.Elem().FieldByIndex(field.Index)
		kinds, _ := lookUp(namingFields, row, field)
		required, _ := lookUp(requiredNameFields, row, field)
		if field.Tag.Get("path") != "" && len(kinds) > 0 {
			value.SetString(t.names()[kinds[0]])
		} else if reflect.TypeOf(required) == field.Type {
			value.Set(reflect.ValueOf(required))
		}
	}
	return in
}

func setText(field reflect.Value, text string) {
	switch field.Kind() {
	case reflect.Slice:
		field.Set(reflect.ValueOf([]string{text}))
	case reflect.Pointer:
		field.Set(reflect.ValueOf(&text))
	default:
		field.SetString(text)
	}
}

const (
	organizationField = "organization: <organization>"
	savedPlanField    = "venue: {saved: <venue>, plan: <plan>}"
	imageField        = "image: {sha256: '<image>', width: 1, height: 1}"
)

// fileFields are the parts of an event file that can name something outside it. The names of events and shows are not
// among them: they are URLs of the whole site, and so one that is taken is refused.
var fileFields = []string{
	organizationField,
	"venue: {saved: <venue>}",
	savedPlanField,
	"venue: {saved: barn, plan: <plan>}",
	"venue: {saved: <venue>s}", // so that the answer may suggest one
	"venue: {plan: <plan>}",
	"dates: [{starts: 2041-05-02 21:00, venue: {saved: <venue>, plan: <plan>}}]",
	"checkout: {mode: test, account: <account>}",
	"checkout: {mode: test, account: <own account>}",
	imageField,
}

// eventFile returns a file with some of fileFields. Of two with the same key, the last counts.
func (tr *trial) eventFile(name string, names map[string]string, fields ...string) map[string]any {
	file := map[string]any{"name": name, "currency": "eur", "venue": map[string]any{"time_zone": "UTC"},
		"tiers": []any{map[string]any{"name": "seat", "price": 20}}}
	for _, field := range fields {
		for kind, name := range names {
			field = strings.ReplaceAll(field, "<"+kind+">", name)
		}
		tr.must(yaml.Unmarshal([]byte(field), &file))
	}
	if !strings.Contains(fmt.Sprint(file["venue"]), "plan:") {
		file["sections"] = []any{map[string]any{"name": "floor", "tier": "seat", "capacity": 20}}
	}
	return file
}

// tryNamesInFiles tries each of fileFields, and each pair of them, because one may say where another is looked up.
func (tr *trial) tryNamesInFiles(owner organizer.Caller, own *tenant) {
	for i, first := range fileFields {
		for _, second := range fileFields[i:] {
			what := fmt.Sprintf("a file with %q and %q", first, second)
			fileOf := func(name string, names map[string]string) organizer.EventFile {
				spec, err := json.Marshal(tr.eventFile(name, names, first, second))
				tr.must(err)
				return organizer.EventFile{Spec: spec}
			}
			tr.wantUnknown("the plan of "+what, func(names map[string]string) (status, body string) {
				return tr.call(owner, organizer.PlanEvent.Row, new(fileOf("new-event", names)))
			})
			if first != organizationField && first != second {
				continue
			}
			tr.wantUnknown("a new event from "+what, func(names map[string]string) (status, body string) {
				tr.events++
				name := fmt.Sprint("new-", tr.events)
				return tr.call(owner, organizer.CreateEvent.Row, new(fileOf(name, names)))
			})
			tr.wantUnknown("an update with "+what, func(names map[string]string) (status, body string) {
				return tr.call(owner, organizer.UpdateEvent.Row, &organizer.EventUpdate{Version: 1,
					EventAction: organizer.EventAction{Event: own.spec.Name}, EventFile: fileOf(own.spec.Name, names)})
			})
		}
	}
	tr.wantUnknown("the image of a new event", func(names map[string]string) (status, body string) {
		tr.events++
		name := fmt.Sprint("new-", tr.events)
		spec, err := json.Marshal(tr.eventFile(name, names, imageField))
		tr.must(err)
		_, err = organizer.CreateEvent.Call(tr.Context(), owner, organizer.EventFile{Spec: spec})
		tr.must(err)
		status, body = tr.call(owner, organizer.GetImage.Row, &organizer.EventRef{Event: name})
		return status, strings.ReplaceAll(body, name, "{new event}")
	})
	for format, plan := range map[string]string{
		"csv":  "section,row,seat,tier\n%s,A,1,%s\n",
		"yaml": "{tiers: [%[2]s], sections: [{name: %[1]s, tier: %[2]s, capacity: 5}]}",
	} {
		tr.wantUnknown("a seating plan in "+format, func(names map[string]string) (status, body string) {
			in := organizer.SeatingPlanFile{Type: format, Data: fmt.Appendf(nil, plan, names["plan"], names["venue"])}
			in.Venue = "barn"
			in.Plan = "Uploaded"
			return tr.call(owner, organizer.SaveSeatingPlan.Row, &in)
		})
	}
}

// formFields has the kind of name that goes into each field of the dashboard's forms and queries.
var formFields = map[string]string{"event": "event", "date": "event", "from": "event", "show": "show",
	"order": "order", "hold": "hold", "effect": "effect", "email": "email", "query": "buyer", "search": "order code",
	"account": "own account", "venue": "venue", "plan": "plan", "webhook": "webhook", "delivery": "delivery",
	"rehearsal": "rehearsal", "cursor": "order", "checkout.account": "account", "revoke": "invited", "remove": "invited"}

// tryNamesInForm sends a route of the dashboard all of formFields and a file, without and with the organization's name.
func (tr *trial) tryNamesInForm(pattern string, own *tenant, send func(form url.Values) (int, []byte)) {
	files := [][]string{{savedPlanField}, {savedPlanField, organizationField}}
	if strings.Contains(pattern, "{event}") && !strings.HasSuffix(pattern, "/file") { // the event says whose it is
		files = files[:1]
	}
	for _, fields := range files {
		tr.wantUnknown(fmt.Sprintf("%s with %q", pattern, fields), func(names map[string]string) (status, body string) {
			file, err := json.Marshal(tr.eventFile(own.spec.Name, names, fields...))
			tr.must(err)
			form := url.Values{"text": {string(file)}, "venue.pick": {names["venue"] + "/" + names["plan"]}}
			for field, kind := range formFields {
				form.Set(field, names[kind])
			}
			if len(fields) > 1 {
				form.Set("organization", names["organization"])
			}
			code, page := send(form)
			return fmt.Sprint(code), string(page)
		})
	}
}

package office_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// The isolation files test invariant I16, that tenants are apart. The test is generated from the table of commands, the
// table of reads and the table of HTTP routes. It tries each row with the ids of another organization, also as a person
// who has different roles in two. A new row needs no edit, unless it names objects in a new way; then the test fails and
// says what to add.

// trial has the victim, acme, and the people who try to reach it. Eve owns the organization rival. Max owns rival too, and
// checks tickets for acme.
type trial struct {
	*world
	victim                     *tenant
	eve, maxAtRival, maxAtAcme caller
	state                      map[string]string // of the victim, by read
}

func TestTenantsAreApart(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"acme", "rival"} {
		w.must(
			admin.Of(w.client).PutOrganization(t.Context(), holdfast.Organization{Name: name, PaymentAccounts: []string{"acct_" + name},
				Quotas: holdfast.Quotas{Images: 200}}),
		)
	}
	tr := &trial{world: w, victim: w.tenant("acme"), eve: w.user("eve", "rival", holdfast.RoleOwner),
		maxAtRival: w.user("max", "rival", holdfast.RoleOwner), maxAtAcme: w.user("max", "acme", holdfast.RoleCheckIn)}
	staff := map[holdfast.UserRole]caller{}
	for r := holdfast.RoleOwner; r <= holdfast.RoleAuditor; r++ {
		staff[r] = w.user("staff-"+r.String(), "acme", r)
	}
	owner := staff[holdfast.RoleOwner]
	w.rehearse(tr.victim)
	tr.state = tr.stateSeenBy(owner)
	unchanged := func(by string) {
		now := tr.stateSeenBy(owner)
		for read := range now {
			if now[read] != tr.state[read] {
				t.Errorf("%s has changed what acme reads with %s; got now[read] = %q, want %q",
					by, read, now[read], tr.state[read])
			}
		}
		tr.state = now
	}
	for _, kind := range command.Kinds() {
		tr.tryCommand(kind)
		if kind.Roles()&role.AnyUser != 0 {
			unchanged("the command " + kind.String())
		}
	}
	own := w.tenant("rival")
	for _, row := range query.All() {
		tr.tryRead(row, own)
	}
	tr.tryHashes(staff)
	unchanged("a command of programs, or a read,")
	// Otherwise the frontend would carry the rehearsal out, and its payment worker would show in the reads.
	w.must(conn.Of(w.client).SubmitToDirectory(t.Context(),
		&command.StopRehearsal{Organization: "acme", Rehearsal: tr.victim.rehearsal}))
	tr.state = tr.stateSeenBy(owner)
	tr.tryRoutes(own)
	unchanged("a route")
	tr.tryNamesInOperations()
	unchanged("a name in a request")
	tr.tryVouchers()
	tr.tryRenewals()
	tr.trySeasons()
}

// stateSeenBy returns all that the victim's owner can read.
func (tr *trial) stateSeenBy(owner caller) map[string]string {
	state := map[string]string{}
	for _, row := range query.All() {
		if row.Roles&role.Owner != 0 && row != query.Keys.Row { // the keys are those of frontends
			answer, err := owner.read(row, tr.victim.event, tr.request(row, tr.victim))
			state[row.Name] = fmt.Sprint(string(answer), err)
		}
	}
	return state
}

// plainTypes are the arrays and the types called …ID that name no object.
var plainTypes = []reflect.Type{reflect.TypeFor[holdfast.QueueSecret](), reflect.TypeFor[holdfast.ShardID](),
	reflect.TypeFor[organization.EncryptedSecret](), reflect.TypeFor[[holdfast.PersonSaltBytes]byte](),
	reflect.TypeFor[holdfast.Trait](), reflect.TypeFor[holdfast.Traits](), reflect.TypeFor[holdfast.BankEntryID](),
	reflect.TypeFor[holdfast.TransferID](), reflect.TypeFor[[8]byte](), // an import takes only new transfers of its own event; digests
	reflect.TypeFor[[32]byte](), // the hash of a date's image, which is public
	// The use of a voucher is looked up within one event, or one voucher.
	reflect.TypeFor[holdfast.VoucherUseID](),
	reflect.TypeFor[holdfast.ScanID](), reflect.TypeFor[command.ImportID](), reflect.TypeFor[holdfast.IdempotencyKey]()} // each event has its own

// aim makes every field of v that names an object name the tenant's. It returns the types of those fields, and of the fields
// that look like ids but that it does not know.
func (t *tenant) aim(v reflect.Value, field string) (known, unknown []reflect.Type) {
	values := []any{t.event, t.buyer, t.hold, t.order, t.orderCode, t.effect, t.code, t.promo, t.emailHash, t.spec,
		t.ticket()}
	if i := slices.IndexFunc(values, func(x any) bool { return reflect.TypeOf(x) == v.Type() }); i >= 0 {
		v.Set(reflect.ValueOf(values[i]))
		return []reflect.Type{v.Type()}, nil
	}
	add := func(k, u []reflect.Type) {
		known = append(known, k...)
		unknown = append(unknown, u...)
	}
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[*command.Wish](): // it names nothing, and most selections must not have one
	case v.Type() == reflect.TypeFor[query.Range](): // with a season, it would skip the event's own orders: see trySeasons
	case v.Type() == reflect.TypeFor[holdfast.Discount](): // its code excludes a percentage and an amount
		v.Set(reflect.ValueOf(holdfast.Discount{Promo: t.promo}))
		return []reflect.Type{reflect.TypeOf(t.promo)}, nil
	case v.Type() == reflect.TypeFor[command.Header](), slices.Contains(plainTypes, v.Type()):
	case kind == reflect.String && strings.Contains(field, "Organization"):
		v.SetString(t.spec.Organization)
		return []reflect.Type{v.Type()}, nil
	case kind == reflect.Array, strings.HasSuffix(v.Type().Name(), "ID"):
		return nil, []reflect.Type{v.Type()}
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return t.aim(v.Elem(), field)
	case kind == reflect.Slice:
		for i := range v.Len() {
			add(t.aim(v.Index(i), field))
		}
		_, u := t.aim(reflect.New(v.Type().Elem()).Elem(), field)
		add(nil, u)
	case kind == reflect.Struct:
		for f, value := range v.Fields() {
			add(t.aim(value, v.Type().Name()+"."+f.Name))
		}
	}
	return known, unknown
}

// aimAt is tenant.aim for a command or request that users may send, all of whose ids must be known.
func (tr *trial) aimAt(t *tenant, name string, roles role.Set, pointer any) []reflect.Type {
	known, unknown := t.aim(reflect.ValueOf(pointer).Elem(), "")
	if len(unknown) > 0 && roles&role.AnyUser != 0 {
		tr.Fatalf("%s has a field of type %v. If that names an object, create one in world.tenant and add it to "+
			"tenant.aim; otherwise add the type to plainTypes", name, unknown[0])
	}
	return known
}

// isLookedUp reports whether a shard finds objects of this type in a table that all its events share.
func isLookedUp(t reflect.Type) bool {
	return t.Name() != "BuyerID" && strings.HasSuffix(t.Name(), "ID") || t.Name() == "OrderCode"
}

// commandsPerKind is how many different commands of each kind are tried.
const commandsPerKind = 6

// triedApart are the commands that find nothing in a tenant's event. tryVouchers and tryRenewals have events in which they do.
var triedApart = []command.Kind{command.KindFor[command.ChargeVoucher](), command.KindFor[command.PutRights](),
	command.KindFor[command.ClaimRights](), command.KindFor[command.DeclineRights](), command.KindFor[command.EmailRights]()}

func (tr *trial) tryCommand(kind command.Kind) {
	denied := func(c caller, event holdfast.EventID, cmd command.Command) {
		if result, err := c.submit(event, cmd); !errors.Is(err, holdfast.Denied) {
			tr.Errorf("%s sends %s for event %d: %s, %v, want %v",
				c.name, kind, event, result.Outcome.String(), err, holdfast.Denied)
		}
	}
	if kind.Roles()&role.AnyUser == 0 {
		denied(tr.eve, tr.victim.event, commandtest.Of(kind, 0))
		return
	}
	own := tr.tenant("rival")
	nobody := tr.nobody("nobody")
	reached := false
	looksUp := false
	for seed := range uint64(commandsPerKind) {
		cmd := commandtest.Of(kind, seed)
		if sell, ok := cmd.(*command.Sell); ok { // users may not sell against a payment
			*sell = command.Sell{
				SaleKind: holdfast.SoldByInvoice,
				Amount:   holdfast.Money{AmountMinor: 10_00, Currency: "eur"},
			}
		}
		if put, ok := cmd.(*command.PutShow); ok { // see TestAnEditCannotReachAnotherOrganization of eventplan
			put.Show = put.Show.Only(nil)
			put.Show.Classes = nil
			put.Events = nil
		}
		if put, ok := cmd.(*command.PutImport); ok { // only a first part names its dates
			line := command.ImportLine{Import: holdfast.Import{ID: "old:1", State: holdfast.ImportValid}}
			*put = command.PutImport{Import: put.Import, Dates: make([]command.ImportDate, 1),
				Steps: []command.ImportStep{{Lines: []command.ImportLine{line}}}}
		}
		if assign, ok := cmd.(*command.AssignDates); ok { // random overrides would not fit a tenant's description
			assign.Show = assign.Show.Only([]eventspec.Date{{Name: "another-date"}})
			assign.Show.Classes = nil
		}
		naming := func(t *tenant) command.Command {
			tr.aimAt(t, kind.String(), kind.Roles(), cmd)
			if assign, ok := cmd.(*command.AssignDates); ok { // aim has made it a season without games
				assign.Show.Dates[0].Season = nil
			}
			if order, ok := cmd.(*command.ImportOrder); ok { // it names a new order
				order.Order = holdfast.NewImportedOrderID(order.Order.Hold().Event(), time.Unix(7, 0), order.Order)
			}
			if mark, ok := cmd.(*command.MarkRefunded); ok && mark.AsCredit { // it names only an order
				mark.Effect = 0
			}
			if hold, ok := cmd.(*command.StaffHold); ok { // it names either a hold or an order
				hold.Change = command.OrderChange{}
			}
			return cmd
		}
		named := tr.aimAt(tr.victim, kind.String(), kind.Roles(), cmd)
		naming(tr.victim)
		if _, err := command.Decode(command.Encode(cmd)); err != nil {
			tr.Fatalf("%s is invalid with ids in all its fields; make a valid one in tryCommand: %v", kind, err)
		}
		denied(tr.eve, tr.victim.event, cmd)
		denied(tr.maxAtRival, tr.victim.event, cmd)
		if kind.Roles()&role.CheckIn == 0 {
			denied(tr.maxAtAcme, tr.victim.event, cmd)
		}
		denied(tr.maxAtAcme, own.event, naming(own))

		// Now the header names an event of Max's own, and the body names the victim's objects.
		switch {
		case kind.ForDirectory() && len(named) == 0:
			tr.Fatalf("users may send %s to the directory, but tenant.aim finds no organization in it", kind)
		case kind.ForDirectory():
			denied(tr.maxAtRival, own.event, naming(tr.victim))
		case slices.Contains(named, reflect.TypeFor[eventspec.Spec]()):
			if result, _ := tr.maxAtRival.submit(own.event, naming(tr.victim)); result.Outcome == holdfast.OK {
				tr.Errorf("%s gives an event of rival the description of acme's", kind)
			}
		case slices.ContainsFunc(named, isLookedUp):
			answer := func(t *tenant) string {
				switch c := naming(t).(type) { // random values would be refused before anything is looked up
				case *command.Scan:
					c.Scan = organizer.NewScanID()
					c.Ticket = holdfast.TicketRef{Order: t.orderCode, Number: 1}
				case *command.ResendPaymentLink:
					c.Hold = t.link
				case *command.CancelPaymentLink:
					c.Hold = t.link
				case *command.StaffHold:
					*c = command.StaffHold{Hold: t.hold, Selections: []command.SeatSelection{
						{Kind: command.SelectBest, Count: 1, Section: holdfast.AnySection, Tier: holdfast.AnyTier}}}
					if seed%2 == 1 {
						c.Hold = holdfast.HoldID{}
						c.Change = command.OrderChange{Order: t.order, Tickets: []holdfast.TicketNumber{1}}
					}
				}
				result, err := tr.maxAtRival.submit(own.event, cmd)
				if s := result.Scan; s != nil {
					return fmt.Sprint(s.Verdict, s.Known, s.Seat, s.OtherDoor, err)
				}
				if result.Hold == t.hold ||
					result.Hold == t.order.Hold() { // a result may repeat what the command named
					result.Hold = holdfast.HoldID{}
				}
				if result.Effect == t.effect {
					result.Effect = 0
				}
				return fmt.Sprintf("%+v, %v", result, err)
			}
			got := answer(tr.victim)
			want := answer(nobody)
			if got != want {
				tr.Errorf("%s with acme's ids is answered\n%s\nand with ids that do not exist\n%s", kind, got, want)
			}
			looksUp = kind != command.KindFor[command.ErasePerson]() // it answers OK even if there is nothing to erase
			reached = reached || answer(own) != want
		}
	}
	if looksUp && !reached && !slices.Contains(triedApart, kind) {
		tr.Errorf("%s is answered alike for a tenant's own objects and for none, so this test shows nothing: "+
			"give world.tenant an object that it acts on", kind)
	}
}

func (tr *trial) request(row *query.Row, t *tenant) any {
	request := reflect.New(row.Request).Interface()
	tr.aimAt(t, "the read "+row.Name, row.Roles, request)
	switch q := request.(type) {
	case *command.Refund:
		q.Reason = holdfast.RefundOrganizer
	case *query.HoldRequest:
		if row == query.PaymentLink.Row {
			q.Hold = t.link
		}
	case *query.ChangeRequest:
		q.Held = holdfast.HoldID{}
		q.Hold = command.StaffHold{Change: command.OrderChange{Order: t.order, Tickets: []holdfast.TicketNumber{1}},
			Selections: []command.SeatSelection{{Kind: command.SelectBest, Count: 1, Section: holdfast.AnySection, Tier: holdfast.AnyTier}}}
	case *query.PostponementRequest:
		q.Postponement.Starts.UnixMs = 1
	case *holdfast.EventFilter:
		q.After = 0 // a cursor, which would skip the tenant's only event
	case *query.VenueRequest:
		q.Slug = "barn"
		q.Plan = "Seated"
	case *query.WishChoicesRequest:
		q.Count = 1
	case *query.PeriodRequest:
		q.Period = holdfast.Period(time.Now().Format("2006"))
	}
	return request
}

// secrets returns what a tenant shows to no visitor, as bytes and as text.
func (t *tenant) secrets() []string {
	return []string{
		string(t.hold[:]),
		t.hold.String(),
		string(t.link[:]),
		t.link.String(),
		string(t.order[:]),
		t.order.String(),
		t.orderCode.String(),
		string(t.code[:]),
		string(t.invited[:]),
		string(t.promo[:]),
		string(t.emailHash[:]),
		t.person.Name,
		t.person.Email.String(),
		"pi_" + t.spec.Name,
		"acct_" + t.spec.Organization,
		"staff-owner",
		"Barn of " + t.spec.Organization,
		"invited@" + t.spec.Organization,
		"hooks." + t.spec.Organization,
	}
}

func (tr *trial) lacks(what string, answer []byte, secrets ...string) {
	for _, secret := range secrets {
		if bytes.Contains(answer, []byte(secret)) {
			tr.Errorf("%s shows %q", what, secret)
		}
	}
}

func (tr *trial) tryRead(row *query.Row, own *tenant) {
	denied := func(c caller, t *tenant) {
		if _, err := c.read(row, t.event, tr.request(row, t)); !errors.Is(err, holdfast.Denied) {
			tr.Errorf("%s reads %s of %s: %v, want %v", c.name, row.Name, t.spec.Name, err, holdfast.Denied)
		}
	}
	if row.Roles&role.CheckIn == 0 {
		denied(tr.maxAtAcme, tr.victim)
	}
	if row.OfEvent() || row.Roles&role.Owner == 0 {
		denied(tr.eve, tr.victim)
		denied(tr.maxAtRival, tr.victim)
	}
	if row.OfEvent() {
		denied(tr.maxAtAcme, own)
	}
	if row.Roles&role.Owner == 0 {
		if row.Roles&role.AnyUser != 0 {
			tr.Errorf("%s is for users but not for owners, so this test does not try it; got row.Roles&role.AnyUser = %v, want 0",
				row.Name, row.Roles&role.AnyUser)
		}
		return
	}
	outcome := func(t *tenant) (answer []byte, kind holdfast.Kind) {
		answer, err := tr.maxAtRival.read(row, own.event, tr.request(row, t))
		if err != nil {
			kind = holdfast.KindOf(err)
		}
		return answer, kind
	}
	got, gotKind := outcome(tr.victim)
	want, wantKind := outcome(tr.nobody("nobody"))
	ofOwn, ownKind := outcome(own)
	all, _ := tr.maxAtRival.read(row, own.event, reflect.New(row.Request).Interface()) // without a filter
	tr.lacks("the read "+row.Name, all, append(tr.victim.secrets(), "acme", company.Theatre, tr.company.Offloaded.Name)...)
	named := tr.aimAt(own, row.Name, row.Roles, reflect.New(row.Request).Interface())
	switch {
	case ownKind == holdfast.Invalid:
		tr.Errorf("the request of %s is invalid; make a valid one in trial.request", row.Name)
	case slices.Contains(named, reflect.TypeFor[eventspec.Spec]()): // the answer repeats the description
	case gotKind != wantKind || !bytes.Equal(got, want):
		tr.Errorf("%s tells acme's objects from none: %s %q, and %s %q", row.Name, gotKind, got, wantKind, want)
	case row == query.Voucher.Row: // see tryVouchers
	case slices.ContainsFunc(named, isLookedUp) && ownKind == wantKind && bytes.Equal(ofOwn, want):
		tr.Errorf("%s is answered alike for a tenant's own objects and for none, so this test shows nothing", row.Name)
	}
}

// tryHashes makes every read about the victim as an edge frontend and as each of its users, and looks for the hashes that
// would serve as a code, or confirm an address.
func (tr *trial) tryHashes(staff map[holdfast.UserRole]caller) {
	v := tr.victim
	edge := tr.program(identity.Edge)
	for _, c := range append(slices.Collect(maps.Values(staff)), edge) {
		var all []byte
		for _, row := range query.All() {
			answer, _ := c.read(row, v.event, tr.request(row, v))
			all = append(all, answer...)
		}
		edits := c == staff[holdfast.RoleOwner] || c == staff[holdfast.RoleAuditor]
		searches := edits || c == staff[holdfast.RoleBoxOffice] || c == staff[holdfast.RoleSupport]
		for _, hash := range []struct {
			name   string
			bytes  [16]byte
			needed bool
		}{{"an invited address", v.invited, edits}, {"a promotion code", v.promo, searches}, {"a buyer's address", v.emailHash, searches}} {
			if seen := bytes.Contains(all, hash.bytes[:]); seen != hash.needed {
				tr.Errorf("%s sees the hash of %s: %t, want %v", c.name, hash.name, seen, hash.needed)
			}
		}
	}
	if _, err := edge.read(query.OrdersOf.Row, v.event, query.OrdersOfRequest{}); !errors.Is(err, holdfast.Invalid) {
		tr.Errorf("an edge frontend lists the orders without an address: %v, want %v", err, holdfast.Invalid)
	}
}

var wildcard = regexp.MustCompile(`\{[^}]*\}`)

func isForStaff(pattern string) bool {
	return strings.Contains(pattern, " /dashboard/") || strings.Contains(pattern, " "+organizer.Path)
}

func (tr *trial) tryRoutes(own *tenant) {
	server := tr.serve()
	site := server.URL
	browser := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	defer browser.CloseIdleConnections()
	signIn := func(name string) (session string) {
		link, err := officehttp.DashboardLink(webtest.Secrets, tr.frontend, site, name+"@example.org", time.Hour)
		tr.must(err)
		response, err := browser.Get(link)
		tr.must(err)
		response.Body.Close()
		return response.Cookies()[0].Value
	}

	// send sends a request that names the event of one tenant, and the other objects of another, in its path and its form.
	// form replaces fields of the form, and is the query too.
	send := func(session, pattern string, eventOf, objectsOf *tenant, form ...url.Values) (status int, body []byte) {
		values := url.Values{
			"event":        {eventOf.spec.Name},
			"organization": {objectsOf.spec.Organization},
			"order": {
				objectsOf.order.String(),
			},
			"hold":      {objectsOf.hold.String()},
			"effect":    {objectsOf.effect.String()},
			"file":      {"tickets.csv"},
			"report":    {"tickets"},
			"email":     {objectsOf.person.Email.String()},
			"name":      {"shop"},
			"venue":     {"barn"},
			"plan":      {"Seated"},
			"link":      {"none"},
			"language":  {"de"},
			"webhook":   {"wh_" + objectsOf.spec.Organization},
			"delivery":  {"msg_" + objectsOf.spec.Name},
			"rehearsal": {objectsOf.rehearsal},
			"scan":      {holdfast.ScanID{1}.String()},
			"import":    {command.ImportID(1).String()},
			"account":   {"acct_" + objectsOf.spec.Organization},
			"action":    {"look"},
			"group":     {"card-0123456789abcdef"},
			"game":      {objectsOf.spec.Name},
			"step":      {"details"},
			"number":    {"1"},
			"payment":   {"1"},
			"refund":    {"1"},
			"change":    {objectsOf.hold.String()},
			"note":      {"1"},
			"voucher":   {holdfast.TicketID{Order: objectsOf.order, Number: 1}.String()},
			"entry":     {"0", "1"},
			"$":         {""},
		}
		method, path, _ := strings.Cut(pattern, " ")
		path = wildcard.ReplaceAllStringFunc(path, func(name string) string {
			if name = strings.Trim(name, "{.}"); !values.Has(name) {
				tr.Fatalf("%s has the wildcard %q: give it a tenant's value in tryRoutes", pattern, name)
			}
			return values.Get(name)
		})
		for _, fields := range form {
			maps.Copy(values, fields)
			path += "?" + fields.Encode()
		}
		ctx, cancel := context.WithCancel(tr.Context())
		defer cancel()
		csrf := hashdomain.DashboardCSRF.Sum([]byte(session))
		values.Set("csrf", base64.RawURLEncoding.EncodeToString(csrf[:]))
		content := values.Encode()
		contentType := "application/x-www-form-urlencoded"
		if strings.HasPrefix(path, organizer.Path) {
			content = "{}"
			contentType = "application/json"
		}
		request, err := http.NewRequestWithContext(ctx, method, site+path, strings.NewReader(content))
		tr.must(err)
		request.Header.Set("Content-Type", contentType)
		request.AddCookie(&http.Cookie{Name: "hf_staff", Value: session})
		if isForStaff(pattern) {
			request.Header.Set("Authorization", "Bearer "+session)
		}
		response, err := browser.Do(request)
		tr.must(err)
		defer response.Body.Close()
		if response.Header.Get("Content-Type") != "text/event-stream" {
			body, err = io.ReadAll(response.Body)
			tr.must(err)
		}
		return response.StatusCode, body
	}
	// try waits out the rate limit of staff, whose answer says nothing about tenants.
	try := func(session, pattern string, eventOf, objectsOf *tenant, form ...url.Values) (status int, body []byte) {
		for range 20 {
			status, body = send(session, pattern, eventOf, objectsOf, form...)
			if status != http.StatusTooManyRequests {
				break
			}
			time.Sleep(100 * time.Millisecond)
		}
		return status, body
	}
	v := tr.victim
	nobody := tr.imaginary("nobody")
	eve := signIn("eve")
	max := signIn("max")
	checkIn := signIn("staff-check-in")
	_, body := try(max, "GET /dashboard/events/{event}/orders/{order}", own, own)
	if !bytes.Contains(body, []byte(own.person.Name)) {
		tr.Fatalf("an owner cannot open an order, so this test shows nothing: %s, want it to contain %q",
			body, own.person.Name)
	}
	if _, body := try(eve, "GET /e/{event}", own, own); bytes.Contains(body, []byte(v.spec.Name)) {
		tr.Error("a show has the dates of another organization's show of the same name")
	}
	if _, body := try(max, organizer.GetOrder.Row.Pattern(), own, own); !bytes.Contains(body, []byte(own.person.Name)) {
		tr.Fatalf("an owner cannot read an order, so this test shows nothing: %s, want it to contain %q",
			body, own.person.Name)
	}
	for r := holdfast.NoRole; r <= holdfast.RoleAuditor; r++ {
		session := "none"
		want := http.StatusUnauthorized
		if r != holdfast.NoRole {
			session = signIn("staff-" + r.String())
			want = http.StatusForbidden
		}
		for _, row := range organizer.All() {
			if slices.Contains(row.Roles, r) {
				continue
			}
			if status, _ := try(session, row.Pattern(), v, v); status != want {
				tr.Errorf("%s answers the role %q with %d, want %v", row.Name, r, status, want)
			}
		}
	}
	// A page may repeat the ids in its address.
	hidden := slices.DeleteFunc(v.secrets(), func(s string) bool {
		return s == v.order.String() || s == v.hold.String()
	})
	for _, pattern := range server.Patterns() {
		forStaff := isForStaff(pattern)
		ofEvent := strings.Contains(pattern, "{event}")
		ofObject := strings.Contains(pattern, "{order}") || strings.Contains(pattern, "{hold}")
		status, body := try(eve, pattern, v, v)
		if pattern == "POST /dashboard/signout" {
			eve = signIn("eve")
		}
		tr.lacks(pattern, body, hidden...)
		if forStaff {
			tr.lacks(pattern, body, v.spec.Title)
		}
		if forStaff && ofEvent && status != http.StatusNotFound || ofObject && status < 300 {
			tr.Errorf("%s answers Eve with %d for acme's ids", pattern, status)
		}
		if !forStaff || !ofEvent {
			continue
		}
		// Those who check tickets for acme may undo its scans, and its audit log rightly shows the attempt.
		if pattern != organizer.UndoScan.Row.Pattern() {
			got, _ := try(max, pattern, v, v)
			if want, _ := try(checkIn, pattern, v, v); got != want {
				tr.Errorf("%s answers Max with %d, and others who check tickets for acme with %d", pattern, got, want)
			}
		}
		got, body := try(max, pattern, own, v)
		tr.lacks(pattern, body, append(hidden, v.spec.Title)...)
		if want, _ := try(max, pattern, own, nobody); ofObject && got != want {
			tr.Errorf("%s answers %d for acme's objects, and %d for none", pattern, got, want)
		}
	}
	for i, pattern := range server.Patterns() {
		if !strings.Contains(pattern, " /dashboard/") || strings.Contains(pattern, "/api/") {
			continue
		}
		name := fmt.Sprint("owner-", i) // each has a rate limit of their own
		tr.hire(name, "rival", holdfast.RoleOwner)
		session := signIn(name)
		if strings.HasPrefix(pattern, "POST /dashboard/events/{event}") { // it may change the event for good
			own = tr.tenant("rival")
		}
		tr.tryNamesInForm(pattern, own, func(form url.Values) (int, []byte) {
			return try(session, pattern, own, own, form)
		})
	}
}

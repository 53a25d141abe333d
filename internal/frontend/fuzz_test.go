package frontend_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"html"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// This file is a fuzzer for a whole shop: real nodes, two frontends, and the sandbox as payment provider. Requests come
// from the table of routes, their bodies from openapi.yaml and from the forms of the pages, and the organizers'
// commands from the table of commands. So new routes and commands are covered without a change here.
//
// It is not a target of `go test -fuzz`, because one input would cost a cluster, and goroutines in the background make
// the coverage of an input vary. A seed fixes the fuzzer's choices, but not the ids or the timing of the workers.

var (
	fuzzSeed = flag.Uint64("shop.seed", soak.Seed()+1, "the first seed of TestFuzzedShopHaltsNoShard")
	fuzzTime = flag.Duration("shop.time", soak.Pick(0, time.Minute), "how long it tries further seeds")
)

// No request may halt a shard, break an invariant, crash a handler, or get the status 500 or an answer that
// openapi.yaml does not allow.
func TestFuzzedShopHaltsNoShard(t *testing.T) {
	const steps = 600
	done := map[string]int{}
	for seed, end := *fuzzSeed, time.Now().Add(*fuzzTime); seed == *fuzzSeed || time.Now().Before(end); seed++ {
		passed := t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			f := newShopFuzzer(t, seed, done)
			for step := range steps {
				f.step()
				if step%50 == 0 {
					f.checkShards()
					f.checkBuyers()
					f.replaceEndedEvents()
				}
				if t.Failed() {
					return
				}
			}
			f.checkShards()
			f.checkBuyers()
		})
		if !passed {
			return
		}
	}
	t.Log("what succeeded, and how often:", done)
	for _, what := range []string{holdSeats, enterBallot, beginPayment, "order", "repeat", "edit"} {
		if done[what] == 0 {
			t.Errorf("the fuzzer is too weak: no %s succeeded", what)
		}
	}
}

type shopFuzzer struct {
	*rand.Rand
	t         *testing.T
	g         *webtest.Cluster
	money     *webtest.Bank
	box       *webtest.Mailbox
	vault     *person.Vault
	frontends []*webtest.Frontend
	events    []*fuzzedEvent
	visitors  []*fuzzedVisitor

	routes []string       // the patterns that are still to be sent in this pass through the table
	kinds  []command.Kind // the same for the organizers' commands
	sent   []fuzzedRequest
	fields url.Values     // the names and values that the pages' forms had
	done   map[string]int // how often each route and command succeeded
	trace  []string
}

type fuzzedEvent struct {
	ref    holdfast.EventRef
	spec   eventspec.Spec // the last one that was accepted
	orders []holdfast.OrderID
}

type fuzzedVisitor struct {
	*webtest.Browser
	event                     *fuzzedEvent
	csrf, hold, order, secret string // the latest ones that the visitor was told
}

type fuzzedRequest struct {
	from                       *fuzzedVisitor
	pattern, method, path, key string
	body                       any        // for the API
	form                       url.Values // for pages
}

func pick[T any](f *shopFuzzer, from ...T) T { return from[f.IntN(len(from))] }

// takeAny removes a random item from the list. An empty list is filled again first.
func takeAny[T any](f *shopFuzzer, list *[]T, all func() []T) T {
	if len(*list) == 0 {
		*list = all()
	}
	i := f.IntN(len(*list))
	item := (*list)[i]
	*list = slices.Delete(*list, i, i+1)
	return item
}

func (f *shopFuzzer) oneIn(n int) bool { return f.IntN(n) == 0 }

func newShopFuzzer(t *testing.T, seed uint64, done map[string]int) *shopFuzzer {
	f := &shopFuzzer{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, g: webtest.NewEmptyCluster(t, testcluster.Config{Shards: 2}),
		box: &webtest.Mailbox{}, fields: url.Values{}, done: done}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the last steps:\n" + strings.Join(f.trace[max(len(f.trace)-40, 0):], "\n"))
		}
	})
	f.money = webtest.NewBank(f.g)
	f.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(f.g.Client))
	for range 2 {
		f.frontends = append(f.frontends,
			f.g.Serve(withoutLimits, behindProxy, webtest.WithEmail(f.box), f.money.Configure, func(c *frontend.Config) {
				c.Persons = f.vault
			}))
	}
	for sort := range 5 {
		e := f.newEvent(sort)
		f.events = append(f.events, &e)
		for range 4 {
			f.visitors = append(f.visitors, f.newVisitor(&e))
		}
	}
	return f
}

// newEvent puts an event of one of five sorts on sale.
func (f *shopFuzzer) newEvent(sort int) fuzzedEvent {
	spec := []eventspec.Spec{webtest.PricedSpec(), webtest.PricedSpec(), webtest.DinnerSpec(), webtest.FloorSpec(6), webtest.PricedSpec()}[sort]
	if sort == 2 {
		spec.Sections[0].Rows[0].Seats = 12
	}
	spec.Name = fmt.Sprint("event-", f.Uint32())
	spec.Queue.Enabled = sort == 1 || sort > 1 && f.oneIn(2)
	spec.HoldRules.HoldTTLMs = 20_000
	spec.HoldRules.PayWindowMs = 30_000
	spec.HoldRules.SkipCoolDown = true
	spec.HoldRules.ManyOpenHolds = f.oneIn(3)
	spec.HoldRules.NoOrphans = f.oneIn(3)
	spec.Details.Starts.UnixMs = f.g.Shards.Wall().Add(240 * time.Hour).Truncate(time.Hour).UnixMilli()
	if sort == 3 && f.oneIn(2) {
		spec.PaymentRules = eventspec.PaymentRules{}
		spec.Tiers[0].PriceMinor = 0
	}
	if sort == 4 {
		spec.Queue.Enabled = false
		spec = webtest.WithBallot(spec, f.g.Shards.Wall())
		spec.Phases[0].Ballot = eventspec.BallotRules{PayWithinMs: 60_000}
		spec.Phases[0].Ballot.Closes.UnixMs = f.g.Shards.Wall().Add(40 * time.Second).UnixMilli()
	}
	f.g.Event = f.g.Load(spec)
	f.g.PutCode("SESAME", holdfast.CodeTerms{Allocation: holdfast.AllocationIndex(len(spec.Allocations))})
	return fuzzedEvent{ref: f.g.Event, spec: spec}
}

// replaceEndedEvents keeps something on sale. Requests for the old events are still repeated.
func (f *shopFuzzer) replaceEndedEvents() {
	for sort, e := range f.events {
		now, err := f.g.Client.Event(f.t.Context(), e.ref)
		if (err != nil || now.Sale == holdfast.SaleClosed || f.oneIn(8)) && !f.oneIn(3) {
			*e = f.newEvent(sort)
			for _, v := range f.visitors {
				if v.event == e {
					v.hold = ""
					v.secret = ""
				}
			}
		}
	}
}

func (f *shopFuzzer) newVisitor(e *fuzzedEvent) *fuzzedVisitor {
	v := &fuzzedVisitor{Browser: webtest.NewBrowser(f.t), event: e}
	v.csrf = v.Get(f.frontends[0], pageWithForm).Find(webtest.CSRFField)
	return v
}

func (f *shopFuzzer) step() {
	i := f.IntN(len(f.visitors))
	v := f.visitors[i]
	switch n := f.IntN(100); {
	case n < 33:
		f.buy(v)
	case n < 64:
		pattern := takeAny(f, &f.routes, func() (all []string) {
			for _, r := range f.frontends[0].Routes() {
				all = append(all, r.Pattern)
			}
			return all
		})
		for range 5 { // prefer a visitor who has what the route is about
			if strings.Contains(pattern, "{hold}") && v.hold == "" ||
				strings.Contains(pattern, "{order}") && v.order == "" {
				v = pick(f, f.visitors...)
			}
		}
		f.send(f.request(v, pattern))
	case n < 76:
		f.repeat()
	case n < 86:
		f.organize(v.event)
	case n < 93:
		f.edit(v.event)
	case n < 95:
		f.openEmail(v)
	case n < 97:
		f.visitors[i] = f.newVisitor(v.event)
	default:
		d := pick(f, time.Second, time.Second, 5*time.Second, 25*time.Second)
		f.trace = append(f.trace, fmt.Sprint("wait ", d))
		f.g.Shards.Advance(d)
	}
}

// buy takes the next step of an ordinary purchase, so that the other steps find holds, payments and orders.
func (f *shopFuzzer) buy(v *fuzzedVisitor) {
	call := func(pattern string, body any) webtest.Response {
		r := f.request(v, pattern)
		r.path = strings.NewReplacer("{event}", v.event.ref.Name, "{hold}", v.hold).Replace(strings.Fields(pattern)[1])
		r.body = body
		return f.send(r)
	}
	switch {
	case v.hold == "" && v.event.spec.BallotPhaseAt(0) >= 0:
		v.SignInByEmail(f.frontends[0], fmt.Sprintf("entrant%d@example.org", slices.Index(f.visitors, v)))
		call(enterBallot, shop.EnterBallotRequest{Wish: seatwish.Wish{Count: 1 + f.IntN(4)}})
		f.submit(v.event, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
		v.hold = call(takeBallotOffer, nil).Hold().ID
	case v.hold == "":
		if v.event.spec.Queue.Enabled {
			call("POST /api/v1/events/{event}/queue", queuehttp.JoinQueueRequest{})
			f.survive("draw", conn.Of(f.g.Client).Send(f.t.Context(), v.event.ref, &command.Draw{}))
			f.submit(v.event, &command.SetQueue{Change: holdfast.QueueResume})
			f.submit(v.event, &command.AdvanceQueue{Count: uint32(1 + f.IntN(3))})
			call("GET /api/v1/events/{event}/queue/entry", nil)
		}
		if call(holdSeats, f.seats(v.event)).Status == http.StatusConflict && f.oneIn(3) {
			call(joinWaitlist, shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 1}, Email: pick(f, "", f.mail())})
		}
	case f.oneIn(5):
		call("PATCH /api/v1/holds/{hold}", f.seats(v.event))
	case f.oneIn(5):
		var in shop.PriceTypesRequest
		for _, seat := range call("GET /api/v1/holds/{hold}", nil).Hold().Seats {
			if !seat.AddOn {
				in.Seats = append(in.Seats, shop.SeatPriceTypeRequest{
					Index:     seat.Index,
					PriceType: pick(f, "Adult", "Child"),
				})
			}
		}
		call("POST /api/v1/holds/{hold}/price-types", in)
		call("POST /api/v1/holds/{hold}/donation", shop.DonationRequest{AmountMinor: new(int64)})
	case f.oneIn(10):
		call("DELETE /api/v1/holds/{hold}", nil)
		v.hold = ""
		v.secret = ""
	case v.secret == "":
		in := checkouthttp.CheckoutRequest{Email: f.mail(), Name: "Ann", Promo: pick(f, "", "", "FRIENDS")}
		if a := call("GET /api/v1/holds/{hold}", nil); a.Status == http.StatusOK && len(v.event.spec.Questions) > 0 {
			in.Promo = ""
			in.Answers = map[string]string{"terms": "yes"}
			for _, seat := range a.Hold().Seats {
				if !seat.AddOn {
					in.Answers[fmt.Sprint("guest.", seat.Index)] = "Ben"
				}
			}
		}
		if call(beginPayment, in).Status != http.StatusOK || v.secret == "" {
			v.hold = ""
		}
	default:
		f.money.Pay(v.secret,
			pick(f, "pm_card_visa", "pm_card_visa", "pm_card_visa_chargeDeclined", "pm_card_refundFail"))
		call(confirmPayment, nil)
		v.hold = ""
		v.secret = ""
	}
}

// seats returns a request for seats that suits the event.
func (f *shopFuzzer) seats(e *fuzzedEvent) shop.CreateHoldRequest {
	if e.spec.Sections[0].General() {
		return shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 1 + f.IntN(3)}}
	}
	seats := pick(f, webtest.BestSeats(1+f.IntN(2)), webtest.TheSeats(holdfast.SeatIndex(f.IntN(12))))
	if len(e.spec.Questions) > 0 {
		seats.AddOns = map[string]int{"Parking": f.IntN(2)}
	}
	return seats
}

func (f *shopFuzzer) mail() string { return fmt.Sprintf("buyer%d@example.org", f.IntN(50)) }

// request returns a random request for a route. It mostly names the visitor's own event, hold and order.
func (f *shopFuzzer) request(v *fuzzedVisitor, pattern string) fuzzedRequest {
	r := fuzzedRequest{from: v, pattern: pattern, key: pick(f, "", "k", fmt.Sprint(f.Uint64()), fmt.Sprint(f.Uint64()))}
	method, template, _ := strings.Cut(pattern, " ")
	owner := v
	if f.oneIn(8) {
		owner = pick(f, f.visitors...)
	}
	r.method = method
	r.path = pathParameter.ReplaceAllStringFunc(template, func(name string) string {
		known := map[string]string{"{event}": owner.event.ref.Name, "{hold}": owner.hold, "{order}": owner.order}[name]
		switch {
		case name == "{$}":
			return ""
		case known == "":
			return fmt.Sprintf("%s_%016x%016x", name[1:len(name)-1], f.Uint64(), f.Uint64())
		}
		return known
	})
	if _, operation := webtest.Described().Operation(method, r.path); operation != nil {
		if schema := lookUp(operation, "requestBody", "content", "application/json", "schema"); schema != nil {
			r.body = f.value(schema, "")
		}
		return r
	}
	r.form = url.Values{}
	for _, name := range slices.Sorted(maps.Keys(f.fields)) {
		if f.oneIn(2) {
			r.form.Set(name, pick(f, pick(f, f.fields[name]...), f.text(name)))
		}
	}
	r.form.Set("csrf", v.csrf)
	if method == http.MethodGet && f.oneIn(3) {
		r.path += "?" + r.form.Encode()
	}
	return r
}

var (
	pathParameter = regexp.MustCompile(`\{[^}]+\}`)
	formField     = regexp.MustCompile(`<(?:input|select|button)[^>]* name="([^"]+)"(?:[^>]* value="([^"]{0,200})")?`)
	toldToVisitor = regexp.MustCompile(`hold_[0-9a-f]{32}|ord_[0-9a-f]{32}|pi_\w+_secret_\w+`)
)

// lookUp returns the object at a path of openapi.yaml, or nil.
func lookUp(object map[string]any, path ...string) map[string]any {
	for _, name := range path {
		object, _ = object[name].(map[string]any)
	}
	return object
}

// value returns a value for a JSON schema. It is mostly valid and small, and now and then extreme or of another type.
func (f *shopFuzzer) value(schema map[string]any, name string) any {
	if ref, ok := schema["$ref"].(string); ok {
		schema = lookUp(webtest.Described().Doc, strings.Split(ref, "/")[1:]...)
	}
	if f.oneIn(60) {
		return pick[any](f, nil, true, 0.5, "", []any{}, map[string]any{})
	}
	switch schema["type"] {
	case "object":
		object := map[string]any{}
		properties := lookUp(schema, "properties")
		required, _ := schema["required"].([]any)
		for _, name := range slices.Sorted(maps.Keys(properties)) {
			if slices.Contains(required, any(name)) || f.oneIn(3) {
				object[name] = f.value(lookUp(properties, name), name)
			}
		}
		if values := lookUp(schema, "additionalProperties"); values != nil {
			object[pick(f, "Parking", "Parking", "terms", "guest.0", "meal.1", "")] = f.value(values, name)
		}
		return object
	case "array":
		list := make([]any, pick(f, 0, 1, 1, 2, 2, 3, 70))
		for i := range list {
			list[i] = f.value(lookUp(schema, "items"), name)
		}
		return list
	case "integer":
		return f.number()
	case "boolean":
		return f.oneIn(2)
	}
	return f.text(name)
}

func (f *shopFuzzer) number() int64 {
	if f.oneIn(8) {
		return pick[int64](f, -1, 64, 255, 256, 65535, 65536, 1<<21-1, math.MaxUint32, math.MaxInt64)
	}
	return f.Int64N(pick[int64](f, 3, 3, 12, 50))
}

// text returns a value for the field with the given name.
func (f *shopFuzzer) text(name string) string {
	switch {
	case f.oneIn(10):
		return pick(f, "", " ", "\x00", "\xff", "<b>%zz", "Grüße\r\n", strings.Repeat("x", 300))
	case name == "email":
		return f.mail()
	case name == "code" || name == "promo":
		return pick(f, "", "", "SESAME", "FRIENDS")
	}
	return pick(f, "", "Adult", "Child", "yes", fmt.Sprint(f.number()), fmt.Sprint(f.number()))
}

// repeat sends an earlier request again with its idempotency key, at times with another body.
func (f *shopFuzzer) repeat() {
	if len(f.sent) == 0 {
		return
	}
	r := f.sent[len(f.sent)-1-f.IntN(min(len(f.sent), pick(f, 3, 30, 1000)))]
	if f.oneIn(4) {
		r.body = f.request(r.from, r.pattern).body
	}
	if f.send(r).Status < http.StatusMultipleChoices {
		f.done["repeat"]++
	}
}

// openEmail follows the link of an email, and presses the button of a page that asks for a confirmation.
func (f *shopFuzzer) openEmail(v *fuzzedVisitor) {
	if count := len(f.box.All()); count > 0 {
		link, err := url.Parse(f.box.Link(count - 1 - f.IntN(min(count, 5))))
		must(f.t, err)
		f.send(fuzzedRequest{from: v, pattern: "emailed link", method: http.MethodGet, path: link.String()})
		form := link.Query()
		form.Set("csrf", v.csrf)
		f.send(fuzzedRequest{from: v, pattern: "emailed link", method: http.MethodPost, path: link.Path, form: form})
	}
}

func (f *shopFuzzer) send(r fuzzedRequest) webtest.Response {
	v := r.from
	address := pick(f, f.frontends...).URL + r.path
	out := webtest.NewRequest(f.t, r.method, address, r.body)
	if r.form != nil && r.method == http.MethodPost {
		out = webtest.NewFormRequest(f.t, address, r.form)
	}
	out.Header.Set("Idempotency-Key", r.key)
	out.Header.Set("X-Forwarded-For", fmt.Sprintf("10.0.%d.%d", f.IntN(256), f.IntN(256)))
	body, _ := json.Marshal(r.body)
	f.trace = append(f.trace, fmt.Sprintf("%p %s %.200s key %q %.300s %v", v, r.method, r.path, r.key, body, r.form))
	a := v.Send(out)
	f.trace[len(f.trace)-1] += fmt.Sprint(": ", a.Status, " ", a.Code())
	if a.Status == http.StatusInternalServerError || a.Code() == holdfast.Halted.String() {
		f.t.Errorf("%s %s: %d %s", r.method, r.path, a.Status, a.Body)
	}
	if strings.HasPrefix(r.path, "/api/") {
		webtest.CheckResponse(f.t, r.method, r.path, a)
		if r.method != http.MethodGet {
			f.sent = append(f.sent, r)
		}
	}
	if a.Status < http.StatusBadRequest {
		f.done[r.pattern]++
	}
	f.learn(v, a)
	return a
}

// learn remembers the ids, secrets and form fields in an answer.
func (f *shopFuzzer) learn(v *fuzzedVisitor, a webtest.Response) {
	for _, told := range toldToVisitor.FindAllString(string(a.Body), -1) {
		switch told[:3] {
		case "hol":
			v.hold = told
		case "pi_":
			v.secret = told
		case "ord":
			if id := webtest.MustOrder(f.t, told); a.Status == http.StatusOK && !slices.Contains(v.event.orders, id) {
				v.order = told
				v.event.orders = append(v.event.orders, id)
				f.done["order"]++
			}
		}
	}
	for _, field := range formField.FindAllStringSubmatch(string(a.Body), -1) {
		if name, value := field[1], html.UnescapeString(field[2]); !slices.Contains(f.fields[name], value) {
			f.fields.Add(name, value)
		}
	}
}

// organize sends a command that an organizer's staff may send.
func (f *shopFuzzer) organize(e *fuzzedEvent) {
	kind := takeAny(f, &f.kinds, func() []command.Kind {
		return slices.DeleteFunc(command.Kinds(), func(k command.Kind) bool {
			return k.ForDirectory() || k.Roles()&(role.Owner|role.BoxOffice|role.Support) == 0
		})
	})
	c := commandtest.Of(kind, f.Uint64())
	*c.Head() = command.Header{}
	f.aim(e, reflect.ValueOf(c).Elem())
	switch c := c.(type) {
	case *command.CancelEvent:
		c.Confirm = true
		if !f.oneIn(3) {
			return // or few events would live long
		}
	case *command.Allocate:
		c.Allocation = pick(f, "public", "friends", c.Allocation)
	case *command.CorrectPerson:
		f.encryptBuyer(e, c)
	case *command.PostponeEvent:
		c.Starts = eventspec.LocalTime{UnixMs: e.spec.Details.Starts.UnixMs + f.Int64N(100)*time.Hour.Milliseconds()}
		c.Doors = eventspec.LocalTime{}
		c.Ends = eventspec.LocalTime{}
		c.RefundUntilMs = pick(f, 0, c.Starts.UnixMs)
	case *command.PutEvent:
		c.Spec.Name = e.spec.Name
		c.Spec.Organization = e.spec.Organization
	}
	f.submit(e, c)
	order := f.order(e)
	switch f.IntN(6) {
	case 0:
		f.submit(e, &command.SetSale{State: holdfast.SaleOpen})
		f.submit(e, &command.Block{Unblock: f.oneIn(2), Seats: []holdfast.SeatIndex{holdfast.SeatIndex(f.IntN(12))}})
	case 1:
		f.submit(e, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, ReturnSeats: f.oneIn(2)})
	case 2:
		if o, err := f.g.Client.GetOrder(f.t.Context(), e.ref, order); err == nil {
			from := []holdfast.SeatIndex{pick(f, o.Tickets...).Seat}
			f.submit(e, pick[command.Command](
				f,
				&command.ReseatOrder{
					Order: order,
					From:  from,
					To:    []holdfast.SeatIndex{holdfast.SeatIndex(f.IntN(30))},
				},
				&command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: from, ReturnSeats: f.oneIn(2)},
			))
		}
	}
}

// encryptBuyer replaces the random bytes of a correction. A shard has no key to check them, so the shop would rightly
// report them as damaged data.
func (f *shopFuzzer) encryptBuyer(e *fuzzedEvent, c *command.CorrectPerson) {
	record := person.Record{Event: e.ref.ID, Hold: c.Order.Hold()}
	if o, err := f.g.Client.GetOrder(f.t.Context(), e.ref, c.Order); err == nil {
		record = person.BuyerOf(&o)
	}
	var err error
	c.Ciphertext, err = f.vault.Encrypt(f.t.Context(), record.Event, record.Hold,
		person.Person{Email: email.MustParse(f.mail()), Name: "Ben"})
	f.survive("encrypt", err)
}

func (f *shopFuzzer) order(e *fuzzedEvent) holdfast.OrderID {
	if len(e.orders) == 0 {
		return holdfast.OrderID{1}
	}
	return pick(f, e.orders...)
}

// aim replaces most of the random ids in a command with those that exist.
func (f *shopFuzzer) aim(e *fuzzedEvent, v reflect.Value) {
	if v.Kind() != reflect.Struct && (v.IsZero() || f.oneIn(10)) {
		return
	}
	switch p := v.Addr().Interface().(type) {
	case *eventspec.Spec:
	case *holdfast.OrderID:
		*p = f.order(e)
	case *holdfast.HoldID:
		*p, _ = holdfast.ParseHoldID(pick(f, f.visitors...).hold)
	case *holdfast.SeatIndex:
		*p %= 30
	case *holdfast.EffectID:
		for effect, err := range f.g.Client.Effects(f.t.Context(), e.ref) {
			*p = effect.ID
			if err != nil || effect.Kind == holdfast.EffectRefund {
				break
			}
		}
	case *holdfast.Currency:
		*p = e.spec.Currency
	case *holdfast.SaleState:
		*p = pick(f, holdfast.SaleOpen, holdfast.SaleOpen, holdfast.SalePaused, *p)
	default:
		switch v.Kind() {
		case reflect.Struct:
			for field, value := range v.Fields() {
				if field.Name == "ExpectedVersion" || field.Name == "SpecVersion" {
					value.SetZero()
				}
				f.aim(e, value)
			}
		case reflect.Slice:
			for i := range v.Len() {
				f.aim(e, v.Index(i))
			}
		}
	}
}

func (f *shopFuzzer) submit(e *fuzzedEvent, c command.Command) {
	f.trace = append(f.trace, fmt.Sprintf("%s %T %.400s", e.ref.Name, c, fmt.Sprint(command.AuditValues(c))))
	_, err := conn.Of(f.g.Client).Submit(f.t.Context(), e.ref, c)
	f.survive(command.KindOfCommand(c).String(), err)
}

// survive counts a success, and fails the test if err is more than a refusal.
func (f *shopFuzzer) survive(what string, err error) {
	f.trace = append(f.trace, fmt.Sprintf("    %s: %v", what, err))
	switch {
	case err == nil:
		f.done[what]++
	case errors.Is(err, holdfast.Halted), errors.Is(err, holdfast.Internal), errors.Is(err, holdfast.Unknown),
		errors.Is(err, holdfast.Unavailable):
		f.t.Errorf("%s: %v", what, err)
	}
}

// edit applies the event's description with a few random changes.
func (f *shopFuzzer) edit(e *fuzzedEvent) {
	var spec eventspec.Spec
	deepCopy(reflect.ValueOf(&spec).Elem(), reflect.ValueOf(e.spec))
	for range 1 + f.IntN(2) {
		part := pick[any](f, &spec, &spec, &spec.Sections, &spec.Sections, &spec.Sections, &spec.Tiers, &spec.Prices,
			&spec.Allocations, &spec.HoldRules, &spec.PaymentRules)
		f.trace = append(f.trace, fmt.Sprintf("%s edit %T%s", e.ref.Name, part, f.mutate(reflect.ValueOf(part).Elem())))
	}
	spec.Name = e.spec.Name
	spec.Organization = e.spec.Organization
	applied, err := eventplan.Put(f.t.Context(), f.g.Client, spec, eventplan.Confirm())
	f.survive("edit", err)
	if err == nil {
		e.ref = applied.EventRef
		e.spec = spec
		f.submit(e, &command.SetSale{State: holdfast.SaleOpen})
		if spec.Queue.Enabled {
			f.submit(e, &command.OpenQueue{})
		}
	}
}

func deepCopy(to, from reflect.Value) {
	to.Set(from)
	switch {
	case to.Kind() == reflect.Struct:
		for i := range to.NumField() {
			if to.Field(i).CanSet() {
				deepCopy(to.Field(i), from.Field(i))
			}
		}
	case to.Kind() == reflect.Slice && to.Len() > 0:
		to.Set(reflect.MakeSlice(to.Type(), to.Len(), to.Len()))
		for i := range to.Len() {
			deepCopy(to.Index(i), from.Index(i))
		}
	}
}

// mutate changes one thing in v, and says which.
func (f *shopFuzzer) mutate(v reflect.Value) string {
	switch {
	case !v.CanSet():
		return ""
	case v.Kind() == reflect.Struct && v.NumField() > 0:
		i := f.IntN(v.NumField())
		return "." + v.Type().Field(i).Name + f.mutate(v.Field(i))
	case v.Kind() == reflect.Slice:
		return f.mutateList(v)
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.Kind() == reflect.String:
		v.SetString(v.String() + pick(f, "a", "b", "c"))
	case v.CanInt():
		v.SetInt(pick(f, v.Int()+1, v.Int()-1, v.Int()*2, f.number()))
	case v.CanUint():
		v.SetUint(pick(f, v.Uint()+1, v.Uint()-1, v.Uint()*2, uint64(f.number())))
	}
	return fmt.Sprint(" = ", v)
}

func (f *shopFuzzer) mutateList(v reflect.Value) string {
	item := reflect.New(v.Type().Elem()).Elem()
	n := v.Len()
	i := f.IntN(max(n, 1))
	action := f.IntN(6)
	switch {
	case n == 0 || action == 0:
		if n > 0 {
			deepCopy(item, v.Index(i))
		}
		if item.Kind() == reflect.Struct {
			f.mutate(item.Field(0)) // the first field is the name
		}
		v.Set(reflect.Append(v, item))
		return fmt.Sprintf(" gets %+v", item)
	case action == 1:
		v.Set(reflect.AppendSlice(v.Slice(0, i), v.Slice(i+1, n)))
		return fmt.Sprint(" loses ", i)
	case action == 2:
		reflect.Swapper(v.Interface())(0, i)
		return fmt.Sprint(" begins with ", i)
	}
	return fmt.Sprintf("[%d]%s", i, f.mutate(v.Index(i)))
}

// checkBuyers checks that the buyer of each order can be decrypted, which only few requests would find out.
func (f *shopFuzzer) checkBuyers() {
	for _, e := range f.events {
		for _, order := range e.orders {
			_, _, err := f.vault.Lookup(f.t.Context(), person.StoreOf(f.g.Client), e.ref, order.Hold())
			if errors.Is(err, holdfast.Internal) {
				f.t.Error(err)
			}
		}
	}
}

// checkShards checks the invariants of each shard, and that it could restart from a snapshot.
func (f *shopFuzzer) checkShards() {
	for shard := range holdfast.ShardID(2) {
		var snapshot bytes.Buffer
		f.g.Shards.Machine(shard+1, func(m *fsm.Machine) {
			for _, violation := range m.Check() {
				f.t.Errorf("shard %d: %v", shard+1, violation)
			}
			view := m.StateView()
			defer view.Release()
			if _, err := view.WriteTo(&snapshot); err != nil {
				f.t.Error(err)
			}
		})
		if _, err := fsm.Restore(fsm.Config{Shard: shard + 1}, &snapshot); err != nil {
			f.t.Errorf("the snapshot of shard %d: %v", shard+1, err)
		}
	}
}

package office_test

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

const hamlet = "/dashboard/events/hamlet"

// newHamlet creates a draft with the theatre's template, and returns the browser of its owner.
func newHamlet(t *testing.T) *browser {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	b.form("/dashboard/new").send("title", "Hamlet", "starts", "2041-03-14T19:30", "venue.name", "City Theatre",
		"venue.time_zone", "Europe/London").saved()
	return b
}

func (s *site) named(name string) view.Event {
	s.Helper()
	e, err := s.client.Event(s.Context(), client.Named(name))
	s.must(err)
	return e
}

// file returns an event's file without its ids, and checks that applying it would change nothing.
func (b *browser) file(name string) page {
	b.Helper()
	p := b.get("/dashboard/events/" + name + "/event.yaml").want(200)
	f, err := eventfile.Parse("download", []byte(p.text))
	b.must(err)
	plan, err := eventplan.Make(b.Context(), b.client, f.Spec)
	b.must(err)
	if plan.Changes() {
		b.Errorf("applying the downloaded file would change the event:\n%s", p.text)
	}
	p.text = regexp.MustCompile(`(?m)^ +id: .*$`).ReplaceAllString(p.text, "")
	p.text = strings.Join(strings.Fields(p.text), " ")
	return p
}

// nameSeller gives a draft what the receipts of a live sale need.
func (b *browser) nameSeller(event string) {
	b.form(event+"/edit/payment").send("checkout.tax.percent", "0", "seller.name", "Acme Ltd", "seller.address", "1 High Street").saved()
}

func TestAnEventFromNothingToPublished(t *testing.T) {
	b := newHamlet(t)
	f := b.form(hamlet+"/edit/details").attach("image", "photo.png", pngOf(3400, 1700)).send("description",
		"The *Danish* play.\r\n\r\nLong.", "performers", "Ann\r\n\r\nBob").saved()
	f = f.is(200, "Seating plan: capacity 456").send("add", "sections").send("sections[#1].name", "Gallery",
		"sections[#1].tier", "Balcony", "sections[#1].capacity", "40").saved()
	f = f.send("add", "price_types").send("tiers[stalls].prices.#2", "19,50", "tiers[balcony].name", "Upper circle").saved()
	f = f.send("checkout.fees.per_seat", "1", "checkout.tax.percent", "7,5", "checkout.tax.included", "yes",
		"seller.name", "Acme Ltd", "seller.address", "1 High Street").saved()
	f = f.send("add", "allocations").set("allocations[#1].name", "Press", "allocations[#1].standing:Gallery", "5")
	f.values["seat"] = []string{"0", "30", "31"} // the first one is a wheelchair space
	f = f.send().saved()
	f = f.send("add", "phases").send("add", "phases").send(
		"phases[#1].name", "General sale", "phases[#1].opens", "2041-01-20T10:00", "phases[#1].waiting_room", "yes",
		"phases[#1].join_before", "45", "phases[#2].name", "Presale", "phases[#2].opens", "2041-01-10T10:00",
		"phases[#2].audience", "codes", "phases[#2].allocations", "Press").saved()
	b.form(hamlet+"/edit/publish").is(200, `hase "Presale" needs an access code`, "Go to Codes",
		"Sun 20 Jan 2041, 09:15")
	f = f.send("access.count", "3", "access.own", "MEMBER-17", "access.phase", "Presale").is(200, "created: 4.")
	code := f.find(`readonly>([A-Z0-9-]+)`)
	f = f.send("access.revoke", "member17").is(200, "revoked: 1.")
	f = f.send("add", "checkout.promos").
		send("checkout.promos[#1].code", "EARLY", "checkout.promos[#1].percent", "10").
		saved()
	f = f.send("add", "questions").send("questions[#1].label", "Your diet?", "rules.hold_ttl", "7").saved()

	b.stranger().get("/e/hamlet").want(404)
	b.get(hamlet+"/preview").want(200, "This is a preview", "<em>Danish</em>", "Child", "Presale", hamlet+"/image?v=")
	f.lacks("needs an access code")
	f.send().is(200, "The event is published")
	b.stranger().await("/e/hamlet", "Hamlet")
	b.stranger().get("/e/hamlet/image").want(200, "\xff\xd8")
	b.file("hamlet").want(200, "width: 1600 height: 800", "performers: - Ann - Bob", `prices: Child: "19.50"`,
		"name: Gallery tier: Upper circle capacity: 40", `tax: percent: "7.5" included: true`, "account: acct_test",
		"name: Press seats: - section: Stalls rows: B seats: 7-8 - section: Gallery quantity: 5",
		"phases: - name: Presale opens: 2041-01-10 10:00 audience: codes allocations: - Press - name: General sale",
		"join_before: 45m0s", "hash: "+eventspec.PromoOf("early").String(), "name: your-diet", "hold_ttl: 7m0s")
	if got, err := b.client.CheckCode(t.Context(), client.Named("hamlet"), eventspec.AccessCodeOf(code)); err != nil ||
		got.Phase != 1 || got.UsesMax != 1 {
		t.Errorf("the code is %+v, %v", got, err)
	}

	b.form(hamlet+"/edit/allocations").send("seat", "31", "target", "").confirm()
	b.file("hamlet").want(200, `rows: B seats: 7-7`)

	// Without that phase, the event must not keep a waiting room that never opens.
	b.form(hamlet+"/edit/phases").send("phases[general-sale].remove", "on").confirm()
	b.file("hamlet").want(200, "queue: enabled: false challenge: work")
}

func TestMistakesAppearTogetherAndNothingIsLost(t *testing.T) {
	b := newHamlet(t)
	// The schema finds the first of these, the reader the second, and the spec's validation the others one by one.
	f := b.form(hamlet+"/edit/details").attach("image", "a.png", pngOf(40, 30)).send("doors", "soon",
		"starts", "2041-03-31T01:30", "title", strings.Repeat("x", 151), "contact.email", "nobody", "venue.address", "1 High St").
		wrong("doors", "soon", "starts", "01:30", "title", "151 characters", "contact.email", "not an email address")
	f.is(422, `src="data:image/jpeg`).
		send("doors", "", "starts", "2041-03-14T20:00", "title", "Hamlet", "contact.email", "").
		saved()
	b.file("hamlet").want(200, "address: 1 High St", "width: 40")
	b.get(hamlet+"/image").want(200, "\xff\xd8")

	b.form(hamlet+"/edit/details").
		attach("image", "a.png", []byte("no image")).
		send().
		wrong("image", "not a JPEG")
	b.form(hamlet+"/edit/prices").send("add", "tiers").send("tiers[stalls].price", "4.5", "tiers[#1].name", "Balcony",
		"tiers[#1].price", "5", "tiers[rear-stalls].price", "").
		is(422, "Stalls › Price</a>: \"4.5\"", "appears twice", "Rear stalls › Price</a>: fill this in", "these 3 things")
	b.form(hamlet+"/edit/payment").send("checkout.tax.percent", "101", "checkout.tax.included", "yes", "checkout.fees.per_seat", "x").
		wrong("checkout.tax.percent", "not a percentage", "checkout.fees.per_seat", `"x"`)
	b.form(hamlet+"/edit/prices").
		send("tiers[balcony].remove", "on").
		is(422, `Sections › Balcony › Price category: there is no tier`)
	b.form(hamlet+"/edit/phases").send("add", "phases").send("add", "phases").send("phases[#1].name", "A",
		"phases[#2].name", "B", "phases[#2].opens", "2041-01-02T10:00", "phases[#2].closes", "2041-01-01T10:00").
		wrong("phases[#1].opens", "Fill this in", "phases[#2].closes", "must close after")
	b.form("/dashboard/new").send("title", "Hamlet", "name", "gala").wrong("name", "Another event or show has")
	b.form("/dashboard/new").send("title", "Hamlet", "starts", "2041-03-15T19:30", "venue.time_zone", "UTC",
		"seating.template", "arena").saved().is(200, "/events/hamlet-2041-03-15/")
}

func TestTwoPeopleEditAtOnce(t *testing.T) {
	b := newHamlet(t)
	ann := b.form(hamlet + "/edit/prices")
	bob := b.form(hamlet + "/edit/prices")
	cat := b.form(hamlet + "/edit/prices")
	file := b.form(hamlet + "/edit/file")
	seats := b.form(hamlet+"/edit/allocations").send("add", "allocations")
	ann.send("add", "tiers").send("tiers[#1].name", "Box", "tiers[#1].price", "90", "tiers[stalls].price", "50",
		"tiers[balcony].name", "Circle").saved()
	b.form(hamlet+"/edit/payment").send("checkout.invoices", "yes").saved()
	bob.send("tiers[rear-stalls].price", "30").saved()
	const merged = `Stalls price: "50.00" - name: Rear stalls price: "30.00" - name: Circle price: "25.00" - name: Box`
	b.file("hamlet").want(200, merged, "invoices: true")

	cat = cat.send("tiers[stalls].price", "55").wrong("tiers[stalls].price", "changed this to “50.00”")
	b.file("hamlet").want(200, merged)
	cat.send().saved()
	b.file("hamlet").want(200, strings.Replace(merged, "50.00", "55.00", 1), "invoices: true")

	file.send().is(422, "colleague has changed the event").send().is(200, "What this changes", "Price categories › Box")
	b.form(hamlet+"/edit/plan").send("seating.rows", "5").confirm()
	seats.send("allocations[#1].name", "Press", "seat", "30").is(422, "select the seats again")
}

// The examples use many settings that no form shows.
func TestSettingsWithoutAFieldSurvive(t *testing.T) {
	b := newHamlet(t)
	image, err := eventexample.Files.ReadFile("lighthouse.jpg")
	b.must(err)
	more := strings.NewReplacer(`prices: {Child: "29.00"}`,
		`prices: {Child: "29.00"}, steps: [{name: Early, price: "50.00", prices: {Child: "20.00"}, seats: 9}]`,
		"opens: 2027-09-17 10:00", `opens: "2027-09-17T08:00:00Z"`, "audience: codes", "audience: [ann@example.org]",
		"currency: eur", "currency: eur\nnotify: true\nqueue: {identity: link, idle: 90s, session: 601s}")
	files := map[string][]byte{"the-keeper": []byte(more.Replace(string(eventexample.Theatre)))}
	if soak.Enabled() { // each of its pages takes a second
		files["harbour-arena-last-night"] = eventexample.Arena
	}
	for name, text := range files {
		b.form("/dashboard/new/file").
			attach("files", "lighthouse.jpg", image).
			attach("files", "e.yaml", text).
			send().
			saved()
		for _, step := range eventform.Steps {
			b.form("/dashboard/events/" + name + "/edit/" + step.Path).send().saved()
		}
		if version := b.named(name).Version; version != 1 {
			t.Errorf("saving unchanged forms has led to version %d of %s", version, name)
		}
	}
}

func TestWebsiteAndItsSnippet(t *testing.T) {
	b := newHamlet(t)
	f := b.form(hamlet + "/edit/website")
	f.lacks("embed.js")
	f.send("embed", "a.example; script-src").wrong("embed", "neither any nor a site").
		send("embed", "WWW.theatre.example\r\nhttp://old.example:81/tickets?a").saved().
		is(200, `/static/embed.js" data-event="hamlet"`, "<iframe src=", `/e/hamlet" title="Tickets"`)
	b.file("hamlet").want(200, "embed: - https://www.theatre.example - http://old.example:81 ")
	b.form(hamlet+"/edit/website").send("embed", "any").saved()
	for _, path := range []string{"", "/edit", "/preview", "/scanner"} {
		policy := b.get(hamlet + path).Header.Get("Content-Security-Policy")
		if !strings.Contains(policy, "frame-ancestors 'none'") {
			t.Errorf("%s can be framed: %s", path, policy)
		}
	}
}

func TestEarlyPrices(t *testing.T) {
	b := newHamlet(t)
	f := b.form(hamlet+"/edit/prices").send("add", "price_types").send("add", "price_steps").send("add", "price_steps")
	f = f.send("price_steps[#1].name", "Early", "price_steps[#1].tier", "balcony", "price_steps[#1].price", "x",
		"price_steps[#1].seats", "20", "price_steps[#1].prices.#2", "5", "tiers[balcony].name", "Circle",
		"price_steps[#2].name", "Early", "price_steps[#2].price", "30", "price_steps[#2].until", "2041-01-01T10:00").
		wrong("price_steps[#1].price", `"x"`, "price_steps[#2].tier", "Choose")
	f.send("price_steps[#1].price", "15", "price_steps[#2].tier", "stalls").saved()
	b.file("hamlet").want(200, `steps: - name: Early price: "30.00" until: 2041-01-01 10:00 - name: Rear stalls`,
		`name: Circle price: "25.00" steps: - name: Early price: "15.00" prices: Child: "5.00" seats: 20`)
	b.form(hamlet+"/edit/prices").send("price_steps[balcony:Early].seats", "").wrong("price_steps[balcony:Early].until",
		"")
	b.form(hamlet+"/edit/prices").send("price_steps[stalls:Early].remove", "on",
		"price_steps[balcony:Early].tier", "stalls").saved()
	b.file("hamlet").want(200, `seats: 20 - name: Rear stalls`).lacks("until")
}

func TestInvitedAddresses(t *testing.T) {
	b := newHamlet(t)
	invited := func(addresses ...string) {
		t.Helper()
		spec := b.named("hamlet").Spec
		for _, address := range addresses {
			if !slices.Contains(spec.Phases[0].Addresses, email.MustParse(address).AccessCode()) {
				t.Errorf("%s is not invited", address)
			}
		}
		if len(spec.Phases[0].Addresses) != len(addresses) || spec.Queue.Identity != eventspec.ByLink {
			t.Errorf("%d addresses, identity %v", len(spec.Phases[0].Addresses), spec.Queue.Identity)
		}
	}
	b.form(hamlet+"/edit/phases").send("add", "phases").
		send("phases[#1].name", "Friends", "phases[#1].opens", "2041-01-10T10:00", "phases[#1].audience", "invited").
		wrong("phases[#1].invite", "at least one").
		send("phases[#1].invite", "ann@example.org\r\nbob").wrong("phases[#1].invite", `"bob"`).
		send("phases[#1].invite", "ann@example.org, bob@example.org\r\nAnn@example.org").saved()
	invited("ann@example.org", "bob@example.org")
	first := b.form(hamlet+"/edit/phases").is(200, "2 addresses")
	second := b.form(hamlet + "/edit/phases")
	first.send("phases[friends].uninvite", "eve@example.org").wrong("phases[friends].uninvite", "not on the list").
		send("phases[friends].uninvite", "ann@example.org").saved()
	second.send("phases[friends].invite", "cat@example.org").saved()
	invited("bob@example.org", "cat@example.org")
}

func TestChangesForBuyersAreShownAndConfirmed(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(e *eventspec.Spec) { e.Details.Venue.Name = "Old Hall" })
	s.sell(0, 1)
	b := s.as(holdfast.RoleOwner)
	f := b.form(gala+"/edit/details").send("venue.name", "New Hall").is(200, "This affects ticket holders: 1 order.",
		"Every buyer gets an email", `<td>Venue<td class="note">Old Hall<td>New Hall`)
	// A confirmation holds only for what was shown.
	f = f.send("venue.name", "Other Hall", "confirm", f.token()).is(200, "<td>Other Hall")
	if s.current().Version != 1 {
		t.Fatal("the event has changed without a confirmation")
	}
	f.confirm()
	b.file("gala").want(200, "name: Other Hall")
	b.form(gala+"/edit/prices").send("currency", "usd").wrong("currency", "eur")
	b.form(gala+"/edit/plan").send("seating.template", "standing").is(422, "Conflicting seats: Stalls, row A, seat")
	b.post(gala+"/edit/delete").want(200, "notice bad")
}

func TestUploads(t *testing.T) {
	b := newHamlet(t)
	plan := func(name, text string) *form {
		return b.form(hamlet+"/edit/plan").attach("seating.plan", name, []byte(text)).send("seating.template", "own")
	}
	plan("a.csv", "section,row\n").wrong("seating.plan", `"seat" is missing`)
	const windows = "section,row,seat\nS\xFCd,A,1\n"
	plan("a.csv", windows).wrong("seating.plan", "Line 2 is not in UTF-8")
	b.form(hamlet+"/edit/plan").attach("seating.plan", "a.csv", []byte(windows)).
		send("seating.template", "own", "encoding", "windows-1252").is(200, "Süd")
	plan("a.yaml",
		"tiers: [a]\nsections: [{name: S, tier: a, at: [0, 0], rows: 1-60000 x 4000}]").wrong("seating.plan", "seats in total")
	plan("a.csv",
		"section;row;seat;tier\nPit;A;01;Balcony\nPit;A;02;Gold\n").is(200, "Gold: 1 at €45.00", "<td>Capacity").
		confirm()
	b.file("hamlet").want(200, `tiers: - name: Balcony price: "25.00" - name: Gold`, "01-02")

	secret := filepath.Join(t.TempDir(), "secret.md")
	b.must(os.WriteFile(secret, []byte("the server's secret"), 0o600))
	const event = "name: hamlet\ncurrency: eur\ntiers: [{name: a, price: 1}]\nsections: [{name: S, tier: a, capacity: 1}]\n"
	for _, name := range []string{secret, "editor.go", "../dashboard/editor.go"} {
		b.form(hamlet+"/edit/file").send("text", event+"description_file: "+name).is(422, "line 5: description_file").
			lacks("the server's secret", "package dashboard")
	}
	b.form(hamlet+"/edit/file").send("text", strings.Replace(event, "hamlet", "gala", 1)).is(422, "cannot change")
	b.form(hamlet+"/edit/file").attach("files", "e.yaml", []byte(event+"image: p.png\ndescription_file: d.md")).
		attach("files", "p.png", pngOf(8, 8)).attach("files", "d.md", []byte("From a file")).send().confirm()
	b.get(hamlet+"/preview").want(200, "From a file")
	b.get(hamlet + "/image").want(200)

	// The connection may close before the whole body is sent, so the client need not see the answer.
	r, err := b.http.Post(b.url+hamlet+"/edit/details", "multipart/form-data; boundary=x", bytes.NewReader(append(
		[]byte("--x\r\nContent-Disposition: form-data; name=image; filename=a\r\n\r\n"),
		make([]byte, 24<<20)...)))
	if err == nil {
		b.read(r, nil).want(http.StatusRequestEntityTooLarge, "more than 24 MB")
	}
	b.post(hamlet+"/edit/delete").want(200, "Winter Gala").lacks("hamlet")
}

func TestOnlyOwnersCreateEvents(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const file = "currency: eur\ntiers: [{name: a, price: 1}]\nsections: [{name: S, tier: a, capacity: 1}]\n"
	viewer := s.as(holdfast.RoleViewer)
	for _, path := range []string{"/dashboard/new", "/dashboard/new/file"} {
		s.stranger().get(path).want(401)
		s.stranger().post(path).want(401)
		for role := holdfast.RoleOwner + 1; role <= holdfast.RoleAuditor; role++ {
			b := s.as(role)
			b.get(path).want(403, "role")
			b.post(path, "title", "Mine", "text", file+"name: mine").want(403, "role")
		}
	}
	// This person only looks on at acme, but owns another organization.
	s.must(
		conn.Of(s.client).SubmitToDirectory(t.Context(), &command.PutUser{User: holdfast.User{Organization: "rival", Email: "viewer@example.org", Role: holdfast.RoleOwner}}))
	viewer.form("/dashboard/new/file").send("text", file+"name: mine\norganization: acme").is(422, "not an owner")
	viewer.form("/dashboard/new/file").send("text", file+"name: gala").is(422, "nother event or show has")
	viewer.form("/dashboard/new").send("title", "Mine").saved()
	if got := s.named("mine").Spec.Organization; got != "rival" || s.current().Version != 1 {
		t.Errorf("the event belongs to %s, and the gala has version %d", got, s.current().Version)
	}
}

func TestTheTemplateOfATour(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.form("/dashboard/new").send("title", "Hamlet", "starts", "2041-03-14T19:30", "venue.name", "City Theatre",
		"venue.time_zone", "Europe/London", "seating.template", "tour").saved()
	if last := b.named("hamlet-2041-03-28-1930"); !last.Spec.Queue.Enabled || len(last.Dates) != 3 {
		t.Errorf("the tour has the dates %v, and the queue %+v", last.Dates, last.Spec.Queue)
	}
}

package office_test

import (
	"bytes"
	"image"
	"image/png"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

const settings = "/dashboard/organization"

// rival returns the owner of a second organization, which has the event "fair".
func (s *site) rival() *browser {
	spec := s.current().Spec
	spec.Name = "fair"
	spec.Organization = "rival"
	spec.Details.Show = ""
	spec.Status = eventspec.StatusUnset
	s.cluster.LoadEvent(spec)
	return s.signIn(holdfast.User{Organization: "rival", Email: "eve@example.org", Role: holdfast.RoleOwner})
}

// saveProfile sends the form with a logo, unless that is nil, and with pairs of a name and a value.
func (b *browser) saveProfile(logo []byte, fields ...string) page {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	fields = append(fields, "csrf", b.csrf)
	for i := 0; i < len(fields); i += 2 {
		b.must(form.WriteField(fields[i], fields[i+1]))
	}
	if logo != nil {
		file, err := form.CreateFormFile("logo", "logo")
		b.must(err)
		_, _ = file.Write(logo)
	}
	b.must(form.Close())
	return b.read(b.http.Post(b.url+settings, form.FormDataContentType(), &body))
}

func TestOwnersGiveTheirShopItsLook(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	s.as(holdfast.RoleSupport).get(settings).want(403)
	var logo bytes.Buffer
	s.must(png.Encode(&logo, image.NewGray(image.Rect(0, 0, 1200, 600))))

	owner.saveProfile([]byte("a letter"), "colour", "sunny", "email", "nobody", "terms_url", "javascript:void(0)",
		"footer", "1 Market Street").want(422, "these 4 things", `value="sunny"`, "1 Market Street", `id="logo-about"`)
	kept := owner.saveProfile(logo.Bytes(), "colour", "sunny").want(422).find(`name="kept_logo" value="([^"]+)"`)
	owner.saveProfile(nil, "kept_logo", kept, "name", "City Theatre", "colour", "Yellow", "footer", "1 Market\r\nTown",
		"legal_notice_url", "acme.example/legal-notice", "privacy_url", "https://acme.example/privacy",
		"terms_url", "https://acme.example/terms", "order_note", "Come early.", "welcome", "Hello, town.").
		want(200, "Saved", `value="#ffff00"`)

	// A colleague's form is from before. Only what both have changed is a conflict.
	owner.saveProfile(nil, "signature", "The team").want(200, "Saved", `value="City Theatre"`)
	owner.saveProfile(nil, "name", "Town Hall").want(422, "just changed this to “City Theatre”", `value="Town Hall"`)

	visitor := s.stranger()
	legal := []string{
		`href="https://acme.example/legal-notice"`,
		"Privacy policy",
		"Terms",
		"City Theatre",
	}
	visitor.get("/").want(200, append(legal, "Hello, town.")...)
	visitor.get("/find").want(200, legal...)
	visitor.get("/nothing").want(404, legal...)
	visitor.get(s.secrets.OrderPath(s.event.ID, s.sell(1), 0)).want(200, append(legal, "Come early.")...)
	event := visitor.get("/e/gala").want(200, legal...)
	visitor.get(event.find(`href="(/static/brand[^"]+)"`)).want(200, "--brand:#ffff00")
	size, err := png.DecodeConfig(visitor.body(event.find(`src="(/static/logos/[^"]+)"`)))
	if err != nil ||
		size.Width != 360 {
		t.Errorf("the logo is %+v, %v", size, err)
	}
	owner.get(settings+"/email").want(200, "/static/logos/acme/", "The team", "https://acme.example/terms")

	eve := s.rival()
	eve.get(settings + "?organization=acme").want(403)
	eve.saveProfile([]byte(`<svg xmlns="http://www.w3.org/2000/svg"/>`), "name", "Rival Hall").want(200, "Saved")
	svg := visitor.get(visitor.get("/e/fair").want(200, "Rival Hall").lacks("City Theatre", "acme.example").
		find(`src="(/static/logos/[^"]+)"`))
	if !strings.HasSuffix(svg.Header.Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("an SVG logo is served with %v", svg.Header)
	}
	// The programme names both organizations, and has the look of neither. It learns of a new event within seconds.
	visitor.await("/", "/e/fair")
	visitor.get("/").want(200, "City Theatre", "Rival Hall").lacks("/static/logos/", "acme.example", "Hello, town.")
	owner.saveProfile(nil, "remove_logo", "on").want(200, "Saved")
	visitor.get("/static/logos/acme/old").want(404)
}

func (b *browser) body(path string) *bytes.Buffer {
	response, err := b.http.Get(b.url + path)
	b.must(err)
	defer response.Body.Close()
	var body bytes.Buffer
	_, err = body.ReadFrom(response.Body)
	b.must(err)
	return &body
}

func TestBuyersReadTheOrganizersTranslations(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(spec *eventspec.Spec) {
		spec.Details.Description = "One\n\n*night*."
		spec.Details.Starts.UnixMs = time.Now().
			AddDate(1, 0, 0).
			UnixMilli()
	})
	owner := s.as(holdfast.RoleOwner)
	eve := s.rival()
	visitor := s.stranger()
	const form = settings + "/translations?language=de&event=gala"
	eve.get(form).want(404).lacks("Winter Gala")
	owner.get(form).want(200, "Winter Gala", "Price category", "Stalls")
	typed := []string{"original.0", "Winter Gala", "text.0", "Winterball", "original.1", "One\r\n\r\n*night*.",
		"text.1", "Eine\r\n\r\n*Nacht*.", "original.2", "Stalls", "text.2"}
	owner.post(form, append(typed, strings.Repeat("Parkett", 40))...).want(422, `value="Winterball"`,
		`aria-invalid="true"`, "too long")
	owner.post(form, append(typed, "Parkett")...).want(200, "Saved", `value="Parkett"`)

	order := s.secrets.OrderPath(s.event.ID, s.sell(1), 0)
	visitor.get("/e/gala?lang=de").want(200, "Winterball", "<em>Nacht</em>").lacks("Winter Gala")
	visitor.get(order+"&lang=de").want(200, "Winterball", "Parkett").lacks("Stalls")
	owner.post(settings+"/translations?language=de", "original.0", "Stalls", "before.0", "Parkett", "text.0", "Saal").
		want(200)
	visitor.get("/e/gala/seats").want(200, "Saal").lacks("Stalls")
	visitor.get("/e/gala/calendar.ics").want(200, "Winterball")
	visitor.get("/").want(200, "Winterball", "Winter Gala") // the rival's event has the same title
	visitor.get("/e/fair").want(200).lacks("Winterball")
	visitor.get(order+"&lang=en").want(200, "Winter Gala", "Stalls").lacks("Saal")

	owner.post(settings+"/translations?language=de", "original.0", "Winter Gala", "before.0", "Winterball").
		want(200, "Saved")
	visitor.get("/e/gala?lang=de").want(200, "Winter Gala")
}

func TestAllDatesOfAShowAreTranslatedAndSwitchedOnTogether(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	operator := operation.New(operation.Config{DataClient: s.client}).AsOperator("acme")
	first, err := organizer.CreateEvent.Call(t.Context(), operator, organizer.EventFile{File: `name: tempest
title: The Tempest
venue: {name: Hall, time_zone: Europe/Berlin}
dates: [{starts: 2091-05-02 20:00}, {starts: 2091-05-03 20:00}]
currency: eur
tiers: [{name: all, price: "0.00"}]
sections: [{name: Floor, tier: all, capacity: 10}]
`})
	s.must(err)
	owner.post(settings+"/translations?language=de&event="+first.Name, "original.0", "The Tempest", "text.0", "Der Sturm").
		want(200, "Saved")
	events, err := s.client.Events(t.Context())
	s.must(err)
	s.must(conn.Of(s.client).Send(t.Context(), events[2].EventRef, &command.PublishEvent{}))
	s.stranger().get("/e/"+events[2].Name+"?lang=de").want(200, "Der Sturm").lacks("The Tempest")
}

func TestColleaguesAreInvitedByEmail(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const people = settings + "/people"
	owner := s.as(holdfast.RoleOwner)
	eve := s.rival()
	last := func(expression string) string {
		all := regexp.MustCompile(expression).FindAllStringSubmatch(s.emails.String(), -1)
		return all[len(all)-1][1]
	}
	invite := func(by *browser, mail string) (link string) {
		by.post(people, "action", "invite", "email", mail, "role", "support").
			want(200, "on its way").
			lacks("/invitations/")
		return last(`(/dashboard/invitations/\S+)`)
	}
	answer := func(b *browser, shown page, fields ...string) page {
		b.csrf = shown.want(200, "You are invited").find(`name="csrf" value="([^"]+)"`)
		return b.post("/dashboard/invitations", fields...)
	}
	owner.post(people, "action", "invite", "email", "owner@example.org", "role", "king", "days", "30").
		want(422, "these 2 things", "already belongs", `value="owner@example.org"`, `value="30" selected`)

	link := invite(owner, "Sam@example.org")
	sam := s.stranger()
	eve.get(people).want(200).lacks("sam@example.org")
	sam.get(link).want(200, "You are invited", `action="`+link+`"`)
	sam.post("/dashboard/invitations", "organization", "acme", "accept", "yes").want(401)
	sam.post(link, "accept", "yes").want(401, "You have joined", "Sign in")
	sam.get(gala).want(401)
	sam.get(s.link("sam@example.org", time.Hour)).want(200, "Winter Gala")
	sam.get(gala + "/orders").want(200)
	s.stranger().get(link).want(403, "answered")

	// A colleague of one organization declines the invitation of another.
	invite(eve, "sam@example.org")
	shown := sam.get("/dashboard/invitations")
	sam.post("/dashboard/invitations", "organization", "rival", "accept", "yes").want(403)
	answer(sam, shown, "organization", "other", "accept", "yes").want(200, "withdrawn")
	answer(sam, shown, "organization", "rival").want(200, "declined")
	sam.get("/dashboard/events/fair").want(404)

	link = invite(owner, "kim@example.org")
	owner.post(people, "action", "revoke", "email", "kim@example.org").want(200, "withdrawn").lacks("kim@")
	s.stranger().get(link).want(403, "withdrawn")

	owner.post(people, "action", "role", "email", "sam@example.org", "role", "viewer").want(200, "new role")
	sam.get(gala + "/orders").want(403)
	owner.post(people, "action", "remove", "email", "sam@example.org").want(200, "no longer has access")
	sam.get(gala).want(401)
	owner.post(people, "action", "remove", "email", "owner@example.org").want(422, "last owner")

	// After a day the link is too old, but the invitation is not.
	link = invite(owner, "lee@example.org")
	lateLink := invite(owner, "late@example.org")
	s.ahead.Store(int64(48 * time.Hour))
	lee := s.stranger()
	lee.get(link).want(403, "works for one day")
	state := lee.post("/dashboard/signin", "email", "lee@example.org").find(`name="state" value="([^"]+)"`)
	answer(lee, lee.post("/dashboard/signin/code", "state", state, "code", last(`Your code is (\S+)`)),
		"organization", "acme", "accept", "yes").want(200, "You have joined")
	s.ahead.Store(int64(8 * 24 * time.Hour))
	s.stranger().get(lateLink).want(403)
	s.stranger().post("/dashboard/signin", "email", "late@example.org").want(200)
	if n := strings.Count(s.emails.String(), "late@example.org: "); n != 1 {
		t.Errorf("%d emails went to an address whose invitation has expired", n)
	}
}

func TestOwnersManageWebhooksAndSendAgain(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const hooks = settings + "/webhooks"
	var requests atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer receiver.Close()
	owner := s.as(holdfast.RoleOwner)
	eve := s.rival()
	owner.post(hooks, "action", "save", "url", "ftp://shop", "topics", "paid", "topics", "sold").
		want(422, "these 2 things", `value="ftp://shop"`, `value="paid" checked`)
	created := owner.post(hooks, "action", "save", "url", receiver.URL).want(200, "whsec_")
	hook := hooks + "?webhook=" + created.find(`webhook=(wh_\w+)`)
	owner.get(hooks).want(200, receiver.URL).lacks("whsec_")

	order := s.sell(1)
	worker, err := webhook.New(webhook.Options{Client: s.client, Orders: ordersummary.NewOrderReader(s.client),
		Config: webhook.Config{AllowPrivate: true}, Vault: s.vault})
	s.must(err)
	defer worker.Close()
	for effect, err := range s.client.Effects(t.Context(), s.event) {
		s.must(err)
		if effect.Kind == holdfast.EffectNotify && worker.Handle(t.Context(), effect) == nil {
			t.Errorf("the receiver has taken the first message about %s", order)
		}
	}
	owner.get(hooks).want(200, "1 failed")
	shown := owner.get(hook).want(200, "order.paid", "Your server answered 502")
	owner.get(shown.find(`href="(/dashboard/events/[^"]+)"`)).want(200, "Großmann")
	delivery := shown.find(`name="delivery" value="(\w+)"`)
	eve.post(hook, "action", "resend", "delivery", delivery).want(404, "no such webhook")
	owner.post(hook, "action", "resend", "delivery", "msg_other").want(422, "no such delivery")
	eve.post(hook, "action", "delete").want(422).lacks(receiver.URL)
	owner.post(hook, "action", "resend", "delivery", delivery).want(200, "Your server answered 200",
		"2 tries", "Delivered")
	owner.post(hook, "action", "save", "url", receiver.URL+"/new", "topics", "refunded").want(200, "Saved",
		`value="refunded" checked`, "2 tries")
	owner.post(hook, "action", "delete").want(200, "There are no webhooks")
	if requests.Load() != 2 {
		t.Errorf("%d requests", requests.Load())
	}
}

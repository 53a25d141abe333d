package office_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

const (
	readOrders  = "owner box-office support auditor"
	readFigures = readOrders + " viewer"
	readGuests  = readOrders + " check-in"
	anyRole     = readFigures + " check-in"
)

// allowed lists the roles that may use each event route. Paths are relative to /events/{event}.
var allowed = map[string]string{
	"GET ":                     readFigures,
	"GET /stream":              readFigures,
	"GET /ballot":              readFigures,
	"GET /controls":            "owner box-office",
	"GET /block":               "owner box-office",
	"POST /block":              "owner box-office",
	"POST /pause":              "owner",
	"POST /open":               "owner",
	"POST /holds":              "owner",
	"POST /reports/statement":  "owner",
	"POST /resume":             "owner",
	"POST /queue/pause":        "owner",
	"POST /queue/resume":       "owner",
	"POST /queue/rate":         "owner",
	"POST /queue/message":      "owner",
	"POST /links":              "owner",
	"POST /links/revoke":       "owner",
	"GET /dates":               readFigures,
	"GET /door":                anyRole,
	"GET /scanner":             "owner box-office check-in",
	"GET /reports":             anyRole,
	"GET /reports/{file}":      readOrders, // the test substitutes tickets.csv for {file}
	"GET /reports/orders.json": readOrders,
	"GET /reports/sales.xlsx":  readFigures,
	"GET /reports/guests.csv":  readGuests,
	"GET /guests":              readGuests,

	"GET /sell":                       "owner box-office",
	"GET /sell/seating-plan.json":     "owner box-office",
	"POST /sell":                      "owner box-office",
	"POST /sell/complete":             "owner box-office",
	"GET /sell/payment-links":         "owner box-office",
	"POST /sell/payment-links/resend": "owner box-office",
	"POST /sell/payment-links/cancel": "owner box-office",
	"GET /sell/bank-transfers":        "owner box-office",
	"POST /sell/bank-transfers":       "owner box-office",
	"GET /sell/cash-report":           "owner box-office auditor",
	"GET /orders/{order}/tickets":     "owner box-office",
	"GET /orders/{order}/tickets.pdf": "owner box-office",
	"POST /orders/{order}/invoice":    "owner box-office",

	"GET /renewal":           readOrders,
	"POST /renewal":          readOrders,
	"POST /renewal/start":    "owner",
	"POST /renewal/deadline": "owner",
	"POST /renewal/answer":   "owner box-office support",
	"POST /sell/renewal":     "owner box-office",

	"GET /edit":          "owner",
	"GET /edit/{step}":   "owner",
	"POST /edit/{step}":  "owner",
	"GET /edit/file":     "owner",
	"POST /edit/file":    "owner",
	"GET /edit/copy":     "owner",
	"POST /edit/copy":    "owner",
	"GET /edit/publish":  "owner",
	"POST /edit/publish": "owner",
	"POST /edit/delete":  "owner",
	"GET /event.yaml":    "owner",
	"GET /preview":       readFigures,
	"GET /image":         readFigures,

	"GET /orders":                          readOrders,
	"POST /orders":                         readOrders,
	"GET /orders/{order}":                  readOrders,
	"POST /orders/{order}/buyer":           "owner box-office support",
	"POST /orders/{order}/voucher":         "owner box-office support",
	"POST /orders/{order}/notes":           "owner box-office support",
	"POST /orders/{order}/remove-note":     "owner box-office support",
	"GET /orders/{order}/reseat":           "owner box-office support",
	"POST /orders/{order}/reseat":          "owner box-office support",
	"GET /orders/{order}/change":           "owner box-office support",
	"POST /orders/{order}/change":          "owner box-office support",
	"GET /orders/{order}/games":            readOrders,
	"POST /orders/{order}/games":           "owner box-office support",
	"POST /orders/{order}/recall":          "owner box-office support",
	"POST /orders/{order}/refund":          "owner box-office support",
	"POST /orders/{order}/refund/preview":  "owner box-office support",
	"POST /orders/{order}/retry-refund":    "owner support",
	"POST /orders/{order}/pay-out":         "owner box-office support",
	"POST /orders/{order}/correct-payment": "owner box-office",
	"GET /orders/{order}/personal-data":    "owner",
	"POST /orders/{order}/erase":           "owner",
	"GET /import":                          "owner",
	"GET /turnstiles":                      "owner",
	"GET /orders/{order}/customer":         "owner box-office support auditor",
	"POST /orders/{order}/unsubscribe":     "owner box-office support",
	"GET /holds":                           "owner box-office support viewer auditor",
	"GET /reports/season":                  "owner box-office support viewer auditor",
	"GET /reports/statement":               "owner box-office support viewer auditor",
	"GET /ballot/entrants":                 "owner support",
	"POST /ballot/entrants":                "owner support",
	"POST /ballot/remind":                  "owner support",
	"GET /review":                          "owner support",
	"POST /review":                         "owner support",
	"GET /waitlist":                        "owner support",
	"POST /waitlist":                       "owner support",
	"GET /review/{group}":                  "owner support",
	"POST /review/{group}":                 "owner",
	"GET /write":                           readOrders,
	"GET /rehearsals":                      readFigures,
	"POST /rehearsals":                     "owner",
	"POST /rehearsals/stop":                "owner",
	"POST /write":                          "owner",
	"GET /date":                            readOrders,
	"POST /date/postpone":                  "owner",
	"POST /date/venue":                     "owner",
	"POST /date/cancel":                    "owner",
}

// startRehearsal starts a rehearsal of the gala, and waits until the frontend has copied the event. That happens in the
// background, and sends commands to the gala's shard.
func (s *site) startRehearsal(id string) {
	s.Helper()
	s.must(conn.Of(s.client).SubmitToDirectory(s.Context(), &command.StartRehearsal{
		Organization: "acme",
		Rehearsal:    id,
		Original:     "gala",
		Key:          make([]byte, organization.RehearsalKeyBytes),
		Plan:         organization.RehearsalPlan{Visitors: 100, Generators: 1, ArrivalSeconds: 1, SaleSeconds: 1},
	}))
	for range 1000 {
		running, err := conn.AskDirectory(s.Context(), s.client, query.Rehearsals, query.RehearsalsRequest{Running: true})
		s.must(err)
		if len(running) == 1 && len(running[0].Host.Copies) > 0 {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	s.Fatal("the frontend has not copied the event")
}

//holdfast:race
func TestEveryRoleTriesEveryRoute(t *testing.T) {
	t.Parallel()
	for _, pattern := range dashboard.Patterns() {
		if route := strings.Replace(pattern, "/events/{event}", "", 1); route != pattern && allowed[route] == "" {
			t.Errorf("%s has no row in the table", pattern)
		}
	}
	s := newSite(t)
	s.as(holdfast.RoleOwner).form(gala+"/edit/details").attach("image", "a.png", pngOf(4, 3)).send().confirm()
	values := strings.NewReplacer("{step}", "prices", "{file}", "tickets.csv", "{group}", "card-0123456789abcdef",
		"{order}", s.sell(0, 1).String())
	s.startRehearsal("rh_1")
	try := func(b *browser, route string) page {
		method, path, _ := strings.Cut(values.Replace(route), " ")
		if method == http.MethodPost {
			return b.post(gala+path, "rehearsal", "rh_1", "decision", "allowed")
		}
		return b.get(gala + path)
	}
	rival := s.signIn(holdfast.User{Organization: "rival", Email: "eve@example.org", Role: holdfast.RoleOwner})
	rival.get("/dashboard/").want(200).lacks("Winter Gala")
	forger := s.as(holdfast.RoleOwner)
	before := s.cluster.Commands(1)
	forger.csrf = rival.csrf
	for route := range allowed {
		try(s.stranger(), route).want(401, "Sign in").lacks("Winter Gala")
		try(rival, route).want(404).lacks("Winter Gala")
		if strings.HasPrefix(route, "POST") {
			try(forger, route).want(403, "nothing was changed")
		}
	}
	if s.cluster.Commands(1) != before {
		t.Error("a refused request has sent a command")
	}
	for role := holdfast.RoleOwner; role <= holdfast.RoleAuditor; role++ {
		b := s.as(role)
		b.get("/dashboard/").want(200, "Winter Gala")
		tried := 0
		for route, roles := range allowed {
			const routesPerUser = 20 // so that nobody reaches the rate limit of staff
			tried++
			if tried%routesPerUser == 0 {
				b = s.signIn(holdfast.User{Organization: "acme", Email: fmt.Sprintf("%s-%d@example.org", role, tried), Role: role})
			}
			p := try(b, route)
			if strings.Contains(roles, role.String()) {
				p.want(200)
			} else {
				p.want(403, "role")
			}
			if role == holdfast.RoleViewer {
				p.lacks("Großmann", "juergen")
			} else if role == holdfast.RoleCheckIn {
				p.lacks("juergen", "€")
			}
		}
	}
}

func TestSignInByEmail(t *testing.T) {
	s := newSite(t)
	anna := holdfast.User{Organization: "acme", Email: "anna@example.org", Role: holdfast.RoleOwner}
	s.must(conn.Of(s.client).SubmitToDirectory(t.Context(), &command.PutUser{User: anna}))
	b := s.stranger()
	b.post("/dashboard/signin", "email", "").want(400, "Email: ")
	b.post("/dashboard/signin", "email", "eve@example.org").want(200, "sent it a sign-in code")
	if s.emails.String() != "" {
		t.Error("an address without a role got a code")
	}
	state := b.post("/dashboard/signin", "email", "Anna@example.org").find(`name="state" value="([^"]+)"`)
	b.post("/dashboard/signin/code", "state", state, "code", "AAAAA-BBBBB").want(403, "code is invalid", state)
	// The sign-in form's hidden "state" field must not work as a sign-in link. That would bypass the emailed code.
	b.get("/dashboard/signin/" + state).want(403)
	b.get(gala).want(401)
	code := regexp.MustCompile(`\w{5}-\w{5}`).FindString(s.emails.String())
	b.csrf = b.post("/dashboard/signin/code", "state", state, "code", strings.ToLower(code)).want(200,
		"Tickets sold", anna.Email).find(`name="csrf" value="([^"]+)"`)
	b.post("/dashboard/signout").want(401)
}

func TestAccessEnds(t *testing.T) {
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	viewer := s.as(holdfast.RoleViewer)
	link := s.link("owner@example.org", time.Hour)
	stream := viewer.get(gala + "/stream")
	s.must(conn.Of(s.client).SubmitToDirectory(t.Context(), &command.PutUser{User: holdfast.User{Organization: "acme", Email: "viewer@example.org", Role: holdfast.NoRole}}))
	viewer.get(gala).want(401)
	s.ahead.Add(int64(2 * time.Hour))
	stream.streamUntil("event: denied")
	s.stranger().get(link).want(403, "has expired")
	s.stranger().get(s.link("nobody@example.org", 3*time.Hour)).want(403)
	owner.get(gala).want(200)
	s.ahead.Add(int64(11 * time.Hour))
	owner.get(gala).want(401)
}

//holdfast:race
func TestStreamShowsSalesAndAlerts(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	stream := s.as(holdfast.RoleViewer).get(gala + "/stream").streamUntil("€0.00").lacks("Emails refused")
	s.sell(0, 1, 2)
	stream.streamUntil("€75.00")
	for mail, err := range conn.Of(s.client).Effects(t.Context(), s.event.Shard) {
		s.must(err)
		s.must(s.client.ReportEffect(t.Context(), client.EffectReport{Event: s.event, Effect: mail.ID,
			Amount: mail.Amount, Result: holdfast.EffectFailed}))
	}
	stream.streamUntil("Emails refused: 1")
	support := s.as(holdfast.RoleSupport)
	support.get(support.get(gala).find(`href="([^"]+)">Show the order`)).want(200, "juergen@example.org")
}

func TestControls(t *testing.T) {
	s := newSite(t, func(e *eventspec.Spec) { e.Queue.Enabled = true })
	s.must(queue.Open(t.Context(), s.client, s.event))
	b := s.as(holdfast.RoleOwner)
	for _, step := range []struct{ path, field, value, says, state string }{
		{"/pause", "", "", "Resume the sale", `paused false 0 ""`},
		{"/resume", "", "", "Pause the sale", `open false 0 ""`},
		{"/queue/pause", "", "", "Resume the queue", `open true 0 ""`},
		{"/queue/resume", "", "", "Pause the queue", `open false 0 ""`},
		{"/queue/rate", "rate", "40", `value="40"`, `open false 40 ""`},
		{"/queue/rate", "rate", "-1", "Rate: give a whole number", `open false 40 ""`},
		{"/queue/message", "message", "Doors\r\nat 7", "shows your message", `open false 40 "Doors at 7"`},
		{"/queue/message", "message", strings.Repeat("ü", 200), "Message: 400 bytes", `open false 40 "Doors at 7"`},
		{"/queue/message", "message", "\x1b[2J", "control characters", `open false 40 "Doors at 7"`},
		{"/queue/message", "message", "", "removed", `open false 40 ""`},
	} {
		b.post(gala+step.path, step.field, step.value).want(200, step.says)
		q, err := s.client.Queue(t.Context(), s.event)
		got := fmt.Sprintf("%s %t %d %q", s.current().Sale, q.Paused, q.Rate, q.Message)
		if err != nil ||
			got != step.state {
			t.Errorf("after %+v: %s, %v", step, got, err)
		}
	}
}

func TestBlockingIsAllOrNothing(t *testing.T) {
	s := newSite(t)
	s.sell(2)
	b := s.as(holdfast.RoleBoxOffice)
	b.post(gala+"/block", "seats", "Stalls/B\nStalls/C/1").want(200, `"Stalls/C/1": there is no such seat`,
		">0 blocked")
	b.post(gala+"/block", "seats", "Stalls/A").want(200, "row A, seat 3 is held or sold", ">0 blocked")
	b.post(gala+"/block", "seats", "Stalls/B\r\n Stalls/A/1 \r\n").want(200, ">11 blocked")
	b.post(gala+"/block", "seats", "Stalls/B/4", "unblock", "yes").want(200, ">10 blocked")
}

func TestReadOnlyLinks(t *testing.T) {
	s := newSite(t)
	s.sell(0, 1)
	owner := s.as(holdfast.RoleOwner)
	guest := s.stranger()
	const address = ` revenue</span>\s*<input readonly value="http://[^/]+([^"]+)"`
	made := owner.post(gala+"/links", "name", "The Band")
	artist := made.find("without" + address)
	promoter := owner.post(gala+"/links", "name", "promoter", "revenue", "on").find("with" + address)
	guest.get(artist).want(200, "Winter Gala", `"sold">2<`).lacks("€", "Großmann", "<form", "<nav")
	guest.get(promoter).want(200, "€50.00")
	guest.get(artist[:len(artist)-4] + "AAAA").want(404)
	guest.get(strings.Replace(artist, "/shared/", "/signin/", 1)).want(403)
	guest.get(gala).want(401)

	stream := guest.get(artist + "/stream")
	owner.post(gala+"/links/revoke", "address", "owner@example.org").want(200, "no such link")
	owner.post(gala+"/links/revoke", "address", made.find(`name="address" value="([^"]+)"`)).want(200).lacks(artist)
	guest.get(artist).want(404).lacks("Winter Gala")
	guest.get(promoter).want(200)
	s.ahead.Add(int64(time.Minute))
	stream.streamUntil("event: denied").want(200, "Tickets sold").lacks("€")
}

func TestNamesAreOnlyInReports(t *testing.T) {
	s := newSite(t)
	s.sell(0, 1)
	b := s.as(holdfast.RoleOwner)
	file := b.get(gala+"/reports/tickets.csv").want(200, "Jürgen Großmann,juergen@example.org,",
		"-2,ticket,valid,Stalls,A,2,")
	if got := file.Header.Get("Content-Disposition"); got != "attachment; filename=gala-tickets.csv" {
		t.Error(got)
	}
	b.get(gala+"/guests").want(200, "Jürgen Großmann", "Stalls, row A, seat 1, 2")
	b.get(gala + "/reports/tickets.pdf").want(404)
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	b.get(gala+"/reports/tickets.xlsx").want(400, "temporary folder")

	metrics, err := s.server.Metrics().Gather()
	s.must(err)
	all := b.get(gala + "/stream").streamUntil("\n\n")
	all.text += s.log.String() + fmt.Sprint(metrics)
	// Sell a seat after the first message of the stream, so that the collected text includes a real change. The first
	// message may hold only the current state.
	var last holdfast.Revision
	for changes, err := range s.client.Watch(t.Context(), s.event, 1) {
		s.must(err)
		if last == 0 {
			s.sell(7)
			last = s.current().Revision
		}
		all.text += fmt.Sprintf("%+v", changes)
		if changes.Revision >= last {
			break
		}
	}
	all.want(200, "ready", "GET /dashboard/", "sold sold", "Seats:[7").lacks("mann", "juergen")
}

// The heat map colours seats by how early they were sold: here seat 3 first, then seat 1. Standing room is on the same
// drawing, with a sample of its places.
func TestHeatMap(t *testing.T) {
	for standing, parts := range map[uint32][]string{
		10:     {`"heat5" d="m50 100h0"`, `"heat7" d="m0 100h0"`, `"heat0" d="m25 100h0m`, ">Stalls</text>"},
		50_000: {"Stalls: 2 of 3 sold", "Field: 0 of 50,000 sold"},
	} {
		s := newSite(t, func(e *eventspec.Spec) {
			e.Sections[0].Rows = []eventspec.Row{{Label: "A", First: 1, Seats: 3,
				Points: []eventspec.Point{{X: 0, Y: 1000}, {X: 250, Y: 1000}, {X: 500, Y: 1000}}}}
			e.Sections = append(e.Sections, eventspec.Section{
				Name:     "Field",
				Tier:     eventspec.TierOf(0),
				Capacity: standing,
			})
		})
		s.sell(2)
		s.sell(0)
		if p := s.as(holdfast.RoleViewer).get(gala).want(200, parts...); len(p.text) > 20<<10 {
			t.Errorf("the page has %d bytes", len(p.text))
		}
	}
}

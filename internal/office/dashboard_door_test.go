package office_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestDoorStaffSeeWhoIsInAndOnlyNames(t *testing.T) {
	s := newSite(t)
	order, err := s.client.GetOrder(t.Context(), s.event, s.sell(0, 1))
	s.must(err)
	b := s.as(holdfast.RoleCheckIn)
	name := order.Code.String() + "-1"
	call := func(b *browser, path, body string) page {
		return b.read(b.http.Post(s.url+"/dashboard/api/events/gala"+path, "application/json", strings.NewReader(body)))
	}
	call(b, "/guests/search", `{"text": "grossmann jurgen"}`).want(200, "Jürgen Großmann", name).
		lacks("example.org", order.ID.String())
	call(b, "/guests/search", `{"text": "juergen@example.org"}`).want(200).lacks(name)
	call(b, "/guests/search", `{"text": " "}`).want(400, "text")
	call(b, "/guests/search", `{"text": "`+name+`"}`).want(200, name).lacks(order.Code.String() + "-2")

	for _, ref := range []string{order.ID.String(), order.Code.String()} {
		b.get("/dashboard/api/events/gala/orders/" + ref).want(http.StatusForbidden)
	}

	call(b, "/scans", `{"ticket": "`+name+`"}`).want(400, "door")
	call(b, "/scans", `{"ticket": "`+name+`", "door": "North"}`).want(200, "welcome", "Stalls, row A, seat 1")
	call(b, "/scans", `{"ticket": "`+name+`", "door": "South", "offline_at": "2099-01-01T00:00:00Z"}`).
		want(200, `"conflict":true`)
	b.get(gala+"/door").want(200, "<b>1</b> of 2 tickets", "Already checked in at North", "Open the scanner").lacks("Jürgen")
	next := b.get("/dashboard/api/events/gala/scans?limit=1").want(200, `"door":"South"`).find(`"next_cursor":"(\w+)"`)
	b.get("/dashboard/api/events/gala/scans?cursor="+next).want(200, `"door":"North"`).lacks(`"door":"South"`, "next")
	s.as(holdfast.RoleOwner).get(gala+"/orders/"+order.ID.String()).want(200, "In: South")

	viewer := s.as(holdfast.RoleViewer)
	viewer.get(gala + "/door").want(200).lacks("Open the scanner")
	viewer.get(gala + "/scanner").want(http.StatusForbidden)
}

func TestTheDoorListIsPlainJSONToABrowser(t *testing.T) {
	s := newSite(t)
	s.sell(0, 1)
	b := s.as(holdfast.RoleCheckIn)
	for accept, want := range map[string]string{"application/json": `{"`, "*/*": "\x1f\x8b"} {
		request, err := http.NewRequestWithContext(t.Context(), "GET", s.url+"/dashboard/api/events/gala/door-list", nil)
		s.must(err)
		request.Header.Set("Accept", accept)
		response, err := b.http.Do(request) // it decodes a Content-Encoding
		s.must(err)
		body, err := io.ReadAll(response.Body)
		s.must(errors.Join(err, response.Body.Close()))
		if !strings.HasPrefix(string(body), want) {
			t.Errorf("for %s the list is %.20q, want it to begin with %q", accept, body, want)
		}
	}
}

func TestASearchTriesTheSecondReadingOfAScan(t *testing.T) {
	s := newSite(t)
	order, err := s.client.GetOrder(t.Context(), s.event, s.sell(0, 1))
	s.must(err)
	b := s.as(holdfast.RoleOwner)
	b.post(gala+"/orders", "query", "nothing", "alternative", order.Code.String()).want(200, "Jürgen")
	b.post(gala+"/orders", "query", order.Code.String(), "alternative", "nothing").want(200, "Jürgen")
	b.post(gala+"/orders", "query", "nothing").want(200).lacks("Jürgen")
}

// The scanner takes 401 and 403 for the end of its session, and goes on offline after a 503.
func TestScanAtANodeThatIsBehindIsNotForbidden(t *testing.T) {
	s := newSite(t)
	order, err := s.client.GetOrder(t.Context(), s.event, s.sell(0))
	s.must(err)
	b := s.as(holdfast.RoleCheckIn)
	scan := func() page {
		body := strings.NewReader(`{"ticket": "` + order.Code.String() + `-1", "door": "North"}`)
		return b.read(b.http.Post(s.url+"/dashboard/api/events/gala/scans", "application/json", body))
	}
	// The long RetryAfter makes the frontend give up at once.
	s.cluster.FailNext(&holdfast.Error{Kind: holdfast.Unavailable, Message: "behind", RetryAfter: time.Hour}, 100)
	scan().want(http.StatusServiceUnavailable, `"unavailable"`)
	s.cluster.FailNext(nil, 0)
	scan().want(200, "welcome")
}

func TestOnlyTheScannerMayUseTheCamera(t *testing.T) {
	b := newSite(t).as(holdfast.RoleCheckIn)
	for path, want := range map[string]bool{"/scanner": true, "/door": false} {
		h := b.get(gala + path).want(200).Header
		if strings.Contains(h.Get("Permissions-Policy"), "camera=()") == want ||
			strings.Contains(h.Get("Content-Security-Policy"), "wasm-unsafe-eval") != want {
			t.Errorf("%s has the headers %v", path, h)
		}
	}
	b.get(gala+"/scanner").lacks("example.org", b.csrf)
}

// The barcode reader is zxing-wasm, which needed the fewest pixels of five readers, and reads two codes side by side. Its
// files are dist/iife/reader/index.js and dist/reader/zxing_reader.wasm of the npm package, unchanged. To update them,
// run "npm pack zxing-wasm@VERSION", compress both with "gzip -9n", and replace the version in their names, camera.js,
// worker.js, zxing-licences.txt and this test.
func TestBarcodeReaderIsPinned(t *testing.T) {
	b := newSite(t).stranger()
	for name, want := range map[string]string{
		"zxing-3.1.8.wasm": "8451d7fe72f3d8e9ced56c7b6805e8bab88a0c218bfcd25c47c0a999e8188f3d",
		"zxing-3.1.8.js":   "7eae17ea3809796ea13b63d175a404dcea1e2f737697e90656fb374b16583758",
	} {
		response, err := b.http.Get(b.url + "/dashboard/scanner/" + name)
		b.must(err)
		content, err := io.ReadAll(response.Body)
		b.must(errors.Join(err, response.Body.Close()))
		if got := fmt.Sprintf("%x", sha256.Sum256(content)); got != want {
			t.Errorf("%s has the SHA-256 %s", name, got)
		}
	}
}

func TestTheReportSaysWhoCameOnWhichDay(t *testing.T) {
	t.Parallel()
	at := func(day int) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: time.Date(2041, 7, day, 12, 0, 0, 0, time.UTC).UnixMilli()}
	}
	s := newSite(t, func(gala *eventspec.Spec) {
		gala.Details.Starts = at(5)
		gala.Details.Ends = at(7)
		gala.Days = []eventspec.Day{{Name: "Friday", Starts: at(5), Ends: at(6)}, {Name: "Saturday", Starts: at(6), Ends: at(7)}}
	})
	order, err := s.client.GetOrder(t.Context(), s.event, s.sell(0))
	s.must(err)
	s.cluster.SetWall(time.UnixMilli(at(6).UnixMs))
	b := s.as(holdfast.RoleOwner)
	scan := strings.NewReader(`{"ticket": "` + order.Code.String() + `-1", "door": "North"}`)
	b.read(b.http.Post(s.url+"/dashboard/api/events/gala/scans", "application/json", scan)).want(200, "welcome")
	b.get(gala+"/reports/tickets.csv").want(200, "Day: Friday,Day: Saturday", "not scanned,came")
}

func TestCheckInStaffGetNoSalesFiguresAndNoDrafts(t *testing.T) {
	owner := newTour(t)
	owner.sell(0, 1)
	owner.form("/dashboard/new").send("title", "Secret gig", "starts", "2041-07-05T14:00", "venue.name", "Beach",
		"venue.time_zone", "UTC", "seating.template", "festival").saved()
	steward := owner.as(holdfast.RoleCheckIn)
	const api = "/dashboard/api/events"
	for _, path := range []string{"/dashboard/", "/dashboard/events"} {
		owner.get(path).want(200, "2 sold", "Secret gig")
		steward.get(path).want(200, gala).lacks(" sold", "Secret gig", "list=drafts")
	}
	steward.get("/dashboard/events?list=drafts").want(200).lacks("Secret gig")
	steward.get(api).want(200, "gala").lacks("Secret gig")
	steward.get(api + "/secret-gig").want(404)
	for _, path := range []string{api + "/gala", api + "/gala/dates"} {
		owner.get(path).want(200, `"sold":2`, `"orders":1`)
		steward.get(path).want(200).lacks(`"sold":2`, `"orders":1`)
	}
	for _, path := range []string{gala + "/dates", api + "/gala/seat-changes"} {
		steward.get(path).want(403)
	}
}

func TestAUserWhoNoLongerChecksInLeavesTheDoorStaff(t *testing.T) {
	for action, told := range map[string]string{"remove": "no longer has access", "role": "has the new role"} {
		t.Run(action, func(t *testing.T) {
			b := newTour(t)
			b.sell(0, 1)
			steward := b.as(holdfast.RoleCheckIn)
			const named = "leeds@example.org"
			b.signIn(holdfast.User{Organization: b.current().Spec.Organization, Email: named, Role: holdfast.RoleCheckIn})
			b.form(settingsOfSecondDate).send("dates["+secondDate+"].door_staff", named).confirm()
			steward.get(atBarn + "/guests").want(403)
			steward.get(gala + "/reports/guests.csv?dates=all").want(403)
			steward.get("/dashboard/events").want(200).lacks(atBarn)

			b.post("/dashboard/organization/people", "action", action, "email", named, "role", "viewer").
				want(200, told, "have left the door staff of", "all check-in staff can scan there")
			steward.get(atBarn + "/guests").want(200)
			steward.get(gala + "/reports/guests.csv?dates=all").want(200)
			b.get(gala + "/event.yaml").want(200).lacks("door_staff")
		})
	}
}

func TestASoldSectionIsRenamedAndKeepsItsTickets(t *testing.T) {
	b := newTour(t)
	order := b.sell(0, 1)
	mine := b.form(gala + "/edit/seating")
	b.form(gala+"/edit/seating").send("sections[Stalls].name", "Pit").is(200, "This affects ticket holders").confirm()
	b.get(gala+"/orders/"+order.String()).want(200, "Pit, row A, seat 1")
	mine.send("sections[Stalls].name", "Parquet").is(422, "a colleague has just changed this to “Pit”")
	b.get(gala+"/event.yaml").want(200, "id: Stalls")
}

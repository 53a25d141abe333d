package office_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/planeditor"
)

// These limits were once the dashboard's own. The tests try them on the HTTP API.

func (b *browser) api(method, path string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(b.Context(), method, b.url+"/dashboard/api"+path, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	return b.http.Do(request)
}

func TestTheAPILimitsReadOnlyLinks(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	put := func(n int) page {
		path := fmt.Sprintf("/users/promoter.%d@seats.%d.invalid", n, uint32(s.event.ID))
		return b.read(b.api(http.MethodPut, path, strings.NewReader(`{"role": "viewer"}`)))
	}
	for n := range 20 {
		put(n).want(200)
	}
	put(20).want(400, "at most 20")
	put(0).want(200)
	b.post(gala+"/links", "name", "artist").want(200, "at most 20")
}

func TestTheAPILimitsLargeRequestsAtOnce(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	statuses := make(chan int, 5)
	var senders []*io.PipeWriter
	for range 5 {
		body, sender := io.Pipe() // of unknown length, and it does not arrive
		senders = append(senders, sender)
		go func() {
			response, err := b.api(http.MethodPost, "/event-plans", body)
			if err != nil {
				statuses <- 0
				return
			}
			response.Body.Close()
			statuses <- response.StatusCode
		}()
		// The server reads this much of a refused request before it answers.
		go sender.Write(bytes.Repeat([]byte(" "), 1<<20))
	}
	select {
	case status := <-statuses:
		if status != http.StatusServiceUnavailable && status != 0 { // it may close the connection first
			t.Errorf("the fifth large request gets status %d", status)
		}
	case <-time.After(5 * time.Second):
		t.Error("five large requests of one organization are read at once")
	}
	b.read(b.api(http.MethodPost, "/event-plans", strings.NewReader(`{"file": "["}`))).want(400) // a small one goes on
	for _, sender := range senders {
		sender.Close()
	}
}

func TestAFormHasRoomForTheLongestEmail(t *testing.T) {
	b := newSite(t).as(holdfast.RoleOwner)
	form := url.Values{
		"csrf":    {b.csrf},
		"subject": {strings.Repeat("𠮷", holdfast.MessageSubjectMax)},
		"text":    {strings.Repeat("𠮷", holdfast.MessageTextMax)},
		"padding": {""},
	}
	padding := strings.Repeat("a", 64<<10-len(form.Encode()))
	form.Set("padding", padding)
	b.read(b.http.PostForm(b.url+gala+"/write", form)).want(200, "There are no recipients")
	form.Set("padding", padding+"a")
	b.read(b.http.PostForm(b.url+gala+"/write", form)).want(413, "more than 64 KB")
}

func TestAFormBlocksALimitedNumberOfSeats(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) {
		spec.Sections[0].Rows = []eventspec.Row{{Label: "A", First: 1, Seats: 1}}
		// With such long names, fewer seats fit into one request.
		stand := eventspec.Section{Name: strings.Repeat("s", holdfast.LabelMax), Tier: eventspec.TierOf(0)}
		for row := range 100 {
			label := fmt.Sprintf("%0*d", holdfast.LabelMax, row)
			stand.Rows = append(stand.Rows, eventspec.Row{Label: label, First: 1, Seats: 100})
		}
		spec.Sections = append(spec.Sections, stand)
	})
	p := s.as(holdfast.RoleOwner).openPlan(gala + "/edit/seats")
	p.EachSeat(func(_ eventspec.SeatName, marks *planeditor.Marks) { *marks = blockNow })
	p.isRefused("at most 10,000 seats")
	p.mark(0, blockNow, 0).save().want(200, "Blocked: 10,000 seats")
	if got := s.current().Total; got != (holdfast.Counts{Available: 1, Blocked: 10_000}) {
		t.Errorf("got %+v, want all but one seat blocked", got)
	}
}

func TestAFormCreatesALimitedNumberOfCodes(t *testing.T) {
	f := newSite(t).as(holdfast.RoleOwner).form(gala + "/edit/codes")
	f.send("access.count", "20001").wrong("access.count", "1 to 20,000")
	_, listed, _ := strings.Cut(f.send("access.count", "20000").is(200, "created: 20,000.").text, "readonly>")
	listed, _, _ = strings.Cut(listed, "<")
	if got := len(strings.Fields(listed)); got != 20_000 {
		t.Errorf("the page lists %d of 20,000 codes", got)
	}
}

func TestAnEventFileComesWithUpToElevenOthers(t *testing.T) {
	s := newSite(t)
	f := s.as(holdfast.RoleOwner).form("/dashboard/new/file").
		attach("files", "e.yaml", []byte("name: ball\ncurrency: eur\ntiers: [{name: all, price: 5}]\n"+
			"image: p.png\ndescription_file: d.md\nvenue: {plan: plan.yaml}")).
		attach("files", "p.png", pngOf(8, 8)).
		attach("files", "d.md", []byte("From a file")).
		attach("files", "plan.yaml", []byte("tiers: [all]\nsections: [{name: Floor, tier: all, capacity: 7}]"))
	f.send().saved()
	if got := s.named("ball").Total.Capacity(); got != 7 {
		t.Errorf("the event has %d seats, want the 7 of its plan", got)
	}
	for i := range 9 {
		f.attach("files", fmt.Sprintf("more-%d.md", i), []byte("More"))
	}
	f.send().is(422, "at most 12 files")
}

func TestTheSlugOfACopyHasItsDayHoweverLongTheTitleIs(t *testing.T) {
	s := newSite(t, startsAt("2041-03-01 19:30"))
	b := s.as(holdfast.RoleOwner)
	longest := strings.Repeat("a", 29)
	for day, title := range map[string]string{"2041-07-01": longest, "2041-07-02": longest + "b"} {
		b.post(gala+"/edit/copy", "title", title, "starts", day+"T20:00").want(200, "This is the copy")
		if got := s.named(longest + "-" + day).Spec.Title; got != title {
			t.Errorf("the title is %s, want %s", got, title)
		}
	}
}

func TestOrdersBeyondAFullPageAreOnTheNext(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) { spec.Sections[0].Rows[0].Seats = 101 })
	b := s.as(holdfast.RoleSupport)
	var orders []string
	for seat := range holdfast.SeatIndex(100) {
		orders = append(orders, s.sell(seat).String())
	}
	b.get(gala+"/orders").want(200, orders...).lacks(`name="cursor"`)
	last := s.sell(100).String()
	cursor := b.get(gala+"/orders").want(200, append(orders[1:], last)...).lacks(orders[0]).find(`name="cursor" value="([^"]+)">Next page`)
	b.post(gala+"/orders", "cursor", cursor).want(200, orders[0]).lacks(orders[1], last)
}

// A date without an end is listed for 24 hours, but on the next day it takes no room from tonight's.
func TestYesterdaysDatesLeaveTheFirstPageToTodays(t *testing.T) {
	s := newSite(t)
	var today []string
	for i := range 13 {
		today = append(today, fmt.Sprintf("Tour %02d", i))
		s.addEvent(fmt.Sprint("yesterday-", i), "Old tour", s.berlin(1, 9+i))
		s.addEvent(fmt.Sprint("today-", i), today[i], s.berlin(2, 9+i))
	}
	s.setClocks(s.berlin(2, 8))
	p := s.as(holdfast.RoleBoxOffice).get("/dashboard/").want(200, today[:12:12]...).lacks(today[12])
	p.part(`(?s)^(.*?)<h2>Last night`).lacks("Old tour")
}

// The error quotes the input. The end of many errors says what has happened to the order.
func TestALongNoticeKeepsItsBeginningAndItsEnd(t *testing.T) {
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	refund := gala + "/orders/" + s.sell(0).String() + "/refund"
	notice := func(ticket string) string { return b.post(refund, "ticket", ticket).find(`>([^>]*and no ticket[^<]*)`) }
	beginning, end, _ := strings.Cut(notice("~"), "~")
	longest := strings.Repeat("~", 400-len(beginning+end))
	for _, ticket := range []string{longest, longest + "~", strings.Repeat("緑", 2000), "~" + strings.Repeat("緑", 2000)} {
		got := notice(ticket)
		hasBothEnds := strings.HasPrefix(got, beginning) && strings.HasSuffix(got, end)
		if !hasBothEnds || strings.Contains(got, "…") == (ticket == longest) || strings.Contains(got, "\ufffd") {
			t.Errorf("an input of %d bytes gives %q", len(ticket), got)
		}
	}
}

package frontend

import (
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"io"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

func wantShared(t *testing.T, a answer) {
	t.Helper()
	if h := a.want(200).header; h.Get("Cache-Control") != httpcache.ForOneSecond || h.Get("Set-Cookie") != "" ||
		strings.Contains(h.Get("Content-Security-Policy"), "nonce") {
		t.Errorf("a CDN may not store this: %v", h)
	}
}

// Visitors can compute their status from the cacheable queue summary. The result must match what a visitor gets by
// polling their own queue entry, and all frontends must serve the same summary.
func TestVisitorsComputeTheirEntryFromTheDocument(t *testing.T) {
	const path = "/api/v1/events/evening/queue"
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	other := g.serve()
	joined := map[*browser]queuehttp.EntryResponse{}
	for i := range 12 {
		if i == 8 {
			g.draw()
		}
		b := newBrowser(t)
		joined[b] = b.join(s)
	}
	g.cluster.AdvanceQueue(g.event, 4)
	var d queue.StatusDocument
	until(t, "both frontends know of the call", func() bool {
		a := newBrowser(t).api(s, "GET", path, nil)
		wantShared(t, a)
		a.into(&d)
		return d.CalledUpTo == 4 && bytes.Equal(a.body, newBrowser(t).api(other, "GET", path, nil).body)
	})
	for b, entry := range joined {
		key, _ := hex.DecodeString(entry.Key)
		position, _ := d.Position(holdfast.QueueNumber(entry.Number), holdfast.QueueKey(key), holdfast.Trait{})
		o := d.Outlook(position)
		told := b.poll(s)
		if uint32(position) != *told.Position || o.Ahead != told.Ahead || o.TurnHasCome != (told.State == "admitted") {
			t.Errorf("computed position %d and %+v, but the frontend says %+v", position, o, told)
		}
	}
}

func TestLeavingWritesToTheLogOnlyAfterTheCall(t *testing.T) {
	const path = "/api/v1/events/evening/queue"
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	first := newBrowser(t)
	second := newBrowser(t)
	g.draw()
	first.join(s)
	second.join(s)
	g.cluster.AdvanceQueue(g.event, 1)
	until(t, "the first is admitted", func() bool { return first.poll(s).State == "admitted" })
	before := g.queue(client.AllowStale()).LogPosition.Index
	second.api(s, "DELETE", path+"/entry", nil).want(204)
	second.api(s, "GET", path+"/entry", nil).want(401)
	if after := g.queue(client.AllowStale()).LogPosition.Index; after != before {
		t.Errorf("the log grew from %d to %d", before, after)
	}
	first.api(s, "DELETE", path+"/entry", nil).want(204)
	if q := g.queue(client.AllowStale()); q.Sessions != 0 || q.LogPosition.Index == before {
		t.Errorf("the session has not ended: %+v", q)
	}
}

func TestPagesAreSharedInARushAndHaveNothingPersonal(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	now := time.Now()
	s := g.serve(func(c *Config) { c.Now = func() time.Time { return now } })
	for range httpcache.SpikeRequestsPerSecond {
		if h := newBrowser(t).get(s, "/e/evening").header; h.Get("Cache-Control") != "no-store" {
			t.Fatalf("without a rush: %v", h)
		}
	}
	b := newBrowser(t)
	a := b.get(s, "/e/evening?campaign=private")
	wantShared(t, a)
	if bytes.Contains(a.body, []byte("private")) ||
		!strings.Contains(a.header.Get("Vary"), "Cookie") {
		t.Errorf("%v\n%s", a.header, a.body)
	}
	// The cached event page has no personal CSRF token, so submitting its form does not join the queue. The browser is
	// redirected to the queue page, and joins by submitting the form there.
	b.form(s, "/e/evening", "/e/evening/queue", url.Values{})
	b.api(s, "GET", "/api/v1/events/evening/queue/entry", nil).want(401)
	b.form(s, "/e/evening/queue", "/e/evening/queue", url.Values{})
	b.api(s, "GET", "/api/v1/events/evening/queue/entry", nil).want(200)
	b.do("POST", s.base+"/e/evening/queue/leave", url.Values{"csrf": {page.SharedCSRF}}).want(403)
	if h := b.get(s, "/e/evening").header; h.Get("Cache-Control") != "no-store" {
		t.Errorf("the page of a visitor in the queue: %v", h)
	}
	a = b.get(s, "/e/evening/queue/shared?lang=de")
	wantShared(t, a)
	a.wantText(`<html lang="de">`).wantNoText("data-entry-key")
}

// The event page is cacheable only while traffic is high. Once a CDN caches it, the frontend no longer sees the page
// requests, only the requests to join the queue. Those joins must count as traffic, so that the page stays cacheable.
func TestPageStaysSharedWhileVisitorsKeepJoining(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	began := time.Now()
	var seconds atomic.Int64
	s := g.serve(func(c *Config) {
		c.Now = func() time.Time { return began.Add(time.Duration(seconds.Load()) * time.Second) }
	})
	open := func() answer { return newBrowser(t).get(s, "/e/evening") }
	for range httpcache.SpikeRequestsPerSecond + 1 {
		open()
	}
	seconds.Store(50)
	for range httpcache.SpikeRequestsPerSecond + 1 {
		newBrowser(t).join(s)
	}
	seconds.Store(100)
	wantShared(t, open())
	seconds.Store(120)
	if h := open().header; h.Get("Cache-Control") != "no-store" {
		t.Errorf("a minute after the last join: %v", h)
	}
}

func TestSeatMapOfAStadiumIsCompressed(t *testing.T) {
	spec := hallSpec("evening")
	spec.Sections = nil
	spec.Allocations = nil
	for i := range 90 {
		section := eventspec.Section{Name: strconv.Itoa(100 + i), Tier: eventspec.TierOf(0)}
		for row := range 40 {
			section.Rows = append(section.Rows, eventspec.Row{Label: strconv.Itoa(row + 1), First: 1, Seats: 25})
		}
		spec.Sections = append(spec.Sections, section)
	}
	s := newTestCluster(t, spec).serve()
	for _, document := range []string{"map", "seats"} {
		get := func(encoding string) *httptest.ResponseRecorder {
			w := httptest.NewRecorder()
			r := httptest.NewRequest("GET", "/api/v1/events/evening/"+document, nil)
			r.Header.Set("Accept-Encoding", encoding)
			s.http.Handler.ServeHTTP(w, r)
			return w
		}
		until(t, "the seats are known", func() bool { return get("").Code == 200 })
		plain := get("").Body
		packed := get("br, gzip").Body
		t.Logf("%s of 90,000 seats: %d bytes, compressed %d", document, plain.Len(), packed.Len())
		// The positions of the rows compress less well than the rest.
		if packed.Len() > min(plain.Len()/map[string]int{"map": 4, "seats": 10}[document], 130<<10) {
			t.Fatal("it is hardly compressed")
		}
		r, err := gzip.NewReader(packed)
		must(t, err)
		if unpacked, err := io.ReadAll(r); err != nil || !bytes.Equal(unpacked, plain.Bytes()) {
			t.Errorf("the two encodings differ: %v", err)
		}
	}
}

func TestQueuesShareThePollBudget(t *testing.T) {
	soak.Parallel(t)
	g := newTestCluster(t, queuedSpec("evening"))
	other := g.load(queuedSpec("matinee"))
	for event, visitors := range map[holdfast.EventRef]int{g.event: 1000, other: 3000} {
		if _, err := conn.Of(g.client).Submit(t.Context(), event, &command.JoinBatch{Count: uint16(visitors)}); err != nil {
			t.Fatal(err)
		}
	}
	s := g.serve(func(c *Config) { c.Limits.PollsPerSecond = 800 })
	// The two queues split the budget of 800 polls a second into 200 and 600. Each spends half of its share on visitors
	// far from the front: 100 polls for 1,000 visitors, and 300 for 3,000. So in both queues, a visitor polls every 10
	// s.
	until(t, "both queues have the same interval", func() bool {
		var evening, matinee queue.StatusDocument
		newBrowser(t).api(s, "GET", "/api/v1/events/evening/queue", nil).want(200).into(&evening)
		newBrowser(t).api(s, "GET", "/api/v1/events/matinee/queue", nil).want(200).into(&matinee)
		return evening.PollMaxMs == 10_000 && matinee.PollMaxMs == 10_000
	})
}

// In a rush the event's page and the seat map are rendered once for many visitors. Each still gets their own CSRF token
// and nonce, and nothing of another visitor.
func TestPagesOfARushStayPersonal(t *testing.T) {
	s := newTestCluster(t, hallSpec("evening")).serve()
	holder := newBrowser(t)
	hold := holder.hold(s, bestSeats(2))
	for _, path := range []string{"/e/evening/seats", "/e/evening"} {
		tokens := map[string]bool{}
		for range 3 * httpcache.SpikeRequestsPerSecond {
			holder.get(s, path).want(200).wantText("/e/evening/checkout")
			a := newBrowser(t).get(s, path).want(200)
			a.wantNoText(hold.ID, server.CSRFPlaceholder, server.NoncePlaceholder)
			tokens[a.find(`name="csrf" content="([^"]+)"`)] = true
			if nonce := a.find(`nonce="([^"]+)"`); !strings.Contains(a.header.Get("Content-Security-Policy"), nonce) {
				t.Fatalf("%s: the policy does not allow the page's script", path)
			}
		}
		if len(tokens) != 3*httpcache.SpikeRequestsPerSecond {
			t.Errorf("%s: visitors share CSRF tokens", path)
		}
		newBrowser(t).get(s, path, "Accept-Language", "de").wantText(`<html lang="de"`)
	}
	newBrowser(t).form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"1"}}).
		wantRedirect("/e/evening/checkout")
}

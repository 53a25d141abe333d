package frontend

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// listed returns the names of the events that a page links to, in their order.
func listed(a answer) (names []string) {
	for _, m := range regexp.MustCompile(`<(?:h2|li)><a href="/e/([^"]+)"`).FindAllSubmatch(a.want(http.StatusOK).body, -1) {
		names = append(names, string(m[1]))
	}
	return names
}

func TestProgramme(t *testing.T) {
	g := newEmptyCluster(t, testcluster.Config{})
	year := time.Now().Year() + 2
	add := func(name, organization string, starts time.Time, change func(*eventspec.Spec)) {
		spec := hallSpec(name)
		spec.Title = name
		spec.Organization = organization
		spec.TimeZone.Name = "Europe/Berlin"
		spec.Details.Starts = eventspec.LocalTime{UnixMs: starts.UnixMilli()}
		if change != nil {
			change(&spec)
		}
		g.load(spec)
	}
	var may []string
	for day := 30; day > 0; day-- {
		name := fmt.Sprint("may-", day)
		may = append([]string{name}, may...)
		add(name, "arena", time.Date(year, 5, day, 18, 0, 0, 0, time.UTC), nil)
	}
	for day := 1; day <= 5; day++ {
		add(fmt.Sprint("flute-", day), "opera", time.Date(year, 7, day, 18, 0, 0, 0, time.UTC), func(s *eventspec.Spec) {
			s.Details.Show = "flute"
			s.Details.Performers = []string{"Ada Müller"}
		})
	}
	add("after-midnight", "arena", time.Date(year, 5, 31, 22, 30, 0, 0, time.UTC), nil) // 1 June at the venue
	add("tonight", "opera", time.Now().Add(2*time.Hour), nil)
	add("undated", "arena", time.UnixMilli(0), nil)
	draft := hallSpec("unannounced")
	draft.Organization = "newcomer"
	draft.Status = eventspec.StatusDraft
	_, err := eventplan.Put(t.Context(), g.client, draft)
	must(t, err)

	s := g.serve()
	b := newBrowser(t)
	flute := []string{"flute-1", "flute-2", "flute-3"}
	secondPage := slices.Concat(may[23:], []string{"after-midnight"}, flute, []string{"undated"})
	for _, c := range []struct {
		path string
		want []string
	}{
		{"/", append([]string{"tonight"}, may[:23]...)},
		{"/?page=2", secondPage},
		{"/?page=99", secondPage},
		{fmt.Sprintf("/?month=%d-05&page=2", year), may[24:]},
		{fmt.Sprintf("/?month=%d-06", year), []string{"after-midnight"}},
		{"/?q=M%C3%9CLLER+flu", flute},
		{"/?q=unannounced", nil},
		{"/organizers/opera", append([]string{"tonight"}, flute...)},
		{"/organizers/opera?q=may", nil},
	} {
		if got := listed(b.get(s, c.path)); !slices.Equal(got, c.want) {
			t.Errorf("%s lists %v, want %v", c.path, got, c.want)
		}
	}
	b.get(s, "/").wantText(`href="/?page=2"`, `href="/organizers/opera"`, fmt.Sprintf("June %d", year)).wantNoText("newcomer")
	b.get(s, "/?q=may").wantText(`href="/?page=2&amp;q=may"`)
	b.get(s, "/organizers/opera").wantText("2 more dates")
	b.get(s, "/organizers/newcomer").want(http.StatusNotFound)
	for _, query := range []string{"page=0", "page=x", "month=May"} {
		b.get(s, "/?"+query).want(http.StatusBadRequest)
	}

	var paged []string
	for cursor, more := "", true; more; more = cursor != "" {
		var list shop.EventListResponse
		must(t, json.Unmarshal(b.api(s, "GET", "/api/v1/events?limit=7&cursor="+cursor, nil).want(200).body, &list))
		for _, e := range list.Events {
			paged = append(paged, e.Name)
		}
		cursor = list.NextCursor
	}
	want := slices.Concat([]string{"tonight"}, may, []string{"after-midnight"}, flute, []string{"flute-4", "flute-5", "undated"})
	if !slices.Equal(paged, want) {
		t.Errorf("the pages of the API list %v, want %v", paged, want)
	}
	for _, query := range []string{"limit=0", "limit=201", "cursor=x"} {
		b.api(s, "GET", "/api/v1/events?"+query, nil).want(http.StatusBadRequest)
	}

	fresh := g.serve()
	b.get(fresh, "/").want(http.StatusOK)
	if cached := len(fresh.events.Cached()); cached != 24 {
		t.Errorf("a page of 24 events has loaded %d", cached)
	}
}

func newOffloadedEvent(t *testing.T) *testCluster {
	spec := hallSpec("past")
	spec.Organization = "opera"
	g := newTestCluster(t, spec)
	must(t, conn.Of(g.client).Send(t.Context(), g.event, &command.SetSale{State: holdfast.SaleClosed}))
	must(t, admin.Of(g.client).OffloadEvent(t.Context(), g.event))
	return g
}

func TestOffloadedEventsKeepTheirAddresses(t *testing.T) {
	g := newOffloadedEvent(t)
	s := g.serve()
	b := newBrowser(t)
	for _, path := range []string{"/", "/organizers/opera"} {
		if got := listed(b.get(s, path)); got != nil {
			t.Errorf("%s lists %v", path, got)
		}
	}
	b.get(s, "/e/past").want(http.StatusOK)
	b.get(g.serve(), "/e/"+g.event.ID.String()).want(http.StatusOK)
	for _, path := range []string{"/organizers/other", "/organizers/%ff", "/e/%ff"} {
		b.get(s, path).want(http.StatusNotFound)
	}
}

func TestOneVisitToAnOffloadedEventStartsNoWatch(t *testing.T) {
	g := newOffloadedEvent(t)
	s := g.serve()
	for watched := range 2 {
		newBrowser(t).get(s, "/e/"+g.event.Name).want(200)
		if got := len(s.events.Cached()); got != watched {
			t.Errorf("after %d visits, %d events are watched", watched+1, got)
		}
	}
}

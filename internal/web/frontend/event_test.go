package frontend

import (
	"net/http"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

func TestOpenedEventIsVisibleAtOnce(t *testing.T) {
	g := newEmptyCluster(t, testcluster.Config{})
	s := g.serve()
	b := newBrowser(t)
	b.get(s, "/e/gala").want(http.StatusNotFound)
	spec := hallSpec("gala")
	spec.Status = eventspec.StatusDraft
	draft, err := eventplan.Put(t.Context(), g.client, spec)
	must(t, err)
	b.get(s, "/e/gala").want(http.StatusNotFound)
	must(t, conn.Of(g.client).Send(t.Context(), draft.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
	b.get(s, "/e/gala").want(http.StatusOK)
}

// twoWaves returns a free event with two rows of two seats. The second row is released in a week.
func twoWaves() eventspec.Spec {
	inAWeek := eventspec.LocalTime{UnixMs: time.Now().Add(7 * 24 * time.Hour).UnixMilli()}
	rows := []eventspec.Row{{Label: "1", First: 1, Seats: 2}, {Label: "2", First: 1, Seats: 2}}
	return eventspec.Spec{
		Name:     "evening",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "A"}},
		Sections: []eventspec.Section{{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: rows}},
		Allocations: []eventspec.Allocation{
			{Name: "later", Spans: []eventspec.Span{{Row: 1, Last: 1}}, Release: inAWeek},
		},
	}
}

func TestNotSoldOutWhileMoreTicketsCome(t *testing.T) {
	for _, more := range []bool{true, false} {
		spec := twoWaves()
		says := "More go on sale on"
		never := "Sold out"
		code := "more_tickets_later"
		german := "Weitere Tickets folgen"
		if !more {
			spec.Allocations[0].Release = eventspec.LocalTime{}
			says, never = never, says
			code = "sold_out"
			german = "Ausverkauft"
		}
		s := newTestCluster(t, spec).serve()
		b := newBrowser(t)
		b.checkout(s, b.hold(s, bestSeats(2)), annsDetails)
		until(t, "the frontend sees the sale", func() bool {
			return s.cachedEvent().Summary(time.Now()).Stock.Sold == 2
		})

		b = newBrowser(t)
		for _, path := range []string{"/e/evening", "/e/evening/waitlist"} {
			b.get(s, path).want(200).wantText(says).wantNoText(never)
		}
		list := b.get(s, "/")
		if more {
			list.wantNoText(never)
		}
		var event shop.EventResponse
		b.api(s, "GET", "/api/v1/events/evening", nil).want(200).into(&event)
		if want := spec.Allocations[0].Release.UnixMs; event.MoreTicketsMs != want {
			t.Errorf("more tickets at %d, want %d", event.MoreTicketsMs, want)
		}
		b.requestHold(s, bestSeats(1)).wantError(409, code)
		b.get(s, "/e/evening", "Accept-Language", "de").wantText(german)
	}
}

func TestPagesSayThatAnEventIsOver(t *testing.T) {
	spec := twoWaves()
	spec.Details.Starts.UnixMs = time.Now().Add(time.Hour).UnixMilli()
	g := newTestCluster(t, spec)
	newBrowser(t).get(g.serve(), "/e/evening").want(200).wantNoText("This event is over")
	g.cluster.SetWall(time.Now().Add(26 * time.Hour))
	s := g.serve()
	b := newBrowser(t)
	for _, path := range []string{"/e/evening", "/e/evening/seats", "/e/evening/waitlist"} {
		b.get(s, path).want(200).wantText("This event is over").wantNoText("More go on sale", "Join the waitlist")
	}
}

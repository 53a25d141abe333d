package frontend

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// tour is a frontend for the dates kiel, rostock and hamburg of one show. Kiel keeps the queue.
type tour struct {
	*testFrontend
	dates map[string]holdfast.EventRef
}

func newTour(t *testing.T) tour {
	date := func(name string, days int) eventspec.Spec {
		spec := queuedSpec(name)
		spec.Details.Show = "tour"
		spec.Details.Venue.Name = "Hall of " + name
		spec.Details.Starts.UnixMs = time.Now().AddDate(0, 0, days).UnixMilli()
		spec.HoldRules.SkipCoolDown = true
		return spec
	}
	g := newTestCluster(t, date("kiel", 10))
	dates := map[string]holdfast.EventRef{"kiel": g.event}
	dates["rostock"] = g.load(date("rostock", 11))
	dates["hamburg"] = g.load(date("hamburg", 12))
	return tour{g.serve(), dates}
}

func (s tour) join(b *browser, date string) queuehttp.EntryResponse {
	b.t.Helper()
	return b.api(s.testFrontend, "POST", "/api/v1/events/"+date+"/queue", map[string]any{}).entry()
}

func (s tour) requestHold(b *browser, date string, in shop.CreateHoldRequest, headers ...string) answer {
	b.t.Helper()
	return b.api(s.testFrontend, "POST", "/api/v1/events/"+date+"/holds", in, headers...)
}

// admitted returns visitors whose turn has come.
func (s tour) admitted(count int) (all []*browser) {
	s.draw()
	for range count {
		b := newBrowser(s.g.t)
		s.join(b, "kiel")
		all = append(all, b)
	}
	s.admit(count)
	for _, b := range all {
		b.poll(s.testFrontend)
	}
	return all
}

func TestATourHasOneQueue(t *testing.T) {
	s := newTour(t)
	s.draw()
	ann := newBrowser(t)
	ben := newBrowser(t)
	first := s.join(ann, "hamburg")
	second := s.join(ben, "rostock")
	if again := s.join(ann, "kiel"); again.Number != first.Number || second.Number == first.Number {
		t.Errorf("Ann has the numbers %v and %v, and Ben %v", first.Number, again.Number, second.Number)
	}
	if joined := s.g.queue().Joined; joined != 2 {
		t.Errorf("the queue has %d entries", joined)
	}

	s.admit(1)
	ann.poll(s.testFrontend)
	s.requestHold(ben, "rostock", bestSeats(2)).wantError(http.StatusForbidden, "session_required")
	held := s.requestHold(ann, "rostock", bestSeats(2)).want(http.StatusCreated).hold()
	s.requestHold(ann, "hamburg", bestSeats(2)).want(http.StatusConflict)
	ann.api(s.testFrontend, "DELETE", "/api/v1/holds/"+held.ID, nil)
	s.requestHold(ann, "hamburg", bestSeats(2)).want(http.StatusCreated)
}

func TestAVisitorChoosesAmongTheDates(t *testing.T) {
	s := newTour(t)
	f := s.testFrontend
	stranger := newBrowser(t)
	if to := stranger.get(f, "/e/tour").header.Get("Location"); to != "/e/kiel/dates" {
		t.Errorf("the show's address leads to %q", to)
	}
	stranger.get(f, "/e/kiel/dates").
		wantText("One waiting room for all dates", "Hall of rostock", "44 available").
		wantNoText("/seats")

	ann := s.admitted(1)[0]
	ann.form(f, "/e/kiel/dates", "/e/kiel/queue", nil).wantRedirect("/e/kiel/dates")
	ann.get(f, "/e/kiel/dates").wantText("choose a date", `href="/e/hamburg/seats"`)
	ann.form(f, "/e/hamburg/seats", "/e/hamburg/hold", url.Values{"count": {"3"}}).wantRedirect("/e/hamburg/checkout")
	until(t, "the list counts the hold", func() bool { return stranger.get(f, "/e/kiel/dates").has("41 available") })

	ann.get(f, "/e/rostock/seats").wantRedirect("/e/rostock/dates")
	ann.get(f, "/e/rostock/dates").wantText("Your seats are reserved", `href="/e/hamburg/checkout"`)
	ann.form(f, "/e/rostock/dates", "/e/hamburg/release", url.Values{"then": {"dates"}}).wantRedirect("/e/hamburg/dates")
	ann.form(f, "/e/rostock/seats", "/e/rostock/hold", url.Values{"count": {"2"}}).wantRedirect("/e/rostock/checkout")
}

func TestAWishTriesDatesInOrder(t *testing.T) {
	s := newTour(t)
	visitors := s.admitted(5)
	balcony := seatwish.Wish{Count: 6, Sections: []int{1}, Dates: []string{"hamburg", "kiel"}}
	for i, want := range []string{"hamburg", "kiel"} {
		for range 2 { // the second time as a retry
			answer := s.requestHold(visitors[i], "rostock", shop.CreateHoldRequest{Wish: &balcony}, "Idempotency-Key", "once")
			if h := answer.want(http.StatusCreated).hold(); h.Event != want {
				t.Errorf("visitor %d got %s, want %s", i, h.Event, want)
			}
		}
	}
	s.requestHold(visitors[2], "kiel", shop.CreateHoldRequest{Wish: &balcony}).wantError(http.StatusConflict, "wish_unmet")

	form := url.Values{"count": {"6"}, "together": {"1"}, "section": {"1"}, "date": {"kiel", "hamburg"}, "any_date": {"1"}}
	for i, want := range []string{"/e/rostock/checkout", "/e/kiel/dates?choices"} {
		b := visitors[3+i]
		b.form(s.testFrontend, "/e/kiel/wish", "/e/kiel/wish", form).wantRedirect("/e/kiel/queue")
		b.form(s.testFrontend, "/e/kiel/queue", "/e/kiel/queue", nil).wantRedirect(want)
	}
	visitors[4].get(s.testFrontend, "/e/kiel/dates?choices").wantText("No available seats match your wish.")

	s.g.load(hallSpec("other-show"))
	for _, name := range []string{"other-show", "nowhere", "No/where"} {
		var refusal server.ErrorResponse
		wish := seatwish.Wish{Count: 1, Dates: []string{name}}
		s.requestHold(visitors[2], "kiel", shop.CreateHoldRequest{Wish: &wish}).want(http.StatusBadRequest).into(&refusal)
		if refusal.Error.Field != "wish.dates" {
			t.Errorf("%s: %+v", name, refusal.Error)
		}
	}
}

func TestTheQueueOutlivesTheDateThatKeepsIt(t *testing.T) {
	s := newTour(t)
	s.draw()
	must(t, conn.Of(s.g.client).Send(t.Context(), s.dates["kiel"], &command.SetSale{State: holdfast.SaleClosed}))
	until(t, "the frontend sees the closed date", func() bool {
		return s.cachedEvent().Summary(time.Now()).Sale == holdfast.SaleClosed
	})
	ann := newBrowser(t)
	s.join(ann, "rostock")
	s.admit(1)
	wish := seatwish.Wish{Count: 2, Dates: []string{"kiel", "hamburg"}}
	if h := s.requestHold(ann, "rostock", shop.CreateHoldRequest{Wish: &wish}).want(http.StatusCreated).hold(); h.Event != "hamburg" {
		t.Errorf("got seats in %s", h.Event)
	}
}

func TestVisitorsWalkThroughAnEmptyQueue(t *testing.T) {
	s := newTour(t)
	f := s.testFrontend
	ann := newBrowser(t)
	ann.get(f, "/e/kiel/dates").wantText("Join the queue") // before the draw
	s.draw()
	ann.get(f, "/e/hamburg").wantText("Get tickets").wantNoText("Join the queue")

	request := ann.formRequest(f, "/e/hamburg", "/e/hamburg/queue", url.Values{"walk_in": {"hamburg"}})
	called := make(chan struct{})
	go func() { // as the leader does
		defer close(called)
		for t.Context().Err() == nil && s.cachedEvent().Queue().Tail == 0 {
			time.Sleep(time.Millisecond)
		}
		s.g.cluster.AdvanceQueue(s.g.event, 1)
	}()
	walked := ann.send(request)
	<-called
	walked.wantRedirect("/e/hamburg/seats")

	s.join(newBrowser(t), "kiel")
	s.sees("somebody waits", func(q *holdfast.QueueSummary) bool { return q.Tail > q.CalledUpTo })
	late := newBrowser(t)
	late.get(f, "/e/kiel/dates").wantText("Join the queue")
	late.form(f, "/e/kiel/dates", "/e/kiel/queue", url.Values{"walk_in": {"kiel"}}).wantRedirect("/e/kiel/queue")
}

func TestTheWaitingRoomShowsThePriceOfDatesThatHaveSeats(t *testing.T) {
	s := newTour(t)
	for name, price := range map[string]int64{"rostock": 7000, "hamburg": 6000} {
		date, err := s.g.client.Event(t.Context(), s.dates[name])
		must(t, err)
		date.Spec.Tiers[0].PriceMinor = price
		must(t, conn.Of(s.g.client).Send(t.Context(), date.EventRef, &command.PutEvent{ExpectedVersion: date.Version, Spec: date.Spec}))
	}
	var parkett []holdfast.SeatIndex
	for seat := range holdfast.SeatIndex(20) {
		parkett = append(parkett, seat)
	}
	must(t, conn.Of(s.g.client).Send(t.Context(), s.dates["kiel"], &command.Block{Seats: parkett}))
	until(t, "the price is that of Hamburg", func() bool {
		return s.cachedEvent().RoomView(time.Now()).Event.FullPrice(0, 0).AmountMinor == 6000
	})
}

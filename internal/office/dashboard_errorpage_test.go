package office_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// failAfterRedirect lets reads of the event fail from the moment at which the browser is redirected.
func (b *browser) failAfterRedirect(kind holdfast.Kind, message string) {
	b.http.CheckRedirect = func(*http.Request, []*http.Request) error {
		// The long RetryAfter makes the frontend give up at once.
		b.readErr.Store(&holdfast.Error{Kind: kind, Message: message, RetryAfter: time.Hour})
		return nil
	}
}

func TestAPageThatFailsAfterAChangeDoesNotDenyTheChange(t *testing.T) {
	t.Parallel()
	const refusal = "this node is behind; nothing was changed: try again"
	for name, c := range map[string]struct {
		language, seats string
		status          int
		kind            holdfast.Kind
		want, lacks     []string
	}{
		"unavailable": {"en", "Stalls, Row A, Seat 2", 503, holdfast.Unavailable,
			[]string{"Seats blocked: 1.", "This page cannot be shown", "open the page again"},
			[]string{"did not work", "nothing was changed"}},
		"overloaded, in German": {"de", "Stalls, Reihe A, Platz 2", 429, holdfast.Overloaded,
			[]string{"Gesperrte Plätze: 1.", "Diese Seite kann nicht angezeigt werden", "gleich noch einmal"},
			[]string{"nicht geklappt", "nothing was changed"}},
		"a bug": {"en", "Stalls, Row A, Seat 2", 500, holdfast.Internal,
			[]string{"Seats blocked: 1.", "This page cannot be shown", "open the page again"}, nil},
		"after a refusal": {"en", "Stalls, Row A, Seat 1", 503, holdfast.Unavailable,
			[]string{`class="notice bad"`, "That did not work", "nothing was changed"},
			[]string{"This page cannot be shown", "open the page again"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			s.sell(0)
			b := s.as(holdfast.RoleOwner).accept(c.language)
			b.failAfterRedirect(c.kind, refusal)
			b.post(gala+"/block", "seats", c.seats).want(c.status, c.want...).lacks(c.lacks...)
		})
	}
}

func TestAPageThatIsMissingAfterAChangeSaysSo(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.http.CheckRedirect = func(next *http.Request, _ []*http.Request) error {
		next.URL.Path = "/dashboard/events/gone"
		return nil
	}
	b.post(gala+"/block", "seats", "Stalls, Row A, Seat 2").
		want(404, "Seats blocked: 1.", "This page cannot be shown", "no such event").lacks("did not work", "open the page again")
	b.get("/dashboard/events/gone").want(404, "That did not work", "no such event")
}

// The page that was to show the notice has not loaded, and the person sends a form from another tab.
func TestAFormThatFailsDoesNotShowAnEarlierSuccess(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	b.post(gala+"/block", "seats", "Stalls, Row A, Seat 2").want(http.StatusSeeOther)
	b.readErr.Store(&holdfast.Error{Kind: holdfast.Unavailable, Message: "behind", RetryAfter: time.Hour})
	b.post(gala+"/block", "seats", "Stalls, Row A, Seat 3").
		want(503, "That did not work", "nothing was changed").lacks("Seats blocked")
}

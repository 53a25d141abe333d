package office_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

func TestAnOwnerStartsWatchesAndStopsARehearsal(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const page = gala + "/rehearsals"
	owner := s.as(holdfast.RoleOwner)
	viewer := s.as(holdfast.RoleViewer)
	viewer.get(page).want(200, "Only an owner").lacks("Start the rehearsal")
	for _, visitors := range []string{"", "-100", "10001", "1000000"} {
		owner.post(page, "visitors", visitors).want(200, "nothing was started", "Start the rehearsal")
	}

	for range 2 { // a double click
		owner.post(page, "key", "1", "visitors", "100", "url", s.url+"/elsewhere").want(200, "Rehearsing with 100 visitors").lacks("notice bad")
	}
	owner.post(page, "key", "2", "visitors", "100").want(200, "rehearsal is running on this site").lacks("Start the rehearsal")
	viewer.await(page, `aria-current="step">Visitors arrive`).lacks("Stop the rehearsal")
	webtest.Until(t, "the crowd is sent", func() bool { return s.crowds.String() != "" })

	owner.post(page+"/stop", "rehearsal", owner.get(page).find(`name="rehearsal" value="(\w+)"`)).want(200)
	owner.await(page, "ended early", "Start the rehearsal")
	if got, want := s.crowds.String(), s.url+"\n"; got != want {
		t.Errorf("crowds went to %q, want one to %q", got, want)
	}
}

package frontend

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/process/budget"
)

func TestOnlyThePagesOfALargeVenueAskTheBudget(t *testing.T) {
	large := hallSpec("large")
	for i := range 500 {
		large.Sections = append(large.Sections, eventspec.Section{Name: fmt.Sprint(i), Tier: eventspec.TierOf(0), Capacity: 1})
	}
	cluster := newTestCluster(t, hallSpec("evening"))
	cluster.load(large)
	s := cluster.serve(func(c *Config) { c.Limits.WorkMemoryMiB = 1 }) // it has room for no page
	b := newBrowser(t)
	b.get(s, "/e/evening/seats").want(http.StatusOK)
	b.get(s, "/e/large").want(http.StatusOK)
	b.get(s, "/e/large/seats")
	b.get(s, "/e/large/waitlist")
	if refused := s.budget.Stats(budget.SeatingPlan).Refused; refused != 2 {
		t.Errorf("the budget has refused %d pages, want 2", refused)
	}
}

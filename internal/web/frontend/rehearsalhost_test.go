package frontend

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/state/organization"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// startRehearsal starts a rehearsal of an event of acme, and waits until the frontend has reserved its memory.
func startRehearsal(t *testing.T, visitors uint32) *testFrontend {
	spec := hallSpec("evening")
	spec.Organization = "acme"
	g := newTestCluster(t, spec)
	must(t, conn.Of(g.client).SubmitToDirectory(t.Context(), &command.StartRehearsal{
		Organization: "acme",
		Rehearsal:    "rh_1",
		Original:     "evening",
		Key:          make([]byte, organization.RehearsalKeyBytes),
		Plan:         organization.RehearsalPlan{Visitors: visitors, Machines: 1, ArrivalSeconds: 1, SaleSeconds: 1},
	}))
	s := g.serve(func(c *Config) { c.Limits.WorkMemoryMiB = 256 })
	until(t, "the rehearsal is in the budget", func() bool { return s.budget.Stats(budget.Rehearsal).Running == 1 })
	return s
}

func (s *testFrontend) awaitEndOfRehearsal() {
	t := s.g.t
	until(t, "the copy is removed", func() bool {
		copies, err := s.g.client.FindEvents(t.Context(), holdfast.EventFilter{Organization: eventspec.RehearsalOrganization})
		return err == nil && len(copies) == 0
	})
	if got := s.budget.Stats(budget.Rehearsal).Bytes; got != 0 {
		t.Errorf("%d bytes are still reserved, want 0", got)
	}
}

func TestARehearsalCountsAgainstItsOrganizationsBudget(t *testing.T) {
	soak.Parallel(t)
	s := startRehearsal(t, 1_000_000)
	for name, want := range map[string]bool{"acme": false, "bolt": true} {
		err := s.budget.Do(t.Context(), budget.Party{Organization: name}, budget.Export, 0, func() error { return nil })
		if got := err == nil; got != want {
			t.Errorf("an export of %s is admitted: got %v, want %v", name, got, want)
		}
	}
	must(t, conn.Of(s.g.client).SubmitToDirectory(t.Context(), &command.StopRehearsal{Organization: "acme", Rehearsal: "rh_1"}))
	s.awaitEndOfRehearsal()
}

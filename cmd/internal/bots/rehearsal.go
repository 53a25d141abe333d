package bots

import (
	"context"
	"sync"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// rehearsalSpeed is about how much shorter the times of a rehearsal are than the default ones.
const rehearsalSpeed = 50

// AttackRehearsal is the crowd.Attack of a rehearsal.
func AttackRehearsal(ctx context.Context, target crowd.Target) (_ *organizer.AttackResults, paid []holdfast.HoldID) {
	attacker, isKnown := AttackerNamed(target.Plan.Attacker)
	if !isKnown {
		return nil, nil
	}
	sale := &Sale{Frontends: target.Frontends, Provider: target.Provider, HTTP: target.HTTP, Spec: target.Spec,
		Speed: rehearsalSpeed}
	// The site ends a rehearsal that has more than twice the agreed visitors.
	script := NewScript(sale, attacker, min(target.Plan.Visitors/2, attacker.Entries), target.Plan.Visitors/4)
	var watching sync.WaitGroup
	watching.Go(func() { sale.Watch(ctx) })
	script.Run(ctx)
	watching.Wait()
	return new(script.Results()), script.PaidHolds()
}

package rpc_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

func TestNameAndOrganizationStayAsRegistered(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, s *served) {
		g := guard(t, s)
		ownerOf := func(organization string) *client.Client {
			return g.staff(holdfast.User{Organization: organization, Email: "a@example.org", Role: holdfast.RoleOwner})
		}
		draft := func(name, organization string) eventspec.Spec {
			return eventspec.Spec{
				Name:         name,
				Organization: organization,
				Currency:     "eur",
				Status:       eventspec.StatusDraft,
				Tiers:        []eventspec.Tier{{Name: "seat"}},
				Sections:     []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 9}},
			}
		}
		acme := ownerOf("acme")
		other := ownerOf("other")
		_, err := eventplan.Put(t.Context(), acme, draft("gala", "acme"))
		must(t, err)
		own, err := eventplan.Put(t.Context(), other, draft("own", "other"))
		must(t, err)
		send := func(shard holdfast.ShardID, event holdfast.EventID, cmd command.Command) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			cmd.Head().Event = event
			_, err := conn.Of(other).SubmitToShard(ctx, shard, cmd)
			return err
		}

		// The other shard does not have the event, just as its own shard does not until its leader has created it.
		empty := 3 - own.Shard
		spec := draft("own", "other")
		for field, spec := range map[string]eventspec.Spec{
			"name": draft("gala", "other"), "organization": draft("own", "acme"), "shard": spec,
		} {
			err := send(empty, own.ID, &command.PutEvent{Spec: spec})
			if failure, ok := errors.AsType[*holdfast.Error](err); !ok || failure.Field != field {
				t.Errorf("creating the event with another %s: %v", field, err)
			}
		}
		for _, spec := range []eventspec.Spec{draft("gala", "other"), draft("own", "acme"), draft("own", "")} {
			for _, cmd := range []command.Command{
				&command.PutEvent{ExpectedVersion: 1, Spec: spec}, &command.PutEvent{Confirm: true, ExpectedVersion: 1, Spec: spec},
			} {
				if err := send(own.Shard, own.ID, cmd); !errors.Is(err, holdfast.EventConflict) {
					t.Errorf("%T to %s of %q: %v, want %v",
						cmd, spec.Name, spec.Organization, err, holdfast.EventConflict)
				}
			}
		}
		if err := send(holdfast.Directory, own.ID, &command.AssignEvent{Spec: spec.Deleted()}); err == nil {
			t.Error("the name of an event that still exists was freed")
		}
		plan, err := eventplan.Preview(t.Context(), other, draft("own", "acme"))
		if err != nil || plan.Refusal == nil || plan.Refusal.Field != "organization" {
			t.Errorf("the plan for another organization has the refusal %v, %v", plan.Refusal, err)
		}

		must(t, eventplan.Delete(t.Context(), other, own.EventRef))
		_, err = eventplan.Put(t.Context(), acme, draft("own", "acme"))
		must(t, err)
	})
}

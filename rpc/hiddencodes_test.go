package rpc_test

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// The roles from which a node hides promotion codes and invited addresses can still read and sell such an event.
func TestEventWithHiddenCodesIsReadByEveryRole(t *testing.T) {
	for name, add := range map[string]func(*eventspec.Spec){
		"a promotion code": func(s *eventspec.Spec) {
			s.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_sandbox",
				Promos: []eventspec.Promo{{Code: holdfast.PromoCode{1}, Bps: 1000}}}
		},
		"invited addresses": func(s *eventspec.Spec) {
			s.TimeZone.Name = "UTC"
			s.Queue = eventspec.QueueRules{Enabled: true, Identity: eventspec.ByLink}
			s.Phases = []eventspec.Phase{{
				Name:      "members",
				Opens:     eventspec.LocalTime{UnixMs: time.Now().Add(time.Hour).UnixMilli()},
				Audience:  eventspec.ForAddresses,
				Addresses: []holdfast.AccessCode{{1}},
			}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 1, 1, func(t *testing.T, s *served) {
				g := guard(t, s)
				spec := eventspec.Spec{
					Name:         "hall",
					Currency:     "eur",
					Organization: "acme",
					Tiers:        []eventspec.Tier{{Name: "seat"}},
					Sections:     []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 9}},
				}
				add(&spec)
				applied, err := eventplan.Put(t.Context(), g.operator, spec)
				must(t, err)

				edgeCredentials := g.identity(g.ca, identity.Edge).ClientCredentials()
				edge, err := client.New([]string{"n1"}, client.WithDialOptions(g.options(edgeCredentials)...))
				must(t, err)
				defer edge.Close()
				check := func(who string, c *client.Client, hidden bool) {
					e, err := c.Event(t.Context(), applied.EventRef)
					if err != nil || e.Layout == nil || e.CodesHidden() != hidden {
						t.Errorf("%s: %v; hidden: %t, want %t", who, err, e.CodesHidden(), hidden)
					}
				}
				check("an edge frontend", edge, true)
				for role, hidden := range map[holdfast.UserRole]bool{
					holdfast.RoleOwner:     false,
					holdfast.RoleAuditor:   false,
					holdfast.RoleBoxOffice: true,
					holdfast.RoleSupport:   true,
					holdfast.RoleViewer:    true,
				} {
					user := holdfast.User{Organization: "acme", Email: role.String() + "@example.org", Role: role}
					check(role.String(), g.staff(user), hidden)
				}
			})
		})
	}
}

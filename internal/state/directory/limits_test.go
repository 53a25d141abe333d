package directory

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/organization"
)

func putAccount(owner string, n int) command.Command {
	return &command.PutPaymentAccount{Keys: []byte("keys"), Account: organization.PaymentAccount{
		Organization: owner, ID: fmt.Sprint("acct_", n), Mode: holdfast.ModeTest, PublishableKey: "pk_test"}}
}

func putVenue(n int) command.Command {
	return &command.PutVenue{Organization: "acme", Slug: fmt.Sprint("venue-", n), Venue: eventspec.Venue{Name: "Venue"},
		TimeZone: "Europe/Berlin"}
}

// A full table survives a restart, refuses one more record, and still takes a change of one that it has.
func TestTablesTakeExactlyTheirLimit(t *testing.T) {
	plan := spec("plan", 10)
	for name, c := range map[string]struct {
		limit   int
		refusal holdfast.Outcome
		before  []command.Command
		put     func(n int) command.Command
	}{
		"payment accounts of an organization": {holdfast.PaymentAccountsMax, holdfast.OrganizationFull, nil,
			func(n int) command.Command { return putAccount("acme", n) }},
		"payment accounts of the cluster": {organization.AllPaymentAccountsMax, holdfast.OrganizationFull, nil,
			func(n int) command.Command { return putAccount(fmt.Sprint("org-", n/3), n) }},
		"invitations": {organization.InvitationsMax, holdfast.OrganizationFull, nil, func(n int) command.Command {
			user := holdfast.User{Organization: "acme", Email: fmt.Sprint(n, "@example.org"), Role: holdfast.RoleViewer}
			return &command.PutInvitation{User: user, ExpiresMs: 1}
		}},
		"webhooks": {organization.WebhooksMax, holdfast.OrganizationFull, nil, func(n int) command.Command {
			webhook := organization.Webhook{ID: fmt.Sprint("hook-", n), URL: fmt.Sprint("https://example.org/", n)}
			return &command.PutWebhook{Organization: "acme", Webhook: webhook, Secret: []byte("secret")}
		}},
		"venues": {organization.VenuesMax, holdfast.OrganizationFull, nil, putVenue},
		"seating plans": {organization.PlansPerVenueMax, holdfast.OrganizationFull, []command.Command{putVenue(0)},
			func(n int) command.Command {
				saved := organization.NewSavedPlan(fmt.Sprint("Plan ", n), &plan)
				return &command.PutSeatingPlan{Organization: "acme", Slug: "venue-0", Plan: saved}
			}},
	} {
		t.Run(name, func(t *testing.T) {
			d := driver{t: t, m: New(Config{Shards: 1})}
			puts := c.before
			for n := range c.limit {
				puts = append(puts, c.put(n))
			}
			for i, result := range d.apply(puts...) {
				if result.Outcome != holdfast.OK {
					t.Fatalf("command %d of %d: %s", i+1, len(puts), result.Outcome)
				}
			}
			d.m = d.restored()
			d.expect(c.refusal, operator, c.put(c.limit))
			d.expect(holdfast.OK, operator, c.put(c.limit-1))
			d.expect(c.refusal, operator, c.put(c.limit))
		})
	}
}

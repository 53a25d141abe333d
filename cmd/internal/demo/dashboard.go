package demo

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// demoOrganization owns the demo's event, unless the event file names an organization.
const demoOrganization = "harbour"

// openDashboard adds an owner to the event's organization, and creates a dashboard sign-in link for that owner.
func (d *demonstration) openDashboard(ctx context.Context) (err error) {
	if account := d.spec.PaymentRules.Account; account != "" { // so that the owner can create events that buyers pay for
		organization := holdfast.Organization{Name: d.spec.Organization, PaymentAccounts: []string{account}}
		if err := conn.Of(d.client).SubmitToDirectory(ctx, &command.PutOrganization{Organization: organization}); err != nil {
			return err
		}
	}
	owner := holdfast.User{Organization: d.spec.Organization, Email: "owner@example.org", Role: holdfast.RoleOwner}
	d.dashboardLink, err = d.shop.SignInLink(ctx, d.client, owner)
	d.screen.log("dashboard: %s", d.dashboardLink)
	return err
}

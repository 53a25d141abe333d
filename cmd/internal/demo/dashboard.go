package demo

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// demoOrganization owns the demo's event, unless the event file names an organization.
const demoOrganization = "harbour"

// openDashboard adds an owner to the event's organization, and creates a dashboard sign-in link for that owner.
func (d *demonstration) openDashboard(ctx context.Context) (err error) {
	owner := holdfast.User{Organization: d.spec.Organization, Mail: "owner@example.org", Role: holdfast.RoleOwner}
	d.dashboardLink, err = d.shop.SignInLink(ctx, d.client, owner)
	d.screen.log("dashboard: %s", d.dashboardLink)
	return err
}

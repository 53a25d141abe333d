package demo

import (
	"context"
	"path/filepath"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
)

// demoOrganization owns the demo's event, unless the event file names an organization.
const demoOrganization = "harbour"

// openDashboard adds an owner to the event's organization, and creates a dashboard sign-in link for that owner.
func (d *demonstration) openDashboard(ctx context.Context) error {
	owner := holdfast.User{Organization: d.spec.Organization, Mail: "owner@example.org", Role: holdfast.RoleOwner}
	if err := d.client.PutUser(ctx, owner); err != nil {
		return err
	}
	// The file "fleet" holds the secret that the frontends share.
	secrets, err := frontend.ReadSecrets(filepath.Join(d.dir, "shop", "fleet"), nil)
	if err != nil {
		return err
	}
	d.dashboardLink, err = secrets.DashboardLink(nil, d.shop.Addresses[0], owner.Mail, 24*time.Hour)
	d.screen.log("dashboard: %s", d.dashboardLink)
	return err
}

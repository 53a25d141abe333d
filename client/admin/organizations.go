package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// PutOrganization replaces an organization's quotas and payment accounts. Only operators may call it. The last call wins.
func (c *Client) PutOrganization(ctx context.Context, o holdfast.Organization) error {
	cmd := &command.PutOrganization{Organization: o}
	return c.conn().SubmitToDirectory(ctx, cmd)
}

// Organizations returns the quotas, usage and payment accounts of an organization, or of all if the name is empty.
func (c *Client) Organizations(ctx context.Context, name string) ([]holdfast.OrganizationUsage, error) {
	request := query.OrganizationsRequest{Name: name}
	return conn.AskDirectory(ctx, c, query.Organizations, request)
}

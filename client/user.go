package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// PutUser adds a user to an organization, or changes the user's role. The last call wins, so a retry overwrites a change
// that someone else made to this user in between.
func (c *Client) PutUser(ctx context.Context, u holdfast.User) error {
	const op = "put user"
	if u.Role == holdfast.NoRole {
		return conn.WithOp(op, conn.Invalid("role", "it is missing; to remove a user, call RemoveUser"))
	}
	return c.conn().SubmitToDirectory(ctx, &command.PutUser{User: u})
}

// RemoveUser removes the user with this email address from an organization. Each node refuses the user's calls as soon
// as its replica of the directory has the change.
func (c *Client) RemoveUser(ctx context.Context, organization, mail string) error {
	removed := holdfast.User{Organization: organization, Mail: mail, Role: holdfast.NoRole}
	return c.conn().SubmitToDirectory(ctx, &command.PutUser{User: removed})
}

// Users returns the users of an organization, or of all organizations if the name is empty.
func (c *Client) Users(ctx context.Context, organization string) ([]holdfast.User, error) {
	return conn.AskDirectory(ctx, c, query.Users, query.UsersRequest{Organization: organization})
}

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

package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// PutUser adds a user to an organization, or changes the user's role. To remove a user, set the role to
// holdfast.NoRole; tokens already issued to that user stay valid for up to 15 minutes. The last call wins, so a
// retry overwrites a change that someone else made to this user in between.
func (c *Client) PutUser(ctx context.Context, u holdfast.User) error {
	_, err := c.conn().SubmitToShard(ctx, "put user", holdfast.Directory, &command.PutUser{User: u})
	return err
}

// Users returns the users of an organization, or of all organizations if the name is empty.
func (c *Client) Users(ctx context.Context, organization string) ([]holdfast.User, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.Users, query.UsersRequest{Organization: organization}, conn.Latest)
}

// UsersByMail returns one User for each organization in which this email address has a role.
func (c *Client) UsersByMail(ctx context.Context, mail string) ([]holdfast.User, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.Users, query.UsersRequest{Mail: mail}, conn.Latest)
}

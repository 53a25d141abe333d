package plumbing

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// UsersByMail returns one User for each organization in which this email address has a role.
func (c Client) UsersByMail(ctx context.Context, mail string) ([]holdfast.User, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.Users, query.UsersRequest{Mail: mail}, conn.Latest)
}

// As returns a new client that acts on behalf of the user identified by token. Its calls have that user's permissions,
// and appear under that user's name in the audit log. The original client must authenticate with a certificate, not
// with a user token. The caller must close the new client.
func (c Client) As(token string) (*client.Client, error) {
	user, err := c.conn().As(token)
	return (*client.Client)(user), err
}

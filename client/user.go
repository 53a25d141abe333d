package client

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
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
	return c.users(ctx, &api.UsersRequest{Organization: organization})
}

// UsersByMail returns one User for each organization in which this email address has a role.
func (c *Client) UsersByMail(ctx context.Context, mail string) ([]holdfast.User, error) {
	return c.users(ctx, &api.UsersRequest{Mail: mail})
}

func (c *Client) users(ctx context.Context, req *api.UsersRequest) ([]holdfast.User, error) {
	answer, err := conn.Read(ctx, c.conn(), "list users", holdfast.Directory, nil, func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) (*api.UsersResponse, error) {
		return api.NewClusterClient(cc).Users(ctx, req)
	})
	if err != nil {
		return nil, err
	}
	users := make([]holdfast.User, 0, len(answer.GetUsers()))
	for _, u := range answer.GetUsers() {
		users = append(users, holdfast.User{Organization: u.GetOrganization(), Mail: u.GetMail(), Role: holdfast.UserRole(u.GetRole())})
	}
	return users, nil
}

package plumbing

import (
	"context"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/organization"
)

// SubmitToDirectory sends one command to the directory. A refusal is returned as a *holdfast.Refusal.
func (c Client) SubmitToDirectory(ctx context.Context, cmd command.Command) error {
	op := strings.ReplaceAll(command.KindOfCommand(cmd).String(), "_", " ")
	_, err := c.conn().SubmitToShard(ctx, op, holdfast.Directory, cmd)
	return err
}

// Profile returns an organization's profile, logo and translations. They are empty if it has set none.
func (c Client) Profile(ctx context.Context, q query.ProfileRequest, opts ...client.ReadOption) (
	organization.Public, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.Profile, q, opts)
}

// Invitations returns the invitations that match a request, expired ones included, ordered by organization and address.
func (c Client) Invitations(ctx context.Context, q query.UsersRequest) ([]organization.Invitation, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.Invitations, q, conn.Latest)
}

// Webhooks returns an organization's webhooks, oldest first. Users get them without their secrets.
func (c Client) Webhooks(ctx context.Context, q query.WebhooksRequest) ([]organization.Endpoint, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.Webhooks, q, conn.Latest)
}

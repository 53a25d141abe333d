package webhook

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file tells the shards who has a webhook. A shard adds effects for webhooks only then, so a site without any pays
// nothing for them.

// Subscribe tells every shard that an organization has a webhook. Call it before the webhook is stored. It is safe to
// repeat. c needs the role of a payment frontend or an operator.
func Subscribe(ctx context.Context, c *client.Client, organization string) error {
	shards, err := admin.Of(c).Shards(ctx)
	for _, shard := range shards {
		if err == nil && shard != holdfast.Directory {
			_, err = conn.Of(c).SubmitToShard(ctx, shard, &command.Subscribe{Organization: organization})
		}
	}
	return err
}

// SubscribeShard tells one shard of all webhooks: the operator's, and those that were added before the shard was.
func (w *Webhooks) SubscribeShard(ctx context.Context, c *client.Client, shard holdfast.ShardID) error {
	names := []string{""}
	if len(w.endpoints) == 0 {
		var err error
		if names, err = conn.AskDirectory(ctx, c, query.WebhookOwners, query.None{}); err != nil {
			return err
		}
	}
	for _, name := range names {
		if _, err := conn.Of(c).SubmitToShard(ctx, shard, &command.Subscribe{Organization: name}); err != nil {
			return err
		}
	}
	return nil
}

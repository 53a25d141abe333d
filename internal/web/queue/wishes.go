package queue

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// drawWishes brings the randomness to the renewals whose ballot of wishes is due.
func (b *BeaconFetcher) drawWishes(ctx context.Context) {
	if len(b.upcoming) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, beaconTimeout)
	defer cancel()
	parts, _ := conn.AskShards(ctx, b.Client, query.OpenRenewals, query.RenewalsRequest{AwaitDraw: true}, conn.AllowStale()) // tried again soon
	for _, part := range parts {
		for _, r := range part.Answer {
			d := b.upcoming[r.Event]
			if d == nil || b.Now().UnixMilli() < r.DrawMs {
				continue
			}
			switch err := b.drawWishesOf(ctx, d, &r); {
			case err == nil:
				b.draws.Add(1)
				b.Log.Info("the wishes of a renewal were drawn", "event", d.event.Name, "wishes", r.Entries, "round", r.Round)
			case !errors.Is(err, errNotPublished) && !errors.Is(err, holdfast.EventPaused):
				b.countFailure(ctx, d, r.Round, err)
			}
		}
	}
}

func (b *BeaconFetcher) drawWishesOf(ctx context.Context, d *upcomingDraw, r *holdfast.Renewal) (err error) {
	draw := &command.DrawWishes{}
	if r.Round == 0 {
		draw.Secret = b.BallotSecret(r.Digest)
	} else if draw.Beacon, err = b.fetch(ctx, d, new(holdfast.Quicknet()), r.Round); err != nil {
		return err
	}
	return conn.Of(b.Client).Send(ctx, d.event, draw)
}

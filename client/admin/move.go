package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// MoveEvent migrates an event and all other dates of its show to another shard, with their holds, orders, payments, queues
// and access codes, and returns the event's new EventRef. No sale may be open: see holdfast.EventNotMovable.
// Requests for the event wait during the move and are then redirected to the new shard, so old EventRefs keep working.
//
// If MoveEvent fails halfway, no data is lost, but the event is unavailable until MoveEvent is called again. Any client
// may make that call, and concurrent calls are safe.
func (c *Client) MoveEvent(
	ctx context.Context, event holdfast.EventRef, to holdfast.ShardID,
) (holdfast.EventRef, error) {
	event, err := c.conn().Resolve(ctx, event)
	if err == nil {
		err = c.moveUntilDone(ctx, &event, to)
	}
	if err == nil {
		err = c.moveOtherDates(ctx, event, to)
	}
	if _, refused := err.(*holdfast.Refusal); err != nil && !refused {
		err = conn.WithOp(opMove, err)
	}
	return event, err
}

const opMove = "move event"

func (c *Client) moveUntilDone(ctx context.Context, event *holdfast.EventRef, to holdfast.ShardID) (err error) {
	for done := false; err == nil && !done; {
		done, err = c.continueMove(ctx, event, to)
	}
	return err
}

// moveOtherDates tells the directory about the dates that have travelled with an event. It also fetches one that was added
// to the old shard meanwhile.
func (c *Client) moveOtherDates(ctx context.Context, event holdfast.EventRef, to holdfast.ShardID) error {
	listed, err := c.conn().FindEvents(ctx, holdfast.EventFilter{Names: []string{event.ID.String()}})
	if err != nil || len(listed) == 0 {
		return err
	}
	show := listed[0]
	dates, err := c.conn().FindEvents(ctx, holdfast.EventFilter{Organization: show.Organization, Show: show.Show})
	for i := 0; err == nil && i < len(dates); i++ {
		if date := dates[i]; date.ID != event.ID && date.Organization == show.Organization && date.Show == show.Show {
			err = c.moveUntilDone(ctx, &date.EventRef, to)
		}
	}
	return err
}

// continueMove performs the next step of MoveEvent. It completes a move that is already in progress, or else starts
// moving the event to the given shard.
func (c *Client) continueMove(
	ctx context.Context, event *holdfast.EventRef, to holdfast.ShardID,
) (done bool, err error) {
	listed, err := c.conn().FindListed(ctx, *event)
	if err != nil {
		return false, err
	}
	*event = listed
	source, err := c.readMove(ctx, event.Shard, event.ID, 0)
	switch {
	case err != nil:
		return false, err
	case source.Number != 0 && source.To != event.Shard:
		if err := c.completeCarrier(ctx, event.Shard, source); err != nil {
			return false, err
		}
		return false, c.completeMove(ctx, *event, source)
	case event.Shard == to:
		c.conn().RecordMove(event.ID, to)
		return true, nil
	}
	if err := c.checkMoveTarget(ctx, source, to); err != nil {
		return false, err
	}
	export := &command.MoveEvent{Step: command.MoveExport, MoveNumber: source.Number + 1, To: to}
	export.Event = event.ID
	_, err = c.conn().SubmitToShard(ctx, event.Shard, export)
	return false, err
}

// completeCarrier completes the move of the date that carries an event, if that is still under way.
func (c *Client) completeCarrier(ctx context.Context, shard holdfast.ShardID, move query.MoveState) error {
	if move.With == 0 {
		return nil
	}
	carrier, err := c.readMove(ctx, shard, move.With, 0)
	if err != nil || len(carrier.Data) == 0 || carrier.To != move.To {
		return err
	}
	return c.completeMove(ctx, holdfast.EventRef{ID: move.With, Shard: shard}, carrier)
}

func (c *Client) checkMoveTarget(ctx context.Context, source query.MoveState, to holdfast.ShardID) error {
	routes, err := c.Routes(ctx)
	if err != nil {
		return err
	}
	if shards := len(routes.GetShards()) - 1; to == holdfast.Directory || int(to) > shards {
		return conn.Invalid("shard", "the cluster has the shards 1 to %d; nothing was changed", shards)
	}
	switch target, err := c.readMove(ctx, to, 0, 0); {
	case err != nil:
		return err
	case target.Full:
		return conn.Invalid("shard", "shard %s has the maximum number of events or pictures; nothing was changed", to)
	case target.RestoreEpoch != source.RestoreEpoch:
		return conn.Invalid(
			"shard",
			"shard %s has another restore epoch, so it would not accept the event's payments; "+
				"nothing was changed: add a shard and move the event there",
			to,
		)
	}
	return nil
}

// completeMove copies an event to the target shard and finishes the move. The source shard must already have exported
// the event. The last argument is the state of the move, as read from the source shard.
func (c *Client) completeMove(ctx context.Context, source holdfast.EventRef, move query.MoveState) (err error) {
	head := command.Header{Event: source.ID}
	number := move.Number
	to := move.To
	send := func(shard holdfast.ShardID, step command.MoveEvent) error {
		step.Header = head
		step.MoveNumber = number
		step.To = to
		_, err := c.conn().SubmitToShard(ctx, shard, &step)
		return err
	}
	for offset := uint32(0); len(move.Data) > 0 && move.Number == number; {
		if err := send(to, command.MoveEvent{Step: command.MoveReceive, Offset: offset, Data: move.Data}); err != nil {
			return err
		}
		offset += uint32(len(move.Data))
		if move, err = c.readMove(ctx, source.Shard, source.ID, offset); err != nil {
			return err
		}
	}
	if err := send(to, command.MoveEvent{Step: command.MoveImport}); err != nil {
		return err
	}
	if err := send(source.Shard, command.MoveEvent{Step: command.MoveFinish}); err != nil {
		return err
	}
	err = c.conn().SubmitToDirectory(ctx, &command.ReassignEvent{Header: head, MoveNumber: number, To: to})
	return err
}

func (c *Client) readMove(
	ctx context.Context, shard holdfast.ShardID, event holdfast.EventID, offset uint32,
) (query.MoveState, error) {
	q := query.MoveRequest{Event: event, Offset: offset}
	return conn.AskShard(ctx, c, shard, query.Move, q)
}

// MoveProgress returns a number that grows whenever the shard exports or imports an event, or finishes a move. Backups
// of several shards are mutually consistent if these numbers did not change while the backups were taken.
func (c *Client) MoveProgress(ctx context.Context, shard holdfast.ShardID) (uint64, error) {
	state, err := c.readMove(ctx, shard, 0, 0)
	return state.Progress, err
}

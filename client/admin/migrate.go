package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// MigrateEvent migrates an event and all other dates of its show to another shard, with their holds, orders, payments, queues
// and access codes, and returns the event's new EventRef. No sale may be open: see holdfast.EventNotMigratable.
// Requests for the event wait during the migration and are then redirected to the new shard, so old EventRefs keep working.
//
// If MigrateEvent fails halfway, no data is lost, but the event is unavailable until MigrateEvent is called again. Any client
// may make that call, and concurrent calls are safe.
func (c *Client) MigrateEvent(
	ctx context.Context, event holdfast.EventRef, to holdfast.ShardID,
) (holdfast.EventRef, error) {
	event, err := c.conn().Resolve(ctx, event)
	if err == nil {
		err = c.migrateUntilDone(ctx, &event, to)
	}
	if err == nil {
		err = c.migrateOtherDates(ctx, event, to)
	}
	if _, refused := err.(*holdfast.Refusal); err != nil && !refused {
		err = conn.WithOp(opMigrate, err)
	}
	return event, err
}

const opMigrate = "migrate event"

func (c *Client) migrateUntilDone(ctx context.Context, event *holdfast.EventRef, to holdfast.ShardID) (err error) {
	for done := false; err == nil && !done; {
		done, err = c.continueMigration(ctx, event, to)
	}
	return err
}

// migrateOtherDates tells the directory about the dates that have travelled with an event. It also fetches one that was added
// to the old shard meanwhile.
func (c *Client) migrateOtherDates(ctx context.Context, event holdfast.EventRef, to holdfast.ShardID) error {
	listed, err := c.conn().FindEvents(ctx, holdfast.EventFilter{Names: []string{event.ID.String()}})
	if err != nil || len(listed) == 0 {
		return err
	}
	show := listed[0]
	dates, err := c.conn().FindEvents(ctx, holdfast.EventFilter{Organization: show.Organization, Show: show.Show})
	for i := 0; err == nil && i < len(dates); i++ {
		if date := dates[i]; date.ID != event.ID && date.Organization == show.Organization && date.Show == show.Show {
			err = c.migrateUntilDone(ctx, &date.EventRef, to)
		}
	}
	return err
}

// continueMigration performs the next step of MigrateEvent. It completes a migration that is already in progress, or else starts
// migrating the event to the given shard.
func (c *Client) continueMigration(
	ctx context.Context, event *holdfast.EventRef, to holdfast.ShardID,
) (done bool, err error) {
	listed, err := c.conn().FindListed(ctx, *event)
	if err != nil {
		return false, err
	}
	*event = listed
	source, err := c.readMigration(ctx, event.Shard, event.ID, 0)
	switch {
	case err != nil:
		return false, err
	case source.Number != 0 && source.To != event.Shard:
		if err := c.completeCarrier(ctx, event.Shard, source); err != nil {
			return false, err
		}
		return false, c.completeMigration(ctx, *event, source)
	case event.Shard == to:
		c.conn().RecordMigration(event.ID, to)
		return true, nil
	}
	if err := c.checkMigrationTarget(ctx, source, to); err != nil {
		return false, err
	}
	export := &command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: source.Number + 1, To: to}
	export.Event = event.ID
	_, err = c.conn().SubmitToShard(ctx, event.Shard, export)
	return false, err
}

// completeCarrier completes the migration of the date that carries an event, if that is still under way.
func (c *Client) completeCarrier(ctx context.Context, shard holdfast.ShardID, migration query.MigrationState) error {
	if migration.With == 0 {
		return nil
	}
	carrier, err := c.readMigration(ctx, shard, migration.With, 0)
	if err != nil || len(carrier.Data) == 0 || carrier.To != migration.To {
		return err
	}
	return c.completeMigration(ctx, holdfast.EventRef{ID: migration.With, Shard: shard}, carrier)
}

func (c *Client) checkMigrationTarget(ctx context.Context, source query.MigrationState, to holdfast.ShardID) error {
	routes, err := c.Routes(ctx)
	if err != nil {
		return err
	}
	if shards := len(routes.GetShards()) - 1; to == holdfast.Directory || int(to) > shards {
		return conn.Invalid("shard", "the cluster has the shards 1 to %d; nothing was changed", shards)
	}
	switch target, err := c.readMigration(ctx, to, 0, 0); {
	case err != nil:
		return err
	case target.Full:
		return conn.Invalid("shard", "shard %s has the maximum number of events or images; nothing was changed", to)
	case target.RestoreEpoch != source.RestoreEpoch:
		return conn.Invalid(
			"shard",
			"shard %s has another restore epoch, so it would not accept the event's payments; "+
				"nothing was changed: add a shard and migrate the event there",
			to,
		)
	}
	return nil
}

// completeMigration copies an event to the target shard and finishes the migration. The source shard must already have exported
// the event. The last argument is the state of the migration, as read from the source shard.
func (c *Client) completeMigration(ctx context.Context, source holdfast.EventRef, migration query.MigrationState) (err error) {
	head := command.Header{Event: source.ID}
	number := migration.Number
	to := migration.To
	send := func(shard holdfast.ShardID, step command.MigrateEvent) error {
		step.Header = head
		step.MigrationNumber = number
		step.To = to
		_, err := c.conn().SubmitToShard(ctx, shard, &step)
		return err
	}
	for offset := uint32(0); len(migration.Data) > 0 && migration.Number == number; {
		if err := send(to, command.MigrateEvent{Step: command.MigrationReceive, Offset: offset, Data: migration.Data}); err != nil {
			return err
		}
		offset += uint32(len(migration.Data))
		if migration, err = c.readMigration(ctx, source.Shard, source.ID, offset); err != nil {
			return err
		}
	}
	if err := send(to, command.MigrateEvent{Step: command.MigrationImport}); err != nil {
		return err
	}
	if err := send(source.Shard, command.MigrateEvent{Step: command.MigrationFinish}); err != nil {
		return err
	}
	err = c.conn().SubmitToDirectory(ctx, &command.ReassignEvent{Header: head, MigrationNumber: number, To: to})
	return err
}

func (c *Client) readMigration(
	ctx context.Context, shard holdfast.ShardID, event holdfast.EventID, offset uint32,
) (query.MigrationState, error) {
	q := query.MigrationRequest{Event: event, Offset: offset}
	return conn.AskShard(ctx, c, shard, query.Migration, q)
}

// MigrationProgress returns a number that grows whenever the shard exports or imports an event, or finishes a migration. Backups
// of several shards are mutually consistent if these numbers did not change while the backups were taken.
func (c *Client) MigrationProgress(ctx context.Context, shard holdfast.ShardID) (uint64, error) {
	state, err := c.readMigration(ctx, shard, 0, 0)
	return state.Progress, err
}

package backup

import (
	"bytes"
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/internal/store/archive"
)

// An event can migrate from one shard to another. Each shard is copied at a slightly different time, so an event that
// migrates during a backup could end up on two shards or on none. Create and Restore detect this and fail.

// migrationProgress returns a number that changes whenever an event migrates between shards. shardCount includes shard 0, which
// stores no events, so with two shards no event can migrate and the result is 0.
func migrationProgress(ctx context.Context, c *client.Client, shardCount int) (sum uint64, err error) {
	for shard := 1; shard < shardCount && shardCount > 2; shard++ {
		n, err := admin.Of(c).MigrationProgress(ctx, holdfast.ShardID(shard))
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

// checkMigrations returns an error if the restored shards disagree about which of them owns an event. states[i] is the state
// of shard i; shard 0 records which shard has which event.
func checkMigrations(states []archive.State) error {
	dir, err := directory.Restore(directory.Config{Shards: states[0].Shards}, bytes.NewReader(states[0].Snapshot))
	if err != nil {
		return err
	}
	shards := make([]*fsm.Machine, holdfast.ShardsMax+1)
	for i := range shards {
		cfg := fsm.Config{Shard: holdfast.ShardID(i)}
		if i == 0 || i >= len(states) || states[i].Snapshot == nil {
			shards[i] = fsm.New(cfg)
		} else if shards[i], err = fsm.Restore(cfg, bytes.NewReader(states[i].Snapshot)); err != nil {
			return err
		}
	}
	for _, a := range dir.Assignments() {
		if !isOnOneShard(a, shards) {
			return invalid("at", "%s migrated to another shard at about that time; nothing was restored: "+
				"choose a moment a few seconds earlier or later", a.Name)
		}
	}
	return nil
}

// isOnOneShard reports whether exactly one of the restored shards owns the event. It starts at the shard to which the
// event is assigned, and follows the recorded migrations from shard to shard until it finds the event's data.
func isOnOneShard(assignment directory.Assignment, shards []*fsm.Machine) bool {
	for shard, expectedMigration := assignment.Shard, assignment.MigrationCount; ; {
		migration := shards[shard].Migrations().Of(assignment.Event)
		to, migrated := shards[shard].MigratedTo(assignment.Event)
		switch {
		case migration.Number < expectedMigration:
			return false // this shard was copied before the event migrated to it
		case !migrated:
			// This shard has the event. No other shard may have recorded a later migration.
			return !slices.ContainsFunc(shards, func(m *fsm.Machine) bool {
				return m.Migrations().Of(assignment.Event).Number > migration.Number
			})
		case to == shard:
			// The event is in the middle of a migration between shards. It is safe if this shard is the source, because the
			// source can send the event's data again.
			return migration.To != shard
		}
		shard = to
		expectedMigration = migration.Number
	}
}

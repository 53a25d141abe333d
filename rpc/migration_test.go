package rpc_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Migrating an event to another shard is interrupted, the old shard's leader dies, and two operators retry the migration at
// once. Clients that still address the old shard must wait, and then reach the new one.
func TestClientsFollowAnInterruptedMigration(t *testing.T) {
	inCluster(t, 3, 2, func(t *testing.T, s *served) {
		c := s.client()
		ctx := t.Context()
		event := s.onSale(c, concert(10))
		hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: [16]byte{1}, Selections: wantSeats(1)})
		must(t, err)
		for shard, want := range map[holdfast.ShardID]error{2: holdfast.EventNotMigratable, 3: holdfast.Invalid} {
			if _, err := admin.Of(c).MigrateEvent(ctx, event, shard); !errors.Is(err, want) {
				t.Errorf("migration of an open sale to shard %s: %v, want %v", shard, err, want)
			}
		}
		must(t, conn.Of(c).Send(ctx, event, &command.SetSale{State: holdfast.SalePaused}))

		var running sync.WaitGroup
		start := func(name string, call func(context.Context, *client.Client) error) {
			running.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
				defer cancel()
				own, _ := client.New([]string{"n1", "n2", "n3"}, client.WithDialOptions(s.dialer()))
				defer own.Close()
				if err := call(ctx, own); err != nil {
					t.Errorf("%s: %v", name, err)
				}
			})
		}
		start("watch", func(ctx context.Context, c *client.Client) error {
			for changes, err := range c.Watch(ctx, event, 0) {
				if err != nil || changes.LogPosition.Shard == 2 && changes.Sale == holdfast.SaleOpen {
					return err
				}
			}
			return errors.New("it ended")
		})
		time.Sleep(time.Second)
		_, err = conn.Of(c).SubmitBatch(ctx, event, []command.Command{&command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: 1, To: 2}}, nil)
		must(t, err)
		s.stop(s.leader(1))

		start("read", func(ctx context.Context, c *client.Client) error {
			_, err := c.GetHold(ctx, event, hold.ID)
			return err
		})
		start("command", func(ctx context.Context, c *client.Client) error {
			return conn.Of(c).Send(ctx, event, &command.SetSale{State: holdfast.SaleOpen})
		})
		start("list", func(ctx context.Context, c *client.Client) error {
			return firstError(c.Orders(ctx, event))
		})
		start("batch", func(ctx context.Context, c *client.Client) error {
			_, err := conn.Of(c).SubmitBatch(ctx, event, []command.Command{&command.Block{Seats: []holdfast.SeatIndex{5}}}, nil)
			return err
		})
		time.Sleep(3 * time.Second)
		for range 2 {
			start("migration", func(ctx context.Context, c *client.Client) error {
				_, err := admin.Of(c).MigrateEvent(ctx, event, 2)
				return err
			})
		}
		running.Wait()

		e, err := c.Event(ctx, event)
		if err != nil || e.Shard != 2 || e.Total.Held != 1 || e.Total.Blocked != 1 {
			t.Errorf("on shard %s with %+v: %v; want e.Shard = %v, e.Total.Held = 1, e.Total.Blocked = 1",
				e.Shard, e.Total, err, 2)
		}
		if all, err := c.Events(ctx); err != nil || all[0].Shard != 2 {
			t.Errorf("the directory has %+v: %v, want all[0].Shard = %v", all, err, 2)
		}
	})
}

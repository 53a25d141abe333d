package operate

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func (a *app) eventMigrate() *cobra.Command {
	var shard uint32
	c := &cobra.Command{
		Use:   "migrate EVENT --shard N",
		Short: "Migrate an event to another shard, before its sale or while it is paused",
		Long: `Migrate an event to another shard, before its sale or while it is paused. Holds, orders, payments, the queue and
access codes migrate with it, and so do the other dates of its show.
Requests for the event wait during the migration, and frontends need no restart.

If the command is interrupted, repeat it: the event is unavailable until the migration is complete.`,
		Example: `  holdfast event migrate harbour-arena-last-night --shard 2`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if shard == 0 {
				return console.Usage(cmd, "--shard is missing: cluster status lists the shards")
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			e, err := admin.Of(c).MigrateEvent(cmd.Context(), cli.ParseEventRef(args[0]), holdfast.ShardID(shard))
			if err != nil {
				return err
			}
			return a.Print(migratedOutput{Event: e.ID.String(), Name: e.Name, Shard: e.Shard})
		},
	}
	c.Flags().Uint32Var(&shard, "shard", 0, "the shard that gets the event")
	return c
}

type migratedOutput struct {
	Event string           `json:"event"`
	Name  string           `json:"name"`
	Shard holdfast.ShardID `json:"shard"`
}

func (o migratedOutput) Table(w io.Writer) { fmt.Fprintf(w, "%s is on shard %s\n", o.Name, o.Shard) }

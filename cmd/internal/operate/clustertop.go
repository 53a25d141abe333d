package operate

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

func (a *app) clusterTop() *cobra.Command {
	var interval time.Duration
	var count uint
	c := &cobra.Command{
		Use:     "top",
		Short:   "Show live activity per shard",
		Example: "  holdfast cluster top\n  holdfast cluster top --count 1 -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if interval < 100*time.Millisecond {
				return console.Usage(cmd, "--interval must be at least 100ms, not %v", interval)
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			before := clusterstatus.Survey(cmd.Context(), c, a.Endpoints)
			if err := clusterstatus.New(before).CheckReachable(); err != nil {
				return err
			}
			for shown := uint(0); (count == 0 || shown < count) && timing.Sleep(cmd.Context(), interval); shown++ {
				now := clusterstatus.Survey(cmd.Context(), c, a.Endpoints)
				if count == 0 && a.Format == console.FormatTable && a.IsTerminal() {
					fmt.Fprint(a.Out, "\x1b[H\x1b[J")
				}
				if err := a.Print(clusterstatus.NewTop(before, now)); err != nil {
					return err
				}
				before = now
			}
			return nil
		},
	}
	c.Flags().DurationVar(&interval, "interval", time.Second, "refresh interval")
	c.Flags().UintVar(&count, "count", 0, "number of updates; 0: until Ctrl-C")
	return c
}

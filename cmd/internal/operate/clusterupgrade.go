package operate

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
)

func (a *app) clusterUpgrade() *cobra.Command {
	show := func(cmd *cobra.Command, c *client.Client, _ []string) error {
		members := clusterstatus.Survey(cmd.Context(), c, a.Endpoints)
		if err := clusterstatus.New(members).CheckReachable(); err != nil {
			return err
		}
		return a.Print(clusterstatus.NewUpgrade(members))
	}
	c := &cobra.Command{Use: "upgrade", Short: "Monitor and finalize a rolling upgrade"}
	c.AddCommand(&cobra.Command{
		Use:   "status",
		Short: "Show the nodes' builds, the cluster version, and the next step",
		Args:  cobra.NoArgs,
		RunE:  a.WithClient(show),
	}, &cobra.Command{
		Use:   "finalize",
		Short: "Enable the new build's features; afterwards there is no rollback",
		Long: `Enable the new build's features, by raising the cluster version. It is refused unless all nodes answer and run the new
build. Upgrade the frontends first. Afterwards earlier builds cannot use the data; see docs/operating/upgrades.md.`,
		Args: cobra.NoArgs,
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, _ []string) error {
			if err := admin.Of(c).FinalizeUpgrade(cmd.Context()); err != nil {
				return err
			}
			return show(cmd, c, nil)
		}),
	})
	return c
}

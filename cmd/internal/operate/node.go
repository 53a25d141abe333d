package operate

import (
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This file has the commands for one node, apart from "node run".

func (a *app) nodeDrain() *cobra.Command {
	var end bool
	c := &cobra.Command{
		Use:   "drain NAME",
		Short: "Transfer all leadership away from a node, so that it can stop without downtime",
		Args:  cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			m, err := a.findMember(cmd, c, args[0], answers)
			if err != nil {
				return err
			}
			return admin.Of(c).Drain(cmd.Context(), m.ClientAddress, end)
		}),
	}
	c.Flags().BoolVar(&end, "end", false, "let the node lead again; a restart does the same")
	return c
}

func (a *app) nodeRecover() *cobra.Command {
	var cfg node.Config
	var acceptLoss bool
	c := &cobra.Command{
		Use:   "recover --name NAME --data-dir DIR --listen-raft ADDRESS --peers LIST --accept-loss",
		Short: "Disaster recovery from one node after permanent loss of quorum",
		Long: `Disaster recovery from one node after permanent loss of quorum: this node becomes the only member of its cluster.

Every hold, sale and refund that the lost nodes acknowledged and this node had not received is lost. Stop all other nodes
first, and choose the one with the highest log index: without --accept-loss the command prints it and changes nothing.
With it, holds and payments stay suspended until "holdfast payments resume".

Delete the data folders of all other nodes before they start again. They join as learners: run "holdfast cluster members
add" for each.`,
		Example: `  holdfast node recover --name n1 --data-dir /var/lib/holdfast --listen-raft 127.0.0.1:7301 \
      --peers 127.0.0.1:7301,127.0.0.1:7302,127.0.0.1:7303 --accept-loss`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := a.offlineConfig(&cfg); err != nil {
				return err
			}
			shards, err := node.Recover(cmd.Context(), cfg, acceptLoss)
			if err != nil {
				return err
			}
			if err := a.Print(recoveredOutput{Recovered: acceptLoss, Shards: shards}); err != nil || acceptLoss {
				return err
			}
			a.Progress("nothing was changed; to continue with this data, add --accept-loss")
			return nil
		},
	}
	addOfflineFlags(c, &cfg)
	c.Flags().IntVar(&cfg.Shards, "shards", 1, "number of shards with which the cluster was created")
	c.Flags().BoolVar(&acceptLoss, "accept-loss", false,
		"accept the data loss and recover; without this flag it is a dry run")
	return c
}

// addOfflineFlags adds the flags of commands that change the data of a stopped node.
func addOfflineFlags(c *cobra.Command, f *node.Config) {
	host, _ := os.Hostname() // on error the default is empty, so the user must pass --name
	c.Flags().StringVar(&f.Name, "name", host, "name of the node")
	c.Flags().StringVar(&f.Dir, "data-dir", "", "data folder")
	c.Flags().StringVar(&f.RaftAddress, "listen-raft", "127.0.0.1:7300", "Raft address; must be reachable by the other nodes")
	c.Flags().StringSliceVar(&f.Peers, "peers", nil,
		"Raft addresses of all nodes; the command changes nothing while one of them answers")
}

// offlineConfig sets the logger and the TLS identity in f, for subcommands that change the data of a stopped node.
func (a *app) offlineConfig(f *node.Config) error {
	f.Logger = slog.New(slog.NewTextHandler(a.Err, &slog.HandlerOptions{Level: slog.LevelError}))
	self, err := a.OpenIdentity(f.Logger)
	if self != nil {
		f.Network = identity.Network{Identity: self}
	}
	return err
}

type recoveredOutput struct {
	Recovered bool                  `json:"recovered"`
	Shards    []node.RecoveredShard `json:"shards"`
}

func (o recoveredOutput) Table(w io.Writer) {
	console.Row(w, "SHARD", "LAST LOG INDEX", "LAST CHANGE")
	for _, s := range o.Shards {
		console.Row(w, s.Shard, s.Index, s.Wall.UTC().Format(time.DateTime))
	}
}

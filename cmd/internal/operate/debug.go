package operate

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func (a *app) debugCommand() *cobra.Command {
	var cfg bundleConfig
	c := &cobra.Command{
		Use:   "bundle FILE",
		Short: "Save status, metrics, logs and profiles of all processes in a zip file",
		Long: `Save status, metrics, recent logs and profiles of all processes in a new zip file, for a bug report. It works without a
leader. Nodes are discovered automatically, and need --listen-admin. The file has no keys, no environment, no data folder and
no buyers' names; it has host names and the ids of events, holds and payments.`,
		Example: `  holdfast debug bundle incident.zip --frontends 10.0.0.7:7500,10.0.0.8:7500`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if cfg.CPUSeconds < 0 || cfg.CPUSeconds > 60 {
				return console.Usage(cmd, "--cpu-seconds must be between 0 and 60, not %d", cfg.CPUSeconds)
			}
			if cfg.Client, err = a.Connect(); err != nil {
				return err
			}
			cfg.Endpoints = a.Endpoints
			cfg.Identity = a.Identity
			file, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return console.Usage(cmd, "%v", err)
			}
			report, err := writeBundle(cmd.Context(), file, cfg)
			if err = errors.Join(err, file.Close()); err != nil {
				return errors.Join(err, os.Remove(args[0]))
			}
			return a.Print(report)
		},
	}
	c.Flags().StringSliceVar(&cfg.Frontends, "frontends", nil, "the --listen-admin addresses of the frontends")
	c.Flags().IntVar(&cfg.CPUSeconds, "cpu-seconds", 5, "length of the CPU profiles; 0: none")
	debug := &cobra.Command{Use: "debug", Short: "Collect diagnostics"}
	debug.AddCommand(c)
	return debug
}

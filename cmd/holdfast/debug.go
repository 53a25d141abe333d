package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/bundle"
	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file has the commands that inspect a running cluster: "debug bundle" and "cluster top".

func (a *app) debugCommand() *cobra.Command {
	var cfg bundle.Config
	c := &cobra.Command{
		Use:   "bundle FILE",
		Short: "Save status, metrics, logs and profiles of all processes in a zip file",
		Long: `Save status, metrics, recent logs and profiles of all processes in a new zip file, for a bug report. It works without a
leader. Nodes are found by themselves, and need --listen-admin. The file has no keys, no environment, no data folder and
no buyers' names; it has host names and the ids of events, holds and payments.`,
		Example: `  holdfast debug bundle incident.zip --frontends 10.0.0.7:7500,10.0.0.8:7500`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if cfg.CPUSeconds < 0 || cfg.CPUSeconds > 60 {
				return console.Usage(cmd, "--cpu-seconds is between 0 and 60, not %d", cfg.CPUSeconds)
			}
			if cfg.Client, err = a.Connect(); err != nil {
				return err
			}
			cfg.Endpoints, cfg.Identity = a.Endpoints, a.Identity
			file, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return console.Usage(cmd, "%v", err)
			}
			report, err := bundle.Write(cmd.Context(), file, cfg)
			if err = errors.Join(err, file.Close()); err != nil {
				return errors.Join(err, os.Remove(args[0]))
			}
			return a.Print(report)
		},
	}
	c.Flags().StringSliceVar(&cfg.Frontends, "frontends", nil, "the --listen-admin addresses of the frontends")
	c.Flags().IntVar(&cfg.CPUSeconds, "cpu-seconds", 5, "length of the CPU profiles; 0: none")
	debug := &cobra.Command{Use: "debug", Short: "Collect what is needed to understand a fault"}
	debug.AddCommand(c)
	return debug
}

func (a *app) clusterTop() *cobra.Command {
	var interval time.Duration
	var count uint
	c := &cobra.Command{
		Use:     "top",
		Short:   "Show what each shard does, every second",
		Example: "  holdfast cluster top\n  holdfast cluster top --count 1 -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if interval < 100*time.Millisecond {
				return console.Usage(cmd, "--interval is at least 100ms, not %v", interval)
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
	c.Flags().DurationVar(&interval, "interval", time.Second, "time between two updates")
	c.Flags().UintVar(&count, "count", 0, "number of updates; 0: until Ctrl-C")
	return c
}

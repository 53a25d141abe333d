package main

import (
	"context"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/bench"
	"github.com/holdfast-db/holdfast/cmd/internal/capacity"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/demo"
	"github.com/holdfast-db/holdfast/cmd/internal/operate"
	"github.com/holdfast-db/holdfast/cmd/internal/organize"
	"github.com/holdfast-db/holdfast/cmd/internal/serve"
	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/cmd/internal/settings"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// app is the state that all commands share.
type app struct{ *cli.App }

// run executes one command line and returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	a := &app{&cli.App{Console: &console.Console{Out: stdout, Err: stderr, Format: console.FormatTable}}}
	root := a.rootCommand(args)
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	executed, failure := root.ExecuteContextC(ctx)
	if a.Client != nil {
		if e := a.Client.Close(); failure == nil && e != nil {
			failure = e
		}
	}
	if a.Identity != nil {
		a.Identity.Close()
	}
	if failure != nil {
		a.reportError(executed, failure)
	}
	return exitCode(failure)
}

func (a *app) rootCommand(args []string) *cobra.Command {
	root := &cobra.Command{
		Use:   "holdfast",
		Short: "Sell event tickets in high-demand sales without selling a seat twice",
		Long: `holdfast sells event tickets in high-demand sales. It replicates every claim with Raft, so that each seat is sold once,
also when nodes fail.

See it work:        holdfast demo
Open a shop:        holdfast serve
Your own event:     holdfast event example
Run a cluster:      holdfast node run --help
Exit codes:         holdfast help exit-codes`,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	a.AddFlags(root)
	dataDir := root.PersistentFlags().String("data-dir", os.Getenv(settings.Variable("data-dir")),
		"data directory of holdfast serve; also from HOLDFAST_DATA_DIR; default: "+string(
			servedir.Default)+", if it exists")
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		a.ConnectDirectly = cmd.Flags().Changed("endpoints") || os.Getenv(console.EndpointsEnv) != "" ||
			a.IdentityDir != ""
		if err := a.CheckFormat(cmd); err != nil {
			return err
		}
		if cmd.LocalFlags().Lookup("data-dir") != nil || serve.IsServer(cmd) ||
			cmd.DisableFlagParsing {
			return nil // servers, and commands for a stopped node, have folders and certificates of their own
		}
		return a.UseServeDir(cmd, *dataDir)
	}
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if wantsJSON(args) {
			// Flag parsing may have failed before it reached "-o json". Print the error as JSON anyway.
			a.Format = console.FormatJSON
		}
		return console.Usage(cmd, "%v", err)
	})
	serve.AddCommands(root, a.App, serve.Build{Version: buildVersion(), InstallTestHooks: installTestHooks})
	organize.AddCommands(root, a.App)
	operate.AddCommands(root, a.App)
	organize.Group(root, "event").AddCommand(capacity.Command(a.Console))
	root.AddCommand(demo.Command(a.Console), bench.Command(a.Console), a.versionCommand(), exitCodesTopic())
	groupCommands(root)
	for _, c := range root.Commands() {
		strictUsage(c)
	}
	// Cobra's own flag would print another text than "holdfast version", and ignore -o json.
	wantsVersion := root.Flags().Bool("version", false, "print the version")
	root.RunE = func(cmd *cobra.Command, args []string) error {
		if *wantsVersion && len(args) == 0 {
			return a.printVersion()
		}
		return helpOrUsageError(cmd, args)
	}
	root.Args = cobra.ArbitraryArgs
	return root
}

// wantsJSON reports whether the raw arguments ask for JSON output. It is used when flag parsing has failed.
func wantsJSON(args []string) bool {
	line := strings.Join(args, " ") + " "
	return strings.Contains(line, "-o json ") || strings.Contains(line, "-ojson ") ||
		strings.Contains(line, "--output json ") ||
		strings.Contains(line, "-o=json ") ||
		strings.Contains(line, "--output=json ")
}

// strictUsage makes c return a UsageError for invalid arguments and unknown subcommands. By default, Cobra answers an
// unknown subcommand by printing the help and exiting with 0.
func strictUsage(c *cobra.Command) {
	if c.HasSubCommands() && c.RunE == nil {
		c.RunE = helpOrUsageError
		c.Args = cobra.ArbitraryArgs
	}
	if check := c.Args; check != nil {
		c.Args = func(cmd *cobra.Command, args []string) error {
			if err := check(cmd, args); err != nil {
				return console.Usage(cmd, "%v", err)
			}
			return nil
		}
	}
	for _, sub := range c.Commands() {
		strictUsage(sub)
	}
}

// helpOrUsageError handles a command group that is called with a missing or unknown subcommand.
func helpOrUsageError(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cmd.Help()
	}
	verbs := make([]string, 0, len(cmd.Commands()))
	for _, c := range cmd.Commands() {
		verbs = append(verbs, c.Name())
	}
	return console.Usage(cmd, "there is no command %q%s",
		cmd.CommandPath()+" "+args[0], suggest.DidYouMean(args[0], verbs))
}

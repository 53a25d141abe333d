package main

import (
	"context"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-db/holdfast/cmd/holdfast/demo"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/console"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/suggest"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/venue"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/identity"
	"github.com/holdfast-db/holdfast/tracing"
)

// app is what all commands share: the output, and the client of the cluster that the flags name.
type app struct {
	*console.Console

	endpoints   []string
	direct      bool // nodes or a certificate were given, so the session of "holdfast login" is not used
	timeout     time.Duration
	identityDir string             // empty: no certificates
	identity    *identity.Identity // opened by openIdentity
	client      *client.Client     // created by connect
	tracer      *tracing.Tracer    // of a frontend; nil: none

	layout *command.Layout // of the event that the command is about, when known; errors name seats by it
}

const (
	// endpointDefault is the default client address of a node.
	endpointDefault = "127.0.0.1:7400"
	// identityEnv is the environment variable with the default of --identity.
	identityEnv = "HOLDFAST_IDENTITY"
)

// run executes one command line and returns the exit code.
func run(ctx context.Context, args []string, out, err io.Writer) int {
	a := &app{Console: &console.Console{Out: out, Err: err, Format: console.FormatTable}}
	root := a.rootCommand(args)
	root.SetArgs(args)
	root.SetOut(out)
	root.SetErr(err)
	failure := root.ExecuteContext(ctx)
	if a.client != nil {
		if e := a.client.Close(); failure == nil && e != nil {
			failure = e
		}
	}
	if a.identity != nil {
		a.identity.Close()
	}
	if failure != nil {
		a.printError(failure)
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
Run a node:         holdfast node run --help
Exit codes:         holdfast help exit-codes`,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.PersistentFlags().StringVarP(&a.Format, "output", "o", console.FormatTable, "output format: table or json")
	root.PersistentFlags().StringSliceVar(&a.endpoints, "endpoints", endpointsFromEnv(), "client addresses of the cluster's nodes; also from "+console.EndpointsEnv)
	root.PersistentFlags().StringVar(&a.identityDir, "identity", os.Getenv(identityEnv), "folder with this program's certificate: see holdfast ca; also from "+identityEnv)
	root.PersistentFlags().DurationVar(&a.timeout, "timeout", client.TimeoutDefault, "timeout of one call")
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		a.direct = cmd.Flags().Changed("endpoints") || os.Getenv(console.EndpointsEnv) != "" || a.identityDir != ""
		return a.CheckFormat(cmd)
	}
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if wantsJSON(args) {
			a.Format = console.FormatJSON // the flags after the wrong one were not parsed
		}
		return console.Usage(cmd, "%v", err)
	})
	root.AddCommand(
		demo.Command(a.Console),
		a.eventCommand(), a.codeCommand(), venue.Command(a.Console), a.queueCommand(), a.holdCommand(), a.orderCommand(), a.reportCommand(), a.paymentsCommand(), a.personCommand(),
		a.nodeCommand(), a.frontendCommand(), a.clusterCommand(), a.backupCommand(), a.archiveCommand(), a.auditCommand(), a.userCommand(), a.loginCommand(), a.logoutCommand(), a.caCommand(),
		bench.Command(a.Console), a.debugCommand(), a.versionCommand(), exitCodesTopic(),
	)
	for _, c := range root.Commands() {
		strictUsage(c)
	}
	root.RunE, root.Args = helpOrUsageError, cobra.ArbitraryArgs
	return root
}

// wantsJSON looks for "-o json" in arguments that cannot be parsed as a whole.
func wantsJSON(args []string) bool {
	line := strings.Join(args, " ") + " "
	return strings.Contains(line, "-o json ") || strings.Contains(line, "-ojson ") || strings.Contains(line, "--output json ") ||
		strings.Contains(line, "-o=json ") || strings.Contains(line, "--output=json ")
}

func endpointsFromEnv() []string {
	if list := os.Getenv(console.EndpointsEnv); list != "" {
		return strings.Split(list, ",")
	}
	return []string{endpointDefault}
}

// strictUsage makes wrong arguments and unknown subcommands a usage error with its exit code. Cobra's default is to
// print the help and exit with 0.
func strictUsage(c *cobra.Command) {
	if c.HasSubCommands() && c.RunE == nil {
		c.RunE, c.Args = helpOrUsageError, cobra.ArbitraryArgs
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

// helpOrUsageError runs for a noun without a verb, or with an unknown one.
func helpOrUsageError(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cmd.Help()
	}
	verbs := make([]string, 0, len(cmd.Commands()))
	for _, c := range cmd.Commands() {
		verbs = append(verbs, c.Name())
	}
	return console.Usage(cmd, "there is no command %q%s", cmd.CommandPath()+" "+args[0], suggest.DidYouMean(args[0], verbs))
}

// connect returns the client of the cluster that the flags name.
func (a *app) connect() (*client.Client, error) {
	if a.client != nil {
		return a.client, nil
	}
	endpoints, options, err := a.sessionOptions()
	if err != nil {
		return nil, err
	}
	if endpoints == nil {
		own, err := a.openIdentity(nil)
		if err != nil {
			return nil, err
		}
		if endpoints = a.endpoints; own != nil {
			options = append(options, client.WithCredentials(own.ClientCredentials()))
		}
	}
	if a.tracer != nil {
		options = append(options, client.WithTracer(a.tracer))
	}
	a.client, err = client.New(endpoints, append(options, client.WithTimeout(a.timeout))...)
	return a.client, err
}

// openIdentity reads the folder of --identity. Without the flag it returns nil: the cluster is on this machine.
func (a *app) openIdentity(log *slog.Logger) (*identity.Identity, error) {
	if a.identityDir == "" || a.identity != nil {
		return a.identity, nil
	}
	own, err := identity.Load(a.identityDir, log)
	if err != nil {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "start", Field: "identity", Message: err.Error()}
	}
	a.identity = own
	return own, nil
}

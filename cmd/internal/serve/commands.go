// Package serve has the commands that run a server: "node run" (node.go), "frontend run" (frontend.go), and "serve",
// which runs both in one process (serve.go). All three share one settings file (settingsfile.go) and the setup of logs,
// metrics and traces (monitoring.go). The other files are features of "serve": backups, a domain, joining, the sandbox.
package serve

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/node"
)

// Build describes the program that runs the servers.
type Build struct {
	Version string
	// InstallTestHooks may change a node's configuration before it starts. It does nothing in a release.
	InstallTestHooks func(*node.Config) error
}

// app builds each command with a method, such as nodeRun.
type app struct {
	*cli.App
	build Build
}

// AddCommands adds the servers' commands to root.
func AddCommands(root *cobra.Command, shared *cli.App, build Build) {
	a := &app{App: shared, build: build}
	nodeGroup := &cobra.Command{Use: "node", Short: "Run a node of a cluster"}
	nodeGroup.AddCommand(a.nodeRun(&nodeFlags{}))
	frontendGroup := &cobra.Command{Use: "frontend", Short: "Run a frontend: waiting room and ticket shop"}
	frontendGroup.AddCommand(a.frontendRun(&frontendFlags{}))
	root.AddCommand(a.serveCommand(&serveFlags{}), nodeGroup, frontendGroup, a.settingsCommand())
}

// IsServer reports whether cmd runs a server.
func IsServer(cmd *cobra.Command) bool { return cmd.Flags().Lookup(settingsFlag) != nil }

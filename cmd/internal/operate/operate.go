// Package operate has the commands for operators. They talk to the nodes themselves, and so need the nodes' addresses and,
// in a cluster with certificates, an operator's certificate. The session of "holdfast login" is not enough.
package operate

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/organize"
	"github.com/holdfast-db/holdfast/cmd/internal/payments"
)

// app builds each command with a method, such as eventMigrate.
type app struct{ *cli.App }

// AddCommands adds the operators' commands to root. Some join a group of the servers' or the organizers' commands,
// so add those first.
func AddCommands(root *cobra.Command, shared *cli.App) {
	a := &app{shared}
	root.AddCommand(a.archiveCommand(), a.backupCommand(), a.caCommand(), a.clusterCommand(), a.debugCommand(),
		a.personCommand())
	organize.Group(root, "node").AddCommand(a.nodeDrain(), a.nodeRecover())
	organize.Group(root, "payments").AddCommand(payments.Commands(shared)...)
	organize.Group(root, "event").AddCommand(a.eventMigrate(), a.eventOffload())
	organize.Group(root, "organization").AddCommand(a.organizationSet())
	organize.Group(root, "queue").AddCommand(a.queueDraw())
	organize.Group(root, "user").AddCommand(a.userLink())
}

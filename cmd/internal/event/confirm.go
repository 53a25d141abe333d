package event

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file gets the organizer's confirmation for a change that affects people who have tickets. The shard checks it.

func yesFlag(c *cobra.Command) *bool {
	return c.Flags().Bool("yes", false, "confirm a change for people who have tickets, without a question")
}

func canAsk(cmd *cobra.Command) bool {
	in, ok := cmd.InOrStdin().(*os.File)
	return ok && term.IsTerminal(int(in.Fd()))
}

// ask reports whether the person at the terminal answers yes. Without a terminal it returns false.
func (a *app) ask(cmd *cobra.Command, format string, args ...any) bool {
	if !canAsk(cmd) {
		return false
	}
	fmt.Fprintf(a.Err, format+" [y/N] ", args...)
	answer, err := cli.ReadLine(cmd.InOrStdin())
	return err == nil && (strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes"))
}

// confirming makes a change. If the shard wants a confirmation that --yes has not given, it asks the question.
func (a *app) confirming(
	cmd *cobra.Command,
	yes bool,
	question string,
	change func(...client.ChangeOption) error,
) error {
	if !yes {
		if err := change(); !errors.Is(err, holdfast.ConfirmationRequired) || !a.ask(cmd, "%s", question) {
			return err
		}
	}
	return change(client.Confirm())
}

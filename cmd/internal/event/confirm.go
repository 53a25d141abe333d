package event

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file gets the organizer's confirmation for a change that affects people who have tickets. The shard checks it.

func yesFlag(c *cobra.Command) *bool {
	return c.Flags().Bool("yes", false, "confirm a change for people who have tickets, without a question")
}

func previewFlag(c *cobra.Command) *bool {
	return c.Flags().Bool("preview", false, "show what buyers would get, and change nothing")
}

type announcementOutput organizer.Announcement

func (o announcementOutput) Table(w io.Writer) { fmt.Fprint(w, o) }

func (o announcementOutput) String() string {
	text := ""
	if o.Text != "" {
		text = "Subject: " + o.Subject + "\n\n" + strings.TrimSpace(o.Text) + "\n\n"
	}
	text += fmt.Sprintf("%s\nOrders with tickets: %d. Buyers who get a mail: %d.\n", o.Change, o.Orders, o.Mails)
	if o.Refund != nil {
		text += fmt.Sprintf("To be refunded through the payment provider: %s. For you to return by hand: %s.\n",
			console.Money(*o.Refund), console.Money(*o.ByHand))
	}
	return text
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
	change func(confirm bool) error,
) error {
	if !yes {
		if err := change(false); !errors.Is(err, holdfast.ConfirmationRequired) || !a.ask(cmd, "%s", question) {
			return err
		}
	}
	return change(true)
}

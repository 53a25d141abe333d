package organize

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file gets the organizer's confirmation for a change that affects people who have tickets. The shard checks it.

func (c *command) canAsk() bool {
	in, ok := c.InOrStdin().(*os.File)
	return ok && term.IsTerminal(int(in.Fd()))
}

// ask reports whether the person at the terminal answers yes. Without a terminal it returns false.
func (c *command) ask(format string, args ...any) bool {
	if !c.canAsk() {
		return false
	}
	fmt.Fprintf(c.app.Err, format+" [y/N] ", args...)
	answer, err := cli.ReadLine(c.InOrStdin())
	return err == nil && (strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes"))
}

// callConfirmed makes a change. If the shard wants a confirmation that --yes has not given, it asks the question.
// confirm points to that field of the request.
func callConfirmed[In, Out any](c *command, op organizer.Operation[In, Out], in *In, confirm *bool, question string) error {
	_, err := call(c, op, *in)
	if *confirm || !errors.Is(err, holdfast.ConfirmationRequired) || !c.ask("%s", question) {
		return err
	}
	*confirm = true
	_, err = call(c, op, *in)
	return err
}

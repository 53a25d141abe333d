package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/golden"
	"github.com/holdfast-db/holdfast/rpc"
)

// docs/reference/cli.md must match the page generated from the CLI's commands. Run the test with -rewrite to update it.

func TestCommandReferenceIsCurrent(t *testing.T) {
	var page bytes.Buffer
	page.WriteString(
		"# Command line\n\nGenerated from the commands by `go test ./cmd/holdfast -run Reference -rewrite`.\n")
	root := (&app{&cli.App{Console: &console.Console{}}}).rootCommand(nil)
	fmt.Fprintf(&page, "\nEvery command takes:\n\n```\n%s```\n", root.PersistentFlags().FlagUsages())
	describe(&page, root)
	current(t, "../../docs/reference/cli.md", page.Bytes())
}

func TestAnswerReferenceIsCurrent(t *testing.T) {
	var page bytes.Buffer
	page.WriteString(`# Answers

Generated from the code by ` + "`go test ./cmd/holdfast -run Reference -rewrite`" + `.

## Outcomes

The result of a command, as decided by the event's shard. If several refusals apply, the command gets the first one of this list.

| number | name | exit code | message |
|---|---|---|---|
`)
	for _, o := range holdfast.Outcomes() {
		exit := exitOK
		if o != holdfast.OK {
			exit = exitCode(&holdfast.Refusal{Outcome: o})
		}
		fmt.Fprintf(&page, "| %d | `%s` | %d | %s |\n", uint8(o), o.String(), exit, o.Error())
	}
	page.WriteString(`
## Failures

Errors without a decision by the shard. gRPC responses carry the kind as the reason of ` + "`ErrorInfo`" + `.

| number | kind | gRPC code | exit code |
|---|---|---|---|
`)
	for _, k := range holdfast.Kinds() {
		err := &holdfast.Error{Kind: k}
		fmt.Fprintf(&page, "| %d | `%s` | %s | %d |\n", uint8(k), k, status.Code(rpc.Status(err)), exitCode(err))
	}
	fmt.Fprintf(&page, "\nA request of staff that names a refunded ticket by its number, name or id is `invalid` with a code of its own, `%s`.\n",
		holdfast.SubcodeTicketRefunded)
	current(t, "../../docs/reference/answers.md", page.Bytes())
}

// The helper `current` fails the test if the named generated file differs from want. With -rewrite, it updates the file
// first.
func current(t *testing.T, name string, want []byte) {
	t.Helper()
	if *golden.Rewrite {
		must(t, os.WriteFile(name, want, 0o644))
	}
	if readFile(t, name) != string(want) {
		t.Errorf("%s is not current; run go test ./cmd/holdfast -run Reference -rewrite, and read the diff", name)
	}
}

// describe writes a section for each command and help topic.
func describe(page *bytes.Buffer, c *cobra.Command) {
	if c.Hidden {
		return // hidden commands are internal, and are not documented
	}
	if c.HasParent() && !c.HasAvailableSubCommands() {
		fmt.Fprintf(page, "\n## %s\n\n```\n%s\n", c.CommandPath(), strings.TrimSpace(cmp.Or(c.Long, c.Short)))
		if c.Runnable() {
			fmt.Fprintf(page, "\n%s\n", c.UseLine())
		}
		if c.HasExample() {
			fmt.Fprintf(page, "\n%s\n", strings.Trim(c.Example, "\n"))
		}
		own := c.LocalNonPersistentFlags()
		for group := c.Parent(); group.HasParent(); group = group.Parent() {
			own.AddFlagSet(group.PersistentFlags())
		}
		if flags := own.FlagUsages(); flags != "" {
			fmt.Fprintf(page, "\n%s", flags)
		}
		page.WriteString("```\n")
	}
	for _, sub := range c.Commands() {
		describe(page, sub)
	}
}

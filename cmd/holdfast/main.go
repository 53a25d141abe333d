// Command holdfast runs nodes and frontends, and provides the command-line tools for organizers and operators. Most of
// the logic is in the packages client, rpc, node and frontend.
//
// Most command groups (hold, queue, node, …) have one file here. The larger groups have their own packages: event,
// order, payments and venue under internal/, and demo and bench. root.go lists the groups, errors.go maps errors to
// messages and exit codes, and internal/cli has the code that all commands share.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

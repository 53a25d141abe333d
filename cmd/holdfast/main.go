// Command holdfast is the only binary of holdfast. It runs nodes and frontends, and it has the tools of organizers and
// operators. The work is done by the packages client, rpc, node and frontend.
//
// Each noun of the command line (hold, queue, node, …) has one file here, or a package below this one if it needs
// several: event, order, payments, venue, demo and bench. root.go lists the nouns, errors.go has the error messages and
// exit codes, and internal/cli has what all commands share.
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

// Command holdfast runs nodes and frontends, and provides the command-line tools for organizers and operators. Most of
// the logic is in the packages client, rpc, node and frontend.
//
// This package only puts the commands together (root.go), and maps errors to messages and exit codes (errors.go). The
// commands are in cmd/internal: serve runs servers, operate is for operators, organize for organizers, and demo and bench
// start clusters of their own. Package cli has what they share. The tests here run the whole program.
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

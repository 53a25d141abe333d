//go:build linux

// Command jepsen injects faults into holdfast and checks that its guarantees hold. Clients record each request and
// answer in a history, and checkers then search the history for violations. Packages:
//
//   - cluster: starts real processes on real disks, behind proxies or in network namespaces.
//   - testhooks: clock and routing hooks in binaries that are built for this harness.
//   - crashfs: a FUSE file system that loses unsynced writes when its power is cut.
//   - nemesis: the faults, and a schedule that a seed determines.
//   - workload: the clients. They record the answers they receive, for package check.
//   - history: recorded operations, in memory and as a file.
//   - sequential: specifications of a seat, a hold and a counter, for linearizability. They share no code with fsm.
//   - check: checks a history against package sequential, the reference model (internal/testkit/refmodel), the log and real time.
//   - sim: simulation of whole clusters in virtual time, with the product's nodes and frontends.
//
// Run "go run ./jepsen" to list the commands. See docs/internals/testing.md.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

type subcommand struct {
	name, description string
	run               func(ctx context.Context, args []string, stdout, stderr io.Writer) error
}

func commands() []subcommand {
	return []subcommand{
		{"run", "inject faults into a cluster of real processes under load, and check what clients saw", runCommand},
		{"sim", "the same for whole clusters in virtual time, thousands of times faster", simCommand},
		{
			"faultinject",
			"plant each bug of jepsen/bugs in the product, and check that the tests detect it",
			faultInjectCommand,
		},
		{"check", "check saved histories again, or convert them", checkCommand},
	}
}

// errViolations means that the run completed and found a violated guarantee.
var errViolations = errors.New("guarantees were violated")

// Exit codes.
const (
	exitOK         = 0
	exitFailed     = 1 // the run could not be completed
	exitUsage      = 2
	exitViolations = 3
)

func main() {
	runSimWorkerProcess(os.Args)
	runCrashfsProcess(os.Args)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	for _, c := range commands() {
		if len(args) == 0 || args[0] != c.name {
			continue
		}
		err := c.run(ctx, args[1:], stdout, stderr)
		switch {
		case err == nil, errors.Is(err, flag.ErrHelp):
			return exitOK
		case errors.Is(err, errViolations):
			return exitViolations
		case errors.Is(err, errUsage):
			fmt.Fprintln(stderr, "jepsen:", err)
			return exitUsage
		default:
			fmt.Fprintln(stderr, "jepsen:", err)
			return exitFailed
		}
	}
	fmt.Fprintln(stderr, "usage: go run ./jepsen COMMAND [flags]; every command has -h")
	for _, c := range commands() {
		fmt.Fprintf(stderr, "  %-11s %s\n", c.name, c.description)
	}
	return exitUsage
}

// errUsage marks errors in the arguments.
var errUsage = errors.New("usage")

// parseFlags parses flags and returns the remaining arguments.
func parseFlags(set *flag.FlagSet, args []string, stderr io.Writer) ([]string, error) {
	set.SetOutput(stderr)
	if err := set.Parse(args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			return nil, err
		}
		return nil, errUsage // the flag package has printed the reason
	}
	return set.Args(), nil
}

// outputDir creates the folder that a --dir flag names, or a temporary one, and returns its absolute path.
func outputDir(dir, command string) (_ string, err error) {
	if dir == "" {
		dir, err = os.MkdirTemp("", "holdfast-"+command+"-")
	} else {
		err = os.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return "", err
	}
	return filepath.Abs(dir)
}

// printResult prints a command's result as JSON or with printText. It returns errViolations if violations is not zero.
func printResult(to io.Writer, format string, result any, printText func(io.Writer) error, violations int) (err error) {
	if format == "json" {
		err = json.NewEncoder(to).Encode(result)
	} else {
		err = printText(to)
	}
	if err == nil && violations > 0 {
		return errViolations
	}
	return err
}

//go:build linux

package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/jepsen/internal/check"
)

// This file reports which kinds of commands the replicated logs of a run contain.

// everyKindAfter is the duration from which a run of all workloads must send every kind of command.
const everyKindAfter = time.Minute

// countCommands adds commands that were read from the logs to the result.
func (r *runner) countCommands(counts map[command.Kind]int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for kind, n := range counts {
		r.result.Commands[kind.String()] += n
	}
}

// checkEveryKind lists the kinds of commands that no log contains. In a long run they are a violation.
func (r *runner) checkEveryKind() {
	for _, kind := range command.Kinds() {
		if r.result.Commands[kind.String()] == 0 {
			r.result.NeverSent = append(r.result.NeverSent, kind.String())
		}
	}
	o := r.options
	if len(r.result.NeverSent) > 0 && o.workloads == "all" && o.shards > 1 && o.duration >= everyKindAfter &&
		r.result.Seconds >= everyKindAfter.Seconds() {
		message := "no log contains " + strings.Join(r.result.NeverSent, ", ") + ": let a workload send every kind"
		r.addViolation("", check.Violation{Check: "commands", Message: message}, "")
	}
}

func (r *runResult) printCommands(to io.Writer) {
	kinds := command.Kinds()
	fmt.Fprintf(to, "%d of %d kinds of commands are in the logs:", len(kinds)-len(r.NeverSent), len(kinds))
	for i, kind := range kinds {
		if i%3 == 0 {
			fmt.Fprintln(to)
		}
		fmt.Fprintf(to, "  %-25s %9d", kind, r.Commands[kind.String()])
	}
	fmt.Fprintln(to)
	for _, name := range slices.Sorted(maps.Keys(r.Exchanges)) {
		fmt.Fprintf(to, "  %-40s %9d\n", name, r.Exchanges[name])
	}
}

//go:build linux

package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"

	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// checkResult is the output of the check command for one file.
type checkResult struct {
	File            string            `json:"file"`
	Workload        string            `json:"workload"`
	Operations      int               `json:"operations"`
	Violations      []check.Violation `json:"violations"`
	UndecidedChecks int               `json:"unknown_checks"`
}

func checkCommand(_ context.Context, args []string, stdout, stderr io.Writer) error {
	set := flag.NewFlagSet("jepsen check FILE…", flag.ContinueOnError)
	edn := set.Bool("edn", false, "print the operations as a Jepsen history in EDN, without checking them")
	page := set.String("draw", "",
		"draw the smallest part of the history that is impossible, as an HTML page in this `file`; for one history only")
	format := set.String("o", "text", "text or json")
	files, err := parseFlags(set, args, stderr)
	if err != nil {
		return err
	}
	if len(files) == 0 || *format != "text" && *format != "json" || *page != "" && len(files) > 1 {
		return fmt.Errorf("%w: jepsen check [--edn] [--draw PAGE] [-o text|json] FILE…", errUsage)
	}
	failed := false
	for _, file := range files {
		h, err := history.Load(file)
		if err != nil {
			return err
		}
		if *edn {
			if err := h.WriteEDN(stdout); err != nil {
				return err
			}
			continue
		}
		c := checkResult{File: file, Workload: h.Workload, Operations: h.Count(), Violations: check.Check(h)}
		for _, v := range c.Violations {
			if v.Check == check.Undecided {
				c.UndecidedChecks++
			}
		}
		failed = failed || len(c.Violations) > 0
		if *page != "" {
			if err := drawSmallestFailure(h, *page); err != nil {
				return err
			}
		}
		if err := c.print(stdout, *format); err != nil {
			return err
		}
	}
	if failed {
		return errViolations
	}
	return nil
}

func (c checkResult) print(to io.Writer, format string) error {
	if format == "json" {
		if c.Violations == nil {
			c.Violations = []check.Violation{}
		}
		return json.NewEncoder(to).Encode(c)
	}
	_, err := fmt.Fprintf(to, "%s: %s, %d operations, %d violations\n",
		c.File, c.Workload, c.Operations, len(c.Violations))
	for _, v := range c.Violations {
		fmt.Fprintf(to, "  %s\n", v)
	}
	return err
}

// drawSmallestFailure saves an HTML page that shows contradictory answers in the history; see check.SmallestFailure. It
// does nothing if there are none.
func drawSmallestFailure(h *history.History, path string) error {
	page, ok := check.SmallestFailure(h)
	if !ok {
		return nil
	}
	return os.WriteFile(path, page, 0o644)
}

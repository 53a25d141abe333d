//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// bugsDir is the folder of the planted bugs, relative to the module's root.
const bugsDir = "jepsen/bugs"

// A bug is a mistake that a programmer could make, stored as a patch in bugsDir. The head of the patch describes it:
//
//	Bug: Holds expire one leader tick before their deadline.
//	Invariant: I4
//	Caught-by: test fsm TestHoldExpiresAndReturnsSeats
//	Caught-by: sim --plan partitions
//	Checks: replay linearizable order log final durable
//
// The lines Caught-by are tried in their order until one detects the bug. Each must first pass without the bug. Bugs
// are patches so that no reader of the product meets one behind a build tag.
type bug struct {
	name      string     // the file's name without .patch
	what      string     // what the patched product does
	invariant string     // the invariant of docs/concepts/invariants.md that it breaks
	detectors []detector // cheapest first
	checks    []string   // the checks of "sim" and "run" whose violation counts as detecting it
	diff      string
}

// A detector is a run that must notice a bug.
type detector struct {
	level string // one of levels
	// args are a package's folder and the names of tests for the level "test", and otherwise flags of the command.
	args []string
}

// levels are the kinds of detectors: Go tests, "jepsen sim" and "jepsen run".
var levels = []string{"test", "sim", "run"}

func (d detector) String() string { return d.level + " " + strings.Join(d.args, " ") }

// loadBugs reads all planted bugs of the module in the folder root.
func loadBugs(root string) (bugs []bug, err error) {
	entries, err := os.ReadDir(filepath.Join(root, bugsDir))
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		patch, err := os.ReadFile(filepath.Join(root, bugsDir, entry.Name()))
		if err != nil {
			return nil, err
		}
		b, err := parseBug(strings.TrimSuffix(entry.Name(), ".patch"), string(patch))
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", bugsDir, entry.Name(), err)
		}
		bugs = append(bugs, b)
	}
	return bugs, nil
}

func parseBug(name, patch string) (bug, error) {
	head, diff, _ := strings.Cut(patch, "\n\n")
	b := bug{name: name, diff: diff}
	for line := range strings.SplitSeq(head, "\n") {
		key, value, _ := strings.Cut(line, ": ")
		words := strings.Fields(value)
		switch {
		case key == "Bug":
			b.what = value
		case key == "Invariant":
			b.invariant = value
		case key == "Caught-by" && len(words) >= 3:
			b.detectors = append(b.detectors, detector{level: words[0], args: words[1:]})
		case key == "Checks":
			b.checks = words
		default:
			return b, fmt.Errorf("cannot read the line %q", line)
		}
	}
	if b.what == "" || b.invariant == "" || len(b.detectors) == 0 {
		return b, errors.New("the head needs the lines Bug, Invariant and Caught-by")
	}
	return b, nil
}

var patchedFile = regexp.MustCompile(`(?m)^\+\+\+ b/(\S+)`)

// plant applies the patch to copies of the files that it touches, and returns the path of a file for the -overlay flag
// of the go command. It writes only to the folder dir, which it creates; the module in root stays as it is.
func (b *bug) plant(ctx context.Context, root, dir string) (overlay string, err error) {
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	copies := map[string]string{}
	for _, match := range patchedFile.FindAllStringSubmatch(b.diff, -1) {
		original := filepath.Join(root, match[1])
		copies[original] = filepath.Join(dir, match[1])
		if err := copyIfExists(original, copies[original]); err != nil {
			return "", err
		}
	}
	apply := exec.CommandContext(ctx, "git", "apply")
	apply.Dir = dir
	apply.Stdin = strings.NewReader(b.diff)
	// If git found a repository above dir, it would take the paths as relative to that.
	apply.Env = append(os.Environ(), "GIT_DIR="+os.DevNull)
	if out, err := apply.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s/%s.patch does not apply: %w\n%s", bugsDir, b.name, err, out)
	}
	content, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return "", err
	}
	overlay = filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, content, 0o644)
}

// copyIfExists creates the folder of the file to, and copies from there unless it is missing: a patch may add a file.
func copyIfExists(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	content, err := os.ReadFile(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o644)
}

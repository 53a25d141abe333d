//go:build unix

package main

// This file decides which lines may be mutated.

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A lineSet has ranges of lines for each file. A file's name is relative to the module's folder.
type lineSet map[string][]lineRange

type lineRange struct{ first, last int }

var wholeFile = []lineRange{{1, math.MaxInt}}

func (s lineSet) has(file string, line int) bool {
	return slices.ContainsFunc(s[file], func(r lineRange) bool { return r.first <= line && line <= r.last })
}

func selectLines(cfg config, out io.Writer) (lineSet, error) {
	if cfg.only != nil {
		lines := lineSet{}
		for _, name := range cfg.only {
			file, _, _ := strings.Cut(name, ":")
			lines[file] = wholeFile
		}
		return lines, nil
	}
	chosen, err := allLines(cfg.root, cfg.files)
	if err != nil || cfg.base == "" && len(cfg.files) > 0 {
		return chosen, err
	}
	base := cfg.base
	if base == "" {
		if base, err = defaultBase(cfg.root); err != nil {
			return nil, err
		}
	}
	commit, err := git(cfg.root, "log", "-1", "--format=%h (%s)", base, "--")
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(out, "Changes since %s\n", commit)
	return changedLines(cfg.root, base, cfg.files)
}

// allLines returns the lines of files, and of the files in and below folders.
func allLines(root string, paths []string) (lineSet, error) {
	lines := lineSet{}
	for _, path := range paths {
		if !filepath.IsAbs(path) {
			path = filepath.Join(root, path)
		}
		err := filepath.WalkDir(path, func(file string, _ fs.DirEntry, err error) error {
			lines[relative(root, file)] = wholeFile
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return lines, nil
}

// defaultBase returns the nearest usual base from which a Go file differs. On main, that is HEAD if there are
// uncommitted changes, or else what was last pushed, or else the commit before HEAD.
func defaultBase(root string) (string, error) {
	for _, branch := range []string{"main", "origin/main"} {
		base, err := git(root, "merge-base", "HEAD", branch)
		if err != nil {
			continue // there is no such branch
		}
		if lines, err := changedLines(root, base, nil); err != nil || len(lines) > 0 {
			return base, err
		}
	}
	base, err := git(root, "rev-parse", "--verify", "HEAD~1")
	if err != nil {
		return "", errors.New("found no commit to compare with: give a base, or files")
	}
	return base, nil
}

// diffHeader matches the header of a file, with its new name, or that of a hunk, with its first line and their number.
var diffHeader = regexp.MustCompile(`(?m)^(?:--- .*\n\+\+\+ (.*?)\t?$|@@ -\S+ \+(\d+)(?:,(\d+))? @@)`)

// changedLines returns the lines of Go files in the working tree that base does not have, with all lines of untracked
// files. If there are paths, it looks only at them.
func changedLines(root, base string, paths []string) (lineSet, error) {
	diff, err := git(root, append([]string{"diff", "--unified=0", "--inter-hunk-context=0", "--find-renames",
		"--relative", "--no-prefix", "--no-color", "--no-ext-diff", base, "--"}, paths...)...)
	if err != nil {
		return nil, err
	}
	lines := lineSet{}
	file := ""
	for _, header := range diffHeader.FindAllStringSubmatch(diff, -1) {
		if header[1] != "" {
			file = header[1]
			continue
		}
		first, _ := strconv.Atoi(header[2])
		count, err := strconv.Atoi(header[3])
		if err != nil {
			count = 1 // which git leaves out
		}
		if strings.HasSuffix(file, ".go") {
			lines[file] = append(lines[file], lineRange{first, first + count - 1})
		}
	}
	untracked, err := git(root, append([]string{"ls-files", "-z", "--others", "--exclude-standard", "--"}, paths...)...)
	for file := range strings.SplitSeq(untracked, "\x00") {
		if strings.HasSuffix(file, ".go") {
			lines[file] = wholeFile
		}
	}
	return lines, err
}

func git(root string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("git", append([]string{"-C", root}, args...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}

func relative(root, path string) string {
	return strings.TrimPrefix(strings.TrimPrefix(path, root), "/")
}

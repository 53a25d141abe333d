package main

import (
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// TestDocumentedCommandsExist parses every holdfast command line of the README and the docs, from code blocks and from
// inline code, and checks that the command and its flags exist. Nothing is executed.
func TestDocumentedCommandsExist(t *testing.T) {
	checked := 0
	for page, text := range docPages(t) {
		for _, line := range documentedCommands(text) {
			checked++
			if err := checkCommandLine(line); err != nil {
				t.Errorf("%s: %q: %v", page, strings.Join(line, " "), err)
			}
		}
	}
	if checked < 100 {
		t.Errorf("only %d command lines were found, want at least 100", checked)
	}
}

// docPages returns the texts of the README and the docs by their paths.
func docPages(t *testing.T) map[string]string {
	pages := map[string]string{}
	for _, pattern := range []string{"../../README.md", "../../docs/*.md", "../../docs/*/*.md"} {
		paths, err := filepath.Glob(pattern)
		if len(paths) == 0 {
			t.Fatalf("nothing matches %s: %v", pattern, err)
		}
		for _, path := range paths {
			pages[path] = readFile(t, path)
		}
	}
	return pages
}

// TestWrongCommandLinesAreFound shows that checkCommandLine rejects each kind of mistake.
func TestWrongCommandLinesAreFound(t *testing.T) {
	for _, line := range []string{"evnt list", "event lst", "event list --all", "cluster health --timeout soon", "version herd"} {
		if checkCommandLine(strings.Fields(line)) == nil {
			t.Errorf("%q was accepted", line)
		}
	}
}

var (
	inlineCode   = regexp.MustCompile("`([^`\n]+)`")
	continuation = regexp.MustCompile(`\\\n\s*`)
	separator    = regexp.MustCompile(`&&|\|\||[|;#<>)]`)
	word         = regexp.MustCompile(`(?:[^\s"']|"[^"]*"|'[^']*')+`)
)

// documentedCommands returns the arguments of each holdfast command line that appears in a documentation page.
func documentedCommands(page string) (lines [][]string) {
	verbs := map[string]bool{} // the set of all subcommands, such as "order show"
	for _, noun := range (&app{&cli.App{Console: &console.Console{}}}).rootCommand(nil).Commands() {
		for _, verb := range noun.Commands() {
			verbs[noun.Name()+" "+verb.Name()] = true
		}
	}
	add := func(code string) {
		for _, part := range separator.Split(code, -1) {
			words := word.FindAllString(part, -1)
			at := slices.IndexFunc(words, func(w string) bool {
				return w == "holdfast" || w == "./holdfast" || w == "./cmd/holdfast"
			})
			// Skip commands that do not run holdfast, including "go build" and "go test" on its package.
			if at < 0 ||
				at > 0 && slices.ContainsFunc(words[:at], func(w string) bool { return w == "build" || w == "test" }) {
				continue
			}
			if words[len(words)-1] == "&" { // a trailing & is shell syntax, not an argument
				words = words[:len(words)-1]
			}
			lines = append(lines, words[at+1:])
		}
	}
	for i, part := range strings.Split(page, "```") {
		if i%2 == 0 {
			for _, m := range inlineCode.FindAllStringSubmatch(part, -1) {
				words := strings.Fields(m[1])
				switch {
				case len(words) > 1 && words[0] == "holdfast":
					add(m[1])
				case len(words) > 1 && verbs[words[0]+" "+words[1]]:
					add("holdfast " + m[1])
				}
			}
			continue
		}
		for line := range strings.SplitSeq(continuation.ReplaceAllString(part, " "), "\n") {
			if code := strings.TrimPrefix(strings.TrimSpace(line), "$ "); commandStart.MatchString(code) {
				add(code)
			}
		}
	}
	return lines
}

// commandStart matches the start of a shell command, to tell it apart from printed output that also mentions holdfast.
var commandStart = regexp.MustCompile(`^(\S+=\S+ )*(go run |(\./)?holdfast |.*[|&] *(\./)?holdfast )`)

// checkCommandLine finds the command and parses its flags and arguments.
func checkCommandLine(line []string) error {
	root := (&app{&cli.App{Console: &console.Console{}}}).rootCommand(nil)
	line = slices.DeleteFunc(slices.Clone(line), func(w string) bool {
		return strings.HasPrefix(w, "[") || strings.HasSuffix(w, "]") || w == "…"
	})
	for i := range line {
		if line[i] == "N" { // the docs use N as a placeholder for a number
			line[i] = "1"
		}
	}
	cmd, rest, err := root.Find(line)
	if err != nil {
		return err
	}
	if cmd.HasSubCommands() && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") {
		return errors.New("there is no such command")
	}
	// The docs may end a command with a flag and omit its value. Add a dummy value so that it parses.
	if len(rest) > 0 {
		name, isFlag := strings.CutPrefix(rest[len(rest)-1], "--")
		if f := cmd.Flags().Lookup(name); isFlag && f != nil && f.NoOptDefVal == "" {
			rest = append(rest, "0")
		}
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return err
	}
	args := cmd.Flags().Args()
	if len(args) == 0 { // the docs may mention a command without its required arguments
		return nil
	}
	return cmd.ValidateArgs(args)
}

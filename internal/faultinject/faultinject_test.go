package faultinject

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// TestEveryFaultHasASite checks that each listed fault is implemented, that is, some non-test code calls Active with
// it.
func TestEveryFaultHasASite(t *testing.T) {
	sites, constants := sites(t), constants(t)
	for _, d := range All() {
		name, ok := constants[d.Fault]
		if !ok || sites[name] == 0 {
			t.Errorf("%s is in the list, but no code injects it", d.Fault)
		}
		if !regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`).MatchString(string(d.Fault)) ||
			!regexp.MustCompile(`^I([1-9]|1[0-8])$`).MatchString(d.Invariant) ||
			d.What == "" {
			t.Errorf("%+v has no description", d)
		}
		delete(constants, d.Fault)
		delete(sites, name)
	}
	for fault := range constants {
		t.Errorf("%s is not in the list", fault)
	}
	for name := range sites {
		t.Errorf("faultinject.%s is not in the list", name)
	}
}

// sites counts the calls to Active in non-test code. The map key is the name of the Fault constant that is passed.
func sites(t *testing.T) map[string]int {
	call, found := regexp.MustCompile(`faultinject\.Active\((?:faultinject\.)?(\w+)\)`), map[string]int{}
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") ||
			strings.Contains(path, "internal/faultinject/") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, m := range call.FindAllSubmatch(source, -1) {
			found[string(m[1])]++
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// constants returns the name of every constant of type Fault.
func constants(t *testing.T) map[Fault]string {
	f, err := parser.ParseFile(token.NewFileSet(), "faultinject.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	names := map[Fault]string{}
	ast.Inspect(f, func(n ast.Node) bool {
		if v, ok := n.(*ast.ValueSpec); ok && len(v.Values) == 1 {
			if of, typed := v.Type.(*ast.Ident); typed && of.Name == "Fault" {
				names[Fault(strings.Trim(v.Values[0].(*ast.BasicLit).Value, `"`))] = v.Names[0].Name
			}
		}
		return true
	})
	return names
}

// TestAProductionBuildHasNoTrace checks that a production binary contains no strings or function names that belong to
// fault injection. As a control, a long run must find them in a binary built with the tag faultinject.
func TestAProductionBuildHasNoTrace(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program, which takes some time")
	}
	// The list includes the package's name, which would appear in the binary's function and file names.
	traces := []string{EnvVar, "faultinject"}
	traces = append(traces, "node.wallClock.", "node.answerEarly", "node.savePreviousView", "node.swapForPreviousView")
	for _, d := range All() {
		traces = append(traces, d.What)
	}
	for _, with := range soak.Pick([]bool{false}, []bool{false, true}) {
		binary := filepath.Join(t.TempDir(), "holdfast")
		args := []string{"build", "-ldflags=-s -w", "-o", binary}
		if with {
			args = append(args, "-tags", "faultinject")
		}
		if out, err := exec.Command("go", append(args, "github.com/holdfast-db/holdfast/cmd/holdfast")...).
			CombinedOutput(); err != nil {
			t.Fatalf("go %v: %v\n%s", args, err, out)
		}
		code, err := os.ReadFile(binary)
		if err != nil {
			t.Fatal(err)
		}
		for _, trace := range traces {
			if strings.Contains(string(code), trace) != with {
				t.Errorf("a build with faults: %v; it has %q: %v", with, trace, !with)
			}
		}
		var version struct {
			Tags []string `json:"test_tags"`
		}
		output, err := exec.Command(binary, "version", "-o", "json").Output()
		if err = errors.Join(
			err,
			json.Unmarshal(output, &version),
		); err != nil ||
			slices.Contains(version.Tags, "faultinject") != with {
			t.Errorf("a build with faults: %v; its version says %s, %v", with, output, err)
		}
	}
}

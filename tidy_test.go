package holdfast_test

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file enforces the project's rules on imports, deterministic state machines, code size, package names and links.
// Each rule is a function that returns a list of violations, so that TestRulesCatchViolations can test it.

const module = "github.com/holdfast-db/holdfast"

// allowedImports lists, for each package, the packages of this module that it may import. The permission is transitive:
// if A may import B and B may import C, then A may import C. Unlisted packages may import anything.
var allowedImports = map[string][]string{
	"":                   {},
	"fsm/command":        {""},
	"fsm/faultinject":    {},
	"fsm/draw":           {""},
	"timezone":           {"fsm/command"},
	"fsm/invariant":      {},
	"fsm/frame":          {"", "fsm/invariant"},
	"fsm/container":      {"fsm/frame"},
	"fsm/auditlog":       {"fsm/frame"},
	"fsm/moves":          {"fsm/frame"},
	"fsm/pictures":       {"fsm/command", "fsm/frame"},
	"fsm/sales":          {"fsm/command", "fsm/frame"},
	"fsm/dedup":          {"fsm/command", "fsm/container", "fsm/draw"},
	"fsm/accesscode":     {"fsm/command", "fsm/container"},
	"fsm/seating":        {"fsm/command", "fsm/container"},
	"fsm":                {"fsm/sales", "fsm/draw", "fsm/dedup", "fsm/auditlog", "fsm/pictures", "fsm/moves", "fsm/accesscode", "fsm/seating"},
	"fsm/model":          {"fsm/command", "fsm/draw"}, // not fsm: the model must not repeat the machine's bugs
	"fsm/directory":      {"fsm/auditlog", "fsm/command"},
	"node":               {"internal/loopback", "timezone", "node/outbox", "node/admission", "node/holdclock", "node/personkeys", "node/raftlog", "node/storage", "node/transport", "node/upgrade", "node/tally"},
	"identity":           {""},
	"admin":              {"identity"},
	"identity/authority": {"identity", "internal/atomicfile"},
	"access":             {"fsm/command", "identity"},
	"rpc/api":            {},
	"rpc/convert": {"node/admission", "timezone", "access", "fsm/directory", "rpc/api", "node/outbox",
		"internal/pace"},
	"rpc":                   {"timezone", "node", "rpc/convert", "tracing"},
	"client":                {"client/retry", "fsm/sales", "fsm/draw", "rpc/api", "fsm/command"},
	"payment":               {"", "internal/filemode"},
	"frontend":              {"frontend/checkout", "frontend/page", "frontend/dashboard", "frontend/ticket", "frontend/yamlfile", "frontend/eventinfo", "frontend/staff"}, // neither node nor fsm: a frontend is stateless
	"frontend/checkout":     {"internal/loopback", "frontend/eventcache", "frontend/overload", "frontend/person", "frontend/settlement", "frontend/ordersummary", "tracing"},
	"frontend/eventcache":   {"timezone", "frontend/queue", "frontend/httpcache"},
	"frontend/queue":        {"internal/timing", "client", "frontend/apierror", "frontend/mac", "frontend/locale"},
	"frontend/eventinfo":    {"timezone", "frontend/locale"},
	"frontend/overload":     {""},
	"frontend/apierror":     {""},
	"frontend/locale":       {""},
	"frontend/mac":          {},
	"frontend/visitor":      {"internal/timing"},
	"jepsen/history":        {"fsm/command"},
	"jepsen/check":          {"jepsen/model", "fsm/model"},
	"jepsen/crashfs":        {}, // a general-purpose file system for tests; needs nothing of holdfast
	"jepsen/model":          {"jepsen/history"},
	"jepsen/workload":       {"client", "frontend/visitor", "jepsen/history", "payment/sandbox"},
	"payment/stripe":        {"payment"},
	"payment/sandbox":       {"internal/timing", "payment"},
	"payment/paymenttest":   {"payment"},
	"frontend/page":         {"frontend/locale", "frontend/httpcache"},
	"frontend/httpcache":    {},
	"node/outbox":           {"fsm", "payment"}, // needs payment for the provider's rate budget
	"frontend/settlement":   {"internal/timing", "timezone", "client", "payment"},
	"frontend/person":       {"internal/timing", "client", "frontend/secretfile"},
	"frontend/secretfile":   {"", "frontend/reload", "internal/filemode"},
	"frontend/reload":       {},
	"frontend/sheet":        {"", "internal/pace"},
	"frontend/report":       {"frontend/person", "frontend/sheet", "frontend/eventinfo"},
	"frontend/orderdesk":    {"frontend/report", "frontend/ticket"},
	"frontend/dashboard":    {"frontend/orderdesk", "frontend/staff"},
	"frontend/staff":        {"client", "frontend/apierror", "identity"},
	"frontend/ordersummary": {"timezone", "client", "frontend/locale"},
	"frontend/ticket":       {"frontend/ordersummary"},
	"frontend/mail":         {"internal/loopback", "payment", "frontend/person", "frontend/eventinfo", "frontend/ordersummary", "frontend/yamlfile"},
	"frontend/notify":       {"payment", "frontend/person", "frontend/ordersummary", "frontend/yamlfile"},
	"frontend/yamlfile":     {},
	"client/retry":          {""},
	"client/login":          {"client"},
	"node/holdclock":        {""},
	"node/disk":             {"", "node/disk/wal"},
	"node/archive":          {"fsm", "fsm/directory", "node/disk"},
	"node/storage":          {"node/archive"},
	"node/transport":        {""},
	"node/upgrade":          {"fsm/command"},
	"node/tally":            {"fsm/command"},
	"node/metrics":          {"node"},
	"tracing":               {"fsm/command"},
	"internal/loopback":     {},
	"internal/atomicfile":   {},
	"internal/filemode":     {},
	"internal/pace":         {},
	"internal/timing":       {},
	"node/raftlog":          {},
	"node/personkeys":       {"internal/timing", "node/disk"},
	"node/admission":        {""}, // must not import node, so that simulations can run it alone

	"cmd/holdfast/internal/suggest":       {},
	"cmd/holdfast/internal/eventfile":     {"timezone", "cmd/holdfast/internal/suggest"},
	"cmd/holdfast/internal/console":       {"client"},
	"cmd/holdfast/internal/cli":           {"client/login", "identity", "tracing", "frontend/sheet", "cmd/holdfast/internal/console", "cmd/holdfast/internal/suggest"},
	"cmd/holdfast/internal/clusterstatus": {"internal/timing", "node/upgrade", "cmd/holdfast/internal/console"},
}

// importableByAll is the one package that every package may import. It has no dependencies, and does nothing in a
// production build.
const importableByAll = "fsm/faultinject"

// drandModules matches the crypto packages that fsm/draw needs to verify values from drand, a public randomness
// service. See decision 37 in docs/decisions.
const drandModules = `^(github\.com/cloudflare/circl|golang\.org/x/(crypto|sys))/.*`

// allowedModules matches the third-party packages that a package may import, directly or indirectly. ^$ allows none.
var allowedModules = map[string]*regexp.Regexp{
	"":                regexp.MustCompile(`^$`),
	"fsm":             regexp.MustCompile(drandModules + `$`),
	"fsm/command":     regexp.MustCompile(`^$`),
	"fsm/faultinject": regexp.MustCompile(`^$`),
	"fsm/draw":        regexp.MustCompile(drandModules + `$`),
	"fsm/model":       regexp.MustCompile(drandModules + `$`),
	"fsm/directory":   regexp.MustCompile(`^$`),
	"rpc/api":         regexp.MustCompile(`^(google\.golang\.org|golang\.org/x)/`),
	"client":          regexp.MustCompile(drandModules + `|^(google\.golang\.org|golang\.org/x)/`),
	"payment":         regexp.MustCompile(`^$`),
	"payment/sandbox": regexp.MustCompile(`^$`),
	"payment/stripe":  regexp.MustCompile(`^github\.com/stripe/stripe-go/v76`),
	"frontend/locale": regexp.MustCompile(`^(github\.com/leonelquinteros/gotext|golang\.org/x/text)(/|$)`),
	"frontend/page":   regexp.MustCompile(`^(github\.com/leonelquinteros/gotext|golang\.org/x/text)(/|$)`),
	"node/admission":  regexp.MustCompile(`^$`),
	"node/holdclock":  regexp.MustCompile(`^$`),
	"client/retry":    regexp.MustCompile(`^$`),
}

type goListPackage struct {
	ImportPath string
	Deps       []string
	Standard   bool
}

func mayImport(pkg, dep string) bool {
	return slices.ContainsFunc(allowedImports[pkg], func(next string) bool { return next == dep || mayImport(next, dep) })
}

func checkImports(pkg string, deps []string) (violations []string) {
	_, restricted := allowedImports[pkg]
	for _, dep := range deps {
		internal, isInternal := strings.CutPrefix(dep, module)
		internal = strings.TrimPrefix(internal, "/")
		switch {
		case isInternal && restricted && internal != importableByAll && !mayImport(pkg, internal):
			violations = append(violations, fmt.Sprintf("%q must not import %q, not even indirectly: see docs/architecture.md and allowedImports", pkg, internal))
		case !isInternal && strings.Contains(strings.Split(dep, "/")[0], ".") && allowedModules[pkg] != nil && !allowedModules[pkg].MatchString(dep):
			violations = append(violations, fmt.Sprintf("%q must not import %s, not even indirectly: see allowedModules", pkg, dep))
		}
	}
	return violations
}

func TestImports(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-json=ImportPath,Deps,Standard", "./...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	seen := map[string]bool{}
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goListPackage
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		pkg, internal := strings.CutPrefix(p.ImportPath, module)
		if !internal {
			continue
		}
		pkg = strings.TrimPrefix(pkg, "/")
		seen[pkg] = true
		for _, c := range checkImports(pkg, p.Deps) {
			t.Error(c)
		}
	}
	for _, must := range []string{"", "fsm", "fsm/command", "node", "rpc", "client", "cmd/holdfast"} {
		if !seen[must] {
			t.Errorf("package %q does not exist: update allowedImports and this list", must)
		}
	}
}

// checkFileCycles reports dependency cycles among the files of one package. Decision 61 in docs/decisions forbids them.
func checkFileCycles(fset *token.FileSet, files []*ast.File, imports types.Importer) (violations []string) {
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	pkg, err := (&types.Config{Importer: imports}).Check("checked", fset, files, info)
	if err != nil {
		return []string{err.Error()}
	}
	uses := map[string]map[string]string{} // uses[a][b] is a name that file a uses and file b declares
	for id, object := range info.Uses {
		from, to := fset.Position(id.Pos()).Filename, fset.Position(object.Pos()).Filename
		if object.Pkg() == pkg && from != to {
			if uses[from] == nil {
				uses[from] = map[string]string{}
			}
			uses[from][to] = max(uses[from][to], id.Name)
		}
	}
	for _, start := range slices.Sorted(maps.Keys(uses)) {
		paths := map[string]string{} // the shortest chain of uses from start to each file
		for queue := []string{start}; len(queue) > 0; queue = queue[1:] {
			for to, name := range uses[queue[0]] {
				if paths[to] == "" {
					paths[to] = fmt.Sprintf("%s → %s (%s)", paths[queue[0]], to, name)
					queue = append(queue, to)
				}
			}
		}
		if paths[start] != "" {
			violations = append(violations, "cyclic use: "+start+paths[start])
		}
	}
	return violations
}

func TestFilesHaveNoCycles(t *testing.T) {
	dirs := []string{"./fsm", "./node", "./frontend"}
	list := append([]string{"list", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, dirs...)
	out, err := exec.Command("go", list...).Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	compiled := map[string]string{}
	for line := range strings.Lines(string(out)) {
		pkg, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[pkg] = file
	}
	fset := token.NewFileSet()
	imports := importer.ForCompiler(fset, "gc", func(pkg string) (io.ReadCloser, error) { return os.Open(compiled[pkg]) })
	for _, dir := range dirs {
		pkg, err := build.ImportDir(dir, 0)
		must(t, err)
		files := make([]*ast.File, len(pkg.GoFiles))
		for i, name := range pkg.GoFiles {
			if files[i], err = parser.ParseFile(fset, path.Join(dir, name), nil, 0); err != nil {
				t.Fatal(err)
			}
		}
		for _, c := range checkFileCycles(fset, files, imports) {
			t.Error(c)
		}
	}
}

func TestCycleThroughAMethodIsFound(t *testing.T) {
	fset := token.NewFileSet()
	var files []*ast.File
	for i, source := range []string{"type T int; func a(t T) { t.b() }", "func (T) b() {}", "var c T"} {
		f, err := parser.ParseFile(fset, fmt.Sprint(i, ".go"), "package x; "+source, 0)
		must(t, err)
		files = append(files, f)
	}
	want := []string{"cyclic use: 0.go → 1.go (b) → 0.go (T)", "cyclic use: 1.go → 0.go (T) → 1.go (b)"}
	if got := checkFileCycles(fset, files, nil); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// bannedInMachines lists the packages that a deterministic state machine must not import, each with the alternative.
var bannedInMachines = map[string]string{
	`"time"`:      "the log entry carries the time; use the constants of package holdfast for durations",
	`"math/rand"`: "the client sends random values in the command", `"math/rand/v2"`: "the client sends random values in the command",
	`"os"`: "a state machine does no I/O", `"net"`: "a state machine does no I/O",
	`"sync"`: "the caller of a state machine locks it", `"sync/atomic"`: "the caller of a state machine locks it",
}

// bannedExcept lists the files and folders that may import a banned package, with the reason.
var bannedExcept = map[string]string{
	"fsm/container/array.go": `"sync/atomic"`, // its copy-on-write views are released from other goroutines
	"fsm/faultinject/on.go":  `"os"`,          // excluded from production builds
	"fsm/model":              `"time"`,        // for time.Duration; only tests and checks run the model
}

func checkMachineFile(name string, f *ast.File) (violations []string) {
	for _, imp := range f.Imports {
		excepted := bannedExcept[name] == imp.Path.Value || bannedExcept[path.Dir(name)] == imp.Path.Value
		if instead, banned := bannedInMachines[imp.Path.Value]; banned && !excepted {
			violations = append(violations, fmt.Sprintf("%s imports %s: %s", name, imp.Path.Value, instead))
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			violations = append(violations, name+" starts a goroutine: a state machine runs in its caller's goroutine")
		case *ast.Ident:
			if n.Name == "float64" || n.Name == "float32" {
				violations = append(violations, name+" uses "+n.Name+": floating point can differ between replicas; use integers")
			}
		}
		return true
	})
	return violations
}

const (
	fileLinesMax   = 500
	funcLinesMax   = 70
	folderFilesMax = 25 // Go files that are neither tests nor generated
)

// longFuncs lists the functions that may exceed the size limit, each with the reason.
var longFuncs = map[string]string{
	"fsm/command/result.go:Append":       "one block for each field, in wire order",
	"fsm/command/result.go:DecodeResult": "the inverse of Append",
}

func checkSizes(name string, fset *token.FileSet, f *ast.File) (violations []string) {
	if lines := fset.Position(f.End()).Line; lines > fileLinesMax {
		violations = append(violations, fmt.Sprintf("%s has %d lines, the limit is %d: split it by topic", name, lines, fileLinesMax))
	}
	for _, d := range f.Decls {
		fn, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		lines := fset.Position(fn.End()).Line - fset.Position(fn.Pos()).Line + 1
		if lines > funcLinesMax && longFuncs[name+":"+fn.Name.Name] == "" {
			violations = append(violations, fmt.Sprintf("%s: %s has %d lines, the limit is %d", name, fn.Name.Name, lines, funcLinesMax))
		}
	}
	return violations
}

func checkFolderSize(dir string, files int) (violations []string) {
	if files > folderFilesMax {
		violations = append(violations, fmt.Sprintf("%s has %d Go files, the limit is %d: split it into packages", dir, files, folderFilesMax))
	}
	return violations
}

var vagueNames = []string{"util", "utils", "common", "helper", "helpers", "misc", "types", "models", "manager", "base", "lib"}

func checkPackageName(dir string) (violations []string) {
	if slices.Contains(vagueNames, path.Base(dir)) {
		violations = append(violations, fmt.Sprintf("%s: the package name does not say what the package is for", dir))
	}
	return violations
}

// leftovers maps patterns that are banned from the source, such as markers of unfinished work, to advice on what to do
// instead.
var leftovers = map[*regexp.Regexp]string{
	regexp.MustCompile(`\b(TO` + `DO|FIX` + `ME|XX` + `X|HA` + `CK)\b`): "finish the work, or describe it in an issue",
	regexp.MustCompile(`time\.LoadLocation\(`):                          "use timezone.Load, which has current rules",
	errorText: "use errors.Is or errors.As instead of the error text",
}

var errorText = regexp.MustCompile(`strings\.Contains\(err`)

func checkLeftovers(name, source string) (violations []string) {
	for mark, instead := range leftovers {
		if mark == errorText && strings.HasSuffix(name, "_test.go") {
			continue // tests may check the text of a message
		}
		if m := mark.FindString(source); m != "" {
			violations = append(violations, fmt.Sprintf("%s: %q: %s", name, m, instead))
		}
	}
	return violations
}

func TestRules(t *testing.T) {
	fset, documented, files := token.NewFileSet(), map[string]bool{}, map[string]int{}
	walkGo(t, func(name, source string) {
		f, err := parser.ParseFile(fset, name, source, parser.ParseComments)
		must(t, err)
		dir := path.Dir(name)
		for _, c := range checkLeftovers(name, source) {
			t.Error(c)
		}
		if strings.HasSuffix(name, "_test.go") {
			return
		}
		files[dir]++
		documented[dir] = documented[dir] || f.Doc != nil
		violations := checkSizes(name, fset, f)
		if dir == "fsm" || strings.HasPrefix(dir, "fsm/") {
			violations = append(violations, checkMachineFile(name, f)...)
		}
		for _, c := range violations {
			t.Error(c)
		}
	})
	for dir, count := range files {
		if !documented[dir] {
			t.Errorf("the package in %s has no package comment", dir)
		}
		for _, c := range append(checkPackageName(dir), checkFolderSize(dir, count)...) {
			t.Error(c)
		}
	}
}

// walkGo calls visit for every Go file that is not generated.
func walkGo(t *testing.T, visit func(name, source string)) {
	t.Helper()
	err := filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, ".pb.go"):
			return nil
		}
		source, err := os.ReadFile(name)
		if err == nil {
			visit(filepath.ToSlash(name), string(source))
		}
		return err
	})
	must(t, err)
}

// TestLinks checks that every relative link in the docs leads to an existing file.
func TestLinks(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)#:\s]+)(#[^)]*)?\)`)
	pages, err := filepath.Glob("docs/*.md")
	must(t, err)
	subfolders, _ := filepath.Glob("docs/*/*.md")
	for _, page := range append(append(pages, subfolders...), "README.md") {
		f, err := os.Open(page)
		must(t, err)
		for scan, line := bufio.NewScanner(f), 1; scan.Scan(); line++ {
			for _, m := range link.FindAllStringSubmatch(scan.Text(), -1) {
				if _, err := os.Stat(filepath.Join(filepath.Dir(page), m[1])); err != nil {
					t.Errorf("%s:%d: the link target %s does not exist", page, line, m[1])
				}
			}
		}
		f.Close()
	}
}

// TestRulesCatchViolations checks that each rule reports a violation when it is given code that breaks the rule.
func TestRulesCatchViolations(t *testing.T) {
	parse := func(source string) (*token.FileSet, *ast.File) {
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, "x.go", source, 0)
		must(t, err)
		return fset, f
	}
	fset, long := parse("package x\nfunc f() {\n" + strings.Repeat("_ = 1\n", fileLinesMax) + "}\n")
	_, impure := parse("package x\nimport \"time\"\nfunc f() { go f(); _ = float64(1); _ = time.Now }\n")
	for violation, got := range map[string]int{
		"import of node in client":   len(checkImports("client", []string{module + "/node"})),
		"third-party module in fsm":  len(checkImports("fsm", []string{"github.com/hashicorp/raft"})),
		"long file and function":     len(checkSizes("x.go", fset, long)) - 1,
		"clock in a state machine":   len(checkMachineFile("fsm/x.go", impure)),
		"too many files in a folder": len(checkFolderSize("rpc", folderFilesMax+1)),
		"vague package name":         len(checkPackageName("node/util")),
		"leftover mark":              len(checkLeftovers("x.go", "// TO"+"DO: later")),
		"old time zone rules":        len(checkLeftovers("x.go", `time.Load`+`Location("Europe/Berlin")`)),
		"errors matched by text":     len(checkLeftovers("x.go", `if strings.Contains(err.Error(), "x")`)),
	} {
		if got < 1 {
			t.Errorf("%s: the rule found no violation", violation)
		}
	}
	if n := len(checkMachineFile("fsm/x.go", impure)); n != 3 {
		t.Errorf("a clock, a goroutine and a float gave %d violations, want 3", n)
	}
}

func TestEachDecisionHasItsOwnNumber(t *testing.T) {
	names, err := filepath.Glob("docs/decisions/*.md")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	seen := map[int]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		must(t, err)
		number, _ := strconv.Atoi(strings.TrimLeft(filepath.Base(name)[:4], "0"))
		if seen[number] != "" || !strings.HasPrefix(string(text), fmt.Sprintf("# %d. ", number)) {
			t.Errorf("%s: number %d is also that of %q, or not the one in the heading", name, number, seen[number])
		}
		seen[number] = name
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package tidy

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each rule is a function that returns a list of violations, so that TestRulesCatchViolations can test it.

// root is the module's folder. Each test that reads from it changes to it itself: after a change in TestMain, the go
// command does not know which files were read, and repeats a cached result although they have changed.
const root = "../../.."

const module = "github.com/holdfast-db/holdfast"

// importRules lists what a package must not import, not even indirectly. Both columns are regular expressions for whole
// import paths, without the name of this module.
var importRules = []struct{ pkg, banned, reason string }{
	{`cmd/.*`, `internal/testkit/.*|.*/(client|mail|wallet|disk|payment)test`, "shipped code imports no test code"},
	{hashDomains, `.*`, "every package may import it, like the standard library"},
	{`fsm/holdfast`, `.*`, "every package imports the shared types"},
	{
		machines,
		frontends + `|(node|rpc|client|cmd|jepsen|internal/payment)(/.*)?|google\.golang\.org/grpc.*|github.com/hashicorp/.*`,
		"a state machine is pure",
	},
	{`internal/testkit/refmodel`, `fsm|fsm/internal/.*|internal/state/seating`, "the model must not repeat the machine's bugs"},
	{`client/ballot`, `fsm|fsm/(internal/.*|eventspec)|internal/.*`, "a record is verified without the shard's code"},
	{frontends, `node|rpc|fsm|internal/state/directory`, "a frontend sees the cluster through the client"},
	{
		`internal/web/(server|signin|queuehttp|shop|orders|checkouthttp)`,
		`internal/office/.*`,
		"what buyers reach does not depend on the organizers' side",
	},
	{`client/storefront`, `node|rpc|fsm|internal/office/.*|github.com/(hashicorp|stripe)/.*`, "a shop imports no server"},
	{
		`internal/(office/(officehttp|rehearsal)|payment(/accounts|/paymentworker|/selftest)?|web/(checkout|checkouthttp))`,
		`internal/payment/stripe`,
		"only the wiring chooses a payment provider",
	},
	{`node|rpc`, frontends + `|client(/.*)?|github.com/stripe/.*`, "a node talks to no third party"},
	{
		`client|client/admin|client/organizer`,
		frontends + `|node|rpc|fsm|github.com/(hashicorp|prometheus)/.*|go\.[^/]*/.*`,
		"the client is light to import",
	},
}

// machines matches the packages whose code runs in a state machine.
const machines = `fsm(/.*)?|internal/(state/.*|protocol/(codec|role|organization|command|query))|` +
	`internal/(process/invariant|input/suggest|testkit/refmodel)|` + hashDomains

// frontends matches the packages whose code runs in a frontend, and never in a node.
const frontends = `internal/(web|office|document)/.*|internal/(frontend|payment/paymentworker|store/person)|` +
	`internal/protocol/(apierror|mac|traits)`

// testSupport matches the packages that only tests import, and that may therefore start a whole cluster.
const testSupport = `.*test|internal/testkit/testcluster`

// layers orders the folders of internal. A package imports only from its own folder and from those before it.
var layers = []string{
	"process", "protocol", "state", "store", "input", "payment", "cluster", "document", "web", "office", "frontend",
	"simulation", "testkit",
}

// layerOf returns the index in layers of a package's folder, or -1.
func layerOf(pkg string) int {
	return slices.IndexFunc(layers, func(folder string) bool { return strings.HasPrefix(pkg+"/", "internal/"+folder+"/") })
}

func checkLayers(pkg string, imports []string) (violations []string) {
	if !strings.HasPrefix(pkg, "internal/") || matches(testSupport, pkg) {
		return nil
	}
	for _, imported := range imports {
		if imported = strings.TrimPrefix(imported, module+"/"); layerOf(imported) > layerOf(pkg) {
			violations = append(violations, fmt.Sprintf("%s must not import %s: see layers", pkg, imported))
		}
	}
	return violations
}

func matches(pattern, name string) bool {
	return regexp.MustCompile(`^(` + pattern + `)$`).MatchString(name)
}

func checkImports(pkg string, deps []string) (violations []string) {
	for _, rule := range importRules {
		if !matches(rule.pkg, pkg) || matches(testSupport, pkg) {
			continue
		}
		banned := regexp.MustCompile(`^(` + rule.banned + `)$`)
		for _, dep := range deps {
			standard := !strings.Contains(strings.Split(dep, "/")[0], ".")
			if dep = strings.TrimPrefix(dep, module+"/"); !standard && dep != hashDomains && banned.MatchString(dep) {
				violations = append(violations, fmt.Sprintf("%s must not import %s: %s", pkg, dep, rule.reason))
			}
		}
	}
	return violations
}

func TestImports(t *testing.T) {
	t.Chdir(root)
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}};{{join .Deps " "}}`, "./...").Output()
	must(t, err)
	var all []string
	for line := range strings.Lines(string(out)) {
		direct, deps, _ := strings.Cut(line, ";")
		names := strings.Fields(direct)
		pkg := strings.TrimPrefix(names[0], module+"/")
		all = append(all, pkg)
		for _, c := range append(checkImports(pkg, strings.Fields(deps)), checkLayers(pkg, names[1:])...) {
			t.Error(c)
		}
	}
	for _, rule := range importRules {
		if !slices.ContainsFunc(all, func(pkg string) bool { return matches(rule.pkg, pkg) }) {
			t.Errorf("no package matches %s: update importRules", rule.pkg)
		}
	}
}

// bannedInMachines lists the packages that a deterministic state machine must not import, each with the alternative.
var bannedInMachines = map[string]string{
	`"time"`:         "the log entry carries the time; use the constants of package holdfast for durations",
	`"math/rand"`:    "the client sends random values in the command",
	`"math/rand/v2"`: "the client sends random values in the command",
	`"os"`:           "a state machine does no I/O",
	`"net"`:          "a state machine does no I/O",
	`"sync"`:         "the caller of a state machine locks it",
	`"sync/atomic"`:  "the caller of a state machine locks it",
}

// bannedExcept lists the files and folders that may import a banned package, with the reason.
var bannedExcept = map[string]string{
	"internal/state/container/sharing.go": `"sync/atomic"`, // its copy-on-write views are released from other goroutines
	"fsm/event_offload.go":                `"sync"`,        // the first goroutine that needs an export builds it
	"fsm/event_cold.go":                   `"sync"`,        // the same
	"fsm/event_reload.go":                 `"sync"`,        // and the first that needs it opened opens it
	"fsm/event_arrival.go":                `"sync"`,        // the same
	"fsm/holdfast":                        `"time"`,        // for time.Duration
	"internal/protocol/query":             `"time"`,        // for time.Duration
	"fsm/view":                            `"time"`,        // for time.Time
	"internal/testkit/refmodel":           `"time"`,        // for time.Duration; only tests and checks run the model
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
				violations = append(violations,
					name+" uses "+n.Name+": floating point can differ between replicas; use integers")
			}
		}
		return true
	})
	return violations
}

// checkDashboardFile makes sure that the dashboard does not borrow another package's client of the cluster. .golangci.yml
// keeps it from making its own.
func checkDashboardFile(name string, f *ast.File) (violations []string) {
	const instead = "call an operation of package organizer or pagedata"
	ast.Inspect(f, func(n ast.Node) bool {
		if field, ok := n.(*ast.SelectorExpr); ok && strings.HasSuffix(field.Sel.Name, "Client") {
			violations = append(violations, fmt.Sprintf("%s uses a %s: %s", name, field.Sel.Name, instead))
		}
		return true
	})
	return violations
}

// leftovers maps patterns that are banned from the source, such as markers of unfinished work, to advice on what to do
// instead.
var leftovers = map[*regexp.Regexp]string{
	regexp.MustCompile(`\b(TO` + `DO|FIX` + `ME|XX` + `X|HA` + `CK)\b`): "finish the work, or describe it in an issue",
	regexp.MustCompile(`time\.LoadLocation\(`):                          "use timezone.Load, which has current rules",
	fieldByName: "use an embedded type or an interface, so that a rename fails to compile",
}

var (
	fieldByName = regexp.MustCompile(`\.(Field|Method)ByName`)
)

func checkLeftovers(name, source string) (violations []string) {
	for mark, instead := range leftovers {
		if mark == fieldByName && strings.HasSuffix(name, "_test.go") {
			continue // tests may look into types of other packages
		}
		if mark == fieldByName && name == "internal/web/page/compiled/expression.go" {
			continue // templates name their fields in text, and this does what text/template does with them
		}
		if m := mark.FindString(source); m != "" {
			violations = append(violations, fmt.Sprintf("%s: %q: %s", name, m, instead))
		}
	}
	return violations
}

func TestRules(t *testing.T) {
	t.Chdir(root)
	fset := token.NewFileSet()
	walkGo(t, func(name, source string) {
		f, err := parser.ParseFile(fset, name, source, 0)
		must(t, err)
		dir := path.Dir(name)
		for _, c := range checkLeftovers(name, source) {
			t.Error(c)
		}
		for _, c := range checkStatements(fset, f) {
			t.Error(c)
		}
		if strings.HasSuffix(name, "_test.go") {
			return
		}
		for _, c := range checkRoutes(name, f) {
			t.Error(c)
		}
		if dir == "internal/office/dashboard" {
			for _, c := range checkDashboardFile(name, f) {
				t.Error(c)
			}
		}
		if matches(machines, dir) {
			for _, c := range checkMachineFile(name, f) {
				t.Error(c)
			}
		}
	})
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

// TestRulesCatchViolations checks that each rule reports a violation when it is given code that breaks the rule.
func TestRulesCatchViolations(t *testing.T) {
	parse := func(source string) (*token.FileSet, *ast.File) {
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, "x.go", source, 0)
		must(t, err)
		return fset, f
	}
	_, impure := parse("package x\nimport \"time\"\nfunc f() { go f(); _ = float64(1); _ = time.Now }\n")
	_, borrowedClient := parse("package x\nvar _ = d.Staff.Client\n")
	for violation, got := range map[string]int{
		"import of node in client":   len(checkImports("client", []string{module + "/node"})),
		"import from a higher layer": len(checkLayers("internal/store/x", []string{module + "/internal/web/y"})),
		"test code in the program":   len(checkImports("cmd/holdfast", []string{module + "/internal/testkit/soak"})),
		"third-party module in fsm":  len(checkImports("fsm", []string{"github.com/hashicorp/raft"})),
		"clock in a state machine":   len(checkMachineFile("fsm/x.go", impure)),
		"dashboard borrows a client": len(checkDashboardFile("x.go", borrowedClient)),
		"field found by its name":    len(checkLeftovers("x.go", `v.FieldByName("Event")`)),
		"leftover mark":              len(checkLeftovers("x.go", "// TO"+"DO: later")),
		"old time zone rules":        len(checkLeftovers("x.go", `time.Load`+`Location("Europe/Berlin")`)),
	} {
		if got < 1 {
			t.Errorf("%s: the rule found no violation; got %v, want at least 1", violation, got)
		}
	}
	if n := len(checkMachineFile("fsm/x.go", impure)); n != 3 {
		t.Errorf("a clock, a goroutine and a float gave %d violations, want 3", n)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// A program outside this module cannot name an internal type, and cannot run an example that imports one.
func TestOutsidersNeedNoInternalPackage(t *testing.T) {
	t.Chdir(root)
	for _, dir := range []string{"client", "client/admin", "client/ballot", "client/clienttest", "client/clienttrace",
		"client/email", "client/eventfile", "client/organizer", "client/storefront", "client/ticket", "fsm/eventspec", "fsm/view"} {
		names, _ := filepath.Glob(dir + "/*.go")
		if len(names) == 0 {
			t.Errorf("%s has no files", dir)
		}
		for _, name := range names {
			isExample := strings.HasPrefix(filepath.Base(name), "example")
			if strings.HasSuffix(name, "_test.go") && !isExample {
				continue
			}
			for _, used := range internalNames(t, name, nil, isExample) {
				t.Errorf("%s shows %s", name, used)
			}
		}
	}
	const planted = `package p; import "x/internal/q"; type T struct{ A q.A; b q.B }; func F() q.C { return q.D() }`
	if got := strings.Join(internalNames(t, "p.go", planted, false), " "); got != "q.A q.C" {
		t.Errorf("found %q in the planted file, want %q", got, "q.A q.C")
	}
}

// internalNames lists the names from internal packages in a file's exported declarations or, with all, anywhere.
func internalNames(t *testing.T, name string, source any, all bool) (used []string) {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
	if err != nil {
		t.Fatal(err)
	}
	internal := map[string]bool{}
	for _, imported := range file.Imports {
		p, _ := strconv.Unquote(imported.Path.Value)
		internal[path.Base(p)] = strings.Contains(p, "/internal/")
	}
	if !all {
		ast.FileExports(file)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if !all {
				n.Body = nil
			}
		case *ast.SelectorExpr:
			if pkg, ok := n.X.(*ast.Ident); ok && internal[pkg.Name] {
				used = append(used, pkg.Name+"."+n.Sel.Name)
			}
		}
		return true
	})
	return used
}

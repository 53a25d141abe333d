package organizer_test

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"testing"
)

func TestOverviewLinksResolve(t *testing.T) {
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	positions := token.NewFileSet()
	var files []*ast.File
	for _, path := range paths {
		file, err := parser.ParseFile(positions, path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	pkg, err := doc.NewFromFiles(positions, files, "organizer")
	if err != nil {
		t.Fatal(err)
	}
	links := regexp.MustCompile(`\[(\w+)\]`).FindAllStringSubmatch(pkg.Doc, -1)
	if len(links) == 0 {
		t.Fatalf("got the overview %q, want one with links to operations", pkg.Doc)
	}
	for _, link := range links {
		if !pkg.Parser().LookupSym("", link[1]) {
			t.Errorf("got the link %s, want a name that the package declares", link[0])
		}
	}
}

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const goGuide = "../../docs/developers/go.md"

// exampleFile is a file of Go examples that the Go guide links.
type exampleFile struct {
	name string
	// program is its source as a part of package main, without the examples that start a cluster in memory.
	// TestGoGuide runs it against "holdfast serve".
	program  string
	examples []string // the examples of program, in their order
	inMemory string   // the other examples, which "go test ./client" runs
}

// linkedExamples reads the files of examples that the Go guide links. It fails the test if one of their functions is
// called only with a cluster in memory.
func linkedExamples(t *testing.T) (files []exampleFile) {
	for _, link := range regexp.MustCompile(`\]\((\S+\.go)\)`).FindAllStringSubmatch(readFile(t, goGuide), -1) {
		source := readFile(t, filepath.Join(filepath.Dir(goGuide), link[1]))
		f := exampleFile{name: filepath.Base(link[1])}
		f.program = strings.NewReplacer("package client_test", "package main",
			`"github.com/holdfast-db/holdfast/client/clienttest"`, "").Replace(source)
		parsed, err := parser.ParseFile(token.NewFileSet(), f.name, source, 0)
		must(t, err)
		var functions []string
		for _, declaration := range parsed.Decls {
			function, ok := declaration.(*ast.FuncDecl)
			if !ok {
				continue
			}
			text := source[function.Pos()-parsed.FileStart : function.End()-parsed.FileStart]
			switch name := function.Name.Name; {
			case !strings.HasPrefix(name, "Example"):
				functions = append(functions, name)
			case strings.Contains(text, "clienttest.New("):
				f.program = strings.Replace(f.program, text, "", 1)
				f.inMemory += text
			default:
				f.examples = append(f.examples, name)
			}
		}
		for _, name := range functions {
			if got := strings.Count(f.program, name+"("); got < 2 { // one is its declaration
				t.Errorf("%s: no example calls %s on a real shop; got %v, want at least 2", f.name, name, got)
			}
		}
		if len(f.examples) == 0 {
			t.Errorf("%s has no example for a real shop", f.name)
		}
		files = append(files, f)
	}
	return files
}

// codeBlocks returns the code blocks of a page that are in the given language.
func codeBlocks(page, language string) (blocks []string) {
	for _, block := range regexp.MustCompile("(?s)```(\\w*)\n(.*?)```").FindAllStringSubmatch(page, -1) {
		if block[1] == language {
			blocks = append(blocks, block[2])
		}
	}
	return blocks
}

// Each block of Go in the docs must be a part of the program that TestGoGuide runs, apart from white space. Only a block
// that shows package clienttest may come from an example in memory.
func TestDocumentedGoCodeIsRun(t *testing.T) {
	oneLine := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	var onServe, inMemory string
	for _, f := range linkedExamples(t) {
		onServe += f.program
		inMemory += f.inMemory
	}
	checked := 0
	for page, text := range docPages(t) {
		for _, block := range codeBlocks(text, "go") {
			checked++
			tested := onServe
			if strings.Contains(block, "clienttest.New(") {
				tested = inMemory
			}
			if !strings.Contains(oneLine(tested), oneLine(block)) {
				t.Errorf("%s: no example that the Go guide links runs this code:\n%s", page, block)
			}
		}
	}
	if checked < 5 {
		t.Errorf("only %d blocks of Go were found, want at least 5", checked)
	}
}

// The tests of the developers' guides start processes, and each fails on a kind of code block that it does not run.
func TestEveryDeveloperGuideHasATest(t *testing.T) {
	tests := readFile(t, "developerguides_test.go") + readFile(t, "userguides_test.go") + readFile(t, "organizerapi_test.go")
	for page, text := range docPages(t) {
		name := strings.TrimPrefix(filepath.ToSlash(page), "../../docs/")
		if strings.HasPrefix(name, "developers/") && strings.Contains(text, "```") && !strings.Contains(tests, `"`+name+`"`) {
			t.Errorf("no test runs the examples of %s", name)
		}
	}
}

// Package overlay is for tools that build tests with rewritten source files, and leave the tree as it is. It loads
// packages with their types, checks rewritten files, and writes them out for the go command's flag -overlay.
package overlay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
)

// A Loader type-checks packages of one module from their source, and takes what they import from the build cache. So
// an object of one loaded package is not identical to what another one imports. It is not safe for concurrent use.
type Loader struct {
	Fset *token.FileSet

	dir      string
	exports  map[string]string // the compiler's output for each import path
	compiled types.Importer
	added    map[string]*types.Package
}

// A Package is a package without its tests.
type Package struct {
	Types *types.Package
	Info  *types.Info
	Files []*File
}

// A File is a source file.
type File struct {
	Path   string // absolute
	Source []byte
	Syntax *ast.File
}

// Listed is the part of the output of `go list -json` that the tools need.
type Listed struct {
	ImportPath string
	Dir        string
	Export     string
	GoFiles    []string
	Imports    []string

	TestGoFiles, XTestGoFiles []string
	TestImports, XTestImports []string
}

// List runs `go list` in dir.
func List(dir string, args ...string) ([]Listed, error) {
	const fields = "ImportPath,Dir,Export,GoFiles,Imports,TestGoFiles,XTestGoFiles,TestImports,XTestImports"
	var stderr bytes.Buffer
	list := exec.Command("go", append([]string{"list", "-json=" + fields}, args...)...)
	list.Dir = dir
	list.Stderr = &stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, &stderr)
	}
	var all []Listed
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var one Listed
		if err := decoder.Decode(&one); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		all = append(all, one)
	}
	return all, nil
}

// NewLoader returns a loader for the module in dir.
func NewLoader(dir string) *Loader {
	l := &Loader{Fset: token.NewFileSet(), dir: dir, exports: map[string]string{}, added: map[string]*types.Package{}}
	l.compiled = importer.ForCompiler(l.Fset, "gc", func(path string) (io.ReadCloser, error) {
		if err := l.compile([]string{path}); err != nil {
			return nil, err
		}
		return os.Open(l.exports[path])
	})
	return l
}

// Load parses and type-checks packages that List has found. It compiles only what they import.
func (l *Loader) Load(listed []Listed) ([]*Package, error) {
	var imports []string
	for _, one := range listed {
		imports = append(imports, one.Imports...)
	}
	if err := l.compile(imports); err != nil {
		return nil, err
	}
	var all []*Package
	for _, one := range listed {
		p, err := l.load(one)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

func (l *Loader) load(listed Listed) (*Package, error) {
	p := &Package{Info: &types.Info{
		Types:      map[ast.Expr]types.TypeAndValue{},
		Defs:       map[*ast.Ident]types.Object{},
		Uses:       map[*ast.Ident]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}}
	var syntax []*ast.File
	var err error
	for _, name := range listed.GoFiles {
		f := &File{Path: filepath.Join(listed.Dir, name)}
		if f.Source, err = os.ReadFile(f.Path); err != nil {
			return nil, err
		}
		if f.Syntax, err = l.parse(f.Path, f.Source); err != nil {
			return nil, err
		}
		p.Files = append(p.Files, f)
		syntax = append(syntax, f.Syntax)
	}
	p.Types, err = l.check(listed.ImportPath, syntax, p.Info)
	return p, err
}

// Add lets rewritten files import a package of one file that exists only in the overlay.
func (l *Loader) Add(importPath string, source []byte) error {
	f, err := l.parse(importPath, source)
	if err != nil {
		return err
	}
	l.added[importPath], err = l.check(importPath, []*ast.File{f}, nil)
	return err
}

// Check returns the first error that p has with the rewritten files, which are given by their paths.
func (l *Loader) Check(p *Package, rewritten map[string][]byte) (err error) {
	syntax := make([]*ast.File, len(p.Files))
	for i, f := range p.Files {
		syntax[i] = f.Syntax
		if source, ok := rewritten[f.Path]; ok {
			if syntax[i], err = l.parse(f.Path, source); err != nil {
				return err
			}
		}
	}
	_, err = l.check(p.Types.Path(), syntax, nil)
	return err
}

// Import implements types.Importer.
func (l *Loader) Import(path string) (*types.Package, error) {
	if p := l.added[path]; p != nil {
		return p, nil
	}
	return l.compiled.Import(path)
}

func (l *Loader) parse(path string, source []byte) (*ast.File, error) {
	return parser.ParseFile(l.Fset, path, source, parser.ParseComments|parser.SkipObjectResolution)
}

func (l *Loader) check(importPath string, files []*ast.File, info *types.Info) (*types.Package, error) {
	config := types.Config{Importer: l}
	return config.Check(importPath, l.Fset, files, info)
}

// compile fills l.exports for these packages and their dependencies.
func (l *Loader) compile(importPaths []string) error {
	var missing []string
	for _, path := range importPaths {
		if _, known := l.exports[path]; !known {
			missing = append(missing, path)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	listed, err := List(l.dir, append([]string{"-export", "-deps"}, missing...)...)
	for _, one := range listed {
		l.exports[one.ImportPath] = one.Export
	}
	return err
}

// Write stores files, which are given by their absolute paths in the tree, in dir. It returns the value for -overlay.
func Write(dir string, files map[string][]byte) (string, error) {
	replace := map[string]string{}
	for path, source := range files {
		stored := filepath.Join(dir, path) // so that the compiler's errors end in the file's own path
		if err := os.MkdirAll(filepath.Dir(stored), 0o700); err != nil {
			return "", err
		}
		if err := os.WriteFile(stored, source, 0o600); err != nil {
			return "", err
		}
		replace[path] = stored
	}
	index, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, index, 0o600)
}

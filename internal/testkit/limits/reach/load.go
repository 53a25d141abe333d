package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"strings"

	"github.com/holdfast-db/holdfast/internal/testkit/limits"
	"github.com/holdfast-db/holdfast/internal/testkit/overlay"
)

const module = "github.com/holdfast-db/holdfast"

// program is the product's source with its types. Its packages are checked together, so that a field or a parameter is
// the same object in all of them.
type program struct {
	fset     *token.FileSet
	files    map[string]*ast.File // by their path in the module
	info     *types.Info
	packages map[string]*types.Package
	compiled types.Importer // of the libraries
}

func load() (*program, error) {
	all, err := overlay.List(".", "-deps", "./...")
	if err != nil {
		return nil, err
	}
	var own []overlay.Listed
	var libraries []string
	for _, pkg := range all {
		if strings.HasPrefix(pkg.ImportPath, module+"/") {
			own = append(own, pkg)
		} else {
			libraries = append(libraries, pkg.ImportPath)
		}
	}
	loader := overlay.NewLoader(".")
	// One call of the go command finds all libraries, if an empty package imports them.
	if _, err := loader.Load([]overlay.Listed{{Imports: libraries}}); err != nil {
		return nil, err
	}
	p := &program{
		fset:  loader.Fset,
		files: map[string]*ast.File{},
		info: &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{},
			Defs:  map[*ast.Ident]types.Object{},
			Uses:  map[*ast.Ident]types.Object{},
		},
		packages: map[string]*types.Package{},
		compiled: loader,
	}
	for _, pkg := range own {
		if err := p.check(pkg); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (p *program) check(pkg overlay.Listed) (err error) {
	dir := strings.TrimPrefix(pkg.ImportPath, module+"/")
	var files []*ast.File
	for _, name := range pkg.GoFiles {
		name = path.Join(dir, name)
		file, err := parser.ParseFile(p.fset, name, nil, 0)
		if err != nil {
			return err
		}
		files = append(files, file)
		if limits.InProduct(dir) && !strings.HasSuffix(name, ".pb.go") {
			p.files[name] = file
		}
	}
	config := types.Config{Importer: p}
	p.packages[pkg.ImportPath], err = config.Check(pkg.ImportPath, p.fset, files, p.info)
	return err
}

// Import implements types.Importer.
func (p *program) Import(importPath string) (*types.Package, error) {
	if pkg := p.packages[importPath]; pkg != nil {
		return pkg, nil
	}
	return p.compiled.Import(importPath)
}

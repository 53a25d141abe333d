// Package limits lists the limits of the product, and keeps the record of which tests reach them. Package tidy compares
// the record with the source, and the command in the folder reach compares it with what the tests do.
package limits

import (
	"fmt"
	"go/ast"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

var (
	limitName  = regexp.MustCompile(`Max(Default)?$|[bB]udget`)
	notProduct = regexp.MustCompile(`^(internal/testkit|jepsen|cmd/internal/bench)(/|$)|test$`)
)

// IsName reports whether an identifier is named as a limit is.
func IsName(identifier string) bool { return limitName.MatchString(identifier) }

// InProduct reports whether the package in dir, relative to the module, belongs to the product.
func InProduct(dir string) bool { return !notProduct.MatchString(dir) }

// Declared returns the limits that a file of the package in dir declares: constants, and variables of the package that
// start with a number. Their names are like "fsm/holdfast.DoorsMax", or "fsm/view.add.ordersMax" inside a function.
func Declared(dir string, f *ast.File) map[string]*ast.Ident {
	found := map[string]*ast.Ident{}
	for _, declaration := range f.Decls {
		prefix := dir + "."
		function, isLocal := declaration.(*ast.FuncDecl)
		if isLocal {
			prefix += function.Name.Name + "."
		}
		for node := range ast.Preorder(declaration) {
			spec, ok := node.(*ast.ValueSpec)
			if !ok {
				continue
			}
			for i, name := range spec.Names {
				if IsName(name.Name) && (name.Obj.Kind == ast.Con || !isLocal && startsWithNumber(spec, i)) {
					found[prefix+name.Name] = name
				}
			}
		}
	}
	return found
}

func startsWithNumber(spec *ast.ValueSpec, i int) bool {
	if i >= len(spec.Values) {
		return false
	}
	switch spec.Values[i].(type) {
	case *ast.BasicLit, *ast.BinaryExpr:
		return true
	}
	return false
}

// RecordFile is where the Record is kept, relative to the module.
const RecordFile = "internal/testkit/limits/record.txt"

// Record has an entry for each limit, by name.
type Record map[string]Entry

// Entry says whether tests reach a limit.
type Entry struct {
	Status Status
	Detail string // Reached: the folder of the tests; Excused: the reason
}

// Status is the second column of the record.
type Status string

// Only the command reach writes Reached. People write Excused.
const (
	Reached Status = "reached" // the limit took effect in the short form of a package's tests
	Excused Status = "excused" // no test can reach the limit, or the probes cannot see it
)

// ReadRecord reads RecordFile. The working directory must be that of the module.
func ReadRecord() (Record, error) {
	text, err := os.ReadFile(RecordFile)
	if err != nil {
		return nil, err
	}
	record := Record{}
	for line := range strings.Lines(string(text)) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		status, detail, _ := strings.Cut(rest, " ")
		entry := Entry{Status(status), detail}
		if _, isRepeated := record[name]; isRepeated || !entry.isValid() {
			return nil, fmt.Errorf("%s: %q: want each limit once, as `reached FOLDER` or `excused REASON`",
				RecordFile, line)
		}
		record[name] = entry
	}
	return record, nil
}

func (e Entry) isValid() bool {
	return e.Detail != "" && (e.Status == Reached || e.Status == Excused)
}

// Write replaces RecordFile.
func (r Record) Write() error {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(r)) {
		fmt.Fprintln(&text, name, r[name].Status, r[name].Detail)
	}
	return os.WriteFile(RecordFile, []byte(text.String()), 0o644)
}

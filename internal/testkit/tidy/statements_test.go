package tidy

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"testing"
)

// checkStatements finds statements that do several things: assignments of several values other than swaps, and an if
// that begins with something that it does not test.
func checkStatements(fset *token.FileSet, f *ast.File) (violations []string) {
	report := func(at ast.Node, advice string) {
		violations = append(violations, fmt.Sprintf("%s: %s", fset.Position(at.Pos()), advice))
	}
	ast.Inspect(f, func(n ast.Node) bool {
		var statements []ast.Stmt
		switch n := n.(type) {
		case *ast.BlockStmt:
			statements = n.List
		case *ast.CaseClause:
			statements = n.Body
		case *ast.CommClause:
			statements = n.Body
		case *ast.IfStmt:
			if n.Init != nil && !testsItsAssignment(n) {
				report(n, "put what the if does not test on a line before it")
			}
		}
		for _, s := range statements {
			if a, ok := s.(*ast.AssignStmt); ok && len(a.Rhs) > 1 && !isSwap(a) {
				report(a, "write one assignment on each line")
			}
		}
		return true
	})
	return violations
}

func testsItsAssignment(s *ast.IfStmt) (tested bool) {
	a, ok := s.Init.(*ast.AssignStmt)
	if !ok {
		return false
	}
	ast.Inspect(s.Cond, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); ok && hasExpression(a.Lhs, e) {
			tested = true
		}
		return true
	})
	return tested
}

func isSwap(a *ast.AssignStmt) bool {
	return !slices.ContainsFunc(a.Lhs, func(target ast.Expr) bool { return !hasExpression(a.Rhs, target) })
}

func hasExpression(all []ast.Expr, wanted ast.Expr) bool {
	return slices.ContainsFunc(all, func(e ast.Expr) bool { return types.ExprString(e) == types.ExprString(wanted) })
}

func TestPackedStatementsAreFound(t *testing.T) {
	for statement, want := range map[string]int{
		"a, b = x, y":                  1,
		"a, b := 1, 2":                 1,
		"if c.x = y; err == nil {}":    1,
		"if step(); done {}":           1,
		"a, b = b, a":                  0,
		"a, err := f()":                0,
		"if err := f(); err != nil {}": 0,
	} {
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, "x.go", "package x; func f() { "+statement+" }", 0)
		must(t, err)
		if got := checkStatements(fset, f); len(got) != want {
			t.Errorf("%s: %q, want %d violations", statement, got, want)
		}
	}
}

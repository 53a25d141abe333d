//go:build unix

package main

// This file says which code is not worth mutating, because no test should have to notice it, or any test would.

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// sideChannels matches the full names of functions that only log, measure, make an error's text or synchronize. A
// missing lock would need the race detector.
var sideChannels = regexp.MustCompile(`^(panic|fmt\.Errorf|errors\.New)$|` +
	`^\(?\*?(log|log/slog|github\.com/prometheus/.*|go\.opentelemetry\.io/.*)\.|^\(\*?sync\.(\w*Mutex|Locker)\)|` +
	`^\(\*sync\.WaitGroup\)\.(Add|Done|Wait)$`)

// isSkipped reports whether n and everything in it is left alone.
func (f *finder) isSkipped(n ast.Node) bool {
	if e, ok := n.(ast.Expr); ok && f.info.Types[e].Value != nil {
		return true // it must stay a constant
	}
	if len(f.parents) > 0 {
		switch parent := f.parent().(type) {
		case *ast.CallExpr:
			if f.isMessage(parent, n) {
				return true
			}
		case *ast.ForStmt:
			if parent.Post != nil && n != parent.Body {
				return true // the counting of a loop
			}
		}
	}
	switch n := n.(type) {
	case *ast.FuncDecl:
		return n.Recv != nil && n.Name.Name == "Error"
	case *ast.IfStmt:
		isEssential := func(s ast.Stmt) bool { return !f.isSideChannel(s) }
		return n.Init == nil && n.Else == nil && !slices.ContainsFunc(n.Body.List, isEssential)
	}
	return f.isSideChannel(n)
}

func (f *finder) isSideChannel(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.ExprStmt:
		return f.isSideChannel(n.X)
	case *ast.CallExpr:
		return sideChannels.MatchString(f.calleeName(n)) || mentions(n.Fun, "metrics")
	}
	return false
}

// isMessage reports whether an argument is part of a message: a parameter named format or message, or one after it.
// What package fmt formats can be anything.
func (f *finder) isMessage(call *ast.CallExpr, argument ast.Node) bool {
	signature, ok := f.info.TypeOf(call.Fun).(*types.Signature)
	if !ok || strings.HasPrefix(f.calleeName(call), "fmt.") {
		return false
	}
	for i := range min(signature.Params().Len(), len(call.Args)) {
		if p := signature.Params().At(i); (p.Name() == "format" || p.Name() == "message") && p.Type().String() == "string" {
			return argument.Pos() >= call.Args[i].Pos()
		}
	}
	return false
}

// isNilGuard reports whether an operand compares an error with nil, or a value that later operands use.
func (f *finder) isNilGuard(operand ast.Expr, later []ast.Expr) bool {
	e, ok := operand.(*ast.BinaryExpr)
	if !ok || !f.info.Types[e.Y].IsNil() {
		return false
	}
	isUser := func(other ast.Expr) bool { return strings.Contains(f.text(other), f.text(e.X)+".") }
	return isError(f.info.TypeOf(e.X)) || slices.ContainsFunc(later, isUser)
}

// isTestForEmpty reports whether e is like len(x) > 0, which a moved boundary would turn into a constant.
func (f *finder) isTestForEmpty(e *ast.BinaryExpr) bool {
	basic, ok := f.info.TypeOf(e.X).Underlying().(*types.Basic)
	isUnsigned := ok && basic.Info()&types.IsUnsigned != 0
	isLength := strings.HasPrefix(f.text(e.X), "len(") || strings.HasSuffix(f.text(e.X), ".Len()")
	return (isUnsigned || isLength) && e.Op == token.GTR && f.text(e.Y) == "0"
}

// repeatsItsNeighbour reports whether other in the place of name gives something like a.x < a.x, f(b, b) or c = c.
func (f *finder) repeatsItsNeighbour(e ast.Expr, name *ast.Ident, other string) bool {
	for _, parent := range slices.Backward(f.parents) {
		var neighbours []ast.Expr
		switch parent := parent.(type) {
		case *ast.SelectorExpr, *ast.IndexExpr, *ast.StarExpr, *ast.UnaryExpr:
			e = parent.(ast.Expr)
			continue
		case *ast.BinaryExpr:
			neighbours = operandsOf(parent, parent.Op)
		case *ast.CallExpr:
			neighbours = parent.Args
		case *ast.AssignStmt:
			neighbours = slices.Concat(parent.Lhs, parent.Rhs)
		}
		mutated := f.textWith(e, name, other)
		return slices.ContainsFunc(neighbours, func(n ast.Expr) bool { return f.text(n) == mutated })
	}
	return false
}

// isSymmetric reports whether the order of a call's arguments does not matter.
func (f *finder) isSymmetric(call *ast.CallExpr) bool {
	name := f.calleeName(call)
	return name == "min" || name == "max" || strings.Contains(name, "Equal") || strings.HasPrefix(name, "crypto/subtle.")
}

// isData reports whether mixing up two values of a type would be a bug in the rules, and not in the plumbing.
func isData(t types.Type) bool {
	name := strings.TrimPrefix(t.String(), "*")
	return !isError(t) && !strings.HasPrefix(name, "context.") && !strings.HasPrefix(name, "sync.")
}

func isError(t types.Type) bool { return t == types.Universe.Lookup("error").Type() }

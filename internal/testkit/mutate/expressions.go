//go:build unix

package main

// This file answers the operators' questions about side effects, the order of evaluation and types.

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// isPure reports whether expressions can be evaluated once more without an effect other than a panic. Reading a map is
// not pure: without its lock, that can end the program.
func (f *finder) isPure(all ...ast.Expr) bool {
	for _, e := range all {
		for n := range ast.Preorder(e) {
			switch n := n.(type) {
			case *ast.FuncLit, *ast.CompositeLit:
				return false
			case *ast.IndexExpr:
				if f.isMap(n.X) {
					return false
				}
			}
			if f.hasEffect(n) {
				return false
			}
		}
	}
	return true
}

// hasEffect reports whether n is a receive, or a call that may change something.
func (f *finder) hasEffect(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.UnaryExpr:
		return n.Op == token.ARROW
	case *ast.CallExpr:
		return !f.info.Types[n.Fun].IsType() && !slices.Contains([]string{"len", "cap", "min", "max"}, f.calleeName(n))
	}
	return false
}

func (f *finder) hasCalls(e ast.Expr) bool {
	return slices.ContainsFunc(slices.Collect(ast.Preorder(e)), f.hasEffect)
}

// laterCalls returns the calls and receives that follow the visited node e in its statement. The compiler makes them
// before it reads the variables in e, but after any call that a schema puts in the place of e.
func (f *finder) laterCalls(e ast.Node) (calls []ast.Node) {
	outer := e
	for _, parent := range slices.Backward(f.parents) {
		if b, ok := parent.(*ast.BinaryExpr); ok && (b.Op == token.LAND || b.Op == token.LOR) {
			break // each operand is evaluated on its own
		}
		switch parent.(type) {
		case ast.Expr, *ast.AssignStmt, *ast.ReturnStmt, *ast.SendStmt, *ast.ValueSpec:
			outer = parent
			continue
		}
		break
	}
	ast.Inspect(outer, func(n ast.Node) bool {
		if n != nil && n.Pos() >= e.End() && f.hasEffect(n) {
			calls = append(calls, n)
		}
		_, isFunction := n.(*ast.FuncLit)
		return !isFunction
	})
	return calls
}

// isPassedOnLater reports whether a later call of the statement gets the address of the variable that e begins with,
// as in `return v, decode(&v)`.
func (f *finder) isPassedOnLater(e ast.Expr) bool {
	for _, call := range f.laterCalls(e) {
		for n := range ast.Preorder(call) {
			if u, ok := n.(*ast.UnaryExpr); ok && u.Op == token.AND && mentions(u.X, firstName(e)) {
				return true
			}
		}
	}
	return false
}

// hasFixedAddress reports whether e is a variable, or a field that is reached through no pointer but a local one.
func (f *finder) hasFixedAddress(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return true
	case *ast.SelectorExpr:
		selection := f.info.Selections[e]
		if selection == nil || len(selection.Index()) > 1 && selection.Indirect() {
			return false
		}
		if name, ok := e.X.(*ast.Ident); ok {
			v, ok := f.info.Uses[name].(*types.Var)
			return ok && isLocal(v)
		}
		return !selection.Indirect() && f.hasFixedAddress(e.X)
	}
	return false
}

// observedExpression returns the largest pure expression around the visited node e. If `to` replaces `from` in
// from.Tiers[i].Name, the mutant differs only when the names do. isRead is false if the expression may be changed.
func (f *finder) observedExpression(e ast.Expr) (observed ast.Expr, isRead bool) {
	for _, parent := range slices.Backward(f.parents) {
		switch p := parent.(type) {
		case *ast.AssignStmt:
			return e, !slices.Contains(p.Lhs, e)
		case *ast.KeyValueExpr, *ast.TypeAssertExpr:
			return e, true
		case *ast.RangeStmt:
			return e, e == p.X
		case *ast.IncDecStmt, *ast.SliceExpr:
			return e, false
		case *ast.UnaryExpr:
			if p.Op == token.AND {
				return e, false
			}
		case *ast.SelectorExpr:
			if method, ok := f.info.Uses[p.Sel].(*types.Func); ok {
				return e, isPointer(f.info.TypeOf(e)) || !isPointer(method.Signature().Recv().Type())
			}
		}
		outer, ok := parent.(ast.Expr)
		if !ok || !f.isPure(outer) {
			break
		}
		e = outer
	}
	return e, true
}

// isInBlock reports whether the visited statement stands on its own, and not in the head of another one.
func (f *finder) isInBlock(s ast.Stmt) bool {
	switch parent := f.parent().(type) {
	case *ast.BlockStmt, *ast.CaseClause:
		return true
	case *ast.CommClause:
		return s != parent.Comm
	}
	return false
}

// calleeName returns a name such as "len", "fmt.Errorf" or "(*log/slog.Logger).Warn", or "" for a function value.
func (f *finder) calleeName(call *ast.CallExpr) string {
	name, _ := call.Fun.(*ast.Ident)
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
		name = selector.Sel
	}
	switch callee := f.info.Uses[name].(type) {
	case *types.Func:
		return callee.FullName()
	case *types.Builtin:
		return callee.Name()
	}
	return ""
}

func (f *finder) isMap(e ast.Expr) bool {
	_, ok := f.info.TypeOf(e).Underlying().(*types.Map)
	return ok
}

func mentions(in ast.Node, name string) bool {
	for n := range ast.Preorder(in) {
		if ident, ok := n.(*ast.Ident); ok && ident.Name == name {
			return true
		}
	}
	return false
}

func firstName(e ast.Expr) string {
	for n := range ast.Preorder(e) {
		if ident, ok := n.(*ast.Ident); ok {
			return ident.Name
		}
	}
	return ""
}

// declaringStruct returns the struct that has a selected field, which may be embedded in the receiver.
func declaringStruct(selection *types.Selection) (s *types.Struct) {
	t := selection.Recv()
	for _, i := range selection.Index() {
		if pointer, ok := t.Underlying().(*types.Pointer); ok {
			t = pointer.Elem()
		}
		s = t.Underlying().(*types.Struct)
		t = s.Field(i).Type()
	}
	return s
}

func areAlike(a, b *types.Var) bool {
	return a.Name() != b.Name() && b.Name() != "_" && types.Identical(a.Type(), b.Type())
}

func isLocal(v *types.Var) bool { return !v.IsField() && v.Parent() != v.Pkg().Scope() }

func isPointer(t types.Type) bool {
	_, ok := t.Underlying().(*types.Pointer)
	return ok
}

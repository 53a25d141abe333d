//go:build unix

package main

// This file has the operators: the kinds of bugs that are planted. Each gives the bug as a replacement of text, and a
// schema that has both versions. With its switch off, a schema evaluates the same operands in the same order as the
// original. Whatever else it evaluates has no side effects, and package probe recovers from its panics.

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// A finder walks a file and collects its possible mutants. Some of them do not compile: build.add leaves those out.
type finder struct {
	*source
	info    *types.Info
	parents []ast.Node // of the visited node, beginning with the file and a declaration
	found   []*mutant
}

func (s *source) mutants() []*mutant {
	f := &finder{source: s, info: s.pkg.Info}
	ast.PreorderStack(s.Syntax, nil, func(n ast.Node, parents []ast.Node) bool {
		f.parents = parents
		if f.isSkipped(n) {
			return false
		}
		switch n := n.(type) {
		case *ast.BinaryExpr:
			f.dropCondition(n)
			f.moveBoundary(n)
		case *ast.Ident:
			f.otherVariable(n)
		case *ast.SelectorExpr:
			f.otherField(n)
		case *ast.CallExpr:
			f.swapArguments(n)
		case *ast.AssignStmt:
			if n.Tok != token.DEFINE && len(n.Lhs) == 1 {
				f.dropAssignment(n, n.Lhs[0], n.Rhs[0])
			}
		case *ast.IncDecStmt:
			f.dropAssignment(n, n.X, n.X)
		case *ast.ExprStmt:
			f.dropStatement(n, "call")
		}
		return true
	})
	return f.found
}

func (f *finder) add(at token.Pos, choice string, m mutant) {
	position := f.tokens.PositionFor(at, false)
	m.name = fmt.Sprintf("%s:%d:%d:%s", f.name, position.Line, position.Column, m.operator)
	if choice != "" {
		m.name += ":" + choice
	}
	m.line = position.Line
	m.source = f.source
	m.function = f.parents[1].(ast.Decl)
	m.order = len(f.found)
	f.found = append(f.found, &m)
}

func (f *finder) parent() ast.Node { return f.parents[len(f.parents)-1] }

// dropCondition drops each operand of a chain such as a && b && c. The schema still evaluates the operand, to learn
// whether the result differs.
func (f *finder) dropCondition(chain *ast.BinaryExpr) {
	outer, _ := f.parent().(*ast.BinaryExpr)
	if chain.Op != token.LAND && chain.Op != token.LOR || outer != nil && outer.Op == chain.Op {
		return
	}
	if mentions(chain, "recover") {
		return // it would not work in the schema's function
	}
	neutral := chain.Op == token.LAND
	operands := operandsOf(chain, chain.Op)
	for i, operand := range operands {
		later := operands[i+1:]
		if inner, ok := operand.(*ast.BinaryExpr); ok && inner.Op == token.LAND || f.isNilGuard(operand, later) {
			continue // in a && b || c, the operands of && are dropped instead
		}
		m := mutant{operator: "condition", switched: span{operand.Pos(), chain.End()}}
		if f.hasCalls(operand) {
			m.note = "(The condition's calls are still made. Only its result is ignored.)"
		}
		if len(later) > 0 {
			m.replaced = span{operand.Pos(), later[0].Pos()}
		} else {
			m.replaced = span{operands[i-1].End(), operand.End()}
		}
		m.schema = func(id int, code func(ast.Node) string) string {
			first := code(operand)
			rest := fmt.Sprint(neutral)
			if len(later) > 0 {
				rest = code(span{later[0].Pos(), chain.End()})
			}
			return fmt.Sprintf("_probe.Chain(%d, %t, %s, %t, func() bool { return %s })",
				id, neutral, first, f.isPure(later...), rest)
		}
		f.add(operand.Pos(), "", m)
	}
}

func operandsOf(e ast.Expr, op token.Token) []ast.Expr {
	if b, ok := e.(*ast.BinaryExpr); ok && b.Op == op {
		return append(operandsOf(b.X, op), b.Y)
	}
	return []ast.Expr{e}
}

var boundaries = map[token.Token]struct {
	moved    string
	function string
	orEqual  bool
}{
	token.LSS: {"<=", "Less", false},
	token.LEQ: {"<", "Less", true},
	token.GTR: {">=", "Greater", false},
	token.GEQ: {">", "Greater", true},
}

// moveBoundary exchanges < and <=, or > and >=.
func (f *finder) moveBoundary(e *ast.BinaryExpr) {
	boundary, ok := boundaries[e.Op]
	if !ok || f.isTestForEmpty(e) || len(f.laterCalls(e)) > 0 {
		return
	}
	f.add(e.OpPos, "", mutant{
		operator: "boundary",
		replaced: span{e.OpPos, e.OpPos + token.Pos(len(e.Op.String()))},
		text:     boundary.moved,
		switched: spanOf(e),
		schema: func(id int, code func(ast.Node) string) string {
			return fmt.Sprintf("_probe.%s(%d, %s, %s, %t)", boundary.function, id, code(e.X), code(e.Y), boundary.orEqual)
		},
	})
}

// otherVariable uses another local variable or parameter of the same type.
func (f *finder) otherVariable(name *ast.Ident) {
	v, ok := f.info.Uses[name].(*types.Var)
	if !ok || !isLocal(v) || !isData(v.Type()) {
		return
	}
	if assignment, ok := f.parent().(*ast.AssignStmt); ok && slices.Contains(assignment.Lhs, ast.Expr(name)) {
		return // dropAssignment has nearly the same effect
	}
	innermost := f.pkg.Types.Scope().Innermost(name.Pos())
	for scope := innermost; scope != nil && scope != f.pkg.Types.Scope(); scope = scope.Parent() {
		for _, otherName := range scope.Names() {
			declaredIn, found := innermost.LookupParent(otherName, name.Pos())
			if other, ok := found.(*types.Var); ok && declaredIn == scope && areAlike(v, other) {
				f.useOther("variable", name, name, otherName)
			}
		}
	}
}

// otherField uses another field of the same struct and type. A struct has many unrelated numbers and strings, so a
// field of a basic type must occur in the same declaration.
func (f *finder) otherField(e *ast.SelectorExpr) {
	selection := f.info.Selections[e]
	if selection == nil || selection.Kind() != types.FieldVal || !isData(selection.Type()) {
		return
	}
	if !f.isPure(e.X) || !f.hasFixedAddress(e) && len(f.laterCalls(e)) > 0 {
		return
	}
	field := selection.Obj().(*types.Var)
	_, isBasic := field.Type().(*types.Basic)
	for other := range declaringStruct(selection).Fields() {
		found, _, _ := types.LookupFieldOrMethod(selection.Recv(), true, f.pkg.Types, other.Name())
		if found == other && areAlike(field, other) && (!isBasic || mentions(f.parents[1], other.Name())) {
			f.useOther("field", e, e.Sel, other.Name())
		}
	}
}

// useOther replaces the name at the end of e. The schema picks one of two addresses, so that the variable is read as
// late as before, and can still be assigned to.
func (f *finder) useOther(operator string, e ast.Expr, name *ast.Ident, other string) {
	if !f.info.Types[e].Addressable() || f.isPassedOnLater(e) || f.repeatsItsNeighbour(e, name, other) {
		return
	}
	observed, isRead := f.observedExpression(e)
	_, isVariable := observed.(*ast.Ident)
	compare := "nil"
	if isRead && (isVariable || len(f.laterCalls(e)) == 0) { // a later call may change a field
		compare = comparison(f.info.TypeOf(observed), f.text(observed), f.textWith(observed, name, other))
	}
	f.add(name.Pos(), other, mutant{
		operator: operator,
		replaced: spanOf(name),
		text:     other,
		switched: spanOf(e),
		schema: func(id int, code func(ast.Node) string) string {
			return fmt.Sprintf("(*_probe.Address(%d, &%s, &%s, %s))", id, code(e), f.textWith(e, name, other), compare)
		},
	})
}

// swapArguments exchanges two arguments of the same type.
func (f *finder) swapArguments(call *ast.CallExpr) {
	if f.isSymmetric(call) {
		return
	}
	for i, a := range call.Args {
		for j := i + 1; j < len(call.Args); j++ {
			b := call.Args[j]
			t := f.info.TypeOf(a)
			between := span{a.End(), b.Pos()}
			isPlausible := types.Identical(t, f.info.TypeOf(b)) && f.text(a) != f.text(b) && !f.isMessage(call, b)
			if !isPlausible || !f.isPure(call.Args[i:]...) || len(f.laterCalls(call)) > 0 {
				continue
			}
			compare := comparison(t, f.text(a), f.text(b))
			f.add(a.Pos(), fmt.Sprint(j+1), mutant{
				operator: "arguments",
				replaced: span{a.Pos(), b.End()},
				text:     f.text(b) + f.text(between) + f.text(a),
				switched: span{a.Pos(), b.End()},
				schema: func(id int, code func(ast.Node) string) string {
					pick := func(original, mutated ast.Expr) string {
						return fmt.Sprintf("_probe.Pick(%d, %s, %s, %s)", id, code(original), f.text(mutated), compare)
					}
					return pick(a, b) + code(between) + pick(b, a)
				},
			})
		}
	}
}

// dropAssignment drops what a statement stores in target. If it can, the schema makes the assignment and takes it back,
// to learn whether the value has changed.
func (f *finder) dropAssignment(s ast.Stmt, target, value ast.Expr) {
	t := f.info.TypeOf(target)
	if f.text(target) == "_" || isError(t) || !f.isInBlock(s) {
		return
	}
	compare := comparison(t, "_old", f.text(target))
	if !f.hasFixedAddress(target) || compare == "nil" {
		f.dropStatement(s, "assignment")
		return
	}
	m := mutant{operator: "assignment", replaced: spanOf(s), switched: spanOf(s)}
	if f.hasCalls(value) {
		m.text = "_ = " + f.text(value)
	}
	m.schema = func(id int, code func(ast.Node) string) string {
		return fmt.Sprintf("{ _old := %s; %s; if _probe.On(%d, %s) { %[1]s = _old } }",
			f.text(target), code(s), id, compare)
	}
	f.add(s.Pos(), "", m)
}

func (f *finder) dropStatement(s ast.Stmt, operator string) {
	if !f.isInBlock(s) {
		return
	}
	f.add(s.Pos(), "", mutant{
		operator: operator,
		replaced: spanOf(s),
		switched: spanOf(s),
		schema: func(id int, code func(ast.Node) string) string {
			return fmt.Sprintf("if !_probe.On(%d, nil) { %s }", id, code(s))
		},
	})
}

// comparison returns the code of a function that compares two values of type t for probe.On, or "nil" if it cannot.
func comparison(t types.Type, a, b string) string {
	const function = "func() _probe.Level { return _probe.%s }"
	switch t.Underlying().(type) {
	case *types.Slice, *types.Map:
		return fmt.Sprintf(function, fmt.Sprintf("CompareLengths(len(%s), len(%s), %[1]s == nil && %[2]s == nil)", a, b))
	}
	if !types.Comparable(t) {
		return "nil"
	}
	return fmt.Sprintf(function, fmt.Sprintf("Compare((%s) == (%s))", a, b))
}

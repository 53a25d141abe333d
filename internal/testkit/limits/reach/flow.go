package main

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"maps"
	"path"
	"slices"

	"github.com/holdfast-db/holdfast/internal/testkit/limits"
)

// flow knows which limits each constant, variable, field and parameter of the product can hold.
type flow struct {
	*program
	held     map[types.Object]names
	values   map[string]float64 // of each limit; 0 if it is a variable
	passedAt map[string]names   // by "file.go:line" of a call, the limits that it passes on
	hasGrown bool
}

// names is a set of limits.
type names map[string]bool

func newFlow(p *program) *flow {
	f := &flow{program: p, held: map[types.Object]names{}, values: map[string]float64{}, passedAt: map[string]names{}}
	for name, file := range p.files {
		for limit, identifier := range limits.Declared(path.Dir(name), file) {
			object := p.info.Defs[identifier]
			f.held[object] = names{limit: true}
			f.values[limit] = 0
			if c, ok := object.(*types.Const); ok {
				f.values[limit], _ = constant.Float64Val(c.Val())
			}
		}
	}
	for f.hasGrown = true; f.hasGrown; {
		f.hasGrown = false
		for _, file := range p.files {
			for node := range ast.Preorder(file) {
				f.follow(node)
			}
		}
	}
	for _, file := range p.files {
		for node := range ast.Preorder(file) {
			if call, ok := node.(*ast.CallExpr); ok {
				f.notePassed(call)
			}
		}
	}
	return f
}

// follow passes limits on along an assignment, a field of a literal, or the arguments of a call.
func (f *flow) follow(node ast.Node) {
	switch n := node.(type) {
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			f.assign(f.object(n.Lhs[i]), value)
		}
	case *ast.CompositeLit:
		if fields, ok := f.info.TypeOf(n).Underlying().(*types.Struct); ok {
			for i, value := range n.Elts { // those with a key have no sources
				f.assign(fields.Field(i).Origin(), value)
			}
		}
	case *ast.KeyValueExpr:
		f.assign(f.object(n.Key), n.Value)
	case *ast.CallExpr:
		if function, ok := f.object(n.Fun).(*types.Func); ok {
			parameters := function.Origin().Signature().Params()
			for i, argument := range n.Args[:min(len(n.Args), parameters.Len())] {
				f.assign(parameters.At(i), argument)
			}
		}
	}
}

func (f *flow) assign(target types.Object, value ast.Expr) {
	if _, ok := target.(*types.Var); !ok {
		return
	}
	for limit := range f.limitsIn(f.sources(value)) {
		if f.held[target] == nil {
			f.held[target] = names{}
		}
		f.hasGrown = f.hasGrown || !f.held[target][limit]
		f.held[target][limit] = true
	}
}

func (f *flow) notePassed(call *ast.CallExpr) {
	at := f.fset.Position(call.Lparen)
	line := fmt.Sprint(path.Base(at.Filename), ":", at.Line)
	for _, argument := range call.Args {
		for limit := range f.certainIn(f.sources(argument)) {
			if f.passedAt[line] == nil {
				f.passedAt[line] = names{}
			}
			f.passedAt[line][limit] = true
		}
	}
}

// object returns what a name refers to, or nil for another expression.
func (f *flow) object(e ast.Expr) types.Object {
	switch e := e.(type) {
	case *ast.SelectorExpr:
		return f.object(e.Sel)
	case *ast.IndexExpr:
		return f.generic(e.X)
	case *ast.IndexListExpr:
		return f.generic(e.X)
	case *ast.Ident:
		if v, ok := f.info.ObjectOf(e).(*types.Var); ok {
			return v.Origin()
		}
		return f.info.ObjectOf(e)
	}
	return nil
}

func (f *flow) generic(e ast.Expr) types.Object {
	if function, ok := f.object(e).(*types.Func); ok {
		return function
	}
	return nil
}

// callee returns a name such as "min", "io.LimitReader" or "(time.Time).Add".
func (f *flow) callee(call *ast.CallExpr) string {
	switch function := f.object(call.Fun).(type) {
	case *types.Builtin:
		return function.Name()
	case *types.Func:
		return function.FullName()
	}
	return ""
}

// sources returns the holders of limits that make the value of e grow.
func (f *flow) sources(e ast.Expr) []types.Object {
	switch e := ast.Unparen(e).(type) {
	case *ast.BinaryExpr:
		switch e.Op {
		case token.ADD, token.MUL:
			return slices.Concat(f.sources(e.X), f.sources(e.Y))
		case token.SUB, token.QUO:
			return f.sources(e.X)
		}
	case *ast.CallExpr:
		return f.sourcesOfCall(e)
	default:
		if object := f.object(e); f.held[object] != nil {
			return []types.Object{object}
		}
	}
	return nil
}

func (f *flow) sourcesOfCall(call *ast.CallExpr) (found []types.Object) {
	switch callee := f.callee(call); callee {
	case "(time.Duration).Milliseconds", "(time.Duration).Seconds":
		return f.sources(call.Fun.(*ast.SelectorExpr).X)
	case "make":
		if _, ok := f.info.TypeOf(call).Underlying().(*types.Chan); ok && len(call.Args) == 2 {
			return f.sources(call.Args[1])
		}
	default:
		if callee == "cmp.Or" || path.Ext(callee) == ".Add" || f.info.Types[call.Fun].IsType() {
			for _, argument := range call.Args {
				found = append(found, f.sources(argument)...)
			}
		}
	}
	return found
}

// subtracted returns the holders of limits that make the value of e shrink.
func (f *flow) subtracted(e ast.Expr) []types.Object {
	sum, ok := ast.Unparen(e).(*ast.BinaryExpr)
	switch {
	case ok && sum.Op == token.SUB:
		return slices.Concat(f.subtracted(sum.X), f.sources(sum.Y))
	case ok && sum.Op == token.ADD:
		return slices.Concat(f.subtracted(sum.X), f.subtracted(sum.Y))
	}
	return nil
}

func (f *flow) limitsIn(holders []types.Object) names {
	all := names{}
	for _, holder := range holders {
		maps.Copy(all, f.held[holder])
	}
	return all
}

// certainIn returns the limits that the holders stand for, whatever their value: a limit itself, or a field with a
// limit's name that gets no other limit. Tests lower limits through such fields.
func (f *flow) certainIn(holders []types.Object) names {
	return f.limitsIn(slices.DeleteFunc(slices.Clone(holders), func(holder types.Object) bool {
		v, isVariable := holder.(*types.Var)
		isShared := isVariable && v.Kind() == types.ParamVar || len(f.held[holder]) > 1
		return isShared || !limits.IsName(holder.Name())
	}))
}

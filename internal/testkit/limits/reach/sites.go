package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/internal/testkit/limits/probe"
)

// site is a place in the source where a limit can take effect.
type site struct {
	possible names // the limits that can get here
	certain  names // those of them that the source names: see flow.certainIn
	isLoop   bool  // it ends a loop
}

// prober rewrites one file. It keeps every line in its place.
type prober struct {
	*flow
	sites   map[string]site
	loopEnd token.Pos // of the condition of the last loop
	edits   []edit
}

// edit replaces the source from one position up to another.
type edit struct {
	from, to token.Pos
	text     string
}

// snapshotReader compares the counts in a snapshot with their limits. A damaged snapshot exceeds all of them, and shows
// nothing about the code that keeps them.
const snapshotReader = "internal/state/frame/frame.go"

// addProbes returns the new text of each file that uses a limit, and the sites by their position.
func addProbes(f *flow) (texts map[string][]byte, sites map[string]site, err error) {
	texts = map[string][]byte{}
	sites = map[string]site{}
	for name, file := range f.files {
		p := &prober{flow: f, sites: sites}
		for node := range ast.Preorder(file) {
			p.visit(node)
		}
		if len(p.edits) == 0 {
			continue
		}
		p.insert(file.Name.End(), `; import limitprobe "`+module+`/internal/testkit/limits/probe"`)
		source, err := os.ReadFile(name)
		if err != nil {
			return nil, nil, err
		}
		texts[name] = p.apply(source)
	}
	return texts, sites, nil
}

func (p *prober) visit(node ast.Node) {
	switch n := node.(type) {
	case *ast.ForStmt:
		if n.Cond != nil {
			p.loopEnd = n.Cond.End()
		}
	case *ast.BinaryExpr:
		p.comparison(n)
	case *ast.CallExpr:
		p.call(n)
	case *ast.SendStmt:
		if channel, ok := p.info.TypeOf(n.Chan).Underlying().(*types.Chan); ok && channel.Dir() == types.SendRecv {
			p.wrap("Send", n.Chan, n.Chan)
		}
	case *ast.RangeStmt:
		if p.isNumber(n.X) {
			p.loopEnd = n.X.End()
			p.wrap("Range", n.X, n.X)
		}
	}
}

// comparison turns `a < b` into `Compare(site, rule, a, b) < 0`.
func (p *prober) comparison(e *ast.BinaryExpr) {
	if e.Op.Precedence() != token.EQL.Precedence() {
		return
	}
	position, boundIsFirst, ok := p.addPair(e.OpPos, e.X, e.Y)
	if !ok {
		return
	}
	isEquality := e.Op == token.EQL || e.Op == token.NEQ
	allowsBound := e.Op == token.GTR || e.Op == token.LEQ
	if boundIsFirst {
		allowsBound = e.Op == token.LSS || e.Op == token.GEQ
	}
	rule := probe.Rule{BoundIsFirst: boundIsFirst, AtBound: !allowsBound, AboveBound: !isEquality}
	p.insert(e.Pos(), fmt.Sprintf("limitprobe.Compare(%q, limit%#v, ", position, rule))
	p.edits = append(p.edits, edit{e.OpPos, e.OpPos + token.Pos(len(e.Op.String())), ","})
	p.insert(e.End(), fmt.Sprintf(") %s 0", e.Op))
}

func (p *prober) call(call *ast.CallExpr) {
	switch callee := p.callee(call); callee {
	case "io.LimitReader", "net/http.MaxBytesReader", "slices.Chunk":
		p.wrap(path.Ext(callee)[1:], call.Args[len(call.Args)-2], call.Args[len(call.Args)-1])
	case "(time.Time).After":
		if position, ok := p.add(call.Lparen, p.sources(call.Args[0])); ok {
			p.insert(call.Pos(), fmt.Sprintf("limitprobe.After(%q, ", position))
			p.insert(call.End(), ")")
		}
	case "min":
		var positions []string
		for _, argument := range call.Args {
			position, _ := p.add(argument.Pos(), p.sources(argument))
			positions = append(positions, position)
		}
		if slices.Max(positions) != "" {
			p.edits = append(p.edits, edit{call.Pos(), call.Lparen + 1, fmt.Sprintf("limitprobe.Min(%#v, ", positions)})
		}
	case "max":
		if len(call.Args) != 2 {
			return
		}
		if position, boundIsFirst, ok := p.addPair(call.Lparen, call.Args[0], call.Args[1]); ok {
			rule := probe.Rule{BoundIsFirst: boundIsFirst, AboveBound: true}
			text := fmt.Sprintf("limitprobe.Max(%q, limit%#v, ", position, rule)
			p.edits = append(p.edits, edit{call.Pos(), call.Lparen + 1, text})
		}
	}
}

// wrap passes e through a probe, if bound can be a limit. If e is not the bound itself, the probe gets that too.
func (p *prober) wrap(function string, e, bound ast.Expr) {
	position, ok := p.add(bound.Pos(), p.sources(bound))
	if !ok {
		return
	}
	text := fmt.Sprintf("limitprobe.%s(%q, ", function, position)
	if e != bound {
		text += types.ExprString(bound) + ", "
	}
	p.insert(e.Pos(), text)
	p.insert(e.End(), ")")
}

// addPair adds a site if one of two operands is a bound for the other. A comparison of a limit with a constant is none:
// it asks whether the limit is set.
func (p *prober) addPair(at token.Pos, a, b ast.Expr) (position string, boundIsFirst, ok bool) {
	if !p.isNumber(a) || !p.isNumber(b) {
		return "", false, false
	}
	first := p.bounds(a, b)
	second := p.bounds(b, a)
	if len(p.certainIn(first)) > len(p.certainIn(second)) || len(second) == 0 {
		position, ok = p.add(at, first)
		return position, true, ok
	}
	position, ok = p.add(at, second)
	return position, false, ok
}

// bounds returns the holders of limits that leave value more room below bound as they grow.
func (p *prober) bounds(bound, value ast.Expr) []types.Object {
	if p.info.Types[value].Value != nil {
		return nil
	}
	return slices.Concat(p.sources(bound), p.subtracted(value))
}

func (p *prober) add(at token.Pos, holders []types.Object) (position string, ok bool) {
	if len(holders) == 0 {
		return "", false
	}
	position = p.fset.Position(at).String()
	s := site{possible: p.limitsIn(holders), certain: p.certainIn(holders), isLoop: at < p.loopEnd}
	if len(s.certain) == 0 && strings.HasPrefix(position, snapshotReader) {
		return "", false
	}
	p.sites[position] = s
	return position, true
}

func (p *prober) isNumber(e ast.Expr) bool {
	basic, ok := p.info.TypeOf(e).Underlying().(*types.Basic)
	_, isGeneric := p.info.TypeOf(e).(*types.TypeParam)
	return isGeneric || ok && basic.Info()&types.IsNumeric != 0
}

func (p *prober) insert(at token.Pos, text string) { p.edits = append(p.edits, edit{at, at, text}) }

func (p *prober) apply(source []byte) (text []byte) {
	slices.SortStableFunc(p.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	done := 0
	for _, e := range p.edits {
		text = append(text, source[done:p.fset.Position(e.from).Offset]...)
		text = append(text, e.text...)
		done = p.fset.Position(e.to).Offset
	}
	return append(text, source[done:]...)
}

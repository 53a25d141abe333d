//go:build unix

package main

// This file turns mutants into text: a diff for the report, and source code that has all of them behind switches.

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/internal/testkit/overlay"
)

// A mutant is one planted bug.
type mutant struct {
	name     string // file:line:column:operator, and what it puts there if there is a choice
	operator string
	line     int
	source   *source
	function ast.Decl
	order    int // in a walk of its file that visits parents first

	// The bug is that text replaces this span.
	replaced span
	text     string
	note     string // what the diff does not show

	// In the build, the result of schema replaces the span of switched. It gets the code of spans inside switched from
	// code, which has the switches of other mutants.
	switched span
	schema   func(id int, code func(ast.Node) string) string

	id int // from 1, once it is chosen
}

func inSourceOrder(mutants []*mutant) []*mutant {
	return slices.SortedFunc(slices.Values(mutants), func(a, b *mutant) int {
		return cmp.Or(cmp.Compare(a.source.name, b.source.name), a.line-b.line, a.order-b.order)
	})
}

// A source is a file that may be mutated.
type source struct {
	*overlay.File
	name   string // relative to the module's folder
	pkg    *overlay.Package
	tokens *token.File
}

// A span is a part of a file. It is an ast.Node, so that functions take both.
type span struct{ pos, end token.Pos }

func (s span) Pos() token.Pos { return s.pos }
func (s span) End() token.Pos { return s.end }

func spanOf(n ast.Node) span { return span{n.Pos(), n.End()} }

func contains(outer, inner ast.Node) bool {
	return outer.Pos() <= inner.Pos() && inner.End() <= outer.End()
}

func (s *source) text(n ast.Node) string {
	return string(s.Source[s.tokens.Offset(n.Pos()):s.tokens.Offset(n.End())])
}

// textWith returns the text of outer, with other text in the place of inner.
func (s *source) textWith(outer, inner ast.Node, text string) string {
	return s.text(span{outer.Pos(), inner.Pos()}) + text + s.text(span{inner.End(), outer.End()})
}

// diff returns the mutant's lines before and after, without their indentation.
func (m *mutant) diff() string {
	s := m.source
	lines := span{s.tokens.LineStart(s.tokens.Line(m.replaced.pos)), s.Syntax.FileEnd}
	if next := s.tokens.Line(m.replaced.end) + 1; next <= s.tokens.LineCount() {
		lines.end = s.tokens.LineStart(next)
	}
	var diff strings.Builder
	write := func(sign, text string) {
		for line := range strings.Lines(strings.TrimSpace(text)) {
			fmt.Fprintf(&diff, "    %s %s\n", sign, strings.TrimSpace(line))
		}
	}
	write("-", s.text(lines))
	write("+", s.textWith(lines, m.replaced, m.text))
	if m.note != "" {
		fmt.Fprintf(&diff, "    %s\n", m.note)
	}
	return diff.String()
}

// rewrite returns the file with the switches of these mutants. It fails if two of them overlap without being nested.
func (s *source) rewrite(mutants []*mutant, probePath string) (code []byte, ok bool) {
	waiting := slices.SortedFunc(slices.Values(mutants), func(a, b *mutant) int { // outer ones first
		return cmp.Or(cmp.Compare(a.switched.pos, b.switched.pos), cmp.Compare(b.switched.end, a.switched.end),
			cmp.Compare(a.order, b.order))
	})
	var render func(ast.Node) string
	render = func(n ast.Node) string {
		i := slices.IndexFunc(waiting, func(m *mutant) bool { return contains(n, m.switched) })
		if i < 0 {
			return s.text(n)
		}
		m := waiting[i]
		waiting = slices.Delete(waiting, i, i+1)
		return s.text(span{n.Pos(), m.switched.pos}) + m.schema(m.id, render) + render(span{m.switched.end, n.End()})
	}
	clause := span{s.Syntax.FileStart, s.Syntax.Name.End()}
	rest := render(span{clause.end, s.Syntax.FileEnd})
	return fmt.Appendf(nil, "%s; import _probe %q%s", s.text(clause), probePath, rest), len(waiting) == 0
}

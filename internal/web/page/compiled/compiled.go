// Package compiled executes an html/template several times faster, with the same output.
//
// html/template looks up each field by name, and calls each operator and escaper by reflection, at every execution.
// This package turns the parse tree into closures once (Feeley and Lapalme, "Using Closures for Code Generation", 1987).
// It has no escaping rules of its own: html/template decides the context of each action, and escapes each value that
// needs it (see escape.go).
//
// The closures cover the usual cases. In any other, such as a nil pointer or a function's error, they panic, and
// html/template executes the template from the start. So functions and methods must have no side effects.
package compiled

import (
	"bytes"
	"errors"
	"fmt"
	"html/template"
	"io"
	"reflect"
	"sync"
	"text/template/parse"
)

// Template is a template that is compiled at its first execution. It is safe for concurrent use.
type Template struct {
	source  *template.Template
	program func() (*program, error)
}

// New returns the compiled form of source, which must not have been executed. funcs are the functions that it was parsed with.
func New(source *template.Template, funcs template.FuncMap) *Template {
	return &Template{source, sync.OnceValues(func() (*program, error) { return compile(source, funcs) })}
}

// Execute appends the output to b. After an error, which is that of html/template, b may have a part of it.
func (t *Template) Execute(b *bytes.Buffer, data any) error {
	start := b.Len()
	if t.ExecuteCompiled(b, data) == nil {
		return nil
	}
	b.Truncate(start)
	return t.source.Execute(b, data)
}

// ExecuteCompiled is Execute without the fallback. Its error says what only html/template can do.
func (t *Template) ExecuteCompiled(b *bytes.Buffer, data any) (err error) {
	p, err := t.program()
	if err != nil {
		return err
	}
	defer recoverInto(&err)
	x := &execution{out: b, variables: make([]reflect.Value, p.variableCount)}
	dot := reflect.ValueOf(data)
	x.variables[0] = dot
	p.run(x, dot)
	return nil
}

func recoverInto(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("not covered by the compiled template: %v", cause)
	}
}

type program struct {
	run           statement
	variableCount int
}

type execution struct {
	out       *bytes.Buffer
	variables []reflect.Value
}

type statement func(x *execution, dot reflect.Value)

type compiler struct {
	source *template.Template
	funcs  template.FuncMap
	calls  map[*parse.WithNode]bool // the nodes that stand for {{template}}: see inline

	scope         []variable // the innermost last
	variableCount int
}

type variable struct {
	name string
	slot int // in execution.variables
}

func compile(source *template.Template, funcs template.FuncMap) (_ *program, err error) {
	defer recoverInto(&err)
	c := &compiler{source: source, funcs: funcs, calls: map[*parse.WithNode]bool{}}
	tree := source.Tree.Copy()
	c.inline(tree.Root, 0)
	escaped := template.Must(template.New(tree.Name).Funcs(funcs).AddParseTree(tree.Name, tree))
	// The first execution adds the escapers to the tree. Errors of the missing data come after that.
	if failure, ok := errors.AsType[*template.Error](escaped.Execute(io.Discard, nil)); ok {
		return nil, failure
	}
	c.declare("$")
	run := c.list(tree.Root)
	return &program{run, c.variableCount}, nil
}

// callDepthMax stops the inlining of a recursive template.
const callDepthMax = 16

// inline replaces each {{template}} by a {{with}} around a copy of that template. html/template would otherwise keep the
// escaped copies for attributes and titles where no other package can read them.
func (c *compiler) inline(list *parse.ListNode, depth int) {
	if depth > callDepthMax {
		panic("recursion")
	}
	if list == nil {
		return
	}
	inBranches := func(b *parse.BranchNode) {
		c.inline(b.List, depth)
		c.inline(b.ElseList, depth)
	}
	for i, node := range list.Nodes {
		switch n := node.(type) {
		case *parse.IfNode:
			inBranches(&n.BranchNode)
		case *parse.WithNode:
			inBranches(&n.BranchNode)
		case *parse.RangeNode:
			inBranches(&n.BranchNode)
		case *parse.TemplateNode:
			body := c.source.Lookup(n.Name).Tree.Root.CopyList()
			c.inline(body, depth+1)
			call := &parse.WithNode{BranchNode: parse.BranchNode{NodeType: parse.NodeWith, Pipe: n.Pipe, List: body}}
			c.calls[call] = true
			list.Nodes[i] = call
		}
	}
}

func (c *compiler) declare(name string) (slot int) {
	slot = c.variableCount
	c.variableCount++
	c.scope = append(c.scope, variable{name, slot})
	return slot
}

// openScope returns the function that ends the variables which are declared from now on.
func (c *compiler) openScope() (end func()) {
	outer := len(c.scope)
	return func() { c.scope = c.scope[:outer] }
}

func (c *compiler) list(list *parse.ListNode) statement {
	defer c.openScope()()
	var statements []statement
	if list != nil {
		for _, node := range list.Nodes {
			statements = append(statements, c.statement(node))
		}
	}
	return func(x *execution, dot reflect.Value) {
		for _, run := range statements {
			run(x, dot)
		}
	}
}

func (c *compiler) statement(node parse.Node) statement {
	switch n := node.(type) {
	case *parse.TextNode:
		text := n.Text
		return func(x *execution, _ reflect.Value) { x.out.Write(text) }
	case *parse.ActionNode:
		return c.action(n.Pipe)
	case *parse.IfNode:
		return c.branch(&n.BranchNode)
	case *parse.WithNode:
		if c.calls[n] {
			return c.call(n)
		}
		return c.branch(&n.BranchNode)
	case *parse.RangeNode:
		return c.loop(n)
	}
	panic(node)
}

func (c *compiler) action(pipe *parse.PipeNode) statement {
	if len(pipe.Decl) > 0 {
		assign := c.pipeline(pipe)
		return func(x *execution, dot reflect.Value) { assign(x, dot) }
	}
	value := c.command(pipe.Cmds[0])
	escaper := escaperOf(pipe)
	return func(x *execution, dot reflect.Value) { escaper.write(x.out, value(x, dot)) }
}

// branch compiles {{if}} and {{with}}.
func (c *compiler) branch(n *parse.BranchNode) statement {
	defer c.openScope()()
	condition := c.pipeline(n.Pipe)
	then := c.list(n.List)
	otherwise := c.list(n.ElseList)
	setsDot := n.NodeType == parse.NodeWith
	return func(x *execution, dot reflect.Value) {
		switch v := condition(x, dot); {
		case !isTrue(v):
			otherwise(x, dot)
		case setsDot:
			then(x, v)
		default:
			then(x, dot)
		}
	}
}

func (c *compiler) call(n *parse.WithNode) statement {
	argument := constant(nil)
	if n.Pipe != nil {
		argument = c.pipeline(n.Pipe)
	}
	defer c.openScope()()
	root := c.declare("$")
	body := c.list(n.List)
	return func(x *execution, dot reflect.Value) {
		dot = argument(x, dot)
		x.variables[root] = dot
		body(x, dot)
	}
}

// loop compiles {{range}} over a slice or an array.
func (c *compiler) loop(n *parse.RangeNode) statement {
	if n.Pipe.IsAssign || len(n.Pipe.Cmds) != 1 {
		panic(n.Pipe)
	}
	defer c.openScope()()
	items := c.command(n.Pipe.Cmds[0])
	var slots []int // of the index, if it has a variable, and of the item
	for _, v := range n.Pipe.Decl {
		slots = append(slots, c.declare(v.Ident[0]))
	}
	body := c.list(n.List)
	otherwise := c.list(n.ElseList)
	return func(x *execution, dot reflect.Value) {
		list := items(x, dot)
		if list.Kind() != reflect.Slice && list.Kind() != reflect.Array {
			panic("range over " + list.Kind().String())
		}
		if list.Len() == 0 {
			for _, slot := range slots {
				x.variables[slot] = list
			}
			otherwise(x, dot)
		}
		for i := range list.Len() {
			item := concrete(list.Index(i))
			if len(slots) == 2 {
				x.variables[slots[0]] = reflect.ValueOf(i)
			}
			if len(slots) > 0 {
				x.variables[slots[len(slots)-1]] = item
			}
			body(x, item)
		}
	}
}

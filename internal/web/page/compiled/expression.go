package compiled

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"sync/atomic"
	"text/template/parse"
)

// This file compiles what is inside an action: variables, fields and calls.

// An expression never returns a Value of kind Interface. The zero Value stands for nil, and for a key that a map lacks.
type expression func(x *execution, dot reflect.Value) reflect.Value

func concrete(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Interface {
		return v.Elem()
	}
	return v
}

func constant(value any) expression {
	v := reflect.ValueOf(value)
	return func(*execution, reflect.Value) reflect.Value { return v }
}

func theDot(_ *execution, dot reflect.Value) reflect.Value { return dot }

func (c *compiler) slotOf(name string) int {
	for _, v := range slices.Backward(c.scope) {
		if v.name == name {
			return v.slot
		}
	}
	panic("unknown variable " + name)
}

// pipeline compiles one command, with or without an assignment.
func (c *compiler) pipeline(pipe *parse.PipeNode) expression {
	if len(pipe.Cmds) != 1 {
		panic(pipe)
	}
	value := c.command(pipe.Cmds[0])
	if len(pipe.Decl) == 0 {
		return value
	}
	name := pipe.Decl[0].Ident[0]
	if !pipe.IsAssign {
		c.declare(name)
	}
	slot := c.slotOf(name)
	return func(x *execution, dot reflect.Value) reflect.Value {
		x.variables[slot] = value(x, dot)
		return x.variables[slot]
	}
}

func (c *compiler) command(command *parse.CommandNode) expression {
	var args []expression
	for _, arg := range command.Args[1:] {
		args = append(args, c.operand(arg, nil))
	}
	return c.operand(command.Args[0], args)
}

// operand compiles one word of a command. args are for a function or a method.
func (c *compiler) operand(node parse.Node, args []expression) expression {
	switch n := node.(type) {
	case *parse.IdentifierNode:
		return c.function(n.Ident, args)
	case *parse.FieldNode:
		return members(theDot, n.Ident, args)
	case *parse.ChainNode:
		return members(c.operand(n.Node, nil), n.Field, args)
	case *parse.VariableNode:
		slot := c.slotOf(n.Ident[0])
		return members(func(x *execution, _ reflect.Value) reflect.Value { return x.variables[slot] }, n.Ident[1:], args)
	case *parse.PipeNode:
		return c.pipeline(n)
	case *parse.DotNode:
		return theDot
	case *parse.StringNode:
		return constant(n.Text)
	case *parse.BoolNode:
		return constant(n.True)
	case *parse.NumberNode:
		if _, err := strconv.Atoi(n.Text); err == nil {
			return constant(int(n.Int64))
		}
	}
	panic(node)
}

// members compiles a chain such as .Hold.Seats. args are for its last name.
func members(receiver expression, names []string, args []expression) expression {
	if len(names) == 0 {
		return receiver
	}
	last := len(names) - 1
	return member(members(receiver, names[:last], nil), names[last], args)
}

// A memberIndex says where a type has a name. It is kept for the last type that was seen: an inline cache.
type memberIndex struct {
	receiver    reflect.Type
	addressable bool
	method      int   // in the methods of the pointer if the receiver is addressable; -1 if the name is no method
	field       []int // nil if the name is no field
}

func findMember(v reflect.Value, name string) *memberIndex {
	at := &memberIndex{receiver: v.Type(), addressable: v.CanAddr(), method: -1}
	if method, ok := withPointerMethods(v).Type().MethodByName(name); ok {
		at.method = method.Index
	} else if v.Kind() == reflect.Struct {
		if field, ok := v.Type().FieldByName(name); ok && field.IsExported() {
			at.field = field.Index
		}
	}
	return at
}

func withPointerMethods(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return v.Addr()
	}
	return v
}

// member compiles the access to a method, a field or a key of a map.
func member(receiver expression, name string, args []expression) expression {
	var last atomic.Pointer[memberIndex]
	key := reflect.ValueOf(name)
	return func(x *execution, dot reflect.Value) reflect.Value {
		v := reflect.Indirect(receiver(x, dot))
		at := last.Load()
		if at == nil || at.receiver != v.Type() || at.addressable != v.CanAddr() {
			at = findMember(v, name)
			last.Store(at)
		}
		switch {
		case at.method >= 0:
			return invoke(withPointerMethods(v).Method(at.method), args, x, dot)
		case len(args) > 0:
			panic(name + " takes no arguments")
		case at.field != nil:
			return concrete(v.FieldByIndex(at.field))
		}
		return concrete(v.MapIndex(key))
	}
}

var printFuncs = map[string]any{"print": fmt.Sprint, "printf": fmt.Sprintf}

func (c *compiler) function(name string, args []expression) expression {
	f, ok := c.funcs[name]
	if !ok {
		f, ok = printFuncs[name]
	}
	if !ok {
		return operator(name, args)
	}
	function := reflect.ValueOf(f)
	return func(x *execution, dot reflect.Value) reflect.Value { return invoke(function, args, x, dot) }
}

// invoke calls a function whose parameters have the types of the arguments.
func invoke(function reflect.Value, args []expression, x *execution, dot reflect.Value) reflect.Value {
	in := make([]reflect.Value, 0, 8)
	for _, arg := range args {
		in = append(in, arg(x, dot))
	}
	out := function.Call(in)
	if len(out) > 1 && !out[1].IsNil() {
		panic(out[1])
	}
	return concrete(out[0])
}

package directory

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file passes each command to its handler. The file of a rule adds that with handle: see docs/internals/extending.md.

var handlers [256]func(*Machine, command.Command) command.Result

// handle sets the handler for a kind of command whose result is only its outcome.
//
//go:noinline
func handle[C any, P command.Pointer[C]](execute func(*Machine, *C) holdfast.Outcome) {
	handleWithResult[C, P](func(m *Machine, c *C) command.Result { return command.Result{Outcome: execute(m, c)} })
}

// handleWithResult sets the handler for a kind of command.
//
//go:noinline
func handleWithResult[C any, P command.Pointer[C]](execute func(*Machine, *C) command.Result) {
	kind := command.KindFor[C, P]()
	invariant.Require(handlers[kind] == nil, "%s has two handlers", kind)
	handlers[kind] = func(m *Machine, c command.Command) command.Result { return execute(m, c.(P)) }
}

func (m *Machine) execute(cmd []byte, author string) command.Result {
	decoded, err := m.decoder.Decode(cmd)
	invariant.Require(err == nil, "%v", err)
	kind := command.KindOf(cmd)
	invariant.Require(handlers[kind] != nil, "the directory does not execute %s commands", kind)
	if kind.NeedsOwner() && !m.isOwnerOrProgram(author) {
		return command.Result{Outcome: holdfast.NotAnOwner}
	}
	m.author = author
	return handlers[kind](m, decoded)
}

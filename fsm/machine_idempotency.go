package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file deduplicates requests by idempotency key. A command id expires within a minute, but a buyer may
// repeat a request hours later, as a new command with a new id. So the shard also stores each request's first outcome
// under its key.

// answerRepeatedRequest checks whether an outcome is already stored for the command's idempotency key. If so, it
// answers with that outcome and returns true, even if the command's id has expired.
func (m *Machine) answerRepeatedRequest(cmd []byte) bool {
	first := m.state.requestOutcomes.Find(command.KeyOf(cmd), command.EventOf(cmd))
	if first == nil {
		return false
	}
	r := &m.output.result
	if first.Fingerprint != command.RequestFingerprint(cmd) {
		r.Outcome = holdfast.CommandReused
		return true
	}
	// Build the result from a copy of the command that has the original command's id. The id matters because a hold
	// takes its id from the command that created it.
	cmd = slices.Clone(cmd)
	command.SetID(cmd, first.CommandID)
	r.Repeated = true
	r.Outcome = m.execute(cmd, first.Outcome)
	return true
}

// rememberRequest stores the outcome of a new request under its idempotency key. That includes requests that changed
// nothing, because a late copy of one might.
func (m *Machine) rememberRequest(cmd []byte, outcome holdfast.Outcome) {
	m.state.requestOutcomes.Add(
		dedup.Request{Key: command.KeyOf(cmd), Event: command.EventOf(cmd), CommandID: command.IDOf(cmd),
			Fingerprint: command.RequestFingerprint(cmd), Outcome: outcome,
			Class: requestClass(command.KindOf(cmd), outcome)},
		m.state.clock,
	)
}

func requestClass(kind command.Kind, outcome holdfast.Outcome) dedup.Class {
	switch {
	case outcome != holdfast.OK:
		return dedup.WithoutSeats
	case kind.IsClaim(), kind == command.KindFor[command.SetPriceTypes](), kind == command.KindFor[command.StaffHold]():
		return dedup.WithSeats
	case kind == command.KindFor[command.Refund]():
		return dedup.Refunds
	}
	return dedup.WithoutSeats
}

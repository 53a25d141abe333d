package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
)

// This file keeps the audit log. The model never drops a record: package auditlog tests that.

// executeAudited is execute for a command that may belong in the audit log.
func (m *model) executeAudited(c command.Command) holdfast.Outcome {
	if m.author == "" || !command.Audited(command.Encode(c)) {
		return m.execute(c)
	}
	before := m.settingBefore(c)
	m.auditedAuthor = m.author
	outcome := m.execute(c)
	m.addToAudit(c, before, outcome)
	m.auditedAuthor = ""
	return outcome
}

// addToAudit does nothing unless an audited command is running. before may be nil.
func (m *model) addToAudit(c, before command.Command, outcome holdfast.Outcome) {
	if m.auditedAuthor == "" {
		return
	}
	id := c.Head().Event
	r := &auditlog.Record{Index: m.index, WallMs: m.wallMs, Author: m.author, Outcome: outcome,
		Command: command.WithoutSecrets(command.Encode(c)), Organization: auditlog.OrganizationOf(m.author)}
	if before != nil {
		before.Head().Event = id
		r.Before = command.Encode(before)
	}
	if e := m.events[id]; e != nil {
		r.Organization = e.spec.Organization
	}
	m.audit[id] = append(m.audit[id], r)
}

// settingBefore returns a command that sets what c is about to change to its present value, or nil.
func (m *model) settingBefore(c command.Command) command.Command {
	e := m.events[c.Head().Event]
	if e == nil {
		return nil
	}
	details := &e.spec.Details
	switch c := c.(type) {
	case *command.PutEvent:
		return &command.PutEvent{Spec: e.spec}
	case *command.PostponeEvent:
		if details.Starts.IsSet() {
			return &command.PostponeEvent{Doors: details.Doors, Starts: details.Starts, Ends: details.Ends}
		}
	case *command.ChangeVenue:
		if details.Venue.Name != "" {
			return &command.ChangeVenue{Venue: details.Venue}
		}
	case *command.SetSale:
		if e.sale != holdfast.SaleDraft {
			return &command.SetSale{State: e.sale}
		}
	case *command.SetQueue:
		return e.room().queue.setting(c.Change)
	}
	return nil
}

// setting is settingBefore for a queue, which may be nil.
func (q *modelQueue) setting(change holdfast.QueueChange) command.Command {
	switch {
	case q == nil:
	case change == holdfast.QueueMessage:
		return &command.SetQueue{Change: change, Message: q.message}
	case change == holdfast.QueueCeiling:
		return &command.SetQueue{Change: change, Value: q.ceiling}
	case change == holdfast.QueueRate:
		return &command.SetQueue{Change: change, Value: q.rate}
	case change != holdfast.QueuePause && change != holdfast.QueueResume:
	case q.paused:
		return &command.SetQueue{Change: holdfast.QueuePause}
	default:
		return &command.SetQueue{Change: holdfast.QueueResume}
	}
	return nil
}

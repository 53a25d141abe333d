package fsm

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file removes the copy that a rehearsal has sold: see eventspec.RehearsalOrganization.

// deleteRehearsal drops the copy with its holds, orders, payments and effects, and leaves the placeholder of a deleted
// draft. All dates of its show go together, because they share a waiting room.
func (m *Machine) deleteRehearsal(e *event) {
	dates := m.state.showOf(e)
	m.publishQueueChanges()
	for _, date := range dates {
		m.state.orderIndex.Remove(m.state.indexOf(date))
		m.removeDate(date.spec.ShowKey(), date.id)
	}
	m.dropEvents(dates...)

	for _, date := range dates {
		placeholder := m.addEvent(date.id, new(date.spec.Deleted()))
		placeholder.version = date.version + 1
		placeholder.saleState = holdfast.SaleClosed
		placeholder.revision = date.revision + 1 // the gap makes watchers reload the event
		m.announce(placeholder)
	}
}

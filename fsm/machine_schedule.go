package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file makes the changes that are scheduled on the wall clock, such as the opening of a queue or a sale.

// applySchedule makes the event's scheduled changes that are due by the wall clock: opening the queue, closing entry to
// the draw, opening the sale, and ending it with the event.
func (m *Machine) applySchedule(e *event) {
	m.applyEnd(e)
	m.applyPhase(e)
	m.advanceBallots(e)
	m.advanceRenewal(e)
	m.remindOfVouchers(e)
	if e.season != nil && isDue(e.season.nextGameMs, m.state.wallMs) {
		m.noteSeasons(e)
	}
	if e.spec.Status == eventspec.StatusDraft {
		return
	}
	rules := &e.queueSpec
	q := e.queue
	if q != nil && q.state == holdfast.QueueUnopened && rules.OpensMs <= m.state.wallMs {
		q.state = holdfast.QueueOpen
		m.markQueueChanged(e)
	}
	if q != nil && q.state == holdfast.QueueOpen && rules.DrawMs != 0 && rules.DrawMs <= m.state.wallMs {
		m.cutOffDraw(e)
	}
	if e.saleState == holdfast.SaleDraft && rules.SaleMs != 0 && rules.SaleMs <= m.state.wallMs {
		m.setSaleState(e, holdfast.SaleOpen)
	}
}

// nextScheduledMs returns the wall-clock time of the event's next scheduled change, such as the opening of its queue.
// It returns 0 if nothing is scheduled.
func (e *event) nextScheduledMs(nowMs int64) (earliestMs int64) {
	rules := &e.queueSpec
	q := e.queue
	consider := func(when int64) {
		if when != 0 && (earliestMs == 0 || when < earliestMs) {
			earliestMs = when
		}
	}
	if e.season != nil {
		consider(e.season.nextGameMs)
	}
	consider(e.spec.NextChangeMs(nowMs))
	consider(e.renewal.nextScheduledMs())
	if e.spec.Status == eventspec.StatusDraft {
		return earliestMs
	}
	if q != nil && q.state == holdfast.QueueUnopened {
		consider(rules.OpensMs)
	}
	if q != nil && q.state <= holdfast.QueueOpen {
		consider(rules.DrawMs)
	}
	if e.saleState == holdfast.SaleDraft {
		consider(rules.SaleMs)
	}
	if !e.Life.Over {
		consider(e.endMs())
	}
	consider(e.NextReminderMs)
	return earliestMs
}

// updateNextScheduled sets m.nextScheduledMs to the time of the earliest scheduled change of any event.
func (m *Machine) updateNextScheduled() {
	m.nextScheduledMs = 0
	for e := range m.state.eachEvent {
		if at := e.nextScheduledMs(m.state.wallMs); at != 0 && (m.nextScheduledMs == 0 || at < m.nextScheduledMs) {
			m.nextScheduledMs = at
		}
	}
}

// applyDueSchedules applies the scheduled changes whose time has come. It goes through the events in order of creation.
func (m *Machine) applyDueSchedules() {
	if m.nextScheduledMs == 0 || m.nextScheduledMs > m.state.wallMs {
		return
	}
	for e := range m.state.eachEvent {
		m.applySchedule(e)
	}
	m.settleSeasons()
	m.updateNextScheduled()
}

package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file has the work that a replica does between log entries, so that offloading and reloading a large show stop the
// shard only briefly. A job changes nothing that a snapshot, a read or a later entry can see. So each replica works at its own
// pace, and an entry that needs the result first does what is left.

// A Job is work for one show. The program that runs the machine calls Prepare, and then Machine.Continue, until NextJob
// returns nil.
type Job struct {
	show    holdfast.EventID // ColdShow.Event
	prepare func()           // does its work once
	steps   []jobStep        // those that are left
	done    int              // items of the first step
}

// A jobStep works through a number of items.
type jobStep struct {
	items func() int
	run   func(from, to int)
}

// jobItemsMax is how many items one call of Continue works through. Each takes at most a few microseconds.
const jobItemsMax = 2000

// Prepare does the part of the job that needs no lock, which can take seconds. Any goroutine may call it, also while the
// machine applies entries, and later calls return at once. Like Apply, it panics if the show's records are inconsistent.
func (j *Job) Prepare() { j.prepare() }

// add appends a step whose number of items is known once the earlier steps are done.
func (j *Job) add(items func() int, run func(from, to int)) {
	j.steps = append(j.steps, jobStep{items, run})
}

// addEach appends a step that calls run for 0..n-1.
func (j *Job) addEach(n int, run func(i int)) {
	j.add(func() int { return n }, func(from, to int) {
		for i := from; i < to; i++ {
			run(i)
		}
	})
}

// addOnce appends a step that cannot be divided.
func (j *Job) addOnce(run func()) { j.addEach(1, func(int) { run() }) }

// NextJob returns the oldest job that is not done, or nil.
func (m *Machine) NextJob() *Job {
	switch {
	case m.departing != nil:
		return m.departing.retiring
	case len(m.jobs) > 0:
		return m.jobs[0]
	case m.opened != nil:
		return m.opened.job
	}
	return nil
}

// Continue works on a prepared job for a few milliseconds. If that is not the next job any more, it may do nothing.
func (m *Machine) Continue(j *Job) {
	switch {
	case m.departing != nil:
		m.departing.continueRetiring()
	case len(m.jobs) > 0 && j == m.jobs[0]:
		m.continueFirstJob()
	case m.opened != nil && j == m.opened.job:
		m.opened.job = nil
	}
}

// advance works through some items of the first step, and reports whether the job is done.
func (j *Job) advance(itemsMax int) (isDone bool) {
	step := j.steps[0]
	items := step.items()
	end := min(items, j.done+itemsMax)
	step.run(j.done, end)
	j.done = end
	if end == items {
		j.steps = j.steps[1:]
		j.done = 0
	}
	return len(j.steps) == 0
}

func (m *Machine) continueFirstJob() {
	m.finishRetiring()
	if m.jobs[0].advance(m.state.limits.JobItemsMax) {
		m.jobs = slices.Concat(m.jobs[1:])
		m.guardIndexes()
	}
}

// jobsMax bounds the views of the shard's tables that jobs keep.
const jobsMax = 8

// startJob queues a job that has steps. Jobs run in order.
func (m *Machine) startJob(j *Job) {
	m.jobs = append(m.jobs, j)
	m.guardIndexes()
	m.output.cold.HasJob = true
	m.finishJobsUntil(func() bool { return len(m.jobs) <= jobsMax })
}

func (m *Machine) finishJobsUntil(isEnough func() bool) {
	for len(m.jobs) > 0 && !isEnough() {
		m.jobs[0].prepare()
		m.continueFirstJob()
	}
}

// finishJobsOf finishes the jobs of a show, and all earlier ones.
func (m *Machine) finishJobsOf(show holdfast.EventID) {
	m.finishJobsUntil(func() bool { return !slices.ContainsFunc(m.jobs, func(j *Job) bool { return j.show == show }) })
}

func (m *Machine) finishJobs() { m.finishJobsUntil(func() bool { return false }) }

// hasHiddenRecords reports whether tables and indexes may have entries of a show that has left, or is yet to arrive.
func (m *Machine) hasHiddenRecords() bool { return len(m.jobs) > 0 || m.arriving != nil }

// guardIndexes keeps lookups from finding hidden records. While there are none, that costs nothing.
func (m *Machine) guardIndexes() {
	s := &m.state
	on := m.hasHiddenRecords()
	hasHold := func(slot holdSlot) bool { return s.holds.Has(slot) && s.hasEvent(s.holds.At(slot).Event) }
	hasOrder := func(slot orderSlot) bool { return s.orders.Has(slot) && hasHold(s.orders.At(slot).Hold) }
	guard(on, hasHold, &m.holdByID)
	guard(on, s.buyers.Has, &m.buyerByID)
	guard(on, hasOrder, &m.orderByCode, &m.orderByProviderPaymentID, &m.orderByTransfer)
	guard(on, s.hasPayment, &m.paymentByAttempt, &m.paymentByProviderPaymentID)
	guard(on, s.promos.Has, &m.promoByCode)
	guard(on, m.hasPerson, &m.personByHold, &m.personByOfferedTo)

	m.holdByID.OnAdd = nil
	m.paymentByProviderPaymentID.OnAdd = nil
	if m.arriving != nil {
		m.arriving.watchIDs()
	}
}

func guard[S container.Slot](on bool, has func(S) bool, indexes ...*container.Index[S]) {
	for _, index := range indexes {
		index.Has = nil
		if on {
			index.Has = has
		}
	}
}

// hasPayment reports whether a slot has a payment of an event in memory.
func (s *state) hasPayment(slot paymentSlot) bool {
	return s.payments.Has(slot) && s.hasEvent(s.payments.At(slot).Event)
}

package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file walks the events and tables of a shard's memory. Use it in place of state.events, which can have gaps.

// eachEvent yields the events in order of creation or arrival.
func (s *eventRecords) eachEvent(yield func(*event) bool) {
	for _, e := range s.events {
		if e != nil && !yield(e) {
			return
		}
	}
}

func (s *eventRecords) eventCount() int { return len(s.events) - len(s.vacant) }

func (s *eventRecords) hasEvent(index eventIndex) bool {
	return int(index) < len(s.events) && s.events[index] != nil
}

func (s *eventRecords) hasEventThat(matches func(*event) bool) bool {
	return slices.ContainsFunc(s.events, func(e *event) bool { return e != nil && matches(e) })
}

// numberedTables lists the tables that a finished show can have records in, and whose slots a snapshot shows.
func (s *eventRecords) numberedTables() []container.Slots {
	return []container.Slots{
		container.SlotsOf(&s.holds), container.SlotsOf(&s.orders), container.SlotsOf(&s.buyers),
		container.SlotsOf(&s.waitlist), container.SlotsOf(&s.payments), container.SlotsOf(&s.promos),
		container.SlotsOf(&s.persons), container.SlotsOf(&s.chunks),
	}
}

// showTables adds the tables of the parts of orders and purchases. Their slots may differ between replicas.
func (s *eventRecords) showTables() []container.Slots {
	return append(s.numberedTables(),
		container.SlotsOf(&s.orderDetails), container.SlotsOf(&s.tickets), container.SlotsOf(&s.entries),
		container.SlotsOf(&s.transfers), container.SlotsOf(&s.history), container.SlotsOf(&s.purchases),
		container.SlotsOfChains(&s.receiptLines), container.SlotsOfChains(&s.tenderShares),
		container.SlotsOfChains(&s.orderPayments), container.SlotsOfChains(&s.voucherCharges),
		container.SlotsOfChains(&s.changes), container.SlotsOfChains(&s.cards), container.SlotsOfChains(&s.credits),
		container.SlotsOfChains(&s.notes), container.SlotsOfChains(&s.refunds))
}

const (
	// copiedRecordsMax is the size below which copying all records takes about 10 ms or less.
	copiedRecordsMax = 5000
	// vacantEventsMax and retiredOrdersMax bound the gaps that shows leave. Beyond them, an offload copies the other shows.
	vacantEventsMax  = 16_384
	retiredOrdersMax = 8_000_000
)

// isSmall reports whether copying the whole state is quick. It counts free slots too, because a copy must pass them.
func (s *state) isSmall(limits *holdfast.ShardLimits) bool {
	const unitsPerRecord, requestsPerRecord = 16, 4
	size := int(s.holds.Last()) + int(s.buyers.Last()) + int(s.payments.Last()) + s.requestOutcomes.Len()/requestsPerRecord
	for e := range s.eachEvent {
		size += 1 + e.units.Len()/unitsPerRecord + e.scans.Len()
	}
	return size < limits.CopiedRecordsMax
}

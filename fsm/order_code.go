package fsm

import (
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file gives each order a short code, and finds orders by it.

// newOrderCode returns a code that no order of the event has. It is a hash of the order's id, so one code does not lead
// to the next. Every replica must compute the same one, so the hash does not use the machine's seed.
func (m *Machine) newOrderCode(e *event, id holdfast.HoldID) holdfast.OrderCode {
	// There are several times as many codes as a shard can have orders, so this ends after a few tries.
	for try := uint64(0); ; try++ {
		if code := candidateCode(id, try); !m.isOrderCodeTaken(e, code) {
			return code
		}
	}
}

// isOrderCodeTaken reports whether an order of the event has a code. A door knows tickets by these codes, and also takes those
// of seasons. So a season shares no code with any other event of its show.
func (m *Machine) isOrderCodeTaken(e *event, code holdfast.OrderCode) bool {
	return m.orderByCode.Find(m.hashOrderCode(code), func(slot orderSlot) bool {
		o := m.state.orders.At(slot)
		if o.Code != code {
			return false
		}
		other := m.state.eventOf(o)
		return other == e || (e.season != nil || other.season != nil) && slices.Contains(e.otherDates, other.index)
	}) != 0
}

func candidateCode(id holdfast.HoldID, try uint64) holdfast.OrderCode {
	return holdfast.OrderCode(container.HashID(try, id)%holdfast.OrderCodeMax + 1)
}

// findOrderByCode returns the slot of the event's order with this code, or 0 if there is none.
func (m *Machine) findOrderByCode(event eventIndex, code holdfast.OrderCode) orderSlot {
	return m.orderByCode.Find(m.hashOrderCode(code), func(slot orderSlot) bool {
		o := m.state.orders.At(slot)
		return o.Code == code && m.state.holds.At(o.Hold).Event == event
	})
}

func (m *Machine) indexOrderCode(slot orderSlot) {
	m.orderByCode.Add(m.hashOrderCode(m.state.orders.At(slot).Code), slot)
}

// hashOrderCode leaves out the event, so that a code can be found in all events at once.
func (m *Machine) hashOrderCode(code holdfast.OrderCode) uint64 {
	var key [16]byte
	binary.LittleEndian.PutUint64(key[:], uint64(code))
	return container.HashID(m.hashSeed, key)
}

// OrderByCode returns the order of an event that has this code, or false if there is none.
func (m *Machine) OrderByCode(event holdfast.EventID, code holdfast.OrderCode) (holdfast.Order, bool) {
	if e := m.event(event); e != nil {
		if slot := m.findOrderByCode(e.index, code); slot != 0 {
			return m.state.orderView(slot), true
		}
	}
	return holdfast.Order{}, false
}

package refmodel

// This file has the rules for the dates of a show: see "Shows" in docs/reference/rules.md.

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func sameShow(a, b *modelEvent) bool {
	return a == b || !a.isDeleted() && !b.isDeleted() && a.spec.Organization == b.spec.Organization &&
		cmp.Or(a.spec.Details.Show, a.spec.Name) == cmp.Or(b.spec.Details.Show, b.spec.Name)
}

// datesOf returns the dates of the event's show that are in memory, with the event itself.
func (m *model) datesOf(e *modelEvent) []*modelEvent {
	return filter(m.arrived, func(other *modelEvent) bool { return sameShow(e, other) })
}

// coldDatesOf returns the ids of the show's offloaded dates.
func (m *model) coldDatesOf(e *modelEvent) (ids []holdfast.EventID) {
	for id, cold := range m.cold {
		if sameShow(e, cold.parcel.event) {
			ids = append(ids, id)
		}
	}
	return ids
}

// firstDateOf returns the event with which the show of a new event began, or 0 if the show is new too.
func (m *model) firstDateOf(e *modelEvent) holdfast.EventID {
	dates := m.datesOf(e)
	for _, id := range slices.Sorted(slices.Values(m.coldDatesOf(e))) {
		dates = append(dates, m.cold[id].parcel.event)
	}
	if len(dates) == 0 {
		return 0
	}
	return cmp.Or(dates[0].firstDate, dates[0].id)
}

// holdsInShow returns the holds and orders of all dates.
func (m *model) holdsInShow(e *modelEvent) (all []*modelHold) {
	for _, date := range m.datesOf(e) {
		all = append(all, m.holdsIn(date)...)
	}
	return all
}

// ticketsInShow is ticketCount for all dates.
func (m *model) ticketsInShow(e *modelEvent, buyer holdfast.BuyerID) (n int) {
	for _, date := range m.datesOf(e) {
		n += m.ticketCount(date, buyer)
	}
	return n
}

// needsColdDates reports whether a command must wait for the offloaded dates of its event's show.
func (m *model) needsColdDates(e *modelEvent, c command.Command) bool {
	if e == nil || len(m.coldDatesOf(e)) == 0 {
		return false
	}
	hasLinks := slices.ContainsFunc(e.orders, func(h *modelHold) bool {
		return slices.ContainsFunc(h.order.linked, func(other *modelHold) bool { return other.event != e })
	})
	return e.sale != holdfast.SaleClosed || hasLinks && !command.KindOfCommand(c).IsShopping()
}

// refundResalesOfShow is refundResales for all dates, because a refund can concern another date. e may be nil.
func (m *model) refundResalesOfShow(e *modelEvent) {
	if e != nil {
		for _, date := range m.datesOf(e) {
			m.refundResales(date)
		}
	}
}

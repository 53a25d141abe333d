package seatwish

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file converts wishes to and from those of a ballot, which give sections by name and dates by id.

// ForBallot validates a wish for the event of spec, and converts it. dates are those of the ballot. A section or a date
// that is given twice counts once. An error names the JSON field.
func (w *Wish) ForBallot(spec *eventspec.Spec, dates []holdfast.EventRef) (none holdfast.BallotWish, _ error) {
	if w.TicketCount() == 0 {
		return none, apierror.InvalidInput("wish.count", "wish_empty", "give a count, or tickets")
	}
	if _, err := w.Selections(); err != nil {
		return none, err
	}
	out := holdfast.BallotWish{
		Count:         uint8(w.Count),
		Wheelchairs:   uint8(w.Wheelchairs),
		AllowSplit:    w.AllowSplit && len(w.Tickets) == 0,
		PriceMaxMinor: w.PriceMaxMinor,
		OrAnywhere:    w.OrAnywhere && len(w.Sections) > 0,
		OrAnyDate:     w.OrAnyDate,
	}
	for _, section := range w.Sections {
		if section >= len(spec.Sections) {
			return none, apierror.Invalid("wish.sections", "there is no section %d", section)
		}
		out.Sections = appendOnce(out.Sections, spec.Sections[section].Name)
	}
	for _, quantity := range w.Tickets {
		if quantity.Section >= len(spec.Sections) {
			return none, apierror.Invalid("wish.tickets", "there is no section %d", quantity.Section)
		}
		out.Tickets = append(out.Tickets, holdfast.BallotTickets{Section: spec.Sections[quantity.Section].Name, Count: uint8(quantity.Count)})
	}
	for _, name := range w.Dates {
		at := slices.IndexFunc(dates, func(date holdfast.EventRef) bool { return date.Name == name })
		if at < 0 {
			return none, apierror.Invalid("wish.dates", "the ballot has no date %q", name)
		}
		out.Dates = appendOnce(out.Dates, dates[at].ID)
	}
	return out, nil
}

func appendOnce[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// FromBallot reverses Wish.ForBallot. It leaves out the sections that spec lacks, and the dates that are not in dates.
func FromBallot(w *holdfast.BallotWish, spec *eventspec.Spec, dates []holdfast.EventRef) Wish {
	out := Wish{
		Count:         int(w.Count),
		Wheelchairs:   int(w.Wheelchairs),
		AllowSplit:    w.AllowSplit,
		PriceMaxMinor: w.PriceMaxMinor,
		OrAnywhere:    w.OrAnywhere,
		OrAnyDate:     w.OrAnyDate,
	}
	for _, name := range w.Sections {
		if section := sectionNamed(spec, name); section >= 0 {
			out.Sections = append(out.Sections, section)
		}
	}
	for _, quantity := range w.Tickets {
		if section := sectionNamed(spec, quantity.Section); section >= 0 {
			out.Tickets = append(out.Tickets, TicketQuantity{Section: section, Count: int(quantity.Count)})
		}
	}
	for _, id := range w.Dates {
		if at := slices.IndexFunc(dates, func(date holdfast.EventRef) bool { return date.ID == id }); at >= 0 {
			out.Dates = append(out.Dates, dates[at].Name)
		}
	}
	return out
}

// sectionNamed returns the index of a section, or -1.
func sectionNamed(spec *eventspec.Spec, name string) int {
	return slices.IndexFunc(spec.Sections, func(s eventspec.Section) bool { return s.Name == name })
}

package eventinfo

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file describes the days of a festival.

// DayNames returns a name for each of Spec.DayEnds: the organizer's, or the date if the event lists no days.
func DayNames(spec *eventspec.Spec, l *locale.Locale) (names []string) {
	for i := range spec.DayEnds() {
		if i < len(spec.Days) {
			names = append(names, spec.Days[i].Name)
		} else {
			names = append(names, l.Day(VenueTime(spec.Details.Starts, spec.TimeZone.Name).AddDate(0, 0, i)))
		}
	}
	return names
}

// Days names those of some days that the event lists, such as "Friday, Sunday".
func Days(spec *eventspec.Spec, days holdfast.DaySet) string {
	return strings.Join(ListedDayNames(spec, days), ", ")
}

// ListedDayNames is Days as a list.
func ListedDayNames(spec *eventspec.Spec, days holdfast.DaySet) (names []string) {
	for _, day := range listedDays(spec, days) {
		names = append(names, day.Name)
	}
	return names
}

func listedDays(spec *eventspec.Spec, days holdfast.DaySet) (listed []eventspec.Day) {
	for i, day := range spec.Days {
		if days.Has(i) {
			listed = append(listed, day)
		}
	}
	return listed
}

// OnDays returns the event as the holder of a ticket for some days sees it: with only those days, from the start of the
// first to the end of the last. It returns spec itself if that lists none of them.
func OnDays(spec *eventspec.Spec, days holdfast.DaySet) *eventspec.Spec {
	listed := listedDays(spec, days)
	if len(listed) == 0 {
		return spec
	}
	own := *spec
	own.Days = slices.Clip(listed)
	own.Details.Starts = listed[0].Starts
	own.Details.Ends = listed[len(listed)-1].Ends
	if !days.Has(0) {
		own.Details.Doors = eventspec.LocalTime{}
	}
	return &own
}

package eventspec

import "fmt"

// This file has the rules for a start whose day is fixed, but whose time is not: see LocalTime.DayOnly.

// Day returns the local day, such as "2026-12-15". It is empty if t has no local time.
func (t LocalTime) Day() string { return t.Local[:min(len(t.Local), dateBytes)] }

// AnnouncesTimeOf reports whether t gives a time of day to a start that had only its day.
func (t LocalTime) AnnouncesTimeOf(was LocalTime) bool {
	switch {
	case !was.DayOnly || t.DayOnly:
		return false
	case t.Local != "":
		return t.Day() == was.Day()
	}
	return was.UnixMs <= t.UnixMs && t.UnixMs < was.UnixMs+dayMs
}

func (s *Spec) validateDayOnly() error {
	d := &s.Details
	others := []detail[LocalTime]{{"doors", &d.Doors}, {"ends", &d.Ends}}
	for i := range s.Days {
		field := fmt.Sprintf("days[%d]", i)
		others = append(others, detail[LocalTime]{field + ".starts", &s.Days[i].Starts},
			detail[LocalTime]{field + ".ends", &s.Days[i].Ends})
	}
	for _, t := range s.SaleTimes() {
		others = append(others, detail[LocalTime]{t.Field(), t.Time})
	}
	for _, t := range others {
		if t.value.DayOnly {
			return invalid(t.field, "this needs a time of day, as in 2026-12-15 10:00; only the start can be a day alone")
		}
	}
	switch {
	case !d.Starts.DayOnly:
	case d.Starts.Local == "":
		return invalid("starts", "a day without a time needs the venue's time zone")
	case d.Doors.IsSet():
		return invalid("doors", "the start has no time yet: give it one, or leave the doors out")
	}
	return nil
}

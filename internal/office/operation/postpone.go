package operation

// This file reads the new date of a postponed event.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// newDate is when a postponed event takes place. Times in the venue's time zone stay the same on the clock if that zone's
// rules change.
type newDate struct {
	Doors, Starts, Ends time.Time // Doors and Ends are zero unless the event has them
	DayOnly             bool      // Starts is the beginning of a day, whose time is to be announced
	// RefundUntil is the deadline for buyers to return their orders themselves. If zero, only the organizer can refund.
	RefundUntil time.Time
}

// command returns the command that postpones e.
func (to newDate) command(e *view.Event, confirm bool) *command.PostponeEvent {
	zone := e.Spec.TimeZone.Name
	moved := daysFrom(&e.Spec, to.Starts)
	renamed := eventplan.WithWeekdaysOf(&e.Spec, moved)
	var days []command.DayTimes
	for i, day := range moved {
		times := command.DayTimes{Starts: day.Starts, Ends: day.Ends}
		if name := renamed.Days[i].Name; name != day.Name {
			times.Name = name
		}
		days = append(days, times)
	}
	var tiers []command.TierName
	for _, tier := range renamed.Tiers {
		if tier.Name != e.Spec.Tiers[eventspec.IndexOfID(e.Spec.Tiers, tier.ID)].Name {
			tiers = append(tiers, command.TierName{ID: tier.ID, Name: tier.Name})
		}
	}
	starts := localTime(to.Starts, zone)
	if to.DayOnly {
		starts, _ = timezone.ParseStart(to.Starts.Format(time.DateOnly), zone) // parseNewDate has read it
	}
	return &command.PostponeEvent{ExpectedVersion: e.Version, Confirm: confirm, Days: days, Tiers: tiers,
		Doors: localTime(to.Doors, zone), Starts: starts, Ends: localTime(to.Ends, zone),
		RefundUntilMs: holdfast.WallMs(to.RefundUntil)}
}

// check returns the refusal that the shard would give this postponement, as far as the event's description decides it.
func (to newDate) check(e *view.Event, now time.Time) error {
	cmd := to.command(e, false)
	next := e.Spec
	next.Details.Doors = cmd.Doors
	next.Details.Starts = cmd.Starts
	next.Details.Ends = cmd.Ends
	next.Days = cmd.ApplyTo(e.Spec.Days)
	next.ResolveTimes()
	refuse := func(field, reason string) error {
		return conn.WithOp("postpone event", conn.Invalid(field, "%s; nothing was changed", reason))
	}
	switch {
	case e.Spec.IsSeason():
		return refuse("starts", "a season lasts from its first game to its last: postpone a game")
	case e.Spec.Status == eventspec.StatusDraft:
		return refuse("starts", "the event is a draft: change the date in its file instead")
	case e.Spec.Status == eventspec.StatusCancelled:
		return refuse("starts", "the event is cancelled")
	}
	fault := next.CheckStructure()
	next.Postponed.RefundUntilMs = cmd.RefundUntilMs
	if wrong, ok := errors.AsType[*holdfast.Error](cmp.Or(e.Spec.CheckNewDate(&next, now.UnixMilli()), fault)); ok {
		return refuse(wrong.Field, wrong.Message)
	}
	return nil
}

// localTime converts t. It keeps the time on the clock too if t is in the given zone, unless that time occurs twice.
func localTime(t time.Time, zone string) eventspec.LocalTime {
	out := eventspec.LocalTime{UnixMs: holdfast.WallMs(t)}
	clock := t.Format(time.DateTime)
	if t.IsZero() || zone == "" || t.Location().String() != zone || t.Nanosecond() != 0 {
		return out
	}
	for d := 30 * time.Minute; d <= 2*time.Hour; d += 30 * time.Minute {
		if t.Add(d).Format(time.DateTime) == clock || t.Add(-d).Format(time.DateTime) == clock {
			return out
		}
	}
	out.Local = strings.TrimSuffix(clock, ":00")
	return out
}

// parseNewDate interprets a request's times in the venue's time zone. If one cannot be read, the error says which. The
// shard decides whether they fit the event.
func parseNewDate(n organizer.Postponement, spec *eventspec.Spec, now time.Time) (to newDate, err error) {
	zone := spec.TimeZone.Name
	old := &spec.Details
	parsed, err := timezone.ParseStart(n.Starts, zone)
	if err != nil {
		return to, invalidOrder("starts", "%v", err)
	}
	to.Starts = timeOf(parsed, zone)
	to.DayOnly = parsed.DayOnly
	starts := timezone.In(parsed.UnixMs, zone)
	switch {
	case to.DayOnly && len(spec.Days) > 0:
		return to, invalidOrder("starts", "a festival needs the time at which its first day starts")
	case to.DayOnly && n.Doors != "":
		return to, invalidOrder("doors", "the start has no time yet: give it one, or leave the doors out")
	case to.DayOnly:
	case old.Starts.DayOnly: // its end is at no known distance from the start
		days := daysBetween(timezone.In(old.Starts.UnixMs, zone), starts)
		if old.Ends.IsSet() {
			to.Ends = timezone.In(old.Ends.UnixMs, zone).AddDate(0, 0, days)
		}
	default:
		to.Doors = shifted(old.Doors, old.Starts, starts, zone)
		to.Ends = shifted(old.Ends, old.Starts, starts, zone)
	}
	if days := daysFrom(spec, to.Starts); len(days) > 0 {
		if n.Ends != "" {
			return to, invalidOrder("ends", "a festival ends with its last day: change that day's hours afterwards")
		}
		if first := days[0]; first.Starts.UnixMs >= first.Ends.UnixMs {
			return to, invalidOrder("starts", "the first day ends at %s: choose an earlier start, or change that day's hours first",
				timezone.In(first.Ends.UnixMs, zone).Format("15:04"))
		}
		to.Starts = timezone.In(days[0].Starts.UnixMs, zone)
		to.Ends = timezone.In(days[len(days)-1].Ends.UnixMs, zone)
	}
	if n.RefundUntil == organizer.NoReturns {
		n.RefundUntil = ""
	} else if dayBefore := starts.AddDate(0, 0, -1); dayBefore.After(now) {
		to.RefundUntil = dayBefore
	}
	for _, f := range []struct {
		field, text string
		time        *time.Time
	}{{"doors", n.Doors, &to.Doors}, {"ends", n.Ends, &to.Ends}, {"refund-until", n.RefundUntil, &to.RefundUntil}} {
		if f.text == "" {
			continue
		}
		if *f.time, err = parseTime(f.text, zone); err != nil {
			return to, invalidOrder(f.field, "%v", err)
		}
	}
	return to, nil
}

// daysFrom returns a festival's days, moved by as many calendar days as its start. They keep their hours on the venue's
// clock, but the first day starts at the new time.
func daysFrom(s *eventspec.Spec, starts time.Time) []eventspec.Day {
	zone := s.TimeZone.Name
	shift := daysBetween(timezone.In(s.Details.Starts.UnixMs, zone), timezone.In(starts.UnixMilli(), zone))
	move := func(t eventspec.LocalTime) eventspec.LocalTime {
		if shift == 0 {
			return t
		}
		return localTime(timezone.In(t.UnixMs, zone).AddDate(0, 0, shift), zone)
	}
	days := slices.Clone(s.Days)
	for i, day := range s.Days {
		days[i].Starts = move(day.Starts)
		days[i].Ends = move(day.Ends)
		if i == 0 {
			days[i].Starts = localTime(starts, zone)
		}
	}
	return days
}

// daysBetween counts the calendar days from one time to another, each in its own zone.
func daysBetween(from, to time.Time) int {
	const day = 24 * time.Hour
	return int(onTheWall(to).Truncate(day).Sub(onTheWall(from).Truncate(day)) / day)
}

// parseTime reads a time of the venue. If the text has an offset, the result is in no named zone, and so stays that
// instant if the zone's rules change.
func parseTime(text, zone string) (time.Time, error) {
	t, err := timezone.Parse(text, zone)
	return timeOf(t, zone), err
}

func timeOf(t eventspec.LocalTime, zone string) time.Time {
	if t.Local == "" {
		return time.UnixMilli(t.UnixMs).In(time.FixedZone("", 0))
	}
	return timezone.In(t.UnixMs, zone)
}

// shifted returns the time that is as far from newStart as t is from oldStart, by the clock on the wall. So a festival
// keeps its days and hours if the clocks change during it. It returns the zero time if t is unset.
func shifted(t, oldStart eventspec.LocalTime, newStart time.Time, zone string) time.Time {
	if !t.IsSet() {
		return time.Time{}
	}
	from := timezone.In(oldStart.UnixMs, zone)
	to := timezone.In(t.UnixMs, zone)
	if newStart.Equal(from) {
		return to
	}
	distance := onTheWall(to).Sub(onTheWall(from))
	wall := onTheWall(newStart).Add(distance)
	moved := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), wall.Second(),
		wall.Nanosecond(), newStart.Location())
	if moved.Compare(newStart) != to.Compare(from) { // both are within the hour that a clock change skips or repeats
		return newStart.Add(to.Sub(from))
	}
	return moved
}

// onTheWall returns the time in UTC that a clock shows at t in t's zone.
func onTheWall(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// describeDate returns a sentence with all times of a new date, in the venue's time zone.
func describeDate(to newDate, zone string) string {
	var parts []string
	for _, f := range []struct {
		text    string
		time    time.Time
		dayOnly bool
	}{{"doors", to.Doors, false}, {"start", to.Starts, to.DayOnly}, {"end", to.Ends, false}, {"returns until", to.RefundUntil, false}} {
		if f.dayOnly {
			parts = append(parts, f.text+" "+f.time.Format("Mon 2006-01-02")+" (time to be announced)")
		} else if !f.time.IsZero() {
			parts = append(parts, f.text+" "+timezone.In(f.time.UnixMilli(), zone).Format("Mon 2006-01-02 15:04"))
		}
	}
	return "New date: " + strings.Join(parts, ", ") + "."
}

// describeDays returns a sentence about each day of a postponed festival, and about each tier that gets a new name.
func describeDays(s *eventspec.Spec, to *command.PostponeEvent) (text string) {
	for i, day := range to.ApplyTo(s.Days) {
		text += fmt.Sprintf(" “%s”", s.Days[i].Name)
		if day.Name != s.Days[i].Name {
			text += fmt.Sprintf(" becomes “%s”, and", day.Name)
		}
		text += fmt.Sprintf(" starts on %s.", eventinfo.Date(day.Starts.UnixMs, s, locale.English))
	}
	for _, tier := range to.Tiers {
		text += fmt.Sprintf(" “%s” becomes “%s”.", s.Tiers[eventspec.IndexOfID(s.Tiers, tier.ID)].Name, tier.Name)
	}
	return text
}

// saleAfterPostponement returns a sentence about each time of the sale that moves with the date, and a warning if the fixed
// ones no longer fit it.
func saleAfterPostponement(old eventspec.Spec, to *command.PostponeEvent, now time.Time) (text string) {
	next := old
	next.Details.Starts = to.Starts
	next.Details.Ends = to.Ends
	next.Days = to.ApplyTo(old.Days)
	next.ResolveTimes()
	next.KeepPastTimes(&old, now.UnixMilli(), -1)
	before := old.SaleTimes()
	for i, t := range next.SaleTimes() {
		if t.Time.UnixMs != before[i].Time.UnixMs {
			text += fmt.Sprintf(" %s on %s.", eventcheck.Happens(t), eventinfo.Date(t.Time.UnixMs, &next, locale.English))
		}
	}
	if warning := eventcheck.SaleTimes(&next, now); warning != "" {
		text += " Warning: " + warning + "."
	}
	return text
}

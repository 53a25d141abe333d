package eventcheck

// This file finds the ways in which a date and the times of its sale can come apart.

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// earlyClose is how long before the start a sale may end without a warning.
const earlyClose = 7 * 24 * time.Hour

// Happens says what happens at a time of the sale, such as “Presale” closes.
func Happens(t eventspec.SaleTime) string {
	return fmt.Sprintf([...]string{
		eventspec.PhaseOpens:         "“%s” opens",
		eventspec.PhaseCloses:        "“%s” closes",
		eventspec.BallotCloses:       "The ballot of “%s” closes",
		eventspec.AllocationReleased: "The rest of “%s” goes on sale",
		eventspec.PriceStepEnds:      "“%s” ends",
	}[t.Kind], t.Name)
}

// SaleTimes returns a warning about the times of the sale that do not fit today or the event's date, or "".
func SaleTimes(s *eventspec.Spec, now time.Time) string {
	return strings.Trim(pastTimes(s, now)+"; "+timesAgainstStart(s), "; ")
}

// pastTimes finds the times of a draft that have passed, and a sale that has ended before its event.
func pastTimes(s *eventspec.Spec, now time.Time) string {
	if s.IsOver(now.UnixMilli()) {
		return ""
	}
	var found []string
	add := func(what string, ms int64) {
		if ms != 0 && ms <= now.UnixMilli() {
			found = append(found, fmt.Sprintf("%s on %s, which has passed", what, eventinfo.Date(ms, s, locale.English)))
		}
	}
	isDraft := s.Status == eventspec.StatusDraft
	for _, t := range s.SaleTimes() {
		if isDraft || t.Kind == eventspec.PhaseCloses && t.Index == len(s.Phases)-1 {
			add(Happens(t), t.Time.UnixMs)
		}
	}
	if isDraft {
		add("The waiting room opens", s.Queue.OpensMs)
		add("The queue is drawn", s.Queue.DrawMs)
		add("The sale opens", s.Queue.SaleMs)
	}
	switch {
	case len(found) == 0:
		return ""
	case len(s.Phases) > 0 && s.PhaseAt(now.UnixMilli()) == len(s.Phases):
		return strings.Join(found, "; ") + ", so nothing is on sale: change that, unless the sale is meant to be over"
	}
	return strings.Join(found, "; ") + ": that takes effect as soon as you publish"
}

// timesAgainstStart finds the fixed times that do not fit the event's date.
func timesAgainstStart(s *eventspec.Spec) string {
	startsMs := s.Details.Starts.UnixMs
	if startsMs == 0 {
		return ""
	}
	var found []string
	add := func(t eventspec.SaleTime, how string) {
		found = append(found, fmt.Sprintf("%s on %s, %s", Happens(t), eventinfo.Date(t.Time.UnixMs, s, locale.English), how))
	}
	for _, t := range s.SaleTimes() {
		ms := t.Time.UnixMs
		endsSale := t.Kind == eventspec.PhaseCloses && t.Index == len(s.Phases)-1
		switch {
		case ms == 0 || t.Time.Relative:
		case endsSale && ms < startsMs-earlyClose.Milliseconds() && !s.Phases[t.Index].IsBallot():
			add(t, fmt.Sprintf("so the sale ends %d days before the event", (startsMs-ms)/(24*time.Hour).Milliseconds()))
		case t.Kind != eventspec.PhaseCloses && s.IsOver(ms):
			add(t, "when the event is over")
		case t.Kind != eventspec.PhaseOpens && wasPlannedForOldDate(s, ms) && ms < startsMs-earlyClose.Milliseconds():
			add(t, "as was planned for the old date")
		}
	}
	if len(found) == 0 {
		return ""
	}
	return strings.Join(found, "; ") + ": change that, or make it relative to the start"
}

// wasPlannedForOldDate reports whether a time is in the week before the start that a postponed event had.
func wasPlannedForOldDate(s *eventspec.Spec, ms int64) bool {
	fromMs := s.Postponed.FromMs
	return fromMs != 0 && ms >= fromMs-earlyClose.Milliseconds() && ms <= fromMs+(24*time.Hour).Milliseconds()
}

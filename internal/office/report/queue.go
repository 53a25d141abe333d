package report

import (
	"fmt"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

var limitedByTexts = [holdfast.LimitedByCount]string{
	holdfast.LimitedByNone:       "admission has not begun",
	holdfast.LimitedByLatency:    "limited by the speed of the servers",
	holdfast.LimitedByRampUp:     "admission is speeding up",
	holdfast.LimitedByCeiling:    "limited by your maximum of shoppers",
	holdfast.LimitedByRate:       "limited by your admission rate",
	holdfast.LimitedByProvider:   "limited by the payment provider",
	holdfast.LimitedByStock:      "limited by the seats that are left",
	holdfast.LimitedByEmptyQueue: "visitors are admitted at once",
	holdfast.LimitedByPause:      "admission is paused",
}

func newQueue(s *view.Sales) *organizer.QueueFigures {
	state := s.Queue
	h := history(s.QueueHistory)
	q := &organizer.QueueFigures{
		Waiting:  int(state.Tail - min(state.CalledUpTo, state.Tail)),
		Shopping: int(state.Sessions),
	}
	if state.Paused || s.Event.Sale == holdfast.SalePaused {
		q.Pace = limitedByTexts[holdfast.LimitedByPause]
	} else if int(state.LimitedBy) < len(limitedByTexts) {
		q.Pace = limitedByTexts[state.LimitedBy]
	}
	if len(h) == 0 || state.DrawnAt.IsZero() {
		return q
	}
	now := h[len(h)-1]
	before := h.at(max(s.AtMs-60_000, state.DrawnAt.UnixMilli()-1))
	q.Admitted = int(now.Admitted)
	q.AdmittedLastMinute = int(now.Admitted - before.Admitted)
	if calls := int64(now.Called - before.Called); calls > 0 && Status(&s.Event) == OnSale && !state.Paused {
		q.WaitExpectedMs = int64(q.Waiting) * min(60_000, s.AtMs-state.DrawnAt.UnixMilli()) / calls
	}
	// Estimate the waiting times from up to 100 evenly spaced queue positions.
	probes := min(int64(now.Called), 100)
	for i := range probes {
		position := uint32((i + 1) * int64(now.Called) / probes)
		joined := max(h.timeReached(position, func(s view.Sample) uint32 { return s.Tail }), state.DrawnAt.UnixMilli())
		wait := max(h.timeReached(position, func(s view.Sample) uint32 { return s.Called })-joined, 1)
		q.WaitMeanMs = q.WaitMeanMs + wait
		q.WaitLongestMs = max(q.WaitLongestMs, wait)
	}
	q.WaitMeanMs /= max(probes, 1)
	return q
}

type history []view.Sample

// at returns the last sample taken at or before ms.
func (h history) at(ms int64) (last view.Sample) {
	for _, s := range h {
		if s.AtMs <= ms {
			last = s
		}
	}
	return last
}

// timeReached returns the time at which the given counter reached n, interpolating between samples.
func (h history) timeReached(n uint32, counter func(view.Sample) uint32) (ms int64) {
	for i, s := range h {
		ms = s.AtMs
		if counter(s) < n {
			continue
		}
		if i > 0 {
			ms -= (s.AtMs - h[i-1].AtMs) * int64(counter(s)-n) / int64(counter(s)-counter(h[i-1]))
		}
		break
	}
	return ms
}

// FormatWait formats a waiting time as, for example, "40 s", "12 min" or "2.5 h". For 0 (unknown) it returns a dash.
func FormatWait(ms int64) string {
	switch seconds := (ms + 500) / 1000; {
	case ms == 0:
		return "–"
	case seconds < 120:
		return fmt.Sprint(seconds, " s")
	case seconds < 7200:
		return fmt.Sprint((seconds+30)/60, " min")
	}
	return fmt.Sprintf("%.1f h", float64(ms)/3_600_000)
}

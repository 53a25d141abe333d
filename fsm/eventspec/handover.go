package eventspec

// Handover says whether, and until when, people may transfer their tickets, return them for resale, or exchange them.
type Handover struct {
	Enabled bool `cbor:"1,keyasint,omitzero"`
	// HoursBefore puts the deadline this many hours before the start, so that it follows a postponement. At most
	// HoursBeforeMax.
	HoursBefore uint16 `cbor:"2,keyasint,omitzero"`
}

// HoursBeforeMax limits Handover.HoursBefore to a year.
const HoursBeforeMax = 8760

// DeadlineMs returns the deadline in Unix milliseconds. ok is false if there is none, because the event has no date.
// A season ticket can change hands between its games, so a season's deadline is counted from its end.
func (h Handover) DeadlineMs(s *Spec) (_ int64, ok bool) {
	if s.IsSeason() {
		return s.EndMs() - int64(h.HoursBefore)*hourMs, s.EndMs() != 0
	}
	return s.Details.Starts.UnixMs - int64(h.HoursBefore)*3_600_000, s.Details.Starts.IsSet()
}

// IsOpen reports whether the event s allows it at the time nowMs, in Unix milliseconds.
func (h Handover) IsOpen(s *Spec, nowMs int64) bool {
	deadlineMs, dated := h.DeadlineMs(s)
	return h.Enabled && s.Status != StatusCancelled && (!dated || nowMs < deadlineMs)
}

func (h Handover) validate(field string) error {
	if h.HoursBefore > HoursBeforeMax {
		return invalid(field+".until_hours_before", "%d, at most %d", h.HoursBefore, HoursBeforeMax)
	}
	return nil
}

// CodesWithheldUntilMs returns when the holders of tickets get their codes, or 0 if they have them at the time nowMs. Both are
// Unix milliseconds. The codes appear no later than the doors open.
func (s *Spec) CodesWithheldUntilMs(nowMs int64) int64 {
	if s.CodesHoursBefore == 0 || !s.Details.Starts.IsSet() {
		return 0
	}
	atMs := s.Details.Starts.UnixMs - int64(s.CodesHoursBefore)*hourMs
	if doors := s.Details.Doors; doors.IsSet() {
		atMs = min(atMs, doors.UnixMs)
	}
	if nowMs >= atMs {
		return 0
	}
	return atMs
}

func (s *Spec) validateCodesHours() error {
	if s.CodesHoursBefore > HoursBeforeMax {
		return invalid("codes_hours_before", "%d, at most %d", s.CodesHoursBefore, HoursBeforeMax)
	}
	return nil
}

// EndMs is DeadlineMs, or 0 if there is no deadline or h is not enabled.
func (h Handover) EndMs(s *Spec) int64 {
	if ms, ok := h.DeadlineMs(s); ok && h.Enabled {
		return ms
	}
	return 0
}

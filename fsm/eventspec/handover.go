package eventspec

// Handover says whether, and until when, people may pass their tickets on or return them for resale.
type Handover struct {
	Enabled bool `cbor:"1,keyasint,omitzero"`
	// HoursBefore puts the deadline this many hours before the start, so that it follows a postponement. At most
	// HoursBeforeMax.
	HoursBefore uint16 `cbor:"2,keyasint,omitzero"`
}

// HoursBeforeMax limits Handover.HoursBefore to a year.
const HoursBeforeMax = 8760

// DeadlineMs returns the deadline in Unix milliseconds. ok is false if there is none, because the event has no date.
func (h Handover) DeadlineMs(s *Spec) (_ int64, ok bool) {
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

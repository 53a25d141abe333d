package eventspec

import "fmt"

// LocalTime is a time in an event's schedule. It stores both the venue's local time, as the organizer wrote it, and the
// resulting Unix time. If the time zone's rules change, the Unix time can then be recomputed. The zero value means that
// no time is set.
type LocalTime struct {
	// UnixMs is the time in Unix milliseconds. The state machine uses only this field.
	UnixMs int64 `cbor:"1,keyasint,omitzero"`
	// Local is the time as the organizer wrote it, such as "2026-12-15 10:00", optionally with seconds. It is empty if
	// the organizer gave an explicit UTC offset; UnixMs is then never recomputed.
	Local string `cbor:"2,keyasint,omitzero"`
	// Relative makes a time of the sale follow the event's start, at the distance OffsetMs, which is negative before the
	// start. Local is then empty, and Spec.ResolveTimes sets UnixMs.
	Relative bool  `cbor:"3,keyasint,omitzero"`
	OffsetMs int64 `cbor:"4,keyasint,omitzero"`
	// DayOnly marks a start whose time of day is still to be announced. UnixMs and Local are then the beginning of that day,
	// which is the earliest that the event can start. So announcing the time shortens no deadline that follows the start.
	DayOnly bool `cbor:"5,keyasint,omitzero"`
}

const (
	localTimeForm        = "0000-00-00 00:00:00" // 0 stands for a digit
	localTimeMinutesForm = "0000-00-00 00:00"
)

// IsSet reports whether t is not the zero value.
func (t LocalTime) IsSet() bool { return t != (LocalTime{}) }

// Validate checks the time. field is the name to use for it in errors.
func (t LocalTime) Validate(field string) error {
	if !t.IsSet() {
		return nil
	}
	if t.UnixMs <= 0 || t.UnixMs > InstantMsMax {
		return invalid(field, "%d is not an instant in Unix milliseconds", t.UnixMs)
	}
	if t.Local != "" && !isLocalTime(t.Local) {
		return invalid(field, "%q is not a local time like 2026-12-15 10:00", t.Local)
	}
	return nil
}

func isLocalTime(s string) bool {
	if len(s) != len(localTimeForm) && len(s) != len(localTimeMinutesForm) {
		return false
	}
	for i := range len(s) {
		if digit := s[i] >= '0' &&
			s[i] <= '9'; digit != (localTimeForm[i] == '0') ||
			!digit && s[i] != localTimeForm[i] {
			return false
		}
	}
	return true
}

// TimeZone is the time zone of an event's venue. It also keeps what is needed to recompute the event's Unix times if
// the zone's rules change.
type TimeZone struct {
	// IANA name, like America/Vancouver; empty means the event has no local times.
	Name string `cbor:"1,keyasint,omitzero"`
	// Release is the version of the time zone database, such as 2026f, that was used to convert the event's local times
	// to UTC. A program with a newer database converts them again.
	Release string `cbor:"2,keyasint,omitzero"`
	// These fields hold the local times at which the queue opens, the draw is made and the sale starts, as the
	// organizer wrote them, such as "2026-12-15 10:00". QueueRules has the corresponding Unix times.
	QueueOpens string `cbor:"3,keyasint,omitzero"`
	QueueDraw  string `cbor:"4,keyasint,omitzero"`
	QueueSale  string `cbor:"5,keyasint,omitzero"`
}

const zoneReleaseBytesMax = 16

// TimeField points to one time value in an event description.
type TimeField struct {
	Field  string // name in the event file
	UnixMs *int64
	Local  *string // the local time as text; see LocalTime.Local
}

// TimeFields returns pointers to all times in the event's schedule, so that they can be recomputed when a time zone's
// rules change.
func (s *Spec) TimeFields() []TimeField {
	q := &s.Queue
	z := &s.TimeZone
	d := &s.Details
	fields := []TimeField{
		{
			"doors",
			&d.Doors.UnixMs,
			&d.Doors.Local,
		},
		{"starts", &d.Starts.UnixMs, &d.Starts.Local},
		{"ends", &d.Ends.UnixMs, &d.Ends.Local},
		{
			"queue.opens",
			&q.OpensMs,
			&z.QueueOpens,
		},
		{"queue.draw", &q.DrawMs, &z.QueueDraw},
		{"queue.sale", &q.SaleMs, &z.QueueSale},
	}
	add := func(field string, t *LocalTime) { fields = append(fields, TimeField{field, &t.UnixMs, &t.Local}) }
	for i := range s.Days {
		add(fmt.Sprintf("days[%d].starts", i), &s.Days[i].Starts)
		add(fmt.Sprintf("days[%d].ends", i), &s.Days[i].Ends)
	}
	for _, t := range s.SaleTimes() {
		add(t.Field(), t.Time)
	}
	return fields
}

// validateTimes checks the time zone and all times of the schedule.
func (s *Spec) validateTimes() error {
	z := &s.TimeZone
	if z.Name != "" {
		if err := validName("venue.time_zone", z.Name, false); err != nil {
			return err
		}
	}
	if len(z.Release) > zoneReleaseBytesMax || !printable(z.Release) || z.Name == "" && z.Release != "" {
		return invalid("venue.time_zone", "%q is not a release of zone data", z.Release)
	}
	for _, t := range s.TimeFields() {
		if err := (LocalTime{UnixMs: *t.UnixMs, Local: *t.Local}).Validate(t.Field); err != nil {
			return err
		}
		if *t.Local != "" && z.Name == "" {
			return invalid(t.Field, "a local time needs the venue's time zone")
		}
	}
	return nil
}

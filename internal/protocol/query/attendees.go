package query

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// IsAttendee says whether the owner of an address has been to one of an organization's events on the shard.
var IsAttendee = define[AttendeeRequest, Part[bool]]("is_attendee", programs, OfShard)

// AttendeeRequest names a person, and the events that count.
type AttendeeRequest struct {
	Organization string `cbor:",omitzero"` // empty for the events that have none
	EmailHash    holdfast.EmailHash
	BeforeMs     int64 // the event has started before this Unix time
	WithTests    bool  `cbor:",omitzero"` // events in test mode count too
}

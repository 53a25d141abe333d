package holdfast

import (
	"fmt"
	"time"
)

// EventRef identifies an event; client.Named makes one. Set at least Name or ID; the client asks the cluster for the missing fields and caches
// them. An EventRef that the client has returned needs no lookup. The name of a draft is looked up on every call,
// because it can pass to another event.
type EventRef struct {
	Name  string
	ID    EventID
	Shard ShardID // if 0, the client looks up the shard
}

// EventSummary is one entry of the list of events.
type EventSummary struct {
	EventRef
	Title string
	// ShowTitle is the title of its show, if Title is the date's own.
	ShowTitle string `cbor:",omitzero"`
	// Show is the name of its show, or its own name: see eventspec.Spec.ShowKey.
	Show, Organization string `cbor:",omitzero"`
	Published          bool   // false for drafts, which visitors cannot see
	// Finished is true if the event sells nothing more: it is over or cancelled, or has no date and its sale is closed.
	// A finished event counts against no quota, and not against EventsPerShardMax.
	Finished bool `cbor:",omitzero"`
	// OffloadedAt is when the finished event left the nodes' memory, or zero while it is in memory. Every read and
	// command still works, but costs a node more: programs that go through all events regularly should skip it.
	OffloadedAt time.Time `cbor:",omitzero"`
	// VoucherShop says which vouchers the event sells. It is zero for an event that sells tickets.
	VoucherShop VoucherKind `cbor:",omitzero"`

	// The remaining fields are what a programme sorts and searches by.
	StartsMs, EndsMs int64  `cbor:",omitzero"` // Unix milliseconds; 0 without a date
	DayOnly          bool   `cbor:",omitzero"` // the time of day is to be announced, and StartsMs is the beginning of the day
	TimeZone, Venue  string `cbor:",omitzero"` // the IANA name of the venue's zone, and its city and name
	IsSeason         bool   `cbor:",omitzero"` // it is no date of its show
	Performers       string `cbor:",omitzero"` // their names, with commas between them; empty for an offloaded event
}

// EventStatus says where an event is in its life.
type EventStatus string

// The statuses of an event.
const (
	EventDraft     EventStatus = "draft" // visitors cannot see it
	EventPublished EventStatus = "published"
	EventFinished  EventStatus = "finished" // see EventSummary.Finished; it may have been a draft
)

// Status returns the event's status.
func (e EventSummary) Status() EventStatus {
	switch {
	case e.Finished:
		return EventFinished
	case e.Published:
		return EventPublished
	}
	return EventDraft
}

// Limits of an EventFilter.
const (
	EventsPerPageMax = 1000
	FilterNamesMax   = 256
	SearchBytesMax   = 200
)

// EventFilter selects events from the list. Its zero value selects all that the caller may see, ordered by id.
type EventFilter struct {
	Organization string      `cbor:",omitzero"`
	Names        []string    `cbor:",omitempty"` // names or ids; at most FilterNamesMax
	Show         string      `cbor:",omitzero"`  // the dates of shows of this name, in upper or lower case
	InMemory     bool        `cbor:",omitzero"`  // leave out offloaded events
	Drafts       bool        `cbor:",omitzero"`  // only the events in memory that are not published
	Status       EventStatus `cbor:",omitzero"`  // only the events with this status
	// VoucherShops selects only the events that sell gift vouchers.
	VoucherShops bool `cbor:",omitzero"`
	// Search has words, each of which must be a part of the event's title, name or venue, in upper or lower case. A node
	// compares them with one event after the other until the page is full.
	Search string `cbor:",omitzero"`

	// ByDate orders the events by their start. Those without a date come last, or first once they are finished.
	ByDate bool `cbor:",omitzero"`
	// FromMs leaves out the events that have ended by this Unix time in milliseconds. It needs ByDate.
	FromMs int64 `cbor:",omitzero"`
	// StartsBeforeMs selects the events that have a date, and start before this Unix time in milliseconds. It needs ByDate.
	StartsBeforeMs int64 `cbor:",omitzero"`
	// EndedByMs selects the events that FromMs would leave out, and reverses the order. It needs ByDate.
	EndedByMs int64 `cbor:",omitzero"`

	// OffloadedFromMs selects the events that were offloaded at this Unix time in milliseconds or later, in that order.
	OffloadedFromMs int64 `cbor:",omitzero"`
	// NewestFirst reverses the order by id.
	NewestFirst bool `cbor:",omitzero"`
	// After begins a list by id behind this event, in either direction. Cursor overrides it.
	After EventID `cbor:",omitzero"`

	Cursor string `cbor:",omitzero"` // EventPage.Next of the page before
	Limit  int    `cbor:",omitzero"` // events on the page; 0: EventsPerPageMax
}

// Validate returns an error of kind Invalid that names the field.
func (f *EventFilter) Validate() error {
	switch {
	case len(f.Names) > FilterNamesMax:
		return &Error{Kind: Invalid, Field: "names", Message: fmt.Sprintf("at most %d names", FilterNamesMax)}
	case f.Status != "" && f.Status != EventDraft && f.Status != EventPublished && f.Status != EventFinished:
		return &Error{Kind: Invalid, Field: "status", Message: "it must be draft, published or finished"}
	case f.StartsBeforeMs != 0 && (!f.ByDate || f.EndedByMs != 0):
		return &Error{Kind: Invalid, Field: "before", Message: "only a list by date, earliest first, can stop at a time"}
	case f.FromMs != 0 && !f.ByDate:
		return &Error{Kind: Invalid, Field: "from", Message: "only a list by date can begin at a time"}
	case f.ByDate && f.OffloadedFromMs != 0, (f.ByDate || f.OffloadedFromMs != 0) && (f.NewestFirst || f.After != 0):
		return &Error{Kind: Invalid, Field: "order", Message: "a list is by id, by date or by the time of the offload"}
	case f.EndedByMs != 0 && (!f.ByDate || f.FromMs != 0):
		return &Error{Kind: Invalid, Field: "ended_by", Message: "only a list by date can end at a time, instead of beginning at one"}
	case len(f.Search) > SearchBytesMax:
		return &Error{Kind: Invalid, Field: "search", Message: fmt.Sprintf("at most %d bytes", SearchBytesMax)}
	case f.Limit < 0 || f.Limit > EventsPerPageMax:
		return &Error{Kind: Invalid, Field: "limit", Message: fmt.Sprintf("at most %d events", EventsPerPageMax)}
	}
	return nil
}

// EventPage is one page of the list of events.
type EventPage struct {
	Events  []EventSummary
	Next    string           // the cursor of the next page; empty on the last
	Version EventListVersion // zero for an organization's users
}

// EventListVersion names a state of the list of events at one node.
type EventListVersion struct {
	Epoch   uint64 // differs between nodes, and after a restart
	Changes uint64
}

// EventChanges says how the list of events has changed since a version.
type EventChanges struct {
	// Complete is false if the node does not know that version, or not any more. Then the other fields are zero, and the
	// caller must read the list again.
	Complete bool
	Version  EventListVersion
	Changed  []EventSummary `cbor:",omitempty"` // new ones too; ordered by id
	Deleted  []EventID      `cbor:",omitempty"`
}

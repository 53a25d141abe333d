package holdfast

import "time"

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
	// Show is the name of its show, or its own name: see eventspec.Spec.ShowKey.
	Show, Organization string `cbor:",omitzero"`
	Published          bool   // false for drafts, which visitors cannot see
	// OffloadedAt is when the finished event left the nodes' memory, or zero while it is in memory. Every read and
	// command still works, but costs a node more: programs that go through all events regularly should skip it.
	OffloadedAt time.Time `cbor:",omitzero"`

	// The remaining fields are what a programme sorts and searches by. They are zero for an offloaded event.
	StartsMs, EndsMs int64  `cbor:",omitzero"` // Unix milliseconds; 0 without a date
	TimeZone, Venue  string `cbor:",omitzero"` // the IANA name of the venue's zone, and the venue's name
	Performers       string `cbor:",omitzero"` // their names, with commas between them
}

package query

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file has the requests and answers of the reads across events. conn.AskShards asks each shard for its part. In each
// request, an empty Organization stands for all, and a user always gets their own.

// Part is one shard's part of an answer.
type Part[A any] struct {
	Answer A
	// Migrations grows with each step of a migration to or from the shard. While it stays the same on all shards, each event is in
	// exactly one part.
	Migrations  uint64               `cbor:",omitzero"`
	LogPosition holdfast.LogPosition `cbor:"-"`
}

// LedgerPart is a shard's part of a ledger.
type LedgerPart struct {
	view.Ledger
	Events []holdfast.EventID `cbor:",omitempty"` // those with documents in the period, sorted
}

// DaysMax limits a DaysRequest.
const DaysMax = 366

// DaysByShowMax limits a DaysRequest with ByShow, whose answer grows with the number of shows too.
const DaysByShowMax = 31

// DaysRequest names some days, in the time zone of each event.
type DaysRequest struct {
	Organization string `cbor:",omitzero"`
	First        int32  // days since 1 January 1970
	Count        uint16
	ByShow       bool `cbor:",omitzero"` // DailySales splits each day by show
}

// Validate limits the number of days.
func (q *DaysRequest) Validate() error {
	if q.ByShow && q.Count > DaysByShowMax {
		return invalid("Count", "%d days by show, at most %d", q.Count, DaysByShowMax)
	}
	if q.Count > DaysMax {
		return invalid("Count", "%d days, at most %d", q.Count, DaysMax)
	}
	return nil
}

// EventsWithOrdersMax limits the events in a Part.
const EventsWithOrdersMax = 256

// EventsRequest asks for the newest events that have orders.
type EventsRequest struct {
	Organization string           `cbor:",omitzero"`
	Show         string           `cbor:",omitzero"` // if not empty, only its dates
	Before       holdfast.EventID `cbor:",omitzero"` // if not zero, only lower ids
}

// EmailHashesMax limits an AddressRequest.
const EmailHashesMax = 1000

// AddressRequest asks for the newest events in which an address may have bought, or been sent, a ticket. An address
// has another hash in each organization.
type AddressRequest struct {
	EventsRequest
	EmailHashes []holdfast.EmailHash `cbor:",omitempty"`
}

// Validate limits the number of hashes.
func (q *AddressRequest) Validate() error {
	if len(q.EmailHashes) > EmailHashesMax {
		return invalid("EmailHashes", "%d hashes, at most %d", len(q.EmailHashes), EmailHashesMax)
	}
	return nil
}

// NamedOrderRequest asks for the events that may have an order with this code or this id.
type NamedOrderRequest struct {
	EventsRequest
	Code  holdfast.OrderCode `cbor:",omitzero"`
	Order holdfast.OrderID   `cbor:",omitzero"`
}

// EventWithOrders is an event that is worth searching.
type EventWithOrders struct {
	ID                 holdfast.EventID
	Shard              holdfast.ShardID `cbor:"-"`
	Name, Organization string
	Orders             int
	Offloaded          bool   `cbor:",omitzero"`
	Show               string `cbor:",omitzero"`
	StartsMs, EndsMs   int64  `cbor:",omitzero"` // 0 if it has no date
}

// Ref returns the reference with which the event is read.
func (e *EventWithOrders) Ref() holdfast.EventRef {
	return holdfast.EventRef{Name: e.Name, ID: e.ID, Shard: e.Shard}
}

// OrderChange is the place of an order in its organization's feed on one shard. The feed is sorted by these fields.
type OrderChange struct {
	Number   uint64
	Event    holdfast.EventID
	Position uint32 // of the order among those of its event: see FeedRequest
}

// ChangesRequest asks for the next places of a feed.
type ChangesRequest struct {
	Organization string `cbor:",omitzero"`
	After        OrderChange
	Limit        uint32 // more than FeedOrdersMax+1 counts as that
	// OnlyEnd asks for one place that no order has. It comes after all changes so far, and before all later ones.
	OnlyEnd bool `cbor:",omitzero"`
}

// AttentionRequest asks for the events that need their organizer's attention.
type AttentionRequest struct {
	Organization string `cbor:",omitzero"`
	NowMs        int64  // decides which invoices are overdue
}

// AttentionEventsMax limits the events in a Part of the read Attention. It has the newest.
const AttentionEventsMax = 100

// EventAttention is an event that needs attention.
type EventAttention struct {
	ID          holdfast.EventID
	Name, Title string
	StartsMs    int64  `cbor:",omitzero"`
	TimeZone    string `cbor:",omitzero"`
	view.Attention
}

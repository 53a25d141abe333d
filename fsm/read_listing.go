package fsm

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/changelog"
)

// This file has what a shard contributes to the list of events. Package catalog puts the list together.

// Listing is what lists show of an event. The fields are those of holdfast.EventSummary.
type Listing struct {
	Title, ShowTitle    string
	Published, Finished bool
	IsSeason            bool
	StartsMs, EndsMs    int64
	DayOnly             bool
	TimeZone, Venue     string
	Performers          string // empty for an offloaded event
}

// Listing returns what lists show of an event, even if it is offloaded. It returns false if the shard does not have it.
func (m *Machine) Listing(id holdfast.EventID) (Listing, bool) {
	if e := m.event(id); e != nil {
		return e.listing(), true
	}
	if cold := m.state.coldDates.of(id); cold != nil {
		return cold.Listing, true
	}
	return Listing{}, false
}

func (e *event) listing() Listing {
	return Listing{
		Title:      e.spec.Title,
		ShowTitle:  e.spec.Details.ShowTitle,
		Published:  e.isPublished(),
		Finished:   e.isFinished(),
		IsSeason:   e.spec.IsSeason(),
		StartsMs:   e.spec.Details.Starts.UnixMs,
		EndsMs:     e.spec.EndMs(),
		DayOnly:    e.spec.Details.Starts.DayOnly,
		TimeZone:   e.spec.TimeZone.Name,
		Venue:      e.spec.Details.Venue.ShortName(),
		Performers: strings.Join(e.spec.Details.Performers, ", "),
	}
}

// isPublished reports whether visitors can see the event.
func (e *event) isPublished() bool {
	queue := holdfast.QueueUnopened
	if e.queue != nil {
		queue = e.queue.state
	}
	return e.spec.Published(e.saleState, queue)
}

// ListingChanges returns the log of the events whose Listing or Spec has changed, or that have entered or left memory.
// Apply writes to it.
func (m *Machine) ListingChanges() *changelog.Log { return m.listingChanges }

// listingVersion changes whenever an event's Listing or Spec does.
type listingVersion struct {
	spec                uint32
	published, finished bool
}

// noteListing logs a change of the event, unless lists do not show it. Most changes are those of a waiting room.
func (m *Machine) noteListing(e *event) {
	current := listingVersion{spec: e.version, published: e.isPublished(), finished: e.isFinished()}
	if m.listingVersions[e.id] != current {
		m.listingVersions[e.id] = current
		m.listingChanges.Add(e.id)
	}
}

// noteDeparture logs that an event leaves memory.
func (m *Machine) noteDeparture(e *event) {
	delete(m.listingVersions, e.id)
	m.listingChanges.Add(e.id)
}

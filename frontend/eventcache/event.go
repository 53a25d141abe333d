package eventcache

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/httpcache"
	"github.com/holdfast-db/holdfast/frontend/queue"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/internal/timing"
)

// Event is the cached state of one event. Polls, pages and streams read it instead of asking the cluster.
type Event struct {
	Ref client.EventRef

	// Joins and Challenger serve visitors who join the event's queue. Config.Prepare sets them.
	Joins      *queue.JoinBatcher
	Challenger queue.Challenger

	WaitEstimator queue.WaitEstimator
	picture       pictureCache

	// HoldLatencies and Checkouts record request latencies, which are used to pace admission from the waiting room. The time to
	// upload a request is left out, because a visitor could inflate it on purpose.
	HoldLatencies, CheckoutLatencies Latencies

	// Pages and Documents cache the responses that all visitors share. Arrivals counts the new visitors of the event's
	// page.
	Pages, Documents httpcache.Cache
	ArrivalSpike     httpcache.SpikeDetector

	settings     atomic.Pointer[settings]
	queueSummary atomic.Pointer[client.QueueSummary] // nil means not known yet

	mu              sync.RWMutex // guards the fields below
	seatStates      []holdfast.SeatState
	revision        holdfast.Revision
	sale            holdfast.SaleState
	countsBySection []client.Counts
	countsByTier    []client.Counts
	// These fields count the unsold wheelchair and companion seats. The two fields above count those seats as blocked.
	accessibleBySection, accessibleByTier []client.Counts
	clock                                 holdfast.Clock   // the shard's hold clock in its last message
	clockShard                            holdfast.ShardID // the shard that sent that message
	clockAt                               time.Time        // when that message came
	recent                                recentChanges
	changed                               chan struct{} // closed at the next change
	seatsDocument                         seatsDocument

	leaderTimeout time.Duration
	leaderSeenAt  atomic.Int64 // when a member last heard from the leader, in Unix nanoseconds
	openStreams   atomic.Int64
	lastUsedAt    atomic.Int64 // Unix seconds of the last request
	cancel        context.CancelFunc
}

// settings is an immutable snapshot of an event's settings. A sale phase, such as a presale, can override the
// event's limits and queue settings. Spec has the current phase's overrides already applied.
type settings struct {
	client.Event
	geometry     *Geometry
	original     client.Event // the event as the cluster returned it, without the phase's overrides
	phase        int          // index in Spec.Phases of the current or next phase
	nextChangeAt time.Time    // time of the next phase or other scheduled change; zero if there is none
}

func newSettings(event client.Event, now time.Time) *settings {
	d, ms := &settings{Event: event, geometry: newGeometry(event, now.UnixMilli()), original: event}, now.UnixMilli()
	spec := &d.Event.Spec
	d.phase = spec.PhaseAt(ms)
	spec.Rules, spec.Queue = spec.RulesIn(d.phase)
	if d.phase < len(spec.Phases) {
		spec.Queue.SaleMs = spec.Phases[d.phase].Opens.UnixMs
	}
	if at := spec.NextChangeMs(ms); at != 0 {
		d.nextChangeAt = time.UnixMilli(at)
	}
	return d
}

const (
	// leaderCheckInterval is how often watchLeader polls for a lost leader. The loss shows only as silence, so there is
	// no message to wait for.
	leaderCheckInterval = 100 * time.Millisecond
	// watchRetryPause is how long to wait before reopening the stream of changes after it has failed on every member.
	watchRetryPause = time.Second
	// staleMax is how long a member may go without hearing from its leader before its reports count as stale.
	staleMax = 1200 * time.Millisecond
)

func newEvent(event client.Event, leaderTimeout time.Duration, now time.Time) *Event {
	e := &Event{Ref: event.EventRef, leaderTimeout: leaderTimeout, sale: event.Sale, changed: make(chan struct{})}
	e.settings.Store(newSettings(event, now))
	e.queueSummary.Store(event.Queue)
	e.leaderSeenAt.Store(now.UnixNano())
	e.recount()
	return e
}

// Settings returns the event's cached settings and prices. Callers must not modify the result.
func (e *Event) Settings() *client.Event { return &e.settings.Load().Event }

// Spec returns the event's cached settings, including any limits and queue settings that the current sale phase
// overrides.
func (e *Event) Spec() *command.EventSpec { return &e.settings.Load().Spec }

// Phase returns the open sale phase or, between phases, the next one. It returns nil if there is neither.
func (e *Event) Phase() *command.Phase {
	d := e.settings.Load()
	if d.phase >= len(d.Spec.Phases) {
		return nil
	}
	return &d.Spec.Phases[d.phase]
}

// published reports whether visitors may see the event.
func (e *Event) published() bool {
	d, queue := e.settings.Load(), holdfast.QueueClosed
	if q := e.Queue(); q != nil {
		queue = q.State
	}
	e.mu.RLock()
	defer e.mu.RUnlock()
	return d.Spec.Published(max(e.sale, d.Sale), queue)
}

// Queue returns the state of the event's queue, or nil if it has not been received yet.
func (e *Event) Queue() *client.QueueSummary { return e.queueSummary.Load() }

// followChanges streams the event's changes from the cluster and applies them, until ctx is cancelled. The client switches to
// another member if one fails, so the outer loop repeats only after all members have failed.
func (e *Event) followChanges(ctx context.Context, c *client.Client, now func() time.Time) {
	for ctx.Err() == nil {
		e.mu.RLock()
		var from holdfast.Revision
		if e.seatStates != nil {
			from = e.revision + 1
		}
		e.mu.RUnlock()
		for changes, err := range c.Watch(ctx, e.Ref, from) {
			if err != nil {
				break
			}
			e.apply(changes, now())
		}
		timing.Sleep(ctx, watchRetryPause)
	}
}

// leaderless reports whether no member has heard from the leader for leaderTimeout.
func (e *Event) leaderless(now time.Time) bool {
	return now.Sub(time.Unix(0, e.leaderSeenAt.Load())) > e.leaderTimeout
}

// watchLeader wakes the streams to browsers whenever the event's shard loses or regains its leader. It runs until ctx
// is cancelled.
func (e *Event) watchLeader(ctx context.Context, now func() time.Time) {
	was := false
	for range timing.Ticks(ctx, leaderCheckInterval) {
		if is := e.leaderless(now()); is != was {
			was = is
			e.mu.Lock()
			e.wake()
			e.mu.Unlock()
		}
	}
}

// refresh periodically reloads the event's description and its count of queue join batches, until ctx ends. It also
// wakes up for scheduled changes, such as the start of the next phase.
func (e *Event) refresh(ctx context.Context, c *client.Client, now func() time.Time) {
	tick := time.Tick(refreshInterval)
	for {
		var change <-chan time.Time
		if until := e.settings.Load().nextChangeAt; !until.IsZero() {
			change = time.After(max(until.Sub(now()), time.Millisecond))
		}
		select {
		case <-ctx.Done():
			return
		case <-change:
			e.updateSettings(e.settings.Load().original, now())
			continue
		case <-tick:
		}
		ask, cancel := context.WithTimeout(ctx, readTimeout)
		event, err := c.Event(ask, e.Ref, client.AllowStale())
		if err == nil {
			e.updateSettings(event, now())
		}
		if err == nil && event.Spec.Queue.Enabled {
			if q, err := c.Queue(ask, e.Ref, client.AllowStale()); err == nil {
				e.Joins.SetBatchCount(q.JoinBatches)
			}
		}
		cancel()
	}
}

// updateSettings replaces the event's cached settings and prices if the given ones are newer, or if a scheduled change,
// such as a new sale phase, has taken effect.
func (e *Event) updateSettings(event client.Event, now time.Time) {
	before := e.settings.Load()
	due := !before.nextChangeAt.IsZero() && !now.Before(before.nextChangeAt)
	behind := event.LogPosition.Shard == before.LogPosition.Shard && event.LogPosition.Index < before.LogPosition.Index
	if behind || event.Version == before.Version && slices.Equal(event.Prices, before.Prices) && !due {
		return // unchanged, or an older version from a lagging member
	}
	d := newSettings(event, now)
	if d.phase != before.phase && e.Joins != nil {
		e.Joins.Reset() // the new phase starts with an empty queue
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.settings.Store(d)
	if !d.Spec.Queue.Enabled {
		e.queueSummary.Store(nil)
	}
	e.seatsDocument = seatsDocument{}
	e.recount()
	e.wake()
}

// apply updates the cached event with one message from the watch stream.
func (e *Event) apply(c client.Changes, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if at := now.Add(-c.LogPosition.Stale).UnixNano(); c.LogPosition.Stale >= 0 && at > e.leaderSeenAt.Load() {
		e.leaderSeenAt.Store(at)
	}
	if c.LogPosition.Clock > e.clock || c.LogPosition.Shard != e.clockShard {
		e.clock, e.clockShard, e.clockAt = c.LogPosition.Clock, c.LogPosition.Shard, now
	}
	changed := e.applyQueue(c, now) || c.Sale != e.sale
	e.sale = c.Sale
	switch {
	case c.Full:
		// This message is a full snapshot. Drop the change history, so that browser streams reload all seats.
		e.seatStates, e.revision = c.States, c.Revision
		e.recent = recentChanges{after: c.Revision}
		e.recount()
		e.wake()
		return
	case c.Revision < e.revision:
		return
	}
	g := e.settings.Load().geometry
	changes := Changes{Revision: c.Revision, Seats: c.Seats, States: make([]holdfast.SeatState, len(c.Seats))}
	for i, seat := range c.Seats {
		changes.States[i] = g.publicState(seat, c.SeatStates[i])
		if int(seat) < len(e.seatStates) {
			e.addToCounts(g, seat, e.seatStates[seat], -1)
			e.seatStates[seat] = c.SeatStates[i]
			e.addToCounts(g, seat, e.seatStates[seat], 1)
		}
	}
	e.revision = c.Revision
	if len(changes.Seats) > 0 || changed {
		e.recent.add(changes)
		e.wake()
	}
}

// applyQueue stores the state of the queue, and reports whether it has changed. The caller must hold e.mu.
func (e *Event) applyQueue(c client.Changes, now time.Time) bool {
	if c.Queue == nil {
		return false
	}
	if c.Queue.DrawnMs != 0 {
		e.WaitEstimator.Observe(now, uint64(c.Queue.CalledUpTo), e.waitReason(c))
	}
	old := e.queueSummary.Swap(c.Queue)
	return old == nil || *old != *c.Queue
}

// waitReason returns why the queue is not moving, if there is a known reason. The caller must hold e.mu.
func (e *Event) waitReason(c client.Changes) queue.WaitReason {
	switch {
	case c.LogPosition.Stale > staleMax:
		return queue.WaitNoLeader
	case c.Queue.Paused || c.Sale == holdfast.SalePaused:
		return queue.WaitPaused
	case e.seatStates != nil && e.ticketStock(e.countsByTier).Free == 0:
		return queue.WaitForFreeSeats
	}
	return queue.WaitNormal
}

// wake notifies all goroutines that are waiting for a change to the event. The caller must hold e.mu.
func (e *Event) wake() {
	close(e.changed)
	e.changed = make(chan struct{})
}

// recount recomputes the seat counts by section and tier. The caller must hold e.mu, unless e is still being created.
func (e *Event) recount() {
	d := e.settings.Load()
	e.countsBySection = make([]client.Counts, len(d.Spec.Sections))
	e.countsByTier = make([]client.Counts, len(d.Spec.Tiers))
	e.accessibleBySection = make([]client.Counts, len(d.Spec.Sections))
	e.accessibleByTier = make([]client.Counts, len(d.Spec.Tiers))
	for seat, state := range e.seatStates {
		e.addToCounts(d.geometry, holdfast.SeatIndex(seat), state, 1)
	}
}

func (e *Event) addToCounts(g *Geometry, seat holdfast.SeatIndex, state holdfast.SeatState, by int) {
	section, tier, ok := g.SectionAndTier(seat)
	if !ok {
		return // the seat was just added to the event, and the cached layout does not include it yet
	}
	state = g.publicState(seat, state)
	if g.isAccessible(seat) && state != holdfast.Sold {
		// Accessible seats are counted separately. withReleased adds them in once they go on general sale.
		addTo(&e.accessibleBySection[section], state, by)
		addTo(&e.accessibleByTier[tier], state, by)
		state = holdfast.Blocked
	}
	addTo(&e.countsBySection[section], state, by)
	addTo(&e.countsByTier[tier], state, by)
}

func addTo(n *client.Counts, state holdfast.SeatState, by int) {
	switch state {
	case holdfast.Free:
		n.Free += by
	case holdfast.Held:
		n.Held += by
	case holdfast.Paying:
		n.Paying += by
	case holdfast.Sold:
		n.Sold += by
	default:
		n.Blocked += by
	}
}

// accessibleOnGeneralSale reports whether anyone may now buy the wheelchair and companion seats. This happens once all other seats are
// sold, unless the organizer has disabled it. The caller must hold e.mu.
func (e *Event) accessibleOnGeneralSale() bool {
	return e.ticketStock(e.countsByTier).SoldOut() && e.settings.Load().Spec.Accessible.Release != command.ReleaseNever
}

// addAccessible adds the counts of wheelchair and companion seats to counts, which until then listed them as blocked.
func addAccessible(counts, accessible []client.Counts) []client.Counts {
	for i, n := range accessible {
		counts[i].Free += n.Free
		counts[i].Held += n.Held
		counts[i].Paying += n.Paying
		counts[i].Blocked -= n.Free + n.Held + n.Paying
	}
	return counts
}

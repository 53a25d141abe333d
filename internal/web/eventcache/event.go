package eventcache

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// Event is the cached state of one event. Polls, pages and streams read it instead of asking the cluster.
type Event struct {
	Ref holdfast.EventRef

	// Joins handles requests to join the event's queue. Config.Prepare sets it.
	Joins *queue.JoinBatcher

	// Revisions translates the revisions that visitors see. Config.Prepare sets its key.
	Revisions Revisions

	WaitEstimator queue.WaitEstimator
	promises      queue.Promises // only those of a room are used: see Room
	image         imageCache
	showImage     imageCache

	// These fields record the latencies of buyers' requests. The time for uploading a request is excluded: otherwise a
	// visitor could upload slowly on purpose, so that the shop would look overloaded and admit fewer visitors.
	HoldLatencies, CheckoutLatencies Latencies

	// Pages and Documents cache the HTML and JSON responses that are the same for all visitors.
	Pages     httpcache.SharedPages
	Documents httpcache.Cache
	// PersonalPages caches the pages that differ between visitors only in their CSRF token and nonce.
	PersonalPages httpcache.Variants
	// ArrivalSpike detects when many new visitors open the event's page at once. During such a spike, they all get the
	// same cached page.
	ArrivalSpike httpcache.SpikeDetector

	settings     atomic.Pointer[settings]
	settingsMu   sync.Mutex                            // held while settings is replaced; take it before mu
	draftReloads atomic.Uint64                         // counts the reads of Cache.reloadDraft
	queueSummary atomic.Pointer[holdfast.QueueSummary] // nil if not received yet

	// These are for dates that share a waiting room: see room.go.
	room      atomic.Pointer[Event]
	roomDates atomic.Pointer[roomDates]
	roomView  atomic.Pointer[roomView]

	mu              sync.RWMutex         // guards the fields from here to seatsDocument
	seatStates      []holdfast.SeatState // by seat index; nil if not received yet
	revision        holdfast.Revision    // version number of seatStates
	sale            holdfast.SaleState
	countsBySection []holdfast.Counts
	countsByTier    []holdfast.Counts
	takenByTier     []int // held, in payment or sold, in any allocation
	reservedByTier  []int // available, in an allocation that is not on public sale
	accessible      accessibleCounts

	clock         holdfast.Clock   // the shard's hold clock in its last message
	clockShard    holdfast.ShardID // the shard that sent that message; it changes if the event migrates
	clockAt       time.Time        // when that message arrived
	recent        recentChanges
	changed       chan struct{} // closed at the next change
	seatsDocument seatsDocument

	leaderTimeout time.Duration
	leaderSeenAt  atomic.Int64       // when a node last heard from the shard's leader, in Unix nanoseconds
	openStreams   atomic.Int64       // number of browsers to which changes are being streamed
	lastUsedAt    atomic.Int64       // time of the last request, in Unix seconds
	cancel        context.CancelFunc // stops the goroutines that update the event
}

// settings is an immutable snapshot of what the organizer has configured for an event. A sale phase, such as a presale,
// can override the event's limits and queue settings. In the embedded Event, these overrides are already applied.
type settings struct {
	view.Event
	geometry     *Geometry
	days         eventspec.DayLimits
	original     view.Event // the event as the cluster returned it, without the phase's overrides
	phase        int        // index in Spec.Phases of the current or next phase
	nextChangeAt time.Time  // time of the next phase or other scheduled change; zero if there is none
}

func newSettings(event view.Event, now time.Time) *settings {
	s := &settings{Event: event, geometry: NewGeometry(event, now.UnixMilli()), original: event, days: event.Spec.DayLimits()}
	nowMs := now.UnixMilli()
	spec := &s.Event.Spec
	s.phase = spec.PhaseAt(nowMs)
	spec.HoldRules, spec.Queue = spec.RulesIn(s.phase)
	if s.phase < len(spec.Phases) {
		spec.Queue.SaleMs = spec.Phases[s.phase].Opens.UnixMs
	}
	if at := spec.NextChangeMs(nowMs); at != 0 {
		s.nextChangeAt = time.UnixMilli(at)
	}
	return s
}

const (
	// leaderCheckInterval is how often, at most, watchLeader checks whether the shard has lost its leader. It has to poll because
	// no message announces the loss: updates simply stop.
	leaderCheckInterval = 100 * time.Millisecond
	// watchRetryPause is how long to wait before reopening the stream of changes after it has failed on every node.
	watchRetryPause = time.Second
	// seatsTimeout is how long the first requests for an event wait for its seat states.
	seatsTimeout = 500 * time.Millisecond
	// staleMax is how long a node may go without hearing from its leader. After that, the frontend treats the node's
	// updates as out of date.
	staleMax = 1200 * time.Millisecond
)

func newEvent(event view.Event, leaderTimeout time.Duration, now time.Time) *Event {
	e := &Event{Ref: event.EventRef, leaderTimeout: leaderTimeout, sale: event.Sale, changed: make(chan struct{})}
	e.settings.Store(newSettings(event, now))
	e.queueSummary.Store(event.Queue)
	e.leaderSeenAt.Store(now.UnixNano())
	e.recount()
	return e
}

// Snapshot returns an Event that is in no cache and is never updated, for a preview or a single request.
func Snapshot(event view.Event, now time.Time) *Event { return newEvent(event, time.Hour, now) }

// Settings returns the cached event: its Spec, seat layout and current prices. Callers must not modify the result.
func (e *Event) Settings() *view.Event { return &e.settings.Load().Event }

// Spec returns the event's cached settings, including any limits and queue settings that the current sale phase
// overrides.
func (e *Event) Spec() *eventspec.Spec { return &e.settings.Load().Spec }

// FirstDate returns the id of the event with which this event's show began: see view.Event.FirstDate.
func (e *Event) FirstDate() holdfast.EventID { return cmp.Or(e.settings.Load().FirstDate, e.Ref.ID) }

// Phase returns the open sale phase or, between phases, the next one. It returns nil if there is neither.
func (e *Event) Phase() *eventspec.Phase {
	s := e.settings.Load()
	if s.phase >= len(s.Spec.Phases) {
		return nil
	}
	return &s.Spec.Phases[s.phase]
}

// published reports whether visitors may see the event.
func (e *Event) published() bool {
	s := e.settings.Load()
	queue := holdfast.QueueUnopened
	if q := e.Queue(); q != nil {
		queue = q.State
	}
	e.mu.RLock()
	defer e.mu.RUnlock()
	// Deleting a draft closes its sale, and an event with a closed sale can look public. So that a deleted draft stays
	// hidden, trust "closed" only if it comes from the settings, which are never reloaded for a deleted event.
	if e.sale == holdfast.SaleClosed {
		return s.Spec.Published(s.Sale, queue)
	}
	return s.Spec.Published(max(e.sale, s.Sale), queue)
}

// Queue returns the state of the event's queue, or nil if it has not been received yet.
func (e *Event) Queue() *holdfast.QueueSummary { return e.Room().queueSummary.Load() }

// followChanges streams the event's changes from the cluster and applies them, until ctx is cancelled. The client
// switches to another node if one fails, so the outer loop repeats only after all nodes have failed.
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

// awaitSeats waits until the seat states have arrived, for at most seatsTimeout.
func (e *Event) awaitSeats(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, seatsTimeout)
	defer cancel()
	for {
		e.mu.RLock()
		areKnown := e.seatStates != nil
		changed := e.changed
		e.mu.RUnlock()
		if areKnown {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// leaderless reports whether the shard's leader has been silent for longer than leaderTimeout.
func (e *Event) leaderless(now time.Time) bool {
	return now.Sub(time.Unix(0, e.leaderSeenAt.Load())) > e.leaderTimeout
}

// watchLeader wakes the streams to browsers whenever the event's shard loses or regains its leader. It runs until ctx
// is cancelled.
func (e *Event) watchLeader(ctx context.Context, now func() time.Time) {
	// The leader cannot count as lost before its last sign of life has become too old, so sleep until then.
	pause := func() time.Duration {
		left := time.Unix(0, e.leaderSeenAt.Load()).Add(e.leaderTimeout).Sub(now())
		return min(max(left, leaderCheckInterval), leaderTimeoutDefault)
	}
	for wasLeaderless := false; timing.Sleep(ctx, pause()); {
		if leaderless := e.leaderless(now()); leaderless != wasLeaderless {
			wasLeaderless = leaderless
			e.mu.Lock()
			e.wake()
			e.mu.Unlock()
		}
	}
}

// refresh periodically reloads the event's settings and the queue's count of JoinBatch commands, until ctx ends. It
// also applies scheduled changes, such as the start of the next phase, when they are due. It returns early if the event
// is a draft that has been deleted.
func (e *Event) refresh(ctx context.Context, c *client.Client, now func() time.Time) {
	tick := time.Tick(refreshInterval)
	// The revision at which the event was last seen offloaded. It cannot change without a new revision, and each read
	// might make a node load its file.
	var offloadedAt holdfast.Revision
	if s := e.settings.Load(); s.Offloaded {
		offloadedAt = s.Revision
	}
	for {
		var changeDue <-chan time.Time
		if dueAt := e.settings.Load().nextChangeAt; !dueAt.IsZero() {
			changeDue = time.After(max(dueAt.Sub(now()), time.Millisecond))
		}
		select {
		case <-ctx.Done():
			return
		case <-changeDue:
			e.updateSettings(e.settings.Load().original, now())
			continue
		case <-tick:
		}
		e.mu.RLock()
		unchanged := offloadedAt != 0 && e.revision <= offloadedAt
		e.mu.RUnlock()
		if unchanged {
			continue
		}
		readCtx, cancel := context.WithTimeout(ctx, readTimeout)
		event, err := c.Event(readCtx, e.Ref, client.AllowStale())
		if errors.Is(err, holdfast.NotFound) {
			cancel()
			return
		}
		if err == nil {
			e.updateSettings(event, now())
		}
		if err == nil && event.Offloaded {
			offloadedAt = event.Revision
		}
		if err == nil && event.Spec.Queue.Enabled {
			if q, err := c.Queue(readCtx, e.Ref, client.AllowStale()); err == nil {
				e.Joins.SetBatchCount(q.JoinBatches)
			}
		}
		cancel()
	}
}

// updateSettings replaces the event's cached settings and prices if the given ones are newer, or if a scheduled change,
// such as a new sale phase, has taken effect.
func (e *Event) updateSettings(event view.Event, now time.Time) {
	e.settingsMu.Lock()
	defer e.settingsMu.Unlock()
	old := e.settings.Load()
	changeDue := !old.nextChangeAt.IsZero() && !now.Before(old.nextChangeAt)
	outdated := event.LogPosition.Shard == old.LogPosition.Shard && event.LogPosition.Index < old.LogPosition.Index
	unchanged := event.Version == old.Version && event.Sale == old.Sale && slices.Equal(event.Prices, old.Prices) &&
		event.Suspended == old.Suspended &&
		event.Over == old.Over && event.MoreTicketsAt.Equal(old.MoreTicketsAt) && slices.Equal(event.QueueDates, old.QueueDates) &&
		slices.EqualFunc(event.Stock, old.Stock, func(a, b eventspec.TierStock) bool {
			return a.Returned == b.Returned && a.Withheld == b.Withheld
		})
	if outdated || unchanged && !changeDue {
		return // unchanged, or an older version from a lagging node
	}
	s := newSettings(event, now)
	if s.phase != old.phase && e.Joins != nil {
		e.Joins.Reset() // the new phase starts with an empty queue
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.settings.Store(s)
	if !s.Spec.Queue.Enabled {
		e.queueSummary.Store(nil)
	}
	e.seatsDocument = seatsDocument{}
	e.recount()
	e.wake()
}

// apply updates the cached event with one message from the watch stream.
func (e *Event) apply(update holdfast.Changes, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if at := now.Add(-update.LogPosition.Stale).UnixNano(); update.LogPosition.Stale >= 0 &&
		at > e.leaderSeenAt.Load() {
		e.leaderSeenAt.Store(at)
	}
	if update.LogPosition.Clock > e.clock || update.LogPosition.Shard != e.clockShard {
		e.clock = update.LogPosition.Clock
		e.clockShard = update.LogPosition.Shard
		e.clockAt = now
	}
	changed := e.applyQueue(update, now) || update.Sale != e.sale
	e.sale = update.Sale
	switch {
	case update.Full:
		// This message is a full snapshot. Drop the change history, so that browser streams reload all seats.
		e.seatStates = update.States
		e.revision = update.Revision
		e.recent = recentChanges{after: update.Revision}
		e.recount()
		e.wake()
		return
	case update.Revision < e.revision:
		return
	}
	g := e.settings.Load().geometry
	changes := e.applySeats(g, &update)
	e.revision = update.Revision
	if len(changes.Seats) > 0 || changed {
		e.recent.add(changes)
		e.wake()
	}
}

// applySeats stores the new states of seats, and returns what visitors see of that. The caller must hold e.mu.
func (e *Event) applySeats(g *Geometry, update *holdfast.Changes) Changes {
	changes := Changes{
		Revision: update.Revision,
		Seats:    make([]holdfast.SeatIndex, 0, len(update.Seats)),
		States:   make([]holdfast.SeatState, 0, len(update.Seats)),
	}
	add := func(seat holdfast.SeatIndex, state holdfast.SeatState) {
		changes.Seats = append(changes.Seats, seat)
		changes.States = append(changes.States, state)
	}
	availableBefore := map[holdfast.SectionIndex]int{} // of the sections whose stock is hidden
	for i, seat := range update.Seats {
		section, isHidden := g.hiddenSection(seat)
		if _, seen := availableBefore[section]; isHidden && !seen {
			availableBefore[section] = e.countsBySection[section].Available
		} else if !isHidden {
			add(seat, g.publicState(seat, update.SeatStates[i]))
		}
		if int(seat) < len(e.seatStates) {
			e.addToCounts(g, seat, e.seatStates[seat], -1)
			e.seatStates[seat] = update.SeatStates[i]
			e.addToCounts(g, seat, e.seatStates[seat], 1)
		}
	}
	for section, before := range availableBefore {
		for i, unit := range g.placeholders[section] {
			if state := placeholderState(i, e.countsBySection[section].Available); state != placeholderState(i, before) {
				add(unit, state)
			}
		}
	}
	return changes
}

// applyQueue stores the state of the queue, and reports whether it has changed. The caller must hold e.mu.
func (e *Event) applyQueue(update holdfast.Changes, now time.Time) bool {
	if update.Queue == nil {
		return false
	}
	if !update.Queue.DrawnAt.IsZero() {
		e.WaitEstimator.Observe(now, uint64(update.Queue.CalledUpTo), e.waitReason(update))
	}
	old := e.queueSummary.Swap(update.Queue)
	return old == nil || *old != *update.Queue
}

// waitReason returns why the queue is not moving, if there is a known reason. The caller must hold e.mu.
func (e *Event) waitReason(update holdfast.Changes) queue.WaitReason {
	switch {
	case update.LogPosition.Stale > staleMax:
		return queue.WaitNoLeader
	case update.Queue.Paused || update.Sale == holdfast.SalePaused && !e.SharesRoom():
		return queue.WaitPaused
	case e.SharesRoom() || e.settings.Load().days.Any():
		if update.Queue.Units.Available == 0 {
			return queue.WaitForAvailableSeats
		}
	case e.seatStates != nil && e.ticketCounts(e.countsByTier).Available == 0:
		return queue.WaitForAvailableSeats
	}
	return queue.WaitNormal
}

// wake notifies all goroutines that are waiting for a change to the event. The caller must hold e.mu.
func (e *Event) wake() {
	close(e.changed)
	e.changed = make(chan struct{})
}

// recount recomputes the seat counts by section and tier. Without seat states, it counts as if no seat were taken. The
// caller must hold e.mu, unless e is still being created.
func (e *Event) recount() {
	s := e.settings.Load()
	e.countsBySection = make([]holdfast.Counts, len(s.Spec.Sections))
	e.countsByTier = make([]holdfast.Counts, len(s.Spec.Tiers))
	e.takenByTier = make([]int, len(s.Spec.Tiers))
	e.reservedByTier = make([]int, len(s.Spec.Tiers))
	e.accessible = newAccessibleCounts(&s.Spec)
	states := e.seatStates
	if states == nil {
		states = slices.Repeat([]holdfast.SeatState{holdfast.Available}, len(s.geometry.section))
	}
	for seat, state := range states {
		e.addToCounts(s.geometry, holdfast.SeatIndex(seat), state, 1)
	}
}

// addToCounts adds delta (1 or -1) to the counts of the given state in the seat's section and tier.
func (e *Event) addToCounts(g *Geometry, seat holdfast.SeatIndex, state holdfast.SeatState, delta int) {
	section, tier, ok := g.SectionAndTier(seat)
	if !ok {
		return // the seat was just added to the event, and the cached layout does not include it yet
	}
	if state != holdfast.Available && state != holdfast.Blocked {
		e.takenByTier[tier] += delta
	}
	if state == holdfast.Available && g.keptBack != nil && g.keptBack[seat] {
		e.reservedByTier[tier] += delta
	}
	e.accessible.add(g, seat, state, delta)
	if state = g.publicState(seat, state); g.isAccessible(seat) && state != holdfast.Sold {
		state = holdfast.Blocked // accessibleCounts.addReleased corrects this for the seats on general sale
	}
	addTo(&e.countsBySection[section], state, delta)
	addTo(&e.countsByTier[tier], state, delta)
}

func addTo(counts *holdfast.Counts, state holdfast.SeatState, delta int) {
	switch state {
	case holdfast.Available:
		counts.Available += delta
	case holdfast.Held:
		counts.Held += delta
	case holdfast.Paying:
		counts.Paying += delta
	case holdfast.Sold:
		counts.Sold += delta
	default:
		counts.Blocked += delta
	}
}

package crowd

import (
	"context"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file takes a buyer from the event page to the front of the queue. It mirrors page/static/join.js and queue.js.

// A waiter holds a simulated buyer's state, except for the cookies, between two polls of the queue. It must contain no
// pointers. Otherwise the garbage collector would scan every waiting buyer, and inflate the measured request latencies.
type waiter struct {
	queueEntry
	buyerNumber            int
	random                 rand.PCG
	joined, admitted, left bool // what the frontends have confirmed
	called                 bool // the queue's document has shown the buyer's turn
	awaitsPosition         bool // joined before the draw, and has not learned the result
	missedTurn             bool
	cached                 fileSet
	screen                 screen
	joinedAt               time.Duration // as an offset from epoch
	queueMovedAt           time.Duration // when the buyer last saw the queue move, as an offset from epoch
	visitorsAhead          int64
	// leaveAt is the time, as an offset from epoch, after which the buyer leaves the queue if the chance of a ticket is
	// low. 0 means that the buyer keeps waiting.
	leaveAt time.Duration
}

// A screen identifies what the waiting room currently shows to a buyer. When that changes, the simulated browser
// reloads the page.
type screen struct {
	hash                         uint32 // checksum of the page's name and the sale's state
	saleOver, paused, leaderless bool
}

func newScreen(page, sale string, paused, leaderless bool) screen {
	return screen{
		crc32.ChecksumIEEE([]byte(page + " " + sale)),
		page == queue.ScreenSoldOut || page == queue.ScreenSaleOver,
		paused,
		leaderless,
	}
}

// enter opens the event's page and joins the queue. Latency is measured from due, the scheduled arrival time.
func (b *buyer) enter(ctx context.Context, due time.Time) {
	entry, result := b.takePlace(ctx, due)
	if result == ongoing && b.cfg.CloseTabs {
		result = closedTab
	}
	if result != ongoing {
		b.end(result)
		return
	}
	b.queueMovedAt = time.Since(epoch)
	if b.chance(impatientShare) {
		b.leaveAt = b.queueMovedAt + b.between(impatientWaitMin, impatientWaitMax)
	}
	b.Live.InQueue.Add(1)
	b.sleep(ctx, time.Duration(entry.NextPollMs)*time.Millisecond)
}

// takePlace makes a browser's requests from the event's page to the waiting room. The buyer does not wait for the image
// before joining, and the waiting room shows the same one.
func (b *buyer) takePlace(ctx context.Context, due time.Time) (entry visitor.QueueEntry, _ outcome) {
	r, err := b.load(ctx, b.navigate, b.pagePath(""))
	if err != nil {
		return entry, b.outcomeOfError(err, joinRefused)
	}
	page := r.page()
	if !b.measuresTraffic() {
		defer b.loadFiles(ctx, page.images)()
	}
	b.loadFiles(ctx, page.files)()
	if page.soldOut {
		return entry, soldOut
	}
	hasRoom := false
	err = b.requestWrite(ctx, func(ctx context.Context) (err error) {
		entry, hasRoom, err = b.JoinAsScript(ctx)
		return err
	})
	if err != nil {
		return entry, b.outcomeOfError(err, joinRefused)
	}
	b.noteJoin(entry)
	b.recordEntry(entry, due)

	switch {
	case page.postsForm:
		if r, err = b.fetch(ctx, b.navigate, b.pagePath("/queue")); err == nil {
			b.loadFiles(ctx, r.page().files)()
		}
	case !hasRoom: // the script replaces the page's content with the waiting room
		_, err = b.load(ctx, b.Get, b.pagePath(sharedRoomSuffix))
	}
	if err != nil { // the first poll loads it again
		return entry, ongoing
	}
	b.screen = newScreen(entry.Page, entry.Sale, false, false)
	if b.measuresTraffic() {
		b.measureTraffic(ctx, page.images)
	}
	return entry, ongoing
}

const sharedRoomSuffix = "/queue/shared?lang=en"

func (b *buyer) recordEntry(entry visitor.QueueEntry, due time.Time) {
	b.joined = true
	b.joinedAt = time.Since(epoch)
	b.awaitsPosition = entry.Position == nil
	if b.awaitsPosition {
		b.Live.AwaitingPosition.Add(1)
	}
	b.updateRecord(func(r *Record) {
		if _, taken := b.queueNumbers[entry.Number]; taken {
			r.DuplicateNumbers++
		}
		b.queueNumbers[entry.Number] = struct{}{}
		if b.awaitsPosition {
			r.AwaitedDraw++
		}
		r.Joins = append(r.Joins, sampleSince(due))
	})
}

// recordPosition records when a buyer who has waited for a scheduled draw first knows their position.
func (b *buyer) recordPosition() {
	if !b.awaitsPosition || !b.hasPosition {
		return
	}
	b.awaitsPosition = false
	b.Live.AwaitingPosition.Add(-1)
	if drawMs := b.event.Spec.Queue.DrawMs; drawMs != 0 {
		b.updateRecord(func(r *Record) { r.Positions = append(r.Positions, sampleSince(time.UnixMilli(drawMs))) })
	}
}

// pollSlot groups the waiting buyers who will next poll the queue at about the same time, so that they share one timer.
type pollSlot struct {
	timer   *time.Timer
	waiters []waiter
	cookies []string // cookies[i] belongs to waiters[i]
}

const slotLength = 5 * time.Millisecond

// sleep schedules the next poll. The caller must not use the buyer afterwards.
func (b *buyer) sleep(ctx context.Context, d time.Duration) {
	crowd := b.Crowd
	crowd.mu.Lock()
	defer crowd.mu.Unlock()
	if ctx.Err() != nil || crowd.tabsClosed.Err() != nil {
		d = 0
	}
	due := (time.Since(epoch) + d).Truncate(slotLength)
	slot := crowd.pollSlots[due]
	if slot == nil {
		slot = &pollSlot{timer: time.AfterFunc(d, func() { crowd.wakeSlot(ctx, due) })}
		crowd.pollSlots[due] = slot
	}
	slot.waiters = append(slot.waiters, b.waiter)
	slot.cookies = append(slot.cookies, b.Cookies())
}

func (crowd *Crowd) wakeSlot(ctx context.Context, due time.Duration) {
	crowd.mu.Lock()
	slot := crowd.pollSlots[due]
	delete(crowd.pollSlots, due)
	crowd.mu.Unlock()
	for i, state := range slot.waiters {
		go crowd.newBuyer(state, slot.cookies[i]).wake(ctx)
	}
}

// wake polls the queue. Depending on the result, the buyer keeps waiting, starts shopping or leaves.
func (b *buyer) wake(ctx context.Context) {
	next, result := b.poll(ctx)
	b.recordPosition()
	if result == ongoing && next > 0 {
		b.sleep(ctx, next)
		return
	}
	b.Live.InQueue.Add(-1)
	if result == ongoing {
		waitBegan := epoch.Add(max(b.joinedAt, time.Duration(b.openedAt.Load())))
		b.updateRecord(func(r *Record) { r.Waits = append(r.Waits, sampleSince(waitBegan)) })
		result = b.shop(ctx)
		if (result == gaveUp || result == soldOut) && !b.chance(closePageShare) {
			result = b.leaveQueue(ctx, result)
		}
	}
	b.end(result)
}

// poll checks the buyer's progress in the queue. It returns the delay until the next poll, or 0 if the wait is over.
func (b *buyer) poll(ctx context.Context) (next time.Duration, result outcome) {
	if ctx.Err() != nil || time.Since(epoch)-b.queueMovedAt > queueTimeout {
		return 0, unanswered
	}
	if b.tabsClosed.Err() != nil {
		return 0, closedTab
	}
	o, err := b.readDocument(ctx)
	b.sent = 0
	if err == nil && o.TurnHasCome && b.wishes() && !b.called {
		b.called = true
		if b.sendWish(ctx) {
			return 0, ongoing
		}
	}
	eager := b.cfg.EagerPolling && o.Ahead >= 0 && o.Ahead < eagerAhead
	if err == nil && (o.TurnHasCome || eager) {
		o, err = b.askFrontend(ctx)
		if eager {
			o.NextPoll = eagerPoll
		}
	}
	var apiErr *visitor.APIError
	switch {
	case errors.As(err, &apiErr) && apiErr.Status == http.StatusUnauthorized:
		return 0, entryLost
	case err != nil:
		return reconnectDelay, ongoing
	case o.TurnHasCome:
		return 0, ongoing
	case b.screen.saleOver:
		return 0, soldOut
	case o.Ahead >= 0 && o.Availability == queue.AvailabilityUnlikely && b.leaveAt > 0 && time.Since(epoch) > b.leaveAt:
		return 0, b.leaveQueue(ctx, leftQueue)
	}
	if o.Ahead != b.visitorsAhead || o.Ahead < 0 {
		b.visitorsAhead = o.Ahead
		b.queueMovedAt = time.Since(epoch)
	}
	return max(o.NextPoll, retryDelayMin), ongoing
}

// readDocument fetches the queue status that all visitors share, and derives this buyer's position from it. If the
// result has TurnHasCome set, the buyer must next ask a frontend for their own queue entry.
func (b *buyer) readDocument(ctx context.Context) (queue.Outlook, error) {
	if b.noSharedStatus.Load() {
		return queue.Outlook{TurnHasCome: true}, nil
	}
	b.Live.Polls.Add(1)
	r, err := b.load(ctx, b.getWhileOpen, b.apiPath("/queue"))
	if apiErr := (*visitor.APIError)(nil); errors.As(err, &apiErr) && apiErr.Status == http.StatusMethodNotAllowed {
		b.noSharedStatus.Store(true)
		return queue.Outlook{TurnHasCome: true}, nil
	} else if err != nil {
		return queue.Outlook{}, err
	}
	d, err := r.document()
	if err != nil {
		return queue.Outlook{}, err
	}
	o, isKnown := b.outlook(d)
	if !isKnown {
		return b.askFrontend(ctx)
	}
	o.NextPoll = d.NextPoll(b.position, b.rng.Float64())
	if now := newScreen(d.Screen, d.SaleState, d.Paused, d.Leaderless); now != b.screen && !o.TurnHasCome {
		b.screen = now
		_, err = b.load(ctx, b.Get, b.pagePath(sharedRoomSuffix))
	}
	return o, err
}

// getWhileOpen is the getter for the queue's document. It gives up when the buyer closes the tab.
func (b *buyer) getWhileOpen(ctx context.Context, path string) (visitor.Resource, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(b.tabsClosed, cancel)()
	return b.Get(ctx, path)
}

// askFrontend asks a frontend for the buyer's own queue entry. If it is the buyer's turn, this starts the shopping
// session, and TurnHasCome is set in the result.
func (b *buyer) askFrontend(ctx context.Context) (queue.Outlook, error) {
	var entry visitor.QueueEntry
	err := b.request(ctx, func(ctx context.Context) (err error) {
		entry, err = b.readEntry(ctx, b.Visitor)
		return err
	})
	if err != nil {
		return queue.Outlook{}, err
	}
	isMissed := entry.State == holdfast.QueueEntryNoShow.String() || entry.State == holdfast.QueueEntryRequeued.String()
	if isMissed && !b.missedTurn {
		b.missedTurn = true
		b.Live.MissedTurns.Add(1)
	}
	b.admitted = b.admitted || !visitor.IsWaiting(entry.State)
	if entry.State == holdfast.QueueEntryAdmitted.String() && b.wishes() && b.sendWish(ctx) {
		return queue.Outlook{TurnHasCome: true}, nil
	}
	if now := newScreen(entry.Page, entry.Sale, false, false); now != b.screen {
		b.screen = now
		_, err = b.fetch(ctx, b.Get, b.pagePath("/queue"))
	}
	return queue.Outlook{
		TurnHasCome:  !visitor.IsWaiting(entry.State),
		Ahead:        entry.Ahead,
		Availability: queue.Availability(entry.Availability),
		NextPoll:     time.Duration(entry.NextPollMs) * time.Millisecond,
	}, err
}

// leaveQueue leaves the queue and then loads the event's page, as a browser would.
func (b *buyer) leaveQueue(ctx context.Context, result outcome) outcome {
	err := b.request(ctx, b.Leave)
	b.left = err == nil
	if b.left {
		_, err = b.fetch(ctx, b.navigate, b.pagePath(""))
	}
	if err != nil {
		return b.outcomeOfError(err, result)
	}
	return result
}

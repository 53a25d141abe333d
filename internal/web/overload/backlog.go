package overload

import (
	"container/list"
	"context"
	"runtime"
	"sync"
	"time"
)

// This file queues work that can wait, and releases it whenever a core has nothing else to do.
//
// Go's scheduler has no priorities. If it had all handshakes and requests of a rush, each step of a buyer's request
// would wait behind them. So that work waits here, and is released in rounds. A round lasts as long as the scheduler
// needs to run what it has (see Probe). Queued work therefore gets the CPU time that buyers leave, however much the
// machine or the container gives, and there is no rate to estimate. On an idle process a round takes microseconds.
//
// CockroachDB's admission control likewise keeps its queue outside the scheduler. As in CoDel (RFC 8289), the time in
// the queue is the sign of overload.

// A lane is a first-in, first-out queue. Each round serves every lane, so that none can starve another.
type lane int

const (
	arrivalRequests lane = iota
	waiterRequests
	arrivalHandshakes
	waiterHandshakes
	// Behind a long lane of handshakes, connections wait unread: see park.
	parkedArrivals
	parkedWaiters
	laneCount
)

var (
	requestLanes   = [Buyer]lane{Arrival: arrivalRequests, Waiter: waiterRequests}
	handshakeLanes = [Buyer]lane{Arrival: arrivalHandshakes, Waiter: waiterHandshakes}
	parkingLanes   = [Buyer]lane{Arrival: parkedArrivals, Waiter: parkedWaiters}
)

// A quota is how much of a lane one round releases for each core. A buyer's request takes several rounds, so they must be
// short. Requests have the larger quota, because each handshake leads to several, and begun work should end first.
const (
	requestQuota   = 8
	handshakeQuota = 1
	parkingQuota   = 2 * handshakeQuota // so that the lane of handshakes fills up again
)

// parkFrom is the length of a lane of handshakes, for each core, from which further connections are parked.
const parkFrom = 32

// parkedMax is the longest that a connection stays parked. The rest of handshakeWaitMax is for the lane of handshakes.
const parkedMax = handshakeWaitMax - 2*time.Second

// passesPerRound is how much work may start at once before a round begins. A round costs four system calls, which is
// a twentieth of a request.
const passesPerRound = 4

var quotas = [...]int{
	arrivalRequests:   requestQuota,
	waiterRequests:    requestQuota,
	arrivalHandshakes: handshakeQuota,
	waiterHandshakes:  handshakeQuota,
}

// backlog has the queued work. Work is queued only during a round, and rounds go on until all lanes are empty.
type backlog struct {
	mu      sync.Mutex
	begun   chan struct{} // tells run that a round has begun; nil unless run is running
	inRound bool
	passes  int                  // since the last round
	lanes   [laneCount]list.List // of *queued

	roundBegan      time.Time
	roundHandshakes int // of new visitors, released in this round
	returns         returnSchedule
}

type queued struct {
	since   time.Time
	release func() // called with the backlog's mutex held
}

// tryPass reports whether work may start at once. That work may begin a round.
func (b *backlog) tryPass() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.beginRound()
}

// beginRound is tryPass for a caller that holds b.mu.
func (b *backlog) beginRound() bool {
	if b.inRound {
		return false
	}
	b.passes++
	if b.begun != nil && b.passes >= passesPerRound {
		b.passes = 0
		b.inRound = true
		b.begun <- struct{}{}
	}
	return true
}

// wait reports whether the work was released before the timeout and before ctx ended.
func (b *backlog) wait(ctx context.Context, l lane, timeout time.Duration) bool {
	b.mu.Lock()
	if b.beginRound() {
		b.mu.Unlock()
		return true
	}
	released := make(chan struct{})
	element := b.lanes[l].PushBack(&queued{since: time.Now(), release: func() { close(released) }})
	b.mu.Unlock()

	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-released:
		return true
	case <-timer.C:
	case <-ctx.Done():
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lanes[l].Remove(element) // does nothing if the work was released meanwhile
	return false
}

// park queues a new connection if many handshakes of its class wait already, and reports whether it did. When its place
// in that lane is near, or it has been parked for parkedMax, unpark is called in a new goroutine.
//
// A handshake that waits has a goroutine and the parsed ClientHello, about 30 kB. A parked connection has only its socket.
func (b *backlog) park(class Class, unpark func(parkedFor time.Duration)) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	parked := &b.lanes[parkingLanes[class]]
	if !b.inRound || parked.Len() == 0 && b.hasRoom(class) {
		return false
	}
	q := &queued{since: time.Now()}
	q.release = func() { go unpark(time.Since(q.since)) }
	parked.PushBack(q)
	return true
}

// hasRoom reports whether the lane of a class's handshakes is short. The caller must hold b.mu.
func (b *backlog) hasRoom(class Class) bool {
	return b.lanes[handshakeLanes[class]].Len() < parkFrom*runtime.GOMAXPROCS(0)
}

// run releases the queued work until ctx ends. From then on nothing is queued.
func (b *backlog) run(ctx context.Context, probe Probe) {
	begun := make(chan struct{}, 1)
	b.mu.Lock()
	b.begun = begun
	b.mu.Unlock()
	defer b.stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-begun:
		}
		for more := true; more && ctx.Err() == nil; more = b.nextRound() {
			probe.Yield()
		}
	}
}

// nextRound releases each lane's quota. It returns false, and begins no round, if all lanes are empty.
func (b *backlog) nextRound() bool {
	cores := runtime.GOMAXPROCS(0)
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	if b.roundHandshakes > 0 {
		b.returns.observe(b.roundHandshakes, now.Sub(b.roundBegan))
	}
	b.roundBegan = now
	waitingHandshakes := b.lanes[arrivalHandshakes].Len()
	b.inRound = false
	for l, quota := range quotas {
		if b.lanes[l].Len() > 0 {
			b.release(lane(l), cores*quota)
			b.inRound = true
		}
	}
	for class, l := range parkingLanes {
		// Late connections take no quota. Otherwise a fast crowd would use it up with them, and none would be in time.
		for b.lanes[l].Len() > 0 && now.Sub(b.lanes[l].Front().Value.(*queued).since) >= parkedMax {
			b.release(l, 1)
		}
		if b.lanes[l].Len() > 0 && b.hasRoom(Class(class)) {
			b.release(l, cores*parkingQuota)
			b.inRound = true
		}
	}
	b.roundHandshakes = waitingHandshakes - b.lanes[arrivalHandshakes].Len()
	return b.inRound
}

// release releases the oldest work of a lane. The caller must hold b.mu.
func (b *backlog) release(l lane, count int) {
	waiting := &b.lanes[l]
	for range min(count, waiting.Len()) {
		waiting.Remove(waiting.Front()).(*queued).release()
	}
}

// longestWait returns for how long the oldest work has been queued.
func (b *backlog) longestWait() (wait time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for l := range laneCount {
		if oldest := b.lanes[l].Front(); oldest != nil {
			wait = max(wait, time.Since(oldest.Value.(*queued).since))
		}
	}
	return wait
}

// standingWait tells a standing queue from a burst.
const standingWait = 2 * time.Second

// waitingHandshakes returns how many connections of all classes wait for their handshake, and whether that queue stands.
func (b *backlog) waitingHandshakes() (count int64, isStanding bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for l := arrivalHandshakes; l < laneCount; l++ {
		if oldest := b.lanes[l].Front(); oldest != nil {
			count += int64(b.lanes[l].Len())
			isStanding = isStanding || time.Since(oldest.Value.(*queued).since) >= standingWait
		}
	}
	return count, isStanding
}

// hasStanding reports whether at least so many handshakes wait in a standing queue.
func (b *backlog) hasStanding(length int64) bool {
	count, isStanding := b.waitingHandshakes()
	return isStanding && count >= length
}

func (b *backlog) stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.begun = nil
	b.inRound = false
	for l := range laneCount {
		b.release(l, b.lanes[l].Len())
	}
}

// Run releases queued work, and measures the load, until ctx ends. It closes the two probes that it gets from newProbe,
// and fails only if it gets none. A Gate that does not run queues nothing, and reports a load of 0.
func (g *Gate) Run(ctx context.Context, newProbe func() (Probe, error)) error {
	forRounds, err := newProbe()
	if err != nil {
		return err
	}
	defer forRounds.Close()
	forLoad, err := newProbe()
	if err != nil {
		return err
	}
	defer forLoad.Close()

	var measuring sync.WaitGroup
	defer measuring.Wait()
	measuring.Go(func() { g.load.run(ctx, forLoad) })
	g.backlog.run(ctx, forRounds)
	return nil
}

// WaitingHandshakes is the number of queued TLS handshakes.
func (g *Gate) WaitingHandshakes() int {
	count, _ := g.backlog.waitingHandshakes()
	return int(count)
}

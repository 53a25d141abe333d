package queue

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Promises remembers how long a frontend's documents have allowed the pages of one queue to sleep. The frontend reports
// the result to the leader, which calls no position whose page may sleep through much of its turn.
//
// It has one record for each second of the last PollIntervalMax in which a document was made.
// The zero value is ready to use and safe for concurrent use.
type Promises struct {
	mu         sync.Mutex
	commitment string    // identifies the queue; each phase of a sale has its own
	records    []promise // oldest first
}

// A promise is an upper bound for the documents of one second. A page that read one of them polls again at
// madeAt + (position - calledUpTo) / step, but need not before frontWakesAt, and does by allWakeAt.
type promise struct {
	madeAt, frontWakesAt, allWakeAt time.Time
	calledUpTo, joined              uint32
	step                            float64 // positions per second
}

const (
	// graceShare is the part of the call window in which a called page must poll. The leader calls no others in its place
	// for that long: see openingShare in package admission.
	graceShare = 3. / 8
	// graceMin is longer than the intervals of a small crowd. A very short call window would otherwise stop the queue.
	graceMin = 5 * time.Second
	// growthWindow is the time over which JoinsPerSecond is measured.
	growthWindow = 20 * time.Second
)

// Grace returns how long after its call a page may poll at the latest, given the call window.
func Grace(turnLength time.Duration) time.Duration {
	return max(time.Duration(graceShare*float64(turnLength)), graceMin)
}

// Record notes a document that visitors get at the given time.
func (p *Promises) Record(now time.Time, d *StatusDocument) {
	made := promise{
		madeAt:       now,
		frontWakesAt: now.Add(d.NextPoll(0, 0)),
		allWakeAt:    now.Add(d.NextPoll(math.MaxUint32, 0)),
		calledUpTo:   d.CalledUpTo,
		joined:       d.Joined,
		step:         float64(d.PollStep) / (1 + pollJitter),
	}
	if d.Seed == "" { // all positions wake alike, so its step must not slow down a later document of the same second
		made.step = math.MaxUint32
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.commitment != d.Commitment {
		p.commitment = d.Commitment
		p.records = nil
	}
	if n := len(p.records); n > 0 && now.Unix() <= p.records[n-1].madeAt.Unix() {
		p.records[n-1].include(made)
		return
	}
	p.records = slices.DeleteFunc(p.records, func(r promise) bool { return now.Sub(r.madeAt) > PollIntervalMax })
	p.records = append(p.records, made)
}

// include widens the bound so that it also holds for another promise.
func (r *promise) include(other promise) {
	r.madeAt = later(r.madeAt, other.madeAt)
	r.frontWakesAt = later(r.frontWakesAt, other.frontWakesAt)
	r.allWakeAt = later(r.allWakeAt, other.allWakeAt)
	r.calledUpTo = min(r.calledUpTo, other.calledUpTo)
	r.step = min(r.step, other.step)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Knows reports whether a document of the queue with this commitment has been recorded.
func (p *Promises) Knows(commitment string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.records) > 0 && p.commitment == commitment
}

// FirstAsleep returns the lowest position whose page may not have polled again by the deadline. ok is false if all will have.
func (p *Promises) FirstAsleep(deadline time.Time) (position holdfast.QueuePosition, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	first := float64(math.MaxUint32)
	for _, r := range p.records {
		if r.frontWakesAt.After(deadline) {
			return 0, true
		}
		if r.allWakeAt.After(deadline) {
			first = min(first, float64(r.calledUpTo)+r.step*deadline.Sub(r.madeAt).Seconds())
		}
	}
	return holdfast.QueuePosition(first), first < math.MaxUint32
}

// JoinsPerSecond returns how fast the queue has grown in the documents of the last seconds.
func (p *Promises) JoinsPerSecond(now time.Time) float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	from := len(p.records)
	for from > 0 && now.Sub(p.records[from-1].madeAt) <= growthWindow {
		from--
	}
	recent := p.records[from:]
	if len(recent) < 2 {
		return 0
	}
	first := recent[0]
	last := recent[len(recent)-1]
	return max(float64(last.joined)-float64(first.joined), 0) / max(last.madeAt.Sub(first.madeAt).Seconds(), 1)
}

package crowd

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file records the answers that buyers received, and their latencies.

// outcome says how a buyer's visit ended.
type outcome uint8

const (
	ongoing outcome = iota
	bought
	soldOut          // no suitable seat is left
	gaveUp           // gave up after repeatedly finding the seats held by others
	releasedHold     // released the hold
	abandonedHold    // left the hold to expire
	abandonedPayment // began a payment and did not finish it
	paidUnconfirmed  // paid, and did not wait for the confirmation
	paidTooLate      // the hold expired before the payment finished
	sessionExpired   // the session expired before the buyer held any seats
	joinRefused      // could not join the queue, and was told why
	leftQueue        // left the queue because the chance of a ticket was low
	entryLost        // was told that the queue entry does not exist
	closedTab        // went away while waiting, because the benchmark was over
	unanswered       // got no answer
	outcomeCount
)

var outcomeNames = [outcomeCount]string{
	"ongoing", "bought", "sold_out", "gave_up", "released_hold", "abandoned_hold", "abandoned_payment",
	"paid_unconfirmed", "paid_too_late", "session_expired", "join_refused", "left_queue", "entry_lost",
	"closed_tab", "dropped",
}

func (e outcome) String() string { return outcomeNames[e] }

// Record collects the responses that the buyers received.
type Record struct {
	rehearsal.Told
	Refused map[string]int // number of refused requests, by error code
	Retried map[string]int // number of retried requests, by error code

	Joins, Holds, Checkouts Latencies
	Waits                   Latencies // from the opening, or a later arrival, until the turn
	Positions               Latencies // from a scheduled draw until a buyer knew their position
	AwaitedDraw             int       // buyers who joined before the draw
	Sales                   Latencies // the moments at which orders were confirmed

	Traffic []Traffic // of a sample of the buyers; needs Config.Direct
	// The buyers who come after the draw began to arrive at LateFrom. By LateUntil each had joined or left.
	LateFrom, LateUntil time.Time
	Strain              string // why the load generator could not keep up, or ""; its CPU is judged at the end

	outcomes [outcomeCount]int
	acks     Latencies // the acknowledged writes
}

// epoch is the reference point for recorded times. To save memory, each time is stored as an offset from epoch.
var epoch = time.Now()

// Outcomes counts the buyers who have left, by how their visit ended.
func (r *Record) Outcomes() map[string]int {
	endings := map[string]int{}
	for how := ongoing + 1; how < outcomeCount; how++ {
		endings[how.String()] = r.outcomes[how]
	}
	return endings
}

// Answered returns how many buyers finished their visit normally, and how many left because a request got no answer.
func (r *Record) Answered() (answered, dropped int) {
	for _, n := range r.outcomes {
		answered += n
	}
	return answered - r.outcomes[unanswered], r.outcomes[unanswered]
}

// JoinsRefused counts the buyers who could not join the queue and were told why.
func (r *Record) JoinsRefused() int { return r.outcomes[joinRefused] }

// PaidTooLate counts the buyers whose hold expired while they tried to pay.
func (r *Record) PaidTooLate() int { return r.outcomes[paidTooLate] }

// Writes returns the number of acknowledged write requests, that is, requests that the cluster had to commit.
func (r *Record) Writes() int { return len(r.acks) }

// gapStartMax is how long after a fault an outage may begin and still count as caused by that fault. An outage does not
// show at once, because responses that were already in flight still arrive.
const gapStartMax = 500 * time.Millisecond

// WriteGap measures the outage caused by a fault at the given time. It returns the longest interval between two
// acknowledged writes around that time, or 0 if no write that was sent afterwards has been acknowledged.
//
// On an overloaded machine, late responses to earlier writes can hide the outage. The result is therefore at least the
// time until the first acknowledgement of a write that was sent after the fault.
func (r *Record) WriteGap(fault time.Time) (longest time.Duration) {
	at := fault.Sub(epoch)
	var acks, ofNewWrites []time.Duration
	for _, s := range r.acks {
		acks = append(acks, s.at+s.took)
		if s.at >= at {
			ofNewWrites = append(ofNewWrites, s.at+s.took)
		}
	}
	if len(ofNewWrites) == 0 {
		return 0
	}
	longest = slices.Min(ofNewWrites) - at
	slices.Sort(acks)
	for i := 1; i < len(acks); i++ {
		if acks[i] >= at && acks[i-1] <= at+gapStartMax {
			longest = max(longest, acks[i]-acks[i-1])
		}
	}
	return longest
}

// Latencies holds the measured response times for one kind of request.
type Latencies []sample

// sample is the timing of one request: `at` is its scheduled start, as an offset from epoch, and `took` is the time
// from then until the response.
type sample struct{ at, took time.Duration }

func sampleSince(due time.Time) sample { return sample{due.Sub(epoch), time.Since(due)} }

// Outside returns the samples that do not overlap the period with the given start and length.
func (l Latencies) Outside(from time.Time, length time.Duration) Latencies {
	at := from.Sub(epoch)
	return slices.DeleteFunc(slices.Clone(l), func(s sample) bool { return s.at+s.took >= at && s.at <= at+length })
}

// Within returns the samples that began in a period.
func (l Latencies) Within(from, until time.Time) Latencies {
	return slices.DeleteFunc(slices.Clone(l), func(s sample) bool { return s.at < from.Sub(epoch) || s.at > until.Sub(epoch) })
}

// Span returns the time from the start of the first sample to the end of the last.
func (l Latencies) Span() time.Duration {
	if len(l) == 0 {
		return 0
	}
	first := l[0].at
	last := first
	for _, s := range l {
		first = min(first, s.at)
		last = max(last, s.at+s.took)
	}
	return last - first
}

// Percentiles returns the median and the 99th percentile in milliseconds.
func (l Latencies) Percentiles() (p50, p99 float64) {
	took := make([]time.Duration, len(l))
	for i, s := range l {
		took[i] = s.took
	}
	return timing.Percentile(took, 50), timing.Percentile(took, 99)
}

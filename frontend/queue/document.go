package queue

import (
	"encoding/hex"
	"math"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// Document is the public state of a queue. It is the same for all visitors, so a CDN can serve it. A visitor computes
// their position, waiting time and next poll from it, and asks a frontend only when their turn has come.
// page/static/outlook.js has the same formulas for browsers.
type Document struct {
	Page       string `json:"page"` // screen to show while waiting: before_draw, waiting, sold_out or sale_over
	Sale       string `json:"sale"`
	Paused     bool   `json:"paused"`
	Leaderless bool   `json:"leaderless"`
	Message    string `json:"message,omitempty"` // from the organizer

	Commitment   string `json:"commitment,omitempty"` // identifies the queue; each phase has its own
	JoinLogHash  string `json:"join_log_hash,omitempty"`
	Seed         string `json:"seed,omitempty"` // in hex; empty before the draw
	DrawnEntries uint32 `json:"drawn_entries"`
	Joined       uint32 `json:"joined"`
	CalledUpTo   uint32 `json:"called_up_to"`

	CallsMinPerS float64    `json:"calls_min_per_s"` // how fast the queue moves; both 0 means unknown
	CallsMaxPerS float64    `json:"calls_max_per_s"`
	WaitReason   WaitReason `json:"wait_reason,omitempty"`

	Free     int         `json:"free"`
	Reserved int         `json:"reserved"` // held or in payment
	Tiers    []TierStock `json:"tiers"`

	// The poll interval is one second per PollStep people ahead, clamped to [PollMinMs, PollMaxMs]. Without a position
	// the interval is PollMaxMs.
	PollMinMs int64 `json:"poll_min_ms"`
	PollMaxMs int64 `json:"poll_max_ms"`
	PollStep  int64 `json:"poll_step"`
}

// TierStock is the full price of a price category and the number of its free seats.
type TierStock struct {
	PriceMinor int64 `json:"price_minor"`
	Free       int   `json:"free"`
}

const (
	// PollBudgetDefault is the default limit on polls per second, summed over all visitors of a queue.
	PollBudgetDefault = 5000
	// PollLongest caps the poll interval regardless of the budget, so that visitors notice the end of a sale in time.
	PollLongest  = 5 * time.Minute
	pollShortest = 500 * time.Millisecond // so that short queues show an outage within two seconds
	// pollStepMin keeps visitors near the front polling often while the queue's speed is still unknown.
	pollStepMin = 200
)

// PlanPolls sets the poll intervals so that all waiting visitors together send at most budget polls per second. It
// exceeds the budget only if intervals would be longer than PollLongest, or visitors would miss their turn. turn is how
// long a visitor has to enter the shop once it is their turn. untilDraw is 0 if the time of the draw is unknown or
// past.
func (d *Document) PlanPolls(budget int, turn, untilDraw time.Duration) {
	// The back of the queue gets half of the budget.
	half := float64(budget) / 2
	longest := min(float64(d.Joined-min(d.Joined, d.CalledUpTo))/half, PollLongest.Seconds())
	if d.Seed == "" { // before the draw, any visitor could end up first
		longest = min(longest, (untilDraw + turn/4).Seconds())
	}
	longest = max(longest, pollShortest.Seconds())
	// The front gets the other half. Its total poll rate is the sum of min(1/shortest, step/ahead) up to ahead =
	// step·longest, which equals step·(1 + ln(longest/shortest)); solve that for step. step must also be large enough
	// that a visitor polls again before half of the people ahead have had their turn.
	step := max(half/(1+math.Log(longest/pollShortest.Seconds())), 2*d.CallsMaxPerS, pollStepMin)
	d.PollMinMs, d.PollMaxMs, d.PollStep = pollShortest.Milliseconds(), int64(longest*1000), int64(step)
}

// Position returns the drawn position of an entry; false before the draw.
func (d *Document) Position(number holdfast.QueueNumber, key holdfast.QueueKey) (holdfast.QueuePosition, bool) {
	seed, err := hex.DecodeString(d.Seed)
	if err != nil || len(seed) != len(draw.Hash{}) {
		return 0, false
	}
	return draw.Position(draw.Hash(seed), d.DrawnEntries, number, key), true
}

// Outlook is one visitor's view of the queue, computed from a Document.
type Outlook struct {
	Called           bool
	Ahead            int64         // number of people ahead; -1 before the draw
	WaitMin, WaitMax time.Duration // both 0 means unknown
	Availability     Availability
	NextPoll         time.Duration // callers add jitter with Jitter
}

// Outlook computes the outlook of a position. Before the draw it ignores the position.
func (d *Document) Outlook(position holdfast.QueuePosition) Outlook {
	if d.Seed == "" { // on average half of the entries are drawn before this one
		return Outlook{Ahead: -1, NextPoll: time.Duration(d.PollMaxMs) * time.Millisecond,
			Availability: EstimateAvailability(d.Free, d.Reserved, uint64(d.Joined/2))}
	}
	o := Outlook{Called: uint32(position) < d.CalledUpTo, Ahead: max(int64(position)-int64(d.CalledUpTo), 0)}
	o.Availability = EstimateAvailability(d.Free, d.Reserved, uint64(o.Ahead))
	o.NextPoll = time.Duration(min(max(o.Ahead*1000/max(d.PollStep, 1), d.PollMinMs), d.PollMaxMs)) * time.Millisecond
	if d.CallsMinPerS > 0 && !o.Called {
		wait := func(rate float64) time.Duration {
			return time.Duration(min(float64(o.Ahead+1)/rate, waitMax.Seconds()) * float64(time.Second))
		}
		o.WaitMin, o.WaitMax = wait(d.CallsMaxPerS), wait(d.CallsMinPerS)
	}
	return o
}

package queue

import (
	"encoding/hex"
	"math"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// StatusDocument is the public state of a queue. It is the same for all visitors, so a CDN can serve it. A visitor computes
// their position, waiting time and next poll from it, and asks a frontend only when their turn has come.
// page/static/outlook.js has the same formulas for browsers.
type StatusDocument struct {
	Screen     string `json:"page"` // screen to show while waiting: before_draw, waiting, sold_out or sale_over
	SaleState  string `json:"sale"`
	Paused     bool   `json:"paused"`
	Leaderless bool   `json:"leaderless"`
	Message    string `json:"message,omitempty"` // the organizer's announcement to waiting visitors

	Commitment   string `json:"commitment,omitempty"` // hash of the draw's secret; new for each sale phase
	JoinLogHash  string `json:"join_log_hash,omitempty"`
	Seed         string `json:"seed,omitempty"` // the draw's seed in hex; empty before the draw
	DrawnEntries uint32 `json:"drawn_entries"`
	Joined       uint32 `json:"joined"`
	CalledUpTo   uint32 `json:"called_up_to"`

	TurnsPerSecondMin float64    `json:"calls_min_per_s"` // range of admissions per second; both 0 if unknown
	TurnsPerSecondMax float64    `json:"calls_max_per_s"`
	WaitReason        WaitReason `json:"wait_reason,omitempty"`

	FreeSeats int         `json:"free"`
	HeldSeats int         `json:"reserved"` // seats that are held or being paid for
	Tiers     []TierStock `json:"tiers"`

	// A visitor's poll interval is (people ahead / PollStep) seconds, clamped to [PollMinMs, PollMaxMs]. Before the
	// draw, nobody has a position yet, so the interval is PollMaxMs.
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
	// PollBudgetDefault is the default limit on polls per second, summed over the visitors of all queues.
	PollBudgetDefault = 5000
	// PollIntervalMax caps the poll interval regardless of the budget, so that visitors notice the end of a sale in time.
	PollIntervalMax = 5 * time.Minute
	// pollIntervalMin is the minimum poll interval, low enough for visitors to see an outage within two seconds.
	pollIntervalMin = 500 * time.Millisecond
	// pollStepMin is the lower bound for Document.PollStep. It makes visitors near the front poll often even before the
	// admission rate has been measured.
	pollStepMin = 200
	// ExtraPollsPerSecondMax is how many polls per second pollStepMin can add to the budget of one queue.
	ExtraPollsPerSecondMax = 1500
)

// SetPollIntervals sets the poll intervals so that all waiting visitors together send at most budget polls per second. It
// exceeds the budget only to keep intervals within PollLongest, or to keep visitors from missing their turn.
//
// The turn argument is how long a visitor has to enter the shop once their turn has come. untilDraw is 0 if the time of
// the draw is unknown or past.
func (d *StatusDocument) SetPollIntervals(budget int, turn, untilDraw time.Duration) {
	// Half of the budget goes to visitors far from the front, who all poll at the longest interval.
	half := float64(budget) / 2
	longest := min(float64(d.Joined-min(d.Joined, d.CalledUpTo))/half, PollIntervalMax.Seconds())
	// Before the draw, any visitor could end up first, so everyone must poll again soon after it.
	if d.Seed == "" {
		longest = min(longest, (untilDraw + turn/4).Seconds())
	}
	longest = max(longest, pollIntervalMin.Seconds())
	// The other half of the budget goes to visitors near the front, who poll every (people ahead / step) seconds.
	// Together they send step·(1 + ln(longest/shortest)) polls per second. Solving that for step gives the first
	// argument of max. The second argument makes a visitor poll again before half of the people ahead have been
	// admitted.
	step := max(half/(1+math.Log(longest/pollIntervalMin.Seconds())), 2*d.TurnsPerSecondMax, pollStepMin)
	d.PollMinMs, d.PollMaxMs, d.PollStep = pollIntervalMin.Milliseconds(), int64(longest*1000), int64(step)
}

// Position returns the position that the draw gave to an entry. It returns false before the draw.
func (d *StatusDocument) Position(number holdfast.QueueNumber, key holdfast.QueueKey) (holdfast.QueuePosition, bool) {
	seed, err := hex.DecodeString(d.Seed)
	if err != nil || len(seed) != len(draw.Hash{}) {
		return 0, false
	}
	return draw.Position(draw.Hash(seed), d.DrawnEntries, number, key), true
}

// Outlook is one visitor's view of the queue, computed from a Document.
type Outlook struct {
	TurnHasCome      bool
	Ahead            int64         // number of people ahead; -1 before the draw
	WaitMin, WaitMax time.Duration // both 0 means unknown
	Availability     Availability
	NextPoll         time.Duration // callers add jitter with Jitter
}

// Outlook estimates the wait, the chance of tickets and the next poll time for a visitor at the given position. Before
// the draw, the position is ignored.
func (d *StatusDocument) Outlook(position holdfast.QueuePosition) Outlook {
	// Positions are unknown before the draw, so assume that half of the visitors will be ahead.
	if d.Seed == "" {
		return Outlook{Ahead: -1, NextPoll: time.Duration(d.PollMaxMs) * time.Millisecond,
			Availability: EstimateAvailability(d.FreeSeats, d.HeldSeats, uint64(d.Joined/2))}
	}
	o := Outlook{TurnHasCome: uint32(position) < d.CalledUpTo, Ahead: max(int64(position)-int64(d.CalledUpTo), 0)}
	o.Availability = EstimateAvailability(d.FreeSeats, d.HeldSeats, uint64(o.Ahead))
	o.NextPoll = time.Duration(min(max(o.Ahead*1000/max(d.PollStep, 1), d.PollMinMs), d.PollMaxMs)) * time.Millisecond
	if d.TurnsPerSecondMin > 0 && !o.TurnHasCome {
		wait := func(rate float64) time.Duration {
			return time.Duration(min(float64(o.Ahead+1)/rate, waitMax.Seconds()) * float64(time.Second))
		}
		o.WaitMin, o.WaitMax = wait(d.TurnsPerSecondMax), wait(d.TurnsPerSecondMin)
	}
	return o
}

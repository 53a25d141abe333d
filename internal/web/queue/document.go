package queue

import (
	"encoding/hex"
	"math"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// StatusDocument is the public state of a queue, as the JSON document that waiting browsers poll. It is the same for
// all visitors, so a CDN can serve it. Each browser computes its own position, wait and next poll time from it (see
// Outlook), and contacts a frontend only when its turn has come. internal/web/page/static/outlook.js has the same formulas
// in JavaScript.
type StatusDocument struct {
	// As in a queue entry that is not called: before_draw, waiting, sale_over or sold_out.
	Screen     string `json:"page"`
	SaleState  string `json:"sale" jsonschema_extras:"enumOf=SaleState"`
	Paused     bool   `json:"paused"`            // the organizer has paused the queue
	Leaderless bool   `json:"leaderless"`        // the event's shard has no leader, so the sale is interrupted
	Message    string `json:"message,omitempty"` // the organizer's announcement to waiting visitors

	// docs/concepts/draw.md explains the next fields, and how anyone can verify the draw.

	// Hash of the draw's secret, published before the draw; differs between the queues of a sale's phases.
	Commitment   string `json:"commitment,omitempty"`
	JoinLogHash  string `json:"join_log_hash,omitempty"` // hash of all joins that take part in the draw
	Seed         string `json:"seed,omitempty"`          // determines all positions; in hex; empty before the draw
	DrawnEntries uint32 `json:"drawn_entries"`           // number of entries in the draw
	// Those of them that come last, because their networks have more entries than weight.
	DeferredEntries uint32 `json:"deferred_entries,omitempty"`
	// The first two hex digits of each such network. A visitor whose network begins with them asks for their position.
	Crowded string `json:"crowded,omitempty"`

	Joined     uint32 `json:"joined"`       // number of entries, including those that joined after the draw
	CalledUpTo uint32 `json:"called_up_to"` // all positions below this one have been given their turn

	// How many visitors are admitted per second, as an estimated range. Both values are 0 if the rate is unknown.
	TurnsPerSecondMin float64    `json:"calls_min_per_s"`
	TurnsPerSecondMax float64    `json:"calls_max_per_s"`
	WaitReason        WaitReason `json:"wait_reason,omitempty"`

	AvailableSeats int `json:"available"`
	HeldSeats      int `json:"reserved"` // seats that are held or being paid for
	// The organizer does not show exact stock: available and reserved are rounded to one significant digit.
	StockHidden bool        `json:"stock_hidden,omitempty"`
	Tiers       []TierStock `json:"tiers"`

	// A visitor polls every (people ahead / PollStep) seconds, but within the limits PollMinMs and PollMaxMs. For
	// example, with a PollStep of 200 and 1,000 people ahead, they poll every 5 seconds. Before the draw, everyone
	// polls every PollMaxMs.
	PollMinMs int64 `json:"poll_min_ms"`
	PollMaxMs int64 `json:"poll_max_ms"`
	PollStep  int64 `json:"poll_step"`
}

// TierStock describes one price tier: the price of a seat, including fees and tax, and the number of available seats.
type TierStock struct {
	PriceMinor int64 `json:"price_minor"`       // in the currency's minor unit, such as cents
	Available  int   `json:"available"`         // about how many seats are available
	OrMore     bool  `json:"or_more,omitempty"` // the stock is hidden, and there may be more than available
}

const (
	// PollBudgetDefault is the default poll budget: how many polls per second all waiting visitors may send in total.
	// The queues of all events share it.
	PollBudgetDefault = 5000
	// PollIntervalMax caps the time between a visitor's polls even under high load, so that visitors notice the end of
	// a sale in time.
	PollIntervalMax = 5 * time.Minute
	// pollIntervalMin is how often visitors at the front of the queue poll for its status. It is short enough for them
	// to notice an outage within two seconds.
	pollIntervalMin = 500 * time.Millisecond
	// pollStepMin is the lower limit for PollStep; a visitor polls every (people ahead / PollStep) seconds. The limit
	// makes visitors near the front poll often, even if few polls are allowed and the queue's speed is unknown.
	pollStepMin = 200
	// ExtraPollsPerSecondMax is for capacity planning. Visitors near the front of a queue always poll often (see
	// pollStepMin), so a queue may exceed its configured polls per second by up to this number.
	ExtraPollsPerSecondMax = 1500
)

// SetPollIntervals sets PollMinMs, PollMaxMs and PollStep, so that the polls per second of all visitors in this queue
// stay within the budget. It exceeds the budget only if an interval would otherwise be longer than PollIntervalMax, or
// so long that a visitor could miss their turn.
//
// turnLength is how long a visitor has to enter the shop once their turn has come. untilDraw is the time left until the
// draw, or 0 if that is unknown or the draw is over.
func (d *StatusDocument) SetPollIntervals(budget int, turnLength, untilDraw time.Duration) {
	// Half of the allowed polls go to the visitors far from the front. They all poll at the same interval, computed
	// here in seconds.
	halfBudget := float64(budget) / 2
	waiting := d.Joined - min(d.Joined, d.CalledUpTo)
	longest := min(float64(waiting)/halfBudget, PollIntervalMax.Seconds())
	// The draw could put any visitor first, so before the draw everyone's next poll must come soon after the draw time.
	// Jitter can add a fifth. Admission waits only so long for these polls: see openingShare in package admission.
	if d.Seed == "" {
		longest = min(longest, (untilDraw*5/6 + turnLength/4).Seconds())
	}
	longest = max(longest, pollIntervalMin.Seconds())
	// The other half of the budget goes to the visitors near the front, who poll every (people ahead / step) seconds.
	// Together they send step * (1 + ln(longest/pollIntervalMin)) polls per second. Set this equal to halfBudget, and
	// solve for step.
	step := halfBudget / (1 + math.Log(longest/pollIntervalMin.Seconds()))
	// A visitor must poll again before half of the people ahead of them have had their turn, even if that exceeds the
	// allowed polls per second.
	step = max(step, 2*d.TurnsPerSecondMax, pollStepMin)
	d.PollMinMs = pollIntervalMin.Milliseconds()
	d.PollMaxMs = int64(longest * 1000)
	d.PollStep = int64(step)
}

// Position returns the position that the draw gave to a queue entry. Its second result is false before the draw, and if only a
// frontend knows the position.
func (d *StatusDocument) Position(
	number holdfast.QueueNumber, key holdfast.QueueKey, network holdfast.Trait,
) (holdfast.QueuePosition, bool) {
	seed, err := hex.DecodeString(d.Seed)
	if err != nil || len(seed) != len(draw.Hash{}) || holdfast.MayBeCrowded(d.Crowded, network) {
		return 0, false
	}
	return draw.Position(draw.Hash(seed), d.DrawnEntries, d.DeferredEntries, number, key), true
}

// Outlook is what one visitor can expect: how long they will wait, and whether seats will be left for them.
type Outlook struct {
	TurnHasCome      bool
	Ahead            int64         // number of people ahead; -1 before the draw
	WaitMin, WaitMax time.Duration // the estimated wait, as a range; both 0 if unknown
	Availability     Availability
	NextPoll         time.Duration // time until the next poll; callers vary it with Jitter
}

// Outlook returns what the visitor at the given queue position can expect, such as the waiting time. Before the draw,
// the position is ignored.
func (d *StatusDocument) Outlook(position holdfast.QueuePosition) Outlook {
	// Positions are unknown before the draw, so assume that half of the visitors will be ahead.
	if d.Seed == "" {
		return Outlook{Ahead: -1, NextPoll: time.Duration(d.PollMaxMs) * time.Millisecond,
			Availability: EstimateAvailability(d.AvailableSeats, d.HeldSeats, uint64(d.Joined/2))}
	}
	o := Outlook{TurnHasCome: uint32(position) < d.CalledUpTo, Ahead: max(int64(position)-int64(d.CalledUpTo), 0)}
	o.Availability = EstimateAvailability(d.AvailableSeats, d.HeldSeats, uint64(o.Ahead))
	o.NextPoll = time.Duration(min(max(o.Ahead*1000/max(d.PollStep, 1), d.PollMinMs), d.PollMaxMs)) * time.Millisecond
	if d.TurnsPerSecondMin > 0 && !o.TurnHasCome {
		wait := func(rate float64) time.Duration {
			return time.Duration(min(float64(o.Ahead+1)/rate, waitMax.Seconds()) * float64(time.Second))
		}
		o.WaitMin = wait(d.TurnsPerSecondMax)
		o.WaitMax = wait(d.TurnsPerSecondMin)
	}
	return o
}

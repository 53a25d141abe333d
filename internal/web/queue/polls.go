package queue

import (
	"math"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file decides when a waiting visitor polls again: when something can have changed for them. The intervals only
// save work. Promises keeps the leader from calling a visitor whose next poll is too far away.

const (
	// PollBudgetDefault is the default poll budget: how many polls per second all waiting visitors may send in total.
	// The queues of all events share it.
	PollBudgetDefault = 5000
	// PollIntervalMax caps the time between a visitor's polls, jitter included, so that an open page shows a pause or a
	// sell-out within five minutes.
	PollIntervalMax = 290 * time.Second
	// ExtraPollsPerSecondMax is for capacity planning. Visitors near the front of a queue always poll often (see
	// pollStepMin), so a queue may exceed its configured polls per second by up to this number.
	ExtraPollsPerSecondMax = 400

	// idlePollsPerSecond is what a crowd sends while it can expect no news, until its interval reaches PollIntervalMax.
	idlePollsPerSecond = 30
	// pollStepMin is the lower limit for PollStep. It lets a queue start moving, even if few polls are allowed and its
	// speed is unknown.
	pollStepMin = 50
	pollJitter  = 0.15 // the share by which an interval after the draw varies, up or down
	// crowdGrowthMax limits the crowd that is expected at the draw, as a multiple of the present one.
	crowdGrowthMax = 4

	// Times, in seconds.
	movingSeconds     = 1.  // the interval at the front of a queue that moves
	stoppedSeconds    = 3.  // the same while it is stopped, and the longest interval of a small crowd
	drawDelaySeconds  = 2.  // from the time of a draw until documents usually show it
	drawSpreadSeconds = 2.  // the shortest time over which the polls after a scheduled draw are spread
	drawLateSeconds   = 30. // a draw that is later than this, as when its beacon fails, has no known time
)

// PollPlan is what the poll intervals depend on, apart from the document itself.
type PollPlan struct {
	Now            time.Time
	Budget         int           // polls per second that the queue's visitors may send in total; at least 1
	TurnLength     time.Duration // the call window
	DrawAt, SaleAt time.Time     // as scheduled; zero if the organizer starts the draw or the sale
	JoinsPerSecond float64       // how fast the crowd has grown lately
}

// SetPollIntervals sets PollMinMs, PollMaxMs, PollSpreadMs and PollStep from the plan and the document's other fields.
func (d *StatusDocument) SetPollIntervals(plan PollPlan) {
	waiting := float64(d.Joined - min(d.Joined, d.CalledUpTo))
	if d.Seed == "" {
		from, to := plan.beforeDraw(waiting)
		d.PollMinMs = int64(from * 1000)
		d.PollMaxMs = int64(to * 1000)
		d.PollSpreadMs = d.PollMaxMs - d.PollMinMs
		d.PollStep = pollStepMin
		return
	}
	shortest := movingSeconds
	longest := plan.idleSeconds(waiting, stoppedSeconds)
	if d.Paused || d.SaleState != holdfast.SaleOpen.String() {
		shortest = stoppedSeconds / (1 + pollJitter)
	}
	if d.Screen == ScreenSoldOut { // seats come back one at a time, and the grace is longer than this
		shortest = max(shortest, min(plan.TurnLength.Seconds()/4, longest)/(1+pollJitter))
	}
	if d.SaleState == holdfast.SaleDraft.String() && plan.SaleAt.After(plan.Now) {
		longest = plan.idleSeconds(waiting, plan.TurnLength.Seconds()/4)
		// Even with the most jitter, the first visitors poll again by the time that the sale opens.
		shortest = max(shortest, min(plan.SaleAt.Sub(plan.Now).Seconds(), longest)/(1+pollJitter))
	}
	longest /= 1 + pollJitter
	// Half of the budget goes to the visitors near the front, who poll every (people ahead / step) seconds. Together
	// they send step * (1 + ln(longest/shortest)) polls per second while the queue moves.
	step := float64(plan.Budget) / 2 / (1 + math.Log(longest/movingSeconds))
	// A visitor should poll again before half of the people ahead of them have had their turn, even if that exceeds the
	// budget. Otherwise the leader would have to wait for them.
	step = max(step, 2*d.TurnsPerSecondMax, pollStepMin)
	d.PollMinMs = int64(shortest * 1000)
	d.PollMaxMs = int64(longest * 1000)
	d.PollSpreadMs = 0
	d.PollStep = int64(step)
}

// idleSeconds returns the longest interval for a crowd. It grows with the crowd, from atLeast to PollIntervalMax.
func (p *PollPlan) idleSeconds(waiting, atLeast float64) float64 {
	perSecond := min(idlePollsPerSecond, float64(p.Budget)/2)
	return min(max(waiting/perSecond, atLeast, stoppedSeconds), PollIntervalMax.Seconds())
}

// beforeDraw returns the range of the time until the next poll, in seconds. The draw can put any visitor first, so all
// must poll soon after it, but not faster than the budget allows.
func (p *PollPlan) beforeDraw(waiting float64) (from, to float64) {
	quarterTurn := p.TurnLength.Seconds() / 4
	untilDraw := p.DrawAt.Sub(p.Now).Seconds()
	if p.DrawAt.IsZero() || untilDraw < -drawLateSeconds {
		to = max(waiting/float64(p.Budget), quarterTurn, stoppedSeconds)
		to = min(to, p.idleSeconds(waiting, stoppedSeconds))
		return to - max(to/5, 1), to
	}
	untilDraw = max(untilDraw, 0)
	// If the spread followed the present crowd, the early visitors would all poll in the first seconds after the draw.
	expected := min(waiting+p.JoinsPerSecond*untilDraw, crowdGrowthMax*waiting)
	spread := max(expected/float64(p.Budget), drawSpreadSeconds)
	untilKnown := untilDraw + drawDelaySeconds
	longest := p.idleSeconds(waiting, quarterTurn)
	return min(untilKnown, 0.9*longest), min(untilKnown+spread, longest)
}

// NextPoll returns how long the visitor at a position waits before the next poll. random, from 0 to 1, selects the jitter,
// so callers add none. Before the draw, the position is ignored.
func (d *StatusDocument) NextPoll(position holdfast.QueuePosition, random float64) time.Duration {
	ms := float64(d.PollMaxMs) - random*float64(d.PollSpreadMs)
	if d.Seed != "" {
		ahead := max(float64(position)-float64(d.CalledUpTo), 0)
		ms = min(max(ahead*1000/float64(max(d.PollStep, 1)), float64(d.PollMinMs)), float64(d.PollMaxMs))
		ms *= 1 + pollJitter*(1-2*random)
	}
	return time.Duration(math.Round(ms)) * time.Millisecond
}

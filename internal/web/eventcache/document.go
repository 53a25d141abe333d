package eventcache

import (
	"encoding/hex"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// QueueDocument builds the JSON document that the event's waiting visitors poll. pollBudget is how many polls per
// second they may send in total. The event remembers how long the document lets them sleep.
func (e *Event) QueueDocument(v *View, now time.Time, pollBudget int) queue.StatusDocument {
	d := queue.StatusDocument{
		Screen:         queue.ScreenBeforeDraw,
		SaleState:      v.Sale.String(),
		Leaderless:     v.Leaderless,
		AvailableSeats: v.estimate(v.AvailableTickets()),
		HeldSeats:      v.estimate(v.Stock.Held + v.Stock.Paying),
		StockHidden:    v.Event.Spec.HideStock,
		Tiers:          make([]queue.TierStock, len(v.Tiers)),
	}
	for i := range v.Tiers {
		available, isExact := v.Disclose(v.Available.Tiers[i].Tickets)
		d.Tiers[i] = queue.TierStock{
			PriceMinor: v.Event.FullPrice(holdfast.TierIndex(i), 0).AmountMinor,
			Available:  available,
			OrMore:     !isExact,
		}
	}
	if q := v.Queue; q != nil {
		d.Paused = q.Paused
		d.Joined = q.Joined
		d.CalledUpTo = uint32(q.CalledUpTo)
		d.DrawnEntries = q.DrawnEntries
		d.Commitment = hex.EncodeToString(q.Commitment[:])
		d.JoinLogHash = hex.EncodeToString(q.Chain[:])
		d.Message = q.Message
		if !q.DrawnAt.IsZero() {
			d.Screen = queue.ScreenWaiting
			d.Seed = hex.EncodeToString(q.Seed[:])
			d.DeferredEntries = q.DeferredEntries
			d.Crowded = q.Crowded
			d.TurnsPerSecondMin, d.TurnsPerSecondMax, d.WaitReason = e.WaitEstimator.Rates(now)
		}
	}
	if v.SaleEnded() {
		d.Screen = queue.ScreenSaleOver
	} else if v.SoldOut() {
		d.Screen = queue.ScreenSoldOut
	}
	if v.Queue == nil {
		d.SetPollIntervals(v.pollPlan(now, pollBudget))
		return d
	}
	promises := &e.Room().promises
	if d.Seed != "" && !promises.Knows(d.Commitment) {
		// This frontend may have been restarted. Pages can still be asleep on what it told them just before the draw.
		before := d
		before.Seed = ""
		before.CalledUpTo = 0
		before.Joined = d.DrawnEntries
		drawnAt := now.Add(-max(now.Sub(v.Queue.DrawnAt), 0))
		before.SetPollIntervals(v.pollPlan(drawnAt, pollBudget))
		promises.Record(drawnAt, &before)
	}
	plan := v.pollPlan(now, pollBudget)
	plan.JoinsPerSecond = promises.JoinsPerSecond(now)
	d.SetPollIntervals(plan)
	promises.Record(now, &d)
	return d
}

func (v *View) pollPlan(now time.Time, budget int) queue.PollPlan {
	rules := &v.Event.Spec.Queue
	plan := queue.PollPlan{Now: now, Budget: budget, TurnLength: v.turnLength()}
	if rules.DrawMs != 0 {
		plan.DrawAt = time.UnixMilli(rules.DrawMs)
	}
	if rules.SaleMs != 0 {
		plan.SaleAt = time.UnixMilli(rules.SaleMs)
	}
	return plan
}

func (v *View) turnLength() time.Duration {
	return time.Duration(v.Event.Spec.Queue.WithDefaults().CallMs) * time.Millisecond
}

// firstAsleep returns the value of query.LatencyReport.FirstAsleep for the event's waiting room.
func (e *Event) firstAsleep(v *View, now time.Time) uint32 {
	if v.Queue == nil || v.SaleEnded() {
		return 0
	}
	position, ok := e.promises.FirstAsleep(now.Add(queue.Grace(v.turnLength())))
	if !ok {
		return 0
	}
	return uint32(position) + 1
}

// estimate rounds a number of tickets to one significant digit if the event hides its stock. That is enough to tell waiting
// visitors their chances.
func (v *View) estimate(tickets int) int {
	unit := 1
	for v.Event.Spec.HideStock && tickets >= 10*unit {
		unit *= 10
	}
	return (tickets + unit/2) / unit * unit
}

// waitingVisitors returns how many visitors are still waiting for their turn.
func (v *View) waitingVisitors() int64 {
	if v.Queue == nil || v.SaleEnded() {
		return 0
	}
	return max(int64(v.Queue.Joined)-int64(v.Queue.CalledUpTo), 0)
}

// PollShare returns how many status polls per second one event's waiting room may receive. The total budget is divided
// among all waiting rooms, in proportion to their numbers of waiting visitors. The result is at least 1.
func (c *Cache) PollShare(v *View, budget int) int {
	own := max(v.waitingVisitors(), 1)
	return max(int(int64(budget)*own/max(c.waitingVisitors.Load(), own)), 1)
}

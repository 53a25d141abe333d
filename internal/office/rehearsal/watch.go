package rehearsal

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file watches a sale from its opening, and closes its waiting room.

// soldOutPercent of the seats count as all. The last ones sell only after abandoned holds have expired.
const soldOutPercent = 95

const (
	pointInterval = time.Second
	diskInterval  = 2 * time.Second
)

// watch is what a coordinator has seen of the sale.
type watch struct {
	openedAt, closedAt time.Time
	seats              int
	points             []organizer.SalePoint // until the waiting room closes
	// mostlySoldAfter and ordersThen are 0 until soldOutPercent are sold.
	mostlySoldAfter time.Duration
	ordersThen      int
	timeWasUp       bool
	firstCallAfter  time.Duration // 0 until the first visitor is called

	pointAt, disksReadAt time.Time
	writes               map[string][]time.Duration // to the log, by the name of the node
}

// MostlySold returns how long the sale needed for 95 % of the seats, and its orders by then; both are 0 before. Call it only
// from a hook of Config, or after Run.
func (d *Coordinator) MostlySold() (after time.Duration, orders int) {
	return d.watch.mostlySoldAfter, d.watch.ordersThen
}

// FirstCall returns how long after the opening the first visitor was called, or 0. Call it like MostlySold.
func (d *Coordinator) FirstCall() time.Duration { return d.watch.firstCallAfter }

// observe reads the state of the sale. A read that fails is left out, because a node may be down.
func (d *Coordinator) observe(ctx context.Context) error {
	w := &d.watch
	if !w.closedAt.IsZero() && time.Since(w.closedAt) > CacheTime {
		d.setPhase(Closed)
	}
	q, err := d.cfg.Client.Queue(ctx, d.room().EventRef, client.AllowStale())
	if err != nil {
		return nil
	}
	elapsed := time.Since(w.openedAt)
	if w.firstCallAfter == 0 && q.CalledUpTo > 0 {
		w.firstCallAfter = elapsed
	}
	w.seats = q.Units.Available + q.Units.Held + q.Units.Paying + q.Units.Sold
	point := organizer.SalePoint{
		AtMs:      elapsed.Milliseconds(),
		Sold:      q.Units.Sold,
		Waiting:   max(int(q.Tail)-int(q.CalledUpTo), 0),
		Shopping:  int(q.Sessions),
		HoldP90Ms: int(q.HoldP90Ms),
		LimitedBy: q.LimitedBy.String(),
	}
	d.mu.Lock()
	d.progress.Seats = w.seats
	d.progress.SalePoint = point
	d.mu.Unlock()
	if !w.closedAt.IsZero() {
		return nil
	}

	reachesGoal := w.mostlySoldAfter == 0 && w.seats > 0 && point.Sold*100 >= w.seats*soldOutPercent
	if reachesGoal || time.Since(w.pointAt) >= pointInterval {
		w.pointAt = time.Now()
		w.points = append(w.points, point)
	}
	if reachesGoal {
		w.mostlySoldAfter = elapsed
		w.ordersThen = int(q.Counts[holdfast.QueueEntryFinished])
		if err := callHook(ctx, d.cfg.WhenMostlySold); err != nil {
			return err
		}
	}
	if time.Since(w.disksReadAt) >= diskInterval {
		d.readDisks(ctx)
	}
	d.closeIfOver(ctx, elapsed)
	return nil
}

// closeIfOver closes the waiting room as the plan says. If that fails, the next poll tries again.
func (d *Coordinator) closeIfOver(ctx context.Context, elapsed time.Duration) {
	w := &d.watch
	plan := &d.cfg.Plan
	w.timeWasUp = plan.SaleTime > 0 && elapsed >= plan.SaleTime
	if plan.SellAll || w.mostlySoldAfter == 0 && !w.timeWasUp || !d.allReached(AllArrived) {
		return
	}
	if d.cfg.KeepOpen != nil && d.cfg.KeepOpen() {
		return
	}
	if conn.Of(d.cfg.Client).Send(ctx, d.room().EventRef, &command.SetQueue{Change: holdfast.QueueClose}) == nil {
		w.closedAt = time.Now()
	}
}

// readDisks asks each node how long its last write to a log took.
func (d *Coordinator) readDisks(ctx context.Context) {
	w := &d.watch
	w.disksReadAt = time.Now()
	if w.writes == nil {
		w.writes = map[string][]time.Duration{}
	}
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	members, _ := conn.Of(d.cfg.Client).Members(ctx) // none if it fails
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, m := range members {
		asking.Go(func() {
			status, err := admin.Of(d.cfg.Client).Status(ctx, m.GetClientAddress())
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			took := time.Duration(status.GetLastAppendUs()) * time.Microsecond
			w.writes[m.GetName()] = append(w.writes[m.GetName()], took)
		})
	}
	asking.Wait()
}

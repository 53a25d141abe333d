package demo

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/localcluster"
)

// This file runs the sale, from the first buyer to the audit.

// runSale starts the simulated buyers, opens the sale and kills the leader. It then waits for all holds and payments to
// finish, and audits the result.
func (d *demonstration) runSale(ctx context.Context) error {
	d.crowd = crowd.New(d.crowdConfig())
	d.screen.watch(ctx, d)
	d.screen.log("%d buyers arrive; %d %% of them join the queue before the draw", d.buyers, earlyPercent)
	if err := d.sendBuyers(ctx, d.openSale, d.killLeader); err != nil {
		return err
	}
	d.screen.log("all buyers have left; waiting until abandoned holds expire and all payments are settled")
	if err := d.awaitSettlement(ctx); err != nil {
		return err
	}
	d.screen.log(
		"audit: comparing the cluster's records with what buyers were told and what the payment provider charged")
	return d.audit(ctx)
}

// crowdConfig returns the settings for the demo's simulated buyers, who pay almost immediately.
func (d *demonstration) crowdConfig() crowd.Config {
	var dates []string
	for _, date := range d.dates() {
		if len(d.otherDates) > 0 {
			dates = append(dates, date.Name)
		}
	}
	return crowd.Config{
		Dates:          dates,
		Frontends:      d.shop.Addresses,
		Provider:       d.shop.SandboxURL,
		Event:          d.event,
		Seed:           d.seed,
		CDN:            true,
		EagerPolling:   true,
		PayMax:         300 * time.Millisecond,
		AbandonPercent: 4,
	}
}

// earlyPercent is the percentage of buyers who join the queue before the draw.
const earlyPercent = 40

func (f demoFlags) earlyBuyers() int { return f.buyers * earlyPercent / 100 }

// sendBuyers lets the early buyers join the queue, and runs the `open` callback. It then runs the `faults` callback
// while the remaining buyers arrive, and returns when all buyers have left.
func (d *demonstration) sendBuyers(ctx context.Context, open, faults func(context.Context) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	try := func(step func(context.Context) error) {
		if err := step(ctx); err != nil {
			stop(err)
		}
	}
	var watching sync.WaitGroup
	defer func() {
		stop(nil)
		watching.Wait()
	}()
	watching.Go(func() {
		if err := d.shop.WatchFrontends(ctx, localcluster.StartTimeout); err != nil {
			d.keepDir = true
			stop(fmt.Errorf("%w\nthe logs are in %s", err, d.dir))
		}
	})
	d.crowd.Arrive(ctx, d.earlyBuyers(), d.prequeue)
	try(open)
	var faultsDone sync.WaitGroup
	faultsDone.Go(func() { try(faults) })
	d.crowd.Arrive(ctx, d.buyers-d.earlyBuyers(), d.arrivalWindow)
	d.crowd.Wait(ctx)
	faultsDone.Wait()
	d.report.SaleMs = time.Since(d.saleOpenedAt).Milliseconds()
	return context.Cause(ctx)
}

// openSale makes the draw, which puts the queue in random order, and then opens the sale.
func (d *demonstration) openSale(ctx context.Context) error {
	if err := d.drawAndOpen(ctx); err != nil {
		return err
	}
	d.saleOpenedAt = time.Now()
	d.screen.log("the draw has set the order of the queue; the sale is open")
	return nil
}

// killLeader kills the leader of the event's shard in the middle of the sale and restarts it after restartDelay.
func (d *demonstration) killLeader(ctx context.Context) error {
	if d.noKill || !timing.Sleep(ctx, d.arrivalWindow*2/5) {
		return nil
	}
	leader, err := d.cluster.Leader(ctx, d.client, d.event.Shard)
	for tries := 0; err != nil && tries < 100 && timing.Sleep(ctx, 100*time.Millisecond); tries++ {
		// Try again: on a busy machine, the shard may be in the middle of an election.
		leader, err = d.cluster.Leader(ctx, d.client, d.event.Shard)
	}
	if err != nil {
		return err
	}
	at := time.Now()
	if err := leader.Kill(); err != nil {
		return err
	}
	d.screen.log("killed the leader %s with SIGKILL", leader.Name)
	d.report.Faults = append(d.report.Faults, faultReport{
		Kind:   "kill_leader",
		Member: leader.Name,
		AtMs:   at.Sub(d.saleOpenedAt).Milliseconds(),
		at:     at,
	})
	if !timing.Sleep(ctx, restartDelay) {
		return nil
	}
	d.report.Faults[0].RestartedMs = time.Since(d.saleOpenedAt).Milliseconds()
	record := d.crowd.Record()
	if gap := record.WriteGap(at); gap > 0 {
		d.screen.log("the failover had interrupted sales for %v; restarting %s",
			gap.Round(time.Millisecond), leader.Name)
	} else {
		d.screen.log("no claim was acknowledged since; restarting %s", leader.Name)
	}
	return leader.Start()
}

// awaitSettlement waits until no seat is held and no payment work is pending. Abandoned holds expire by themselves.
func (d *demonstration) awaitSettlement(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(
		d.spec.HoldRules.PayWindowMs)*time.Millisecond+holdfast.PaymentGracePeriod+localcluster.StartTimeout)
	defer cancel()
	for {
		e, err := d.readSale(ctx)
		if err != nil {
			return err
		}
		pending, err := d.pendingPayments(ctx)
		if err != nil {
			return err
		}
		if e.Total.Held+e.Total.Paying == 0 && pending == 0 {
			return nil
		}
		if !timing.Sleep(ctx, 100*time.Millisecond) {
			return fmt.Errorf("%d seats are still held, %d in payment, and %d payment effects pending: %w",
				e.Total.Held, e.Total.Paying, pending, ctx.Err())
		}
	}
}

// pendingPayments counts the pending effects, except for emails and webhooks, which do not affect the audit.
func (d *demonstration) pendingPayments(ctx context.Context) (pending int, err error) {
	for effect, err := range conn.Of(d.client).Effects(ctx, d.event.Shard) {
		if err != nil {
			return 0, err
		}
		// A company's past has refunds that wait for staff.
		isOfSale := slices.ContainsFunc(d.dates(), func(date view.Event) bool { return date.ID == effect.Event.ID })
		if isOfSale && effect.Kind != holdfast.EffectReceipt && effect.Kind != holdfast.EffectNotify {
			pending++
		}
	}
	return pending, nil
}

func (d *demonstration) audit(ctx context.Context) error {
	if err := d.cluster.Ready(ctx, d.client); err != nil {
		return err
	}
	status := clusterstatus.New(clusterstatus.Survey(ctx, d.client, d.cluster.Endpoints()))
	record := d.crowd.Record()
	found, err := d.collectEvidence(ctx, &record)
	if err == nil && d.endsAtDoor { // before the replicas are compared, so that their hashes cover the scans
		err = d.admitGuests(ctx, found.orders)
	}
	if err != nil {
		return err
	}
	hashes, err := clusterstatus.CompareStates(ctx, d.client, status, localcluster.StartTimeout)
	if err != nil {
		return err
	}
	o := &d.report
	o.auditReport = auditSale(found)
	o.Event = d.event.ID.String()
	o.Nodes = d.nodes
	o.Seed = d.seed
	o.Buyers = d.buyers
	o.BuyersAnswered, o.BuyersUnanswered = record.Answered()
	o.VisitOutcomes = record.Outcomes()
	o.Refused = record.Refused
	o.Retried = record.Retried
	o.JoinsRefused = record.JoinsRefused()
	o.Claims = int64(record.Writes())
	o.ClaimsPerS = float64(o.Claims) / (float64(o.SaleMs) / 1000)
	o.HoldP50Ms, o.HoldP99Ms = d.outsideFaults(record.Holds).Percentiles()
	_, o.HoldP99AllMs = record.Holds.Percentiles()
	o.StateHashEqual = hashes.Equal
	if o.Faults == nil {
		o.Faults = []faultReport{}
	}
	for i := range o.Faults {
		o.Faults[i].WriteGapMs = record.WriteGap(o.Faults[i].at).Milliseconds()
	}
	o.checkRun()
	o.DurationMs = time.Since(d.started).Milliseconds()
	return nil
}

// checkRun adds the checks of what buyers and replicas experienced, and gives the verdict.
func (o *demoReport) checkRun() {
	o.check("every buyer got an answer", o.BuyersUnanswered == 0 && o.BuyersAnswered == o.Buyers,
		"%d of %d buyers were answered", o.BuyersAnswered, o.Buyers)
	o.check("all replicas have the same state", o.StateHashEqual, "state hashes of %d nodes compared", o.Nodes)
	for _, f := range o.Faults {
		o.check(WriteGapCheckName, f.WriteGapMs > 0 && f.WriteGapMs <= writeGapMax.Milliseconds(),
			"%d ms without an acknowledged claim after %s was killed; the limit is %d ms",
			f.WriteGapMs, f.Member, writeGapMax.Milliseconds())
	}
	if o.Door != nil {
		o.checkDoor(o.Door)
	}
	o.OK = o.failedChecks() == ""
}

// outsideFaults filters the latencies in l. It drops the requests that may have been delayed because the demo killed
// the leader.
func (d *demonstration) outsideFaults(l crowd.Latencies) crowd.Latencies {
	for _, f := range d.report.Faults {
		l = l.Outside(f.at, writeGapMax)
	}
	return l
}

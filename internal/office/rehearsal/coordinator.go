package rehearsal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Config describes a sale for a Coordinator.
type Config struct {
	Client *client.Client
	// Dates are the events to sell. The first has the waiting room, which must be open, and all have its seating plan.
	// If it has a time for the draw, the dates must have one for the sale, and the coordinator waits for the shard.
	Dates   []view.Event
	Plan    Plan
	Blocked int // seats that were taken off sale
	// Reconcile compares an event's payments with the provider's records.
	Reconcile func(context.Context, holdfast.EventRef) (paymentworker.Report, error)
	// Original is the waiting room of the real event, if the dates are copies. The report gives advice about it.
	Original *Original

	// Run calls these at the steps that they name. Each may be nil, and an error ends the run.
	BeforeOpening, AfterOpening, WhenMostlySold, AfterCrowd, BeforeAudit func(context.Context) error
	// KeepOpen, if not nil, delays the closing of the waiting room for as long as it returns true.
	KeepOpen func() bool
}

// A Coordinator opens a sale when its crowd is ready, watches it, and audits it. It is safe for concurrent use.
type Coordinator struct {
	cfg Config

	mu         sync.Mutex
	progress   Progress
	generators []*generator
	told       Told
	keptBytes  int64 // of told
	results    organizer.CrowdResults

	changed chan struct{} // wakes Run when a load generator has reached a stage; capacity 1
	watch   watch         // only Run uses it
}

// generator is what a coordinator knows of one load generator.
type generator struct {
	name    string
	stage   Stage
	heardAt time.Time
	parts   int // of its results that have arrived
}

// NewCoordinator returns a coordinator, which does nothing before Run.
func NewCoordinator(cfg Config) *Coordinator {
	return &Coordinator{cfg: cfg, progress: Progress{Phase: Gathering}, changed: make(chan struct{}, 1)}
}

func (d *Coordinator) room() *view.Event { return &d.cfg.Dates[0] }

// Seats returns the number of seats on all dates.
func (d *Coordinator) Seats() (seats int) {
	for i := range d.cfg.Dates {
		seats += d.cfg.Dates[i].Spec.Units()
	}
	return seats
}

// MemoryBytes returns the most memory that the crowd's results take, if one Delivery is decoded at a time.
func (d *Coordinator) MemoryBytes() int64 {
	// A slice that grows is in memory twice, the second time a quarter larger.
	const decodingBytes = 3*DeliveryBytesMax + DeliveryValuesMax*purchaseBytes*9/4
	return keptBytesMax(d.cfg.Plan.Visitors, d.Seats())*3/2 + decodingBytes
}

// Result is the result of a sale.
type Result struct {
	Report organizer.RehearsalReport
	Audit  Audit
	Orders []holdfast.Order // of the first date
}

const (
	pollInterval = 250 * time.Millisecond
	// gatherTimeMax is how long the first load generator waits for the others.
	gatherTimeMax = 5 * time.Minute
	// drawTimeMax is how late a scheduled draw may be.
	drawTimeMax = 2 * time.Minute
	// CacheTime is how long frontends and a CDN need to show a change of the waiting room.
	CacheTime = 2 * time.Second
	// settleTimeMax is how long payments may need beyond the end of the last hold. Captures wait for the provider's limit.
	settleTimeMax = 3 * time.Minute
)

// Run directs the sale until it is audited. It fails if a load generator falls silent. Call it once.
func (d *Coordinator) Run(ctx context.Context) (none Result, _ error) {
	gathering, cancel := context.WithTimeoutCause(ctx, gatherTimeMax, errors.New("not all load generators have joined"))
	defer cancel()
	if err := d.await(gathering, Joined, nil); err != nil {
		return none, err
	}
	d.setPhase(Prequeue)
	if err := d.open(ctx); err != nil {
		return none, err
	}
	if err := d.await(ctx, Delivered, d.observe); err != nil {
		return none, err
	}
	if err := callHook(ctx, d.cfg.AfterCrowd); err != nil {
		return none, err
	}
	result, err := d.Conclude(ctx, &d.told, d.cfg.Plan.Visitors, d.results.Answered)
	if err == nil {
		result.Report = d.report(&result.Audit)
	}
	return result, err
}

// Conclude waits until the sale is settled, and audits it against what its buyers were told. The result has no report. Run
// ends with it; call it instead of Run for a ballot, whose sale needs no coordinator.
func (d *Coordinator) Conclude(ctx context.Context, told *Told, buyers, answered int) (none Result, _ error) {
	if err := d.awaitPaymentWorkers(ctx); err != nil {
		return none, err
	}
	if err := callHook(ctx, d.cfg.BeforeAudit); err != nil {
		return none, err
	}
	found, err := d.collectEvidence(ctx, told)
	if err != nil {
		return none, err
	}
	found.buyers = buyers
	found.answered = answered
	return Result{Audit: auditSale(found), Orders: found.orders}, nil
}

func callHook(ctx context.Context, hook func(context.Context) error) error {
	if hook == nil {
		return nil
	}
	return hook(ctx)
}

// await waits until all load generators have reached a stage. It calls meanwhile, which may be nil, at each poll.
func (d *Coordinator) await(ctx context.Context, stage Stage, meanwhile func(context.Context) error) error {
	began := time.Now()
	for !d.allReached(stage) {
		if err := cmp.Or(d.checkSilence(began), callHook(ctx, meanwhile)); err != nil {
			return err
		}
		select {
		case <-d.changed:
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func (d *Coordinator) allReached(stage Stage) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	isBehind := func(m *generator) bool { return m.stage < stage }
	return len(d.generators) == d.cfg.Plan.Generators && !slices.ContainsFunc(d.generators, isBehind)
}

func (d *Coordinator) checkSilence(waitingSince time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.generators) == 0 && time.Since(waitingSince) > SilenceMax {
		return errors.New("no crowd has come")
	}
	for i, m := range d.generators {
		if m.stage < Delivered && time.Since(m.heardAt) > SilenceMax {
			return fmt.Errorf("load generator %d of the crowd has not been heard of for %v", i+1, SilenceMax)
		}
	}
	return nil
}

func (d *Coordinator) setPhase(phase Phase) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.progress.Phase = phase
}

func (d *Coordinator) open(ctx context.Context) error {
	open := d.drawWhenArrived
	if d.room().Spec.Queue.DrawMs != 0 {
		open = d.awaitScheduledDraw
	}
	if err := open(ctx); err != nil {
		return err
	}
	d.watch.openedAt = time.Now()
	defer d.setPhase(Selling)
	return callHook(ctx, d.cfg.AfterOpening)
}

func (d *Coordinator) drawWhenArrived(ctx context.Context) error {
	if err := d.await(ctx, EarlyArrived, nil); err != nil {
		return err
	}
	if err := callHook(ctx, d.cfg.BeforeOpening); err != nil {
		return err
	}
	return DrawAndOpen(ctx, d.cfg.Client, d.cfg.Dates)
}

// awaitScheduledDraw does not wait for visitors who are late, because the shard does not either.
func (d *Coordinator) awaitScheduledDraw(ctx context.Context) error {
	rules := &d.room().Spec.Queue
	if !timing.Sleep(ctx, time.Until(time.UnixMilli(max(rules.DrawMs, rules.SaleMs)))) {
		return context.Cause(ctx)
	}
	if err := callHook(ctx, d.cfg.BeforeOpening); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, drawTimeMax, errors.New("the shard has not made the scheduled draw"))
	defer cancel()
	for {
		// A read that fails is repeated, because the node may be overloaded.
		if q, err := d.cfg.Client.Queue(ctx, d.room().EventRef); err == nil && q.State >= holdfast.QueueDrawn {
			return nil
		}
		if !timing.Sleep(ctx, pollInterval) {
			return context.Cause(ctx)
		}
	}
}

// DrawAndOpen makes the draw of the first date's waiting room, and opens the sale of every date.
func DrawAndOpen(ctx context.Context, c *client.Client, dates []view.Event) error {
	if err := conn.Of(c).Send(ctx, dates[0].EventRef, &command.Draw{}); err != nil {
		return err
	}
	return SetSale(ctx, c, dates, holdfast.SaleOpen)
}

// SetSale changes the state of the sale of every date.
func SetSale(ctx context.Context, c *client.Client, dates []view.Event, state holdfast.SaleState) error {
	for _, date := range dates {
		if err := conn.Of(c).Send(ctx, date.EventRef, &command.SetSale{State: state}); err != nil {
			return err
		}
	}
	return nil
}

// ReadTotals reads the first date, with the totals of all.
func ReadTotals(ctx context.Context, c *client.Client, dates []view.Event, opts ...client.ReadOption) (view.Event, error) {
	e, err := c.Event(ctx, dates[0].EventRef, opts...)
	for i := 1; err == nil && i < len(dates); i++ {
		var date view.Event
		date, err = c.Event(ctx, dates[i].EventRef, opts...)
		e.Total.Available += date.Total.Available
		e.Available.Total.Tickets += date.Available.Total.Tickets
		e.Total.Held += date.Total.Held
		e.Total.Paying += date.Total.Paying
		e.Total.Sold += date.Total.Sold
		e.Orders += date.Orders
	}
	return e, err
}

// awaitPaymentWorkers waits until no seat is held and no payment work is pending. Abandoned holds expire by themselves.
func (d *Coordinator) awaitPaymentWorkers(ctx context.Context) error {
	payWindow := time.Duration(d.room().Spec.HoldRules.PayWindowMs) * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, payWindow+holdfast.PaymentGracePeriod+settleTimeMax)
	defer cancel()
	for {
		e, err := ReadTotals(ctx, d.cfg.Client, d.cfg.Dates)
		if err != nil {
			return err
		}
		pending, err := d.PendingPayments(ctx)
		if err != nil {
			return err
		}
		if e.Total.Held+e.Total.Paying == 0 && pending == 0 {
			return nil
		}
		if !timing.Sleep(ctx, pollInterval) {
			return fmt.Errorf("%d seats are still held, %d in payment, and %d payment effects pending: %w",
				e.Total.Held, e.Total.Paying, pending, ctx.Err())
		}
	}
}

// PendingPayments counts the sale's pending effects, except for emails and webhooks, which do not affect the audit.
func (d *Coordinator) PendingPayments(ctx context.Context) (pending int, err error) {
	for effect, err := range conn.Of(d.cfg.Client).Effects(ctx, d.room().Shard) {
		if err != nil {
			return 0, err
		}
		isOfSale := slices.ContainsFunc(d.cfg.Dates, func(date view.Event) bool { return date.ID == effect.Event.ID })
		if isOfSale && effect.Kind != holdfast.EffectReceipt && effect.Kind != holdfast.EffectNotify {
			pending++
		}
	}
	return pending, nil
}

// Join implements Site.
func (d *Coordinator) Join(_ context.Context, in JoinRequest) (Brief, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	plan := d.cfg.Plan
	i := slices.IndexFunc(d.generators, func(m *generator) bool { return m.name == in.Name })
	if i < 0 && len(d.generators) == plan.Generators {
		return Brief{}, apierror.Invalid("generators", "all %d load generators have already joined", plan.Generators)
	}
	if i < 0 {
		i = len(d.generators)
		d.generators = append(d.generators, &generator{name: in.Name})
		d.progress.Generators++
	}
	d.hear(d.generators[i], Joined)

	brief := Brief{Plan: plan, Generator: i}
	brief.VisitorsBefore = plan.Visitors * i / plan.Generators
	brief.Visitors = plan.Visitors*(i+1)/plan.Generators - brief.VisitorsBefore
	for _, date := range d.cfg.Dates {
		brief.Dates = append(brief.Dates, Date{Spec: date.Spec.Append(nil), FullPrices: date.FullPrices})
	}
	return brief, nil
}

// hear records a heartbeat from a load generator. The caller must hold d.mu.
func (d *Coordinator) hear(m *generator, stage Stage) {
	m.heardAt = time.Now()
	if stage <= m.stage {
		return
	}
	m.stage = stage
	select {
	case d.changed <- struct{}{}:
	default:
	}
}

var errNoGenerator = apierror.Invalid("generator", "no such load generator has joined")

// Progress implements Site.
func (d *Coordinator) Progress(_ context.Context, in ProgressRequest) (Progress, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if in.Generator < 0 || in.Generator >= len(d.generators) {
		return Progress{}, errNoGenerator
	}
	d.hear(d.generators[in.Generator], min(in.Stage, AllArrived))
	return d.progress, nil
}

// Deliver implements Site.
func (d *Coordinator) Deliver(_ context.Context, in Delivery) (Progress, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if in.Generator < 0 || in.Generator >= len(d.generators) {
		return Progress{}, errNoGenerator
	}
	m := d.generators[in.Generator]
	visitors := d.cfg.Plan.Visitors
	keptBytes := d.keptBytes + in.Told.keptBytes()
	switch {
	case in.Part < m.parts: // a repeat
		return d.progress, nil
	case in.Part > m.parts, m.stage == Delivered:
		return Progress{}, apierror.Invalid("part", "part %d of the results is not the next", in.Part)
	case in.Told.longest() > itemsPerPart, m.parts > visitors/d.cfg.Plan.Generators/itemsPerPart+1,
		keptBytes > keptBytesMax(visitors, d.Seats()):
		return Progress{}, apierror.Invalid("told", "these are the results of more than %d visitors", visitors)
	}

	m.parts++
	d.keptBytes = keptBytes
	d.told.add(in.Told)
	d.hear(m, AllArrived)
	if in.Results != nil {
		addResults(&d.results, in.Results)
		d.hear(m, Delivered)
	}
	return d.progress, nil
}

func addResults(sum, part *organizer.CrowdResults) {
	sum.Answered += part.Answered
	sum.Dropped += part.Dropped
	sum.TurnedAway += part.TurnedAway
	sum.Wait = higher(sum.Wait, part.Wait)
	sum.Join = higher(sum.Join, part.Join)
	sum.Hold = higher(sum.Hold, part.Hold)
	sum.Checkout = higher(sum.Checkout, part.Checkout)
	sum.Polls += part.Polls
	sum.PollsCached += part.PollsCached
	sum.Attack = cmp.Or(sum.Attack, part.Attack)
	sum.Strain = cmp.Or(sum.Strain, shorten(part.Strain))
}

func higher(a, b organizer.Percentiles) organizer.Percentiles {
	return organizer.Percentiles{P50Ms: max(a.P50Ms, b.P50Ms), P99Ms: max(a.P99Ms, b.P99Ms)}
}

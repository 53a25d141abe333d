package crowd

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/bots"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file sends one load generator's buyers, in step with the coordinator of the sale.

const (
	// progressInterval is how often the crowd talks to the coordinator, and phaseInterval how often while it waits for it.
	progressInterval = 500 * time.Millisecond
	phaseInterval    = 50 * time.Millisecond
	// rewakeInterval is how often buyers are woken again after the sale. Some were in the middle of a poll the first time.
	rewakeInterval = 10 * time.Second
)

// Play sends the buyers, and hands their results to the site that the crowd has joined. It calls show, which may be nil,
// twice a second. It stops the buyers as soon as the site has ended the rehearsal. Call it once.
func (crowd *Crowd) Play(ctx context.Context, site rehearsal.Site, show func(rehearsal.Progress)) error {
	ctx, stop := context.WithCancelCause(ctx)
	p := player{Crowd: crowd, site: site, stop: stop}
	p.stage.Store(uint32(rehearsal.Joined))
	following, stopFollowing := context.WithCancel(ctx)
	var background sync.WaitGroup
	defer stop(nil)
	defer background.Wait()
	defer stopFollowing()
	background.Go(func() { p.follow(following, show) })

	plan := &crowd.brief.Plan
	early := crowd.brief.EarlyVisitors()
	p.await(ctx, rehearsal.Prequeue)
	var strain strainMeter
	background.Go(func() { strain.run(following) })
	stopScript := p.startScript(ctx)
	defer stopScript()
	crowd.arrive(ctx, early, plan.Prequeue)
	p.stage.Store(uint32(rehearsal.EarlyArrived))
	p.await(ctx, rehearsal.Selling)
	crowd.openedAt.Store(int64(time.Since(epoch)))
	timing.Sleep(ctx, plan.Pause)
	crowd.updateRecord(func(r *Record) { r.LateFrom = time.Now() })
	crowd.arrive(ctx, crowd.brief.Visitors-early, plan.Window)
	crowd.updateRecord(func(r *Record) { r.LateUntil = time.Now() })
	p.stage.Store(uint32(rehearsal.AllArrived))
	crowd.wait(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	attack := stopScript()
	stopFollowing()
	background.Wait()
	crowd.recordStrain(&strain)
	return p.deliver(ctx, attack)
}

// Queue is Play for a waiting room whose draw is far away. All buyers arrive within the plan's Prequeue. Queue then calls
// meanwhile, and when that has returned, they go away.
func (crowd *Crowd) Queue(ctx context.Context, meanwhile func()) {
	measuring, stopMeasuring := context.WithCancel(ctx)
	var strain strainMeter
	var background sync.WaitGroup
	background.Go(func() { strain.run(measuring) })
	crowd.arrive(ctx, crowd.brief.Visitors, crowd.brief.Plan.Prequeue)
	meanwhile()
	stopMeasuring()
	background.Wait()
	crowd.closeTabs()
	crowd.wait(ctx)
	crowd.recordStrain(&strain)
}

func (crowd *Crowd) recordStrain(meter *strainMeter) {
	crowd.updateRecord(func(r *Record) { r.Strain = meter.verdict() })
}

// player is the state of Play.
type player struct {
	*Crowd
	site  rehearsal.Site
	stop  context.CancelCauseFunc
	stage atomic.Uint32 // a rehearsal.Stage

	wokenForClosing bool // only follow uses it
}

// startScript lets the plan's attacker loose, on the first load generator. stop returns what it got, or nil if there is none.
func (p *player) startScript(ctx context.Context) (stop func() *organizer.AttackResults) {
	attacker, isKnown := bots.AttackerNamed(p.brief.Plan.Attacker)
	if !isKnown || p.brief.Generator > 0 {
		return func() *organizer.AttackResults { return nil }
	}
	sale := &bots.Sale{Frontends: p.cfg.Frontends, Provider: p.cfg.Provider, HTTP: p.http, Spec: &p.event.Spec, Speed: scriptSpeed}
	// The site ends a rehearsal that has more than twice the agreed visitors.
	script := bots.NewScript(sale, attacker, min(p.brief.Plan.Visitors/2, attacker.Entries), p.brief.Plan.Visitors/4)
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { sale.Watch(ctx) })
	running.Go(func() { script.Run(ctx) })
	return sync.OnceValue(func() *organizer.AttackResults {
		cancel()
		running.Wait()
		p.updateRecord(func(r *Record) { r.Unconfirmed = append(r.Unconfirmed, script.PaidHolds()...) })
		return new(script.Results())
	})
}

// scriptSpeed is about how much shorter the times of a rehearsal are than the default ones.
const scriptSpeed = 50

// ask tells the site how far this load generator is. It stops the crowd if the site does not answer.
func (p *player) ask(ctx context.Context) (_ rehearsal.Progress, ok bool) {
	request := rehearsal.ProgressRequest{Generator: p.brief.Generator, Stage: rehearsal.Stage(p.stage.Load())}
	progress, err := p.site.Progress(ctx, request)
	if err != nil && ctx.Err() == nil {
		p.stop(err)
	}
	return progress, err == nil
}

// await waits until the sale has reached a phase, or ctx ends.
func (p *player) await(ctx context.Context, phase rehearsal.Phase) {
	for {
		if progress, ok := p.ask(ctx); !ok || progress.Phase >= phase || !timing.Sleep(ctx, phaseInterval) {
			return
		}
	}
}

// follow keeps in touch with the site until ctx ends. Waiting browsers sleep for minutes, so it wakes them when the
// waiting room has closed or all seats are sold. With connections of their own, that would be a rush that no real sale has,
// so they go away instead when it has closed.
func (p *player) follow(ctx context.Context, show func(rehearsal.Progress)) {
	wakeAfter := time.Now().Add(rehearsal.CacheTime)
	for timing.Sleep(ctx, progressInterval) {
		progress, ok := p.ask(ctx)
		if ok && show != nil {
			show(progress)
		}
		isClosed := progress.Phase == rehearsal.Closed
		isSoldOut := progress.Seats > 0 && progress.Sold == progress.Seats
		switch {
		case isClosed && p.cfg.Direct:
			p.closeTabs()
		case p.cfg.Direct || !isClosed && !isSoldOut:
			wakeAfter = time.Now().Add(rehearsal.CacheTime)
		case isClosed && !p.wokenForClosing, time.Now().After(wakeAfter):
			p.wokenForClosing = isClosed
			wakeAfter = time.Now().Add(rewakeInterval)
			p.reload()
		}
	}
}

func (p *player) deliver(ctx context.Context, attack *organizer.AttackResults) error {
	record := p.Record()
	results := organizer.CrowdResults{
		TurnedAway:  record.JoinsRefused(),
		Wait:        percentilesOf(record.Waits),
		Join:        percentilesOf(record.Joins),
		Hold:        percentilesOf(record.Holds),
		Checkout:    percentilesOf(record.Checkouts),
		Polls:       p.Live.Polls.Load(),
		PollsCached: p.Live.PollsCached.Load(),
		Strain:      record.Strain,
		Attack:      attack,
	}
	results.Answered, results.Dropped = record.Answered()
	parts := record.Parts()
	for i, part := range parts {
		delivery := rehearsal.Delivery{Generator: p.brief.Generator, Part: i, Told: part}
		if i == len(parts)-1 {
			delivery.Results = &results
		}
		if _, err := p.site.Deliver(ctx, delivery); err != nil {
			return err
		}
	}
	return nil
}

func percentilesOf(l Latencies) (p organizer.Percentiles) {
	p.P50Ms, p.P99Ms = l.Percentiles()
	return p
}

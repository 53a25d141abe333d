package crowd

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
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
	stopAttack := p.startAttack(ctx)
	defer stopAttack()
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

	attack := stopAttack()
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

// An Attack runs the attacker of the target's plan until ctx ends. It returns what the attacker has got, or nil if the
// plan has none, and the holds that it has tried to pay.
type Attack func(ctx context.Context, target Target) (_ *organizer.AttackResults, paid []holdfast.HoldID)

// Target is the sale of a crowd, and the way to reach it.
type Target struct {
	Frontends []string
	Provider  string
	HTTP      *http.Client
	Spec      *eventspec.Spec
	Plan      rehearsal.Plan
}

// startAttack starts Config.Attack, on the first load generator. stop returns its results, or nil if there are none.
func (p *player) startAttack(ctx context.Context) (stop func() *organizer.AttackResults) {
	if p.cfg.Attack == nil || p.brief.Generator > 0 {
		return func() *organizer.AttackResults { return nil }
	}
	target := Target{Frontends: p.cfg.Frontends, Provider: p.cfg.Provider, HTTP: p.http, Spec: &p.event.Spec,
		Plan: p.brief.Plan}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan *organizer.AttackResults, 1)
	go func() {
		results, paid := p.cfg.Attack(ctx, target)
		p.updateRecord(func(r *Record) { r.Unconfirmed = append(r.Unconfirmed, paid...) })
		done <- results
	}()
	return sync.OnceValue(func() *organizer.AttackResults {
		cancel()
		return <-done
	})
}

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

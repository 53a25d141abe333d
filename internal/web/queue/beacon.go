package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// BeaconFetcher supplies public randomness for draws, so that not even the operator can predict their result.
//
// A beacon is a public service, such as drand, that publishes a signed random value every few seconds. The values are
// numbered, and each is called a round. Shortly before its draw, a queue is frozen: later visitors no longer take part
// in the draw. At that moment the shard picks a round that is not published yet. BeaconFetcher waits for that round and
// submits it to the shard, which then makes the draw.
//
// Frontends do this work because nodes never connect to outside services. Every frontend runs a BeaconFetcher. The
// shard verifies each round and ignores duplicates.
//
// It draws ballots too, also those without a beacon: see ballot.go.
type BeaconFetcher struct {
	Relays []string  // URLs of drand's HTTP servers (relays)
	Fetch  FetchFunc // if nil, rounds are fetched from Relays
	// IsLive lets it offer drand to the waiting rooms that name no beacon. A site in test mode asks no relay for those.
	IsLive       bool
	Client       *client.Client
	ListEvents   func(context.Context) ([]holdfast.EventSummary, error)
	Log          *slog.Logger
	Dependencies *dependency.Monitor
	Now          func() time.Time
	PollInterval time.Duration // 0 means beaconPollInterval
	// BallotSecret returns the randomness for a ballot without a beacon that has this digest.
	BallotSecret func(digest []byte) holdfast.QueueSecret
	// PaymentsPerSecond returns the limit of a payment account, or 0 if it is unknown. It may be nil.
	PaymentsPerSecond func(account string) float64

	upcoming      map[holdfast.EventID]*upcomingDraw // accessed only by the Run goroutine, so it needs no lock
	wishesAskedAt time.Time                          // likewise
	draws         atomic.Uint64                      // see Draws
	failures      atomic.Uint64                      // see Failures

	needsRelays atomic.Bool // an upcoming draw uses drand

	probeMu  sync.Mutex // held by Probe; guards the next two fields
	probedAt time.Time
	probeErr error
}

// FetchFunc returns one numbered random value (a round) from a public source of randomness (a beacon). Simulations
// provide their own to avoid the network.
type FetchFunc func(ctx context.Context, beacon *holdfast.Beacon, round uint64) (holdfast.BeaconRound, error)

// upcomingDraw is the state of one event's draw.
type upcomingDraw struct {
	event    holdfast.EventRef
	loadedAt time.Time // when the event's settings were last loaded
	beacon   holdfast.Beacon
	done     bool      // the draw is over, or needs no round from this frontend
	loggedAt time.Time // when a failure was last logged

	awaitsOffer bool      // its waiting room is about to open or is open, and lacks a beacon
	offerAt     time.Time // when to try next

	ballots []upcomingBallot // those that may not be drawn yet, the next first
	account string           // that the event's buyers pay to; empty if they pay nothing
}

const (
	// beaconPollInterval is how often drand, a public source of randomness, is polled for a pending draw's value.
	beaconPollInterval = time.Second
	// idlePolls is how many intervals pass between two looks for new events while no draw is pending.
	idlePolls = 10
	// settingsMaxAge is how often an event's settings are reloaded, in case the draw's source of randomness has
	// changed.
	settingsMaxAge = time.Minute
	beaconTimeout  = relayTimeout + 3*time.Second // for reading settings, or for fetching and submitting a round
	// roundOverdueAfter is how long after its time a round may be missing: relays and clocks can be a little late.
	roundOverdueAfter = 10 * time.Second
	probeMaxAge       = 3 * time.Second
)

// Draws returns the number of draws whose public random value was fetched and submitted by this frontend.
func (b *BeaconFetcher) Draws() uint64 { return b.draws.Load() }

// Failures returns how often fetching a draw's public random value, or submitting it to the cluster, has failed.
// Waiting for the value to be published does not count as a failure.
func (b *BeaconFetcher) Failures() uint64 { return b.failures.Load() }

// Run fetches the public random values that pending draws need, and submits them to the cluster, until ctx ends.
func (b *BeaconFetcher) Run(ctx context.Context) {
	interval := cmp.Or(b.PollInterval, beaconPollInterval)
	for pause := interval; timing.Sleep(ctx, pause); {
		b.refresh(ctx)
		pause = idlePolls * interval
		if time.Since(b.wishesAskedAt) >= pause {
			b.wishesAskedAt = time.Now()
			b.drawWishes(ctx)
		}
		for _, d := range b.upcoming {
			if d.awaitsOffer && !time.Now().Before(d.offerAt) {
				d.offerAt = time.Now().Add(idlePolls * interval)
				b.offerBeacon(ctx, d)
			}
			if !d.done {
				d.done = b.submitRound(ctx, d)
				pause = interval
			}
			if b.drawNextBallot(ctx, d, idlePolls*interval) {
				pause = interval
			}
		}
	}
}

// refresh updates the list of upcoming draws. It reloads each event's settings from time to time, because the organizer
// can change the draw's source of randomness until the queue opens.
func (b *BeaconFetcher) refresh(ctx context.Context) {
	events, err := b.ListEvents(ctx)
	if err != nil {
		return
	}
	now := time.Now()
	upcoming := map[holdfast.EventID]*upcomingDraw{}
	needsRelays := false
	for _, e := range events {
		d := b.upcoming[e.ID]
		if d == nil || now.Sub(d.loadedAt) >= settingsMaxAge {
			ctx, cancel := context.WithTimeout(ctx, beaconTimeout)
			event, err := b.Client.Event(ctx, e.EventRef, client.AllowStale())
			cancel()
			if err == nil {
				d = b.newUpcomingDraw(&event, now)
			}
		}
		if d != nil {
			upcoming[e.ID] = d
			needsRelays = needsRelays || d.needsRelays()
		}
	}
	b.upcoming = upcoming
	b.needsRelays.Store(needsRelays)
}

func (d *upcomingDraw) needsRelays() bool {
	return d.awaitsOffer || !d.done && d.beacon.Kind == holdfast.BeaconQuicknet ||
		slices.ContainsFunc(d.ballots, func(b upcomingBallot) bool { return b.beacon == holdfast.BeaconQuicknet })
}

func (b *BeaconFetcher) newUpcomingDraw(event *view.Event, now time.Time) *upcomingDraw {
	d := &upcomingDraw{event: event.EventRef, beacon: event.Spec.Queue.Beacon, loadedAt: now}
	drawIsOver := event.Queue != nil && event.Queue.State > holdfast.QueueFrozen
	if event.Queue != nil && event.Queue.HasSiteBeacon {
		d.beacon = holdfast.Quicknet()
	}
	d.awaitsOffer = b.IsLive && len(b.Relays) > 0 && event.Sale != holdfast.SaleClosed && opensSoonWithoutBeacon(event, b.Now())
	d.done = !b.canFetch(&d.beacon) || event.Sale == holdfast.SaleClosed || drawIsOver
	b.listBallots(d, event)
	return d
}

// canFetch reports whether this frontend can get a beacon's rounds. Relays have only those of drand's quicknet; a chain needs
// b.Fetch.
func (b *BeaconFetcher) canFetch(beacon *holdfast.Beacon) bool {
	return beacon.Kind == holdfast.BeaconQuicknet || beacon.Kind == holdfast.BeaconChain && b.Fetch != nil
}

var errNotPublished = errors.New("the round is not published yet")

// fetch returns the round for a draw, or errNotPublished if it is too early to miss it.
func (b *BeaconFetcher) fetch(
	ctx context.Context, d *upcomingDraw, beacon *holdfast.Beacon, round uint64,
) (r holdfast.BeaconRound, err error) {
	if b.Fetch != nil {
		return b.Fetch(ctx, beacon, round)
	}
	age := b.Now().Sub(time.UnixMilli(beacon.RoundTimeMs(round)))
	if age < 0 {
		return r, errNotPublished
	}
	r, err = fetchRound(ctx, b.Relays, round)
	if err != nil && age < roundOverdueAfter {
		return r, errNotPublished
	} else if err != nil {
		err = fmt.Errorf("round %d is overdue: %w", round, err)
	}
	// Each draw is a part of its own, because relays serve the probe's old round even while drand makes no new ones.
	b.Dependencies.ObservePart(dependency.Part{Name: dependency.Drand, ID: d.event.Name}, err)
	return r, err
}

// WatchRelays probes the relays while an event has a draw ahead that needs them, until ctx ends.
func (b *BeaconFetcher) WatchRelays(ctx context.Context) {
	b.Dependencies.Watch(ctx, dependency.Drand, dependency.Regularly, func(ctx context.Context) error {
		if !b.needsRelays.Load() {
			return dependency.ErrNotProbed
		}
		return b.Probe(ctx)
	})
}

// Probe returns nil if a relay serves a valid past round, and dependency.ErrNotProbed if there are no relays. It is safe for
// concurrent use. Organizers can cause calls, so these share a recent result.
func (b *BeaconFetcher) Probe(ctx context.Context) error {
	if len(b.Relays) == 0 {
		return dependency.ErrNotProbed
	}
	b.probeMu.Lock()
	defer b.probeMu.Unlock()
	if time.Since(b.probedAt) < probeMaxAge {
		return b.probeErr
	}
	_, err := fetchRound(ctx, b.Relays, probeRound)
	if ctx.Err() == nil {
		b.probedAt = time.Now()
		b.probeErr = err
	}
	return err
}

// submitRound fetches the public random value that a draw is waiting for, and submits it to the shard. It returns true
// once the draw has been made.
func (b *BeaconFetcher) submitRound(ctx context.Context, d *upcomingDraw) (done bool) {
	ctx, cancel := context.WithTimeout(ctx, beaconTimeout)
	defer cancel()
	queue, err := b.Client.Queue(ctx, d.event, client.AllowStale())
	if err != nil || queue.State < holdfast.QueueFrozen {
		return false
	}
	if queue.State > holdfast.QueueFrozen {
		return true
	}
	round, err := b.fetch(ctx, d, &d.beacon, queue.BeaconRound)
	if errors.Is(err, errNotPublished) {
		return false
	}
	if err == nil {
		err = conn.Of(b.Client).Send(ctx, d.event, &command.Draw{Beacon: round})
	}
	if err == nil {
		b.draws.Add(1)
		b.Log.Info("a queue was drawn with a beacon's round", "event", d.event.Name, "round", round.Round)
		return true
	}
	b.countFailure(ctx, d, queue.BeaconRound, err)
	return false
}

// countFailure counts a failed attempt at a draw, and logs one in a minute.
func (b *BeaconFetcher) countFailure(ctx context.Context, d *upcomingDraw, round uint64, err error) {
	b.failures.Add(1)
	if now := time.Now(); now.Sub(d.loggedAt) > time.Minute && !errors.Is(ctx.Err(), context.Canceled) {
		d.loggedAt = now
		b.Log.Warn("a draw waits for a beacon's round, and this attempt to bring it failed", "event", d.event.Name,
			"round", round, "err", err)
	}
}

package queue

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/internal/timing"
)

// DefaultDrandRelays are the default HTTP endpoints of drand, a public source of verifiable random numbers.
var DefaultDrandRelays = []string{"https://api.drand.sh", "https://api2.drand.sh", "https://api3.drand.sh", "https://drand.cloudflare.com"}

// CheckRelay validates the URL of a drand relay.
func CheckRelay(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.RawQuery != "" || u.Fragment != "" {
		return fmt.Errorf("%q is not the address of a relay, such as %s", address, DefaultDrandRelays[0])
	}
	return nil
}

const (
	// beaconPollInterval is how often the relays are polled while a draw is waiting for its random value.
	beaconPollInterval = time.Second
	// settingsMaxAge is how often an event's settings are reloaded, in case the organizer has changed the beacon.
	settingsMaxAge = time.Minute
	beaconTimeout  = 5 * time.Second
	relayTimeout   = 2 * time.Second
	roundBytesMax  = 4 << 10
)

var errNotPublished = errors.New("the round is not published yet")

// fetchRound fetches one round of drand's quicknet beacon, trying the relays in order until one returns a valid result.
// It returns errNoRound if the round is not published yet.
func fetchRound(ctx context.Context, relays []string, round uint64) (holdfast.BeaconRound, error) {
	var failures []error
	for _, relay := range relays {
		r, err := fetchFromRelay(ctx, relay, round)
		if err == nil {
			return r, nil
		}
		if !errors.Is(err, errNotPublished) {
			failures = append(failures, fmt.Errorf("%s: %w", relay, err))
		}
	}
	if len(failures) == 0 {
		return holdfast.BeaconRound{}, errNotPublished
	}
	return holdfast.BeaconRound{}, errors.Join(failures...)
}

func fetchFromRelay(ctx context.Context, relay string, round uint64) (r holdfast.BeaconRound, err error) {
	ctx, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	address := strings.TrimSuffix(relay, "/") + "/" + draw.QuicknetChain + "/public/" + strconv.FormatUint(round, 10)
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return r, err
	}
	a, err := http.DefaultClient.Do(q)
	if err != nil {
		return r, err
	}
	defer a.Body.Close()
	switch a.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound, http.StatusTooEarly:
		return r, errNotPublished
	default:
		return r, fmt.Errorf("the relay answered with status %d", a.StatusCode)
	}
	var published struct {
		Round     uint64 `json:"round"`
		Signature string `json:"signature"`
	}
	if err := json.NewDecoder(io.LimitReader(a.Body, roundBytesMax)).Decode(&published); err != nil {
		return r, fmt.Errorf("the relay's answer is not a round: %w", err)
	}
	signature, err := hex.DecodeString(published.Signature)
	r.Round = round
	beacon := holdfast.Quicknet()
	if err != nil || published.Round != round || len(signature) != draw.SignatureBytes || copy(r.Signature[:], signature) == 0 || !draw.ValidRound(&beacon, &r) {
		return r, errors.New("the relay's answer is not the round, or its signature is invalid")
	}
	return r, nil
}

// FetchFunc returns a published round of a randomness beacon. Simulations provide one to replace drand.
type FetchFunc func(ctx context.Context, beacon *holdfast.Beacon, round uint64) (holdfast.BeaconRound, error)

// BeaconFetcher supplies the randomness for draws, the lotteries that order waiting rooms. It fetches a public random value
// (a "round") from a beacon such as drand, and submits it to the event's shard. Frontends do this because nodes never
// connect to outside services. The shard verifies each round and ignores duplicates.
type BeaconFetcher struct {
	Relays       []string  // drand relay URLs; if empty, this frontend submits no rounds
	Fetch        FetchFunc // if nil, rounds are fetched from Relays
	Client       *client.Client
	ListEvents   func(context.Context) ([]client.EventSummary, error)
	Log          *slog.Logger
	PollInterval time.Duration // 0 means one second

	upcoming map[holdfast.EventID]*upcomingDraw // accessed only by the Run goroutine, so it needs no lock
	draws    atomic.Uint64                      // draws that were made with a round that this frontend submitted
	failures atomic.Uint64                      // failed attempts, excluding rounds that were not yet published
}

// upcomingDraw tracks an event whose draw may still need a random value from its beacon.
type upcomingDraw struct {
	event    client.EventRef
	loadedAt time.Time // when the event's settings were last loaded
	beacon   holdfast.Beacon
	done     bool      // nothing is left to do for this draw
	loggedAt time.Time // when a failure was logged last
}

// Draws returns the number of draws that used a beacon round submitted by this frontend.
func (b *BeaconFetcher) Draws() uint64 { return b.draws.Load() }

// Failures returns how many attempts to fetch or submit a beacon round have failed.
func (b *BeaconFetcher) Failures() uint64 { return b.failures.Load() }

// Run fetches and submits the beacon rounds for pending draws until ctx ends.
func (b *BeaconFetcher) Run(ctx context.Context) {
	if len(b.Relays) == 0 {
		return
	}
	for range timing.Ticks(ctx, cmp.Or(b.PollInterval, beaconPollInterval)) {
		b.refresh(ctx)
		for _, q := range b.upcoming {
			if !q.done {
				q.done = b.submitRound(ctx, q)
			}
		}
	}
}

// refresh updates b.queues, the events whose draw is still to come. It reloads their settings periodically, because an
// event's beacon can change until its queue opens.
func (b *BeaconFetcher) refresh(ctx context.Context) {
	events, err := b.ListEvents(ctx)
	if err != nil {
		return
	}
	now, queues := time.Now(), map[holdfast.EventID]*upcomingDraw{}
	for _, e := range events {
		q := b.upcoming[e.ID]
		if q == nil || now.Sub(q.loadedAt) >= settingsMaxAge {
			ctx, cancel := context.WithTimeout(ctx, beaconTimeout)
			event, err := b.Client.Event(ctx, e.EventRef, client.AllowStale())
			cancel()
			if err == nil {
				q = b.newUpcomingDraw(&event, now)
			}
		}
		if q != nil {
			queues[e.ID] = q
		}
	}
	b.upcoming = queues
}

func (b *BeaconFetcher) newUpcomingDraw(event *client.Event, now time.Time) *upcomingDraw {
	q := &upcomingDraw{event: event.EventRef, beacon: event.Spec.Queue.Beacon, loadedAt: now}
	fetchable := q.beacon.Kind == holdfast.BeaconQuicknet || q.beacon.Kind == holdfast.BeaconChain && b.Fetch != nil
	q.done = !fetchable || event.Sale == holdfast.SaleClosed || event.Queue != nil && event.Queue.State > holdfast.QueueFrozen
	return q
}

// submitRound fetches the beacon round that q's draw is waiting for, and submits it to the shard. It returns true once the
// queue no longer needs a round.
func (b *BeaconFetcher) submitRound(ctx context.Context, q *upcomingDraw) (done bool) {
	ctx, cancel := context.WithTimeout(ctx, beaconTimeout)
	defer cancel()
	state, err := b.Client.Queue(ctx, q.event, client.AllowStale())
	if err != nil || state.State < holdfast.QueueFrozen {
		return false
	}
	if state.State > holdfast.QueueFrozen {
		return true
	}
	fetch := b.Fetch
	if fetch == nil {
		fetch = func(ctx context.Context, _ *holdfast.Beacon, round uint64) (holdfast.BeaconRound, error) {
			return fetchRound(ctx, b.Relays, round)
		}
	}
	round, err := fetch(ctx, &q.beacon, state.Round)
	if errors.Is(err, errNotPublished) {
		return false
	}
	if err == nil {
		err = b.Client.Draw(ctx, q.event, round)
	}
	if err == nil {
		b.draws.Add(1)
		b.Log.Info("a queue was drawn with a beacon's round", "event", q.event.Name, "round", round.Round)
		return true
	}
	b.failures.Add(1)
	if now := time.Now(); now.Sub(q.loggedAt) > time.Minute && !errors.Is(ctx.Err(), context.Canceled) {
		q.loggedAt = now
		b.Log.Warn("a draw waits for a beacon's round, and this attempt to bring it failed", "event", q.event.Name, "round", state.Round, "err", err)
	}
	return false
}

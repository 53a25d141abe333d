package queue

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lets a BeaconFetcher begin the draws of ballots. The shard seals a ballot by itself, but needs a frontend for the
// randomness, and for the payment provider's limit, by which it paces the winners' emails.

type upcomingBallot struct {
	phase  string
	closes time.Time
	beacon holdfast.BeaconKind
}

// listBallots notes the ballots of an event's current and later phases that this frontend can draw.
func (b *BeaconFetcher) listBallots(d *upcomingDraw, event *view.Event) {
	spec := &event.Spec
	for _, phase := range spec.Phases[spec.PhaseAt(b.Now().UnixMilli()):] {
		beacon := &phase.Ballot.Beacon
		if phase.IsBallot() && (beacon.Kind == holdfast.BeaconNone || b.canFetch(beacon)) {
			d.ballots = append(d.ballots, upcomingBallot{phase.Name, time.UnixMilli(phase.Ballot.Closes.UnixMs), beacon.Kind})
		}
	}
	if spec.PaymentRules.Enabled() {
		d.account = spec.PaymentRules.Account
	}
}

// drawNextBallot draws the event's next ballot if it is ready. It reports whether it should be called again before idle has
// passed.
func (b *BeaconFetcher) drawNextBallot(ctx context.Context, d *upcomingDraw, idle time.Duration) (again bool) {
	if len(d.ballots) == 0 {
		return false
	}
	next := d.ballots[0]
	if left := next.closes.Sub(b.Now()); left > 0 {
		return left < idle
	}
	ctx, cancel := context.WithTimeout(ctx, beaconTimeout)
	defer cancel()
	ballot, err := conn.Ask(ctx, b.Client, d.event, query.Ballot, query.BallotRequest{Phase: next.phase}, conn.AllowStale())
	switch {
	case err != nil, ballot.State < holdfast.BallotSealed, b.Now().Before(ballot.DrawAt):
		return true
	case ballot.State > holdfast.BallotSealed:
		d.ballots = d.ballots[1:]
		return len(d.ballots) > 0
	}
	switch err := b.drawBallot(ctx, d, &ballot); {
	case err == nil:
		b.draws.Add(1)
		b.Log.Info("a ballot was drawn", "event", d.event.Name, "entries", ballot.Entries, "round", ballot.Round)
	case errors.Is(err, errNotPublished), errors.Is(err, holdfast.BeaconPending), errors.Is(err, holdfast.EventPaused):
	default:
		b.countFailure(ctx, d, ballot.Round, err)
	}
	return true
}

func (b *BeaconFetcher) drawBallot(ctx context.Context, d *upcomingDraw, ballot *holdfast.Ballot) (err error) {
	draw := &command.DrawBallot{}
	if ballot.Round == 0 {
		draw.Secret = b.BallotSecret(ballot.Digest[:])
	} else if draw.Beacon, err = b.fetch(ctx, d, &ballot.Beacon, ballot.Round); err != nil {
		return err
	}
	if d.account != "" && b.PaymentsPerSecond != nil {
		draw.OrdersPerMinute = uint32(math.Ceil(60 * b.PaymentsPerSecond(d.account)))
	}
	return conn.Of(b.Client).Send(ctx, d.event, draw)
}

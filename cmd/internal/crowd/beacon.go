package crowd

import (
	"context"
	"crypto/ed25519"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Beacon stands in for drand, so that a ballot needs no network. The shard and the verifier check its rounds like real
// ones, but they prove nothing to others: this process has the key, and can know every round in advance.
type Beacon struct {
	public holdfast.Beacon
	key    ed25519.PrivateKey
}

// NewBeacon returns a beacon with a random key, whose first round is now.
func NewBeacon() *Beacon {
	public, key, _ := ed25519.GenerateKey(nil) // crypto/rand does not fail
	return &Beacon{key: key, public: holdfast.Beacon{
		Kind:      holdfast.BeaconChain,
		PublicKey: [32]byte(public),
		GenesisMs: time.Now().UnixMilli(),
		PeriodMs:  eventspec.BeaconPeriodMsMin,
	}}
}

// OpenBallot gives an event one phase, a ballot with this beacon that begins now and takes entries for entryTime. It
// opens the sale, and updates event. It can be called again until the first entry.
func (b *Beacon) OpenBallot(ctx context.Context, c *client.Client, event *view.Event, entryTime time.Duration,
	rules eventspec.BallotRules) (err error) {
	now := time.Now()
	rules.Beacon = b.public
	rules.Closes = eventspec.LocalTime{UnixMs: now.Add(entryTime).UnixMilli()}
	spec := event.Spec
	spec.Phases = []eventspec.Phase{{Name: "Ballot", Opens: eventspec.LocalTime{UnixMs: now.UnixMilli()}, Ballot: rules}}
	for _, change := range []command.Command{
		&command.PutEvent{ExpectedVersion: event.Version, Spec: spec, Confirm: true},
		&command.SetSale{State: holdfast.SaleOpen},
	} {
		if err := conn.Of(c).Send(ctx, event.EventRef, change); err != nil {
			return err
		}
	}
	*event, err = c.Event(ctx, event.EventRef)
	return err
}

// Round signs a round. It does not compute the rounds before it, because no reader follows the chain back.
func (b *Beacon) Round(number uint64) holdfast.BeaconRound {
	round := holdfast.BeaconRound{Round: number}
	message := draw.SignedMessage(number, &round.Previous)
	round.Signature = [64]byte(ed25519.Sign(b.key, message[:]))
	return round
}

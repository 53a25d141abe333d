package eventfile

import (
	"cmp"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file reads and writes the rules of a phase that is a ballot.

// Ballot makes a phase a ballot.
type Ballot struct {
	// When the last entry is taken. Entries begin when the phase opens.
	Closes Time `yaml:"closes,omitempty" jsonschema:"required" example:"2027-01-13 22:00"`
	// Time between the close and the draw, in which anyone can note the record's digest. At most `1h`, and it can be `0`.
	DrawAfter Period `yaml:"draw_after,omitempty" default:"5m with a beacon, and 0 without" example:"10m"`
	// Public randomness for the draw: `quicknet`, also written `{network: quicknet}` as for the queue, or `none`. The draw
	// waits for it without a fallback. With `none`, nobody can check that the order is random.
	Beacon BallotBeacon `yaml:"beacon,omitempty" default:"quicknet"`
	// How long a winner has to pay, from their email on. At most `14d`.
	PayWithin Period `yaml:"pay_within,omitempty" default:"2d" example:"3d"`
}

// BallotBeacon names a ballot's source of randomness. Empty means BeaconQuicknet.
type BallotBeacon string

// The beacons that a file can name.
const (
	BeaconQuicknet BallotBeacon = "quicknet"
	BeaconNone     BallotBeacon = "none"
)

// DrawAfterDefault is Ballot.DrawAfter for a ballot with a beacon.
const DrawAfterDefault Period = "5m"

// UnmarshalYAML implements yaml.Unmarshaler.
func (b *BallotBeacon) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*b = BallotBeacon(n.Value)
		return nil
	}
	var block Beacon
	err := n.Decode(&block)
	*b = BallotBeacon(block.Network)
	return err
}

func (f *reader) readBallot(in *Ballot, field string) (out eventspec.BallotRules) {
	if in == nil {
		return out
	}
	out.Closes = f.time(in.Closes, field+".closes")
	drawAfter := in.DrawAfter
	if in.Beacon != BeaconNone {
		out.Beacon = holdfast.Quicknet()
		drawAfter = cmp.Or(drawAfter, DrawAfterDefault)
	}
	out.DrawDelayMs, _ = drawAfter.Milliseconds() // the schema has checked both
	out.PayWithinMs, _ = in.PayWithin.Milliseconds()
	if in.PayWithin != "" && out.PayWithinMs == 0 {
		f.addError(field+".pay_within", "winners need some time to pay, such as 2d")
	}
	return out
}

// formatBallot returns nil if the phase is no ballot. It always writes the beacon and the delay, because the default of
// one depends on the other.
func formatBallot(p *eventspec.Phase) *Ballot {
	if !p.IsBallot() {
		return nil
	}
	b := &p.Ballot
	out := &Ballot{Closes: formatTime(b.Closes), DrawAfter: PeriodOf(b.DrawDelayMs), Beacon: BeaconNone}
	if b.Beacon.Kind == holdfast.BeaconQuicknet {
		out.Beacon = BeaconQuicknet
	}
	if b.PayWithinMs != 0 {
		out.PayWithin = PeriodOf(b.PayWithinMs)
	}
	return out
}

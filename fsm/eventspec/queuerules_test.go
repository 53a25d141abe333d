package eventspec_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestQueueRuleErrorsNameTheField(t *testing.T) {
	for _, c := range []struct {
		field  string // the field that the error must name; empty if the rules are valid
		change func(l *eventspec.QueueRules)
	}{
		{"", func(l *eventspec.QueueRules) {}},
		{"", func(l *eventspec.QueueRules) { *l = eventspec.QueueRules{} }},
		{"queue", func(l *eventspec.QueueRules) { l.Enabled = false }},
		{"queue.opens", func(l *eventspec.QueueRules) { l.OpensMs = -1 }},
		{"queue.draw", func(l *eventspec.QueueRules) { l.DrawMs = l.OpensMs - 1 }},
		{"queue.sale", func(l *eventspec.QueueRules) { l.SaleMs = l.DrawMs - 1 }},
		{"", func(l *eventspec.QueueRules) {
			l.OpensMs = 0
			l.DrawMs = 0
		}},
		{"queue.ceiling", func(l *eventspec.QueueRules) { l.Ceiling = eventspec.CeilingMax + 1 }},
		{"queue.rate", func(l *eventspec.QueueRules) { l.RatePerSecond = eventspec.RateMax + 1 }},
		{"queue.session", func(l *eventspec.QueueRules) { l.SessionMs = eventspec.DurationMsMax + 1 }},
		{"queue.idle", func(l *eventspec.QueueRules) { l.IdleMs = eventspec.DurationMsMax + 1 }},
		{"queue.call", func(l *eventspec.QueueRules) { l.CallMs = eventspec.DurationMsMax + 1 }},
		{"queue.offer", func(l *eventspec.QueueRules) { l.OfferMs = eventspec.DurationMsMax + 1 }},
		{"queue.fallback", func(l *eventspec.QueueRules) { l.FallbackMs = eventspec.DurationMsMax + 1 }},
		{"queue.identity", func(l *eventspec.QueueRules) { l.Identity = 4 }},
		{"queue.challenge", func(l *eventspec.QueueRules) { l.Challenge = 3 }},
		{"queue.work_bits", func(l *eventspec.QueueRules) { l.WorkBits = 1 }},
		{"queue.work_bits", func(l *eventspec.QueueRules) { l.Challenge = eventspec.ChallengeWork }},
		{"queue.work_bits", func(l *eventspec.QueueRules) {
			l.Challenge = eventspec.ChallengeWork
			l.WorkBits = 33
		}},
		{"queue.beacon", func(l *eventspec.QueueRules) { l.Beacon.Kind = 2 }},
		{"queue.beacon", func(l *eventspec.QueueRules) { l.Beacon.Kind = holdfast.BeaconNone }},
		{"queue.beacon", func(l *eventspec.QueueRules) {
			l.Beacon = holdfast.Beacon{}
			l.FallbackMs = 1
		}},
		{"queue.beacon.key", func(l *eventspec.QueueRules) { l.Beacon.PublicKey = [32]byte{} }},
		{"queue.beacon.genesis", func(l *eventspec.QueueRules) { l.Beacon.GenesisMs = 0 }},
		{"queue.beacon.period", func(l *eventspec.QueueRules) { l.Beacon.PeriodMs = eventspec.BeaconPeriodMsMin - 1 }},
		{"queue.beacon.round", func(l *eventspec.QueueRules) { l.Beacon.Round = eventspec.BeaconRoundMax + 1 }},
		// Invalid: the draw's public random value must be published after the deadline for joining, but value number 2
		// appears exactly at that deadline.
		{"queue.beacon.round", func(l *eventspec.QueueRules) { l.Beacon.Round = 2 }},
		{"", func(l *eventspec.QueueRules) { l.Beacon.Round = 3 }},
	} {
		s := eventspec.Spec{
			Name:     "gala",
			Currency: "eur",
			Tiers:    []eventspec.Tier{{Name: "t"}},
			Sections: []eventspec.Section{{Name: "s", Tier: eventspec.TierOf(0), Capacity: 1}},
		}
		s.Queue = eventspec.QueueRules{
			Enabled: true,
			OpensMs: 1000,
			DrawMs:  2000,
			SaleMs:  3000,
			Beacon: holdfast.Beacon{
				Kind:      holdfast.BeaconChain,
				PublicKey: [32]byte{1},
				GenesisMs: 1000,
				PeriodMs:  1000,
			},
		}
		c.change(&s.Queue)
		err := s.Validate()
		if c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("want an error for field %q: %v", c.field, err)
		}
		if _, decoded := eventspec.Decode(s.Append(nil)); (decoded == nil) != (err == nil) {
			t.Errorf("Validate returns %v, DecodeSpec %v", err, decoded)
		}
	}
}

func TestQueueRulesHaveDefaults(t *testing.T) {
	if got := (eventspec.QueueRules{}).WithDefaults(); got != (eventspec.QueueRules{}) {
		t.Errorf("the defaults of a disabled queue are %+v, want none", got)
	}
	want := eventspec.QueueRules{
		Enabled:    true,
		Ceiling:    2000,
		SessionMs:  900_000,
		IdleMs:     240_000,
		CallMs:     120_000,
		OfferMs:    600_000,
		FallbackMs: 600_000,
	}
	if got := (eventspec.QueueRules{Enabled: true}).WithDefaults(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The draw's settings must not change once the queue has opened. SameDrawSettings must detect a change to any of them.
func TestSameDrawComparesEveryCommittedField(t *testing.T) {
	l := eventspec.QueueRules{Enabled: true}
	for _, change := range []func(*eventspec.QueueRules){
		func(l *eventspec.QueueRules) { l.Enabled = false }, func(l *eventspec.QueueRules) { l.OpensMs++ }, func(l *eventspec.QueueRules) { l.DrawMs++ },
		func(l *eventspec.QueueRules) { l.Beacon.Round++ }, func(l *eventspec.QueueRules) { l.FallbackMs++ }, func(l *eventspec.QueueRules) { l.Identity++ },
	} {
		other := l
		change(&other)
		if l.SameDrawSettings(&other) {
			t.Errorf("SameDrawSettings accepts %+v", other)
		}
	}
	other := l
	other.Ceiling = 1
	other.SaleMs = 2
	other.RatePerSecond = 3
	if !l.SameDrawSettings(&other) {
		t.Error("SameDrawSettings must ignore the rate at which visitors are called")
	}
}

// The draw can use random values that drand's Quicknet service publishes on a fixed schedule. An event must not
// override that schedule, or it could base its draw on a value that is already public.
func TestQuicknetHasFixedTimes(t *testing.T) {
	spec := eventspec.Spec{
		Name:     "evening",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "seat", PriceMinor: 100}},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 3}}},
		},
	}
	spec.Queue = eventspec.QueueRules{Enabled: true, Beacon: holdfast.Quicknet()}
	if err := spec.Validate(); err != nil {
		t.Fatal(err)
	}
	for _, change := range []func(*holdfast.Beacon){func(b *holdfast.Beacon) { b.GenesisMs-- }, func(b *holdfast.Beacon) { b.PeriodMs++ }, func(b *holdfast.Beacon) { b.PublicKey[0] = 1 }} {
		spec.Queue.Beacon = holdfast.Quicknet()
		change(&spec.Queue.Beacon)
		if spec.Validate() == nil {
			t.Errorf("%+v is accepted", spec.Queue.Beacon)
		}
	}
}

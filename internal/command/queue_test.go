package command_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

func id32(t *rapid.T, label string) [32]byte {
	return [32]byte(rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, label))
}

func proof(t *rapid.T) command.Proof {
	p := command.Proof{QueueNumber: holdfast.QueueNumber(rapid.Uint32().Draw(t, "number")), Key: id32(t, "key"), Path: [][32]byte{}}
	for range rapid.IntRange(0, holdfast.MerklePathMax).Draw(t, "path") {
		p.Path = append(p.Path, id32(t, "hash"))
	}
	return p
}

// queueCommand generates a random command of the given kind. It returns nil if that kind is not a queue command.
func queueCommand(t *rapid.T, kind command.Kind) command.Command {
	switch kind {
	case command.KindOpenQueue:
		secret := id32(t, "secret")
		secret[0] |= 1
		return &command.OpenQueue{Header: header(t, kind), Secret: secret}
	case command.KindJoinBatch:
		if rapid.Bool().Draw(t, "listed") {
			leaf := rapid.Custom(func(t *rapid.T) [32]byte { return id32(t, "leaf") })
			return &command.JoinBatch{Header: header(t, kind), Leaves: rapid.SliceOfN(leaf, 1, holdfast.JoinLeavesMax).Draw(t, "leaves")}
		}
		return &command.JoinBatch{Header: header(t, kind), Count: rapid.Uint16Range(1, holdfast.JoinBatchEntriesMax).Draw(t, "count"), Root: id32(t, "root")}
	case command.KindDraw:
		c := &command.Draw{Header: header(t, kind)}
		if rapid.Bool().Draw(t, "beacon") {
			c.Beacon = holdfast.BeaconRound{Round: rapid.Uint64Min(1).Draw(t, "round"), Previous: [64]byte(bytes.Repeat([]byte{rapid.Byte().Draw(t, "previous")}, 64)),
				Signature: [64]byte(bytes.Repeat([]byte{rapid.Byte().Draw(t, "signature")}, 64))}
		}
		return c
	case command.KindStartSession:
		return &command.StartSession{Header: header(t, kind), Proof: proof(t)}
	case command.KindAdvanceQueue:
		return &command.AdvanceQueue{Header: header(t, kind), LimitedBy: holdfast.LimitedBy(rapid.Uint8Max(holdfast.LimitedByCount-1).Draw(t, "bound")), Count: rapid.Uint32().Draw(t, "count"), Target: rapid.Uint32().Draw(t, "target"),
			BusyPermille: rapid.Uint16().Draw(t, "busy"), ProviderPerMinute: rapid.Uint32().Draw(t, "provider")}
	case command.KindSetQueue:
		c := &command.SetQueue{Header: header(t, kind), Change: command.QueueChange(rapid.Uint8Range(1, 7).Draw(t, "change"))}
		if c.Change == command.QueueMessage {
			c.Message = rapid.StringMatching(`[a-zü .]{0,100}`).Draw(t, "message")
		}
		if c.Change == command.QueueCeiling || c.Change == command.QueueRate {
			c.Value = rapid.Uint32().Draw(t, "value")
		}
		return c
	case command.KindLeaveQueue:
		return &command.LeaveQueue{Header: header(t, kind), Proof: proof(t)}
	case command.KindJoinWaitlist:
		c := &command.JoinWaitlist{Header: header(t, kind), Proof: proof(t), Section: holdfast.SectionIndex(rapid.Uint16().Draw(t, "section")),
			Tier: holdfast.TierIndex(rapid.Uint8().Draw(t, "tier")), Count: rapid.Uint8Range(1, holdfast.UnitsPerHoldMax).Draw(t, "count")}
		if rapid.Bool().Draw(t, "mailed") {
			c.WithoutEntry, c.Offer = rapid.Bool().Draw(t, "without entry"), holdfast.NewOfferID(time.Unix(7, 0), [6]byte{1})
			c.Person = rapid.SliceOfN(rapid.Byte(), 1, 200).Draw(t, "person")
		}
		return c
	case command.KindLeaveWaitlist:
		return &command.LeaveWaitlist{Header: header(t, kind), Buyer: id16(t, "buyer")}
	}
	return nil
}

// queueRules generates random valid rules for a waiting room, or the zero value for an event without one.
func queueRules(t *rapid.T) (l command.QueueRules) {
	if !rapid.Bool().Draw(t, "line") {
		return l
	}
	last := int64(0)
	instant := func(label string) int64 {
		ms := rapid.Int64Range(last, command.InstantMsMax).Draw(t, label)
		if rapid.Bool().Draw(t, "by hand") {
			return 0
		}
		last = ms
		return ms
	}
	l = command.QueueRules{Enabled: true, OpensMs: instant("opens"), DrawMs: instant("draw"), SaleMs: instant("sale"),
		Ceiling: rapid.Uint32Max(command.CeilingMax).Draw(t, "ceiling"), RatePerSecond: rapid.Uint32Max(command.RateMax).Draw(t, "rate"),
		SessionMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "session"), IdleMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "idle"),
		CallMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "call"), OfferMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "offer"),
		Identity: command.Identity(rapid.Uint8Max(3).Draw(t, "who")), Challenge: command.Challenge(rapid.Uint8Max(2).Draw(t, "challenge"))}
	if l.Challenge == command.ChallengeWork {
		l.WorkBits = rapid.Uint8Range(1, command.WorkBitsMax).Draw(t, "work")
	}
	if rapid.Bool().Draw(t, "beacon") {
		key := id32(t, "beacon key")
		key[0] |= 1
		l.FallbackMs = rapid.Uint32Max(command.DurationMsMax).Draw(t, "fallback")
		l.Beacon = holdfast.Beacon{Kind: holdfast.BeaconChain, PublicKey: key, GenesisMs: rapid.Int64Range(1, command.InstantMsMax).Draw(t, "genesis"),
			PeriodMs: rapid.Uint32Range(command.BeaconPeriodMsMin, command.DurationMsMax).Draw(t, "period"), Round: rapid.Uint64Max(command.BeaconRoundMax).Draw(t, "round")}
		if rapid.Bool().Draw(t, "quicknet") {
			l.Beacon = holdfast.Quicknet()
		}
		if l.Beacon.Round != 0 && l.Beacon.RoundTimeMs(l.Beacon.Round) <= l.DrawMs {
			l.Beacon.Round = 0
		}
	}
	return l
}

// TestQueueEncodingIsPinned: the encoding of queue commands must not change, because existing logs and archives
// contain it.
func TestQueueEncodingIsPinned(t *testing.T) {
	h := command.Header{ID: holdfast.CommandID{0xC0, 15: 0xC1}, Event: 7}
	const head = "c00000000000000000000000000000c1" + "07000000"
	thirtyTwo := func(b byte) (out [32]byte) { return [32]byte(bytes.Repeat([]byte{b}, 32)) }
	rep := func(b string, n int) string { return strings.Repeat(b, n) }
	p := command.Proof{QueueNumber: 0x01020304, Key: thirtyTwo(0xAA), Path: [][32]byte{thirtyTwo(0xBB), thirtyTwo(0xCC)}}
	packedProof := "04030201" + rep("aa", 32) + "02" + rep("bb", 32) + rep("cc", 32)
	for _, c := range []struct {
		cmd  command.Command
		want string
	}{
		{&command.OpenQueue{Header: h, Secret: thirtyTwo(0xEE)}, "3500" + "28" + head + rep("ee", 32)},
		{&command.JoinBatch{Header: h, Count: 0x0102, Root: thirtyTwo(0xDD)}, "3700" + "29" + head + "0201" + rep("dd", 32)},
		{&command.Draw{Header: h}, "1500" + "2a" + head},
		{&command.Draw{Header: h, Beacon: holdfast.BeaconRound{Round: 3, Previous: [64]byte(bytes.Repeat([]byte{1}, 64)), Signature: [64]byte(bytes.Repeat([]byte{2}, 64))}},
			"9d00" + "2a" + head + "0300000000000000" + rep("01", 64) + rep("02", 64)},
		{&command.StartSession{Header: h, Proof: p}, "7a00" + "2b" + head + packedProof},
		{&command.AdvanceQueue{Header: h, Count: 1, Target: 2, BusyPermille: 3, ProviderPerMinute: 4, LimitedBy: 5}, "2400" + "2c" + head + "01000000" + "02000000" + "0300" + "04000000" + "05"},
		{&command.SetQueue{Header: h, Change: command.QueueRate, Value: 9}, "1a00" + "2d" + head + "04" + "09000000"},
		{&command.LeaveQueue{Header: h, Proof: p}, "7a00" + "2e" + head + packedProof},
		{&command.JoinWaitlist{Header: h, Proof: p, Section: 0x0506, Tier: 7, Count: 8}, "7e00" + "2f" + head + packedProof + "0605" + "07" + "08"},
		{&command.LeaveWaitlist{Header: h, Buyer: holdfast.BuyerID{0xB0, 15: 0xB1}}, "2500" + "30" + head + "b00000000000000000000000000000b1"},
	} {
		if got := hex.EncodeToString(c.cmd.Append(nil)); got != c.want {
			t.Errorf("the encoding of %T changed:\n got %s\nwant %s", c.cmd, got, c.want)
		}
	}
	l := command.QueueRules{Enabled: true, OpensMs: 1, DrawMs: 2, SaleMs: 3, Ceiling: 4, RatePerSecond: 5, SessionMs: 6, IdleMs: 7, CallMs: 8, OfferMs: 9,
		Identity: command.ByAccount, Challenge: command.ChallengeWork, WorkBits: 10, FallbackMs: 11,
		Beacon: holdfast.Beacon{Kind: holdfast.BeaconChain, PublicKey: thirtyTwo(0xFF), GenesisMs: 12, PeriodMs: 1000, Round: 14}}
	s := command.EventSpec{Name: "a", Currency: "eur", Tiers: []command.Tier{{Name: "t"}}, Sections: []command.Section{{Name: "s", Capacity: 1}}}
	bare := s.Append(nil)
	s.Queue = l
	const want = "01" + "6c00" + "0100000000000000" + "0200000000000000" + "0300000000000000" + "04000000" + "05000000" + "06000000" + "07000000" +
		"08000000" + "09000000" + "0b000000" + "02" + "01" + "0a" + "01"
	got := s.Append(nil)
	if !bytes.HasPrefix(got, bare) {
		t.Fatal("a block changes the bytes before it")
	}
	if block := hex.EncodeToString(got[len(bare):]); block != want+rep("ff", 32)+"0c00000000000000"+"e8030000"+"0e00000000000000" {
		t.Errorf("the encoding of the queue block changed:\n got %s", block)
	}
	back, err := command.DecodeSpec(got)
	if err != nil || !reflect.DeepEqual(back.Queue, l) {
		t.Errorf("%+v: %v", back.Queue, err)
	}
}

func TestInvalidQueueCommandsAreRefused(t *testing.T) {
	var d command.Decoder
	for _, c := range []struct {
		field string
		c     command.Command
	}{
		{"secret", &command.OpenQueue{}},
		{"count", &command.JoinBatch{}},
		{"count", &command.JoinBatch{Count: holdfast.JoinBatchEntriesMax + 1}},
		{"", &command.JoinBatch{Count: holdfast.JoinBatchEntriesMax}},
		{"round", &command.Draw{Beacon: holdfast.BeaconRound{Signature: [64]byte{1}}}},
		{"path", &command.StartSession{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax+1)}}},
		{"", &command.StartSession{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax)}}},
		{"path", &command.LeaveQueue{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax+1)}}},
		{"path", &command.JoinWaitlist{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax+1)}, Count: 1}},
		{"count", &command.JoinWaitlist{}},
		{"count", &command.JoinWaitlist{Count: holdfast.UnitsPerHoldMax + 1}},
		{"change", &command.SetQueue{}},
		{"change", &command.SetQueue{Change: command.QueueMessage + 1}},
		{"message", &command.SetQueue{Change: command.QueueMessage, Message: "two\nlines"}},
		{"value", &command.SetQueue{Change: command.QueuePause, Value: 1}},
		{"", &command.SetQueue{Change: command.QueueCeiling, Value: 1}},
	} {
		_, err := d.CheckBatch(c.c.Append(nil))
		if c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("%T: want an error for field %q: %v", c.c, c.field, err)
		}
	}
}

func TestQueueRuleErrorsNameTheField(t *testing.T) {
	for _, c := range []struct {
		field  string // the field that the error must name; empty if the rules are valid
		change func(l *command.QueueRules)
	}{
		{"", func(l *command.QueueRules) {}},
		{"", func(l *command.QueueRules) { *l = command.QueueRules{} }},
		{"queue", func(l *command.QueueRules) { l.Enabled = false }},
		{"queue.opens", func(l *command.QueueRules) { l.OpensMs = -1 }},
		{"queue.draw", func(l *command.QueueRules) { l.DrawMs = l.OpensMs - 1 }},
		{"queue.sale", func(l *command.QueueRules) { l.SaleMs = l.DrawMs - 1 }},
		{"", func(l *command.QueueRules) { l.OpensMs, l.DrawMs = 0, 0 }},
		{"queue.ceiling", func(l *command.QueueRules) { l.Ceiling = command.CeilingMax + 1 }},
		{"queue.rate", func(l *command.QueueRules) { l.RatePerSecond = command.RateMax + 1 }},
		{"queue.session", func(l *command.QueueRules) { l.SessionMs = command.DurationMsMax + 1 }},
		{"queue.idle", func(l *command.QueueRules) { l.IdleMs = command.DurationMsMax + 1 }},
		{"queue.call", func(l *command.QueueRules) { l.CallMs = command.DurationMsMax + 1 }},
		{"queue.offer", func(l *command.QueueRules) { l.OfferMs = command.DurationMsMax + 1 }},
		{"queue.fallback", func(l *command.QueueRules) { l.FallbackMs = command.DurationMsMax + 1 }},
		{"queue.identity", func(l *command.QueueRules) { l.Identity = 4 }},
		{"queue.challenge", func(l *command.QueueRules) { l.Challenge = 3 }},
		{"queue.work_bits", func(l *command.QueueRules) { l.WorkBits = 1 }},
		{"queue.work_bits", func(l *command.QueueRules) { l.Challenge = command.ChallengeWork }},
		{"queue.work_bits", func(l *command.QueueRules) { l.Challenge, l.WorkBits = command.ChallengeWork, 33 }},
		{"queue.beacon", func(l *command.QueueRules) { l.Beacon.Kind = 2 }},
		{"queue.beacon", func(l *command.QueueRules) { l.Beacon.Kind = holdfast.BeaconNone }},
		{"queue.beacon", func(l *command.QueueRules) { l.Beacon = holdfast.Beacon{}; l.FallbackMs = 1 }},
		{"queue.beacon.key", func(l *command.QueueRules) { l.Beacon.PublicKey = [32]byte{} }},
		{"queue.beacon.genesis", func(l *command.QueueRules) { l.Beacon.GenesisMs = 0 }},
		{"queue.beacon.period", func(l *command.QueueRules) { l.Beacon.PeriodMs = command.BeaconPeriodMsMin - 1 }},
		{"queue.beacon.round", func(l *command.QueueRules) { l.Beacon.Round = command.BeaconRoundMax + 1 }},
		// Invalid: the draw's public random value must be published after the deadline for joining, but value number 2
		// appears exactly at that deadline.
		{"queue.beacon.round", func(l *command.QueueRules) { l.Beacon.Round = 2 }},
		{"", func(l *command.QueueRules) { l.Beacon.Round = 3 }},
	} {
		s := command.EventSpec{Name: "gala", Currency: "eur", Tiers: []command.Tier{{Name: "t"}}, Sections: []command.Section{{Name: "s", Capacity: 1}}}
		s.Queue = command.QueueRules{Enabled: true, OpensMs: 1000, DrawMs: 2000, SaleMs: 3000,
			Beacon: holdfast.Beacon{Kind: holdfast.BeaconChain, PublicKey: [32]byte{1}, GenesisMs: 1000, PeriodMs: 1000}}
		c.change(&s.Queue)
		err := s.Validate()
		if c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("want an error for field %q: %v", c.field, err)
		}
		if !s.Queue.Enabled || s.Queue.Beacon.Kind == holdfast.BeaconNone {
			continue // skip the decoding check: the fields of a disabled queue or beacon are not encoded
		}
		if _, decoded := command.DecodeSpec(s.Append(nil)); (decoded == nil) != (err == nil) {
			t.Errorf("Validate returns %v, DecodeSpec %v", err, decoded)
		}
	}
}

func TestQueueRulesHaveDefaults(t *testing.T) {
	if got := (command.QueueRules{}).WithDefaults(); got != (command.QueueRules{}) {
		t.Errorf("the defaults of a disabled queue are %+v, want none", got)
	}
	want := command.QueueRules{Enabled: true, Ceiling: 2000, SessionMs: 900_000, IdleMs: 240_000, CallMs: 120_000, OfferMs: 600_000, FallbackMs: 600_000}
	if got := (command.QueueRules{Enabled: true}).WithDefaults(); got != want {
		t.Errorf("%+v", got)
	}
}

// The draw's settings must not change once the queue has opened. SameDrawSettings must detect a change to any of them.
func TestSameDrawComparesEveryCommittedField(t *testing.T) {
	l := command.QueueRules{Enabled: true}
	for _, change := range []func(*command.QueueRules){
		func(l *command.QueueRules) { l.Enabled = false }, func(l *command.QueueRules) { l.OpensMs++ }, func(l *command.QueueRules) { l.DrawMs++ },
		func(l *command.QueueRules) { l.Beacon.Round++ }, func(l *command.QueueRules) { l.FallbackMs++ }, func(l *command.QueueRules) { l.Identity++ },
	} {
		other := l
		change(&other)
		if l.SameDrawSettings(&other) {
			t.Errorf("SameDrawSettings accepts %+v", other)
		}
	}
	other := l
	other.Ceiling, other.SaleMs, other.RatePerSecond = 1, 2, 3
	if !l.SameDrawSettings(&other) {
		t.Error("SameDrawSettings must ignore the rate at which visitors are called")
	}
}

func TestASecretDoesNotPrint(t *testing.T) {
	c := command.OpenQueue{Secret: holdfast.QueueSecret{0xAB, 0xCD}}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s"} {
		if s := strings.ToLower(fmt.Sprintf(verb, c)); strings.Contains(s, "ab") && strings.Contains(s, "171") || strings.Contains(s, "abcd") || strings.Contains(s, "0xab") || strings.Contains(s, "171") {
			t.Errorf("%s is printed as %s", verb, s)
		}
	}
}

// The draw can use random values that drand's Quicknet service publishes on a fixed schedule. An event must not
// override that schedule, or it could base its draw on a value that is already public.
func TestQuicknetHasFixedTimes(t *testing.T) {
	spec := command.EventSpec{Name: "evening", Currency: "eur", Tiers: []command.Tier{{Name: "seat", PriceMinor: 100}},
		Sections: []command.Section{{Name: "Stalls", Rows: []command.Row{{Label: "A", First: 1, Seats: 3, Tier: holdfast.AnyTier}}}}}
	spec.Queue = command.QueueRules{Enabled: true, Beacon: holdfast.Quicknet()}
	if err := spec.Validate(); err != nil {
		t.Fatal(err)
	}
	for _, change := range []func(*holdfast.Beacon){func(b *holdfast.Beacon) { b.GenesisMs-- }, func(b *holdfast.Beacon) { b.PeriodMs++ }, func(b *holdfast.Beacon) { b.PublicKey[0] = 1 }} {
		spec.Queue.Beacon = holdfast.Quicknet()
		if change(&spec.Queue.Beacon); spec.Validate() == nil {
			t.Errorf("%+v is accepted", spec.Queue.Beacon)
		}
	}
}

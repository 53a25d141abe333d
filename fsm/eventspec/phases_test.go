package eventspec_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// The hashes of access codes must never change, because shards have stored them.
func TestCodesAreStable(t *testing.T) {
	code := eventspec.AccessCodeOf("gold-2027 ab")
	if code != eventspec.AccessCodeOf("GOLD2027AB") || code.String() != "code_ef9760cd73a57f1ff25b0188609f4c92" {
		t.Errorf("the access code is %s", code)
	}
}

// twoPhases returns an event with two phases. The members' presale runs from 10 s to 20 s, and its waiting room opens
// at 5 s. The general sale starts at 30 s, and its waiting room opens at 27 s. At 40 s, the sponsor's seats go on
// general sale.
func twoPhases() eventspec.Spec {
	s := eventspec.Spec{
		Name:     "gala",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "all"}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 9}},
		Allocations: []eventspec.Allocation{
			{Name: "members", Spans: []eventspec.Span{{First: 0, Last: 1}}},
			{Name: "sponsor", Spans: []eventspec.Span{{First: 2, Last: 3}}},
		},
		Queue: eventspec.QueueRules{Enabled: true, Identity: eventspec.ByLink},
	}
	s.Allocations[1].Release.UnixMs = 40_000
	s.Phases = []eventspec.Phase{
		{
			Name:          "presale",
			Audience:      eventspec.ForCodes,
			Allocations:   []holdfast.AllocationIndex{1},
			SeatsPerOrder: 2,
			WaitingRoom:   true,
			JoinLeadMs:    5_000,
		},
		{Name: "general", SeatsPerPerson: 4, WaitingRoom: true, JoinLeadMs: 3_000},
	}
	s.Phases[0].Opens.UnixMs = 10_000
	s.Phases[0].Closes.UnixMs = 20_000
	s.Phases[1].Opens.UnixMs = 30_000
	return s
}

func TestPhasesFollowTheClock(t *testing.T) {
	s := twoPhases()
	if err := s.Validate(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		ms, next int64
		phase    int
		soldAs   []holdfast.AllocationIndex
	}{
		// The seats of allocation i (a group of seats set aside) are sold as allocation soldAs[i]. In the presale, the
		// members' seats (1) are sold as public (0). The public seats map to allocation 3, which does not exist, so
		// nobody can buy them.
		{0, 5_000, 0, []holdfast.AllocationIndex{3, 0, 2}},
		{5_000, 10_000, 0, []holdfast.AllocationIndex{3, 0, 2}},
		{19_999, 20_000, 0, []holdfast.AllocationIndex{3, 0, 2}},
		{20_000, 27_000, 1, nil},
		{27_000, 30_000, 1, nil},
		{40_000, 0, 1, []holdfast.AllocationIndex{0, 1, 0}},
	} {
		phase := s.PhaseAt(c.ms)
		next := s.NextChangeMs(c.ms)
		soldAs := s.AllocationsAt(c.ms)
		if phase != c.phase || next != c.next ||
			!slices.Equal(soldAs, c.soldAs) {
			t.Errorf("at %d: phase %d, next change %d, allocations %v; want %+v", c.ms, phase, next, soldAs, c)
		}
	}
	s.Phases[0].Closes.UnixMs = 0
	if end := s.PhaseEndMs(0); end != 27_000 {
		t.Errorf("the presale ends at %d, want the opening of the next waiting room", end)
	}
	rules, queue := s.RulesIn(1)
	if rules.SeatsPerBuyer != 4 || rules.SeatsPerHold != 0 || !queue.Enabled || queue.OpensMs != 27_000 ||
		queue.DrawMs != 30_000 {
		t.Errorf("the general sale has %+v and %+v", rules, queue)
	}
	if _, queue = s.RulesIn(2); queue.Enabled || queue.Identity != eventspec.ByLink {
		t.Errorf("after the last phase the queue rules are %+v; want queue.Enabled = false, queue.Identity = %v",
			queue, eventspec.ByLink)
	}
}

func TestPhasesNameTheField(t *testing.T) {
	for _, c := range []struct {
		field string
		set   func(*eventspec.Spec)
	}{
		// Invalid: the second phase's waiting room opens 3 s before the phase, at 19.999 s, but the first phase closes
		// only at 20 s.
		{"phases[1].opens", func(s *eventspec.Spec) { s.Phases[1].Opens.UnixMs = 22_999 }},
		{"", func(s *eventspec.Spec) { s.Phases[1].Opens.UnixMs = 23_000 }},
		{"phases[0].opens", func(s *eventspec.Spec) { s.Phases[0].Opens = eventspec.LocalTime{} }},
		{"phases[0].closes", func(s *eventspec.Spec) { s.Phases[0].Closes.UnixMs = 10_000 }},
		{"phases[1].name", func(s *eventspec.Spec) { s.Phases[1].Name = "presale" }},
		{"phases[0].allocations", func(s *eventspec.Spec) { s.Phases[0].Allocations[0] = 3 }},
		{"phases[0].audience", func(s *eventspec.Spec) { s.Phases[0].Audience = eventspec.ForAddresses }},
		{"phases[0].audience", func(s *eventspec.Spec) {
			s.Phases[0].Audience = eventspec.ForAddresses
			s.Phases[0].Addresses = []holdfast.AccessCode{{1}}
			s.Queue.Identity = eventspec.Anonymous
		}},
		{"phases[0].join", func(s *eventspec.Spec) { s.Phases[0].WaitingRoom = false }},
		{"queue", func(s *eventspec.Spec) { s.Queue = eventspec.QueueRules{} }},
		{"queue", func(s *eventspec.Spec) { s.Queue.SaleMs = 1 }},
		{"allocations[0].owner", func(s *eventspec.Spec) { s.Allocations[0].Owner = "\n" }},
	} {
		s := twoPhases()
		c.set(&s)
		if err := s.Validate(); (err != nil || c.field != "") && fieldOf(err) != c.field {
			t.Errorf("want an error for %q: %v", c.field, err)
		}
	}
}

func TestTheLongestListOfAddressesIsAccepted(t *testing.T) {
	s := twoPhases()
	p := &s.Phases[0]
	p.Audience = eventspec.ForAddresses
	for i := range eventspec.PhaseAddressesMax {
		p.Addresses = append(p.Addresses, holdfast.AccessCode{byte(i >> 8), byte(i), 1})
	}
	again, err := eventspec.Decode(s.Append(nil))
	if err != nil || !bytes.Equal(again.Append(nil), s.Append(nil)) {
		t.Errorf("the largest list of addresses: %v", err)
	}
	p.Addresses = append(p.Addresses, holdfast.AccessCode{0xFF})
	if err := s.Validate(); fieldOf(err) != "phases" {
		t.Errorf("one more address: %v", err)
	}
}

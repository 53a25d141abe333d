package command_test

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// phases adds random sale phases to s, and gives its allocations random owners and release dates.
func phases(t *rapid.T, s *command.EventSpec) {
	at := rapid.Int64Range(1, 1<<40)
	for i := range s.Allocations {
		a := &s.Allocations[i]
		a.Owner = rapid.StringMatching(`[A-Z]{0,4}`).Draw(t, "owner")
		if i+1 != int(s.Accessible.Allocation) {
			a.Release.UnixMs = rapid.SampledFrom([]int64{0, 1, 1 << 41}).Draw(t, "release")
		}
	}
	if rapid.Bool().Draw(t, "without phases") {
		return
	}
	s.Queue.OpensMs, s.Queue.DrawMs, s.Queue.SaleMs, s.Queue.Beacon.Round = 0, 0, 0, 0
	end := int64(command.DurationMsMax)
	for _, name := range rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,9}`), 1, 4, rapid.ID).Draw(t, "phases") {
		p := command.Phase{Name: name, SeatsPerOrder: rapid.Uint8Max(64).Draw(t, "per order"), SeatsPerPerson: rapid.Uint16().Draw(t, "per person")}
		if p.WaitingRoom = s.Queue.Enabled && rapid.Bool().Draw(t, "waiting room"); p.WaitingRoom {
			p.JoinLeadMs = rapid.Uint32Max(command.DurationMsMax).Draw(t, "join")
		}
		p.Opens.UnixMs = end + command.DurationMsMax + at.Draw(t, "opens")
		if end = p.Opens.UnixMs + at.Draw(t, "closes"); rapid.Bool().Draw(t, "has an end") {
			p.Closes.UnixMs = end
		}
		if p.Audience = rapid.SampledFrom([]command.Audience{command.ForEveryone, command.ForCodes}).Draw(t, "audience"); s.Queue.Identity == command.ByLink && rapid.Bool().Draw(t, "addresses") {
			p.Audience = command.ForAddresses
			for i := range rapid.IntRange(1, 3).Draw(t, "count") {
				p.Addresses = append(p.Addresses, holdfast.AccessCode{byte(i + 1)})
			}
		}
		for a := range holdfast.AllocationIndex(1 + len(s.Allocations)) {
			if accessible := a != holdfast.Public && a == s.Accessible.Allocation; !accessible && rapid.Bool().Draw(t, "on sale") {
				p.Allocations = append(p.Allocations, a)
			}
		}
		s.Phases = append(s.Phases, p)
	}
}

func putCodes(t *rapid.T) *command.PutCodes {
	c := &command.PutCodes{Header: header(t, command.KindPutCodes), Codes: []holdfast.AccessCode{{1}, id16(t, "code")}}
	c.Codes[1][15] |= 1
	if c.Revoked = rapid.Bool().Draw(t, "revoked"); !c.Revoked {
		// slices.Concat turns an empty seat list into nil, so that it compares equal to the decoded command's.
		c.UsesMax, c.Phase, c.Allocation, c.Seats = rapid.Uint32().Draw(t, "uses"), rapid.Uint8().Draw(t, "phase"), allocation(t), slices.Concat(seats(t, 0, 64))
		c.PriceType = holdfast.PriceTypeIndex(rapid.Uint8Max(3).Draw(t, "price type"))
	}
	return c
}

// The hashes of access codes and mail addresses must never change, because shards have stored them.
func TestCodesAreStable(t *testing.T) {
	code, address := command.AccessCodeOf("gold-2027 ab"), command.AddressCodeOf(" Ann@Example.org")
	if code != command.AccessCodeOf("GOLD2027AB") || code.String() != "code_ef9760cd73a57f1ff25b0188609f4c92" {
		t.Errorf("the access code is %s", code)
	}
	if address != command.AddressCodeOf("ann@example.org") || address.String() != "code_fa1c4d9580b351d8546c637c5f7c745c" {
		t.Errorf("the mail address is %s", address)
	}
}

// twoPhases returns an event with two phases. The members' presale runs from 10 s to 20 s, and its waiting room opens
// at 5 s. The general sale starts at 30 s, and its waiting room opens at 27 s. At 40 s, the sponsor's seats go on
// general sale.
func twoPhases() command.EventSpec {
	s := command.EventSpec{Name: "gala", Currency: "eur", Tiers: []command.Tier{{Name: "all"}}, Sections: []command.Section{{Name: "floor", Capacity: 9}},
		Allocations: []command.Allocation{{Name: "members", Spans: []command.Span{{First: 0, Last: 1}}}, {Name: "sponsor", Spans: []command.Span{{First: 2, Last: 3}}}},
		Queue:       command.QueueRules{Enabled: true, Identity: command.ByLink}}
	s.Allocations[1].Release.UnixMs = 40_000
	s.Phases = []command.Phase{
		{Name: "presale", Audience: command.ForCodes, Allocations: []holdfast.AllocationIndex{1}, SeatsPerOrder: 2, WaitingRoom: true, JoinLeadMs: 5_000},
		{Name: "general", SeatsPerPerson: 4, WaitingRoom: true, JoinLeadMs: 3_000},
	}
	s.Phases[0].Opens.UnixMs, s.Phases[0].Closes.UnixMs, s.Phases[1].Opens.UnixMs = 10_000, 20_000, 30_000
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
		if phase, next, soldAs := s.PhaseAt(c.ms), s.NextChangeMs(c.ms), s.AllocationsAt(c.ms); phase != c.phase || next != c.next || !slices.Equal(soldAs, c.soldAs) {
			t.Errorf("at %d: phase %d, next change %d, allocations %v; want %+v", c.ms, phase, next, soldAs, c)
		}
	}
	s.Phases[0].Closes.UnixMs = 0
	if end := s.PhaseEndMs(0); end != 27_000 {
		t.Errorf("the presale ends at %d, want the opening of the next waiting room", end)
	}
	rules, queue := s.RulesIn(1)
	if rules.SeatsPerBuyer != 4 || rules.SeatsPerHold != 0 || !queue.Enabled || queue.OpensMs != 27_000 || queue.DrawMs != 30_000 {
		t.Errorf("the general sale has %+v and %+v", rules, queue)
	}
	if _, queue = s.RulesIn(2); queue.Enabled || queue.Identity != command.ByLink {
		t.Errorf("after the last phase the queue rules are %+v", queue)
	}
}

func TestPhasesNameTheField(t *testing.T) {
	for _, c := range []struct {
		field string
		set   func(*command.EventSpec)
	}{
		// Invalid: the second phase's waiting room opens 3 s before the phase, at 19.999 s, but the first phase closes
		// only at 20 s.
		{"phases[1].opens", func(s *command.EventSpec) { s.Phases[1].Opens.UnixMs = 22_999 }},
		{"", func(s *command.EventSpec) { s.Phases[1].Opens.UnixMs = 23_000 }},
		{"phases[0].opens", func(s *command.EventSpec) { s.Phases[0].Opens = command.LocalTime{} }},
		{"phases[0].closes", func(s *command.EventSpec) { s.Phases[0].Closes.UnixMs = 10_000 }},
		{"phases[1].name", func(s *command.EventSpec) { s.Phases[1].Name = "presale" }},
		{"phases[0].allocations", func(s *command.EventSpec) { s.Phases[0].Allocations[0] = 3 }},
		{"phases[0].audience", func(s *command.EventSpec) { s.Phases[0].Audience = command.ForAddresses }},
		{"phases[0].audience", func(s *command.EventSpec) {
			s.Phases[0].Audience, s.Phases[0].Addresses, s.Queue.Identity = command.ForAddresses, []holdfast.AccessCode{{1}}, command.Anonymous
		}},
		{"phases[0].join", func(s *command.EventSpec) { s.Phases[0].WaitingRoom = false }},
		{"queue", func(s *command.EventSpec) { s.Queue = command.QueueRules{} }},
		{"queue", func(s *command.EventSpec) { s.Queue.SaleMs = 1 }},
		{"allocations[0].owner", func(s *command.EventSpec) { s.Allocations[0].Owner = "\n" }},
	} {
		s := twoPhases()
		c.set(&s)
		if err := s.Validate(); (err != nil || c.field != "") && fieldOf(err) != c.field {
			t.Errorf("want an error for %q: %v", c.field, err)
		}
	}
}

func TestLargestPhasesFitTheirBlock(t *testing.T) {
	s := twoPhases()
	p := &s.Phases[0]
	p.Audience = command.ForAddresses
	for i := range command.PhaseAddressesMax {
		p.Addresses = append(p.Addresses, holdfast.AccessCode{byte(i >> 8), byte(i), 1})
	}
	again, err := command.DecodeSpec(s.Append(nil))
	if err != nil || !bytes.Equal(again.Append(nil), s.Append(nil)) {
		t.Errorf("the largest list of addresses: %v", err)
	}
	p.Addresses = append(p.Addresses, holdfast.AccessCode{0xFF})
	if err := s.Validate(); fieldOf(err) != "phases" {
		t.Errorf("one more address: %v", err)
	}
}

package eventspec

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Phase is a period of an event's sale, such as a presale. It defines who may buy which seats. Phases start and end
// automatically by the shard's wall clock, and nothing is on sale between them. An event without phases has a single
// sale for everyone.
type Phase struct {
	Name  string    `cbor:"1,keyasint,omitzero"`
	Opens LocalTime `cbor:"2,keyasint,omitzero"`
	// Closes is optional. By default a phase ends when the next phase or its waiting room opens, and the last phase
	// never ends.
	Closes   LocalTime `cbor:"3,keyasint,omitzero"`
	Audience Audience  `cbor:"4,keyasint,omitzero"`
	// Addresses lists who may buy if Audience is ForAddresses. It holds the hashes of their email addresses (see
	// Address.AccessCode in client/email), sorted.
	Addresses []holdfast.AccessCode `cbor:"5,keyasint,omitempty"`
	// Allocations lists the pools of seats that this phase sells, in ascending order. Empty means the public seats.
	Allocations []holdfast.AllocationIndex `cbor:"6,keyasint,omitempty"`
	// SeatsPerOrder and SeatsPerPerson, if not 0, override the limits in HoldRules. The limit per person counts all of a
	// buyer's seats for the event, including those from earlier phases.
	SeatsPerOrder  uint8  `cbor:"7,keyasint,omitzero"`
	SeatsPerPerson uint16 `cbor:"8,keyasint,omitzero"`
	// WaitingRoom makes visitors queue for this phase, under the rules in Spec.Queue. When the phase opens, a
	// lottery puts the waiting visitors in random order.
	WaitingRoom bool `cbor:"9,keyasint,omitzero"`
	// How long before Opens visitors may join the queue; 0 means 30 minutes.
	JoinLeadMs uint32 `cbor:"10,keyasint,omitzero"`
	// Ballot gives the phase's seats away by a draw among those who enter, instead of to whoever holds them first.
	Ballot BallotRules `cbor:"11,keyasint,omitzero"`
	// ID stays when the phase is renamed. It is optional in a written spec: see Spec.WithIDs.
	ID string `cbor:"12,keyasint,omitzero"`
	// AttendedBefore is a day at the venue, such as 2027-01-31. It is set if Audience is ForAttendees.
	AttendedBefore string `cbor:"13,keyasint,omitzero"`
}

// Audience says who may buy in a phase.
type Audience uint8

// The groups of buyers to which a phase can be open.
const (
	ForEveryone  Audience = 0
	ForCodes     Audience = 1 // holders of an access code
	ForAddresses Audience = 2 // people who have confirmed one of Phase.Addresses
	// ForAttendees: people who have confirmed an address with which they attended an event of the organization before
	// Phase.AttendedBefore.
	ForAttendees Audience = 3
)

// AttendeeCode is the access code with which a program vouches that a buyer belongs to ForAttendees. No typed code has this hash.
var AttendeeCode = holdfast.AccessCode{1}

// NeedsAddress reports whether buyers show that they belong to the audience by confirming an email address.
func (a Audience) NeedsAddress() bool { return a == ForAddresses || a == ForAttendees }

// Limits and defaults of phases.
const (
	PhasesMax         = 16
	PhaseAddressesMax = 3_000 // total over all phases; use access codes for longer lists
	JoinLeadMsDefault = 1_800_000
)

// BeginsMs returns the Unix time in milliseconds at which the phase opens or, if it has a waiting room, at which
// visitors may join the queue.
func (p *Phase) BeginsMs() int64 {
	switch {
	case !p.WaitingRoom:
		return p.Opens.UnixMs
	case p.JoinLeadMs == 0:
		return p.Opens.UnixMs - JoinLeadMsDefault
	}
	return p.Opens.UnixMs - int64(p.JoinLeadMs)
}

// PhaseEndMs returns when phase i ends, in Unix milliseconds, or 0 if it never ends.
func (s *Spec) PhaseEndMs(i int) int64 {
	if s.Phases[i].Closes.UnixMs == 0 && i+1 < len(s.Phases) {
		return s.Phases[i+1].BeginsMs()
	}
	return s.Phases[i].Closes.UnixMs
}

// PhaseAt returns the index of the phase that is open at Unix time ms or, between phases, of the next phase. It returns
// len(s.Phases) after the last phase, and for events without phases.
func (s *Spec) PhaseAt(ms int64) int {
	for i := range s.Phases {
		if end := s.PhaseEndMs(i); end == 0 || ms < end {
			return i
		}
	}
	return len(s.Phases)
}

// RulesIn returns the sale rules and queue rules that apply in the given phase. For a phase without a waiting room, the
// queue rules are disabled but keep their Identity field: the ticket limit per person works only if all phases identify
// buyers in the same way.
func (s *Spec) RulesIn(phase int) (HoldRules, QueueRules) {
	rules := s.HoldRules
	queue := s.Queue
	if len(s.Phases) == 0 {
		return rules, queue
	}
	queue.Enabled = false
	if phase >= len(s.Phases) {
		return rules, queue
	}
	p := &s.Phases[phase]
	if p.SeatsPerOrder != 0 {
		rules.SeatsPerHold = p.SeatsPerOrder
	}
	if p.SeatsPerPerson != 0 {
		rules.SeatsPerBuyer = p.SeatsPerPerson
	}
	if p.WaitingRoom {
		queue.Enabled = true
		queue.OpensMs = p.BeginsMs()
		queue.DrawMs = p.Opens.UnixMs
	}
	return rules, queue
}

// AllocationName returns the name of an allocation, which must exist. For holdfast.Public it returns "public".
func (s *Spec) AllocationName(a holdfast.AllocationIndex) string {
	if a == holdfast.Public {
		return PublicName
	}
	return s.Allocations[a-1].Name
}

// AllocationID returns the id of an allocation, which must exist. For holdfast.Public it returns "".
func (s *Spec) AllocationID(a holdfast.AllocationIndex) string {
	if a == holdfast.Public {
		return ""
	}
	return s.Allocations[a-1].ID
}

// AllocationsAt says which allocations (pools of seats, such as those kept for members) are on sale at Unix time ms.
// The seats of allocation i are sold to buyers who ask for allocation result[i]. For example, during a members'
// presale, the members' allocation maps to Public, so a buyer who asks for ordinary seats gets the members' seats.
//
// If the current phase does not sell the public seats, Public maps to an out-of-range index that nobody can request.
// Allocations past their Release time are treated like Public. A nil result means that each allocation maps to itself.
func (s *Spec) AllocationsAt(ms int64) []holdfast.AllocationIndex {
	offered := []holdfast.AllocationIndex{holdfast.Public}
	if phase := s.PhaseAt(ms); phase < len(s.Phases) && len(s.Phases[phase].Allocations) > 0 {
		offered = s.Phases[phase].Allocations
	}
	public := holdfast.Public
	changed := false
	if !slices.Contains(offered, holdfast.Public) {
		public = holdfast.AllocationIndex(len(s.Allocations) + 1)
		changed = true
	}
	soldAs := []holdfast.AllocationIndex{public}
	for i := range s.Allocations {
		as := holdfast.AllocationIndex(i + 1)
		released := s.Allocations[i].Release.UnixMs
		switch {
		case slices.Contains(offered, as):
			as = holdfast.Public
			changed = true
		case released != 0 && released <= ms:
			as = public
			changed = true
		}
		soldAs = append(soldAs, as)
	}
	if !changed {
		return nil
	}
	return soldAs
}

// NextChangeMs returns the next time after ms at which a phase or its waiting room opens, a phase or its ballot
// closes, or an allocation is released; 0 means none.
func (s *Spec) NextChangeMs(ms int64) (next int64) {
	at := func(when int64) {
		if when > ms && (next == 0 || when < next) {
			next = when
		}
	}
	for i := range s.Phases {
		at(s.Phases[i].BeginsMs())
		at(s.Phases[i].Opens.UnixMs)
		at(s.Phases[i].Ballot.Closes.UnixMs)
		at(s.PhaseEndMs(i))
	}
	for i := range s.Allocations {
		at(s.Allocations[i].Release.UnixMs)
	}
	return next
}

// MoreTicketsMs returns the next time after ms at which unsold seats go on public sale that AllocationsAt does not offer
// at ms; 0 means never. counts has the seats of the public sale and of each allocation, by holdfast.AllocationIndex.
func (s *Spec) MoreTicketsMs(ms int64, counts []holdfast.Counts) int64 {
	offered := func(soldAs []holdfast.AllocationIndex, i int) bool {
		return soldAs == nil && i == int(holdfast.Public) || soldAs != nil && soldAs[i] == holdfast.Public
	}
	now := s.AllocationsAt(ms)
	for at := s.NextChangeMs(ms); at != 0 && !s.IsOver(at); at = s.NextChangeMs(at) {
		if phase := s.PhaseAt(at); len(s.Phases) > 0 && (phase == len(s.Phases) || at < s.Phases[phase].Opens.UnixMs) {
			continue // nothing is on sale outside of the phases
		}
		then := s.AllocationsAt(at)
		for i, n := range counts {
			if n.Available+n.Held+n.Paying > 0 && offered(then, i) && !offered(now, i) {
				return at
			}
		}
	}
	return 0
}

func (s *Spec) validatePhases() error {
	if len(s.Phases) > PhasesMax {
		return invalid("phases", "%d, at most %d", len(s.Phases), PhasesMax)
	}
	if len(s.Phases) > 0 && (s.Queue.OpensMs != 0 || s.Queue.DrawMs != 0 || s.Queue.SaleMs != 0) {
		return invalid("queue", "the phases open the sale and the waiting room: remove the times of the queue")
	}
	names := map[string]bool{}
	addresses := 0
	for i := range s.Phases {
		field := fmt.Sprintf("phases[%d]", i)
		if err := validUnique(field+".name", s.Phases[i].Name, names); err != nil {
			return err
		}
		if err := s.validatePhase(field, i); err != nil {
			return err
		}
		if err := s.validateBallot(field+".ballot", i); err != nil {
			return err
		}
		addresses += len(s.Phases[i].Addresses)
	}
	if addresses > PhaseAddressesMax {
		return invalid("phases", "%d email addresses in all, at most %d: give access codes to longer lists",
			addresses, PhaseAddressesMax)
	}
	if a := s.Accessible.Allocation; a != holdfast.Public && int(a) <= len(s.Allocations) &&
		s.Allocations[a-1].Release.IsSet() {
		return invalid("accessible", "these seats are on sale in every phase: they cannot have a release time")
	}
	for i := range s.Allocations {
		if !isLabel(s.Allocations[i].Owner) {
			return invalid(fmt.Sprintf("allocations[%d].owner", i),
				"at most %d characters, and no control characters", holdfast.LabelMax)
		}
	}
	return nil
}

func (s *Spec) validatePhase(field string, i int) error {
	p := &s.Phases[i]
	switch {
	case !p.Opens.IsSet():
		return invalid(field+".opens", "a phase needs an opening time")
	case p.Closes.IsSet() && p.Closes.UnixMs <= p.Opens.UnixMs:
		return invalid(field+".closes", "phase %q must close after it opens", p.Name)
	case p.JoinLeadMs > DurationMsMax || p.JoinLeadMs != 0 && !p.WaitingRoom:
		return invalid(field+".join", "at most a day, and only with a waiting room")
	case p.BeginsMs() <= 0:
		return invalid(field+".opens", "the waiting room would open before 1970")
	case i > 0 && p.BeginsMs() <= s.Phases[i-1].Opens.UnixMs, i > 0 && p.BeginsMs() < s.Phases[i-1].Closes.UnixMs:
		what := "it"
		if p.WaitingRoom {
			what = "its waiting room"
		}
		return invalid(field+".opens",
			"%s would open before phase %q has closed; phases must be in order and must not overlap",
			what, s.Phases[i-1].Name)
	case p.SeatsPerOrder > holdfast.UnitsPerHoldMax:
		return invalid(field+".seats_per_order", "%d, at most %d", p.SeatsPerOrder, holdfast.UnitsPerHoldMax)
	case p.WaitingRoom && !s.Queue.Enabled:
		return invalid("queue", "phase %q has a waiting room, so the event needs queue rules", p.Name)
	case p.Audience > ForAttendees:
		return invalid(field+".audience", "unknown audience %d", p.Audience)
	case (p.Audience == ForAddresses) != (len(p.Addresses) > 0):
		return invalid(field+".audience", "%d email addresses for audience %d", len(p.Addresses), p.Audience)
	case p.Audience == ForAttendees && !isLocalTime(p.AttendedBefore+" 00:00"):
		return invalid(field+".attended_before", "a phase for earlier attendees needs a day, such as 2027-01-31")
	case p.Audience != ForAttendees && p.AttendedBefore != "":
		return invalid(field+".attended_before", "only a phase for earlier attendees has it")
	case p.Audience.NeedsAddress() && s.Queue.Identity != ByLink:
		return invalid(field+".audience", "buyers must confirm their email address: set the queue's identity to link")
	}
	for j, a := range p.Allocations {
		if int(a) > len(s.Allocations) || j > 0 && a <= p.Allocations[j-1] {
			return invalid(field+".allocations", "allocation %d is unknown or named twice", a)
		}
		if a != holdfast.Public && a == s.Accessible.Allocation {
			return invalid(field+".allocations",
				"buyers who need accessible seats may buy them in every phase: do not name them")
		}
	}
	for j := range p.Addresses {
		if j > 0 && bytes.Compare(p.Addresses[j-1][:], p.Addresses[j][:]) >= 0 {
			return invalid(field+".audience", "an email address is named twice")
		}
	}
	return nil
}

// SellsToEveryone reports whether a buyer without a code can get available seats of an allocation, at the time fromMs or later
// before the event starts. Wheelchair spaces count, because nobody has to prove the need.
func (s *Spec) SellsToEveryone(a holdfast.AllocationIndex, fromMs int64) bool {
	sellsAt := func(ms int64) bool {
		phase := s.PhaseAt(ms)
		if len(s.Phases) > 0 && (phase == len(s.Phases) || s.Phases[phase].Audience != ForEveryone) {
			return false
		}
		soldAs := a
		if all := s.AllocationsAt(ms); all != nil {
			soldAs = all[a]
		}
		return soldAs == holdfast.Public || a != holdfast.Public && a == s.Accessible.Allocation
	}
	moments := []int64{fromMs}
	for _, phase := range s.Phases {
		moments = append(moments, phase.Opens.UnixMs)
	}
	if a != holdfast.Public {
		moments = append(moments, s.Allocations[a-1].Release.UnixMs)
	}
	return slices.ContainsFunc(moments, func(ms int64) bool {
		return ms >= fromMs && (!s.Details.Starts.IsSet() || ms < s.Details.Starts.UnixMs) && sellsAt(ms)
	})
}

// HasLimitPerPerson reports whether the event, or one of its phases, limits the tickets of a person.
func (s *Spec) HasLimitPerPerson() bool {
	return s.HoldRules.SeatsPerBuyer > 0 || slices.ContainsFunc(s.Phases, func(p Phase) bool { return p.SeatsPerPerson > 0 })
}

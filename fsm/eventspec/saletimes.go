package eventspec

import (
	"fmt"
	"slices"
)

// This file keeps the times that are relative to an event's start in step with it.

// OffsetMsMax limits LocalTime.OffsetMs in both directions.
const OffsetMsMax = 3 * 366 * dayMs

// SaleTimeKind says what happens at a SaleTime.
type SaleTimeKind uint8

// The kinds of times of a sale.
const (
	PhaseOpens SaleTimeKind = iota
	PhaseCloses
	BallotCloses
	AllocationReleased
	PriceStepEnds
)

// SaleTime points to a time of an event that can be fixed or relative.
type SaleTime struct {
	Kind  SaleTimeKind
	Index int    // of its phase, allocation or price step
	Name  string // of that part
	Tier  string // of a price step
	Time  *LocalTime
}

// Field returns the time's path in an event file.
func (t SaleTime) Field() string {
	return fmt.Sprintf([...]string{
		PhaseOpens:         "phases[%d].opens",
		PhaseCloses:        "phases[%d].closes",
		BallotCloses:       "phases[%d].ballot.closes",
		AllocationReleased: "allocations[%d].release",
		PriceStepEnds:      "price_steps[%d].until",
	}[t.Kind], t.Index)
}

// SaleTimes returns the times of the phases, allocations and price steps, set or not. They point into slices that other
// specs may share.
func (s *Spec) SaleTimes() (all []SaleTime) {
	for i := range s.Phases {
		p := &s.Phases[i]
		all = append(all, SaleTime{Kind: PhaseOpens, Index: i, Name: p.Name, Time: &p.Opens},
			SaleTime{Kind: PhaseCloses, Index: i, Name: p.Name, Time: &p.Closes},
			SaleTime{Kind: BallotCloses, Index: i, Name: p.Name, Time: &p.Ballot.Closes})
	}
	for i := range s.Allocations {
		a := &s.Allocations[i]
		all = append(all, SaleTime{Kind: AllocationReleased, Index: i, Name: a.Name, Time: &a.Release})
	}
	for i := range s.Prices.Steps {
		step := &s.Prices.Steps[i]
		t := SaleTime{Kind: PriceStepEnds, Index: i, Name: step.Name, Time: &step.Until}
		if tier := int(step.Tier.Index()); tier < len(s.Tiers) {
			t.Tier = s.Tiers[tier].Name
		}
		all = append(all, t)
	}
	return all
}

// editSaleTimes calls edit for each of SaleTimes, in copies of their slices.
func (s *Spec) editSaleTimes(edit func(SaleTime)) {
	s.Phases = slices.Clone(s.Phases)
	s.Allocations = slices.Clone(s.Allocations)
	s.Prices.Steps = slices.Clone(s.Prices.Steps)
	for _, t := range s.SaleTimes() {
		edit(t)
	}
}

func (s *Spec) hasRelativeTimes() bool {
	return slices.ContainsFunc(s.SaleTimes(), func(t SaleTime) bool { return t.Time.Relative })
}

// ResolveTimes sets the times that follow from others: a festival's start and end from its days, and then the relative
// times from the start. It changes no slice that s shares.
func (s *Spec) ResolveTimes() {
	if len(s.Days) > 0 {
		s.Details.Starts = s.Days[0].Starts
		s.Details.Ends = s.Days[len(s.Days)-1].Ends
	}
	if !s.hasRelativeTimes() {
		return
	}
	s.editSaleTimes(func(t SaleTime) {
		if t.Time.Relative {
			t.Time.UnixMs = s.Details.Starts.UnixMs + t.Time.OffsetMs
		}
	})
}

// KeepPastTimes undoes ResolveTimes for the relative times that buyers have acted on, unless the organizer has changed
// their distance. So a new start neither closes a phase that has begun, nor brings back an early price. Only the end of
// the last phase always moves, because the sale must go on until the new date.
//
// old is the event before the change. The phase with the index committed counts as begun; it may be -1.
func (s *Spec) KeepPastTimes(old *Spec, nowMs int64, committed int) {
	if !s.hasRelativeTimes() {
		return
	}
	before := old.SaleTimes()
	s.editSaleTimes(func(t SaleTime) {
		owner := s.ownerOf(t)
		at := slices.IndexFunc(before, func(was SaleTime) bool {
			return was.Kind == t.Kind && old.ownerOf(was) == owner && was.Time.Relative &&
				was.Time.OffsetMs == t.Time.OffsetMs
		})
		if at < 0 || !t.Time.Relative {
			return
		}
		was := before[at]
		stays := was.Time.UnixMs <= nowMs
		switch t.Kind {
		case PhaseOpens, BallotCloses:
			stays = was.Index == committed || old.Phases[was.Index].BeginsMs() <= nowMs
		case PhaseCloses:
			stays = stays && (t.Index+1 < len(s.Phases) || s.Phases[t.Index].IsBallot())
		}
		if stays {
			*t.Time = *was.Time
		}
	})
}

// timeOwner identifies the phase, the allocation or the price step of a SaleTime across versions of an event.
type timeOwner struct {
	id   string // for a price step, that of its tier
	step string // the name of a price step
}

func (s *Spec) ownerOf(t SaleTime) timeOwner {
	switch t.Kind {
	case AllocationReleased:
		return timeOwner{id: s.Allocations[t.Index].ID}
	case PriceStepEnds:
		return timeOwner{id: s.Tiers[s.Prices.Steps[t.Index].Tier.Index()].ID, step: t.Name}
	}
	return timeOwner{id: s.Phases[t.Index].ID}
}

func (s *Spec) validateRelativeTimes() error {
	fixed := s.Details.times()
	for i := range s.Days {
		field := fmt.Sprintf("days[%d]", i)
		fixed = append(fixed, detail[LocalTime]{field + ".starts", &s.Days[i].Starts},
			detail[LocalTime]{field + ".ends", &s.Days[i].Ends})
	}
	for _, t := range fixed {
		if t.value.Relative || t.value.OffsetMs != 0 {
			return invalid(t.field, "this needs a date and a time; only the times of the sale can be relative to the start")
		}
	}
	for _, t := range s.SaleTimes() {
		switch at := t.Time; {
		case !at.Relative && at.OffsetMs == 0:
		case !s.Details.Starts.IsSet():
			return invalid(t.Field(), "a time that is relative to the start needs the event's start")
		case !at.Relative || at.Local != "" || at.UnixMs <= 0 || at.OffsetMs < -OffsetMsMax || at.OffsetMs > OffsetMsMax:
			return invalid(t.Field(), "a relative time is at most three years from the start")
		}
	}
	return s.validateNoOvertaking()
}

// validateNoOvertaking refuses a fixed time of a phase after a relative one, which a postponement could move past it.
func (s *Spec) validateNoOvertaking() error {
	followsRelative := false
	for i := range s.Phases {
		p := &s.Phases[i]
		for _, t := range []SaleTime{{Kind: PhaseOpens, Time: &p.Opens}, {Kind: BallotCloses, Time: &p.Ballot.Closes},
			{Kind: PhaseCloses, Time: &p.Closes}} {
			if followsRelative && t.Time.IsSet() && !t.Time.Relative {
				t.Index = i
				return invalid(t.Field(), "an earlier time of the phases moves with the date, and could pass this one: "+
					"make this relative too, or that one fixed")
			}
			followsRelative = followsRelative || t.Time.Relative
		}
	}
	return nil
}

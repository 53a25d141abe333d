package eventfile

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// This file reads and writes the phases of a sale, such as a presale.

// Phase is a part of the sale, such as a presale.
type Phase struct {
	// What buyers read.
	Name string `yaml:"name,omitempty" jsonschema:"required" example:"Members' presale"`
	// Keeps its access codes with it when `name` changes. Without it, a new name is a new entry.
	ID string `yaml:"id,omitempty" example:"presale"`
	// When the sale opens for this phase: a fixed time, or one that moves with the date, such as `30d before start`.
	Opens Time `yaml:"opens,omitempty" jsonschema:"required" example:"2027-01-12 10:00"`
	// When it closes, such as `1h before start`. Without it, when the next phase or its waiting room opens.
	Closes Time `yaml:"closes,omitempty" example:"2027-01-14 22:00"`
	// Who may buy: `everyone`, `codes` for buyers with an access code (see `holdfast code`), `attendees` of
	// earlier events, or a list of email addresses. For the last two, set the queue's `identity: link`.
	Audience Audience `yaml:"audience,omitempty" default:"everyone" example:"codes"`
	// For `audience: attendees`: buyers must have been to one of the organization's events before this day.
	AttendedBefore string `yaml:"attended_before,omitempty" example:"2027-01-01"`
	// Names of the allocations that are on sale. `public` are the seats that are in no allocation.
	Allocations []string `yaml:"allocations,omitempty" default:"public" example:"[public, members]"`
	// Largest order, instead of `rules.seats_per_hold`.
	SeatsPerOrder uint8 `yaml:"seats_per_order,omitempty" max:"UnitsPerHoldMax" example:"4"`
	// How many seats of the event one buyer may have, earlier phases included, instead of `rules.seats_per_buyer`.
	SeatsPerPerson uint16 `yaml:"seats_per_person,omitempty" example:"4"`
	// Buyers wait in a queue of this phase, by the rules in `queue`. The order is drawn when the phase opens.
	WaitingRoom bool `yaml:"waiting_room,omitempty"`
	// How long before the phase opens buyers can join its waiting room.
	JoinBefore time.Duration `yaml:"join_before,omitempty" default:"JoinLeadMsDefault" example:"1h"`
	// Makes the phase a ballot: visitors enter a wish, and a draw gives out the seats. It then has no waiting room.
	Ballot *Ballot `yaml:"ballot,omitempty"`
}

func (f *Phase) links(spec any) []link {
	s := spec.(*eventspec.Phase)
	return []link{
		{&f.Name, &s.Name},
		{&f.ID, &s.ID},
		{&f.Opens, &s.Opens},
		{&f.Closes, &s.Closes},
		{&f.SeatsPerOrder, &s.SeatsPerOrder},
		{&f.SeatsPerPerson, &s.SeatsPerPerson},
		{&f.WaitingRoom, &s.WaitingRoom},
		{&f.JoinBefore, &s.JoinLeadMs},
	}
}

// Audience says who may buy during a sale phase: "everyone", "codes" (holders of an access code), "attendees", or a list of email
// addresses. An exported event file has hashes in place of the addresses, because the cluster stores only hashes.
type Audience []string

const (
	audienceEveryone  = "everyone"
	audienceCodes     = "codes"
	audienceAttendees = "attendees"
)

// UnmarshalYAML implements yaml.Unmarshaler.
func (a *Audience) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*a = Audience{n.Value}
		return nil
	}
	return n.Decode((*[]string)(a))
}

// MarshalYAML implements yaml.Marshaler.
func (a Audience) MarshalYAML() (any, error) {
	if len(a) == 1 && (a[0] == audienceCodes || a[0] == audienceAttendees) {
		return a[0], nil
	}
	return []string(a), nil
}

// publicAllocation is the name of the default allocation, which contains every seat not reserved for another one.
const publicAllocation = "public"

func (f *reader) readPhases(in []Phase) {
	for i := range in {
		p := &in[i]
		out := &f.spec.Phases[i]
		field := fmt.Sprintf("phases[%d]", i)
		f.fileFields[field+".join"] = field + ".join_before"
		f.readAudience(p.Audience, out, field+".audience")
		out.AttendedBefore = p.AttendedBefore
		if _, err := time.Parse(time.DateOnly, p.AttendedBefore); err != nil && p.AttendedBefore != "" {
			f.addError(field+".attended_before", "%.40q is not a day, such as 2027-01-31", p.AttendedBefore)
		}
		out.Ballot = f.readBallot(p.Ballot, field+".ballot")
		for _, name := range p.Allocations {
			out.Allocations = append(out.Allocations, f.allocationNamed(name, field+".allocations"))
		}
		slices.Sort(out.Allocations)
		if p.WaitingRoom || out.Audience.NeedsAddress() {
			f.spec.Queue.Enabled = true // such a phase needs the queue, even if the file has no queue block
		}
	}
}

func (f *reader) readAudience(in Audience, out *eventspec.Phase, field string) {
	switch {
	case len(in) == 0 || len(in) == 1 && in[0] == audienceEveryone:
		return
	case len(in) == 1 && in[0] == audienceCodes:
		out.Audience = eventspec.ForCodes
		return
	case len(in) == 1 && in[0] == audienceAttendees:
		out.Audience = eventspec.ForAttendees
		return
	}
	out.Audience = eventspec.ForAddresses
	for _, text := range in {
		code, err := holdfast.ParseAccessCode(text)
		if err != nil {
			address, err := email.Parse(text)
			if err != nil {
				f.addError(field, "%q is neither everyone, codes, attendees nor an email address", text)
			}
			code = address.AccessCode()
		}
		out.Addresses = append(out.Addresses, code)
	}
	slices.SortFunc(out.Addresses, func(a, b holdfast.AccessCode) int { return bytes.Compare(a[:], b[:]) })
}

// allocationNamed returns the index of an allocation by its name.
func (f *reader) allocationNamed(name, field string) holdfast.AllocationIndex {
	names := []string{publicAllocation}
	for _, a := range f.spec.Allocations {
		names = append(names, a.Name)
	}
	index := slices.Index(names, name)
	if index < 0 {
		f.addError(field, "there is no allocation %q%s", name, suggest.DidYouMean(name, names))
		return 0
	}
	return holdfast.AllocationIndex(index)
}

func formatPhases(out []Phase, s *eventspec.Spec) {
	for i := range s.Phases {
		p := &s.Phases[i]
		file := &out[i]
		file.Ballot = formatBallot(p)
		file.AttendedBefore = p.AttendedBefore
		switch p.Audience {
		case eventspec.ForCodes:
			file.Audience = Audience{audienceCodes}
		case eventspec.ForAttendees:
			file.Audience = Audience{audienceAttendees}
		}
		for _, a := range p.Addresses {
			file.Audience = append(file.Audience, a.String())
		}
		for _, a := range p.Allocations {
			file.Allocations = append(file.Allocations, s.AllocationName(a))
		}
	}
}

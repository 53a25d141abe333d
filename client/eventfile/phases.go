package eventfile

import (
	"bytes"
	"fmt"
	"net/mail"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/suggest"
)

// This file reads and writes the phases of a sale, such as a presale.

type phaseFile struct {
	Name           string   `yaml:"name"`
	Opens          string   `yaml:"opens"`
	Closes         string   `yaml:"closes,omitempty"`
	Audience       audience `yaml:"audience,omitempty"`
	Allocations    []string `yaml:"allocations,omitempty"`
	SeatsPerOrder  uint8    `yaml:"seats_per_order,omitempty"`
	SeatsPerPerson uint16   `yaml:"seats_per_person,omitempty"`
	WaitingRoom    bool     `yaml:"waiting_room,omitempty"`
	JoinBefore     duration `yaml:"join_before,omitempty"`
}

// audience says who may buy during a sale phase: "everyone", "codes" (holders of an access code), or a list of email
// addresses. An exported event file has hashes in place of the addresses, because the cluster stores only hashes.
type audience []string

const (
	audienceEveryone = "everyone"
	audienceCodes    = "codes"
)

// UnmarshalYAML implements yaml.Unmarshaler.
func (a *audience) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*a = audience{n.Value}
		return nil
	}
	return n.Decode((*[]string)(a))
}

// MarshalYAML implements yaml.Marshaler.
func (a audience) MarshalYAML() (any, error) {
	if len(a) == 1 && a[0] == audienceCodes {
		return a[0], nil
	}
	return []string(a), nil
}

// publicAllocation is the name of the default allocation, which contains every seat not reserved for another one.
const publicAllocation = "public"

func (f *reader) readPhases(in []phaseFile) {
	for i := range in {
		p, field := &in[i], fmt.Sprintf("phases[%d]", i)
		out := eventspec.Phase{Name: p.Name, Opens: f.time(p.Opens, field+".opens"), Closes: f.time(p.Closes, field+".closes"),
			SeatsPerOrder: p.SeatsPerOrder, SeatsPerPerson: p.SeatsPerPerson, WaitingRoom: p.WaitingRoom, JoinLeadMs: uint32(p.JoinBefore)}
		f.fileFields[field+".join"] = field + ".join_before"
		f.readAudience(p.Audience, &out, field+".audience")
		for _, name := range p.Allocations {
			out.Allocations = append(out.Allocations, f.allocationNamed(name, field+".allocations"))
		}
		slices.Sort(out.Allocations)
		if p.WaitingRoom || out.Audience == eventspec.ForAddresses {
			f.spec.Queue.Enabled = true // such a phase needs the queue, even if the file has no queue block
		}
		f.spec.Phases = append(f.spec.Phases, out)
	}
}

func (f *reader) readAudience(in audience, out *eventspec.Phase, field string) {
	switch {
	case len(in) == 0 || len(in) == 1 && in[0] == audienceEveryone:
		return
	case len(in) == 1 && in[0] == audienceCodes:
		out.Audience = eventspec.ForCodes
		return
	}
	out.Audience = eventspec.ForAddresses
	for _, text := range in {
		code, err := holdfast.ParseAccessCode(text)
		if err != nil {
			if address, err := mail.ParseAddress(text); err != nil || address.Address != text {
				f.addError(field, "%q is neither everyone, codes nor a mail address", text)
			}
			code = eventspec.AddressCodeOf(text)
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

func formatPhases(s *eventspec.Spec) (out []phaseFile) {
	for i := range s.Phases {
		p := &s.Phases[i]
		file := phaseFile{Name: p.Name, Opens: formatTime(p.Opens), Closes: formatTime(p.Closes), SeatsPerOrder: p.SeatsPerOrder, SeatsPerPerson: p.SeatsPerPerson,
			WaitingRoom: p.WaitingRoom, JoinBefore: duration(p.JoinLeadMs)}
		if p.Audience == eventspec.ForCodes {
			file.Audience = audience{audienceCodes}
		}
		for _, a := range p.Addresses {
			file.Audience = append(file.Audience, a.String())
		}
		for _, a := range p.Allocations {
			file.Allocations = append(file.Allocations, s.AllocationName(a))
		}
		out = append(out, file)
	}
	return out
}

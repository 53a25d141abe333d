package clusterstatus

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Member is a member of the cluster. It is a voter or a learner in each shard.
type Member struct {
	ID            string `json:"id"`
	Name          string `json:"name"`
	ClientAddress string `json:"client_address,omitempty"`
	Reachable     bool   `json:"reachable"`
	Voter         bool   `json:"voter"`     // true if it is a voter in every shard
	CaughtUp      bool   `json:"caught_up"` // true if it has caught up in every shard
	Draining      bool   `json:"draining,omitempty"`
	Zone          string `json:"zone,omitempty"`
	InLeaderZone  bool   `json:"in_leader_zone,omitempty"` // its zone is one of --leader-zones
}

// MemberList lists all members, including dead ones that are still in a shard's configuration.
type MemberList struct {
	Items []Member `json:"items"`
}

// MembersOf lists the members that appear in a cluster's status.
func MembersOf(s Status) MemberList {
	byID := map[string]*Member{}
	add := func(m Member) *Member {
		if byID[m.ID] == nil {
			byID[m.ID] = &m
		}
		return byID[m.ID]
	}
	for _, m := range s.Nodes {
		if m.ID != "" {
			add(Member{
				ID:            m.ID,
				Name:          m.Name,
				ClientAddress: m.ClientAddress,
				Reachable:     m.Reachable,
				Draining:      m.Draining,
				Zone:          m.Zone,
				InLeaderZone:  m.InLeaderZone,
			})
		}
	}
	for i, shard := range s.Shards {
		for _, id := range slices.Concat(shard.voterIDs, shard.learnerIDs) {
			m := add(Member{ID: id, Name: nameOf(id)})
			voter := slices.Contains(shard.voterIDs, id)
			healthy := slices.Contains(shard.HealthyVoters, id)
			m.Voter = voter && (i == 0 || m.Voter)
			m.CaughtUp = healthy && (i == 0 || m.CaughtUp)
		}
	}
	list := MemberList{Items: []Member{}}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		list.Items = append(list.Items, *byID[id])
	}
	return list
}

// String describes the member, such as "n1-5f3a9c01 (voter, answers)".
func (m Member) String() string {
	part := "learner"
	state := "does not answer"
	if m.Voter {
		part = "voter"
	}
	if m.Reachable {
		state = "answers"
	}
	return fmt.Sprintf("%s (%s, %s)", m.ID, part, state)
}

func (l MemberList) named(name string) []Member {
	return slices.DeleteFunc(slices.Clone(l.Items), func(m Member) bool { return m.Name != name })
}

// Find returns the member with the given id or name. Several members can have a name, such as a node that lost its data
// and its successor. Then exactly one of them must fit: the error has the kind holdfast.NotFound if none does, and
// holdfast.Invalid if more do.
func (l MemberList) Find(name string, fits func(Member) bool) (Member, error) {
	if i := slices.IndexFunc(l.Items, func(m Member) bool { return m.ID == name }); i >= 0 {
		return l.Items[i], nil
	}
	named := l.named(name)
	fitting := slices.DeleteFunc(slices.Clone(named), func(m Member) bool { return len(named) > 1 && !fits(m) })
	if len(fitting) == 1 {
		return fitting[0], nil
	}
	err := &holdfast.Error{Kind: holdfast.NotFound, Op: "cluster members", Field: "name",
		Message: fmt.Sprintf("there is no member %q; see holdfast cluster members list", name)}
	if len(named) > 1 {
		err.Message = fmt.Sprintf("%s; nothing was changed: give the id instead", sameName(named))
	}
	if len(fitting) > 1 {
		err.Kind = holdfast.Invalid
	}
	return Member{}, err
}

func sameName(members []Member) string {
	var all []string
	for _, m := range members {
		all = append(all, m.String())
	}
	return fmt.Sprintf("%d members are called %s: %s", len(all), members[0].Name, strings.Join(all, " and "))
}

func (l MemberList) Table(w io.Writer) {
	console.Row(w, "MEMBER", "ID", "CLIENT ADDRESS", "ZONE", "REACHABLE", "ROLE", "CAUGHT UP")
	for _, m := range l.Items {
		part := "learner"
		caughtUp := "-"
		if m.Voter {
			part = "voter"
			caughtUp = console.YesNo(m.CaughtUp)
		}
		zone := m.Zone
		if m.InLeaderZone {
			zone += " (leader zone)"
		}
		console.Row(w, m.Name, m.ID, m.ClientAddress, zone, console.YesNo(m.Reachable), part, caughtUp)
	}
}

// IsDeadVoter reports whether the member votes, but does not answer.
func (m Member) IsDeadVoter() bool { return m.Voter && !m.Reachable }

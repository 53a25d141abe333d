package clusterstatus

import (
	"io"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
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
	for _, m := range s.Members {
		if m.ID != "" {
			add(
				Member{
					ID:            m.ID,
					Name:          m.Name,
					ClientAddress: m.ClientAddress,
					Reachable:     m.Reachable,
					Draining:      m.Draining,
					Zone:          m.Zone,
				},
			)
		}
	}
	for i, shard := range s.Shards {
		for _, id := range slices.Concat(shard.voterIDs, shard.learnerIDs) {
			m := add(Member{ID: id, Name: nameOf(id)})
			voter, healthy := slices.Contains(shard.voterIDs, id), slices.Contains(shard.HealthyVoters, id)
			m.Voter, m.CaughtUp = voter && (i == 0 || m.Voter), healthy && (i == 0 || m.CaughtUp)
		}
	}
	list := MemberList{Items: []Member{}}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		list.Items = append(list.Items, *byID[id])
	}
	return list
}

func (l MemberList) Table(w io.Writer) {
	console.Row(w, "MEMBER", "ID", "CLIENT ADDRESS", "ZONE", "ANSWERS", "PART", "CAUGHT UP")
	for _, m := range l.Items {
		part, caughtUp := "learner", "-"
		if m.Voter {
			part, caughtUp = "voter", console.YesNo(m.CaughtUp)
		}
		console.Row(w, m.Name, m.ID, m.ClientAddress, m.Zone, console.YesNo(m.Reachable), part, caughtUp)
	}
}

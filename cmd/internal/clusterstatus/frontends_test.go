package clusterstatus

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/rpc/api"
)

func TestHealthNamesWhatFrontendsDoNotReach(t *testing.T) {
	knowing := func(reports ...*api.Reachability) memberStatus {
		return memberStatus{Status: &api.StatusResponse{Frontends: reports}}
	}
	s := Status{
		Nodes: []nodeOutput{{ID: "a", Name: "n1", UptimeMs: 60_000, Reachable: true, Ready: true},
			{ID: "b", Name: "n2", UptimeMs: 1000, Reachable: true, Ready: true}},
		Shards: []shardOutput{{Shard: 1, Leader: "n1", Voters: 3, HealthyVoters: []string{"a", "b", "c"}}},
	}
	s.addFrontends([]memberStatus{
		knowing(&api.Reachability{Frontend: "f1", AgeMs: 4000}, &api.Reachability{Frontend: "f3"}),
		knowing(&api.Reachability{Frontend: "f1", CutOff: []string{"a", "b"}, Leaderless: []uint32{1}},
			&api.Reachability{Frontend: "f2", CutOff: []string{"a"}},
			&api.Reachability{Frontend: "f3", CutOff: []string{"a"}, AgeMs: 4000}),
	})
	want := []string{"frontend f1 does not reach n1 directly: check the network between them",
		"frontend f1 cannot sell the events of shard 1",
		"frontend f2 does not reach n1 directly: check the network between them"}
	if h := NewHealth(s); !slices.Equal(h.Problems, want) || h.ToError() == nil {
		t.Errorf("got %q, %v; want h.Problems = %q, h.ToError() != nil", h.Problems, h.ToError(), want)
	}
}

package clusterstatus

import (
	"strings"
	"testing"
)

func TestOneVoterBecomesThreeButNeverTwo(t *testing.T) {
	for _, c := range []struct{ voters, learners, behind, dead, want string }{
		{"a", "me", "", "", ""},
		{"a", "me b", "", "", "b me"},
		{"a", "me b", "b", "", ""},
		{"a", "me b", "me", "", ""},
		{"a", "me b", "", "b", ""},
		{"a", "me b c", "", "b", "c me"},
		{"a b", "me", "", "", "me"},
		{"a b c", "me", "", "a", "me"},
		{"a b me", "c", "", "", ""},
	} {
		shard := shardOutput{voterIDs: strings.Fields(c.voters), learnerIDs: strings.Fields(c.learners)}
		var s Status
		for id := range strings.FieldsSeq(c.voters + " " + c.learners) {
			s.Nodes = append(s.Nodes, nodeOutput{ID: id, Name: id, Reachable: id != c.dead, Ready: true})
			replica := replicaOutput{Node: id, Applied: 1}
			if id == c.behind {
				replica.Behind = lagEntriesMax + 1
			}
			shard.Replicas = append(shard.Replicas, replica)
		}
		s.Shards = []shardOutput{shard, shard}
		if got := strings.Join(s.SafePromotions("me"), " "); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

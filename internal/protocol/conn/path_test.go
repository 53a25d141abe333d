package conn

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/rpc/api"
)

func TestOnlyALeadersOwnAnswerShowsThatItIsReached(t *testing.T) {
	c, err := New([]string{"n1"})
	if err != nil {
		t.Fatal(err)
	}
	c.Close() // so that it asks nobody
	answer := &api.RoutesResponse{
		Members: []*api.Member{{Id: "a", ClientAddress: "n1"}, {Id: "b", ClientAddress: "n2"}},
		Shards:  []*api.Route{{Shard: 0}, {Shard: 1, Leader: "a"}, {Shard: 2, Leader: "b"}, {Shard: 3}},
	}
	if _, err := c.routes.merge("n1", answer); err != nil {
		t.Fatal(err)
	}
	c.routes.answers = map[string]*api.RoutesResponse{"n1": answer, "n2": nil}
	if v := c.View(); fmt.Sprint(v.Leaderless) != "[2 3]" || len(v.Answering) != 1 || len(v.Silent) != 1 {
		t.Errorf("%+v", v)
	}
}

package clusterstatus

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestNameOfTwoMembers(t *testing.T) {
	nodes := threeMembers()
	for _, shard := range nodes[1].Status.Shards {
		shard.Learners = []string{"n1-stray"}
	}
	status := New(mergeMembers(nodes))
	list := MembersOf(status)
	all := func(Member) bool { return true }
	const both = "n1-a (voter, answers) and n1-stray (learner, does not answer)"
	_, err := list.Find("n1", all)
	if holdfast.KindOf(err) != holdfast.Invalid ||
		!strings.Contains(err.Error(), both) {
		t.Errorf("a name that fits both: %v; want holdfast.KindOf(err) = %v, err to contain %q",
			err, holdfast.Invalid, both)
	}
	if _, err := list.Find("n1", func(Member) bool { return false }); holdfast.KindOf(err) != holdfast.NotFound {
		t.Errorf("a name that fits neither: %v, want holdfast.KindOf(err) = %v", err, holdfast.NotFound)
	}
	for name, want := range map[string]string{"n1": "n1-a", "n1-stray": "n1-stray", "n2": "n2-b"} {
		if m, err := list.Find(name, func(m Member) bool { return m.Reachable }); err != nil || m.ID != want {
			t.Errorf("%s is %s, %v, want m.ID = %q", name, m, err, want)
		}
	}
	if h := NewHealth(status); h.Healthy || !strings.Contains(strings.Join(h.Problems, ""), both) {
		t.Errorf("the problems are %q", h.Problems)
	}
}

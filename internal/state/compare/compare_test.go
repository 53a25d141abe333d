package compare

import (
	"strings"
	"testing"
)

type parity int

func (p *parity) Matches(rebuilt any) bool { return *p%2 == *rebuilt.(*parity)%2 }

func TestDifferences(t *testing.T) {
	type state struct {
		list    []int
		lists   map[int][]int
		name    *string
		parity  parity
		work    func()
		ignored int `compare:"-"`
	}
	for _, c := range []struct {
		live, rebuilt state
		want          string
	}{
		{state{list: []int{}, lists: map[int][]int{}, parity: 2, ignored: 1}, state{}, ""},
		{state{name: new("aa")}, state{name: new(strings.Repeat("a", 2))}, ""},
		{state{lists: map[int][]int{1: {2}}}, state{lists: map[int][]int{1: {2}}}, ""},
		{state{lists: map[int][]int{1: {2}}}, state{lists: map[int][]int{1: {3}}}, ".lists has an entry that a rebuild has not"},
		{state{lists: map[int][]int{1: nil}}, state{lists: map[int][]int{2: nil}}, ".lists has an entry that a rebuild has not"},
		{state{}, state{lists: map[int][]int{2: nil}}, ".lists has 0 elements, but a rebuild has 1"},
		{state{list: []int{1, 2, 3}}, state{list: []int{1, 3, 2}}, ".list[1] is 2, but a rebuild gives 3"},
		{state{name: new("a")}, state{name: new("b")}, ".name is a, but a rebuild gives b"},
		{state{name: new("a")}, state{parity: 1}, ".name is nil on one side only; .parity has another content than a rebuild"},
		{state{work: func() {}}, state{}, ".work has the type func(), which cannot be compared"},
	} {
		if got := strings.Join(For[state]()(&c.live, &c.rebuilt), "; "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

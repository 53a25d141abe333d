package check

import (
	"testing"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

func TestSeasons(t *testing.T) {
	for name, spoil := range map[string]func(*history.Seasons){
		"":                      func(*history.Seasons) {},
		"a seat sold twice":     func(h *history.Seasons) { h.Sales[0].Refunding = 4 },
		"too many standing":     func(h *history.Seasons) { h.Standing = 1 },
		"half a basket":         func(h *history.Seasons) { h.Sales[4].Found = 1 },
		"a lost sale":           func(h *history.Seasons) { h.Sales[2].Found = 0 },
		"a game without a seat": func(h *history.Seasons) { h.Sold[1] = h.Sold[1][1:] },
	} {
		const standing = history.StandingPlace
		h := history.Seasons{Standing: 2,
			Sales: []history.SeasonSale{
				{Orders: []string{"season"}, Games: []int{0, 1}, Place: 3, Acknowledged: 1, Refunding: 2, Found: 1},
				{Orders: []string{"single"}, Games: []int{1}, Place: 3, Acknowledged: 3, Found: 1},
				{Orders: []string{"standing season"}, Games: []int{0, 1}, Place: standing, Acknowledged: 1, Found: 1},
				{Orders: []string{"standing single"}, Games: []int{1}, Place: standing, Acknowledged: 2, Found: 1},
				{Orders: []string{"unpaid", "basket"}, Games: []int{0, 1}, Place: 3},
			},
			Ticketed: [][]int{{standing}, {standing, 3, standing}},
			Sold:     [][]int{{standing}, {3, standing, standing}}}
		spoil(&h)
		if found := Seasons(&h); (len(found) == 0) != (name == "") {
			t.Errorf("%q: %v", name, found)
		}
	}
}

package demo

import "testing"

func TestDefaultSizeFollowsTheMachine(t *testing.T) {
	const arena = 19_750
	for _, c := range []struct {
		what          string
		flags         demoFlags
		rate          float64
		seats, buyers int
	}{
		{"a fast machine sells the whole arena", demoFlags{}, 1_000_000, arena, arena},
		{"two cores", demoFlags{}, 30_000, 1500, 1500},
		{"two busy cores", demoFlags{}, 900, 300, 300},
		{"flags win", demoFlags{buyers: 15_000, seats: 12_000}, 900, 12_000, 15_000},
		{"buyers for the given seats", demoFlags{seats: 5000}, 900, 5000, 5000},
		{"no more seats than the given buyers buy", demoFlags{buyers: 800}, 30_000, 800, 800},
		{"another event keeps its seats", demoFlags{eventFile: "hall.yaml"}, 900, arena, arena},
	} {
		if seats, buyers := defaultSize(c.flags, arena, c.rate); seats != c.seats || buyers != c.buyers {
			t.Errorf("%s: %d seats and %d buyers, want %d and %d", c.what, seats, buyers, c.seats, c.buyers)
		}
	}
	if rate, err := measureMachine(t.Context()); err != nil || rate <= 0 {
		t.Errorf("the machine serves %v requests per second, %v", rate, err)
	}
}

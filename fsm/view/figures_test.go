package view

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestSeriesKeepsEachSaleInItsInterval(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		times := rapid.SliceOfN(rapid.Int64Range(0, 1<<35), 1, 50).Draw(t, "times")
		slices.Sort(times)
		var s Series
		for _, ms := range times {
			s.add(ms, 2)
		}
		want := make([]int, len(s.Sold))
		for _, ms := range times {
			want[(ms-s.FromMs)/s.StepMs] += 2
		}
		if len(s.Sold) > intervalsMax || !slices.Equal(s.Sold, want) {
			t.Fatalf("%+v, want %v", s, want)
		}
	})
}

package timing_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

func TestTicksFallOnSharedInstants(t *testing.T) {
	const ms = time.Millisecond
	for interval, want := range map[time.Duration][]time.Duration{
		250 * ms:        {500 * ms, 750 * ms, 1000 * ms},
		time.Second:     {time.Second, 2 * time.Second, 3 * time.Second},
		5 * time.Second: {5 * time.Second, 10 * time.Second, 15 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			wholeSecond := time.Now()
			time.Sleep(370 * ms)
			var got []time.Duration
			for now := range timing.Ticks(t.Context(), interval) {
				if got = append(got, now.Sub(wholeSecond)); len(got) == len(want) {
					break
				}
				time.Sleep(30 * ms) // the loop's work
			}
			if !slices.Equal(got, want) {
				t.Errorf("ticks of %v came at %v, want %v", interval, got, want)
			}
		})
	}
}

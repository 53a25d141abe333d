package rpc

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAFloodOfChoicesLeavesAShardMostOfItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const took = 5 * time.Millisecond
		var all meters
		var searches atomic.Int64
		var readers sync.WaitGroup
		for range 1000 {
			readers.Go(func() {
				all.of("slow").inTurn(nil, func() time.Duration {
					searches.Add(1)
					time.Sleep(took)
					return took
				})
			})
		}
		began := time.Now()
		all.of("neighbour").inTurn(nil, func() time.Duration { return 0 })
		if waited := time.Since(began); waited > 0 {
			t.Errorf("another organization has waited for %v", waited)
		}
		readers.Wait()
		if busy := time.Duration(searches.Load()) * took; busy == 0 || busy > choicesWaitMax/4 {
			t.Errorf("the searches have taken %v of %v; want busy != %v, busy <= %v",
				busy, time.Since(began), 0, choicesWaitMax/4)
		}
		time.Sleep(time.Second) // lets the last turn end
	})
}

package bench

import (
	"math/rand/v2"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestRivalsWantTheSameSeatsWhileTheyChangeHands(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	b := &claimsLoad{
		claimsFlags: claimsFlags{callers: 4, batchSize: 10, buyersPerSeat: 2},
		client:      cluster.Client(),
		rng:         rand.New(rand.NewPCG(1, 1)),
	}
	if err := b.nextEvent(t.Context()); err != nil {
		t.Fatal(err)
	}
	lastBuyer := uint32(0)
	// The benchmark hands out seats to its buyers in groups (see nextBatch). Check three such groups.
	for range 3 {
		wanted := map[uint32]int{}
		// Each group of seats is enough for two batches of holds, and is handed out twice so that two buyers compete
		// for each seat. That makes four batches.
		for range 2 * 2 {
			_, seats, buyer, err := b.nextBatch(t.Context(), nil)
			if err != nil || len(seats) != 10 || buyer != lastBuyer+1 {
				t.Fatalf("%d seats from buyer %d, %v; want len(seats) = 10, buyer = %v",
					len(seats), buyer, err, lastBuyer+1)
			}
			lastBuyer += 10
			batch := map[uint32]bool{}
			for _, s := range seats {
				wanted[s]++
				batch[s] = true
			}
			if len(batch) != len(seats) {
				t.Errorf("a batch contains a seat twice: got len(batch) = %v, want %v", len(batch), len(seats))
			}
		}
		if len(wanted) != 20 {
			t.Errorf("%d seats in a window of 20", len(wanted))
		}
		for s, n := range wanted {
			if n != 2 {
				t.Errorf("seat %d is requested by %d buyers, want 2", s, n)
			}
		}
	}
}

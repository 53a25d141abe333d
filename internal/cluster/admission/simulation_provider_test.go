package admission_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// Only the provider limits these sales. From the first second, payments must not begin much faster than it allows. Once the
// first visitors have shown what they do, the sale must stay close to that limit.
func TestOpeningKeepsToTheProvidersLimit(t *testing.T) {
	const (
		s              = time.Second
		stretchSeconds = 60
	)
	for _, c := range []struct {
		name                string
		showUp, leave, wish float64
		leaveTime           time.Duration
		browseTime, payTime time.Duration
		rampUpSeconds       int
	}{
		{"all buy in seconds", 1, 0, 0, 0, 3 * s, 3 * s, 60},
		{"all buy in minutes", 0.98, 0, 0, 0, 45 * s, 45 * s, 180},
		{"many do not come", 0.4, 0, 0, 0, 10 * s, 10 * s, 120},
		{"few come, and are slow", 0.2, 0.1, 0, 20 * s, 30 * s, 30 * s, 240},
		{"some leave at once", 0.9, 0.4, 0, 5 * s, 40 * s, 30 * s, 180},
		{"some leave late", 0.9, 0.25, 0, 60 * s, 10 * s, 10 * s, 180},
		{"half leave as others pay", 0.9, 0.5, 0, 40 * s, 20 * s, 20 * s, 240},
		{"most have a wish", 0.95, 0.05, 0.7, 20 * s, 60 * s, 10 * s, 120},
	} {
		sc := baseScenario()
		sc.Units = 100_000
		sc.Ceiling = 10_000
		sc.WaitingAtStart = 100_000
		sc.CommandLatency = 50 * time.Microsecond
		sc.ProviderCapacity = 23.3
		sc.OrdersPerSecondMax = 22.6
		sc.PayShare = 1
		sc.SecondsMax = 480
		sc.ShowUpShare = c.showUp
		sc.LeaveShare = c.leave
		sc.LeaveTime = c.leaveTime
		sc.WishShare = c.wish
		sc.BrowseTime = c.browseTime
		sc.PayTime = c.payTime
		for sc.Seed = range soak.Pick[uint64](1, 5) {
			var begun []float64 // in each stretch, in percent of the provider's limit
			longestWait := 0.0
			for stretch := range slices.Chunk(Run(sc).Samples[:sc.SecondsMax], stretchSeconds) {
				checkouts := 0
				for _, s := range stretch {
					checkouts += s.Checkouts
					longestWait = max(longestWait, s.CheckoutWait)
				}
				begun = append(begun, 100*float64(checkouts)/stretchSeconds/sc.ProviderCapacity)
			}
			t.Logf("%-24s %3.0f %%, waits of up to %.0f s", c.name, begun, longestWait)
			if slices.Max(begun) > 110 || slices.Min(begun[c.rampUpSeconds/stretchSeconds:]) < 85 || longestWait > 5 {
				t.Errorf("%s, seed %d: want at most 110 %%, at least 85 %% from second %d, and waits of up to 5 s",
					c.name, sc.Seed, c.rampUpSeconds)
			}
		}
	}
}

package overload

import (
	"net/netip"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Seats of a visitor without an address count for no network, so a sweep drops the event's counts while they are held.
func TestHoldWithoutAnAddressEndsAfterASweep(t *testing.T) {
	h := NewHoldLimiter(1, 1)
	now := time.Now()
	for i, end := range []func(holdfast.HoldID){h.End, h.Paid} {
		hold := holdfast.HoldID{byte(i)}
		taken, _ := h.Take(1, netip.Addr{}, hold, 2, 100, 10, now)
		h.Confirm(1, netip.Addr{}, hold, 2, taken, now.Add(time.Hour))
		now = now.Add(2 * holdSweepInterval)
		h.sweepAt(now)
		end(hold)
		if len(h.open) != 0 {
			t.Errorf("%d holds are still tracked, want 0", len(h.open))
		}
	}
}

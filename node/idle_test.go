package node_test

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/node"
)

// An open sale without visitors must write no log entries. A hold created after an idle period must still last for its
// full duration.
func TestIdleSaleWritesNothing(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		const ttl = 10 * time.Second
		event, shard := c.event("quiet", 100, eventspec.HoldRules{
			HoldTTLMs:  uint32(ttl.Milliseconds()),
			CoolDownMs: 40_000,
		})
		index := func() uint64 { return c.read(c.awaitLeader(shard), shard, true, func(*fsm.Machine) {}).Index }
		for seat := range holdfast.SeatIndex(2) {
			held := c.expect(holdfast.OK, shard, c.hold(shard, event, byte(seat), seat))
			began := time.Now()
			c.await("the hold has expired", func() (gone bool) {
				_, err := c.Nodes[c.awaitLeader(shard)].Read(t.Context(), shard, true, func(m *fsm.Machine) {
					_, found := m.Hold(held.Hold)
					gone = !found
				})
				return err == nil && gone
			})
			if lived := time.Since(began); lived < ttl-50*time.Millisecond || lived > ttl+500*time.Millisecond {
				t.Errorf("a hold of %v ended after %v; want lived >= %v, lived <= %v",
					ttl, lived, ttl-50*time.Millisecond, ttl+500*time.Millisecond)
			}
			// Wait for all timers to expire, including the buyer's waiting period after an expired hold and the
			// lifetime of the command id.
			time.Sleep(time.Minute)
			before := index()
			time.Sleep(3 * time.Minute)
			if entries := index() - before; entries > 0 {
				t.Errorf("%d log entries in three minutes without visitors", entries)
			}
		}
	})
}

package node_test

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// largeFinishedEvent has so many seats that it leaves and enters memory in steps.
func (c *cluster) largeFinishedEvent(name string) *finished {
	f := &finished{cluster: c}
	spec := seatingPlanOf(name, 100)
	spec.Sections = append(spec.Sections, eventspec.Section{Name: "field", Tier: eventspec.TierOf(0), Capacity: 90_000})
	f.event, f.shard = c.create(spec)
	c.expect(holdfast.OK, f.shard, &command.SetSale{Header: f.head(), State: holdfast.SaleOpen})
	f.sell(3)
	c.expect(holdfast.OK, f.shard, &command.SetSale{Header: f.head(), State: holdfast.SaleClosed})
	f.orders = f.ordersOn(c.awaitLeader(f.shard))
	return f
}

func (f *finished) awaitEveryReplica(what string, condition func(*fsm.Machine) bool) {
	f.t.Helper()
	for i, n := range f.Nodes {
		f.await(what, func() (holds bool) {
			if n != nil {
				f.read(i, f.shard, true, func(m *fsm.Machine) { holds = condition(m) })
			}
			return n == nil || holds
		})
	}
}

func hasNoJob(m *fsm.Machine) bool { return m.NextJob() == nil }

//holdfast:race
func TestEveryReplicaWorksOffTheJobsOfALargeShow(t *testing.T) {
	inCluster(t, 3, node.Config{OffloadAfter: -1}, func(t *testing.T, c *cluster) {
		f := c.largeFinishedEvent("festival")
		f.offload()
		f.awaitEveryReplica("the departure is done", hasNoJob)
		f.checkOrders()
		f.reload()
		f.awaitEveryReplica("the arrival is done", hasNoJob)
		f.checkOrders()
	})
}

func TestANewLeaderFinishesAReloadThatHasReservedItsSlots(t *testing.T) {
	inCluster(t, 3, node.Config{OffloadAfter: -1}, func(t *testing.T, c *cluster) {
		f := c.largeFinishedEvent("festival")
		f.offload()
		leader := c.awaitLeader(f.shard)
		cold := f.coldOn(leader)
		export, err := c.Nodes[leader].ColdExport(t.Context(), f.shard, cold)
		must(t, err)

		for i := range 9 { // so the leader cannot send its next command before it is killed
			c.Network.Set(testcluster.Name(i/3), testcluster.Name(i%3), memcluster.Link{Delay: 2 * time.Millisecond})
		}
		f.do(f.shard, &command.ReloadEvent{Header: f.head(), Hash: cold.Hash, Data: export},
			&command.ReloadEvent{Header: f.head(), Reserve: true})
		f.read(leader, f.shard, true, func(m *fsm.Machine) {
			if m.Arriving() != f.event {
				t.Errorf("slots are reserved for %s, want %s", m.Arriving(), f.event)
			}
		})
		c.Kill(leader)

		f.awaitEveryReplica("the show is back", func(m *fsm.Machine) bool { return m.Spec(f.event) != nil })
		c.open(leader)
		c.awaitReady()
		f.checkOrders()
	})
}

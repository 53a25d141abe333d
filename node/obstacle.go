package node

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// HoldObstacle returns why this node would refuse every hold on a shard now, or "" if it would not. It does not say
// whether the shard has a leader: see Ready. A follower knows only what the shard's state says.
func (n *Node) HoldObstacle(shard holdfast.ShardID) string {
	g, err := n.group(shard)
	if err != nil {
		return "it is not running"
	}
	var suspended bool
	var dedup tableUsage
	if _, err := g.applier.withMachine(func(m machine) {
		dedup = m.dedupUsage()
		if sales, ok := m.(salesMachine); ok {
			_, suspended = sales.Machine.RestoreEpoch()
		}
	}); err != nil {
		return "it has halted"
	}
	switch {
	case suspended:
		return holdfast.SuspendedAdvice
	case g.proposer.isServing() && g.storage.DiskLow():
		return "its leader is short of disk space"
	case dedup.capacity > 0 && dedup.used >= dedup.capacity-dedup.capacity/dedupReserveDivisor:
		return "its deduplication table is full"
	}
	return ""
}

// CheckHolds returns an error that names the first shard with a HoldObstacle, or nil.
func (n *Node) CheckHolds() error {
	for _, s := range n.shards()[1:] {
		if obstacle := n.HoldObstacle(s.id); obstacle != "" {
			return fmt.Errorf("shard %s takes no holds: %s", s.id, obstacle)
		}
	}
	return nil
}

package clusterstatus

import "slices"

// SafePromotions returns the ids of the learners to promote now, in this order, so that the node with this id gets its
// vote. It returns none while that would lower the cluster's availability, or if the node votes already.
//
// Two voters are worse than one, because the failure of either stops the sales. So the learner of an only voter waits
// until a second learner has caught up too, and then both are promoted.
func (s Status) SafePromotions(id string) []string {
	ready := func(m nodeOutput) bool {
		return m.Reachable && m.Ready && len(s.Shards) > 0 &&
			!slices.ContainsFunc(s.Shards, func(shard shardOutput) bool {
				return !slices.Contains(shard.learnerIDs, m.ID) && !slices.Contains(shard.voterIDs, m.ID) ||
					!slices.ContainsFunc(shard.Replicas, func(r replicaOutput) bool {
						return r.Node == m.Name && r.Applied > 0 && r.Behind <= lagEntriesMax && r.Halted == ""
					})
			})
	}
	self := slices.IndexFunc(s.Nodes, func(m nodeOutput) bool { return m.ID == id })
	if self < 0 || !ready(s.Nodes[self]) || s.Votes(id) {
		return nil
	}
	if !slices.ContainsFunc(s.Shards, func(shard shardOutput) bool { return len(shard.voterIDs) == 1 }) {
		return []string{id}
	}
	for _, other := range s.Nodes {
		if other.ID != id && ready(other) && !s.Votes(other.ID) {
			return []string{other.ID, id}
		}
	}
	return nil
}

// Votes reports whether the node with this id is a voter in every shard.
func (s Status) Votes(id string) bool {
	return len(s.Shards) > 0 &&
		!slices.ContainsFunc(s.Shards, func(shard shardOutput) bool { return !slices.Contains(shard.voterIDs, id) })
}

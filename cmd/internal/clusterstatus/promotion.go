package clusterstatus

import "slices"

// SafePromotions returns the ids of the learners to promote now, in this order, so that the member with this id gets its
// vote. It returns none while that would lower the cluster's availability, or if the member votes already.
//
// Two voters are worse than one, because the failure of either stops the sales. So the learner of an only voter waits
// until a second learner has caught up too, and then both are promoted.
func (s Status) SafePromotions(id string) []string {
	ready := func(m memberOutput) bool {
		return m.Reachable && m.Ready && len(s.Shards) > 0 &&
			!slices.ContainsFunc(s.Shards, func(shard shardOutput) bool {
				return !slices.Contains(shard.learnerIDs, m.ID) && !slices.Contains(shard.voterIDs, m.ID) ||
					!slices.ContainsFunc(shard.Replicas, func(r replicaOutput) bool {
						return r.Member == m.Name && r.Applied > 0 && r.Behind <= lagEntriesMax && r.Halted == ""
					})
			})
	}
	self := slices.IndexFunc(s.Members, func(m memberOutput) bool { return m.ID == id })
	if self < 0 || !ready(s.Members[self]) || s.Votes(id) {
		return nil
	}
	if !slices.ContainsFunc(s.Shards, func(shard shardOutput) bool { return len(shard.voterIDs) == 1 }) {
		return []string{id}
	}
	for _, other := range s.Members {
		if other.ID != id && ready(other) && !s.Votes(other.ID) {
			return []string{other.ID, id}
		}
	}
	return nil
}

// Votes reports whether the member with this id is a voter in every shard.
func (s Status) Votes(id string) bool {
	return len(s.Shards) > 0 &&
		!slices.ContainsFunc(s.Shards, func(shard shardOutput) bool { return !slices.Contains(shard.voterIDs, id) })
}

package node

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// Route is the leader of one shard, as far as this node knows.
type Route struct {
	Shard         holdfast.ShardID
	Leader        string // the leader's node id; empty if unknown
	LeaderAddress string // address at which clients reach the leader
	Term          uint64
	Clock         holdfast.Clock // hold clock on this node
}

// Routes says which nodes lead the shards.
type Routes struct {
	RestoreEpoch holdfast.RestoreEpoch // changes whenever the cluster is restored or recovered
	Cluster      string
	Node         string // id of the node that reports these routes
	Members      []MemberStatus
	Shards       []Route // indexed by shard id; shard 0 is the directory
}

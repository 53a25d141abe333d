package client

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// SawClock lets tests feed the client a reading of a shard's hold clock, as if a node had sent it.
func (c *Client) SawClock(shard holdfast.ShardID, clock holdfast.Clock) {
	c.conn().ObserveClock(shard, clock)
}

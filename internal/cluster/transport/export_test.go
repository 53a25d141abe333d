package transport

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// DialRaft opens a connection to a shard of a node, and closes it again.
func (m *Mux) DialRaft(shard holdfast.ShardID, id, address string) error {
	conn, err := m.dial(address, preamble{purpose: purposeRaft, shard: shard, target: id, source: m.cfg.ID},
		m.cfg.Timing.RPCTimeout)
	if err != nil {
		return err
	}
	return conn.Close()
}

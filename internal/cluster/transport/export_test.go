package transport

import (
	"net"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// DialRaft opens a connection to a shard of a node, and closes it again.
func (m *Mux) DialRaft(shard holdfast.ShardID, id, address string) error {
	conn, err := m.dial(address, preamble{purpose: purposeRaft, shard: shard, target: id, source: m.cfg.ID},
		m.cfg.Timing.RPCTimeout)
	if err != nil {
		return err
	}
	return conn.Close()
}

const PeersMax = peersMax

// LeaveRoomFor fills a Mux that has no connections, so that it can take this many more.
func (m *Mux) LeaveRoomFor(conns int) {
	m.conns.mu.Lock()
	defer m.conns.mu.Unlock()
	idle, _ := net.Pipe()
	m.conns.open = map[*trackedConn]struct{}{}
	for range muxConnsMax - conns {
		m.conns.open[&trackedConn{idle, &m.conns}] = struct{}{}
	}
}

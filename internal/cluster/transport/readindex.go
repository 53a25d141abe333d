package transport

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file carries a follower's requests for its leader's read index, for which the Raft library has no message. A
// request is one byte. The answer is the index as a little-endian uint64, or 0 if the node cannot prove that it leads.

// readIndexIdleTimeout is how long a leader keeps a connection without requests.
const readIndexIdleTimeout = time.Minute

var errNoReadIndex = errors.New("the node cannot confirm that it leads")

// ReadIndexClient asks for the read index of one shard. It keeps its connection, like PeerInfoClient. It is not safe for
// concurrent use.
type ReadIndexClient struct {
	transport *RaftTransport
	leader    raft.ServerID // at the other end of conn
	conn      net.Conn      // nil after a failure
}

// ReadIndexClient returns a client for the transport's shard. The caller must close it.
func (t *RaftTransport) ReadIndexClient() *ReadIndexClient { return &ReadIndexClient{transport: t} }

// Fetch returns a log index that includes every entry that was acknowledged before the call. It fails if the leader does
// not answer within Timing.RPCTimeout, or leads no more.
func (c *ReadIndexClient) Fetch(ctx context.Context, leader raft.ServerID, address raft.ServerAddress) (uint64, error) {
	if leader != c.leader {
		c.Close()
	}
	t := c.transport
	kept := c.conn != nil
	if !kept {
		conn, err := t.layer.dial(purposeReadIndex, t.dialAddress(leader, address), t.cfg.Timing.RPCTimeout)
		if err != nil {
			return 0, err
		}
		c.leader = leader
		c.conn = conn
	}
	index, err := requestReadIndex(ctx, c.conn, t.cfg.Timing.RPCTimeout)
	if err != nil {
		c.Close()
		wasClosedByLeader := kept && ctx.Err() == nil && !errors.Is(err, os.ErrDeadlineExceeded)
		if wasClosedByLeader {
			return c.Fetch(ctx, leader, address)
		}
		return 0, err
	}
	if index == 0 {
		return 0, errNoReadIndex
	}
	return index, nil
}

// Close closes the client's connection.
func (c *ReadIndexClient) Close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

func requestReadIndex(ctx context.Context, conn net.Conn, timeout time.Duration) (uint64, error) {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	conn.SetDeadline(time.Now().Add(timeout))
	if _, err := conn.Write([]byte{0}); err != nil {
		return 0, err
	}
	var answer [8]byte
	_, err := io.ReadFull(conn, answer[:])
	return binary.LittleEndian.Uint64(answer[:]), err
}

// serveReadIndex answers a ReadIndexClient until it leaves or is silent.
func (m *Mux) serveReadIndex(conn net.Conn, shard holdfast.ShardID) {
	defer conn.Close()
	for {
		conn.SetDeadline(time.Now().Add(readIndexIdleTimeout))
		var request [1]byte
		if _, err := io.ReadFull(conn, request[:]); err != nil {
			return
		}
		if _, err := conn.Write(binary.LittleEndian.AppendUint64(nil, m.cfg.ReadIndex(shard))); err != nil {
			return
		}
	}
}

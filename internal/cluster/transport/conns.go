package transport

import (
	"errors"
	"io"
	"net"
	"sync"
)

// connSet tracks open connections, so that all of them can be closed together. This is needed because closing the Raft
// library's transport leaves its connections open, each with a goroutine blocked on it.
type connSet struct {
	mu     sync.Mutex
	open   map[*trackedConn]struct{}
	closed bool
}

// trackedConn removes itself from its set when it is closed.
type trackedConn struct {
	net.Conn
	set *connSet
}

// Read returns io.EOF instead of net.ErrClosed. Otherwise the Raft library would log a failure at every normal
// shutdown.
func (c *trackedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, net.ErrClosed) {
		err = io.EOF
	}
	return n, err
}

func (c *trackedConn) Close() error {
	c.set.mu.Lock()
	delete(c.set.open, c)
	c.set.mu.Unlock()
	return c.Conn.Close()
}

// add adds a connection to the set. It closes the connection instead if the set is closed, already has totalMax
// connections, or already has perHostMax from the same host.
func (s *connSet) add(conn net.Conn, totalMax, perHostMax int) (net.Conn, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fromSameHost := 0
	for c := range s.open {
		if hostOf(c) == hostOf(conn) {
			fromSameHost++
		}
	}
	if s.closed || len(s.open) >= totalMax || fromSameHost >= perHostMax {
		conn.Close()
		return nil, false
	}
	if s.open == nil {
		s.open = map[*trackedConn]struct{}{}
	}
	tracked := &trackedConn{conn, s}
	s.open[tracked] = struct{}{}
	return tracked, true
}

// close closes all connections, including those that are added later.
func (s *connSet) close() {
	s.mu.Lock()
	open := s.open
	s.open = nil
	s.closed = true
	s.mu.Unlock()
	for c := range open {
		c.Conn.Close()
	}
}

// hostOf returns the address of a connection's other side, without the port.
func hostOf(conn net.Conn) string {
	host, _, err := net.SplitHostPort(conn.RemoteAddr().String())
	if err != nil {
		return conn.RemoteAddr().String()
	}
	return host
}

package memcluster

import (
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

// conn is one end of a connection. The network's mutex guards its fields.
type conn struct {
	network *Network
	local   string // host at this end
	peer    *conn

	arriving      []segment // sent by the other end, and not read yet
	arrivingBytes int
	closed        bool          // closed by this end
	reset         bool          // a fault has reset the connection
	changed       chan struct{} // closed to wake blocked readers and writers; nil if none is waiting
	timer         *time.Timer   // wakes a reader at the next arrival or deadline; nil until a read blocks

	readDeadline, writeDeadline time.Time
}

// segment is the data of one Write. A segment without data marks the end of the stream.
type segment struct {
	data []byte
	at   time.Time // time of arrival, unless the link is cut
}

func newPair(n *Network, a, b string) (here, there *conn) {
	here = &conn{network: n, local: a}
	there = &conn{network: n, local: b, peer: here}
	here.peer = there
	n.conns[here] = struct{}{}
	n.conns[there] = struct{}{}
	return here, there
}

// wake wakes the goroutines that wait at either end. The caller holds the lock.
func (c *conn) wake() {
	for _, end := range []*conn{c, c.peer} {
		if end.changed != nil {
			close(end.changed)
			end.changed = nil
		}
	}
}

// wait returns a channel that is closed when the connection's state next changes. The caller holds the lock.
func (c *conn) wait() <-chan struct{} {
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return c.changed
}

// checkUsable returns an error if this end is closed or reset, or if the given deadline has passed. The caller holds
// the lock.
func (c *conn) checkUsable(deadline time.Time) error {
	switch {
	case c.closed:
		return net.ErrClosed
	case c.reset:
		return syscall.ECONNRESET
	case !deadline.IsZero() && !time.Now().Before(deadline):
		return os.ErrDeadlineExceeded
	}
	return nil
}

func (c *conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: "sim", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

func (c *conn) Read(b []byte) (n int, err error) {
	if len(b) == 0 {
		return 0, nil
	}
	n, changed, arrival, err := c.read(b)
	for n == 0 && err == nil {
		select {
		case <-changed:
		case <-arrival:
		}
		n, changed, arrival, err = c.read(b)
	}
	return n, err
}

// read copies data that has arrived into b. If there is none, it returns two channels that signal when to try again.
func (c *conn) read(b []byte) (n int, changed <-chan struct{}, arrival <-chan time.Time, err error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if err := c.checkUsable(c.readDeadline); err != nil {
		return 0, nil, nil, c.opError("read", err)
	}
	if len(c.arriving) > 0 && !c.isCut() {
		first := &c.arriving[0]
		switch {
		case time.Until(first.at) > 0:
		case first.data == nil:
			return 0, nil, nil, io.EOF
		default:
			n = copy(b, first.data)
			if c.arrivingBytes >= windowBytes { // the buffer was full, so a writer at the other end may be blocked
				c.wake()
			}
			c.arrivingBytes -= n
			first.data = first.data[n:]
			if len(first.data) == 0 {
				c.arriving = c.arriving[1:]
			}
			return n, nil, nil, nil
		}
	}
	if c.timer == nil {
		c.timer = time.NewTimer(time.Hour)
	}
	c.armTimer()
	return 0, c.wait(), c.timer.C, nil
}

// peerEnded reports whether the peer's end-of-stream marker has arrived. Writes must not fail before then: if writes
// failed while reads still saw an open connection, gRPC would retry in a busy loop, and virtual time would never
// advance.
func (c *conn) peerEnded() bool {
	n := len(c.arriving)
	return n > 0 && c.arriving[n-1].data == nil && time.Until(c.arriving[n-1].at) <= 0 && !c.isCut()
}

// isCut reports whether the simulated network blocks traffic from the peer to this end of the connection.
func (c *conn) isCut() bool { return c.network.links[[2]string{c.peer.local, c.local}].Cut }

// armTimer sets the timer for the next arrival or deadline. The caller holds the lock.
func (c *conn) armTimer() {
	if c.timer == nil {
		return
	}
	at := c.readDeadline
	if len(c.arriving) > 0 && !c.isCut() && (at.IsZero() || c.arriving[0].at.Before(at)) {
		at = c.arriving[0].at
	}
	if at.IsZero() {
		c.timer.Stop() // there is no arrival or deadline to wait for
		return
	}
	c.timer.Reset(time.Until(at))
}

func (c *conn) Write(b []byte) (n int, err error) {
	sent, changed, deadline, err := c.write(b)
	for n = sent; n < len(b) && err == nil; n += sent {
		if sent == 0 {
			if !deadline.IsZero() {
				late := time.AfterFunc(time.Until(deadline), c.wakeWaiters)
				<-changed
				late.Stop()
			} else {
				<-changed
			}
		}
		sent, changed, deadline, err = c.write(b[n:])
	}
	return n, err
}

// write sends as much of b as fits into the peer's buffer. If the buffer is full, it returns a channel to wait on and
// the write deadline.
func (c *conn) write(b []byte) (n int, changed <-chan struct{}, deadline time.Time, err error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	err = c.checkUsable(c.writeDeadline)
	if err == nil && c.peerEnded() {
		err = syscall.EPIPE
	}
	switch {
	case err != nil:
		return 0, nil, deadline, c.opError("write", err)
	case c.peer.closed:
		return len(b), nil, deadline, nil // as in TCP, the write succeeds although the peer will never read it
	}
	room := windowBytes - c.peer.arrivingBytes
	if room <= 0 {
		return 0, c.wait(), c.writeDeadline, nil
	}
	n = min(len(b), room)
	c.send(slices.Clone(b[:n]))
	return n, nil, deadline, nil
}

// reschedule recomputes when the data in transit arrives, after the simulated link has changed. The data stays in
// order. The caller holds the lock.
func (c *conn) reschedule() {
	var before time.Time
	for i := range c.arriving {
		s := &c.arriving[i]
		if time.Until(s.at) > 0 {
			if at := c.network.arrivalTime(c.peer.local, c.local, len(s.data)); at.Before(s.at) {
				s.at = at
			}
		}
		if s.at.Before(before) {
			s.at = before
		}
		before = s.at
	}
}

// wakeWaiters takes the lock and wakes the goroutines that wait at either end of the connection.
func (c *conn) wakeWaiters() {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.wake()
}

// send appends a segment to the data in transit.
func (c *conn) send(data []byte) {
	s := segment{data: data, at: c.network.arrivalTime(c.local, c.peer.local, len(data))}
	if n := len(c.peer.arriving); n > 0 && c.peer.arriving[n-1].at.After(s.at) {
		s.at = c.peer.arriving[n-1].at
	}
	c.peer.arriving = append(c.peer.arriving, s)
	c.peer.arrivingBytes += len(data)
	if len(c.peer.arriving) == 1 {
		c.peer.armTimer()
	}
}

// Close closes this end. The peer reads the data that is still in transit, and then the end of the stream.
func (c *conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	if !c.reset {
		c.send(nil)
	}
	c.closed = true
	c.arriving = nil
	c.arrivingBytes = 0
	delete(c.network.conns, c)
	c.wake()
	return nil
}

func (c *conn) LocalAddr() net.Addr  { return addr(c.local) }
func (c *conn) RemoteAddr() net.Addr { return addr(c.peer.local) }

func (c *conn) SetDeadline(t time.Time) error {
	return c.set(func() {
		c.readDeadline = t
		c.writeDeadline = t
	})
}

func (c *conn) SetReadDeadline(t time.Time) error { return c.set(func() { c.readDeadline = t }) }

func (c *conn) SetWriteDeadline(t time.Time) error { return c.set(func() { c.writeDeadline = t }) }

func (c *conn) set(deadlines func()) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	deadlines()
	c.wake()
	return nil
}

package overload

import (
	"bytes"
	"net/http"
	"sync"
)

// This file sends a response on a lean connection with one system call. net/http's buffer for HTTP/1.1 has 4 kB, so it
// would write a page in two pieces, and a write is the most expensive step of a prepared page.

// The sizes of a body that is worth joining with its header. A smaller one fits into net/http's buffer.
const (
	joinedBytesMin = 2 << 10
	joinedBytesMax = 48 << 10
)

// writeBuffer collects the TLS records of one response.
type writeBuffer struct {
	mu      sync.Mutex    // orders the writes, because crypto/tls also writes while it reads
	pending *bytes.Buffer // nil unless a response is being collected
}

var pendingWrites = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// WriteBody writes the whole body of a response, whose Content-Length must be set. An error can only mean that the
// client has gone, so it is not reported.
func (c *Conn) WriteBody(w http.ResponseWriter, body []byte) {
	if !c.IsLean() || len(body) < joinedBytesMin || len(body) > joinedBytesMax {
		_, _ = w.Write(body)
		return
	}
	c.writes.mu.Lock()
	c.writes.pending = pendingWrites.Get().(*bytes.Buffer)
	c.writes.mu.Unlock()
	defer c.sendPending()
	_, _ = w.Write(body)
	_ = http.NewResponseController(w).Flush()
}

func (c *Conn) sendPending() {
	c.writes.mu.Lock()
	defer c.writes.mu.Unlock()
	pending := c.writes.pending
	c.writes.pending = nil
	if _, err := c.Conn.Write(pending.Bytes()); err != nil {
		_ = c.Conn.Close() // net/http has seen no error, and would write the next response behind half of this one
	}
	pending.Reset()
	pendingWrites.Put(pending)
}

// Write writes to the socket, or collects p for WriteBody.
func (c *Conn) Write(p []byte) (int, error) {
	c.writes.mu.Lock()
	defer c.writes.mu.Unlock()
	if c.writes.pending != nil {
		return c.writes.pending.Write(p)
	}
	return c.Conn.Write(p)
}

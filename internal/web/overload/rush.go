package overload

import (
	"crypto/tls"
	"runtime"
	"slices"
	"time"
)

// This file makes connections cheaper during a rush on a waiting room.
//
// A visitor on the way to a place, or polling for it, makes one request after another. For that HTTP/2 only costs: three
// more goroutines, header tables, and a write for each frame. So in a rush a browser without a turn gets a lean
// connection: it speaks HTTP/1.1, and its pages leave out the event's image, which is two thirds of an arrival's bytes.
// The shop's pages load many files at once, so the connection ends with the answer that gives its visitor a turn.

// rushPerCore is how many new connections a second must reach waiting rooms, for each core, to make a rush. With HTTP/2
// and an image they take about a tenth of that core.
const rushPerCore = 50

func rushThreshold() int { return rushPerCore * runtime.GOMAXPROCS(0) }

// withoutHTTP2 returns a copy of cfg for lean connections. A handshake that switches to it keeps the session ticket keys
// of the first configuration, so sessions resume across both.
func withoutHTTP2(cfg *tls.Config) *tls.Config {
	lean := cfg.Clone()
	lean.NextProtos = slices.DeleteFunc(slices.Clone(cfg.NextProtos), func(protocol string) bool { return protocol == "h2" })
	return lean
}

// becomeLean decides during the handshake whether the connection is lean. One of a proxy never is, because a cache in
// front keeps the rush away.
func (c *Conn) becomeLean(hello *tls.ClientHelloInfo) bool {
	l := c.listener
	isBrowser := slices.Contains(hello.SupportedProtos, "h2") && slices.Contains(hello.SupportedProtos, "http/1.1")
	if !isBrowser || !c.from.IsValid() || !l.rush.IsActive(time.Now()) || l.priorityAddresses.Has(c.from) {
		return false
	}
	c.isLean.Store(true)
	return true
}

// IsLean reports whether pages on this connection should leave out the event's image.
func (c *Conn) IsLean() bool { return c != nil && c.isLean.Load() }

// NoteWaitingRoom says that the connection's visitor has come to join a waiting room, or to poll it.
func (c *Conn) NoteWaitingRoom() {
	if c != nil && c.from.IsValid() && !c.isCounted.Swap(true) {
		c.listener.rush.Record(time.Now())
	}
}

// endLean closes a lean connection after the answer under way. The browser's next one speaks HTTP/2.
func (c *Conn) endLean() {
	if c.isLean.Swap(false) {
		c.server.SetKeepAlivesEnabled(false)
	}
}

package overload

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"
)

// This file follows one connection from its handshake to its release.

// Conn is a connection of a Listener. Handlers tell it what they learn about its user. Its methods are safe for
// concurrent use. Those that handlers call do nothing on a nil Conn.
type Conn struct {
	net.Conn
	listener *Listener
	server   *http.Server
	from     netip.Addr    // zero for a trusted proxy
	usage    *NetworkUsage // counts it

	addressClass Class         // what its address had proved when it was accepted
	parkedFor    time.Duration // see backlog.park

	isLean, isCounted atomic.Bool // see rush.go
	writes            writeBuffer

	// The listener's mutex guards the fields below.
	handshake     Handshake
	hasHadRequest bool
	class         Class // the highest that a request has proved
	isNeeded      bool  // false if the next request is far away
	isReleased    bool

	idleElement *list.Element // nil unless it is idle
	idleKind    idleKind
	idleSince   time.Time
	releaser    *time.Timer // runs while it is idle and not needed
}

// Handshake describes the Gate's queue as a TLS handshake met it. It is zero for one that was not queued.
type Handshake struct {
	Wait time.Duration
	// IsCrowded says that queued handshakes took half of the connections, so room runs out before browsers give up.
	IsCrowded bool
}

const (
	// handshakeWaitMax is just below the 30 s after which Chromium and Firefox give a handshake up.
	handshakeWaitMax = 28 * time.Second
	// nextRequestMax is the longest pause for which a connection is worth its memory. A resumed handshake costs about
	// 1 ms of CPU time, and an idle HTTP/2 connection about 70 kB.
	nextRequestMax = 30 * time.Second
)

type connKey struct{}

func (c *Conn) newContext(net.Listener) context.Context {
	return context.WithValue(context.Background(), connKey{}, c)
}

// ConnOf returns the connection of a request's context, or nil if no Listener has served the request.
func ConnOf(ctx context.Context) *Conn {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c
}

// withQueuedHandshakes returns a copy of cfg that waits for the Gate before the expensive part of each handshake.
func withQueuedHandshakes(cfg *tls.Config) *tls.Config {
	queued := cfg.Clone()
	queued.DynamicRecordSizingDisabled = true // each of the small first records would be a system call
	queued.NextProtos = slices.Clone(cfg.NextProtos)
	for _, protocol := range []string{"h2", "http/1.1"} {
		if !slices.Contains(queued.NextProtos, protocol) {
			queued.NextProtos = append(queued.NextProtos, protocol)
		}
	}
	lean := withoutHTTP2(queued)
	queued.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		c := hello.Conn.(*Conn)
		switch err := c.awaitHandshake(); {
		case err != nil:
			return nil, err
		case cfg.GetConfigForClient != nil:
			return cfg.GetConfigForClient(hello)
		case c.becomeLean(hello):
			return lean, nil
		}
		return nil, nil
	}
	return queued
}

var errHandshakeShed = errors.New("the frontend is too busy for a handshake")

func (c *Conn) awaitHandshake() error {
	l := c.listener
	class := c.addressClass
	if class >= Buyer {
		return nil
	}
	backlog := &l.cfg.Gate.backlog
	l.mu.Lock()
	c.endIdle()
	l.mu.Unlock()
	began := time.Now()
	isFull := c.parkedFor == 0 && l.isQueueFull(class)
	if isFull || !backlog.wait(l.ctx, handshakeLanes[class], handshakeWaitMax-c.parkedFor) {
		l.refused.Add(1)
		return errHandshakeShed
	}
	handshake := Handshake{Wait: c.parkedFor + time.Since(began), IsCrowded: backlog.hasStanding(l.cfg.ConnsMax / 2)}
	l.mu.Lock()
	c.handshake = handshake
	c.beginIdle(idleSilent)
	l.mu.Unlock()
	if timeout := c.server.ReadHeaderTimeout; timeout > 0 { // the wait was not the client's fault
		return c.SetDeadline(time.Now().Add(timeout))
	}
	return nil
}

func (c *Conn) handshakeClass() Class {
	if !c.from.IsValid() {
		return Internal
	}
	l := c.listener
	if l.priorityAddresses.Has(c.from) {
		if _, withinRate := l.priorityHandshakes.Take(c.from); withinRate {
			return Buyer
		}
		return Waiter
	}
	if l.waiterAddresses.Has(c.from) {
		return Waiter
	}
	return Arrival
}

// BeginRequest must be called for each request. For the connection's first one, it returns the handshake, and
// otherwise the zero Handshake.
func (c *Conn) BeginRequest() Handshake {
	if c == nil {
		return Handshake{}
	}
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	if c.hasHadRequest {
		return Handshake{}
	}
	c.hasHadRequest = true
	c.isNeeded = true
	return c.handshake
}

// Prove records that a request on the connection has proved a class. From Buyer on, the connection is released last. The
// next handshakes of its address have that class too.
func (c *Conn) Prove(class Class) {
	if c == nil || !c.from.IsValid() {
		return
	}
	l := c.listener
	l.mu.Lock()
	isNew := class > c.class
	c.class = max(c.class, class)
	c.isNeeded = c.isNeeded || class >= Buyer
	l.mu.Unlock()
	switch {
	case !isNew:
	case class >= Buyer:
		l.priorityAddresses.Add(c.from)
		c.endLean()
	default:
		l.waiterAddresses.Add(c.from)
	}
}

// ExpectNextRequest says when the client will probably ask again. If that is far away, the connection is released once
// it has been idle for a moment, unless it is a proxy's, or has proved the class Buyer or a higher one.
func (c *Conn) ExpectNextRequest(after time.Duration) {
	if c == nil || !c.from.IsValid() {
		return
	}
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	c.isNeeded = after <= nextRequestMax || c.class >= Buyer
}

// setState is the hook http.Server.ConnState.
func (c *Conn) setState(_ net.Conn, state http.ConnState) {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	c.endIdle()
	switch {
	case state == http.StateNew && c.addressClass == Buyer:
		l.serving.Add(1)
		c.beginIdle(idleKnownSilent)
	case state == http.StateNew:
		l.serving.Add(1)
		c.beginIdle(idleSilent)
	case state == http.StateClosed, state == http.StateHijacked:
		l.serving.Done()
	case state != http.StateIdle:
	case !c.hasHadRequest:
		c.beginIdle(idleUnused)
	case c.class < Buyer && c.from.IsValid():
		c.beginIdle(idleVisitor)
	default:
		c.beginIdle(idlePriority)
	}
}

// beginIdle puts a connection that is not idle on a list of idle ones. The caller must hold the listener's mutex.
func (c *Conn) beginIdle(kind idleKind) {
	l := c.listener
	if _, isOpen := l.conns[c]; c.isReleased || !isOpen {
		return
	}
	c.idleKind = kind
	c.idleSince = time.Now()
	c.idleElement = l.idle[c.idleKind].PushBack(c)
	if c.hasHadRequest && !c.isNeeded {
		c.releaser = time.AfterFunc(settleTime, c.releaseIfSettled)
	}
}

// endIdle takes the connection off its list of idle ones. The caller must hold the listener's mutex.
func (c *Conn) endIdle() {
	if c.idleElement != nil {
		c.listener.idle[c.idleKind].Remove(c.idleElement)
		c.idleElement = nil
	}
	if c.releaser != nil {
		c.releaser.Stop()
		c.releaser = nil
	}
}

func (c *Conn) releaseIfSettled() {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	if c.idleElement != nil && time.Since(c.idleSince) >= settleTime {
		c.release()
	}
}

// release ends an idle connection in a way that loses no request: HTTP/2 sends GOAWAY, and HTTP/1.1 closes. Closing an
// idle HTTP/2 connection without GOAWAY makes Firefox fail the POST that it has just sent. The caller must hold the
// listener's mutex.
func (c *Conn) release() {
	l := c.listener
	c.endIdle()
	if l.ctx.Err() != nil { // Shutdown or Close ends it
		return
	}
	c.isReleased = true
	l.releasing++
	l.released.Add(1)
	if c.idleKind == idleSilent || c.idleKind == idleKnownSilent { // Shutdown would wait for it
		l.wg.Go(func() { _ = c.Close() })
		return
	}
	l.wg.Go(func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		_ = c.server.Shutdown(ended) // begins the shutdown, and does not wait for it
	})
}

// Close closes the connection at once.
func (c *Conn) Close() error {
	err := c.Conn.Close()
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, isOpen := l.conns[c]; !isOpen {
		return err
	}
	delete(l.conns, c)
	c.endIdle()
	c.usage.Release(c.from, 1)
	if c.isReleased {
		l.releasing--
	}
	select {
	case l.closed <- struct{}{}:
	default:
	}
	return err
}

package cluster

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

// Link describes the network in one direction between two members, or between the clients and a member. The zero value
// has no faults.
type Link struct {
	Cut         bool // blocks all traffic in this direction
	Delay       time.Duration
	Jitter      time.Duration // random additional delay
	BytesPerSec int           // bandwidth limit; 0 means unlimited
	LossPercent int           // packet loss; without network namespaces it is simulated as a retransmission delay
}

// retransmissionDelay is how long data is delayed to simulate a lost packet. It is the minimum TCP retransmission
// timeout on Linux.
const retransmissionDelay = 200 * time.Millisecond

const (
	chunkBytes = 16 << 10
	chunkQueue = 256 // chunks in flight per connection before the sender blocks
)

// direction holds the faults that currently affect traffic from one machine to another. All connections between the two
// machines share it.
type direction struct {
	mu      sync.Mutex
	link    Link
	changed chan struct{} // closed when link changes
}

func newDirection() *direction { return &direction{changed: make(chan struct{})} }

func (w *direction) set(l Link) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.link = l
	close(w.changed)
	w.changed = make(chan struct{})
}

func (w *direction) now() (Link, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.link, w.changed
}

// pass blocks while traffic in this direction is cut off. It returns false if ctx is cancelled first.
func (w *direction) pass(ctx context.Context) bool {
	for {
		l, changed := w.now()
		if !l.Cut {
			return ctx.Err() == nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// proxy forwards TCP connections to one target address, and injects network faults in either direction.
type proxy struct {
	listener   net.Listener
	dial       func(context.Context) (net.Conn, error)
	toTarget   *direction // faults applied to data on its way to the target
	fromTarget *direction
	running    sync.WaitGroup
	ctx        context.Context // cancelled by Close
	end        context.CancelFunc
	mu         sync.Mutex
	pairs      map[*pair]struct{}
}

// pair is a forwarded connection.
type pair struct {
	near, far net.Conn
	end       context.CancelFunc
}

// newProxy starts a proxy. It must be closed.
func newProxy(listener net.Listener, dial func(context.Context) (net.Conn, error), there, back *direction) *proxy {
	p := &proxy{listener: listener, dial: dial, toTarget: there, fromTarget: back, pairs: map[*pair]struct{}{}}
	p.ctx, p.end = context.WithCancel(context.Background())
	p.running.Go(p.accept)
	return p
}

func (p *proxy) address() string { return p.listener.Addr().String() }

// Close closes every connection and waits until all goroutines have ended.
func (p *proxy) Close() error {
	p.end()
	err := p.listener.Close()
	p.running.Wait()
	return err
}

func (p *proxy) accept() {
	for {
		near, err := p.listener.Accept()
		if err != nil {
			return // the listener is closed
		}
		p.running.Go(func() { p.serve(near) })
	}
}

// serve forwards one connection. While a direction is cut, a new connection gets no answer.
func (p *proxy) serve(near net.Conn) {
	defer near.Close()
	ctx, end := context.WithCancel(p.ctx)
	defer end()
	if !p.toTarget.pass(ctx) || !p.fromTarget.pass(ctx) {
		return
	}
	far, err := p.dial(ctx)
	if err != nil {
		reset(near)
		return
	}
	defer far.Close()
	one := &pair{near, far, end}
	p.mu.Lock()
	p.pairs[one] = struct{}{}
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.pairs, one)
	}()
	context.AfterFunc(ctx, func() { near.Close(); far.Close() })
	var both sync.WaitGroup
	both.Go(func() { p.forward(ctx, near, far, p.toTarget); end() })
	both.Go(func() { p.forward(ctx, far, near, p.fromTarget); end() })
	both.Wait()
}

// chunk is data with the time at which it is delivered.
type chunk struct {
	bytes []byte
	due   time.Time
}

// forward copies data in one direction until one side closes. Each chunk gets a delivery time when it is read. If the
// link is cut at that time, the chunk waits until the link is healed.
func (p *proxy) forward(ctx context.Context, from io.Reader, to io.Writer, w *direction) {
	pieces := make(chan chunk, chunkQueue)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for one := range pieces {
			time.Sleep(time.Until(one.due))
			if !w.pass(ctx) {
				break
			}
			if _, err := to.Write(one.bytes); err != nil {
				break
			}
		}
		for range pieces { // drain the channel, so that the read loop below never blocks on it
		}
	}()
	defer func() { close(pieces); <-done }()
	free := time.Now() // when the link can accept more data
	for {
		buffer := make([]byte, chunkBytes)
		n, err := from.Read(buffer)
		if n > 0 {
			link, _ := w.now()
			one := chunk{buffer[:n], time.Now().Add(link.delay())}
			if link.BytesPerSec > 0 {
				free = later(free, time.Now()).Add(time.Duration(n) * time.Second / time.Duration(link.BytesPerSec))
				one.due = later(one.due, free)
			}
			select {
			case pieces <- one:
			case <-ctx.Done():
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// delay picks a random delay for a chunk.
func (l Link) delay() time.Duration {
	d := l.Delay
	if l.Jitter > 0 {
		d += rand.N(l.Jitter)
	}
	if rand.IntN(100) < l.LossPercent {
		d += retransmissionDelay
	}
	return d
}

// reset aborts every forwarded connection with a TCP reset.
func (p *proxy) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for one := range p.pairs {
		reset(one.near)
		reset(one.far)
		one.end()
	}
}

func reset(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		// A linger time of 0 makes Close send a TCP reset. An error only means that the connection is already closed.
		_ = tcp.SetLinger(0)
	}
	c.Close()
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

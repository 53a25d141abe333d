package cluster

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

// Link describes the network in one direction between two nodes, or between the clients and a node. The zero value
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

// A direction describes the traffic from one machine to another, with the faults that currently affect it. All
// connections between the two machines share it.
type direction struct {
	base Link // its delay is added to that of link; constant while there is traffic

	mu      sync.Mutex
	link    Link
	changed chan struct{} // closed when link changes
}

func newDirection() *direction { return &direction{changed: make(chan struct{})} }

func (d *direction) set(l Link) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.link = l
	close(d.changed)
	d.changed = make(chan struct{})
}

func (d *direction) current() (Link, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.link, d.changed
}

// awaitUncut blocks while traffic in this direction is cut off. It returns false if ctx is cancelled first.
func (d *direction) awaitUncut(ctx context.Context) bool {
	for {
		l, changed := d.current()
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
	cancel     context.CancelFunc
	mu         sync.Mutex
	pairs      map[*connPair]struct{}
}

// connPair is a forwarded connection: the one that the proxy accepted, and the one that it dialled to the target.
type connPair struct {
	accepted, dialled net.Conn
	cancel            context.CancelFunc
}

// newProxy starts a proxy. It must be closed.
func newProxy(
	listener net.Listener, dial func(context.Context) (net.Conn, error), toTarget, fromTarget *direction,
) *proxy {
	p := &proxy{
		listener:   listener,
		dial:       dial,
		toTarget:   toTarget,
		fromTarget: fromTarget,
		pairs:      map[*connPair]struct{}{},
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.running.Go(p.accept)
	return p
}

func (p *proxy) address() string { return p.listener.Addr().String() }

// Close closes every connection and waits until all goroutines have ended.
func (p *proxy) Close() error {
	p.cancel()
	err := p.listener.Close()
	p.running.Wait()
	return err
}

func (p *proxy) accept() {
	for {
		accepted, err := p.listener.Accept()
		if err != nil {
			return // the listener is closed
		}
		p.running.Go(func() { p.serve(accepted) })
	}
}

// The serve method forwards one connection. While the link is cut in either direction, a new connection gets no answer.
func (p *proxy) serve(accepted net.Conn) {
	defer accepted.Close()
	ctx, end := context.WithCancel(p.ctx)
	defer end()
	if !p.toTarget.awaitUncut(ctx) || !p.fromTarget.awaitUncut(ctx) {
		return
	}
	dialled, err := p.dial(ctx)
	if err != nil {
		reset(accepted)
		return
	}
	defer dialled.Close()
	one := &connPair{accepted, dialled, end}
	p.mu.Lock()
	p.pairs[one] = struct{}{}
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.pairs, one)
	}()
	context.AfterFunc(ctx, func() {
		accepted.Close()
		dialled.Close()
	})
	var both sync.WaitGroup
	both.Go(func() {
		p.forward(ctx, accepted, dialled, p.toTarget)
		end()
	})
	both.Go(func() {
		p.forward(ctx, dialled, accepted, p.fromTarget)
		end()
	})
	both.Wait()
}

// chunk is the data of one read, with the time at which the proxy must deliver it.
type chunk struct {
	bytes []byte
	due   time.Time
}

// forward copies data in one direction until one side closes. Each chunk gets a delivery time when it is read. If the
// link is cut at that time, the chunk waits until the link is healed.
func (p *proxy) forward(ctx context.Context, from io.Reader, to io.Writer, d *direction) {
	chunks := make(chan chunk, chunkQueue)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for one := range chunks {
			time.Sleep(time.Until(one.due))
			if !d.awaitUncut(ctx) {
				break
			}
			if _, err := to.Write(one.bytes); err != nil {
				break
			}
		}
		for range chunks { // drain the channel, so that the read loop below never blocks on it
		}
	}()
	defer func() {
		close(chunks)
		<-done
	}()
	free := time.Now() // when the link can accept more data
	for {
		buffer := make([]byte, chunkBytes)
		n, err := from.Read(buffer)
		if n > 0 {
			link, _ := d.current()
			one := chunk{buffer[:n], time.Now().Add(d.base.delay() + link.delay())}
			if link.BytesPerSec > 0 {
				free = later(free, time.Now()).Add(time.Duration(n) * time.Second / time.Duration(link.BytesPerSec))
				one.due = later(one.due, free)
			}
			select {
			case chunks <- one:
			case <-ctx.Done():
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// delay picks a random delay for forwarding one chunk of data.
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
		reset(one.accepted)
		reset(one.dialled)
		one.cancel()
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

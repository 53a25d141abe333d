package memcluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/internal/cluster/transport"
)

// Network connects hosts, which are named by the part of an address before the colon. Like TCP, it delivers bytes in
// order or not at all. Over a cut link, data arrives only after the link is restored, and the sender gets no error. It
// is safe for concurrent use.
type Network struct {
	mu        sync.Mutex
	random    *rand.Rand
	listeners map[string]*listener
	links     map[[2]string]Link
	busyUntil map[[2]string]time.Time // when each bandwidth-limited link finishes sending its queued data
	conns     map[*conn]struct{}
	crashes   map[string]int // number of crashes, by host
}

// Link describes the network in one direction between two hosts. The zero value has no delay and no loss.
type Link struct {
	Cut    bool          // nothing arrives until the link is restored
	Delay  time.Duration // delay of all data
	Jitter time.Duration // random additional delay
	PerKiB time.Duration // time to transfer one KiB; 0: unlimited bandwidth
	Loss   float64       // probability that data is lost once and arrives retransmissionTime late
}

const (
	retransmissionTime = 200 * time.Millisecond
	windowBytes        = 1 << 20 // maximum bytes in transit per direction of a connection; further writes block
	backlog            = 64      // accept backlog of a listener
	handshakeBytes     = 64      // size of the handshake in each direction
)

// NewNetwork returns a network without hosts.
func NewNetwork(seed uint64) *Network {
	return &Network{
		random:    rand.New(rand.NewPCG(seed, 2)),
		listeners: map[string]*listener{},
		links:     map[[2]string]Link{},
		busyUntil: map[[2]string]time.Time{},
		conns:     map[*conn]struct{}{},
		crashes:   map[string]int{},
	}
}

// Host returns the network interface for a process on the named host. A crash of the host disables the interface.
func (n *Network) Host(name string) transport.Network {
	n.mu.Lock()
	defer n.mu.Unlock()
	return host{n, name, n.crashes[name]}
}

// Set changes the properties of the link from one host to another. Data that is already in transit is sped up if the
// new link would deliver it sooner.
func (n *Network) Set(from, to string, l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	link := [2]string{from, to}
	if n.links[link] == l {
		return
	}
	n.links[link] = l
	delete(n.busyUntil, link)
	for c := range n.conns {
		if c.local == to && c.peer.local == from {
			c.reschedule()
		}
	}
	n.wakeAll()
}

// Cut cuts both directions between two hosts.
func (n *Network) Cut(a, b string) {
	n.Set(a, b, Link{Cut: true})
	n.Set(b, a, Link{Cut: true})
}
func (n *Network) Heal(a, b string) {
	n.Set(a, b, Link{})
	n.Set(b, a, Link{})
}

// HealAll restores every link.
func (n *Network) HealAll() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.links)
	clear(n.busyUntil)
	for c := range n.conns {
		c.reschedule()
	}
	n.wakeAll()
}

// Reset resets every connection between two hosts.
func (n *Network) Reset(a, b string) {
	n.reset(func(c *conn) bool { return c.local == a && c.peer.local == b || c.local == b && c.peer.local == a })
}

// Crash closes the listeners of a host, and both ends of all its connections. The crashed process can no longer reach
// any other host. To restart the host, call n.Host again.
func (n *Network) Crash(name string) {
	n.mu.Lock()
	n.crashes[name]++
	n.mu.Unlock()
	n.reset(func(c *conn) bool { return c.local == name || c.peer.local == name })
	n.mu.Lock()
	defer n.mu.Unlock()
	for address, l := range n.listeners {
		if hostOf(address) == name {
			l.closeLocked()
		}
	}
}

func (n *Network) reset(which func(*conn) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if which(c) {
			c.reset = true
			delete(n.conns, c)
			c.wake()
		}
	}
}

func (n *Network) wakeAll() {
	for c := range n.conns {
		c.wake()
	}
}

// arrivalTime returns when data that is sent now arrives, if the link is not cut.
func (n *Network) arrivalTime(from, to string, bytes int) time.Time {
	link := [2]string{from, to}
	l := n.links[link]
	at := time.Now()
	if l.PerKiB > 0 { // with limited bandwidth, new data queues behind earlier data
		if n.busyUntil[link].After(at) {
			at = n.busyUntil[link]
		}
		at = at.Add(time.Duration(bytes) * l.PerKiB / 1024)
		n.busyUntil[link] = at
	}
	at = at.Add(l.Delay)
	if l.Jitter > 0 {
		at = at.Add(time.Duration(n.random.Int64N(int64(l.Jitter))))
	}
	for l.Loss > 0 && n.random.Float64() < min(l.Loss, 0.99) {
		at = at.Add(retransmissionTime)
	}
	return at
}

func hostOf(address string) string {
	name, _, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	return name
}

// host implements transport.Network for one process on a simulated host.
type host struct {
	network *Network
	name    string
	crashes int // the host's crash count when this process started
}

// dead reports whether the process has crashed. The caller holds the lock.
func (h host) dead() bool { return h.crashes != h.network.crashes[h.name] }

func (h host) Listen(address string) (net.Listener, error) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.dead() {
		return nil, &net.OpError{Op: "listen", Net: "sim", Addr: addr(address), Err: errCrashed}
	}
	if hostOf(address) != h.name {
		return nil, fmt.Errorf("sim: %s cannot listen at %s", h.name, address)
	}
	if n.listeners[address] != nil {
		return nil, &net.OpError{Op: "listen", Net: "sim", Addr: addr(address), Err: syscall.EADDRINUSE}
	}
	l := &listener{network: n, address: address, incoming: make(chan *conn, backlog), done: make(chan struct{})}
	n.listeners[address] = l
	return l, nil
}

// Dial connects to address after one simulated round trip. Over a cut link, it fails after the full timeout.
func (h host) Dial(address string, timeout time.Duration) (net.Conn, error) {
	n := h.network
	to := hostOf(address)
	began := time.Now()
	n.mu.Lock()
	cut := h.dead() || n.links[[2]string{h.name, to}].Cut || n.links[[2]string{to, h.name}].Cut
	trip := n.arrivalTime(h.name, to, handshakeBytes).Sub(began) + n.arrivalTime(to, h.name, handshakeBytes).Sub(began)
	n.mu.Unlock()
	fail := func(err error) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: "sim", Addr: addr(address), Err: err}
	}
	if cut || trip > timeout {
		time.Sleep(timeout)
		return fail(os.ErrDeadlineExceeded)
	}
	time.Sleep(trip)
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[address]
	if l == nil {
		return fail(syscall.ECONNREFUSED)
	}
	if h.dead() {
		return fail(errCrashed)
	}
	here, there := newPair(n, h.name, to)
	select {
	case l.incoming <- there:
		return here, nil
	default:
		return fail(errors.New("the listener's backlog is full"))
	}
}

type listener struct {
	network  *Network
	address  string
	incoming chan *conn // connections that wait for Accept; never closed
	done     chan struct{}
	closed   bool
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.incoming:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	return l.closeLocked()
}

func (l *listener) closeLocked() error {
	if l.closed {
		return net.ErrClosed
	}
	l.closed = true
	close(l.done)
	delete(l.network.listeners, l.address)
	return nil
}

func (l *listener) Addr() net.Addr { return addr(l.address) }

type addr string

func (addr) Network() string  { return "sim" }
func (a addr) String() string { return string(a) }

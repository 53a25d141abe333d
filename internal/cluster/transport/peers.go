package transport

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

// Peer is what this node knows about the node at one address.
type Peer struct {
	PeerInfo                  // the peer's latest answer to a poll; only Address is set until it answers
	HasAnswered bool          // the peer has answered since this node started
	SinceAnswer time.Duration // time since the last answer
	ClockOffset time.Duration // the peer's wall clock minus the local one, accurate to half of a round trip
}

// Reachable reports whether the peer answered one of the last four polls. poll is the time between polls.
func (p Peer) Reachable(poll time.Duration) bool { return p.HasAnswered && p.SinceAnswer < 4*poll }

// Peers tracks the other nodes by requesting their PeerInfo every Timing.PeerPoll. It is safe for concurrent use.
type Peers struct {
	self   func() PeerInfo
	mux    *Mux
	clock  Clock
	timing Timing
	log    *slog.Logger

	mu     sync.Mutex
	table  map[string]*peerEntry // keyed by the peer's address
	closed bool

	stop    chan struct{} // closed by Close
	once    sync.Once
	running sync.WaitGroup // the polling goroutines, one per address
}

// peerEntry is a Peer with the time of its last answer.
type peerEntry struct {
	Peer
	answeredAt time.Duration // Clock.Monotonic at the peer's last answer
	discovered bool          // discovered at run time rather than listed in the configuration
}

const (
	// peersMax limits the number of peers, so that a faulty peer cannot make the table grow without bound.
	peersMax = 64
	// evictAfter is how long a peer address may go without answering before it is dropped, because its node may have
	// moved. It applies only to addresses that were discovered at run time.
	evictAfter = 10 * time.Minute
)

// NewPeers starts to poll all addresses except the node's own.
func NewPeers(self func() PeerInfo, addresses []string, m *Mux, clock Clock, timing Timing, log *slog.Logger) *Peers {
	p := &Peers{
		self:   self,
		mux:    m,
		clock:  clock,
		timing: timing,
		log:    log,
		table:  map[string]*peerEntry{},
		stop:   make(chan struct{}),
	}
	p.mu.Lock() // keeps the polling goroutines out of the table until it is complete
	defer p.mu.Unlock()
	for _, address := range addresses {
		p.add(address, false)
	}
	return p
}

// add starts polling an address. The caller must hold p.mu.
func (p *Peers) add(address string, discovered bool) {
	if _, known := p.table[address]; known || address == p.self().Address || p.closed || len(p.table) >= peersMax {
		return
	}
	p.table[address] = &peerEntry{
		Peer:       Peer{PeerInfo: PeerInfo{Address: address}},
		answeredAt: p.clock.Monotonic(),
		discovered: discovered,
	}
	p.running.Go(func() { p.poll(address) })
}

// Learn starts polling a node that has connected to this node, such as a new member or a member whose address has
// changed.
func (p *Peers) Learn(info PeerInfo) {
	if _, _, err := net.SplitHostPort(info.Address); err != nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.add(info.Address, true)
}

// Close stops polling and waits for requests in progress to finish.
func (p *Peers) Close() error {
	p.once.Do(func() {
		p.mu.Lock()
		p.closed = true
		p.mu.Unlock()
		close(p.stop)
	})
	p.running.Wait()
	return nil
}

// poll repeatedly fetches the info of the peer at address, until the peer is evicted or p is closed.
func (p *Peers) poll(address string) {
	interval := p.timing.PeerPoll / 4 // poll faster until the peer first responds
	client := p.mux.PeerInfoClient(address)
	defer client.Close()
	for refusals := 0; ; {
		info, sent, rtt, err := client.Fetch(p.clock)
		if err == nil && info.Address != address {
			err = fmt.Errorf("node %s answers there, but its own address is %s", info.ID, info.Address)
		}
		if !looksLikeTLSFailure(err) {
			refusals = 0
		} else {
			refusals++
			if refusals == 3 { // a peer that is stopping can look the same once
				p.log.Warn("a peer is running but TLS fails: both nodes need a valid member certificate of the same "+
					"CA in --identity", "address", address, "error", err)
			}
		}
		if err != nil {
			p.log.Debug("a peer does not answer", "address", address, "error", err)
			if p.evict(address) {
				return
			}
		} else {
			p.update(address, info, sent, rtt)
			interval = p.timing.PeerPoll
		}
		select {
		case <-p.stop:
			return
		case <-time.After(interval):
		}
	}
}

// looksLikeTLSFailure reports whether a peer has accepted a connection, and then one side has ended it before the
// greeting was answered.
func looksLikeTLSFailure(err error) bool {
	failed, ok := errors.AsType[*net.OpError](err)
	if !ok || failed.Timeout() {
		return false
	}
	cause, ok := errors.AsType[*net.OpError](failed.Err)
	gotAlert := ok && cause.Op == "remote error" // as package crypto/tls reports the peer's alerts
	return failed.Op == "tls" ||
		failed.Op == "greet" && (errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || gotAlert)
}

// evict removes the peer at address if it was discovered at run time and has not answered for evictAfter. It reports
// whether the peer was removed.
func (p *Peers) evict(address string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.table[address]
	if !e.discovered || p.clock.Monotonic()-e.answeredAt < evictAfter {
		return false
	}
	delete(p.table, address)
	return true
}

// update stores a peer's answer. To compute the clock offset, it assumes that the peer read its clock halfway through
// the round trip.
func (p *Peers) update(address string, info PeerInfo, sent time.Time, rtt time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous := p.table[address]
	if previous.ID != info.ID || previous.Cluster != info.Cluster {
		p.log.Info("found a peer", "address", address, "peer", info.ID, "cluster", info.Cluster)
	}
	p.table[address] = &peerEntry{
		answeredAt: p.clock.Monotonic(),
		discovered: previous.discovered,
		Peer:       Peer{PeerInfo: info, HasAnswered: true, ClockOffset: info.wall().Sub(sent.Add(rtt / 2))},
	}
	if info.Cluster != "" && info.Cluster == p.self().Cluster {
		// Also poll the nodes that this peer knows, so that nodes that joined later discover each other.
		for _, other := range info.ReachablePeers {
			p.add(other, true)
		}
	}
}

// ReachableAddresses returns the addresses of the peers that responded recently.
func (p *Peers) ReachableAddresses() (addresses []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Monotonic()
	for address, e := range p.table {
		if e.HasAnswered && now-e.answeredAt < 4*p.timing.PeerPoll {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// All returns this node, followed by its peers sorted by address.
func (p *Peers) All() []Peer {
	all := []Peer{{PeerInfo: p.self(), HasAnswered: true}}
	now := p.clock.Monotonic()
	p.mu.Lock()
	defer p.mu.Unlock()
	var others []Peer
	for _, entry := range p.table {
		if p.hasMoved(entry) {
			continue
		}
		peer := entry.Peer
		if peer.HasAnswered {
			peer.SinceAnswer = now - entry.answeredAt
		}
		others = append(others, peer)
	}
	slices.SortFunc(others, func(a, b Peer) int { return strings.Compare(a.Address, b.Address) })
	return append(all, others...)
}

// Self returns this node's own info.
func (p *Peers) Self() PeerInfo { return p.self() }

// Others returns all known nodes except this one.
func (p *Peers) Others() []Peer { return p.All()[1:] }

// hasMoved reports whether e is out of date because the same node has since answered at another address. The caller
// must hold p.mu.
func (p *Peers) hasMoved(e *peerEntry) bool {
	for _, other := range p.table {
		if e.HasAnswered && other.HasAnswered && other.ID == e.ID && other.answeredAt > e.answeredAt {
			return true
		}
	}
	return false
}

// AddressOf returns the last known address of a server, or "".
func (p *Peers) AddressOf(id raft.ServerID) string {
	peer, _ := p.ByID(id)
	return peer.Address
}

// ByID looks up a peer by its node id. It must be fast, because it is called for every message to another node.
func (p *Peers) ByID(id raft.ServerID) (Peer, bool) {
	if peer := p.findOther(id); peer != nil {
		found := peer.Peer
		found.SinceAnswer = p.clock.Monotonic() - peer.answeredAt
		return found, true
	}
	if self := p.self(); self.ID == string(id) {
		return Peer{PeerInfo: self, HasAnswered: true}, true
	}
	return Peer{}, false
}

// findOther returns the table entry of the peer with this id, or nil. If the peer has had several addresses, it returns
// the entry that answered last. Entries are immutable, so the result is safe to read without the lock.
func (p *Peers) findOther(id raft.ServerID) (found *peerEntry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, entry := range p.table {
		if entry.HasAnswered && entry.ID == string(id) &&
			(found == nil || entry.answeredAt > found.answeredAt || entry.answeredAt == found.answeredAt && entry.Address < found.Address) {
			found = entry
		}
	}
	return found
}

// ClockSkew returns how far the local wall clock is ahead of the median clock of all reachable nodes, this node
// included. It is 0 with fewer than three nodes, because with two it is unknown whose clock is wrong.
func (p *Peers) ClockSkew() time.Duration {
	var offsets []time.Duration
	for _, peer := range p.All() { // includes this node, with an offset of 0
		if peer.Reachable(p.timing.PeerPoll) {
			offsets = append(offsets, peer.ClockOffset)
		}
	}
	if len(offsets) < 3 {
		return 0
	}
	slices.Sort(offsets)
	return -(offsets[(len(offsets)-1)/2] + offsets[len(offsets)/2]) / 2
}

// ClockSkewError returns an error if the local wall clock is too far from the other nodes' clocks. A node with a
// wrong clock must not lead, because it would open sales early or late.
func (p *Peers) ClockSkewError() error {
	if skew := p.ClockSkew(); skew.Abs() > p.timing.SkewMax {
		return fmt.Errorf(
			"this node's wall clock differs by %v from the other nodes' clocks, so it does not become leader: check its time synchronization",
			skew.Round(time.Millisecond))
	}
	return nil
}

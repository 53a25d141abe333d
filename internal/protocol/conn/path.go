package conn

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/tunnel"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This file routes around a partial partition: the client does not reach a node, but reaches another that does. The
// probes are like the indirect pings of SWIM (Das et al., 2002), and the detour like that of Nifty (Alfatafta et al.,
// "Toward a Generic Fault Tolerance Technique for Partial Network Partitioning", OSDI 2020).

// A path is a way to a node.
type path struct {
	address string // the node's client address
	via     string // the client address of the node that carries the tunnel; empty for a direct connection
	id      string // the node's id; empty for a direct connection
}

const (
	// pathGraceMin is the least time that a suspected path gets to answer, once another has shown that its node lives.
	pathGraceMin = 250 * time.Millisecond
	// searchPause is the time between two searches for a path to the same node.
	searchPause = 250 * time.Millisecond
	// directRetryInterval is how often the direct path is tried while a tunnel is in use.
	directRetryInterval = 2 * time.Second
)

// pathTo returns the path that is in use. The caller must hold c.mu.
func (c *Conn) pathTo(address string) path { return cmp.Or(c.tunnels[address], path{address: address}) }

func (c *Conn) currentPath(address string) path {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.pathTo(address)
}

// suspect searches in the background for a better path to a node, unless such a search is running.
func (r *routes) suspect(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.searching[address] {
		return
	}
	r.searching[address] = r.c.startGoroutine(func() {
		r.searchPath(address)
		r.c.pause(searchPause)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.searching, address)
	})
}

// searchPath changes the path to a node if another works and the current one does not.
func (r *routes) searchPath(address string) {
	c := r.c
	current := c.currentPath(address)
	others := slices.DeleteFunc(r.pathsTo(address), func(p path) bool { return p == current })
	for _, p := range others {
		defer c.keepOpen(p)()
	}
	began := time.Now()
	found, ok := c.firstToAnswer(others)
	// The node may only have been slow or restarting. So the current path gets as long as the other has needed.
	if ok && !c.answersWithin(max(pathGraceMin, time.Since(began)), current) {
		c.switchPath(current, found)
	}
}

// pathsTo returns the direct path, and one through each other node. A node that was silent may be the only one that
// answers now.
func (r *routes) pathsTo(address string) []path {
	r.mu.Lock()
	defer r.mu.Unlock()
	paths := []path{{address: address}}
	for _, target := range r.roster { // a replaced node and its successor share an address
		if target.GetClientAddress() != address {
			continue
		}
		for _, m := range r.roster {
			if via := m.GetClientAddress(); via != "" && via != address {
				paths = append(paths, path{address, via, target.GetId()})
			}
		}
	}
	return paths
}

// failed reports whether the last request for routes to this address has failed. The caller must hold r.mu.
func (r *routes) failed(address string) bool {
	answer, asked := r.answers[address]
	return asked && answer == nil
}

// firstToAnswer probes the paths at the same time.
func (c *Conn) firstToAnswer(paths []path) (first path, ok bool) {
	ctx, cancel := context.WithTimeout(c.ctx, routesTimeout)
	defer cancel()
	var probes sync.WaitGroup
	var once sync.Once
	for _, p := range paths {
		probes.Go(func() {
			if c.probe(ctx, p) {
				once.Do(func() { first = p })
				cancel()
			}
		})
	}
	probes.Wait()
	return first, first != path{}
}

// answersWithin probes a path for a limited time. gRPC's backoff does not count.
func (c *Conn) answersWithin(limit time.Duration, p path) bool {
	if conn, err := c.firstConn(p); err == nil && conn.GetState() == connectivity.TransientFailure {
		limit += connectBackoff.MaxDelay
	}
	ctx, cancel := context.WithTimeout(c.ctx, limit)
	defer cancel()
	return c.probe(ctx, p)
}

// probe goes on connecting until ctx ends, since an attempt that began before the network was repaired may still fail.
func (c *Conn) probe(ctx context.Context, p path) bool {
	conn, err := c.firstConn(p)
	if err == nil {
		_, err = api.NewClusterClient(conn).Routes(ctx, &api.RoutesRequest{}, grpc.WaitForReady(true))
	}
	return err == nil
}

func (c *Conn) firstConn(p path) (*memberConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.memberConn(p, 0)
}

// switchPath replaces a path, if it is still in use. Closing its connections makes the calls on them try again at once.
func (c *Conn) switchPath(from, to path) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed || c.pathTo(from.address) != from:
		return
	case to.via == "":
		delete(c.tunnels, to.address)
		c.log.Info("the tunnel to a node is no longer needed", "member", to.address)
	default:
		c.tunnels[to.address] = to
		c.log.Warn("a node answers only through another", "member", to.address, "via", to.via)
		c.wg.Go(func() { c.returnToDirect(to) })
	}
	c.closePath(from)
}

// returnToDirect gives a tunnel up when the direct path works again, or the node has left the cluster.
func (c *Conn) returnToDirect(detour path) {
	direct := path{address: detour.address}
	for c.pause(directRetryInterval) && c.currentPath(detour.address) == detour {
		release := c.keepOpen(direct)
		if !c.routes.hasMember(detour.id) || c.answersWithin(routesTimeout, direct) {
			c.switchPath(detour, direct)
		}
		release()
	}
}

func (r *routes) hasMember(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.roster, func(m *api.Member) bool { return m.GetId() == id })
}

// keepOpen keeps a path's connections for a probe or a tunnel, although calls may take another path. The last release
// closes them in that case, so that the next probe connects afresh and does not wait for TCP to send again.
func (c *Conn) keepOpen(p path) (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keepers[p]++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.keepers[p]--
		if c.keepers[p] > 0 {
			return
		}
		delete(c.keepers, p)
		if !c.closed && c.pathTo(p.address) != p {
			c.closePath(p)
		}
	}
}

// closePath closes a path's connections in the background, because gRPC may take seconds over a broken one. The caller
// must hold c.mu.
func (c *Conn) closePath(p path) {
	for _, conn := range c.conns[p] {
		c.wg.Go(func() { _ = conn.Close() }) // it fails only the second time
	}
	delete(c.conns, p)
}

// pause waits for d. It returns false, early, if the client is closed.
func (c *Conn) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-c.ctx.Done():
		return false
	}
}

// dialTunnel returns a connection to a node that another node carries. dialing limits only its opening.
func (c *Conn) dialTunnel(dialing context.Context, p path) (net.Conn, error) {
	ctx, cancel := context.WithCancel(c.ctx)
	context.AfterFunc(ctx, c.keepOpen(path{address: p.via}))
	carrier, err := c.firstConn(path{address: p.via})
	if err != nil {
		cancel()
		return nil, err
	}
	near, far := net.Pipe()
	context.AfterFunc(ctx, func() { far.Close() })
	defer context.AfterFunc(dialing, cancel)()
	stream, err := api.NewClusterClient(carrier).Tunnel(ctx)
	if err == nil {
		err = stream.Send(&api.TunnelChunk{Member: p.id})
	}
	if err != nil {
		cancel()
		// Only the text: gRPC ends calls that wait for a connection if the dialer's error has a status.
		return nil, errors.New(err.Error())
	}
	// If the client is closed, these do not start, and the end of ctx closes the pipe.
	c.startGoroutine(func() { tunnel.Send(stream, far) })
	c.startGoroutine(func() { tunnel.Receive(far, stream) })
	return tunnelConn{near, cancel}, nil
}

// tunnelConn ends its stream when it is closed.
type tunnelConn struct {
	net.Conn
	cancel context.CancelFunc
}

func (t tunnelConn) Close() error {
	t.cancel()
	return t.Conn.Close()
}

// View is what a client reaches of its cluster.
type View struct {
	Answering  []*api.Member      // directly or through a tunnel
	Tunnelled  []*api.Member      // those of Answering that need a tunnel
	Silent     []*api.Member      // they have failed their last request
	Leaderless []holdfast.ShardID // sorted; shards with events that none of Answering says it leads
}

// View returns what the nodes' last answers show, and asks them again in the background. Call it at intervals.
func (c *Conn) View() (v View) {
	r := &c.routes
	defer r.refresh()
	r.mu.Lock()
	defer r.mu.Unlock()
	leaderless := maps.Clone(r.leaders)
	delete(leaderless, holdfast.Directory)
	for _, m := range r.roster {
		address := m.GetClientAddress()
		if r.failed(address) {
			v.Silent = append(v.Silent, m)
		}
		if r.answers[address] == nil {
			continue
		}
		v.Answering = append(v.Answering, m)
		if c.currentPath(address).via != "" {
			v.Tunnelled = append(v.Tunnelled, m)
		}
		for _, route := range r.answers[address].GetShards() {
			if route.GetLeader() == m.GetId() {
				delete(leaderless, holdfast.ShardID(route.GetShard()))
			}
		}
	}
	v.Leaderless = slices.Sorted(maps.Keys(leaderless))
	return v
}

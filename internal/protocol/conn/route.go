package conn

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// A routes value caches the addresses of the nodes and of each shard's leader. It is refreshed by asking all nodes;
// if they disagree about a leader, the answer with the highest Raft term wins. It is safe for concurrent use.
type routes struct {
	c         *Conn
	endpoints []string

	mu             sync.Mutex
	cluster        string   // cluster name from the first answer; later answers must match it
	members        []string // addresses of the known members, followed by those passed to New
	leaders        map[holdfast.ShardID]retry.Leader
	inFlight       map[string]bool // addresses with an unanswered request
	lastRound      *refreshRound   // nil before the first refresh
	lastFailure    *holdfast.Error // of the last round that has ended; nil if a node answered
	next           int             // index of the next node for stale reads
	current        string          // see currentMember
	currentUntil   time.Time
	unresponsiveAt map[string]time.Time // when nodes last failed to answer in time

	roster    []*api.Member                  // from the latest answer
	answers   map[string]*api.RoutesResponse // by address; nil after a failure, absent before the first request ends
	searching map[string]bool                // addresses for which searchPath runs

	roundTrips     map[string][]time.Duration    // by address, oldest first: see distance.go
	leaderDistance atomic.Int64                  // the round trip to the farthest leader, in nanoseconds
	replicas       atomic.Pointer[[]*api.Member] // for AskQuorum; nil before the first answer
}

// refreshRound tracks one round of requests that ask all nodes concurrently which nodes lead the shards.
type refreshRound struct {
	started  time.Time
	waiting  int           // number of nodes that have not answered
	answered chan struct{} // closed by the first answer, or when all have failed
	err      error         // the latest error, nil after the first answer
	done     bool          // true once the `answered` channel is closed
}

const (
	// refreshInterval is the minimum time between two lookups of the shards' leaders, however many callers ask for one.
	refreshInterval = 10 * time.Millisecond
	// routesTimeout is how long a node may take to say which nodes lead the shards.
	routesTimeout = time.Second
	// avoidUnresponsiveFor is how long stale reads and watches avoid a node that did not answer in time.
	avoidUnresponsiveFor = 5 * time.Second
	// membersMax limits how many node addresses the client keeps. Real clusters have far fewer nodes.
	membersMax = 32
)

func (r *routes) init(c *Conn, endpoints []string) {
	r.c = c
	r.endpoints = endpoints
	r.members = append([]string(nil), endpoints...)
	r.leaders = map[holdfast.ShardID]retry.Leader{}
	r.inFlight = map[string]bool{}
	r.searching = map[string]bool{}
	r.answers = map[string]*api.RoutesResponse{}
	r.roundTrips = map[string][]time.Duration{}
	r.unresponsiveAt = map[string]time.Time{}
}

// leader returns the client address of the shard's leader, if it is known.
func (r *routes) leader(shard holdfast.ShardID) (address string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	address = r.leaders[shard].Address
	return address, address != ""
}

// awaitLeader returns the client address of the shard's leader. If the leader is not known, it asks the nodes first.
func (r *routes) awaitLeader(
	ctx context.Context, shard holdfast.ShardID, deadline time.Time,
) (address string, err error) {
	if address, ok := r.leader(shard); ok {
		return address, nil
	}
	if err := r.awaitRefresh(ctx, deadline); err != nil {
		return "", err
	}
	if address, ok := r.leader(shard); ok {
		return address, nil
	}
	return "", &holdfast.Error{Kind: holdfast.Unavailable, Shard: shard, Message: "the shard has no known leader"}
}

// shards returns the sorted ids of all shards whose leader is known, except the directory (shard 0).
func (r *routes) shards() (all []holdfast.ShardID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for shard := range r.leaders {
		if shard != holdfast.Directory {
			all = append(all, shard)
		}
	}
	slices.Sort(all)
	return all
}

// nextMember returns the nodes' addresses in turn, to spread stale reads and watches. It skips nodes that timed out
// recently, unless all of them did. For a first try it also skips far nodes.
func (r *routes) nextMember(isFirstTry bool) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.advance(isFirstTry)
}

// advance implements nextMember. The caller must hold r.mu.
func (r *routes) advance(skipFar bool) string {
	isFar := r.farMembers()
	for range r.members {
		r.next++
		address := r.members[r.next%len(r.members)]
		at, wasSilent := r.unresponsiveAt[address]
		if isSilent := wasSilent && time.Since(at) < avoidUnresponsiveFor; !isSilent && !(skipFar && isFar(address)) {
			return address
		}
	}
	if skipFar {
		return r.advance(false)
	}
	return r.members[r.next%len(r.members)]
}

// currentMember is like nextMember, but returns the same node for turnLength, so that stale reads can share calls.
func (r *routes) currentMember() string {
	const turnLength = 100 * time.Millisecond
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := time.Now(); !now.Before(r.currentUntil) {
		r.current = r.advance(true)
		r.currentUntil = now.Add(turnLength)
	}
	return r.current
}

func (r *routes) markUnresponsive(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.unresponsiveAt, func(_ string, at time.Time) bool {
		return time.Since(at) >= avoidUnresponsiveFor
	})
	r.unresponsiveAt[address] = time.Now()
}

// recordRedirect records the leader's address from a node's redirect. The next leader lookup can override it.
func (r *routes) recordRedirect(shard holdfast.ShardID, address string) {
	r.mu.Lock()
	known := r.leaders[shard]
	r.leaders[shard] = known.UpdateFromHint(address)
	r.mu.Unlock()
	if known.Address != address {
		r.c.leaderChanged(shard)
	}
}

// refresh asks all nodes in the background which nodes lead the shards, and returns that round of requests. If the
// previous round is still running or very recent, it returns that one instead.
func (r *routes) refresh() *refreshRound { return r.refreshAfter(refreshInterval) }

// refreshAfter asks all nodes in the background which nodes lead the shards, and returns that round of requests. If
// the previous round is still running or started less than interval ago, it returns that one instead.
func (r *routes) refreshAfter(interval time.Duration) *refreshRound {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lastRound != nil && (!r.lastRound.done || time.Since(r.lastRound.started) < interval) {
		return r.lastRound
	}
	n := &refreshRound{started: time.Now(), answered: make(chan struct{})}
	for _, address := range r.members {
		if !r.inFlight[address] && r.c.startGoroutine(func() { r.ask(n, address) }) {
			r.inFlight[address] = true
			n.waiting++
		}
	}
	if n.waiting == 0 {
		// No request was sent: either no node has answered its previous request yet, or the client is closed.
		n.err = &holdfast.Error{Kind: holdfast.Unavailable, Message: "no node answers"}
		n.done = true
		close(n.answered)
	}
	r.lastRound = n
	return n
}

// awaitRefresh asks the nodes which nodes lead the shards, and waits for the first answer. Concurrent calls share one
// round of requests.
func (r *routes) awaitRefresh(ctx context.Context, deadline time.Time) error {
	n := r.refresh()
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	var cause error
	select {
	case <-n.answered:
	case <-ctx.Done():
		cause = ctx.Err()
	case <-timer.C:
		cause = context.DeadlineExceeded
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if cause != nil {
		return retry.NotSent(cause, r.lastFailure)
	}
	return n.err
}

func (r *routes) ask(n *refreshRound, address string) {
	ctx, cancel := context.WithTimeout(r.c.ctx, routesTimeout)
	defer cancel()
	slow := time.AfterFunc(retry.AnswerTimeout, func() { r.suspect(address) })
	sentAt := time.Now()
	answer, err := fetchRoutes(ctx, r.c, address)
	took := time.Since(sentAt)
	if slow.Stop() && err != nil && !isFinal(err) {
		r.suspect(address)
	}

	r.mu.Lock()
	var moved []holdfast.ShardID
	if err == nil {
		moved, err = r.merge(address, answer)
	}
	r.answers[address] = answer
	if err != nil {
		r.answers[address] = nil
	} else {
		r.observeRoundTrip(address, took)
		r.collectReplicas(answer)
	}
	delete(r.inFlight, address)
	n.waiting--
	if !n.done {
		n.err = err
		if err == nil || n.waiting == 0 {
			n.done = true
			r.lastFailure = nil
			if err != nil {
				r.lastFailure = ToError(err)
			}
			close(n.answered)
		}
	}
	r.mu.Unlock()
	for _, shard := range moved {
		r.c.leaderChanged(shard)
	}
}

func fetchRoutes(ctx context.Context, c *Conn, address string) (*api.RoutesResponse, error) {
	conn, err := c.Member(address)
	if err != nil {
		return nil, err
	}
	answer, err := api.NewClusterClient(conn).Routes(ctx, &api.RoutesRequest{}, grpc.WaitForReady(false))
	if err != nil {
		return nil, atMember(address, err)
	}
	return answer, nil
}

// merge records the shard leaders that a node has reported, and returns the shards whose leader changed. The caller
// must hold r.mu.
func (r *routes) merge(from string, answer *api.RoutesResponse) (moved []holdfast.ShardID, err error) {
	if r.cluster == "" {
		r.cluster = answer.GetCluster()
	}
	if answer.GetCluster() != r.cluster {
		return nil, &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Message: from + " belongs to cluster " + answer.GetCluster() + ", but this client is connected to " + r.cluster + ": create a new client",
		}
	}
	for _, route := range answer.GetShards() {
		shard := holdfast.ShardID(route.GetShard())
		known := r.leaders[holdfast.ShardID(route.GetShard())]
		r.c.ObserveClock(shard, holdfast.Clock(route.GetClockUs()))
		now := known.UpdateFromMember(route.GetLeaderAddress(), route.GetTerm())
		r.leaders[shard] = now
		if now.Address != known.Address {
			moved = append(moved, shard)
		}
	}
	r.setMembers(answer.GetMembers())
	return moved, nil
}

// setMembers replaces the list of member addresses. The endpoints that the client was configured with go at the end of
// the list, because they may be load balancers rather than individual nodes. The caller must hold r.mu.
func (r *routes) setMembers(members []*api.Member) {
	known := map[string]bool{"": true}
	r.members = r.members[:0]
	add := func(address string) {
		if !known[address] && len(r.members) < membersMax {
			known[address] = true
			r.members = append(r.members, address)
		}
	}
	for _, m := range members {
		add(m.GetClientAddress())
	}
	for _, address := range r.endpoints {
		add(address)
	}
	r.roster = members[:min(len(members), membersMax)]
	maps.DeleteFunc(r.answers, func(address string, _ *api.RoutesResponse) bool { return !known[address] })
	maps.DeleteFunc(r.roundTrips, func(address string, _ []time.Duration) bool { return !known[address] })
}

// leaderChanged tells the shard's connection about the new leader.
func (c *Conn) leaderChanged(shard holdfast.ShardID) {
	address, _ := c.routes.leader(shard)
	c.log.Info("shard has a new leader", "shard", shard, "leader", address)
	if conn, ok := (*c.shardConns.Load())[shard]; ok {
		conn.followLeader(address)
	}
}

// shardConn returns the connection to a shard's leader, creating it on first use.
func (c *Conn) shardConn(shard holdfast.ShardID) (*shardConn, error) {
	if conn, ok := (*c.shardConns.Load())[shard]; ok {
		return conn, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errClosed
	}
	old := *c.shardConns.Load()
	if conn, ok := old[shard]; ok {
		return conn, nil
	}
	conns := maps.Clone(old)
	conn := newShardConn(c, shard)
	conns[shard] = conn
	c.shardConns.Store(&conns)
	c.wg.Go(conn.sendLoop)
	return conn, nil
}

// Shards returns the sorted ids of the shards that can store events, which excludes shard 0.
func (c *Conn) Shards(ctx context.Context) ([]holdfast.ShardID, error) {
	deadline := c.Deadline(ctx)
	var backoff retry.Backoff
	for {
		err := c.routes.awaitRefresh(ctx, deadline)
		if err == nil {
			if shards := c.routes.shards(); len(shards) > 0 {
				return shards, nil
			}
			err = &holdfast.Error{Kind: holdfast.Unavailable, Message: "no shard has a leader"}
		}
		if err = c.awaitRetry(ctx, &backoff, deadline, err); err != nil {
			return nil, WithOp("list shards", err)
		}
	}
}

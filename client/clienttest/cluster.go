package clienttest

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/test/bufconn"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/admission"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/outbox"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Config describes the cluster. The zero value is one shard and three members, connected in memory.
type Config struct {
	Shards  int // default: 1
	Members int // default: 3
	// Loopback makes the members listen on TCP ports of 127.0.0.1, for benchmarks and for clients in other processes.
	Loopback bool
}

// Cluster is a running cluster. Its methods are safe for concurrent use.
type Cluster struct {
	tb      testing.TB
	members []*member
	dialer  func(context.Context, string) (net.Conn, error) // nil if the members listen on real TCP ports

	mu        sync.Mutex // guards the fields below and the state machines
	directory *directory.Machine
	shards    []*shard // shards[i] is shard i+1
	index     uint64   // index of the directory's last log entry
	leader    int      // index of the member that leads every shard
	term      uint64
	failures  []*holdfast.Error // errors to return for the next batches, instead of executing them
	drops     int               // number of batches to execute without an answer
	stalls    int               // number of batches to ignore
	stalled   sync.Cond         // signalled when stalls becomes 0
	suspended []*Suspended      // SuspendNext requests whose batch has not arrived yet
	wallAhead time.Duration     // offset that SetWall has added to the simulated wall clock
	watches   chan struct{}     // closed and replaced to end the running watches
	budgets   outbox.Budgets
	reports   admission.Reports
	began     time.Time
}

// member is one server. All members share the same state machines.
type member struct {
	api.UnimplementedClaimsServer
	api.UnimplementedEventsServer
	api.UnimplementedClusterServer
	api.UnimplementedSettlementServer
	cluster *Cluster
	index   int
	address string
	server  *grpc.Server
	persons *persons
}

// shard is a shard's state machine, together with the history of changes that Watch serves.
type shard struct {
	machine   *fsm.Machine
	wallAhead time.Duration
	index     uint64
	feeds     map[holdfast.EventID][]fsm.Change
	changed   chan struct{} // closed and replaced after every change
	moved     chan struct{} // closed and replaced after every log entry
	leases    outbox.Leases
	output    command.Output
	entry     []byte
}

// wallStart is the simulated wall-clock time at which every test cluster starts, in Unix milliseconds.
var wallStart = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC).UnixMilli()

// New starts a cluster that runs until the end of the test.
func New(tb testing.TB, cfg Config) *Cluster {
	tb.Helper()
	c := &Cluster{tb: tb, term: 1, watches: make(chan struct{}), began: time.Now(), directory: directory.New(directory.Config{Shards: max(cfg.Shards, 1)})}
	c.stalled.L = &c.mu
	for i := range max(cfg.Shards, 1) {
		c.shards = append(c.shards, &shard{machine: fsm.New(fsm.Config{Shard: holdfast.ShardID(i + 1)}),
			feeds: map[holdfast.EventID][]fsm.Change{}, changed: make(chan struct{}), moved: make(chan struct{})})
	}
	pipes := map[string]*bufconn.Listener{}
	for i := range cmp.Or(cfg.Members, 3) {
		m := &member{cluster: c, index: i}
		m.persons = newPersons(m)
		var listener net.Listener
		if cfg.Loopback {
			tcp, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				tb.Fatal(err)
			}
			listener, m.address = tcp, tcp.Addr().String()
		} else {
			m.address = fmt.Sprintf("n%d", i+1)
			pipes[m.address] = bufconn.Listen(1 << 20)
			listener = pipes[m.address]
		}
		m.server = grpc.NewServer(grpc.MaxRecvMsgSize(holdfast.BatchBytesMax+1<<10),
			grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 10 * time.Second, PermitWithoutStream: true}))
		api.RegisterClaimsServer(m.server, m)
		api.RegisterEventsServer(m.server, m)
		api.RegisterQueueServer(m.server, &queueService{member: m})
		api.RegisterClusterServer(m.server, m)
		api.RegisterPersonsServer(m.server, m.persons)
		api.RegisterReportsServer(m.server, &reports{member: m})
		api.RegisterSettlementServer(m.server, m)
		c.members = append(c.members, m)
		go func() { _ = m.server.Serve(listener) }()
	}
	if !cfg.Loopback {
		c.dialer = func(ctx context.Context, address string) (net.Conn, error) { return pipes[address].DialContext(ctx) }
	}
	tb.Cleanup(c.close)
	return c
}

func (c *Cluster) close() {
	for _, m := range c.members {
		m.server.Stop()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, v := range c.directory.Check() {
		c.tb.Errorf("directory: %v", v)
	}
	for i, s := range c.shards {
		for _, v := range s.machine.Check() {
			c.tb.Errorf("shard %d: %v", i+1, v)
		}
	}
}

// Endpoints returns the members' addresses. Pass them to client.New together with DialOption.
func (c *Cluster) Endpoints() []string {
	var all []string
	for _, m := range c.members {
		all = append(all, m.address)
	}
	return all
}

// DialOption returns the option that a client needs to reach this cluster over in-memory connections.
func (c *Cluster) DialOption() client.Option {
	if c.dialer == nil {
		return client.WithDialOptions()
	}
	return client.WithDialOptions(grpc.WithContextDialer(c.dialer))
}

// Client returns a new client of the cluster. It is closed at the end of the test.
func (c *Cluster) Client(opts ...client.Option) *client.Client {
	c.tb.Helper()
	cl, err := client.New(c.Endpoints(), append([]client.Option{c.DialOption()}, opts...)...)
	if err != nil {
		c.tb.Fatal(err)
	}
	c.tb.Cleanup(func() { _ = cl.Close() })
	return cl
}

// LoadEvent creates an event and opens its sale.
func (c *Cluster) LoadEvent(spec eventspec.Spec) client.EventRef {
	c.tb.Helper()
	cl, err := client.New(c.Endpoints(), c.DialOption())
	if err != nil {
		c.tb.Fatal(err)
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	applied, err := cl.ApplyEvent(ctx, spec)
	if err == nil {
		err = cl.OpenSale(ctx, applied.EventRef)
	}
	if err != nil {
		c.tb.Fatalf("load event %s: %v", spec.Name, err)
	}
	return applied.EventRef
}

// Advance moves the hold clock and the wall clock of every shard forward. Holds and sessions expire accordingly.
func (c *Cluster) Advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.shards {
		for left := d; left > 0; left -= holdfast.ClockDeltaMax {
			s.apply(nil, 0, "", min(left, holdfast.ClockDeltaMax))
		}
	}
}

// StepDown simulates an election: the next member becomes the leader, in a new term. The other members then answer
// requests with a NotLeader error that names the new leader.
func (c *Cluster) StepDown() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader = (c.leader + 1) % len(c.members)
	c.term++
	// A leader keeps the provider's rate-limit budgets and the workers' task leases only in memory, so a new leader
	// starts without them.
	c.budgets.Clear()
	for _, s := range c.shards {
		s.leases.Clear()
	}
}

// Leader returns the address of the leader.
func (c *Cluster) Leader() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members[c.leader].address
}

// FailNext makes the next n batches of commands fail with the given error, without executing them. n=0 cancels an
// earlier FailNext. Concurrent client calls may share a batch, so make calls one at a time to fail exactly n of them.
func (c *Cluster) FailNext(failure *holdfast.Error, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n == 0 {
		c.failures = nil
	}
	for range n {
		c.failures = append(c.failures, failure)
	}
}

// DropReply simulates lost responses. The cluster executes each of the next n batches, but closes the stream instead of
// answering, so the callers cannot know whether their commands were executed.
func (c *Cluster) DropReply(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drops += n
}

// Stall makes the cluster ignore the next n batches of commands. They are neither executed nor answered, as if the
// leader were cut off from the network.
func (c *Cluster) Stall(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stalls += n
}

// AwaitStalled waits until the cluster has received all the batches that Stall told it to ignore.
func (c *Cluster) AwaitStalled() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.stalls > 0 {
		c.stalled.Wait()
	}
}

// EndWatches ends all open streams of changes (see Client.Watch), as a member does when it stops.
func (c *Cluster) EndWatches() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.watches)
	c.watches = make(chan struct{})
}

// Machine calls f with a shard's state machine, so that a test can check its state. The cluster is locked meanwhile, so
// f must not use a client.
func (c *Cluster) Machine(id holdfast.ShardID, f func(*fsm.Machine)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(c.shards[id-1].machine)
}

// apply executes the commands as one log entry, and records the changes for watchers. It leaves the results in
// s.output, which the next call overwrites.
func (s *shard) apply(commands []byte, count int, author string, step time.Duration) {
	s.entry = append(command.BeginEntry(s.entry), commands...)
	if author != "" {
		s.entry = command.AppendAuthors(s.entry, []command.AuthorRange{{Author: author}})
	}
	wall := wallStart + (s.wallAhead + s.elapsed() + step).Milliseconds()
	s.entry = command.FinishEntry(s.entry, uint32(step/time.Microsecond), wall, count)
	s.index++
	s.output.Reset()
	s.output.WantResults = true
	s.machine.Apply(s.index, s.entry, &s.output)
	for _, change := range s.machine.Changes() {
		s.feeds[change.Event] = append(s.feeds[change.Event], change)
	}
	close(s.moved)
	s.moved = make(chan struct{})
	if len(s.machine.Changes()) > 0 {
		close(s.changed)
		s.changed = make(chan struct{})
	}
}

// elapsed returns how far the shard's hold clock has advanced.
func (s *shard) elapsed() time.Duration { return time.Duration(s.machine.Clock()) * time.Microsecond }

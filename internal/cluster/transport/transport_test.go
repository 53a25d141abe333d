package transport_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/raftlog"
	"github.com/holdfast-db/holdfast/internal/cluster/transport"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/store/storage"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// node is a test node that runs Raft groups on a simulated disk and network.
type member struct {
	t           *testing.T
	name        string
	disk        *memcluster.Disk
	network     *memcluster.Network
	log         *logBook
	clockSkewed atomic.Bool // when set, the node cannot stand for election

	storage *storage.Store
	mux     *transport.Mux
	groups  map[holdfast.ShardID]*group
}

type group struct {
	*raft.Raft
	stores *storage.Shard
	fsm    *countingFSM
}

// logBook records log lines.
type logBook struct {
	slog.Handler
	mu    sync.Mutex
	lines []string
}

func newLogBook() *logBook { return &logBook{Handler: slog.DiscardHandler} }

func (b *logBook) Enabled(context.Context, slog.Level) bool { return true }
func (b *logBook) WithAttrs([]slog.Attr) slog.Handler       { return b }

func (b *logBook) Handle(_ context.Context, r slog.Record) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lines = append(b.lines, r.Message)
	return nil
}

func (b *logBook) has(part string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.ContainsFunc(b.lines, func(line string) bool { return strings.Contains(line, part) })
}

func newMember(t *testing.T, network *memcluster.Network, name string) *member {
	return &member{
		t:       t,
		name:    name,
		network: network,
		disk:    memcluster.NewDisk(uint64(len(name)), 1<<32),
		log:     newLogBook(),
	}
}

// newCluster starts three nodes, each with a Raft group for every given shard. The first node bootstraps the
// groups. The nodes must be running at the end of the test, which stops them.
func newCluster(t *testing.T, shards ...holdfast.ShardID) (*memcluster.Network, []*member) {
	network := memcluster.NewNetwork(1)
	var members []*member
	var servers []raft.Server
	for _, name := range []string{"n1", "n2", "n3"} {
		m := newMember(t, network, name)
		m.start(shards...)
		t.Cleanup(m.stop)
		members = append(members, m)
		servers = append(servers, raft.Server{ID: m.id(), Address: raft.ServerAddress(m.address())})
	}
	for _, shard := range shards {
		must(t, members[0].groups[shard].BootstrapCluster(raft.Configuration{Servers: servers}).Error())
	}
	return network, members
}

func (m *member) address() string   { return m.name + ":7000" }
func (m *member) id() raft.ServerID { return raft.ServerID(m.storage.Identity().ID) }

// start opens the node's storage and listener, and starts a Raft group for each given shard.
func (m *member) start(shards ...holdfast.ShardID) {
	m.t.Helper()
	var err error
	m.storage, err = storage.Open(storage.Config{
		Disk:          m.disk.Mount(),
		Name:          m.name,
		Shards:        1,
		HeadroomBytes: 1 << 20,
		Log:           slog.New(m.log),
		Fatal:         func(error) {},
	})
	must(m.t, err)
	m.mux, err = transport.Listen(transport.Config{
		Network: m.network.Host(m.name), Address: m.address(), ID: string(m.id()), Timing: timing, Log: slog.New(m.log),
		OwnInfo: func() transport.PeerInfo {
			return transport.PeerInfo{ID: string(m.id()), Address: m.address(), WallMicros: time.Now().UnixMicro()}
		},
		CheckMayCampaign: m.veto, AddressOf: func(raft.ServerID) string { return "" },
	})
	must(m.t, err)
	m.groups = map[holdfast.ShardID]*group{}
	for _, shard := range shards {
		m.startGroup(shard)
	}
}

func (m *member) startGroup(shard holdfast.ShardID) {
	m.t.Helper()
	g := &group{fsm: &countingFSM{}}
	var err error
	g.stores, err = m.storage.OpenShard(shard)
	must(m.t, err)
	cfg := raft.DefaultConfig()
	cfg.LocalID = m.id()
	cfg.Logger = raftlog.New(slog.New(m.log))
	cfg.HeartbeatTimeout = heartbeat
	cfg.ElectionTimeout = timing.ElectionTimeout
	cfg.LeaderLeaseTimeout = heartbeat
	cfg.CommitTimeout = commit
	link := m.mux.Transport(shard, cfg.Logger)
	g.Raft, err = raft.NewRaft(cfg, g.fsm, g.stores.Log, g.stores.Stable, g.stores.Snapshots, link)
	must(m.t, err)
	link.SetRaft(g.Raft)
	m.groups[shard] = g
}

func (m *member) veto() error {
	if m.clockSkewed.Load() {
		return errors.New("the clock is in doubt")
	}
	return nil
}

func (m *member) stop() {
	for shard := range m.groups {
		m.stopGroup(shard)
	}
	must(m.t, m.mux.Close())
	must(m.t, m.storage.Close())
}

func (m *member) stopGroup(shard holdfast.ShardID) {
	g := m.groups[shard]
	must(m.t, g.Shutdown().Error())
	must(m.t, g.stores.Close())
	delete(m.groups, shard)
}

// leader waits for the group's leader.
func leader(t *testing.T, members []*member, shard holdfast.ShardID) *member {
	t.Helper()
	for range 200 {
		for _, m := range members {
			if g := m.groups[shard]; g != nil && g.State() == raft.Leader && g.Barrier(time.Second).Error() == nil {
				return m
			}
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Fatalf("shard %d has no leader after 10 s", shard)
	return nil
}

func (m *member) apply(shard holdfast.ShardID) error {
	return m.groups[shard].Apply(entry(1, 1).Data, time.Second).Error()
}

// countingFSM counts applied entries.
type countingFSM struct{ n atomic.Int64 }

func (f *countingFSM) Apply(*raft.Log) any { return f.n.Add(1) }
func (f *countingFSM) applied() int64      { return f.n.Load() }

func (f *countingFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("none") }
func (f *countingFSM) Restore(io.ReadCloser) error         { return errors.New("none") }

func TestGroupsShareOneListener(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, members := newCluster(t, 0, 1, 2)
		for shard := range holdfast.ShardID(3) {
			l := leader(t, members, shard)
			for range 20 {
				must(t, l.apply(shard))
			}
		}
		time.Sleep(time.Second)
		for _, m := range members {
			for shard, g := range m.groups {
				if g.fsm.applied() != 20 {
					t.Errorf("%s has applied %d entries of shard %d, want 20", m.name, g.fsm.applied(), shard)
				}
			}
			if m.log.has("pre-vote is disabled") {
				t.Error("pre-vote is off")
			}
		}
		if !slices.ContainsFunc(members, func(m *member) bool { return m.log.has("pre-vote successful") }) {
			t.Error("a leader was elected without a pre-vote")
		}
	})
}

// A partitioned node must not depose the leader when it returns. Without pre-votes it would, because it would have
// raised its term in the meantime.
func TestPreVotePreventsNeedlessElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, members := newCluster(t, 1)
		l := leader(t, members, 1)
		term := l.groups[1].CurrentTerm()
		away := members[0]
		if away == l {
			away = members[1]
		}
		for _, m := range members {
			if m != away {
				network.Cut(away.name, m.name)
			}
		}
		time.Sleep(10 * time.Second)
		network.HealAll()
		time.Sleep(10 * time.Second)
		if now := leader(t, members, 1); now != l || now.groups[1].CurrentTerm() != term {
			t.Errorf("the leader is %s in term %d, it was %s in term %d",
				now.name, now.groups[1].CurrentTerm(), l.name, term)
		}
	})
}

// Followers answer heartbeats without touching the disk, so slow disks must not cause an election.
func TestSlowDiskCausesNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, members := newCluster(t, 1)
		l := leader(t, members, 1)
		term := l.groups[1].CurrentTerm()
		for _, m := range members {
			if m != l {
				m.disk.SetFaults(memcluster.Faults{SyncTime: 900 * time.Millisecond}) // three times the heartbeat timeout
			}
		}
		for range 20 {
			must(t, l.groups[1].Apply(entry(1, 1).Data, 10*time.Second).Error())
		}
		if now := l.groups[1]; now.State() != raft.Leader || now.CurrentTerm() != term {
			t.Errorf("the leader is %v in term %d, the term was %d; want now.State() = %v, now.CurrentTerm() = %v",
				now.State(), now.CurrentTerm(), term, raft.Leader, term)
		}
	})
}

// Members A and B have a committed entry that C lacks. B loses its disk and restarts at the same address. If the empty
// node could vote as B, it would elect C, and the entry would be lost.
func TestNodeThatLostItsDataDoesNotVoteAsTheOldOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, members := newCluster(t, 1)
		l := leader(t, members, 1)
		others := slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return m == l })
		wiped := others[0]
		behind := others[1]
		network.Cut(behind.name, l.name)
		network.Cut(behind.name, wiped.name)
		must(t, l.apply(1))

		l.stop()
		wiped.stop()
		wiped.disk.Wipe()
		was := wiped.id()
		wiped.start(1)
		if wiped.id() == was {
			t.Fatal("the node has the ID of its predecessor")
		}
		network.HealAll()
		for range 100 {
			time.Sleep(100 * time.Millisecond)
			if behind.groups[1].State() == raft.Leader || wiped.groups[1].State() == raft.Leader {
				t.Fatal("a leader without the acknowledged entry was elected")
			}
		}
		if !wiped.log.has("a connection was refused") {
			t.Error("no connection with the old ID was refused")
		}
		// Restart the old leader with its data. Two of the three original voters are then running, enough for an
		// election.
		l.start(1)
		leader(t, members, 1)
		time.Sleep(time.Second)
		if n := behind.groups[1].fsm.applied(); n != 1 {
			t.Errorf("%d entries after the return of the node that has the entry, want 1", n)
		}
	})
}

func TestHaltedShardDoesNotAffectOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, members := newCluster(t, 1, 2)
		leader(t, members, 1)
		members[0].stopGroup(1)
		time.Sleep(2 * time.Second)
		must(t, leader(t, members[1:], 1).apply(1))
		must(t, leader(t, members, 2).apply(2))
		time.Sleep(time.Second)
		if n := members[0].groups[2].fsm.applied(); n != 1 {
			t.Errorf("the other shard has applied %d entries there, want 1", n)
		}
		members[0].startGroup(1)     // restart the shard, as an operator would after a repair
		time.Sleep(15 * time.Second) // Raft waits up to 10 s before it retries a failed follower
		if n := members[0].groups[1].fsm.applied(); n != 1 {
			t.Errorf("the repaired shard has applied %d entries, want 1", n)
		}
	})
}

func TestNodeWithWrongClockIsNotElected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, members := newCluster(t, 1)
		l := leader(t, members, 1)
		time.Sleep(time.Second) // let the leader's first entry reach all nodes, so that any of them can be elected
		skewed := members[0]
		if skewed == l {
			skewed = members[1]
		}
		skewed.clockSkewed.Store(true)
		var healthy *member
		for _, m := range members {
			if m != l && m != skewed {
				healthy = m
			}
		}
		// Wait until the healthy node has the leader's first log entry. Without that entry, it could not win an
		// election.
		for healthy.groups[1].LastIndex() < l.groups[1].LastIndex() {
			time.Sleep(10 * time.Millisecond)
		}
		network.Cut(l.name, healthy.name)
		network.Cut(l.name, skewed.name)
		if now := leader(t, []*member{healthy, skewed}, 1); now != healthy {
			t.Errorf("%s was elected", now.name)
		}
		network.HealAll()
		time.Sleep(time.Second)
	})
}

// A vote request must succeed even if all pooled connections are broken. A candidate asks each node only once per
// election, so one lost request could make it lose.
// listen starts a Mux without Raft. Its id is the name followed by -1.
func listen(t *testing.T, network *memcluster.Network, name string) *transport.Mux {
	m, err := transport.Listen(transport.Config{
		Network:          network.Host(name),
		Address:          name + ":7000",
		ID:               name + "-1",
		Timing:           timing,
		Log:              slog.New(slog.DiscardHandler),
		OwnInfo:          func() transport.PeerInfo { return transport.PeerInfo{ID: name + "-1"} },
		CheckMayCampaign: func() error { return nil },
		AddressOf:        func(raft.ServerID) string { return "" },
	})
	must(t, err)
	return m
}

func TestVoteRequestsRetryBrokenConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memcluster.NewNetwork(1)
		candidate := listen(t, network, "n1")
		voter := listen(t, network, "n2")
		here := candidate.Transport(1, raftlog.New(slog.New(slog.DiscardHandler)))
		there := voter.Transport(1, raftlog.New(slog.New(slog.DiscardHandler)))
		go func() {
			for {
				select {
				case rpc := <-there.Consumer():
					// Answer slowly, so that concurrent requests overlap and each opens its own connection.
					time.Sleep(time.Millisecond)
					rpc.Respond(&raft.RequestPreVoteResponse{Granted: true}, nil)
				case <-t.Context().Done():
					return
				}
			}
		}()
		ask := func() error {
			return here.RequestPreVote("n2-1", "n2:7000", &raft.RequestPreVoteRequest{}, &raft.RequestPreVoteResponse{})
		}
		var asking sync.WaitGroup
		for range 4 { // four concurrent requests fill the pool of three idle connections
			asking.Go(func() {
				if err := ask(); err != nil {
					t.Error(err)
				}
			})
		}
		asking.Wait()
		network.Reset("n1", "n2")
		if err := ask(); err != nil {
			t.Errorf("after the connections broke: %v", err)
		}
		err := here.RequestVote("n2-1", "n2:7000", &raft.RequestVoteRequest{}, &raft.RequestVoteResponse{})
		if err != nil {
			t.Errorf("after the connections broke: %v", err)
		}
		closeAll(t, there, voter)
		if err := ask(); err == nil {
			t.Error("a vote request succeeded without a peer")
		}
		closeAll(t, here, candidate)
	})
}

func TestUnknownConnectionsAreRefused(t *testing.T) {
	free, err := loopback.Reserve(1)
	must(t, err)
	address := free[0]
	log := newLogBook()
	m, err := transport.Listen(transport.Config{
		Network: transport.TCP(), Address: address, ID: "n1-1", Timing: timing, Log: slog.New(log),
		OwnInfo:          func() transport.PeerInfo { return transport.PeerInfo{ID: "n1-1"} },
		CheckMayCampaign: func() error { return nil }, AddressOf: func(raft.ServerID) string { return "" },
	})
	must(t, err)
	here := m.Transport(1, raftlog.New(slog.New(slog.DiscardHandler)))
	var vote raft.RequestVoteResponse
	ask := func(shard holdfast.ShardID, id string) error { return m.DialRaft(shard, id, address) }
	if err := ask(1, "n1-1"); err != nil {
		t.Errorf("the right node: %v", err)
	}
	if err := ask(1, "n1-2"); !errors.Is(err, transport.ErrOtherNode) {
		t.Errorf("another id: %v, want %v", err, transport.ErrOtherNode)
	}
	if err := ask(2, "n1-1"); !errors.Is(err, transport.ErrNoShard) {
		t.Errorf("another shard: %v, want %v", err, transport.ErrNoShard)
	}
	if err := here.RequestVote("n1-2", raft.ServerAddress(address), &raft.RequestVoteRequest{}, &vote); !errors.Is(err,
		transport.ErrOtherNode) {
		t.Errorf("a vote for another id: %v, want %v", err, transport.ErrOtherNode)
	}
	client := m.PeerInfoClient(address)
	defer client.Close()
	if h, _, rtt, err := client.Fetch(testClock{}); err != nil || h.ID != "n1-1" || rtt <= 0 {
		t.Errorf("hello: %+v %v %v; want h.ID = %q, rtt > %v", h, rtt, err, "n1-1", 0)
	}
	conn, err := net.Dial("tcp", address)
	must(t, err)
	fmt.Fprint(conn, "GET / HTTP/1.1\r\n\r\n")
	if n, err := conn.Read(make([]byte, 10)); err == nil {
		t.Errorf("an unknown client was answered with %d bytes", n)
	}
	closeAll(t, conn, here, m, m)
	if !log.has("refused a connection that is not from a node") {
		t.Error("the refused connection is not in the log")
	}
}

package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/admission"
	"github.com/holdfast-db/holdfast/node/disk"
	"github.com/holdfast-db/holdfast/node/outbox"
	"github.com/holdfast-db/holdfast/node/storage"
	"github.com/holdfast-db/holdfast/node/tally"
	"github.com/holdfast-db/holdfast/node/transport"
	"github.com/holdfast-db/holdfast/node/upgrade"
)

// group is a running Raft group with its state machine, proposer and leader tasks.
type group struct {
	shard             holdfast.ShardID
	nodeID            string // id of this node in the Raft configuration
	buildVersion      string
	tally             *tally.Shard
	clusterVersion    *upgrade.Version
	log               *slog.Logger
	clock             Clock
	timing            Timing
	storage           *storage.Store
	peers             *transport.Peers
	autoReplace       bool                // see Config.AutoReplace
	ordersPerSecond   float64             // the payment provider's rate limit; 0: no limit
	snapshotSemaphore chan struct{}       // semaphore for taking snapshots, shared by all groups of the node
	directoryGroup    func() *group       // returns the Raft group of shard 0, the directory
	onApplied         func()              // called after each batch of entries
	requestRestart    func(reason string) // requests a restart of this group

	stores       *storage.Shard
	transport    *transport.RaftTransport
	raft         *raft.Raft
	applier      *applier
	proposer     *proposer
	feed         *changeFeed
	tasks        leaderTaskState
	leaderState  leaderState
	futures      pendingFutures
	lastSnapshot installedSnapshot

	leadershipChanges chan bool     // receives true from Raft when this node becomes leader, false when it steps down
	wakeLeaderTasks   chan struct{} // wakes runLeaderTasks; has capacity 1
	// transferRequests passes operators' requests for leadership transfers to runLeaderTasks.
	transferRequests chan transferRequest
	changeRequests   chan changeRequest // passes operators' membership changes to runLeaderTasks
	startReturned    chan struct{}      // closed once the raft field is set, or startup has failed
	cancel           context.CancelFunc

	reloadMu     sync.Mutex  // serialises calls of reloadRaftConfig
	snapshotting atomic.Bool // true while a snapshot is being taken; shown in status reports

	stopping     atomic.Bool   // stop was called
	stopped      chan struct{} // closed once the shutdown field is set
	raftShutdown raft.Future

	goroutines     sync.WaitGroup // the group's goroutines
	lateGoroutines sync.WaitGroup // goroutines that halt the shard or hash its state; they may start while Raft stops
}

// installedSnapshot records the log index and time of the last snapshot received from the leader. Only the goroutine
// that applies log entries uses it.
type installedSnapshot struct {
	index uint64
	at    time.Duration
}

// leaderState tracks what this leader has handed out to payment workers: leases on pending jobs, such as captures and
// refunds, and shares of the payment provider's rate limit.
type leaderState struct {
	mu             sync.Mutex
	leaderEpoch    uint64
	leases         outbox.Leases
	budgets        outbox.Budgets    // used by the directory's leader only
	latencyReports admission.Reports // frontends' latency reports; discarded when this node stops leading
}

// leaderTaskState is the state of the goroutine that runs the leader tasks.
type leaderTaskState struct {
	// assignmentsDone counts the event assignments in the directory that createAssignedEvents has already handled.
	assignmentsDone   int
	servingSince      time.Duration // Clock.Monotonic when this node began serving as leader, or 0
	lastTransferAt    time.Duration // Clock.Monotonic at the last attempt to transfer leadership; 0: none
	waitingRooms      waitingRoomState
	nextTimeZoneCheck time.Duration               // Clock.Monotonic at which applyZoneData runs again
	removedAt         map[raft.ServerID]time.Time // when this node removed each former member
}

// waitingRoomState is the leader's in-memory state for admitting visitors from waiting rooms. It is discarded when leadership
// ends; the next leader resumes from the replicated state.
type waitingRoomState struct {
	gauge            admission.Gauge
	gaugeReadAt      time.Duration // Clock.Monotonic at the last reading of gauge; 0: none
	controllers      map[holdfast.EventID]*admission.Controller
	commandsAnswered chan struct{} // closed when the last commands of manageQueues are answered; may be nil
}

// transferRequest is an operator's request to make another member the shard's leader. It is executed by runLeaderTasks,
// so that it cannot overlap with an automatic transfer.
type transferRequest struct {
	ctx  context.Context // context of the operator's request
	to   raft.Server
	done chan error // receives the result; buffered so that the sender never blocks
}

// MemberChange is a change of a member's role in one shard.
type MemberChange uint8

const (
	Promote MemberChange = 1 // a learner that has caught up becomes a voter
	Demote  MemberChange = 2 // a voter becomes a learner
	Remove  MemberChange = 3 // the member is removed from the shard's Raft configuration
)

// changeRequest is an operator's request to change a member's role. runLeaderTasks executes these one at a time.
type changeRequest struct {
	ctx    context.Context
	change MemberChange
	id     raft.ServerID
	done   chan error // receives the result; buffered so that the sender never blocks
}

// reloadRaftConfig changes settings of the running Raft. ReloadConfig replaces all settings at once, so all changes
// must go through this method.
func (g *group) reloadRaftConfig(change func(*raft.ReloadableConfig)) error {
	g.reloadMu.Lock()
	defer g.reloadMu.Unlock()
	c := g.raft.ReloadableConfig()
	change(&c)
	return g.raft.ReloadConfig(c)
}

// notifyLeaderTasks wakes the runLeaderTasks goroutine. It never blocks.
func (g *group) notifyLeaderTasks() { trySend(g.wakeLeaderTasks, struct{}{}) }

// commandIDValidity is the time after which an id from newCommandID expires and its command is no longer executed.
const commandIDValidity = 10 * time.Second

// newCommandID returns the id for a command that this node creates itself.
func newCommandID(clock holdfast.Clock) holdfast.CommandID {
	var random [10]byte
	rand.Read(random[:])
	return holdfast.NewCommandID(clock.Add(commandIDValidity), random)
}

// leaderAddress returns the address at which clients reach the leader. It returns "" if the leader is unknown or is
// this node.
func (g *group) leaderAddress() string {
	if g.raft == nil {
		return ""
	}
	_, id := g.raft.LeaderWithID()
	if id == "" || string(id) == g.nodeID {
		return ""
	}
	peer, _ := g.peers.ByID(id)
	return peer.ClientAddress
}

// servers returns the members in the group's latest Raft configuration, or nil if there is no configuration yet.
func (g *group) servers() []raft.Server {
	f := g.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return slices.Clone(f.Configuration().Servers) // cloned, because the Raft library returns a shared slice
}

// otherVoters returns the other voters, most recently seen first.
func (g *group) otherVoters() (voters []raft.Server) {
	age := map[raft.ServerID]time.Duration{}
	for _, s := range g.servers() {
		if s.Suffrage != raft.Voter || string(s.ID) == g.nodeID {
			continue
		}
		voters, age[s.ID] = append(voters, s), time.Duration(math.MaxInt64)
		if peer, known := g.peers.ByID(s.ID); known {
			age[s.ID] = peer.SinceAnswer
		}
	}
	slices.SortFunc(voters, func(a, b raft.Server) int { return cmp.Compare(age[a.ID], age[b.ID]) })
	return voters
}

// awaitFuture waits for a Raft future until ctx ends. If ctx ends first, the future stays in g.futures, because stop
// must wait for it.
func (g *group) awaitFuture(ctx context.Context, f raft.Future) error {
	result, answered := make(chan error, 1), make(chan struct{})
	g.futures.add(answered)
	go func() {
		defer close(answered)
		result <- f.Error()
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pendingFutures are the Raft futures that are not answered yet, including those whose caller has given up.
type pendingFutures struct {
	mu      sync.Mutex
	answers []<-chan struct{} // each is closed when its future is answered
}

func (a *pendingFutures) add(answered <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.answers = append(slices.DeleteFunc(a.answers, isClosed), answered)
}

// waitAll waits until all futures are answered, at most for timeout.
func (a *pendingFutures) waitAll(timeout time.Duration) {
	a.mu.Lock()
	answers := slices.Clone(a.answers)
	a.mu.Unlock()
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	for _, answered := range answers {
		select {
		case <-answered:
		case <-timer.C:
			return
		}
	}
}

// stop stops the proposer and then Raft, and returns a future that completes when Raft has shut down. Raft may never
// complete operations that are still pending at shutdown, so stop first waits, with a timeout, for them to commit or
// fail. If the leader has lost its followers, they fail when it steps down after Timing.Lease.
func (g *group) stop(timeout time.Duration) raft.Future {
	if g.stopping.CompareAndSwap(false, true) {
		g.proposer.close(timeout)
		g.futures.waitAll(timeout)
		// Keep this future for all callers: a second call of Shutdown would return one that does not wait.
		g.raftShutdown = g.raft.Shutdown()
		close(g.stopped)
	}
	// Concurrent callers wait here for the first one. A sync.Once would block them on a mutex, which stops virtual time
	// in tests.
	<-g.stopped
	return g.raftShutdown
}

// close stops the group and closes its stores. Leadership should have been transferred before.
func (g *group) close() error {
	over := &holdfast.Error{Kind: holdfast.Unavailable, Shard: g.shard, RetryAfter: retryAfterElection, Message: "the shard is closing on this node; nothing was attempted"}
	g.proposer.refuseAll(over)
	g.feed.close(over)
	ended := g.stop(2 * g.timing.ElectionTimeout)
	g.cancel()
	g.goroutines.Wait()
	err := ended.Error() // waits for Raft to shut down, which also closes the transport
	g.proposer.failAllInFlight()
	g.lateGoroutines.Wait()
	return errors.Join(err, g.stores.Close())
}

// halt stops the group after a failed assertion in its state machine. It stops Raft in the background, because halt
// runs on the goroutine that applies entries, and Raft's shutdown waits for that goroutine.
func (g *group) halt(p *haltCause) {
	err := g.applier.haltErr.Load()
	g.log.Error("SHARD HALTED: an assertion failed", "shard", uint32(g.shard), "index", p.index, "term", p.term, "cause", fmt.Sprint(p.reason))
	if err := g.saveHaltReport(p); err != nil {
		g.log.Error("could not save the halt report", "error", err, "stack", string(p.stack))
	}
	g.proposer.refuseAll(err)
	g.feed.close(err)
	g.lateGoroutines.Go(func() {
		g.transport.Close()
		// Wait until g.raft is set: an entry can halt the shard before raft.NewRaft has returned.
		<-g.startReturned
		if g.raft != nil {
			g.stop(g.timing.ElectionTimeout)
		}
	})
}

// haltReport describes why a shard halted. It is saved as JSON next to a copy of the offending entry.
type haltReport struct {
	Shard   holdfast.ShardID `json:"shard"`
	Index   uint64           `json:"index"`
	Term    uint64           `json:"term"`
	WallMs  int64            `json:"wall_ms"`
	Node    string           `json:"node"`
	Version string           `json:"version"`
	Cause   string           `json:"cause"`
	Stack   string           `json:"stack"`
}

func (g *group) saveHaltReport(p *haltCause) error {
	dir, err := g.storage.Disk().Dir(haltReportDir)
	if err != nil {
		return err
	}
	about, err := json.MarshalIndent(haltReport{
		Shard: g.shard, Index: p.index, Term: p.term, WallMs: g.clock.Now().UnixMilli(), Node: g.nodeID, Version: g.buildVersion,
		Cause: fmt.Sprint(p.reason), Stack: string(p.stack),
	}, "", "  ")
	if err != nil {
		return err
	}
	name := fmt.Sprintf("shard-%d-%020d", g.shard, p.index)
	return errors.Join(disk.ReplaceFile(dir, name+".json", append(about, '\n')), disk.ReplaceFile(dir, name+".entry", p.entry))
}

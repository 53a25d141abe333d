package sim

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/node"
)

// Each case adds a deliberate bug, which the check named in the "by" field must detect. Whether the bug shows in a run
// depends on goroutine scheduling, so the test tries several seeds.
func TestSabotageIsDetected(t *testing.T) {
	const seedsMax = 40 // seeds to try before giving up; most cases need only a few
	for _, c := range []struct {
		name   string
		by     string // the check that must detect the sabotage
		broken Sabotage
		faults func(p *Plan) // faults that make the violation likely
	}{
		{"disks that lose syncs lose sales", "durable", Sabotage{LoseSyncs: true}, onlyFaults(CrashAll)},
		{"sales acknowledged before they are committed", "durable", Sabotage{Submit: acknowledgeEarly}, onlyFaults(CrashAll, Crash)},
		{"unknown outcomes reported as successes", "log", Sabotage{Submit: reportUnknownAsDone}, onlyFaults(CrashAll, Isolate)},
		{"strict reads answered by any node", "linearizable", Sabotage{StaleReads: readAnyNode}, onlyFaults(Isolate)},
		{"strict reads that go back in time", "order", Sabotage{StaleReads: readAnyNode}, onlyFaults(Isolate)},
		{"strict reads answered by a deposed leader", "order", Sabotage{StaleReads: readLeader}, isolatePreferred},
		{"retries under new ids", "replay", Sabotage{FreshIDs: true}, onlyFaults(Crash, Isolate)},
		{"a hold clock at double speed", "clock", Sabotage{Clock: doubleSpeed}, onlyFaults(Crash)},
		{"a hold clock that follows the wall clock", "clock", Sabotage{Clock: onWallClock}, onlyFaults(AllWallClocksJump)},
		{"an entry that one replica reads differently", "replicas", Sabotage{AlterLogEntry: alterHold}, onlyFaults(Crash)},
	} {
		t.Run(c.name, func(t *testing.T) {
			soakUnless(t, c.by == "log" || c.by == "replicas" || c.broken.LoseSyncs)
			t.Parallel()
			wantDetected(t, c.broken, c.by, seedsMax, func(seed uint64) Plan {
				plan := newLANPlan(seed, soak.Pick(10*time.Second, 20*time.Second))
				plan.Snapshot = 0
				plan.Load.Loss = 0.02
				c.faults(&plan)
				return plan
			})
		})
	}
}

// wantDetected runs the sabotaged simulation with one seed after another, until the named check detects the sabotage.
func wantDetected(t *testing.T, broken Sabotage, by string, seedsMax uint64, plan func(seed uint64) Plan) {
	others := map[string]bool{}
	for seed := uint64(1); seed <= seedsMax; seed++ {
		for _, v := range RunInBubble(t, plan(seed), broken, nil).Violations {
			if v.Check == by {
				t.Logf("seed %d: %v", seed, v)
				return
			}
			others[v.Check] = true
		}
	}
	t.Errorf("%d seeds, and no violation of %s; other checks: %v", seedsMax, by, slices.Sorted(maps.Keys(others)))
}

// onlyFaults returns a function that replaces a plan's faults with a series of faults on the leader. The series uses
// the given kinds in rotation.
func onlyFaults(kinds ...Kind) func(*Plan) {
	return func(p *Plan) { p.Faults = cycleFaults(2*time.Second, p.Length-time.Second, Leader, kinds...) }
}

// isolatePreferred repeatedly isolates the shard's usual leader for long enough that the others elect a new one. The
// isolated node has long timeouts (Plan.Sluggish), so it still believes that it leads, and clients keep using it.
func isolatePreferred(p *Plan) {
	p.Length = 40 * time.Second
	p.Sluggish = [Members]bool{preferred: true}
	p.Faults = nil
	for at := 13 * time.Second; at < p.Length-4*time.Second; at += 15 * time.Second {
		p.Faults = append(p.Faults, Fault{At: at, For: 3 * time.Second, Kind: Isolate, Node: preferred})
	}
}

func readAnyNode(*node.Node) bool { return true }

// readLeader is a deliberate bug. It lets a node answer linearizable reads whenever the node believes that it is the
// leader, without confirming that with the other nodes.
func readLeader(n *node.Node) bool { return n.IsLeader(Shard) }

// acknowledgeEarly is a deliberate bug: it reports success for commands that a leader has accepted but not yet
// committed.
func acknowledgeEarly(c *Cluster, i int, b node.Batch) node.Reply {
	proc := c.process(i)
	if proc == nil || !proc.Node.IsLeader(Shard) {
		return c.Submit(i, b)
	}
	go c.Submit(i, b)
	sleepNetworkDelay()
	return successReply(proc, b)
}

// reportUnknownAsDone is a deliberate bug: it reports success for commands whose outcome is unknown.
func reportUnknownAsDone(c *Cluster, i int, b node.Batch) node.Reply {
	proc := c.process(i)
	r := c.Submit(i, b)
	if proc != nil && (errors.Is(r.Err, holdfast.Unknown) || errors.Is(r.Err, errLost)) {
		return successReply(proc, b)
	}
	return r
}

// successReply fabricates a reply in which every command of the batch succeeds.
func successReply(proc *nodeProcess, b node.Batch) (r node.Reply) {
	for rest := b.Commands; len(rest) > 0; {
		var cmd []byte
		cmd, rest, _ = command.Split(rest)
		r.Results = (&command.Result{Outcome: holdfast.OK, Hold: holdfast.HoldID(command.IDOf(cmd))}).Append(r.Results)
	}
	s := proc.Node.Status().Shards[Shard]
	r.LogPosition = holdfast.LogPosition{Shard: Shard, Term: s.Term, Index: s.LastIndex + 1, Clock: s.Clock}
	return r
}

type doubleSpeedClock struct{ node.Clock }

func (c doubleSpeedClock) Monotonic() time.Duration { return 2 * c.Clock.Monotonic() }

func doubleSpeed(c node.Clock) node.Clock { return doubleSpeedClock{c} }

type wallClock struct {
	node.Clock
	start time.Time
}

func (c wallClock) Monotonic() time.Duration { return max(c.Now().Sub(c.start), 0) }

func onWallClock(c node.Clock) node.Clock { return wallClock{c, time.Now().Add(-24 * time.Hour)} }

// alterHold flips a bit of the buyer's id when node n3 reads a Hold command from its log. It also updates the checksum,
// so that n3 does not notice the change.
func alterHold(name string, l *raft.Log) {
	if name != "n3" {
		return
	}
	replaceFirstCommand(l, command.KindHold, func(d *command.Decoder, cmd []byte) (command.Command, error) {
		h, err := d.Hold(cmd)
		if err == nil {
			h.Buyer[0] ^= 1
		}
		return h, err
	})
}

// replaceFirstCommand replaces the first command of a log entry with a forged one, if that command is of the given
// kind.
func replaceFirstCommand(
	l *raft.Log, kind command.Kind, another func(d *command.Decoder, cmd []byte) (command.Command, error),
) {
	e, err := command.OpenLogEntry(l.Data)
	if l.Type != raft.LogCommand || err != nil || e.Count == 0 {
		return
	}
	cmd, rest, err := command.Split(e.Commands)
	if err != nil || command.KindOf(cmd) != kind {
		return
	}
	var d command.Decoder
	forged, err := another(&d, cmd)
	if err != nil {
		panic(fmt.Sprint("a command in the log cannot be decoded: ", err))
	}
	l.Data = command.FinishLogEntry(append(command.Append(command.BeginLogEntry(nil), forged), rest...), e.ClockDeltaMicros,
		e.WallMs, e.Count)
}

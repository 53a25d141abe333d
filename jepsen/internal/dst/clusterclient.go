package dst

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/retry"
)

// clusterClient simulates one process's cluster client. It runs the real retry logic of package internal/retry over a
// network that loses, duplicates and delays messages.
type clusterClient struct {
	sim           *simulation
	name          string
	random        *rand.Rand
	leader        retry.Leader
	clock         retry.ShardClock
	routesAskedAt time.Duration // when the members were last asked who leads
	routeWaiters  []func()      // called when the leader is known
	dead          bool

	visits []*coroutine // frontends only: visits in progress
}

// oldLeaderGrace is how long a client still waits for an answer from a member that is no longer the leader.
const oldLeaderGrace = 100 * time.Millisecond

var errStreamEnded = errors.New("the stream ended")

func (sim *simulation) newClusterClient(name string, seed uint64) *clusterClient {
	return &clusterClient{sim: sim, name: name, random: newRandom(sim.plan.Seed, 1<<32+seed)}
}

// try is a single transmission of a command to one member. Each retry is a new try.
type try struct {
	client    *clusterClient
	random    *rand.Rand
	encoded   []byte
	to        string // name of the receiving member; empty until sent
	ended     bool
	abandoned bool // the caller has given up
	failure   *holdfast.Error
	results   []byte
	wake      func()
}

func (t *try) isWaiting() bool { return t.client != nil && !t.ended && !t.abandoned }

// end finishes this transmission of a command: after the given delay, the caller gets the results or the failure.
func (t *try) end(after time.Duration, failure *holdfast.Error, results []byte) {
	if !t.isWaiting() {
		return
	}
	t.client.sim.after(after, func() {
		if !t.isWaiting() {
			return
		}
		t.ended, t.failure, t.results = true, failure, results
		t.wake()
	})
}

// answer sends the results to the caller. If the network loses them, the caller sees either a broken stream or no
// response at all.
func (t *try) answer(results []byte) {
	sim := t.client.sim
	if !sim.faultHits(LostAnswers, t.random) {
		t.end(sim.networkDelay(t.random), nil, results)
	} else if t.random.IntN(2) == 0 {
		t.breakConnection()
	}
}

func (t *try) refuse(failure *holdfast.Error) {
	sim := t.client.sim
	if sim.faultHits(LostAnswers, t.random) {
		return
	}
	t.end(sim.networkDelay(t.random), failure, nil)
}

func (t *try) breakConnection() {
	t.end(t.client.sim.networkDelay(t.random), retry.ConnectionLost(shardID, t.to, errStreamEnded), nil)
}

// onLeaderLost ends this attempt to send a command, because the receiving member is no longer the leader. dead means
// that the member is down; proposed means that it had already put the command into a log entry.
func (t *try) onLeaderLost(dead, proposed bool) {
	switch {
	case !t.isWaiting():
	case dead:
		t.breakConnection()
	case proposed:
		t.refuse(&holdfast.Error{Kind: holdfast.Unknown, Shard: shardID, Message: "the shard lost its leader while it processed the command; repeat with the same ids to learn the outcome"})
	default:
		t.refuse(&holdfast.Error{Kind: holdfast.Unavailable, Shard: shardID, RetryAfter: electionTime, Message: "the shard has no leader; nothing was attempted"})
	}
}

// receive simulates the arrival of a command at the named member.
func (s *shard) receive(t *try, to string) {
	switch m := s.sim.member(to); {
	case !m.down && s.leader >= 0 && m == s.members[s.leader]:
		s.queue = append(s.queue, t)
		s.proposeBatch()
	case !t.isWaiting():
	case m.down:
		t.breakConnection()
	case m.leader != "" && m.leader != m.name:
		t.refuse(&holdfast.Error{Kind: holdfast.NotLeader, Shard: shardID, Leader: m.leader, Message: "another node leads the shard; nothing was attempted"})
	default:
		t.refuse(&holdfast.Error{Kind: holdfast.Unavailable, Shard: shardID, RetryAfter: electionTime, Message: "the shard has no leader; nothing was attempted"})
	}
}

func (sim *simulation) member(name string) *member {
	for _, m := range sim.shard.members {
		if m.name == name {
			return m
		}
	}
	return nil
}

// refreshLeader asks every member which member is the leader. It does so at most once every 10 ms.
func (c *clusterClient) refreshLeader() {
	sim := c.sim
	if c.routesAskedAt != 0 && sim.now-c.routesAskedAt < 10*time.Millisecond {
		return
	}
	c.routesAskedAt = sim.now
	for _, m := range sim.shard.members {
		if m.down || sim.faultHits(LostRequests, c.random) {
			continue
		}
		sim.after(sim.networkDelay(c.random), func() {
			leader, term, clock := m.leader, m.term, m.clock
			if m.down || sim.faultHits(LostAnswers, c.random) {
				return
			}
			sim.after(sim.networkDelay(c.random), func() {
				if c.dead {
					return
				}
				c.leader = c.leader.UpdateFromMember(leader, term)
				c.clock.Observe(clock, sim.now+time.Second)
				waiters := c.routeWaiters
				c.routeWaiters = nil
				for _, wake := range waiters {
					wake()
				}
			})
		})
	}
}

// validUntil returns the expiry time to put in a new command id. If the client has no recent reading of the shard's
// hold clock, it fetches one first.
func (c *clusterClient) validUntil(co *coroutine, deadline time.Duration) (holdfast.Clock, *holdfast.Error) {
	for wait := (retry.Backoff{}); ; {
		if until, ok := c.clock.ValidUntil(c.sim.now + time.Second); ok {
			return until, nil
		}
		c.refreshLeader()
		c.routeWaiters = append(c.routeWaiters, co.waker())
		c.sim.after(min(deadline-c.sim.now, wait.Next(co.randomDuration)), co.waker())
		co.park()
		if c.sim.now >= deadline {
			return 0, retry.NotSent(context.DeadlineExceeded, nil)
		}
	}
}

func newID(random *rand.Rand, until holdfast.Clock) holdfast.CommandID {
	var suffix [10]byte
	binary.LittleEndian.PutUint64(suffix[:], random.Uint64())
	binary.LittleEndian.PutUint16(suffix[8:], uint16(random.Uint32()))
	return holdfast.NewCommandID(until, suffix)
}

// A request is one logical command, which may be sent under several command ids. The checker maps each id back to its
// request, to detect a request that is executed twice.
type request struct{ kind command.Kind }

// submit sends a command until there is an outcome, as client.Client does. If the command already has an id, the call
// is a retry.
func (c *clusterClient) submit(co *coroutine, r *request, cmd command.Command) (result command.Result, failure *holdfast.Error) {
	deadline := c.sim.now + client.TimeoutDefault
	if co.deadline != 0 {
		deadline = min(deadline, co.deadline)
	}
	head := cmd.Head()
	head.Event = eventID
	needsID := head.ID == (holdfast.CommandID{})
	for n := 1; ; n++ {
		if needsID {
			until, failure := c.validUntil(co, deadline)
			if failure != nil {
				return command.Result{}, failure
			}
			head.ID = newID(co.random, until)
		}
		packed := cmd.Append(nil)
		var decoder command.Decoder
		if _, err := decoder.CheckBatch(packed); err != nil {
			return command.Result{}, &holdfast.Error{Kind: holdfast.Invalid, Message: "invalid command; the client does not send it", Err: err}
		}
		r.kind = head.Kind
		c.sim.checker.requests[head.ID] = r
		results, failure := c.retryLoop(co, packed, head.ID, deadline)
		if failure != nil {
			c.sim.checker.onAnswer(c.sim, r, head.ID, needsID, 0, failure)
			return command.Result{}, failure
		}
		result = command.Result{}
		if _, err := command.DecodeResult(results, &result); err != nil {
			c.sim.fail("encoding", "a result cannot be decoded: %v", err)
			co.die()
		}
		c.sim.checker.onAnswer(c.sim, r, head.ID, needsID, result.Outcome, nil)
		if !needsID || n > 1 || !retry.OutsideValidity(result.Outcome) {
			return result, nil
		}
	}
}

// retryLoop sends a command until package retry decides that the answer or failure is final.
func (c *clusterClient) retryLoop(co *coroutine, packed []byte, id holdfast.CommandID, deadline time.Duration) ([]byte, *holdfast.Error) {
	call := retry.Call{Shard: shardID, ID: id}
	left := func() time.Duration { return deadline - c.sim.now }
	for {
		t := &try{client: c, random: co.random, encoded: packed}
		gaveUp := c.runTry(co, t, deadline)
		next := call.NextAction(retry.TryResult{Err: t.failure, Results: t.results, Abandoned: gaveUp}, left, co.randomDuration)
		if t.failure != nil && next.Err != nil && c.sim.bug == UnknownReportedAsNotDone && next.Err.Kind == holdfast.Unknown {
			next.Err = &holdfast.Error{Kind: holdfast.Unavailable, Message: "injected"}
		}
		if next.Leader != "" {
			c.leader = c.leader.UpdateFromHint(next.Leader)
		}
		switch next.Kind {
		case retry.ActionRetry:
			continue
		case retry.ActionRetryLater:
			c.refreshLeader()
			co.sleep(next.Delay)
			continue
		}
		return t.results, next.Err
	}
}

// runTry waits for a leader, sends the command and waits for the answer. It reports whether the caller gave up.
func (c *clusterClient) runTry(co *coroutine, t *try, deadline time.Duration) (gaveUp bool) {
	sim := c.sim
	if sim.now >= deadline {
		t.failure = retry.NotSent(nil, nil)
		return false
	}
	timeout, oldLeaderDeadline := sim.now+retry.AnswerTimeout, time.Duration(0)
	for wait := (retry.Backoff{}); ; {
		until := min(deadline, timeout)
		if t.to == "" {
			if m := sim.member(c.leader.Address); m != nil && !m.down {
				t.to = m.name
				c.send(t)
			} else {
				c.refreshLeader()
				c.routeWaiters = append(c.routeWaiters, co.waker())
				until = min(until, sim.now+wait.Next(co.randomDuration))
			}
		}
		if t.to != "" && c.leader.Address != t.to && oldLeaderDeadline == 0 {
			// The leader has changed. Give the old leader a short time to answer before giving up on it.
			oldLeaderDeadline = sim.now + oldLeaderGrace
		}
		if oldLeaderDeadline != 0 {
			until = min(until, oldLeaderDeadline)
			c.routeWaiters = append(c.routeWaiters, co.waker())
		}
		t.wake = co.waker()
		sim.after(until-sim.now, co.waker())
		co.park()
		switch {
		case t.ended:
			return false
		case sim.now >= deadline && t.to == "":
			t.abandoned, t.failure = true, retry.NotSent(context.DeadlineExceeded, nil)
			return true
		case sim.now >= deadline:
			t.abandoned, t.failure = true, retry.NoAnswer(shardID, context.DeadlineExceeded)
			return true
		case oldLeaderDeadline != 0 && sim.now >= oldLeaderDeadline:
			t.abandoned, t.failure = true, retry.ConnectionLost(shardID, t.to, errStreamEnded)
			return false
		case sim.now >= timeout:
			timeout = sim.now + retry.LookupInterval
			c.refreshLeader()
			c.routeWaiters = append(c.routeWaiters, co.waker())
		}
	}
}

// send passes a command to the simulated network, which may lose it.
func (c *clusterClient) send(t *try) {
	sim := c.sim
	to, lost := t.to, sim.faultHits(LostRequests, t.random)
	if !lost {
		sim.after(sim.networkDelay(t.random), func() { sim.shard.receive(t, to) })
	} else if t.random.IntN(2) == 0 {
		t.breakConnection()
	}
}

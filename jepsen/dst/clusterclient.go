package dst

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/retry"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// clusterClient simulates one process's cluster client. It runs the real retry logic of package client/retry over a
// network that loses, duplicates and delays messages.
type clusterClient struct {
	w             *simulation
	name          string
	random        *rand.Rand
	leader        retry.Leader
	clock         retry.ShardClock
	routesAskedAt time.Duration // when the members were last asked who leads
	routeWaiters  []func()      // called when the leader is known
	dead          bool

	visits []*coroutine // frontends only: visits in progress
}

const retireGrace = 100 * time.Millisecond

var errStreamEnded = errors.New("the stream ended")

func (w *simulation) newCaller(name string, seed uint64) *clusterClient {
	return &clusterClient{w: w, name: name, random: newRandom(w.plan.Seed, 1<<32+seed)}
}

// attempt is one attempt to send a command to one member.
type attempt struct {
	c         *clusterClient
	random    *rand.Rand
	packed    []byte
	to        string // name of the receiving member; empty until sent
	ended     bool
	abandoned bool // the caller has given up
	failure   *holdfast.Error
	results   []byte
	wake      func()
}

func (a *attempt) isWaiting() bool { return a.c != nil && !a.ended && !a.abandoned }

// end finishes the attempt: it reports the result to the caller after a delay.
func (a *attempt) end(after time.Duration, failure *holdfast.Error, results []byte) {
	if !a.isWaiting() {
		return
	}
	a.c.w.after(after, func() {
		if !a.isWaiting() {
			return
		}
		a.ended, a.failure, a.results = true, failure, results
		a.wake()
	})
}

// answer sends the results to the caller. If the network loses them, the caller sees either a broken stream or no
// response at all.
func (a *attempt) answer(results []byte) {
	w := a.c.w
	if !w.hits(LostAnswers, a.random) {
		a.end(w.networkDelay(a.random), nil, results)
	} else if a.random.IntN(2) == 0 {
		a.broken()
	}
}

func (a *attempt) refuse(failure *holdfast.Error) {
	w := a.c.w
	if w.hits(LostAnswers, a.random) {
		return
	}
	a.end(w.networkDelay(a.random), failure, nil)
}

func (a *attempt) broken() {
	a.end(a.c.w.networkDelay(a.random), retry.ConnectionLost(shardID, a.to, errStreamEnded), nil)
}

// onLeaderLost is called when the leader that received the attempt has lost its leadership. packed means that the
// command was already in a log entry.
func (a *attempt) onLeaderLost(dead, packed bool) {
	switch {
	case !a.isWaiting():
	case dead:
		a.broken()
	case packed:
		a.refuse(&holdfast.Error{Kind: holdfast.Unknown, Shard: shardID, Message: "the shard lost its leader while it processed the command; repeat with the same ids to learn the outcome"})
	default:
		a.refuse(&holdfast.Error{Kind: holdfast.Unavailable, Shard: shardID, RetryAfter: electionTime, Message: "the shard has no leader; nothing was attempted"})
	}
}

// receive handles an attempt that arrives at a member.
func (s *shard) receive(a *attempt, to string) {
	switch m := s.w.member(to); {
	case !m.down && s.leader >= 0 && m == s.members[s.leader]:
		s.queue = append(s.queue, a)
		s.proposeBatch()
	case !a.isWaiting():
	case m.down:
		a.broken()
	case m.leader != "" && m.leader != m.name:
		a.refuse(&holdfast.Error{Kind: holdfast.NotLeader, Shard: shardID, Leader: m.leader, Message: "another node leads the shard; nothing was attempted"})
	default:
		a.refuse(&holdfast.Error{Kind: holdfast.Unavailable, Shard: shardID, RetryAfter: electionTime, Message: "the shard has no leader; nothing was attempted"})
	}
}

func (w *simulation) member(name string) *member {
	for _, m := range w.shard.members {
		if m.name == name {
			return m
		}
	}
	return nil
}

// refresh asks every member which member is the leader. It does so at most once every 10 ms.
func (c *clusterClient) refresh() {
	w := c.w
	if c.routesAskedAt != 0 && w.now-c.routesAskedAt < 10*time.Millisecond {
		return
	}
	c.routesAskedAt = w.now
	for _, m := range w.shard.members {
		if m.down || w.hits(LostRequests, c.random) {
			continue
		}
		w.after(w.networkDelay(c.random), func() {
			leader, term, clock := m.leader, m.term, m.clock
			if m.down || w.hits(LostAnswers, c.random) {
				return
			}
			w.after(w.networkDelay(c.random), func() {
				if c.dead {
					return
				}
				c.leader = c.leader.UpdateFromMember(leader, term)
				c.clock.Observe(clock, w.now+time.Second)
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
func (c *clusterClient) validUntil(f *coroutine, deadline time.Duration) (holdfast.Clock, *holdfast.Error) {
	for wait := (retry.Backoff{}); ; {
		if until, ok := c.clock.ValidUntil(c.w.now + time.Second); ok {
			return until, nil
		}
		c.refresh()
		c.routeWaiters = append(c.routeWaiters, f.waker())
		c.w.after(min(deadline-c.w.now, wait.Next(f.randomDuration)), f.waker())
		f.park()
		if c.w.now >= deadline {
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

// request is one logical command. The checker maps every id under which it was sent to it, to detect if it is executed
// twice.
type request struct{ kind command.Kind }

// submit sends a command until there is an outcome, as client.Client does. If the command already has an id, the call
// is a retry.
func (c *clusterClient) submit(f *coroutine, r *request, cmd command.Command) (result command.Result, failure *holdfast.Error) {
	deadline := c.w.now + client.TimeoutDefault
	if f.deadline != 0 {
		deadline = min(deadline, f.deadline)
	}
	head := cmd.Head()
	head.Event = eventID
	mine := head.ID == (holdfast.CommandID{})
	for try := 1; ; try++ {
		if mine {
			until, failure := c.validUntil(f, deadline)
			if failure != nil {
				return command.Result{}, failure
			}
			head.ID = newID(f.random, until)
		}
		packed := cmd.Append(nil)
		var decoder command.Decoder
		if _, err := decoder.CheckBatch(packed); err != nil {
			return command.Result{}, &holdfast.Error{Kind: holdfast.Invalid, Message: "invalid command; the client does not send it", Err: err}
		}
		r.kind = head.Kind
		c.w.checker.requests[head.ID] = r
		results, failure := c.run(f, packed, head.ID, deadline)
		if failure != nil {
			c.w.checker.onAnswer(c.w, r, head.ID, mine, 0, failure)
			return command.Result{}, failure
		}
		result = command.Result{}
		if _, err := command.DecodeResult(results, &result); err != nil {
			c.w.fail("encoding", "a result cannot be decoded: %v", err)
			f.die()
		}
		c.w.checker.onAnswer(c.w, r, head.ID, mine, result.Outcome, nil)
		if !mine || try > 1 || !retry.OutsideValidity(result.Outcome) {
			return result, nil
		}
	}
}

// run is the client's retry loop.
func (c *clusterClient) run(f *coroutine, packed []byte, id holdfast.CommandID, deadline time.Duration) ([]byte, *holdfast.Error) {
	turn := retry.Call{Shard: shardID, ID: id}
	left := func() time.Duration { return deadline - c.w.now }
	for {
		a := &attempt{c: c, random: f.random, packed: packed}
		gone := c.attempt(f, a, deadline)
		next := turn.NextAction(retry.TryResult{Err: a.failure, Results: a.results, Abandoned: gone}, left, f.randomDuration)
		if a.failure != nil && next.Err != nil && c.w.injected == UnknownReportedAsNotDone && next.Err.Kind == holdfast.Unknown {
			next.Err = &holdfast.Error{Kind: holdfast.Unavailable, Message: "injected"}
		}
		if next.Leader != "" {
			c.leader = c.leader.UpdateFromHint(next.Leader)
		}
		switch next.Kind {
		case retry.ActionRetry:
			continue
		case retry.ActionRetryLater:
			c.refresh()
			f.sleep(next.Delay)
			continue
		}
		return a.results, next.Err
	}
}

// attempt waits for a leader, sends the command and waits for the answer. It reports whether the caller gave up.
func (c *clusterClient) attempt(f *coroutine, a *attempt, deadline time.Duration) (gone bool) {
	w := c.w
	if w.now >= deadline {
		a.failure = retry.NotSent(nil, nil)
		return false
	}
	timeout, retired := w.now+retry.AnswerTimeout, time.Duration(0)
	for wait := (retry.Backoff{}); ; {
		until := min(deadline, timeout)
		if a.to == "" {
			if m := w.member(c.leader.Address); m != nil && !m.down {
				a.to = m.name
				c.send(a)
			} else {
				c.refresh()
				c.routeWaiters = append(c.routeWaiters, f.waker())
				until = min(until, w.now+wait.Next(f.randomDuration))
			}
		}
		if a.to != "" && c.leader.Address != a.to && retired == 0 {
			// The leader has changed. Give the old leader a short time to answer before giving up on it.
			retired = w.now + retireGrace
		}
		if retired != 0 {
			until = min(until, retired)
			c.routeWaiters = append(c.routeWaiters, f.waker())
		}
		a.wake = f.waker()
		w.after(until-w.now, f.waker())
		f.park()
		switch {
		case a.ended:
			return false
		case w.now >= deadline && a.to == "":
			a.abandoned, a.failure = true, retry.NotSent(context.DeadlineExceeded, nil)
			return true
		case w.now >= deadline:
			a.abandoned, a.failure = true, retry.NoAnswer(shardID, context.DeadlineExceeded)
			return true
		case retired != 0 && w.now >= retired:
			a.abandoned, a.failure = true, retry.ConnectionLost(shardID, a.to, errStreamEnded)
			return false
		case w.now >= timeout:
			timeout = w.now + retry.LookupInterval
			c.refresh()
			c.routeWaiters = append(c.routeWaiters, f.waker())
		}
	}
}

// send passes an attempt to the simulated network, which may lose it.
func (c *clusterClient) send(a *attempt) {
	w := c.w
	to, lost := a.to, w.hits(LostRequests, a.random)
	if !lost {
		w.after(w.networkDelay(a.random), func() { w.shard.receive(a, to) })
	} else if a.random.IntN(2) == 0 {
		a.broken()
	}
}

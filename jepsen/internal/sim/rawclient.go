package sim

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/node"
)

// rawClient sends commands directly to nodes, without using package client. If it gets no answer, it retries the
// command with the same id.
type rawClient struct {
	sim         *simulation
	number      int
	random      *rand.Rand
	leader      int            // the node that the client believes is the leader
	clock       holdfast.Clock // the latest hold clock value seen in an answer
	idCount     uint64
	buyerCount  uint64
	unresolved  []*pendingCommand // commands with unknown outcomes
	recentHolds []*pendingCommand
}

// pendingCommand is a command and what its client knows about it.
type pendingCommand struct {
	history.Operation
	encoded        []byte
	priority       bool
	amount         holdfast.Money
	maybeCommitted bool // one of the tries may have reached the log
	answered       bool
}

const (
	idValidity = 30 * time.Second
	// retryTimeout is how long a client keeps retrying a command. After that, the command is set aside until resolve
	// tries it again.
	retryTimeout = 8 * time.Second
)

// newID returns a new command id. Simulated ids need not be unguessable, so it uses the client's number and a counter
// instead of random bytes.
func (cl *rawClient) newID() holdfast.CommandID {
	cl.idCount++
	var random [10]byte
	binary.BigEndian.PutUint16(random[:], uint16(cl.number))
	binary.BigEndian.PutUint64(random[2:], cl.idCount)
	return holdfast.NewCommandID(cl.clock.Add(idValidity), random)
}

func (cl *rawClient) header() command.Header {
	return command.Header{ID: cl.newID(), Event: cl.sim.event}
}

// buyer returns a buyer id. Usually the id is new, but one time in eight it is one of the last five ids.
func (cl *rawClient) buyer() (id holdfast.BuyerID) {
	n := cl.buyerCount
	if n == 0 || cl.random.IntN(8) != 0 {
		cl.buyerCount++
		n = cl.buyerCount
	} else {
		n -= uint64(cl.random.IntN(int(min(n, 5))))
	}
	binary.BigEndian.PutUint64(id[:], uint64(cl.number))
	binary.BigEndian.PutUint64(id[8:], n)
	return id
}

func (cl *rawClient) newCommand(
	kind history.Kind, cmd command.Command, hold history.Operation, priority bool,
) *pendingCommand {
	id := cmd.Head().ID
	c := &pendingCommand{Operation: history.Operation{
		Client:  cl.number,
		Kind:    kind,
		Command: id,
		Hold:    hold.Hold,
		Buyer:   hold.Buyer,
		Seats:   hold.Seats,
		Attempt: hold.Attempt,
	}, encoded: command.Append(nil, cmd), priority: priority, amount: price(len(hold.Seats))}
	if kind == history.Hold {
		c.Hold = holdfast.HoldID(id)
	}
	return c
}

const priceMinor = 5000

func price(seats int) holdfast.Money {
	return holdfast.Money{AmountMinor: int64(seats) * priceMinor, Currency: "eur"}
}

func (cl *rawClient) hold(seats []holdfast.SeatIndex) *pendingCommand {
	buyer := cl.buyer()
	cmd := &command.Hold{
		Header:     cl.header(),
		Buyer:      buyer,
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}},
	}
	return cl.newCommand(history.Hold, cmd, history.Operation{Buyer: buyer, Seats: seats}, false)
}

func (cl *rawClient) pay(h *pendingCommand, attempt holdfast.Attempt) *pendingCommand {
	on := h.Operation
	on.Attempt = attempt
	return cl.newCommand(history.Pay,
		&command.BeginPayment{Header: cl.header(), Buyer: h.Buyer, Hold: h.Hold, Attempt: attempt, Amount: h.amount},
		on, true)
}

// sell builds the command that sells the seats of hold h. They are paid for by the given payment attempt, or by invoice
// if attempt is 0.
func (cl *rawClient) sell(h *pendingCommand, attempt holdfast.Attempt) *pendingCommand {
	on := h.Operation
	on.Attempt = attempt
	cmd := &command.Sell{
		Header:   cl.header(),
		Hold:     h.Hold,
		SaleKind: holdfast.SoldByInvoice,
		Attempt:  attempt,
		Amount:   h.amount,
	}
	if attempt != 0 {
		cmd.SaleKind = holdfast.SoldByPayment
		cmd.Payment = "pay_" + strconv.Itoa(int(attempt)) + strings.TrimPrefix(h.Hold.String(), "hold")
	}
	return cl.newCommand(history.Sell, cmd, on, true)
}

func (cl *rawClient) release(h *pendingCommand) *pendingCommand {
	return cl.newCommand(history.Release, &command.Release{Header: cl.header(), Buyer: h.Buyer, Hold: h.Hold},
		h.Operation, true)
}

// do sends the commands in one batch, and retries until it gets an answer or retryTimeout has passed. It records
// answered commands in the history. Those whose outcome is unknown are kept for the resolve method to retry later.
func (cl *rawClient) do(claims ...*pendingCommand) {
	cl.send(claims)
	for _, c := range claims {
		switch {
		case c.answered:
			cl.sim.recorder.Add(c.Operation)
		case c.maybeCommitted:
			cl.unresolved = append(cl.unresolved, c)
		}
	}
}

// send sends the commands in one batch, and retries until it gets an answer or retryTimeout has passed. It does not add
// them to the history.
func (cl *rawClient) send(claims []*pendingCommand) {
	b := node.Batch{Shard: Shard, Count: len(claims), Priority: true}
	for _, c := range claims {
		b.Commands = append(b.Commands, c.encoded...)
		b.Priority = b.Priority && c.priority
		if c.Call == 0 {
			c.Call = cl.sim.now()
		}
	}
	for deadline := cl.sim.now() + retryTimeout; cl.sim.now() < deadline; {
		b.Deadline = time.Time{}
		// Give only half of the batches a deadline. The others can still be committed after the client has given up.
		if cl.random.IntN(2) == 0 {
			b.Deadline = time.Now().Add(requestTimeout)
		}
		if cl.random.Float64() < cl.sim.plan.Load.Duplicates {
			for _, c := range claims {
				c.maybeCommitted = true
			}
			cl.sendDuplicate(b)
		}
		r := cl.sim.cluster.submitFromClient(cl.leader, b)
		if r.Err == nil && cl.random.Float64() < cl.sim.plan.Load.Loss {
			r.Err = errLost
		}
		if r.Err == nil {
			cl.applyResults(claims, r)
			break
		}
		failure, ok := errors.AsType[*holdfast.Error](r.Err)
		if !ok || failure.Kind == holdfast.Unknown {
			for _, c := range claims {
				c.maybeCommitted = c.maybeCommitted || !errors.Is(r.Err, errRefused)
			}
			if cl.sim.cluster.sabotage.FreshIDs {
				cl.replaceIDs(b.Commands)
			}
		}
		cl.switchNode(failure)
	}
}

// sendDuplicate sends a copy of a batch to a random node, either immediately or seconds later. The answer is ignored.
func (cl *rawClient) sendDuplicate(b node.Batch) {
	at := cl.random.IntN(Members)
	after := time.Duration(0)
	if cl.random.IntN(2) == 0 {
		after = time.Duration(cl.random.Int64N(int64(retryTimeout)))
	}
	b.Commands = slices.Clone(b.Commands) // copy, because replaceIDs may modify the original before this is sent
	cl.sim.duplicates.Go(func() {
		time.Sleep(after)
		cl.sim.cluster.Submit(at, b)
	})
	if after == 0 {
		sleepNetworkDelay()
		sleepNetworkDelay()
	}
}

// resolve resends, one by one, the commands whose outcome is still unknown.
func (cl *rawClient) resolve() {
	open := cl.unresolved
	cl.unresolved = nil
	for _, c := range open {
		// Retry only until the command's id expires. After that, the shard refuses the command without saying whether
		// an earlier attempt succeeded.
		if c.Command.ValidUntil() > cl.clock {
			cl.do(c)
		} else {
			cl.unresolved = append(cl.unresolved, c)
		}
	}
}

// replaceIDs gives the encoded commands new ids before a retry. This is a deliberate bug (see Sabotage.FreshIDs): the
// shard cannot recognize the retry and may execute the commands twice.
func (cl *rawClient) replaceIDs(packed []byte) {
	for len(packed) > 0 {
		cmd, rest, err := command.Split(packed)
		if err != nil {
			panic(err) // cannot happen: this client encoded the commands itself
		}
		command.SetID(cmd, cl.newID())
		packed = rest
	}
}

// switchNode pauses after a failure and selects the leader named in the error, or another node.
func (cl *rawClient) switchNode(failure *holdfast.Error) {
	next := (cl.leader + 1) % Members
	wait := time.Duration(cl.random.Int64N(int64(50 * time.Millisecond)))
	if failure != nil {
		wait += failure.RetryAfter / 4
		for i := range Members {
			if failure.Leader == testcluster.ClientAddress(testcluster.Name(i)) {
				next = i
			}
		}
		if failure.Kind == holdfast.Overloaded {
			next = cl.leader
		}
	}
	cl.leader = next
	time.Sleep(wait)
}

func (cl *rawClient) applyResults(claims []*pendingCommand, r node.Reply) {
	rest := r.Results
	at := r.LogPosition
	cl.clock = max(cl.clock, at.Clock)
	for _, c := range claims {
		var result command.Result
		var err error
		if rest, err = command.DecodeResult(rest, &result); err != nil {
			cl.sim.cluster.addError("a result cannot be decoded: %v", err)
			return
		}
		cl.applyResult(c, &result, at)
		at.Slot++
	}
}

// applyResult records the outcome of a command. It ignores a CommandExpired answer if an earlier try may have been
// committed, because that answer does not reveal the earlier try's outcome.
func (cl *rawClient) applyResult(c *pendingCommand, result *command.Result, at holdfast.LogPosition) {
	if result.Outcome == holdfast.CommandExpired && c.maybeCommitted {
		return
	}
	c.Return = cl.sim.now()
	c.Outcome = result.Outcome
	c.Repeated = result.Repeated
	c.LogPosition = at
	c.Unavailable = result.Unavailable
	c.Deadline = result.Deadline
	c.Amount = result.Amount.AmountMinor
	c.answered = true
}

// read does a linearizable read of the given seats and records it in the history, unless it fails.
func (cl *rawClient) read(seats []holdfast.SeatIndex) {
	o := history.Operation{Client: cl.number, Kind: history.Read, Seats: seats, Call: cl.sim.now()}
	if cl.sim.cluster.sabotage.StaleReads != nil {
		cl.leader = cl.random.IntN(Members)
	}
	states, at, err := cl.sim.cluster.seats(cl.leader, cl.sim.event, false)
	if err != nil {
		failure, _ := errors.AsType[*holdfast.Error](err)
		cl.switchNode(failure)
		return
	}
	cl.clock = max(cl.clock, at.Clock)
	for _, s := range seats {
		o.States = append(o.States, holdfast.SeatState(states[s]))
	}
	o.Return = cl.sim.now()
	o.Outcome = holdfast.OK
	o.LogPosition = at
	cl.sim.recorder.Add(o)
}

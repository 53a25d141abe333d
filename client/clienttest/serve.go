package clienttest

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/permission"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func (m *member) Submit(ctx context.Context, b *api.Batch) (*api.BatchResult, error) {
	var d command.Decoder
	answer, err := m.cluster.execute(m, &d, b)
	if err == nil && answer == nil {
		<-ctx.Done()
		err = ctx.Err()
	}
	if err == nil && answer.GetFailure() != nil {
		err = &holdfast.Error{Kind: holdfast.Kind(answer.Failure.Kind), Message: answer.Failure.Message, Leader: answer.Failure.Leader}
	}
	return answer, convert.Status(err)
}

func (m *member) Stream(stream grpc.BidiStreamingServer[api.Batch, api.BatchResult]) error {
	var d command.Decoder
	for {
		b, err := stream.Recv()
		if err != nil {
			return nil
		}
		answer, err := m.cluster.execute(m, &d, b)
		if err != nil {
			return convert.Status(err)
		}
		if answer == nil {
			continue
		}
		if err := stream.Send(answer); err != nil {
			return err
		}
	}
}

// execute runs one batch and returns the response to send. If it returns an error, the caller closes the stream. If it
// returns nil and no error, the caller sends no response.
func (c *Cluster) execute(m *member, d *command.Decoder, b *api.Batch) (*api.BatchResult, error) {
	wait := c.takeSuspended(holdfast.ShardID(b.GetShard()))
	wait.waitAt(false)
	defer wait.waitAt(true)
	return c.decide(m, d, b)
}

func (c *Cluster) decide(m *member, d *command.Decoder, b *api.Batch) (*api.BatchResult, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stalls > 0 {
		if c.stalls--; c.stalls == 0 {
			c.stalled.Broadcast()
		}
		return nil, nil
	}
	if len(c.failures) > 0 {
		failure := c.failures[0]
		c.failures = c.failures[1:]
		return convert.BatchResult(b, holdfast.LogPosition{}, nil, failure), nil
	}
	if err := c.notLeader(m, holdfast.ShardID(b.GetShard())); err != nil {
		return convert.BatchResult(b, holdfast.LogPosition{}, nil, err), nil
	}
	opened, err := convert.CheckBatch(d, b)
	if err != nil {
		return convert.BatchResult(b, holdfast.LogPosition{}, nil, err), nil
	}
	logPosition, results := c.apply(holdfast.ShardID(b.GetShard()), b.GetCommands(), opened)
	if c.drops > 0 {
		c.drops--
		return nil, &holdfast.Error{Kind: holdfast.Unavailable, Message: "the test cut the connection"}
	}
	return convert.BatchResult(b, logPosition, results, nil), nil
}

// apply executes the commands as one log entry. The caller must hold c.mu.
func (c *Cluster) apply(shard holdfast.ShardID, commands []byte, opened convert.BatchSummary) (holdfast.LogPosition, []byte) {
	if shard != holdfast.Directory {
		s := c.shards[shard-1]
		author := permission.LocalAuthor
		if opened.AllFromBuyers {
			author = ""
		}
		s.apply(commands, opened.Count, author, 0)
		return c.logPosition(shard), append([]byte(nil), s.output.Results...)
	}
	entry := append(command.BeginEntry(nil), commands...)
	c.index++
	out := command.Output{WantResults: true}
	c.directory.Apply(c.index, command.FinishEntry(entry, 0, wallStart+(c.wallAhead+c.shards[0].elapsed()).Milliseconds(), opened.Count), &out)
	return c.logPosition(shard), out.Results
}

// logPosition returns the shard's current log position. The caller must hold c.mu.
func (c *Cluster) logPosition(shard holdfast.ShardID) holdfast.LogPosition {
	if shard == holdfast.Directory {
		return holdfast.LogPosition{Term: c.term, Index: c.index, Clock: c.directory.Clock()}
	}
	machine := c.shards[shard-1].machine
	return holdfast.LogPosition{Shard: shard, Term: c.term, Index: machine.Index(), Clock: machine.Clock()}
}

// notLeader returns an error if the shard does not exist or m is not its leader. The caller must hold c.mu.
func (c *Cluster) notLeader(m *member, shard holdfast.ShardID) error {
	switch {
	case int(shard) > len(c.shards):
		return &holdfast.Error{Kind: holdfast.NotFound, Shard: shard, Message: "the shard does not exist: " + shard.String()}
	case m.index != c.leader:
		return &holdfast.Error{Kind: holdfast.NotLeader, Shard: shard, Leader: c.members[c.leader].address, Message: "another member leads"}
	}
	return nil
}

// read serves a read request by passing the shard's state machine to the `answer` callback. It fails if m is not the
// leader, unless the request allows stale reads.
func read[T any](m *member, shard uint32, how api.Consistency, answer func(*fsm.Machine, *api.LogPosition) (T, error)) (T, error) {
	c := m.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	var none T
	id := holdfast.ShardID(shard)
	err := c.notLeader(m, id)
	if holdfast.KindOf(err) == holdfast.NotLeader && how == api.Consistency_STALE {
		err = nil
	}
	if err == nil && id == holdfast.Directory {
		err = &holdfast.Error{Kind: holdfast.Invalid, Field: "shard", Message: "the directory has no units"}
	}
	if err != nil {
		return none, convert.Status(err)
	}
	a, err := answer(c.shards[id-1].machine, convert.LogPosition(c.logPosition(id)))
	return a, convert.Status(err)
}

func (m *member) List(_ context.Context, q *api.ListEventsRequest) (*api.ListEventsResponse, error) {
	c := m.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.notLeader(m, holdfast.Directory); err != nil && q.GetConsistency() != api.Consistency_STALE {
		return nil, convert.Status(err)
	}
	return convert.Events(c.directory.Assignments(), func(a directory.Assignment) (string, bool) {
		return c.shards[a.Shard-1].machine.Listing(a.Event)
	}), nil
}

func (m *member) Get(_ context.Context, q *api.GetEventRequest) (*api.Event, error) {
	return read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.Event, error) {
		e, err := m.event(machine, q)
		if err != nil {
			return nil, err
		}
		return convert.Event(e, logPosition), nil
	})
}

// event reads an event. The caller must hold the cluster's lock.
func (m *member) event(machine *fsm.Machine, q *api.GetEventRequest) (convert.EventView, error) {
	e, err := convert.FindEvent(machine, holdfast.EventID(q.GetEvent()))
	e.PaymentAccounts = m.cluster.shards[q.GetShard()-1].leases.Accounts(time.Since(m.cluster.began))
	return e, err
}

func (m *member) Picture(_ context.Context, q *api.GetEventRequest) (*api.PictureContent, error) {
	return read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, _ *api.LogPosition) (*api.PictureContent, error) {
		return &api.PictureContent{Data: machine.Picture(holdfast.EventID(q.GetEvent()))}, nil
	})
}

func (m *member) Seats(_ context.Context, q *api.SeatsRequest) (*api.SeatMap, error) {
	return read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.SeatMap, error) {
		view := machine.StateView()
		defer view.Release()
		return convert.SeatMap(view, holdfast.EventID(q.GetEvent()), logPosition)
	})
}

func (m *member) GetHold(_ context.Context, q *api.GetHoldRequest) (*api.Hold, error) {
	return read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.Hold, error) {
		id, err := convert.ID[holdfast.HoldID]("hold", q.GetHold())
		if err != nil {
			return nil, err
		}
		h, err := convert.FindHold(machine, id, clusterName)
		if err == nil {
			h.LogPosition = logPosition
		}
		return h, err
	})
}

func (m *member) GetOrder(_ context.Context, q *api.GetOrderRequest) (*api.Order, error) {
	return read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.Order, error) {
		id, err := convert.ID[holdfast.OrderID]("order", q.GetOrder())
		if err != nil {
			return nil, err
		}
		o, err := convert.FindOrder(machine, id)
		if err == nil {
			o.LogPosition = logPosition
		}
		return o, err
	})
}

// withView passes a read-only view of a shard to the callback. The callback runs without the cluster's lock, so it may
// be slow, for example to stream a long response.
func (m *member) withView(shard uint32, how api.Consistency, use func(*fsm.StateView, *api.LogPosition) error) error {
	var at *api.LogPosition
	view, err := read(m, shard, how, func(machine *fsm.Machine, logPosition *api.LogPosition) (*fsm.StateView, error) {
		at = logPosition
		return machine.StateView(), nil
	})
	if err != nil {
		return err
	}
	defer view.Release()
	return convert.Status(use(view, at))
}

func (m *member) Audit(q *api.AuditRequest, stream grpc.ServerStreamingServer[api.AuditPage]) error {
	return m.withView(q.GetShard(), api.Consistency_LINEARIZABLE, func(view *fsm.StateView, at *api.LogPosition) error {
		return convert.Audit(view.Audit(), holdfast.EventID(q.GetEvent()), at, stream.Send)
	})
}

func (m *member) Orders(q *api.OrdersRequest, stream grpc.ServerStreamingServer[api.OrderPage]) error {
	return m.withView(q.GetShard(), q.GetConsistency(), func(view *fsm.StateView, at *api.LogPosition) error {
		return convert.Orders(view, q, at, stream.Send)
	})
}

func (m *member) Codes(q *api.CodesRequest, stream grpc.ServerStreamingServer[api.CodePage]) error {
	if len(q.GetCode()) > 0 {
		page, err := read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, _ *api.LogPosition) (*api.CodePage, error) {
			return convert.FindCode(machine, q)
		})
		if err != nil {
			return err
		}
		return stream.Send(page)
	}
	return m.withView(q.GetShard(), q.GetConsistency(), func(view *fsm.StateView, at *api.LogPosition) error {
		return convert.Codes(view, holdfast.EventID(q.GetEvent()), at, stream.Send)
	})
}

func (m *member) Watch(q *api.WatchRequest, stream grpc.ServerStreamingServer[api.Changes]) error {
	heartbeat := time.NewTicker(500 * time.Millisecond)
	defer heartbeat.Stop()
	idle := false // true when a heartbeat is due because nothing has changed for a while
	for next := holdfast.Revision(q.GetFrom()); ; {
		var changed, ended chan struct{}
		found, err := read(m, q.GetShard(), api.Consistency_STALE, func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.Changes, error) {
			s := m.cluster.shards[q.GetShard()-1]
			changed, ended = s.changed, m.cluster.watches
			return s.changesSince(holdfast.EventID(q.GetEvent()), next, logPosition, idle)
		})
		idle = false
		if err != nil {
			return err
		}
		if found != nil {
			next = holdfast.Revision(found.GetRevision()) + 1
			if err := stream.Send(found); err != nil {
				return err
			}
		}
		select {
		case <-changed:
		case <-heartbeat.C:
			idle = true
		case <-ended:
			return nil
		case <-stream.Context().Done():
			return convert.Status(stream.Context().Err())
		}
	}
}

// changesSince returns an event's changes starting at the given revision, or its full state if the revision is 0. If
// there are no changes, it returns nil. With idle set, it returns an empty message instead, as a heartbeat.
func (s *shard) changesSince(id holdfast.EventID, from holdfast.Revision, logPosition *api.LogPosition, idle bool) (*api.Changes, error) {
	e, ok := s.machine.Event(id)
	if !ok {
		return nil, &holdfast.Error{Kind: holdfast.NotFound, Message: "the event does not exist: " + id.String()}
	}
	answer := &api.Changes{LogPosition: logPosition, Revision: uint64(e.Revision), Sale: uint32(e.Sale), Queue: convert.QueueSummary(convert.FindQueue(s.machine, id))}
	if from == 0 {
		view := s.machine.StateView()
		defer view.Release()
		answer.Full = true
		answer.States, _, _ = view.Seats(id)
		return answer, nil
	}
	if from > e.Revision && !idle {
		return nil, nil
	}
	for _, change := range s.feeds[id] {
		if change.Revision >= from && change.Seat != fsm.NoSeat {
			answer.Seats = append(answer.Seats, uint32(change.Seat))
			answer.SeatStates = append(answer.SeatStates, byte(change.State))
		}
	}
	return answer, nil
}

func (m *member) Routes(context.Context, *api.RoutesRequest) (*api.RoutesResponse, error) {
	c := m.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	answer := &api.RoutesResponse{Cluster: "clienttest", Node: m.address}
	for _, other := range c.members {
		answer.Members = append(answer.Members, &api.Member{Id: other.address, Name: other.address, ClientAddress: other.address, Reachable: true})
	}
	leader := c.members[c.leader].address
	for shard := range holdfast.ShardID(len(c.shards) + 1) {
		answer.Shards = append(answer.Shards, &api.Route{Shard: uint32(shard), Leader: leader, LeaderAddress: leader, Term: c.term,
			ClockUs: uint64(c.logPosition(shard).Clock)})
	}
	return answer, nil
}

func (m *member) Status(context.Context, *api.StatusRequest) (*api.StatusResponse, error) {
	c := m.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	role := "follower"
	if m.index == c.leader {
		role = "leader"
	}
	answer := &api.StatusResponse{Cluster: "clienttest", Id: m.address, Name: m.address, Version: "clienttest", Ready: true}
	for shard := range holdfast.ShardID(len(c.shards) + 1) {
		logPosition := c.logPosition(shard)
		answer.Shards = append(answer.Shards, &api.ShardStatus{Shard: uint32(shard), Role: role, Leader: c.members[c.leader].address, Term: c.term,
			LastIndex: logPosition.Index, CommitIndex: logPosition.Index, AppliedIndex: logPosition.Index, ClockUs: uint64(logPosition.Clock), Voters: c.Endpoints(), HealthyVoters: c.Endpoints()})
	}
	return answer, nil
}

// Digest returns the hash of a shard's state, as requested by a HashState command. Unlike a real node, this fake can
// answer only until the next log entry is applied.
func (m *member) Digest(_ context.Context, q *api.DigestRequest) (*api.DigestResponse, error) {
	return read(m, q.GetShard(), api.Consistency_STALE, func(machine *fsm.Machine, _ *api.LogPosition) (*api.DigestResponse, error) {
		if !machine.HashRequested() || machine.Index() != q.GetIndex() {
			return nil, &holdfast.Error{Kind: holdfast.NotFound, Message: "the last log entry is not a HashState entry with this index"}
		}
		view := machine.StateView()
		defer view.Release()
		hash := view.Digest()
		return &api.DigestResponse{Index: q.GetIndex(), Hash: hash[:]}, nil
	})
}

// Transfer makes another member the leader of all shards.
func (m *member) Transfer(_ context.Context, q *api.TransferRequest) (*api.TransferResponse, error) {
	c := m.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.notLeader(m, holdfast.ShardID(q.GetShard())); err != nil {
		return nil, convert.Status(err)
	}
	for place, other := range c.members {
		if other.address == q.GetTo() {
			if place != c.leader {
				c.leader = place
				c.term++
			}
			return &api.TransferResponse{}, nil
		}
	}
	return nil, convert.Status(&holdfast.Error{Kind: holdfast.NotFound, Message: "the member does not exist"})
}

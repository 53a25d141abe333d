package clienttest

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/admission"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// queueService implements the Queue gRPC service for one member.
type queueService struct {
	api.UnimplementedQueueServer
	member *member
}

func (s *queueService) Get(_ context.Context, q *api.GetQueueRequest) (*api.QueueState, error) {
	return read(s.member, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.QueueState, error) {
		v, err := convert.QueueState(machine, holdfast.EventID(q.GetEvent()))
		if err == nil {
			v.LogPosition = logPosition
		}
		return v, err
	})
}

func (s *queueService) Entry(_ context.Context, q *api.QueueEntryRequest) (*api.QueueEntry, error) {
	return read(s.member, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.QueueEntry, error) {
		v, err := convert.FindQueueEntry(machine, q)
		if err == nil {
			v.LogPosition = logPosition
		}
		return v, err
	})
}

func (s *queueService) Visitor(_ context.Context, q *api.VisitorRequest) (*api.QueueVisitor, error) {
	return read(s.member, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.QueueVisitor, error) {
		v, err := convert.FindVisitor(machine, q)
		if err == nil {
			v.LogPosition = logPosition
		}
		return v, err
	})
}

func (s *queueService) DrawRecord(q *api.DrawRecordRequest, stream grpc.ServerStreamingServer[api.DrawRecordPart]) error {
	return s.member.withView(q.GetShard(), q.GetConsistency(), func(view *fsm.StateView, _ *api.LogPosition) error {
		return convert.DrawRecord(view, holdfast.EventID(q.GetEvent()), stream.Send)
	})
}

// Users implements the Users method of the Cluster service.
func (m *member) Users(_ context.Context, q *api.UsersRequest) (*api.UsersResponse, error) {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	return convert.Users(m.cluster.directory.Users(), q), nil
}

func (s *queueService) Keys(_ context.Context, q *api.KeysRequest) (*api.KeysResponse, error) {
	c := s.member.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.notLeader(s.member, holdfast.Directory); err != nil && q.GetConsistency() != api.Consistency_STALE {
		return nil, convert.Status(err)
	}
	return convert.Keys(c.directory.Keys()), nil
}

// AdvanceQueue admits up to count visitors from an event's queue. In a real cluster the leader does this once a second.
func (c *Cluster) AdvanceQueue(event client.EventRef, count int) {
	c.tb.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.shards[event.Shard-1]
	cmd := command.AdvanceQueue{Count: uint32(count)}
	cmd.ID, cmd.Event = holdfast.NewCommandID(s.machine.Clock().Add(10*time.Second), [10]byte{9: byte(s.index), 8: byte(s.index >> 8), 0: 0xAD}), event.ID
	s.apply(cmd.Append(nil), 1, "", 0)
	var result command.Result
	if _, err := command.DecodeResult(s.output.Results, &result); err != nil || result.Outcome != holdfast.OK {
		c.tb.Fatalf("advance the queue of %s: %s, %v", event.ID, result.Outcome.String(), err)
	}
}

// Wall returns the simulated time of day, which all shards share.
func (c *Cluster) Wall() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.UnixMilli(wallStart).Add(c.wallAhead + c.shards[0].elapsed())
}

// SetWall moves the wall clock forward to the given time. Anything scheduled up to that time, such as the opening of a
// sale, takes effect.
func (c *Cluster) SetWall(to time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wallAhead = to.Sub(time.UnixMilli(wallStart)) - c.shards[0].elapsed()
	for _, s := range c.shards {
		s.wallAhead = c.wallAhead
		s.apply(nil, 0, "", 0)
	}
}

func (s *queueService) ReportLatency(_ context.Context, q *api.LatencyReport) (*api.LatencyReported, error) {
	c := s.member.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reports.Add(time.Since(c.began), holdfast.EventID(q.GetEvent()), q.GetFrontend(), convert.LatencyReport(q))
	return &api.LatencyReported{}, nil
}

// Latency returns the merged latency reports that frontends sent for an event in the last few seconds.
func (c *Cluster) Latency(event client.EventRef) admission.Report {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reports.Merged(time.Since(c.began), event.ID)
}

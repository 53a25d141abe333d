package node_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// A draw takes many log entries. If its leader dies, the next one must finish it without being asked again.
func TestNewLeaderFinishesTheDraw(t *testing.T) {
	const (
		entries = 12_000
		seats   = 8000
	)
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.ballotWithEntries(seats, entries)
		sealed := c.awaitBallot(shard, event, "the ballot is sealed", func(b holdfast.Ballot) bool {
			return b.State == holdfast.BallotSealed
		})

		// Without a delay, all log entries of the draw would be applied at the same instant.
		for from := range c.Nodes {
			for to := range c.Nodes {
				c.Network.Set(testcluster.Name(from), testcluster.Name(to), memcluster.Link{Delay: 10 * time.Millisecond})
			}
		}
		c.expect(holdfast.OK, shard, &command.DrawBallot{Header: c.header(shard, event), Secret: holdfast.QueueSecret{1}})
		old := c.awaitLeader(shard)
		c.isolate(old)
		time.Sleep(50 * time.Millisecond) // for the entries that are committed already
		if b := c.ballot(old, shard, event); b.State != holdfast.BallotDrawing || b.Winners == 0 {
			t.Fatalf("the leader is not in the middle of the draw: %+v; want b.State = %v, b.Winners != 0",
				b, holdfast.BallotDrawing)
		}
		c.Kill(old)
		c.Network.HealAll()
		decided := c.awaitBallot(shard, event, "the ballot is decided", func(b holdfast.Ballot) bool {
			return b.State == holdfast.BallotDecided
		})
		c.open(old)
		c.awaitReady()
		c.checkReplicas(shard)

		report, err := ballot.Verify(c.ballotRecord(old, shard, event), ballot.Options{Digest: sealed.Digest[:]})
		must(t, err)
		if report.Entries != entries || report.Seats != seats || decided.Offers != report.Winners {
			t.Errorf("the record has %+v, and the ballot is %+v", report, decided)
		}
	})
}

// ballotWithEntries creates an event whose ballot closes in a few seconds, and enters wishes for one to three seats.
func (c *cluster) ballotWithEntries(seats, entries int) (holdfast.EventID, holdfast.ShardID) {
	phase := eventspec.Phase{Name: "ballot"}
	phase.Opens.UnixMs = time.Now().UnixMilli()
	phase.Ballot.Closes.UnixMs = time.Now().Add(5 * time.Second).UnixMilli()
	spec := seatingPlanOf("ballot", seats)
	spec.Phases = []eventspec.Phase{phase}
	event, shard := c.create(spec)

	var cmds []command.Command
	for i := range entries {
		var random [6]byte
		binary.BigEndian.PutUint32(random[:], uint32(i))
		cmds = append(cmds, &command.EnterBallot{Header: c.header(shard, event), Buyer: holdfast.BuyerOf(fmt.Sprint(i)),
			Wish:  holdfast.BallotWish{Count: uint8(1 + i%3)},
			Entry: holdfast.NewBallotEntryID(event, time.Now(), random), Person: []byte("address")})
		if len(cmds) == 1000 || i == entries-1 {
			c.do(shard, cmds...)
			cmds = nil
		}
	}
	return event, shard
}

// ballot returns an event's ballot as node i has it.
func (c *cluster) ballot(i int, shard holdfast.ShardID, event holdfast.EventID) (b holdfast.Ballot) {
	c.read(i, shard, true, func(m *fsm.Machine) {
		must(c.t, m.Answer(&query.Call{Row: query.Ballot.Row, Event: event, Request: &query.BallotRequest{}}, func(a any) error {
			b = *a.(*holdfast.Ballot)
			return nil
		}))
	})
	return b
}

func (c *cluster) awaitBallot(shard holdfast.ShardID, event holdfast.EventID, what string,
	isReached func(holdfast.Ballot) bool) (b holdfast.Ballot) {
	c.await(what, func() bool {
		b = c.ballot(c.awaitLeader(shard), shard, event)
		return isReached(b)
	})
	return b
}

// ballotRecord returns the record as node i has it.
func (c *cluster) ballotRecord(i int, shard holdfast.ShardID, event holdfast.EventID) *bytes.Buffer {
	var record bytes.Buffer
	c.read(i, shard, true, func(m *fsm.Machine) {
		view := m.StateView()
		defer view.Release()
		call := &query.Call{Row: query.BallotRecord.Row, Event: event, Request: &query.BallotRequest{}, Pause: func() {}}
		must(c.t, view.Answer(call, func(page any) error {
			_, err := record.Write(*page.(*[]byte))
			return err
		}))
	})
	return &record
}

package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/ticketpairs"
)

// pairs is a workload that does two things to one ticket, such as a refund and a late offline scan. Each pair must give
// what it gives without faults: see docs/reference/pairs.md. The seed puts the pairs in order, and a run of a minute or
// more plays them all.
var pairs = Workload{
	Name: "pairs",
	Start: func(_ context.Context, e *Env) (Job, error) {
		const scripts = 4
		count := len(ticketpairs.Actions)
		order := rand.New(rand.NewPCG(e.Seed, uint64(e.Round))).Perm(count * count)
		order = order[:min(len(order), scripts+int(e.Length.Seconds()*2.5))]
		var plays []func(*script)
		for first := range scripts {
			plays = append(plays, func(s *script) {
				for i := first; i < len(order) && s.err == nil; i += scripts {
					playPair(s, order[i])
				}
			})
		}
		const stepsPerPair = 12
		return startScripts(e, "pairs", e.Length*scripts/stepsPerPair/time.Duration(len(order)), plays...), nil
	},
}

func playPair(s *script, number int) {
	first := ticketpairs.Actions[number/len(ticketpairs.Actions)]
	second := ticketpairs.Actions[number%len(ticketpairs.Actions)]
	site := &pairSite{script: s, events: map[holdfast.EventID]holdfast.EventRef{}}
	got := ticketpairs.Play(site, fmt.Sprintf("pair-%d-%d-%d", number, s.Seed, s.Round), first, second)
	s.expect(first.Name+", then "+second.Name, got, ticketpairs.WithoutFaults(first, second))
}

// pairSite is a ticketpairs.Site on the cluster.
type pairSite struct {
	*script
	events map[holdfast.EventID]holdfast.EventRef
}

func (s *pairSite) Create(spec eventspec.Spec) holdfast.EventID {
	s.create(spec)
	s.events[s.event.ID] = s.event
	return s.event.ID
}

func (s *pairSite) Send(event holdfast.EventID, c command.Command) command.Result {
	s.event = s.events[event]
	result := s.submit(c)
	if _, isCancellation := c.(*command.CancelEvent); isCancellation {
		s.retry("wait for the refunds", func(ctx context.Context) error {
			progress, err := conn.Ask(ctx, s.Client, s.event, query.Progress, query.None{})
			if err == nil && progress.Unprocessed > 0 {
				return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the sweep goes on"}
			}
			return err
		})
	}
	return result
}

func (s *pairSite) Order(event holdfast.EventID, id holdfast.OrderID) (o holdfast.Order) {
	s.retry("read the order", func(ctx context.Context) (err error) {
		o, err = s.Client.GetOrder(ctx, s.events[event], id)
		return err
	})
	return o
}

func (s *pairSite) Seats(event holdfast.EventID) (states []holdfast.SeatState) {
	s.retry("read the seats", func(ctx context.Context) error {
		seats, err := s.Client.Seats(ctx, s.events[event])
		states = seats.States
		return err
	})
	return states
}

func (s *pairSite) Attendance(event holdfast.EventID) (a holdfast.Attendance) {
	s.retry("count the guests", func(ctx context.Context) (err error) {
		a, err = conn.Ask(ctx, s.Client, s.events[event], query.Attendance, query.None{})
		return err
	})
	return a
}

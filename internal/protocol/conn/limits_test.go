package conn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func TestQueuedBytesAreLimited(t *testing.T) {
	sc := idleConn(t)
	sc.bytes = queueBytesMax - 60
	if _, err := sc.add(t, 1, 61, false); !errors.Is(err, holdfast.Overloaded) {
		t.Errorf("one byte too many: %v, want %v", err, holdfast.Overloaded)
	}
	if _, err := sc.add(t, 1, 60, false); err != nil || sc.commands != 1 {
		t.Errorf("the last bytes: %v, with %d commands in the queue; want 1", err, sc.commands)
	}
}

func TestCommandsBeyondTheLimitOfTracesAreStillSent(t *testing.T) {
	sc := idleConn(t)
	var traces []string
	for i := range holdfast.TracesPerBatchMax + 1 {
		queued, _ := sc.add(t, 1, 60, false)
		queued.trace = fmt.Sprint("trace ", i)
		traces = append(traces, queued.trace)
	}
	b := sc.nextBatch(&leaderStream{inFlight: map[uint64]*batch{}})
	if b.count != len(traces) || !slices.Equal(b.msg.Traces, traces[:holdfast.TracesPerBatchMax]) {
		t.Errorf("%d of %d commands are sent, with the traces %q", b.count, len(traces), b.msg.Traces)
	}
}

// No valid command is this large, so one of the largest size is refused for what it contains.
func TestSizeOfACommandIsLimited(t *testing.T) {
	block := func(seats int) command.Command { return &command.Block{Seats: make([]holdfast.SeatIndex, seats)} }
	overhead := len(command.Append(nil, block(1000))) - 1000
	for size, want := range map[int]bool{holdfast.CommandBytesMax: false, holdfast.CommandBytesMax + 1: true} {
		err := new(call).pack(block(size - overhead))
		if e, ok := errors.AsType[*holdfast.Error](err); !ok || (e.Field == "commands") != want {
			t.Errorf("%d bytes: %v; want a refusal of the size: %t", size, err, want)
		}
	}
}

func TestWaitingRequestsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDoubler(t)
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		var asking sync.WaitGroup
		ask := func(n int) {
			asking.Go(func() {
				if got, err := d.Ask(t.Context(), d.conn, nil, nil, n); err != nil || got != 2*n {
					t.Errorf("%d got %d, %v", n, got, err)
				}
			})
			synctest.Wait()
		}
		ask(1) // the others wait for this call
		for range batcherWaitingMax - 1 {
			d.Ask(gone, d.conn, nil, nil, 0)
		}
		ask(2)
		if _, err := d.Ask(t.Context(), d.conn, nil, nil, 3); !errors.Is(err, holdfast.Overloaded) {
			t.Errorf("one request too many: %v, want %v", err, holdfast.Overloaded)
		}
		asking.Wait()
	})
}

func TestCachedDescriptionsAreLimited(t *testing.T) {
	var all descriptions
	for n := 1; n <= describedMax+1; n++ {
		added := all.of(holdfast.EventID(n))
		if len(all.events) != min(n, describedMax) || all.of(holdfast.EventID(n)) != added {
			t.Fatalf("%d of %d events are cached, or not the last one", len(all.events), n)
		}
	}
}

func TestKnownNodesAreLimited(t *testing.T) {
	var r routes
	var members []*api.Member
	var addresses []string
	for n := 1; n <= membersMax+1; n++ {
		addresses = append(addresses, fmt.Sprint("n", n))
		members = append(members, &api.Member{ClientAddress: addresses[n-1]})
		r.setMembers(members)
		if kept := min(n, membersMax); !slices.Equal(r.members, addresses[:kept]) || len(r.roster) != kept {
			t.Fatalf("of %d nodes, %d are kept, with the addresses %v", n, len(r.roster), r.members)
		}
	}
}

package conn

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// doubler is a method that takes 10 ms to double its requests, and fails a call that contains a negative one.
type doubler struct {
	*BatchMethod[int, int]
	conn *Conn

	mu    sync.Mutex
	calls [][]int
}

func newDoubler(t *testing.T, opts ...Option) *doubler {
	c, err := New([]string{"unused"}, opts...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	d := &doubler{conn: c}
	d.BatchMethod = &BatchMethod[int, int]{RequestsMax: 3,
		Call: func(_ context.Context, _ *grpc.ClientConn, requests []int) (answers []int, err error) {
			d.mu.Lock()
			d.calls = append(d.calls, requests)
			d.mu.Unlock()
			time.Sleep(10 * time.Millisecond)
			for _, n := range requests {
				answers = append(answers, 2*n)
				if n < 0 {
					return nil, errors.New("negative")
				}
			}
			return answers, nil
		}}
	return d
}

func TestRequestsThatArriveDuringACallShareTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDoubler(t)
		var asking sync.WaitGroup
		for _, n := range []int{1, 2, 3, 4, 5, 6, -7} {
			asking.Go(func() {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				if n == 3 {
					time.AfterFunc(time.Millisecond, cancel)
				}
				got, err := d.Ask(ctx, d.conn, nil, nil, n)
				switch {
				case n == 3:
					if !errors.Is(err, holdfast.Unavailable) || !errors.Is(err, context.Canceled) {
						t.Errorf("a cancelled request returned %v; want err = %v, err = %v",
							err, holdfast.Unavailable, context.Canceled)
					}
				case n == 6 || n == -7:
					if err == nil {
						t.Errorf("%d was in a failed call, and got %d", n, got)
					}
				case err != nil || got != 2*n:
					t.Errorf("%d got %d, %v", n, got, err)
				}
			})
			synctest.Wait()
		}
		asking.Go(func() { d.Ask(t.Context(), d.conn, nil, "another group", 8) })
		asking.Wait()
		if want := [][]int{{1}, {8}, {2, 4, 5}, {6, -7}}; !slices.EqualFunc(d.calls, want, slices.Equal) {
			t.Errorf("the calls were %v, want %v", d.calls, want)
		}
	})
}

func TestABusyClientSendsAtIntervalsThatFollowTheRoundTrip(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delayMax = 640 * time.Millisecond
		d := newDoubler(t, WithBatchDelay(delayMax))
		for _, c := range []struct {
			roundTrip  time.Duration
			backlogged bool
			interval   time.Duration
		}{
			{time.Millisecond, false, delayMax / 16}, {70 * time.Millisecond, false, delayMax / 8},
			{90 * time.Millisecond, false, delayMax / 4}, {time.Minute, false, delayMax},
			{time.Millisecond, true, delayMax}, {time.Millisecond, false, delayMax / 16},
		} {
			d.conn.SetBacklogged(c.backlogged)
			for range 50 {
				d.conn.pacer.observe(c.roundTrip)
			}
			time.Sleep(time.Second)
			var answeredAfter []time.Duration
			for range 3 {
				began := time.Now()
				d.Ask(t.Context(), d.conn, nil, nil, 1)
				answeredAfter = append(answeredAfter, time.Since(began))
			}
			if answeredAfter[0] != 10*time.Millisecond || answeredAfter[2] != c.interval {
				t.Errorf(
					"with round trips of %v, three requests took %v; want no wait for the first, and %v for the last",
					c.roundTrip, answeredAfter, c.interval)
			}
		}
	})
}

package overload

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"runtime"
	"sync"
	"testing"
	"time"
)

// A flood is a site on one core, whose gate releases a round only when the test says so.
type flood struct {
	*site
	probe    heldProbe
	visitors sync.WaitGroup
}

// withFlood runs a test at a site that knows the first address as a buyer's, and the second as a waiting visitor's. When
// the test returns, the gate releases everything.
func withFlood(t *testing.T, connsMax int64, test func(f *flood)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	f := &flood{site: newSite(t, connsMax), probe: make(heldProbe)}
	f.headerTimeout.Store(int64(handshakeWaitMax))
	for n, path := range []string{"/buyer", "/waiter"} {
		known := f.browser(addressOf(1+n), true)
		known.get(path)
		known.client.CloseIdleConnections()
	}
	defer f.visitors.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer close(f.probe)
	defer stop()
	f.visitors.Go(func() { f.gate.backlog.run(ctx, f.probe) })
	until(t, "a round has begun", func() bool { return !f.gate.backlog.tryPass() })
	test(f)
}

// status returns 0 for the browser's error page.
func (f *flood) status(address int) int {
	b := f.browser(addressOf(address), true)
	defer b.client.CloseIdleConnections()
	response, err := b.client.Get("https://" + f.address)
	if err != nil {
		return 0
	}
	must(f.t, response.Body.Close())
	return response.StatusCode
}

// enqueue returns when a visitor waits for a handshake. The channel gets the status of their answer.
func (f *flood) enqueue(address int) <-chan int {
	before := f.gate.WaitingHandshakes()
	status := make(chan int, 1)
	f.visitors.Go(func() { status <- f.status(address) })
	until(f.t, "the visitor is queued", func() bool { return f.gate.WaitingHandshakes() > before })
	return status
}

func (f *flood) lengthOf(l lane) int64 {
	b := &f.gate.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	return int64(b.lanes[l].Len())
}

func TestQueuedHandshakesLeaveRoomForHigherClasses(t *testing.T) {
	withFlood(t, 16, func(f *flood) {
		for n := range 13 {
			f.enqueue(100 + n)
		}
		time.Sleep(standingWait)
		within(t, "status of a new visitor", int64(f.status(200)), 0, 0)
		f.enqueue(2)
		within(t, "status of a second waiting visitor", int64(f.status(2)), 0, 0)
		within(t, "refused", int64(f.Refused()), 2, 2)
		within(t, "status of a buyer", int64(f.status(1)), http.StatusOK, http.StatusOK)
	})
}

func TestAVisitorIsSentAwayOnlyOnce(t *testing.T) {
	withFlood(t, 16, func(f *flood) {
		first := f.enqueue(100)
		for n := range 11 {
			f.enqueue(101 + n)
		}
		time.Sleep(standingWait)
		f.probe <- struct{}{}
		within(t, "status in a crowded queue", int64(<-first), http.StatusTooManyRequests, http.StatusTooManyRequests)
		returned := f.enqueue(100)
		f.probe <- struct{}{}
		within(t, "status after the return", int64(<-returned), http.StatusOK, http.StatusOK)
	})
}

func TestConnectionsBehindALongQueueAreParked(t *testing.T) {
	const parked = 40
	withFlood(t, 1000, func(f *flood) {
		var answers []<-chan int
		for n := range parkFrom + parked {
			answers = append(answers, f.enqueue(100+n))
		}
		within(t, "parked", f.lengthOf(parkedArrivals), parked, parked)
		within(t, "status of a buyer", int64(f.status(1)), http.StatusOK, http.StatusOK)
		waiting := f.enqueue(2)
		within(t, "parked waiting visitors", f.lengthOf(parkedWaiters), 0, 0)

		for n := range answers {
			f.probe <- struct{}{}
			left := int64(len(answers) - n - 1)
			until(t, "the round has begun", func() bool { return int64(f.gate.WaitingHandshakes()) == left && f.Open() <= left+1 })
			within(t, "handshakes that are not parked", f.lengthOf(arrivalHandshakes), min(left, 1), parkFrom+parkingQuota)
		}
		for _, answer := range append(answers, waiting) {
			if status := <-answer; status == 0 {
				t.Error("a visitor sees the browser's error page")
			}
		}
	})
}

// If they left at the pace of the others, a fast crowd would make every connection too old, and none would be served.
func TestConnectionsThatWereParkedTooLongAreClosedAtOnce(t *testing.T) {
	const late = 10 * parkingQuota
	withFlood(t, 1000, func(f *flood) {
		var answers []<-chan int
		for n := range parkFrom + late + 1 {
			answers = append(answers, f.enqueue(100+n))
		}
		b := &f.gate.backlog
		b.mu.Lock()
		for parked := b.lanes[parkedArrivals].Front(); parked.Next() != nil; parked = parked.Next() {
			parked.Value.(*queued).since = time.Now().Add(-parkedMax)
		}
		b.mu.Unlock()

		f.probe <- struct{}{}
		until(t, "one round has refused all late connections", func() bool { return f.Refused() == late })
		within(t, "status of a late visitor", int64(<-answers[parkFrom]), 0, 0)
		until(t, "the last one waits for its handshake", func() bool { return f.lengthOf(arrivalHandshakes) == parkFrom })
		within(t, "parked", f.lengthOf(parkedArrivals), 0, 0)
	})
}

func TestClosingEndsParkedConnections(t *testing.T) {
	withFlood(t, 1000, func(f *flood) {
		var last <-chan int
		for n := range parkFrom + 3 {
			last = f.enqueue(100 + n)
		}
		must(t, f.Close())
		within(t, "status", int64(<-last), 0, 0)
	})
}

// BenchmarkRefusal measures how fast one core takes connections from the kernel's queue while the queue of handshakes is
// full. At a higher rate the kernel drops connections of every class.
func BenchmarkRefusal(b *testing.B) {
	const batch = 500 // fits into the kernel's queue
	raw, err := (&net.ListenConfig{KeepAlive: -1}).Listen(b.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = raw.Close() }()
	l := NewListener(ListenerConfig{Listener: raw, TLS: &tls.Config{}, ConnsMax: 1, Gate: &Gate{}})
	l.cfg.Gate.backlog.lanes[arrivalHandshakes].PushBack(&queued{})
	hello := make([]byte, 1800) // the size of a browser's
	for b.Loop() {
		b.StopTimer()
		var clients []net.Conn
		for range batch {
			client, err := net.Dial("tcp", raw.Addr().String())
			if err == nil {
				_, err = client.Write(hello)
			}
			if err != nil {
				b.Fatal(err)
			}
			clients = append(clients, client)
		}
		b.StartTimer()
		for range batch {
			conn, err := raw.Accept()
			if err != nil {
				b.Fatal(err)
			}
			l.serve(conn)
		}
		b.StopTimer()
		for _, client := range clients {
			_ = client.Close()
		}
		b.StartTimer()
	}
	b.ReportMetric(float64(l.Refused())/b.Elapsed().Seconds(), "connections/s")
}

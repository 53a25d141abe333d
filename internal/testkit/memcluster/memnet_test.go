package memcluster_test

import (
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// connect returns both ends of a connection from host a to host b. They are closed when the test ends.
func connect(t *testing.T, n *memcluster.Network) (a, b net.Conn) {
	t.Helper()
	l, err := n.Host("b").Listen("b:1")
	must(t, err)
	a, err = n.Host("a").Dial("b:1", time.Second)
	must(t, err)
	b, err = l.Accept()
	must(t, err)
	t.Cleanup(func() {
		a.Close()
		b.Close()
		l.Close()
	})
	return a, b
}

func read(t *testing.T, c net.Conn, n int) string {
	t.Helper()
	b := make([]byte, n)
	_, err := io.ReadFull(c, b)
	must(t, err)
	return string(b)
}

func TestBytesArriveInOrderAfterTheirDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memcluster.NewNetwork(1)
		a, b := connect(t, n)
		n.Set("a", "b", memcluster.Link{Delay: 50 * time.Millisecond, Jitter: 30 * time.Millisecond, Loss: 0.3})
		began := time.Now()
		for _, part := range strings.SplitAfter("one two three four five", " ") {
			_, err := a.Write([]byte(part))
			must(t, err)
		}
		if got := read(t, b, 23); got != "one two three four five" {
			t.Errorf("got %q, want %q", got, "one two three four five")
		}
		if passed := time.Since(began); passed < 50*time.Millisecond || passed > 3*time.Second {
			t.Errorf("the transfer took %v; want passed >= %v, passed <= %v",
				passed, 50*time.Millisecond, 3*time.Second)
		}
		// Only the link from a to b was slowed down, so a reply must arrive at once.
		began = time.Now()
		_, err := b.Write([]byte("back"))
		must(t, err)
		read(t, a, 4)
		if time.Since(began) != 0 {
			t.Errorf("the way back took %v, want %v", time.Since(began), 0)
		}
	})
}

func TestOverACutLinkNothingArrivesUntilItHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memcluster.NewNetwork(1)
		a, b := connect(t, n)
		n.Set("a", "b", memcluster.Link{Cut: true}) // cuts only the direction from a to b
		_, err := a.Write([]byte("late"))
		must(t, err) // the sender gets no error
		_, err = b.Write([]byte("on time"))
		must(t, err)
		if got := read(t, a, 7); got != "on time" {
			t.Errorf("got %q, want %q", got, "on time")
		}
		b.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := b.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("over the cut link: %v, want %v", err, os.ErrDeadlineExceeded)
		}
		b.SetReadDeadline(time.Time{})
		go func() {
			time.Sleep(time.Minute)
			n.Heal("a", "b")
		}()
		if got := read(t, b, 4); got != "late" {
			t.Errorf("got %q, want %q", got, "late")
		}

		n.Cut("a", "b")
		began := time.Now()
		if _, err := n.Host("a").Dial("b:1", 3*time.Second); !errors.Is(err, os.ErrDeadlineExceeded) ||
			time.Since(began) != 3*time.Second {
			t.Errorf("a dial over the cut link: %v after %v; want err = %v, time.Since(began) = %v",
				err, time.Since(began), os.ErrDeadlineExceeded, 3*time.Second)
		}
	})
}

func TestAConnectionEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memcluster.NewNetwork(1)
		a, b := connect(t, n)
		_, err := a.Write([]byte("last words"))
		must(t, err)
		must(t, a.Close())
		if got, err := io.ReadAll(b); err != nil || string(got) != "last words" {
			t.Errorf("got %q, %v, want %q", got, err, "last words")
		}
		if _, err := b.Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("to a closed connection: %v, want %v", err, syscall.EPIPE)
		}

		a, err = n.Host("a").Dial("b:1", time.Second)
		must(t, err)
		var waiting sync.WaitGroup
		waiting.Go(func() {
			if _, err := a.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("after a reset: %v, want %v", err, syscall.ECONNRESET)
			}
		})
		synctest.Wait()
		n.Reset("b", "a")
		waiting.Wait()
		a.Close()

		n.Crash("b")
		if _, err := n.Host("a").Dial("b:1", time.Second); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a host that crashed: %v, want %v", err, syscall.ECONNREFUSED)
		}
		l, err := n.Host("b").Listen("b:1")
		must(t, err)
		if _, err := n.Host("b").Listen("b:1"); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("an address that is in use: %v, want %v", err, syscall.EADDRINUSE)
		}
		if _, err := n.Host("a").Listen("b:2"); err == nil {
			t.Error("a host listens on another host's address")
		}
		must(t, l.Close())
	})
}

func TestAWriterWaitsForASlowReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := connect(t, memcluster.NewNetwork(1))
		a.SetWriteDeadline(time.Now().Add(time.Second))
		n, err := a.Write(make([]byte, 10<<20))
		if !errors.Is(err, os.ErrDeadlineExceeded) || n == 0 || n > 1<<20 {
			t.Errorf("%d bytes were accepted: %v; want err = %v, n != 0, n <= %v",
				n, err, os.ErrDeadlineExceeded, 1<<20)
		}
		a.SetWriteDeadline(time.Time{})
		go a.Write(make([]byte, 5<<20))
		read(t, b, n+5<<20)
	})
}

// Data queues behind earlier data on the same link, including data from other connections.
func TestBandwidthLimitDelaysData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memcluster.NewNetwork(1)
		a, b := connect(t, n)
		n.Set("a", "b", memcluster.Link{PerKiB: 100 * time.Millisecond})
		began := time.Now()
		for range 2 {
			_, err := a.Write(make([]byte, 4<<10))
			must(t, err)
		}
		read(t, b, 4<<10)
		if passed := time.Since(began); passed != 400*time.Millisecond {
			t.Errorf("the first 4 KiB took %v, want %v", passed, 400*time.Millisecond)
		}
		read(t, b, 4<<10)
		if passed := time.Since(began); passed != 800*time.Millisecond {
			t.Errorf("8 KiB took %v, want %v", passed, 800*time.Millisecond)
		}
	})
}

func TestAWriterLearnsOfTheEndWhenTheReaderDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memcluster.NewNetwork(1)
		a, b := connect(t, n)
		n.Set("b", "a", memcluster.Link{Delay: 50 * time.Millisecond})
		must(t, b.Close())
		write := func() error {
			_, err := a.Write([]byte("x"))
			return err
		}
		if err := write(); err != nil {
			t.Errorf("before the end is there: %v", err)
		}
		n.Cut("a", "b")
		time.Sleep(time.Second)
		if err := write(); err != nil {
			t.Errorf("while the link is cut: %v", err)
		}
		n.HealAll()
		if err := write(); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("when the end is there: %v, want %v", err, syscall.EPIPE)
		}
		if _, err := a.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("the reader: %v, want %v", err, io.EOF)
		}
	})
}

func TestQueuedDataArrivesWhenBandwidthLimitEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memcluster.NewNetwork(1)
		a, b := connect(t, n)
		n.Set("a", "b", memcluster.Link{PerKiB: time.Second})
		for range 2 {
			_, err := a.Write(make([]byte, 16<<10))
			must(t, err)
		}
		_, err := a.Write([]byte("end"))
		must(t, err)
		time.Sleep(5 * time.Second)
		began := time.Now()
		n.Set("a", "b", memcluster.Link{})
		if got := read(t, b, 32<<10+3); got[32<<10:] != "end" || time.Since(began) > 0 {
			t.Errorf("%q after %v; want got[32<<10:] = %q, time.Since(began) <= %v",
				got[32<<10:], time.Since(began), "end", 0)
		}
	})
}

package overload

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

type countingListener struct {
	net.Listener
	writes *atomic.Int64
}

func (l countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return countingConn{conn, l.writes}, err
}

type countingConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c countingConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

func TestAPageOnALeanConnectionTakesOneWrite(t *testing.T) {
	for _, size := range []int{10, joinedBytesMin, 5000, 20_000, joinedBytesMax, joinedBytesMax + 1} {
		s := newSite(t, 100)
		s.headerTimeout.Store(int64(handshakeWaitMax))
		s.page = strings.Repeat("abcdefg", size)[:size]
		until(t, "a rush has begun", func() bool { return s.rush.Record(time.Now()) })
		b := s.browser(addressOf(1), true)
		b.wantToSee("/", "HTTP/1.1, lean true, resumed false, connection 1")
		for range 2 {
			s.writes.Store(0)
			response, err := b.client.Get("https://" + s.address + "/prepared")
			must(t, err)
			page, err := io.ReadAll(response.Body)
			must(t, err)
			must(t, response.Body.Close())
			if got := s.writes.Load(); string(page) != s.page || (got == 1) != (size <= joinedBytesMax) {
				t.Errorf("a page of %d bytes arrives with %d, in %d writes", size, len(page), got)
			}
		}
		within(t, "connections", b.dials.Load(), 1, 1)
	}
}

//go:build linux

package cluster

import (
	"context"
	"io"
	"net"
	"testing"
	"time"
)

// echo starts an echo server behind a proxy. It returns the proxy and the fault settings for its two directions.
func echo(t *testing.T) (p *proxy, there, back *direction) {
	l, err := listenLocal()
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				io.Copy(conn, conn)
			}()
		}
	}()
	front, err := listenLocal()
	if err != nil {
		t.Fatal(err)
	}
	there = newDirection()
	back = newDirection()
	p = newProxy(front, func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", l.Addr().String())
	}, there, back)
	t.Cleanup(func() {
		p.Close()
		l.Close()
	})
	return p, there, back
}

func dial(t *testing.T, p *proxy) net.Conn {
	conn, err := net.Dial("tcp", p.address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// roundTrip sends a byte and measures the time until it returns; ok is false after the timeout.
func roundTrip(t *testing.T, conn net.Conn, within time.Duration) (time.Duration, bool) {
	began := time.Now()
	if _, err := conn.Write([]byte{1}); err != nil {
		return 0, false
	}
	conn.SetReadDeadline(began.Add(within))
	_, err := conn.Read(make([]byte, 1))
	return time.Since(began), err == nil
}

func TestLinkIsCutAndHealed(t *testing.T) {
	p, there, back := echo(t)
	conn := dial(t, p)
	if _, ok := roundTrip(t, conn, 5*time.Second); !ok {
		t.Fatal("no data on a good link")
	}
	for _, d := range []*direction{there, back} {
		d.set(Link{Cut: true})
		if _, ok := roundTrip(t, conn, 50*time.Millisecond); ok {
			t.Error("data on a link that is cut")
		}
		d.set(Link{})
		conn.SetReadDeadline(time.Now().Add(5 * time.Second))
		// The byte that was sent while the link was cut must arrive now.
		if _, err := conn.Read(make([]byte, 1)); err != nil {
			t.Errorf("no data after the link was healed: %v", err)
		}
	}
}

func TestALinkIsSlow(t *testing.T) {
	p, there, back := echo(t)
	conn := dial(t, p)
	there.set(Link{Delay: 60 * time.Millisecond})
	if took, ok := roundTrip(t, conn, 5*time.Second); !ok || took < 60*time.Millisecond {
		t.Errorf("delay of 60 ms: %v", took)
	}
	there.set(Link{})
	back.set(Link{LossPercent: 100})
	if took, ok := roundTrip(t, conn, 5*time.Second); !ok || took < retransmissionDelay {
		t.Errorf("one loss: %v", took)
	}
	back.set(Link{BytesPerSec: 10})
	if took, ok := roundTrip(t, conn, 5*time.Second); !ok || took < 100*time.Millisecond {
		t.Errorf("one byte at 10 bytes a second: %v", took)
	}
}

func TestConnectionsAreReset(t *testing.T) {
	p, _, _ := echo(t)
	conn := dial(t, p)
	if _, ok := roundTrip(t, conn, 5*time.Second); !ok {
		t.Fatal("no data on a good link")
	}
	p.reset()
	conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		t.Error("the connection was not reset")
	}
	if _, ok := roundTrip(t, dial(t, p), 5*time.Second); !ok {
		t.Error("a new connection fails")
	}
}

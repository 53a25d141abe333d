package transport

import (
	"net"
	"testing"
)

func TestConnectionsBeyondTheLimitAreClosed(t *testing.T) {
	var s connSet
	perPeer := 2
	open := func() (ours net.Conn, ok bool, theirs net.Conn) {
		a, b := net.Pipe()
		t.Cleanup(func() { b.Close() })
		ours, ok = s.add(a, 1, perPeer)
		return ours, ok, b
	}
	first, ok, _ := open()
	if !ok {
		t.Fatal("the first connection was refused")
	}
	_, ok, theirs := open()
	if _, err := theirs.Read(make([]byte, 1)); ok || err == nil {
		t.Error("a connection above the limit is open")
	}
	first.Close()
	next, ok, _ := open()
	if !ok {
		t.Fatal("the slot of a closed connection is not reused")
	}
	next.Close()
	perPeer = 0
	if _, ok, _ := open(); ok {
		t.Error("one address has more connections than it may")
	}
	s.close()
	if _, ok, _ := open(); ok {
		t.Error("a closed set accepted a connection")
	}
}

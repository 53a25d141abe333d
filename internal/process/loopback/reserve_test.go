package loopback

import (
	"net"
	"testing"
)

// The lock is a socket, so it holds against other processes just as against this one.
func TestAPortIsReservedOnlyOnce(t *testing.T) {
	addresses, err := Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	if lockIfFree(addresses[0]) == nil {
		t.Error("reserved the same port again")
	}
	server, err := net.Listen("tcp", addresses[0])
	if err != nil {
		t.Fatal(err)
	}
	server.Close()
}

func TestAPortInUseIsNotReserved(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if lockIfFree(server.Addr().String()) == nil {
		t.Error("reserved a port on which a server listens")
	}
}

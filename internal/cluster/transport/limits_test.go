package transport

import (
	"bytes"
	"encoding/json"
	"net"
	"strings"
	"testing"
	"time"
)

func TestPeerInfoIsLimited(t *testing.T) {
	short, _ := json.Marshal(PeerInfo{})
	for size, want := range map[int]bool{peerInfoBytesMax: true, peerInfoBytesMax + 1: false} {
		sent := PeerInfo{Name: strings.Repeat("n", size-len(short))}
		var wire bytes.Buffer
		if err := writePeerInfo(&wire, sent); err != nil {
			t.Fatal(err)
		}
		if got, err := readPeerInfo(&wire); (err == nil) != want || (got.Name == sent.Name) != want {
			t.Errorf("%d bytes: a name of %d bytes, %v", size, len(got.Name), err)
		}
	}
}

func TestConnectionsOfAShardAreLimited(t *testing.T) {
	layer := &streamLayer{incoming: make(chan net.Conn, 2*streamConnsMax)}
	defer layer.conns.close()
	staysOpen := func() bool {
		ours, theirs := net.Pipe()
		layer.deliver(ours)
		return theirs.SetDeadline(time.Time{}) == nil
	}
	for n := 1; n <= streamConnsMax+1; n++ {
		if got := staysOpen(); got != (n <= streamConnsMax) {
			t.Fatalf("connection %d stays open: %t", n, got)
		}
	}
	(<-layer.incoming).Close()
	if !staysOpen() {
		t.Error("a closed connection makes no room")
	}
}

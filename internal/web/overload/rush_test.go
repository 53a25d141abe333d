package overload

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"testing"
)

// sees describes the connection that has answered a request.
func (b *browser) sees(path string) string {
	b.t.Helper()
	response, err := b.client.Get("https://" + b.address + path)
	must(b.t, err)
	must(b.t, response.Body.Close())
	return fmt.Sprintf("%s, lean %s, resumed %t, connection %d", response.Proto, response.Header.Get("Lean"),
		response.TLS.DidResume, b.dials.Load())
}

func (b *browser) wantToSee(path, want string) {
	b.t.Helper()
	if got := b.sees(path); got != want {
		b.t.Errorf("%s: %s; want %s", path, got, want)
	}
}

func TestARushGetsLeanConnectionsUntilItsTurn(t *testing.T) {
	const usual = "HTTP/2.0, lean false, resumed false, connection 1"
	s := newSite(t, 1000)
	s.rush.PerSecond = 2
	s.headerTimeout.Store(int64(handshakeWaitMax))

	// Neither a proxy's connections, nor those to other pages, nor many requests on one connection are a rush.
	first := s.browser(addressOf(0), true)
	for n := range 5 {
		first.wantToSee("/room/buyer", usual)
		s.browser(trustedProxy, true).wantToSee("/room", usual)
		s.browser(addressOf(1+n), true).wantToSee("/", usual)
	}

	next := 10
	until(t, "a rush has begun", func() bool {
		next++
		return s.browser(addressOf(next), true).sees("/room") != usual
	})
	s.browser(trustedProxy, true).wantToSee("/room", usual)
	s.browser(addressOf(0), true).wantToSee("/room", usual)
	s.browser(addressOf(9), false).wantToSee("/room", "HTTP/1.1, lean false, resumed false, connection 1")

	visitor := s.browser(addressOf(8), true)
	visitor.client.Transport.(*http.Transport).TLSClientConfig.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	visitor.wantToSee("/room", "HTTP/1.1, lean true, resumed false, connection 1")
	visitor.wantToSee("/waiter/room", "HTTP/1.1, lean true, resumed false, connection 1")
	visitor.wantToSee("/buyer", "HTTP/1.1, lean false, resumed false, connection 1")
	visitor.wantToSee("/buyer", "HTTP/2.0, lean false, resumed true, connection 2")
	visitor.wantToSee("/buyer", "HTTP/2.0, lean false, resumed true, connection 2")
}

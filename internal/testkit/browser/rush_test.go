package browser

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// beginRush opens so many connections to an event's page that a frontend on one core makes new ones lean.
func beginRush(t *testing.T, site string) {
	// They connect first, so that a slow machine still answers all of them within a second.
	webtest.Until(t, "a rush has begun", func() bool {
		var crowd []*http.Client
		protocolOf := func(c *http.Client, path string) int {
			response, err := c.Get(site + path)
			if err != nil {
				return 0
			}
			_ = response.Body.Close()
			return response.ProtoMajor
		}
		for n := range 120 {
			dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(n), 1)}}
			c := &http.Client{Transport: &http.Transport{
				DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}}
			defer c.CloseIdleConnections()
			if protocolOf(c, "/livez") == 1 {
				return true
			}
			crowd = append(crowd, c)
		}
		var arriving sync.WaitGroup
		for _, c := range crowd {
			arriving.Go(func() { protocolOf(c, "/e/"+*event) })
		}
		arriving.Wait()
		return false
	})
}

func TestARushTakesTwoRequestsUntilTheWaitingRoom(t *testing.T) {
	s := testShop(t, nil)
	s.PauseQueue()
	borrowed := httptest.NewTLSServer(nil)
	borrowed.Close()
	cores := runtime.GOMAXPROCS(1) // so that few visitors are a rush
	site := s.ServeWithTLS(borrowed.TLS.Certificates[0])
	runtime.GOMAXPROCS(cores)

	v := visit(t, site, phone)
	v.do("accept the certificate", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true})
		return err
	}))
	beginRush(t, site)
	const protocol = `performance.getEntriesByType('navigation')[0].nextHopProtocol`
	v.open("/e/" + *event)
	v.do("join", click("#join button"))
	v.until("the page shows the position", `document.querySelector('[data-show=ahead]')?.textContent === '0'`)
	v.shoot("queue-in-a-rush")
	if got := eval[string](v, protocol+` + ' ' + `+requests("/queue?room=en")+` + ' ' + `+requests("/shared?lang=en")); got != "http/1.1 1 0" {
		t.Errorf("protocol, joins and requests for the waiting room: %s, want http/1.1 1 0", got)
	}
	s.ResumeQueue()
	v.until("the turn comes", `document.querySelector('#queue .turn a.main') !== null`)
	v.do("enter the shop", click("#queue .turn a.main"))
	v.until("the shop speaks HTTP/2", `location.pathname.endsWith('/seats') && `+protocol+` === 'h2'`)
	v.wellBehaved()
}

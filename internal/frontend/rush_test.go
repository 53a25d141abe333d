package frontend_test

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
)

func TestARushHasNoImageAndNoHTTP2UntilTheTurn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // so that few visitors are a rush
	borrowed := httptest.NewTLSServer(nil)
	defer borrowed.Close()
	spec := webtest.QueuedSpec("evening")
	spec.Details.Image = eventspec.Image{Hash: sha256.Sum256(nil), Width: 1600, Height: 900}
	g := webtest.NewCluster(t, spec)
	s := g.Serve(func(c *frontend.Config) { c.TLS = &tls.Config{Certificates: borrowed.TLS.Certificates} })
	s.URL = strings.Replace(s.URL, "http:", "https:", 1)

	newBrowser := func() *webtest.Browser {
		transport := borrowed.Client().Transport.(*http.Transport).Clone()
		transport.TLSClientConfig.NextProtos = nil
		transport.ForceAttemptHTTP2 = true
		t.Cleanup(transport.CloseIdleConnections)
		b := webtest.NewBrowser(t)
		b.HTTP.Transport = transport
		return b
	}
	sees := func(b *webtest.Browser, path string) string {
		response, err := b.HTTP.Get(s.URL + path)
		if err != nil {
			return err.Error()
		}
		defer func() { _ = response.Body.Close() }()
		page, _ := io.ReadAll(response.Body) // a page that is cut off has no image
		return fmt.Sprint(response.Proto, " ", response.StatusCode, ", image ", strings.Contains(string(page), `src="/e/evening/image`))
	}
	const (
		usual = "HTTP/2.0 200, image true"
		lean  = "HTTP/1.1 200, image false"
	)
	early := newBrowser()
	if got := sees(early, "/e/evening"); got != usual {
		t.Fatalf("before the rush: %s, want %s", got, usual)
	}

	// They connect first, so that a slow machine still answers all of them within a second.
	var visitor *webtest.Browser
	webtest.Until(t, "a rush has begun", func() bool {
		var crowd []*webtest.Browser
		for range 110 {
			crowd = append(crowd, newBrowser())
			sees(crowd[len(crowd)-1], "/livez")
		}
		var arriving sync.WaitGroup
		for _, b := range crowd {
			arriving.Go(func() { sees(b, "/e/evening") })
		}
		arriving.Wait()
		for _, b := range crowd {
			b.HTTP.CloseIdleConnections()
		}
		visitor = newBrowser()
		return sees(visitor, "/e/evening") == lean
	})

	for name, b := range map[string]*webtest.Browser{"lean": visitor, "earlier": early} {
		joined := b.Do("POST", s.URL+"/api/v1/events/evening/queue?room=de", map[string]any{}).Want(200)
		text, err := url.PathUnescape(joined.Header.Get(queuehttp.EntryHeader))
		must(t, err)
		if b == early {
			text += string(joined.Body)
		} else {
			joined.WantText(`<html lang="de"`, `id="queue"`)
		}
		var entry queuehttp.EntryResponse
		must(t, json.Unmarshal([]byte(text), &entry))
		if entry.Page != "before_draw" || entry.Key == "" || (entry.Token != "") != (b == early) {
			t.Errorf("joining on the %s connection gives %s", name, text)
		}
		if h := joined.Header; h.Get("Cache-Control") != httpcache.Never || h.Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("the answer on the %s connection can be shared: %v", name, h)
		}
	}
	for _, path := range []string{"/e/evening", "/e/evening/queue/shared?lang=en", "/e/evening/queue"} {
		if got := sees(visitor, path); got != lean {
			t.Errorf("%s in the rush: %s, want %s", path, got, lean)
		}
		if got := sees(early, path); got != usual {
			t.Errorf("%s on an earlier connection: %s, want %s", path, got, usual)
		}
	}

	g.Draw()
	g.Shards.AdvanceQueue(g.Event, 2)
	webtest.Until(t, "the visitor is admitted", func() bool { return visitor.Poll(s).State == "admitted" })
	if got := sees(visitor, "/e/evening/seats"); got != usual {
		t.Errorf("the first page after the turn: %s, want %s", got, usual)
	}
}

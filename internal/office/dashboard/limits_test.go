package dashboard_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// These limits were once the dashboard's own. The tests try them on the HTTP API.

func (b *browser) api(method, path string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(b.Context(), method, b.url+"/dashboard/api"+path, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	return b.http.Do(request)
}

func TestTheAPILimitsReadOnlyLinks(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	put := func(n int) page {
		path := fmt.Sprintf("/users/promoter.%d@seats.%d.invalid", n, uint32(s.event.ID))
		return b.read(b.api(http.MethodPut, path, strings.NewReader(`{"role": "viewer"}`)))
	}
	for n := range 20 {
		put(n).want(200)
	}
	put(20).want(400, "at most 20")
	put(0).want(200)
	b.post(gala+"/links", "name", "artist").want(200, "at most 20")
}

func TestTheAPILimitsLargeRequestsAtOnce(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	statuses := make(chan int, 5)
	var senders []*io.PipeWriter
	for range 5 {
		body, sender := io.Pipe() // of unknown length, and it does not arrive
		senders = append(senders, sender)
		go func() {
			response, err := b.api(http.MethodPost, "/event-plans", body)
			if err != nil {
				statuses <- 0
				return
			}
			response.Body.Close()
			statuses <- response.StatusCode
		}()
		// The server reads this much of a refused request before it answers.
		go sender.Write(bytes.Repeat([]byte(" "), 1<<20))
	}
	select {
	case status := <-statuses:
		if status != http.StatusServiceUnavailable && status != 0 { // it may close the connection first
			t.Errorf("the fifth large request gets status %d", status)
		}
	case <-time.After(5 * time.Second):
		t.Error("five large requests of one organization are read at once")
	}
	b.read(b.api(http.MethodPost, "/event-plans", strings.NewReader(`{"file": "["}`))).want(400) // a small one goes on
	for _, sender := range senders {
		sender.Close()
	}
}

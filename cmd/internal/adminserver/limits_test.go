package adminserver_test

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/cmd/internal/adminserver"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

func TestLongLinesOfTheLogAreCut(t *testing.T) {
	var log adminserver.RecentLog
	longest := strings.Repeat("a", 4<<10)
	for _, line := range []string{longest + "\n", longest + "b\n"} {
		if n, err := log.Write([]byte(line)); n != len(line) || err != nil {
			t.Errorf("%d of %d bytes were written: %v", n, len(line), err)
		}
	}
	answer := httptest.NewRecorder()
	log.ServeHTTP(answer, nil)
	if got := strings.ReplaceAll(answer.Body.String(), longest, "a…"); got != "a…\na…\n" {
		t.Errorf("got %q, want two lines of 4 KiB", got)
	}
}

func TestStalledScrapesAreLimitedAndLeaveTheProbesAlone(t *testing.T) {
	const scrapesMax = 64
	arrived := make(chan struct{}, scrapesMax+1)
	stalled, release := context.WithCancel(t.Context())
	defer release()
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "slow"}, func() float64 {
		arrived <- struct{}{}
		<-stalled.Done()
		return 0
	}))
	addresses, err := loopback.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	s, err := adminserver.Serve(
		adminserver.Config{Address: addresses[0], Metrics: metrics, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	get := func(path string, want int) {
		r, err := http.Get("http://" + addresses[0] + path)
		if err == nil {
			_, err = io.Copy(io.Discard, r.Body)
			r.Body.Close()
		}
		if err != nil || r.StatusCode != want {
			t.Errorf("%s: %v, %v, want status %d", path, r, err, want)
			release()
		}
	}
	var scrapes sync.WaitGroup
	for range scrapesMax {
		scrapes.Go(func() { get("/metrics", http.StatusOK) })
		select {
		case <-arrived:
		case <-stalled.Done():
		}
	}
	get("/debug/pprof/", http.StatusTooManyRequests)
	get("/livez", http.StatusOK)
	release()
	scrapes.Wait()
	get("/debug/pprof/", http.StatusOK)
}

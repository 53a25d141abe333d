package server

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

func TestPanicOfAHandlerIsLogged(t *testing.T) {
	var log strings.Builder
	s := New(Config{Log: slog.New(slog.NewTextHandler(&log, nil)), Registry: prometheus.NewRegistry()})
	defer func() {
		if cause := recover(); cause != http.ErrAbortHandler ||
			!strings.Contains(log.String(), "route=/bug panic=broken") {
			t.Errorf("the handler ended with %v, and the log has %q; want cause = %v, log to contain %q",
				cause, log.String(), http.ErrAbortHandler, "route=/bug panic=broken")
		}
	}()
	handler := s.withMetrics("/bug", func(http.ResponseWriter, *http.Request) { panic("broken") })
	handler(httptest.NewRecorder(), httptest.NewRequest("GET", "/bug", nil))
}

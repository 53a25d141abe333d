package server

import (
	"cmp"
	"context"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics count the requests of all routes. frontend/metrics.go has a frontend's other metrics.
type metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	refusals *prometheus.CounterVec
	holds    prometheus.Histogram
}

func newMetrics(registry prometheus.Registerer) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "holdfast_frontend_requests_total",
			Help: "Requests by route and status.",
		}, []string{"route", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "holdfast_frontend_request_seconds",
			Help:    "Duration of requests by route.",
			Buckets: []float64{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10},
		}, []string{"route"}),
		refusals: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "holdfast_frontend_refusals_total",
			Help: "Refusals and failures by code.",
		}, []string{"code"}),
		holds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "holdfast_frontend_hold_seconds",
			Help:    "Histogram: latency of hold requests, by page or API.",
			Buckets: prometheus.DefBuckets,
		}),
	}
	registry.MustRegister(m.requests, m.seconds, m.refusals, m.holds)
	return m
}

// statusWriter remembers the status of a response.
type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the connection.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// withMetrics counts a handler's responses and their duration.
func (s *Server) withMetrics(route string, next http.HandlerFunc) http.HandlerFunc {
	seconds := s.metrics.seconds.WithLabelValues(route)
	isHold := route == "POST /api/v1/events/{event}/holds" || route == "POST /e/{event}/hold"
	ok := s.metrics.requests.WithLabelValues(route, "200")
	return func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		sw := &statusWriter{ResponseWriter: w}
		r, endSpan := s.cfg.Tracer.Request(r, route)
		defer s.reportPanic(r.Context(), route)
		next(sw, r)
		if endSpan != nil {
			endSpan(cmp.Or(sw.status, http.StatusOK))
		}
		took := time.Since(began).Seconds()
		seconds.Observe(took)
		if isHold {
			s.metrics.holds.Observe(took)
		}
		if sw.status == 0 || sw.status == http.StatusOK {
			ok.Inc()
			return
		}
		s.metrics.requests.WithLabelValues(route, strconv.Itoa(sw.status)).Inc()
	}
}

// reportPanic logs and counts a handler's panic, and aborts the response. Without it, panics would go unnoticed:
// net/http's own errors are logged only at debug level, so that visitors cannot flood the log.
func (s *Server) reportPanic(ctx context.Context, route string) {
	cause := recover()
	if cause == nil {
		return
	}
	if cause != http.ErrAbortHandler {
		s.cfg.Log.ErrorContext(ctx, "a request ended with a panic", "route", route, "panic", cause, "stack", string(debug.Stack()))
		s.metrics.requests.WithLabelValues(route, "500").Inc()
	}
	panic(http.ErrAbortHandler)
}

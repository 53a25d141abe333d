package frontend

import (
	"cmp"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// Metrics returns this frontend's Prometheus registry.
func (s *Server) Metrics() *prometheus.Registry { return s.metrics.registry }

func newMetrics(s *Server) *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(
			prometheus.CounterOpts{Name: "holdfast_frontend_requests_total", Help: "Requests by route and status."},
			[]string{"route", "status"},
		),
		seconds: prometheus.NewHistogramVec(
			prometheus.HistogramOpts{
				Name: "holdfast_frontend_request_seconds",
				Help: "Duration of requests by route.",
				Buckets: []float64{
					0.0005,
					0.001,
					0.0025,
					0.005,
					0.01,
					0.025,
					0.05,
					0.1,
					0.25,
					0.5,
					1,
					2.5,
					10,
				},
			},
			[]string{"route"},
		),
		refusals: prometheus.NewCounterVec(
			prometheus.CounterOpts{Name: "holdfast_frontend_refusals_total", Help: "Refusals and failures by code."},
			[]string{"code"},
		),
	}
	m.holds = prometheus.NewHistogram(
		prometheus.HistogramOpts{Name: "holdfast_frontend_hold_seconds", Buckets: prometheus.DefBuckets,
			Help: "Histogram: how long buyers wait for the answer to a request for seats, by page or API."},
	)
	m.registry.MustRegister(m.holds)
	gauge := func(name, help string, f func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "holdfast_frontend_" + name, Help: help}, f)
	}
	counter := func(name, help string, labels prometheus.Labels, f func() float64) prometheus.Collector {
		return prometheus.NewCounterFunc(
			prometheus.CounterOpts{Name: "holdfast_frontend_" + name, Help: help, ConstLabels: labels},
			f,
		)
	}
	joins := func(value func(queue.JoinStats) uint64) func() float64 {
		return func() (total float64) {
			for _, e := range s.events.Cached() {
				total += float64(value(e.Joins.Stats()))
			}
			return total
		}
	}
	m.registry.MustRegister(
		m.requests,
		m.seconds,
		m.refusals,
		gauge(
			"unfinished_requests",
			"Requests whose body has not arrived completely.",
			func() float64 { return float64(s.uploads.Load()) },
		),
		counter("incomplete_pdfs_total", "PDFs of tickets with a character that the font lacks.", nil,
			func() float64 { return float64(s.cfg.Printer.Incomplete()) }),
		gauge("wallet_expiry_timestamp_seconds", "When the first certificate for Apple Wallet expires; 0 without one.",
			func() float64 { return float64(holdfast.WallMs(s.cfg.Wallets.Expiry()) / 1000) }),
		gauge("in_flight", "Requests that are being answered.", func() float64 { return float64(s.gate.InFlight()) }),
		gauge("connections", "Open connections.", func() float64 { return float64(s.listener.Open()) }),
		gauge("streams", "Open streams of changes.", func() float64 { return float64(s.streams.Load()) }),
		gauge("events", "Events that are watched.", func() float64 { return float64(len(s.events.Cached())) }),
		gauge(
			"joins_waiting",
			"Joins that wait for their batch.",
			joins(func(j queue.JoinStats) uint64 { return uint64(j.Backlog) }),
		),
		counter(
			"join_batches_total",
			"Committed batches of joins.",
			nil,
			joins(func(j queue.JoinStats) uint64 { return j.Batches }),
		),
		counter(
			"joined_total",
			"Committed queue entries.",
			nil,
			joins(func(j queue.JoinStats) uint64 { return j.Entries }),
		),
		counter(
			"connections_refused_total",
			"Connections over the limit.",
			nil,
			func() float64 { return float64(s.listener.Refused()) },
		),
		counter(
			"limited_total",
			"Requests over a limit of an address or a buyer.",
			nil,
			func() float64 { return float64(s.overLimit.Load()) },
		),
		counter(
			"beacon_draws_total",
			"Draws that were made with a beacon's round from here.",
			nil,
			func() float64 { return float64(s.beaconFetcher.Draws()) },
		),
		counter(
			"beacon_failures_total",
			"Failed attempts to make one.",
			nil,
			func() float64 { return float64(s.beaconFetcher.Failures()) },
		),
	)
	for _, c := range overload.SheddableClasses() {
		m.registry.MustRegister(
			counter(
				"shed_total",
				"Requests that were refused because of load, by class.",
				prometheus.Labels{"class": c.String()},
				func() float64 { return float64(s.gate.Shed(c)) },
			),
		)
	}
	for _, service := range s.external.all() {
		m.registry.MustRegister(
			prometheus.NewGaugeFunc(
				prometheus.GaugeOpts{
					Name: "holdfast_frontend_outside_waiting",
					Help: "Requests that wait for an outside service.",
					ConstLabels: prometheus.Labels{
						"service": service.Name,
					},
				},
				func() float64 { return float64(service.Waiting()) },
			),
			counter(
				"outside_refused_total",
				"Requests that were refused because too many wait for the same outside service.",
				prometheus.Labels{"service": service.Name},
				func() float64 { return float64(service.Refused()) },
			),
		)
	}
	if settlement, ok := s.cfg.Payments.(interface{ Collectors() []prometheus.Collector }); ok {
		m.registry.MustRegister(settlement.Collectors()...)
	}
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
		defer s.reportPanic(route)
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
func (s *Server) reportPanic(route string) {
	cause := recover()
	if cause == nil {
		return
	}
	if cause != http.ErrAbortHandler {
		s.log.Error("a request ended with a panic", "route", route, "panic", cause, "stack", string(debug.Stack()))
		s.metrics.requests.WithLabelValues(route, "500").Inc()
	}
	panic(http.ErrAbortHandler)
}

// Package adminserver serves a process's health checks, metrics and debug endpoints on a separate port:
//
//	/livez          the process runs
//	/readyz         it can serve clients, and holds would succeed; otherwise 503 and the reason. ?exclude=sales
//	                leaves out the holds
//	/startedz       it has finished starting; this does not depend on a leader
//	/metrics        for Prometheus
//	/debug/pprof/   profiles of the running process
//	/debug/log      the latest lines of the log
//
// With TLS, /debug needs an operator's certificate. /metrics also accepts the role monitor, which is for Prometheus.
package adminserver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Config configures a server.
type Config struct {
	Address  string             // must be on loopback if Identity is nil
	Identity *identity.Identity // nil means no TLS
	Metrics  *prometheus.Registry
	// Ready returns an error while the process cannot serve clients. If the field is nil, /readyz always succeeds.
	Ready      func() error
	CheckHolds func() error // like Ready, for what ?exclude=sales leaves out
	Started    func() error // like Ready, but for /startedz
	Recent     *RecentLog   // nil means no /debug/log
	Log        *slog.Logger
}

// concurrentRequestsMax limits the concurrent requests for metrics and profiles. More are refused with status 429.
const concurrentRequestsMax = 64

// Server serves a process's health checks, metrics and debug endpoints.
type Server struct {
	http    *http.Server
	stopped chan struct{}
}

// Serve starts the admin server, which runs until Close is called.
func Serve(cfg Config) (*Server, error) {
	listener, err := net.Listen("tcp", cfg.Address)
	if err != nil {
		return nil, fmt.Errorf("cannot listen for monitoring: %w", err)
	}
	if tcp, ok := listener.Addr().(*net.TCPAddr); cfg.Identity == nil && ok && !tcp.IP.IsLoopback() {
		return nil, errors.Join(listener.Close(), &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "start",
			Field:   "listen-admin",
			Message: cfg.Address + " is reachable from other machines: give the process certificates, or use a loopback address",
		})
	}
	cfg.Metrics.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s := &Server{
		stopped: make(chan struct{}),
		http: &http.Server{
			Handler:           handler(cfg),
			ReadHeaderTimeout: 5 * time.Second,
			ReadTimeout:       10 * time.Second,
			IdleTimeout:       time.Minute,
			ErrorLog:          slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug),
		},
	}
	go func() {
		defer close(s.stopped)
		var err error
		if cfg.Identity != nil {
			s.http.TLSConfig = cfg.Identity.HTTPConfig(identity.Operator, identity.Monitor)
			err = s.http.ServeTLS(listener, "", "")
		} else {
			err = s.http.Serve(listener)
		}
		if !errors.Is(err, http.ErrServerClosed) {
			cfg.Log.Error("monitoring is not served any more", "error", err)
		}
	}()
	return s, nil
}

// Close shuts down the server, giving in-flight requests one second to finish.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if err != nil {
		err = s.http.Close()
	}
	<-s.stopped
	return err
}

func handler(cfg Config) http.Handler {
	mux := http.NewServeMux()
	inFlight := make(chan struct{}, concurrentRequestsMax)
	// restricted wraps a handler so that it requires an operator's certificate, and limits concurrent requests. For
	// /metrics a monitor's certificate is enough.
	// Without TLS, no certificate is needed, because the server then listens only on loopback.
	restricted := func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			roles := []identity.Role{identity.Operator}
			if r.Pattern == "GET /metrics" {
				roles = append(roles, identity.Monitor)
			}
			if cfg.Identity != nil && !cfg.Identity.HasRole(r.TLS, roles...) {
				http.Error(w, "this needs the certificate of an operator", http.StatusForbidden)
				return
			}
			select {
			case inFlight <- struct{}{}:
				defer func() { <-inFlight }()
				next.ServeHTTP(w, r)
			default:
				http.Error(w, "too many requests", http.StatusTooManyRequests)
			}
		})
	}
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { answerProbe(w) })
	mux.HandleFunc("GET /startedz", func(w http.ResponseWriter, _ *http.Request) { answerProbe(w, cfg.Started) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("exclude") == "sales" {
			answerProbe(w, cfg.Ready)
		} else {
			answerProbe(w, cfg.Ready, cfg.CheckHolds)
		}
	})
	if cfg.Recent != nil {
		mux.Handle("GET /debug/log", restricted(cfg.Recent))
	}
	mux.Handle("GET /metrics", restricted(promhttp.HandlerFor(cfg.Metrics, promhttp.HandlerOpts{})))
	mux.Handle("GET /debug/pprof/", restricted(http.HandlerFunc(pprof.Index)))
	mux.Handle("GET /debug/pprof/cmdline", restricted(http.HandlerFunc(pprof.Cmdline)))
	mux.Handle("GET /debug/pprof/profile", restricted(http.HandlerFunc(pprof.Profile)))
	mux.Handle("GET /debug/pprof/trace", restricted(http.HandlerFunc(pprof.Trace)))
	return mux
}

// answerProbe answers with the error of the first check that fails. It skips checks that are nil.
func answerProbe(w http.ResponseWriter, checks ...func() error) {
	for _, check := range checks {
		if check == nil {
			continue
		}
		if err := check(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
	}
	fmt.Fprintln(w, "ok")
}

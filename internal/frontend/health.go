package frontend

import (
	"errors"
	"net/http"
	"time"
)

// livez is the liveness probe.
func (s *Server) livez(r *request) error {
	return r.bytes(http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
}

// clusterTimeout is how long the whole cluster may be unreachable before /readyz fails and load balancers send visitors
// to another frontend. It is long enough to ride out a leader election, during which pages keep working.
const clusterTimeout = 10 * time.Second

// Ready returns an error if no visitors should be sent to this frontend: it is stopping, or no member of the cluster
// answers.
func (s *Server) Ready() error {
	if s.draining.Load() {
		return errors.New("draining")
	}
	if _, err := s.events.List(s.ctx); err != nil || s.now().Sub(s.events.LoadedAt()) > clusterTimeout {
		return errors.New("no member of the cluster answers")
	}
	return nil
}

func (s *Server) readyz(r *request) error {
	if err := s.Ready(); err != nil {
		return r.bytes(http.StatusServiceUnavailable, "text/plain; charset=utf-8", []byte(err.Error()+"\n"))
	}
	return r.bytes(http.StatusOK, "text/plain; charset=utf-8", []byte("ready\n"))
}

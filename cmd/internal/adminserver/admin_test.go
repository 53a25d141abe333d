package adminserver_test

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/cmd/internal/adminserver"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func TestMetricsNeedAnOperator(t *testing.T) {
	a, err := ca.Create(t.TempDir(), "tickets.example.org")
	if err != nil {
		t.Fatal(err)
	}
	issue := func(role identity.Role) (string, *identity.Identity) {
		dir := t.TempDir()
		if _, err := a.Issue(role, "n1", dir, time.Hour); err != nil {
			t.Fatal(err)
		}
		i, err := identity.Load(dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { i.Close() })
		return dir, i
	}
	_, own := issue(identity.Member)
	free, err := loopback.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	address := free[0]
	s, err := adminserver.Serve(adminserver.Config{
		Address:  address,
		Identity: own,
		Metrics:  prometheus.NewRegistry(),
		Log:      slog.New(slog.DiscardHandler),
		Ready:    func() error { return errors.New("no leader") },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	get := func(role identity.Role, path string) int {
		cfg := &tls.Config{InsecureSkipVerify: true}
		if role != "" {
			dir, _ := issue(role)
			pair, err := tls.LoadX509KeyPair(dir+"/"+identity.CertFile, dir+"/"+identity.KeyFile)
			if err != nil {
				t.Fatal(err)
			}
			cfg.Certificates = []tls.Certificate{pair}
		}
		c := http.Client{Transport: &http.Transport{TLSClientConfig: cfg, DisableKeepAlives: true}}
		r, err := c.Get("https://" + address + path)
		if err != nil {
			return 0
		}
		r.Body.Close()
		return r.StatusCode
	}
	for _, c := range []struct {
		role   identity.Role
		path   string
		status int
	}{
		{"", "/livez", 200}, {"", "/readyz", 503}, {"", "/metrics", 403}, {"", "/debug/pprof/", 403},
		{identity.Operator, "/metrics", 200}, {identity.Operator, "/debug/pprof/", 200}, {identity.Edge, "/metrics", 0},
	} {
		if got := get(c.role, c.path); got != c.status {
			t.Errorf("%q gets %s: %d, want %d", c.role, c.path, got, c.status)
		}
	}
}

func TestOtherMachinesNeedTLS(t *testing.T) {
	_, err := adminserver.Serve(adminserver.Config{
		Address: "0.0.0.0:0",
		Metrics: prometheus.NewRegistry(),
		Log:     slog.New(slog.DiscardHandler),
	})
	if !errors.Is(err, holdfast.Invalid) || !strings.Contains(err.Error(), "listen-admin") {
		t.Errorf("got %v; want err = %v, err to contain %q", err, holdfast.Invalid, "listen-admin")
	}
}

package identity

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// Identity holds a program's TLS certificate and the certificate authorities that the program trusts. It is safe for
// concurrent use.
type Identity struct {
	dir     string
	log     *slog.Logger
	current atomic.Pointer[files]
	// verified is replaced after each change of current or removals, so it has only tokens that these accept.
	verified atomic.Pointer[verifiedTokens]

	mu       sync.Mutex
	conns    map[*conn]struct{} // open connections whose peer has been verified
	removals []holdfast.Removal // replaced on every change

	stop    chan struct{}
	once    sync.Once
	running sync.WaitGroup
}

// reloadInterval is how often the certificate files are reread. It is also the longest delay before a new revocation
// list closes open connections.
const reloadInterval = 2 * time.Second

// Load reads the certificate files in dir, and reloads them whenever they change until Close is called. If the changed
// files are invalid, it logs why and keeps using the previous ones.
func Load(dir string, log *slog.Logger) (*Identity, error) {
	first, err := readFiles(dir, nil)
	if err != nil {
		return nil, fmt.Errorf("the TLS certificate in %s cannot be used: %w", dir, err)
	}
	log = cmp.Or(log, slog.New(slog.DiscardHandler))
	i := &Identity{dir: dir, log: log, conns: map[*conn]struct{}{}, stop: make(chan struct{})}
	i.current.Store(first)
	i.verified.Store(&verifiedTokens{})
	i.running.Go(i.reloadLoop)
	return i, nil
}

// Close stops reloading the certificate files. It does not close open connections.
func (i *Identity) Close() error {
	i.once.Do(func() { close(i.stop) })
	i.running.Wait()
	return nil
}

// Name returns the program's own name.
func (i *Identity) Name() Name { return i.current.Load().name }

// NotAfter returns when the program's certificate expires.
func (i *Identity) NotAfter() time.Time { return i.current.Load().svid.Certificates[0].NotAfter }

// Lifetime returns for how long the program's certificate is valid, from its start to its end.
func (i *Identity) Lifetime() time.Duration {
	cert := i.current.Load().svid.Certificates[0]
	return cert.NotAfter.Sub(cert.NotBefore)
}

// ExpiresSoon reports whether a certificate's renewal is overdue: less than a fifth of its lifetime is left, and less
// than 20 days. Tools usually renew when a third is left. The alert HoldfastCertificateExpires has the same rule.
func ExpiresSoon(cert *x509.Certificate) bool {
	return time.Until(cert.NotAfter) < min(cert.NotAfter.Sub(cert.NotBefore)/5, 20*24*time.Hour)
}

func (i *Identity) reloadLoop() {
	var lastErr string
	var warnedAt time.Time // time of the last warning that the certificate expires soon
	for {
		select {
		case <-i.stop:
			return
		case <-time.After(timing.UntilTick(reloadInterval)):
		}
		next, err := readFiles(i.dir, i.current.Load())
		switch {
		case err != nil && err.Error() != lastErr:
			// Log each error only once. It is often temporary: the key has been replaced, but the certificate not yet.
			lastErr = err.Error()
			i.log.Warn("changed certificate files are not valid; the previous ones stay in use", "dir", i.dir,
				"error", err)
		case err == nil && !next.equal(i.current.Load()):
			lastErr = ""
			i.current.Store(next)
			i.log.Info("loaded new certificate files", "dir", i.dir, "name", next.name, "expires",
				next.svid.Certificates[0].NotAfter)
			i.applyNewTrust()
		}
		cert := i.current.Load().svid.Certificates[0]
		if ExpiresSoon(cert) && time.Since(warnedAt) > time.Hour {
			warnedAt = time.Now()
			i.log.Warn("this program's certificate expires soon: renew it", "dir", i.dir, "expires", cert.NotAfter)
		}
	}
}

// applyNewTrust forgets the verified tokens, and closes each connection whose peer is no longer trusted. An expired
// certificate alone does not close a connection, because peers renew their certificates without reconnecting.
func (i *Identity) applyNewTrust() {
	i.verified.Store(&verifiedTokens{})
	i.mu.Lock()
	open := slices.Collect(maps.Keys(i.conns))
	i.mu.Unlock()
	for _, c := range open {
		if _, err := i.Verify(c.peer, c.verifiedAt); err != nil {
			i.log.Warn("closed a connection whose peer is no longer trusted", "remote", c.RemoteAddr(), "error", err)
			c.Close()
		}
	}
}

// conn is the raw connection underneath TLS. It is tracked so that it can be closed if its peer is no longer trusted.
type conn struct {
	net.Conn
	identity   *Identity
	peer       []*x509.Certificate // the peer's certificate chain, set during the TLS handshake
	verifiedAt time.Time
}

func (c *conn) Close() error {
	c.identity.mu.Lock()
	delete(c.identity.conns, c)
	c.identity.mu.Unlock()
	return c.Conn.Close()
}

// config returns the TLS configuration for one connection. The peer's certificate must have one of the given roles.
func (i *Identity) config(c *conn, roles []Role) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"h2"}, // required by gRPC; the connections between members ignore it
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return i.certificate(), nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return i.certificate(), nil
		},
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // VerifyConnection checks the SPIFFE name instead of a host name
		SessionTicketsDisabled: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			// Track the connection first, so that a removal during the check cannot miss it.
			i.mu.Lock()
			c.peer = state.PeerCertificates
			c.verifiedAt = time.Now()
			i.conns[c] = struct{}{}
			i.mu.Unlock()
			err := i.verifyRole(c.peer, roles)
			if err != nil {
				i.mu.Lock()
				delete(i.conns, c)
				i.mu.Unlock()
			}
			return err
		},
	}
}

func (i *Identity) verifyRole(certs []*x509.Certificate, roles []Role) error {
	name, err := i.Verify(certs, time.Now())
	if err == nil && !slices.Contains(roles, name.Role) {
		return fmt.Errorf("%s may not use this connection", name)
	}
	return err
}

// HTTPConfig returns the TLS configuration of an HTTP server. Clients need no certificate, but if they have one it must
// have one of the roles. A connection can outlive the trust in its certificate, so handlers must call HasRole.
func (i *Identity) HTTPConfig(roles ...Role) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return i.certificate(), nil },
		ClientAuth:             tls.RequestClientCert,
		SessionTicketsDisabled: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) == 0 {
				return nil
			}
			return i.verifyRole(state.PeerCertificates, roles)
		},
	}
}

// HasRole reports whether the peer of a connection has a certificate that is trusted now, with one of the roles.
func (i *Identity) HasRole(state *tls.ConnectionState, roles ...Role) bool {
	return len(state.PeerCertificates) > 0 && i.verifyRole(state.PeerCertificates, roles) == nil
}

func (i *Identity) certificate() *tls.Certificate {
	own := i.current.Load().svid
	cert := &tls.Certificate{PrivateKey: own.PrivateKey, Leaf: own.Certificates[0]}
	for _, c := range own.Certificates {
		cert.Certificate = append(cert.Certificate, c.Raw)
	}
	return cert
}

func (i *Identity) server(raw net.Conn, roles []Role) *tls.Conn {
	c := &conn{Conn: raw, identity: i}
	return tls.Server(c, i.config(c, roles))
}

func (i *Identity) client(raw net.Conn, roles []Role) *tls.Conn {
	c := &conn{Conn: raw, identity: i}
	return tls.Client(c, i.config(c, roles))
}

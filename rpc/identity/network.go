package identity

import (
	"context"
	"net"
	"time"
)

// Network implements transport.Network with mutual TLS over TCP. Both ends of a connection must have a certificate with
// the Member role.
type Network struct {
	Identity *Identity
	Bind     string // IP address to listen on; empty means the host of the member's address
}

func (n Network) Listen(address string) (net.Listener, error) {
	if _, port, err := net.SplitHostPort(address); err == nil && n.Bind != "" {
		address = net.JoinHostPort(n.Bind, port)
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return listener{l, n.Identity}, nil
}

// Dial connects and verifies the peer within timeout.
func (n Network) Dial(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return n.Identity.DialMember(ctx, address)
}

// DialMember connects to a member and verifies its certificate.
func (i *Identity) DialMember(ctx context.Context, address string) (net.Conn, error) {
	return i.dial(ctx, address, Member)
}

// DialAdmin connects to the admin port of a node or a frontend, and verifies its certificate. The connection uses
// HTTP/2.
func (i *Identity) DialAdmin(ctx context.Context, address string) (net.Conn, error) {
	return i.dial(ctx, address, Member, Edge, Payment)
}

func (i *Identity) dial(ctx context.Context, address string, roles ...Role) (net.Conn, error) {
	var d net.Dialer
	raw, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	conn := i.client(raw, roles)
	if err := conn.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, &net.OpError{Op: "tls", Net: "tcp", Addr: raw.RemoteAddr(), Err: err}
	}
	return conn, nil
}

// A listener accepts TLS connections. Each handshake runs at the first read, so that a slow peer does not block Accept.
type listener struct {
	net.Listener
	identity *Identity
}

func (l listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.identity.server(raw, []Role{Member}), nil
}

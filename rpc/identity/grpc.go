package identity

import (
	"context"
	"crypto/tls"
	"net"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
)

// AuthInfo holds the verified name of the peer of a gRPC connection.
type AuthInfo struct {
	credentials.CommonAuthInfo
	Peer Name
}

// AuthType implements credentials.AuthInfo.
func (AuthInfo) AuthType() string { return "tls" }

// PeerOf returns the verified name of a call's sender. It returns false on a connection without TLS.
func PeerOf(ctx context.Context) (Name, bool) {
	p, _ := peer.FromContext(ctx)
	if p == nil {
		return Name{}, false
	}
	info, ok := p.AuthInfo.(AuthInfo)
	return info.Peer, ok
}

// ServerCredentials returns gRPC credentials that accept clients with any of the roles in Roles. Handlers can get the
// client's name from PeerOf.
func (i *Identity) ServerCredentials() credentials.TransportCredentials { return creds{i, Roles()} }

// ClientCredentials returns gRPC credentials that accept only cluster members as servers.
func (i *Identity) ClientCredentials() credentials.TransportCredentials {
	return creds{i, []Role{Member}}
}

type creds struct {
	identity *Identity
	roles    []Role // roles that the peer may have
}

func (c creds) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	// The context needs no timeout, because gRPC has already set a deadline on the connection.
	return handshake(context.Background(), c.identity.server(raw, c.roles))
}

func (c creds) ClientHandshake(ctx context.Context, _ string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return handshake(ctx, c.identity.client(raw, c.roles))
}

func handshake(ctx context.Context, conn *tls.Conn) (net.Conn, credentials.AuthInfo, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, nil, err
	}
	name, err := nameOf(conn.ConnectionState().PeerCertificates[0])
	if err != nil {
		conn.Close()
		return nil, nil, err
	}
	return conn, AuthInfo{credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity}, name}, nil
}

func (c creds) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "tls"}
}

func (c creds) Clone() credentials.TransportCredentials { return c }

// OverrideServerName implements credentials.TransportCredentials. Host names are not checked.
func (creds) OverrideServerName(string) error { return nil }

package conn

import "strings"

// tlsAdvice says what to do about a connection that failed because of a certificate, or returns "". gRPC reports the
// cause only as text, with the same status code as for a dead node.
func tlsAdvice(message string) string {
	has := func(part string) bool { return strings.Contains(message, part) }
	switch {
	case has("does not look like a TLS handshake"):
		return "the node runs without TLS: leave out --identity, or check the port"
	case has("remote error: tls:"):
		return "the node refuses this program's TLS certificate: it is revoked, expired or of another CA; " +
			"issue a new one for --identity"
	case has("authentication handshake failed") && (has("x509") || has("certificate") || has("spiffe://")):
		return "the node's TLS certificate is not trusted here: check that --identity is of this cluster, " +
			"and that the node's certificate is still valid"
	case (has("server preface") || has("client preface") || strings.HasPrefix(message, "write tcp")) &&
		(has("EOF") || has("reset by peer") || has("broken pipe") || has("forcibly closed")):
		// A TLS server says nothing to a client without TLS, and its refusal of a certificate can get lost in a reset.
		return "the node closed the connection at once, as it does if a TLS certificate is missing or refused: " +
			"give a valid one with --identity"
	}
	return ""
}

package server

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// address returns the visitor's IP address. Normally this is the connection's remote address. If that is a trusted
// proxy, it is the right-most X-Forwarded-For entry that is not a trusted proxy. The header is ignored on all other
// connections, because visitors could forge it to evade rate limits.
func (s *Server) address(r *http.Request) netip.Addr {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	addr := peer.Addr().Unmap()
	if err != nil || !s.IsTrustedProxy(addr) {
		if (addr.IsPrivate() || addr.IsLoopback()) && r.Header.Get("X-Forwarded-For") != "" {
			s.proxyWarning.Do(func() {
				s.cfg.Log.Warn(
					"a proxy that is not in --trusted-proxies forwards visitors: all of them count as one address",
					"proxy",
					addr,
				)
			})
		}
		return addr
	}
	hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for i := len(hops) - 1; i >= 0; i-- {
		hop, err := parseHop(strings.TrimSpace(hops[i]))
		if err != nil {
			return addr // stop at a malformed entry, since those to its left cannot be trusted
		}
		if addr = hop; !s.IsTrustedProxy(addr) {
			return addr
		}
	}
	return addr
}

// parseHop reads one entry of X-Forwarded-For: an address, with or without a port.
func parseHop(hop string) (netip.Addr, error) {
	if host, _, err := net.SplitHostPort(hop); err == nil {
		hop = host
	}
	addr, err := netip.ParseAddr(strings.Trim(hop, "[]"))
	return addr.Unmap().WithZone(""), err
}

// IsTrustedProxy reports whether addr is in Config.TrustedProxies.
func (s *Server) IsTrustedProxy(addr netip.Addr) bool {
	return slices.ContainsFunc(s.cfg.TrustedProxies, func(p netip.Prefix) bool { return p.Contains(addr) })
}

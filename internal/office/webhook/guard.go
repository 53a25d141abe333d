package webhook

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"syscall"
)

// dialGuard checks an address before a connection to it is opened.
type dialGuard = func(ctx context.Context, network, address string, c syscall.RawConn) error

// errPrivate is the error for a non-public address. Such addresses are refused so that a webhook URL cannot reach the
// frontend's internal network (SSRF).
var errPrivate = errors.New("not a public address")

// publicOnly refuses addresses that are not on the public internet.
func publicOnly(_ context.Context, _, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err != nil || !isPublic(at.Addr()) {
		return errPrivate
	}
	return nil
}

// nonPublicNetworks lists the special-purpose ranges that must be blocked although netip does not treat them as
// private.
var nonPublicNetworks = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),       // "this network", RFC 1122
	netip.MustParsePrefix("100.64.0.0/10"),   // carrier-grade NAT, RFC 6598
	netip.MustParsePrefix("192.0.0.0/24"),    // reserved for IETF protocols
	netip.MustParsePrefix("192.0.2.0/24"),    // reserved for examples in documentation
	netip.MustParsePrefix("192.88.99.0/24"),  // 6to4 relays
	netip.MustParsePrefix("198.18.0.0/15"),   // reserved for network benchmarks
	netip.MustParsePrefix("198.51.100.0/24"), // reserved for examples in documentation
	netip.MustParsePrefix("203.0.113.0/24"),  // reserved for examples in documentation
	netip.MustParsePrefix("240.0.0.0/4"),     // reserved, and broadcast
	netip.MustParsePrefix("64:ff9b::/96"),    // NAT64, which can embed a private IPv4 address
	netip.MustParsePrefix("64:ff9b:1::/48"),  // local NAT64
	netip.MustParsePrefix("100::/64"),        // discard-only range, RFC 6666
	netip.MustParsePrefix("2001::/23"),       // IETF protocols such as Teredo, which embeds an IPv4 address
	netip.MustParsePrefix("2001:db8::/32"),   // reserved for examples in documentation
	netip.MustParsePrefix("2002::/16"),       // 6to4, which can embed a private IPv4 address
	netip.MustParsePrefix("fec0::/10"),       // site-local, deprecated
	netip.MustParsePrefix("::/96"),           // IPv4-compatible, deprecated
}

func isPublic(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	if !a.IsGlobalUnicast() || a.IsPrivate() || a.IsLoopback() || a.IsLinkLocalUnicast() {
		return false
	}
	return !slices.ContainsFunc(nonPublicNetworks, func(network netip.Prefix) bool { return network.Contains(a) })
}

// Package ipnetwork says which networks an IP address counts for in limits. Limiting single IPv6 addresses would be
// useless, because ISPs give each customer a whole prefix. An IPv4 address counts as a network of its own.
package ipnetwork

import "net/netip"

// Levels is the number of networks that an IPv6 address is in: its /48, /56 and /64.
const Levels = 3

var prefixBits = [Levels]int{48, 56, 64}

// Of returns the /48, /56 and /64 prefixes of an IPv6 address, in that order. For IPv4, it returns just the /32.
func Of(addr netip.Addr) (list [Levels]netip.Prefix, count int) {
	if addr.Is6() {
		addr = unwrapIPv4(addr.WithZone(""))
	}
	if addr.Is4() {
		return [Levels]netip.Prefix{netip.PrefixFrom(addr, addr.BitLen())}, 1
	}
	if !addr.IsValid() {
		return list, 0 // no valid address: there is nothing to limit
	}
	for i, bits := range prefixBits {
		list[i], _ = addr.Prefix(bits)
	}
	return list, Levels
}

// The IPv6 addresses that stand for an IPv4 address.
var (
	sixToFour = netip.MustParsePrefix("2002::/16")    // RFC 3056
	nat64     = netip.MustParsePrefix("64:ff9b::/96") // RFC 6052
)

// unwrapIPv4 returns the IPv4 address in an IPv4-mapped, 6to4 or NAT64 address, and any other address as it is.
func unwrapIPv4(addr netip.Addr) netip.Addr {
	b := addr.As16()
	switch {
	case sixToFour.Contains(addr):
		return netip.AddrFrom4([4]byte(b[2:6]))
	case nat64.Contains(addr):
		return netip.AddrFrom4([4]byte(b[12:]))
	}
	return addr.Unmap()
}

// Widest returns the largest network that one customer of an ISP may have: an IPv4 address, or an IPv6 /48.
func Widest(addr netip.Addr) netip.Prefix {
	list, _ := Of(addr)
	return list[0]
}

//go:build linux

package cluster

import (
	"net/netip"
	"testing"
)

// The proxies listen on ephemeral ports, before the members start. When the members' ports were ephemeral too, a proxy
// took one in 2 % of all starts.
func TestMembersAvoidEphemeralPorts(t *testing.T) {
	const firstEphemeral = 32768
	members := []*member{{}, {}}
	n, err := newNetwork(false, members)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	for _, m := range members {
		for _, address := range []string{m.raftAddress, m.clientAddress} {
			if netip.MustParseAddrPort(address).Port() >= firstEphemeral {
				t.Errorf("a member has the address %s", address)
			}
		}
	}
}

//go:build linux

package cluster

import (
	"net"
	"testing"
)

// The proxies listen on ports that the kernel chooses, before the members start. When the members' ports came from the
// kernel too, a proxy took one in 2 % of all starts.
func TestProxiesLeaveTheMembersPortsFree(t *testing.T) {
	for range 200 {
		members := []*member{{}, {}, {}, {}}
		n, err := newNetwork(false, members)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range members {
			for _, address := range []string{m.raftAddress, m.clientAddress} {
				l, err := net.Listen("tcp", address)
				if err != nil {
					t.Error(err)
					continue
				}
				l.Close()
			}
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

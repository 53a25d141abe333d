package loopback

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// Reserved ports lie below 32768. By default, Linux, macOS and Windows use only higher ones for outgoing connections and
// for listeners on port 0.
const (
	firstPort = 20000
	lastPort  = 31999
)

// locks holds one UDP socket for each reserved port. The socket keeps other callers of Reserve away from that port
// number, also in other processes, and leaves the TCP port free.
var locks struct {
	sync.Mutex
	sockets []net.PacketConn
}

// Reserve returns n free TCP addresses, such as "127.0.0.1:20431", for servers that start later or restart. It is for
// demos, benchmarks and tests. A server that listens at once and only once should use port 0 instead.
//
// Each port stays reserved, and uses one file descriptor, until this process exits. Programs that do not call Reserve
// can still listen on it. Reserve is safe for concurrent use, and fails if it finds too few free ports.
func Reserve(n int) (addresses []string, err error) {
	locks.Lock()
	defer locks.Unlock()
	for range n {
		address, err := reserveOne()
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

func reserveOne() (address string, err error) {
	const tries = 1000
	for range tries {
		address = net.JoinHostPort("127.0.0.1", strconv.Itoa(firstPort+rand.IntN(lastPort-firstPort+1)))
		if err = lockIfFree(address); err == nil {
			return address, nil
		}
	}
	return "", fmt.Errorf("found no free port from %d to %d: %w", firstPort, lastPort, err)
}

func lockIfFree(address string) error {
	lock, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	probe, err := net.Listen("tcp", address)
	if err != nil {
		lock.Close()
		return err
	}
	locks.sockets = append(locks.sockets, lock)
	return probe.Close()
}

package cli

import (
	"net"
	"strings"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

// IsLocal reports whether only this machine can reach an address, with or without a port.
func IsLocal(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	return loopback.Is(host)
}

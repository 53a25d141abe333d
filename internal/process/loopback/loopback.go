// Package loopback decides which hosts may be reached without encryption, and reserves ports for local clusters.
package loopback

import "net"

// Is reports whether a host name or IP address, without a port, is this machine's loopback interface.
func Is(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

package sim

import (
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// Nodes, frontends and clients share one simulated network, so that all of them are subject to the same crashes, pauses
// and bad links.

// frontendCount is the number of frontends. On the simulated network, hosts are numbered with the cluster members first
// and the frontends next.
const frontendCount = 2

const clientsHost = Members + frontendCount

const hostCount = clientsHost + 1

const providerHost = "bank"

func hostName(i int) string {
	switch {
	case i < Members:
		return testcluster.Name(i)
	case i == clientsHost:
		return "clients"
	case i < hostCount:
		return "f" + string(rune('1'+i-Members))
	}
	return providerHost
}

// dialOption makes gRPC connect from the given host, until that host crashes.
func (c *Cluster) dialOption(host string) grpc.DialOption {
	return c.launcher.DialOption(host, dialTimeout)
}

func (c *Cluster) dial(host string) (*client.Client, error) {
	var endpoints []string
	for i := range Members {
		endpoints = append(endpoints, testcluster.ClientAddress(testcluster.Name(i)))
	}
	opts := []client.Option{client.WithDialOptions(c.dialOption(host)), client.WithTimeout(callTimeout)}
	if c.logger != nil {
		opts = append(opts, client.WithLogger(c.logger.With("host", host)))
	}
	return client.New(endpoints, opts...)
}

const (
	dialTimeout = time.Second
	callTimeout = 5 * time.Second // timeout for calls without a deadline
)

// impairHosts applies a fault to the network links for which affects returns true, including links of frontends and
// clients. The returned function removes the fault.
func (c *Cluster) impairHosts(link memcluster.Link, affects func(from, to int) bool) (undo func()) {
	fault := &linkFault{affects, link}
	c.updateLinks(func() { c.linkFaults = append(c.linkFaults, fault) })
	return func() {
		c.updateLinks(func() {
			c.linkFaults = slices.DeleteFunc(c.linkFaults, func(f *linkFault) bool { return f == fault })
		})
	}
}

var cutLink = memcluster.Link{Cut: true}

func slowLink(by time.Duration) memcluster.Link {
	return memcluster.Link{Delay: by / 2, Jitter: by / 2}
}

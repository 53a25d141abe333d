package sim

import (
	"context"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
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
		return nodeName(i)
	case i == clientsHost:
		return "clients"
	case i < hostCount:
		return "f" + string(rune('1'+i-Members))
	}
	return providerHost
}

// server is the RPC server of a node.
type server struct {
	rpc    *rpc.Server
	served chan error // receives one value when the server has stopped
}

// serve starts a node's RPC server. It fails if the machine has crashed meanwhile.
func serve(cfg node.Config, n *node.Node) (*server, error) {
	listener, err := cfg.Network.Listen(cfg.ClientAddress)
	if err != nil {
		return nil, err
	}
	r, err := rpc.New(rpc.Config{Node: n, Listener: listener, Logger: cfg.Logger})
	if err != nil {
		return nil, err
	}
	s := &server{rpc: r, served: make(chan error, 1)}
	go func() { s.served <- r.Serve() }()
	return s, nil
}

// close stops the server and waits for it. It ignores errors, because a simulated crash may have closed the listener
// already.
func (s *server) close() {
	if s != nil {
		_ = s.rpc.Close()
		<-s.served
	}
}

// dialOption makes gRPC connect from the given host over the simulated network. The option stops working once that host
// crashes.
func (c *Cluster) dialOption(host string) grpc.DialOption {
	network := c.network.Host(host)
	return grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		timeout := dialTimeout
		if deadline, ok := ctx.Deadline(); ok {
			timeout = min(timeout, time.Until(deadline))
		}
		return network.Dial(address, timeout)
	})
}

func (c *Cluster) dial(host string) (*client.Client, error) {
	var endpoints []string
	for i := range Members {
		endpoints = append(endpoints, clientAddress(i))
	}
	opts := []client.Option{client.WithDialOptions(c.dialOption(host)), client.WithTimeout(callTimeout)}
	if c.logger != nil {
		opts = append(opts, client.WithLogger(c.logger.With("host", host)))
	}
	return client.New(endpoints, opts...)
}

func clientAddress(i int) string { return nodeName(i) + ":8000" }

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
		c.updateLinks(
			func() { c.linkFaults = slices.DeleteFunc(c.linkFaults, func(f *linkFault) bool { return f == fault }) },
		)
	}
}

var cutLink = memcluster.Link{Cut: true}

func slowLink(by time.Duration) memcluster.Link {
	return memcluster.Link{Delay: by / 2, Jitter: by / 2}
}

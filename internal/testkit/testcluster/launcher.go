package testcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
)

// DiskBytes is the default size of a simulated disk. It is only a limit: a disk uses as much memory as its files have.
const DiskBytes = 4 << 30

// LauncherConfig describes the nodes of a Launcher. Members is required.
type LauncherConfig struct {
	Members   int
	Seed      uint64 // of the network's and the disks' faults
	DiskBytes uint64 // default: DiskBytes
	// Node is the configuration that the nodes share. NodeConfig adds names, addresses, disks and the network.
	Node node.Config
	// Configure changes the configuration of node i each time it starts. It may be nil.
	Configure func(i int, cfg *node.Config)
	// BeforeOpen is called on each node before it is opened. It may be nil.
	BeforeOpen func(*node.Node)
	// ConfigureServer changes the configuration of the gRPC server of node i. It may be nil.
	ConfigureServer func(i int, cfg *rpc.Config)
	// NoServers starts nodes without gRPC servers.
	NoServers bool
	// Loopback makes the gRPC servers listen on TCP ports of 127.0.0.1, instead of the simulated network.
	Loopback bool
}

// Launcher starts, stops and crashes nodes and their gRPC servers, each on a simulated machine. Its slices have one
// element for each node. It is not safe for concurrent use, except for Launch and DialOption.
type Launcher struct {
	LauncherConfig
	Network   *memcluster.Network
	Hosts     []string // on the network; a node's host has its name, unless the test changes it
	Disks     []*memcluster.Disk
	Nodes     []*node.Node // nil while a node is stopped
	Processes []*Process   // likewise
}

// NewLauncher returns a launcher whose nodes are stopped. They create a cluster when they have all been started.
func NewLauncher(cfg LauncherConfig) *Launcher {
	l := &Launcher{LauncherConfig: cfg, Network: memcluster.NewNetwork(cmp.Or(cfg.Seed, 1))}
	var peers []string
	for range cfg.Members {
		peers = append(peers, raftAddress(Name(l.AddMachine())))
	}
	l.Node.Peers = peers
	l.Node.BootstrapExpect = cmp.Or(cfg.Node.BootstrapExpect, cfg.Members)
	return l
}

// Name returns the name of node i: "n1" for node 0, and so on.
func Name(i int) string { return fmt.Sprintf("n%d", i+1) }

func raftAddress(host string) string { return host + ":7000" }

// ClientAddress returns the address of the gRPC server on a host of the simulated network.
func ClientAddress(host string) string { return host + ":8000" }

// AddMachine adds a stopped node with an empty disk, and returns its index. Members beyond LauncherConfig.Members
// join the cluster instead of creating it.
func (l *Launcher) AddMachine() int {
	i := len(l.Hosts)
	l.Hosts = append(l.Hosts, Name(i))
	l.Disks = append(l.Disks, memcluster.NewDisk(l.Seed+uint64(i), cmp.Or(l.DiskBytes, DiskBytes)))
	l.Nodes = append(l.Nodes, nil)
	l.Processes = append(l.Processes, nil)
	return i
}

// NodeConfig returns the configuration for one run of node i. It mounts the node's disk. After a crash of the node,
// its disk and its network no longer work.
func (l *Launcher) NodeConfig(i int) node.Config {
	cfg := l.Node
	cfg.Name = Name(i)
	cfg.RaftAddress = raftAddress(l.Hosts[i])
	cfg.ClientAddress = ClientAddress(l.Hosts[i])
	cfg.Network = l.Network.Host(l.Hosts[i])
	cfg.Disk = l.Disks[i].Mount()
	if !slices.Contains(cfg.Peers, cfg.RaftAddress) {
		cfg.BootstrapExpect = 0
	}
	if l.Configure != nil {
		l.Configure(i, &cfg)
	}
	return cfg
}

// Process is one run of a node and its gRPC server.
type Process struct {
	Node    *node.Node
	Server  *rpc.Server // nil if it has none
	Address string      // at which clients reach the server

	listen func() (net.Listener, error)
	config func(*rpc.Config)
	served chan struct{} // closed when the server has stopped
}

// Launch opens node i and starts its server, but leaves the launcher's slices alone. It is for callers that start and
// crash nodes concurrently; others use Start. If the node opens and its server does not, because the machine has
// crashed meanwhile, Launch returns both the process and an error. The caller must close the process.
func (l *Launcher) Launch(i int, cfg node.Config) (*Process, error) {
	p := &Process{
		listen: func() (net.Listener, error) { return cfg.Network.Listen(cfg.ClientAddress) },
		config: func(server *rpc.Config) {
			server.Logger = cfg.Logger
			if l.ConfigureServer != nil {
				l.ConfigureServer(i, server)
			}
		},
	}
	if l.Loopback {
		free, err := loopback.Reserve(1)
		if err != nil {
			return nil, err
		}
		cfg.ClientAddress = free[0]
		p.listen = func() (net.Listener, error) { return net.Listen("tcp", cfg.ClientAddress) }
	}
	p.Address = cfg.ClientAddress
	var err error
	if p.Node, err = node.New(cfg); err != nil {
		return nil, err
	}
	if l.BeforeOpen != nil {
		l.BeforeOpen(p.Node)
	}
	if err := p.Node.Open(context.Background()); err != nil {
		return nil, err
	}
	if l.NoServers {
		return p, nil
	}
	return p, p.Serve()
}

// Serve starts a gRPC server for the node. Launch calls it; call it again after closing the server.
func (p *Process) Serve() error {
	listener, err := p.listen()
	if err != nil {
		return err
	}
	cfg := rpc.Config{Node: p.Node, Listener: listener}
	p.config(&cfg)
	server, err := rpc.New(cfg)
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	served := make(chan struct{})
	p.Server = server
	p.served = served
	go func() {
		defer close(served)
		_ = server.Serve() // it fails only if the listener does, as in a crash, and then every call fails
	}()
	return nil
}

// CloseServer stops the gRPC server and waits for it. The node goes on.
func (p *Process) CloseServer() {
	if p.Server != nil {
		_ = p.Server.Close() // it never fails
		<-p.served
	}
}

// Close stops the server and the node. It may be called more than once.
func (p *Process) Close() error {
	p.CloseServer()
	return p.Node.Close()
}

// Start starts node i with what its disk has.
func (l *Launcher) Start(i int) error { return l.StartWith(i, l.NodeConfig(i)) }

// StartWith starts node i with the given configuration.
func (l *Launcher) StartWith(i int, cfg node.Config) error {
	p, err := l.Launch(i, cfg)
	if err != nil && p != nil {
		return errors.Join(err, p.Close())
	}
	if err != nil {
		return err
	}
	l.Processes[i] = p
	l.Nodes[i] = p.Node
	return nil
}

// StartAll starts every node, and does not wait for an election.
func (l *Launcher) StartAll() error {
	for i := range l.Hosts {
		if err := l.Start(i); err != nil {
			return err
		}
	}
	return nil
}

// Stop shuts node i down, unless it is stopped.
func (l *Launcher) Stop(i int) error {
	p := l.Processes[i]
	if p == nil {
		return nil
	}
	err := p.Close()
	l.Processes[i] = nil
	l.Nodes[i] = nil
	if err != nil {
		return fmt.Errorf("close %s: %w", Name(i), err)
	}
	return nil
}

// StopAll shuts every node down.
func (l *Launcher) StopAll() (err error) {
	for i := range l.Hosts {
		err = errors.Join(err, l.Stop(i))
	}
	return err
}

// CutPower takes the network and the disk from node i at the same instant. The node gets a disk with the data that
// survives. The goroutines of its process go on until it is closed, and can still write to the old disk, because Raft
// would panic at a disk error.
func (l *Launcher) CutPower(i int) {
	l.Network.Crash(l.Hosts[i])
	l.Disks[i] = l.Disks[i].PowerOff()
}

// Kill cuts the power of the given nodes at the same instant, and ends their processes.
func (l *Launcher) Kill(members ...int) {
	for _, i := range members {
		l.CutPower(i)
	}
	for _, i := range members {
		_ = l.Stop(i) // only ends the goroutines; errors are expected after a crash
	}
}

// Ready reports whether every running node is ready.
func (l *Launcher) Ready() bool {
	return !slices.ContainsFunc(l.Nodes, func(n *node.Node) bool { return n != nil && !n.Ready() })
}

// Leader returns the index of the node that leads and serves a shard, or -1.
func (l *Launcher) Leader(shard holdfast.ShardID) int {
	return slices.IndexFunc(l.Nodes, func(n *node.Node) bool { return n != nil && n.IsLeader(shard) })
}

// Endpoints returns the client addresses of the running nodes.
func (l *Launcher) Endpoints() (all []string) {
	for _, p := range l.Processes {
		if p != nil {
			all = append(all, p.Address)
		}
	}
	return all
}

// DialOption makes gRPC connect from a host of the simulated network, until that host crashes. Over a cut link, an
// attempt lasts for the timeout, even if its client is closed. With Loopback the option does nothing.
func (l *Launcher) DialOption(host string, timeout time.Duration) grpc.DialOption {
	if l.Loopback {
		return grpc.EmptyDialOption{}
	}
	network := l.Network.Host(host)
	return grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if deadline, ok := ctx.Deadline(); ok {
			return network.Dial(address, min(timeout, time.Until(deadline)))
		}
		return network.Dial(address, timeout)
	})
}

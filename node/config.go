package node

import (
	"fmt"
	"log/slog"
	"net"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/disk"
	"github.com/holdfast-db/holdfast/node/transport"
)

const (
	// ordersPerSecondMax keeps AdvanceQueue.ProviderPerMinute within its 32 bits.
	ordersPerSecondMax = 1_000_000
)

// Config configures a node. Name, RaftAddress, and either Dir or Disk are required.
type Config struct {
	Name          string   // chosen by the operator; the node's id is this name with a random suffix
	Dir           string   // folder for all data; ignored if Disk is set
	RaftAddress   string   // where the node listens for other members, and the address that they use
	ClientAddress string   // where clients reach the node; members pass it on to clients
	AdminAddress  string   // monitoring address; only shown to operators
	Peers         []string // Raft addresses of all members; may contain RaftAddress

	// BootstrapExpect is the number of members that create a new cluster. They create it when all of them have answered
	// and none belongs to a cluster. 0: the node only joins an existing cluster.
	BootstrapExpect int
	// Shards is the number of shards with which the cluster is created, not counting the directory. It must be the same
	// on all members and does not change when shards are added. 0 means 1.
	Shards int

	// Zone is the node's failure domain, such as a data centre. Leaders are spread over zones. Empty: none.
	Zone string

	// AutoReplace makes a member that returns with an empty disk a voter again as soon as it has caught up. If it is
	// false, an operator must do that. Only the value on the shard's leader matters.
	AutoReplace bool

	// OrdersPerSecond is the number of orders that the payment provider accepts; the queue of each event is slowed down
	// accordingly. 0: no limit. Only the leader's value counts, so all members should have the same.
	OrdersPerSecond float64

	Headroom     uint64 // free bytes of disk below which new holds are refused; 0: disk.HeadroomDefault
	ArchiveBytes int64  // approximate size of each shard's archive; 0: 4 GiB
	// SnapshotEntries is the maximum number of entries between two snapshots of a shard. After a snapshot, at most
	// half as many older entries stay in the log. 0 means 200,000.
	SnapshotEntries int
	// LogStore selects the storage engine for the Raft logs in Dir. The default is disk.WAL, except while an upgrade
	// can still be rolled back.
	LogStore disk.LogStore

	Logger  *slog.Logger // nil: no log
	Timing  Timing
	Clock   Clock             // nil: SystemClock
	Network transport.Network // nil: TCP without encryption, for loopback addresses only
	Disk    disk.Disk         // nil: the folder Dir
	Version string            // shown to operators
}

// withDefaults fills in defaults, adds this node to the peers and sorts them.
func (c Config) withDefaults() Config {
	if c.Shards == 0 {
		c.Shards = 1
	}
	if c.SnapshotEntries == 0 {
		c.SnapshotEntries = snapshotEntriesMax
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Clock == nil {
		c.Clock = SystemClock()
	}
	if c.Network == nil {
		c.Network = transport.TCP()
	}
	c.Timing = c.Timing.withDefaults()
	c.Peers = slices.Clone(c.Peers)
	if !slices.Contains(c.Peers, c.RaftAddress) {
		c.Peers = append(c.Peers, c.RaftAddress)
	}
	slices.Sort(c.Peers)
	c.Peers = slices.Compact(c.Peers)
	return c
}

// check validates the configuration after withDefaults. The error names the field.
func (c Config) check() error {
	refuse := func(field, format string, args ...any) error {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "node config", Field: field, Message: fmt.Sprintf(format, args...)}
	}
	if err := checkName(c.Name); err != nil {
		return refuse("name", "%v", err)
	}
	if err := checkName(c.Zone); c.Zone != "" && err != nil {
		return refuse("zone", "%v", err)
	}
	if c.Dir == "" && c.Disk == nil {
		return refuse("dir", "a node needs a folder for its data")
	}
	for _, address := range c.Peers {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return refuse("peers", "%q is not an address like 10.0.0.1:7000: %v", address, err)
		}
		if ip := net.ParseIP(host); host == "" || port == "" || port == "0" || ip != nil && ip.IsUnspecified() {
			return refuse("peers", "%q cannot be dialled by other nodes: give a host and a port", address)
		}
	}
	if host, _, _ := net.SplitHostPort(c.RaftAddress); c.Network == transport.TCP() && !isLoopback(host) {
		return refuse("listen-raft", "%s is reachable from other machines, but nothing protects it: give the node certificates, or use a loopback address", c.RaftAddress)
	}
	switch {
	case len(c.Peers) > holdfast.MembersMax:
		return refuse("peers", "%d members, at most %d", len(c.Peers), holdfast.MembersMax)
	case c.BootstrapExpect < 0 || c.BootstrapExpect != 0 && c.BootstrapExpect != len(c.Peers):
		// Require all peers, so that two disjoint groups of members can never each create a cluster.
		return refuse("bootstrap-expect", "%d, but %d peers are given: a new cluster needs all of its members as peers", c.BootstrapExpect, len(c.Peers))
	case c.LogStore != "" && c.LogStore != disk.WAL && c.LogStore != disk.Bolt:
		return refuse("log-store", "%q is neither wal nor bolt", c.LogStore)
	case c.SnapshotEntries < 2:
		return refuse("snapshot-entries", "%d is less than 2", c.SnapshotEntries)
	case !(c.OrdersPerSecond >= 0 && c.OrdersPerSecond <= ordersPerSecondMax):
		return refuse("orders-per-second", "%v is not between 0 and %d", c.OrdersPerSecond, ordersPerSecondMax)
	case c.Shards < 1 || c.Shards > holdfast.ShardsMax:
		return refuse("shards", "%d is not between 1 and %d", c.Shards, holdfast.ShardsMax)
	}
	return c.Timing.check()
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// checkName allows only characters that are safe in ids, file names and metrics.
func checkName(name string) error {
	if name == "" || len(name) > holdfast.NameBytesMax {
		return fmt.Errorf("%q does not have 1 to %d characters", name, holdfast.NameBytesMax)
	}
	for _, r := range name {
		if (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' && r != '.' {
			return fmt.Errorf("%q may hold a-z, 0-9, - and . only", name)
		}
	}
	return nil
}

func invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "node", Field: field, Message: fmt.Sprintf(format, args...)}
}

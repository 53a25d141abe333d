package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/node"
)

// Members is the number of nodes in every simulated cluster.
const Members = 3

// Plan describes one simulation run: timing, load and faults. It is generated from a seed.
type Plan struct {
	Name   string // the kind of plan
	Seed   uint64
	Length time.Duration // how long the clients send requests
	Load   Load
	Rules  Rules
	Timing node.Timing // shared by all nodes
	// Sluggish marks nodes that have long Raft timeouts. If such a node is the leader and is cut off from the
	// others, it keeps acting as leader for several seconds.
	Sluggish    [Members]bool
	Drift       [Members]int // rate error of each node's monotonic clock, in parts per million
	Snapshot    int          // log entries between snapshots; 0 uses the production default
	AutoReplace bool         // nodes that have lost their disk become voters again automatically
	Faults      []Fault      // ordered by At
	Workloads   []WorkloadPlan
	FrontFaults []Fault // faults of frontends and the payment provider; ordered by At
	Provider    ProviderPlan
	// ExtraShards are added to Shard. Only a workload whose check needs no log positions may run then.
	ExtraShards int
	// RestoreTo has a moment for each shard, from Shard on. After the checks, a new cluster is restored from their states at those
	// moments, and each workload.Restorable goes on there.
	RestoreTo []time.Duration
}

// ProviderPlan sets how the payment provider behaves throughout a run.
type ProviderPlan struct {
	ImmediateCapture bool          // the shop offers a payment method that takes the money before there is an order
	WebhookSpread    time.Duration // webhooks are up to this late; 0 means 2 s
	LosesAllWebhooks bool          // otherwise one in ten is lost
}

// Rules are the sales rules of the event that is used by the simulated clients that bypass the frontends.
type Rules struct {
	HoldTTL   time.Duration
	PayWindow time.Duration
	CoolDown  time.Duration // how long a buyer must wait for a new hold after one has expired
}

// Load configures the simulated clients that bypass the frontends and send commands directly to the nodes.
type Load struct {
	Clients    int
	BatchMax   int // maximum number of buyers per batch
	Seats      int
	Think      time.Duration // mean pause between two steps of a client
	Loss       float64       // fraction of answers that are lost
	Duplicates float64       // fraction of batches that are delivered twice
	// Pulse is the interval at which an extra client sends commands to measure outages. Zero disables that client.
	Pulse time.Duration
}

// Kind names a type of fault that the simulator can inject.
type Kind string

// The kinds of faults. In the comments below, Size and Nth are the fault's parameters (Fault.Size and Fault.Nth).
const (
	Crash         Kind = "crash"          // the node loses what it did not sync, and restarts
	CrashSync     Kind = "crash-sync"     // the node crashes at its Nth sync
	CrashSnapshot Kind = "crash-snapshot" // the node crashes at the Nth disk operation on a snapshot
	CrashAll      Kind = "crash-all"      // all nodes crash at once
	Restart       Kind = "restart"        // graceful restart
	Pause         Kind = "pause"          // nothing enters or leaves the node
	Wipe          Kind = "wipe"           // the node restarts with an empty disk, as a new member
	Corrupt       Kind = "corrupt"        // the node crashes, and one bit of its log or a snapshot flips

	Isolate             Kind = "isolate"            // no links to other nodes; clients still reach the node
	Deaf                Kind = "deaf"               // the node receives nothing from other nodes
	Mute                Kind = "mute"               // the node sends nothing to other nodes
	Bridge              Kind = "bridge"             // the other nodes can reach this node, but not each other
	SlowLinks           Kind = "slow-links"         // messages are delayed by up to Size
	NarrowLinks         Kind = "narrow-links"       // low bandwidth: Size is the time to send one KiB
	LossyLinks          Kind = "loss-links"         // a tenth of the packets is lost and sent again
	Reset               Kind = "reset"              // all the node's connections break
	SlowDisk            Kind = "slow-disk"          // every sync takes up to Size
	StuckDisk           Kind = "stuck-disk"         // like SlowDisk, but up to several seconds
	FailDisk            Kind = "fail-disk"          // syncs fail and lose data; the node must exit, and is restarted
	FullDisk            Kind = "full-disk"          // the disk is almost full
	WallClockJump       Kind = "wall-clock-jump"    // the node's wall clock jumps by Size
	AllWallClocksJump   Kind = "wall-clocks-jump"   // all wall clocks jump by Size
	LeadershipTransfers Kind = "transfers"          // leadership is transferred at intervals of Size
	LeaderClockJumps    Kind = "leader-clock-jumps" // the leader's wall clock jumps at intervals of Size
)

// Plans pick their faults from these two lists. A kind that is listed twice is picked twice as often.
var processFaults = []Kind{Crash, Crash, CrashSync, CrashSync, CrashSnapshot, CrashAll, Restart, Pause, Pause}

var otherFaults = []Kind{
	Isolate, Isolate, Deaf, Mute, Bridge, SlowLinks, NarrowLinks, LossyLinks, Reset, SlowDisk, StuckDisk, FailDisk,
	FullDisk, WallClockJump, AllWallClocksJump, LeadershipTransfers, LeaderClockJumps,
}

// Leader is a special value for Fault.Node. It selects the node that is the leader when the fault starts.
const Leader = -1

// Fault is one failure that a simulation is scheduled to inject.
type Fault struct {
	At, For time.Duration // when the fault starts, and how long it lasts
	Kind    Kind
	Node    int           // index of the target node, or Leader
	Size    time.Duration // a delay, an interval or a clock offset, depending on Kind
	Nth     int           // which disk operation triggers a crash; for Corrupt, it selects the damaged place
}

// affectsOneMember reports whether the fault affects one node only.
func (f Fault) affectsOneMember() bool {
	return f.Node < Members && f.Kind != CrashAll && f.Kind != AllWallClocksJump && f.Kind != Bridge &&
		f.Kind != LeadershipTransfers &&
		f.Kind != LeaderClockJumps
}

func (f Fault) String() string {
	who := "leader"
	if f.Node != Leader {
		who = hostName(f.Node)
	}
	return fmt.Sprintf("%7.2fs for %5.2fs  %-14s %s %v %d", f.At.Seconds(), f.For.Seconds(), f.Kind, who, f.Size, f.Nth)
}

func (p Plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d: %v of load: %+v\nrules %+v, sluggish %v, drift %v ppm, a snapshot every %d entries\n",
		p.Seed, p.Length, p.Load, p.Rules, p.Sluggish, p.Drift, p.Snapshot)
	for _, f := range p.Faults {
		fmt.Fprintf(&b, "  %v\n", f)
	}
	for _, w := range p.Workloads {
		fmt.Fprintf(&b, "workload %s, intensity %.3f\n", w.Name, w.Intensity)
	}
	if len(p.Workloads) > 0 {
		fmt.Fprintf(&b, "provider %+v\n", p.Provider)
	}
	if len(p.RestoreTo) > 0 {
		fmt.Fprintf(&b, "the shards are restored to %v\n", p.RestoreTo)
	}
	for _, f := range p.FrontFaults {
		fmt.Fprintf(&b, "  %v\n", f)
	}
	return b.String()
}

package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/node"
)

// A planKind is a named recipe for generating simulation plans. The kinds differ mainly in their Raft timeouts. Shorter
// timeouts mean more heartbeats (20 a second with LAN timing), so the plan takes more CPU time to simulate.

type planKind struct {
	name         string
	weight       int // relative chance that a seed picks this kind; if 0, it must be requested by name
	lengthFactor int // factor by which the plan runs longer than the requested duration
	build        func(pb *planBuilder)
}

func planKinds() []planKind {
	return append([]planKind{
		{"lan", 5, 1, lan},
		{"single-fault", 2, 1, singleFault},
		{"wan", 33, 12, wan},
	}, targetedKinds()...)
}

// NewPlan generates a plan of the given kind from a seed. If kind is empty, the seed chooses one.
func NewPlan(kind string, seed uint64, length time.Duration) (Plan, error) {
	kinds := planKinds()
	if kind == "" {
		sum := 0
		for _, k := range kinds {
			sum += k.weight
		}
		n := rand.New(rand.NewPCG(seed, 10)).IntN(sum)
		for _, k := range kinds {
			n -= k.weight
			if n < 0 {
				return k.plan(seed, length), nil
			}
		}
	}
	var names []string
	for _, k := range kinds {
		if k.name == kind {
			return k.plan(seed, length), nil
		}
		names = append(names, k.name)
	}
	return Plan{}, fmt.Errorf("unknown kind of plan %q; there are %s", kind, strings.Join(names, ", "))
}

func newLANPlan(seed uint64, length time.Duration) Plan { return planKinds()[0].plan(seed, length) }

func (k planKind) plan(seed uint64, length time.Duration) Plan {
	pb := &planBuilder{
		Plan:   Plan{Name: k.name, Seed: seed, Length: length * time.Duration(k.lengthFactor)},
		random: rand.New(rand.NewPCG(seed, 11)),
	}
	k.build(pb)
	slices.SortStableFunc(pb.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return pb.Plan
}

type planBuilder struct {
	Plan
	random *rand.Rand
}

func (pb *planBuilder) between(least, most time.Duration) time.Duration {
	return randomDuration(pb.random, least, most)
}

// lan builds a simulation plan with the timeouts of a local network, many clients and two faults at a time.
func lan(pb *planBuilder) {
	r := pb.random
	pb.Load = Load{
		Clients:    4 + r.IntN(12),
		BatchMax:   1 + r.IntN(6),
		Seats:      pb.seatsFor(5 + r.IntN(40)),
		Think:      pb.between(20*time.Millisecond, 150*time.Millisecond),
		Loss:       []float64{0, 0.002, 0.02}[r.IntN(3)],
		Duplicates: []float64{0, 0.01, 0.1}[r.IntN(3)],
	}
	pb.drawRules(1)
	pb.Snapshot = []int{0, 50, 300}[r.IntN(3)]
	if r.IntN(3) == 0 {
		pb.Sluggish[r.IntN(Members)] = true
	}
	pb.drawDrift()
	// In half of the simulations, move leadership back to the shard's preferred leader quickly.
	if r.IntN(2) == 0 {
		pb.Timing.RebalanceInterval = time.Second
	}
	pb.addFaults(1, 1)
	pb.addDataLoss(1)
	pb.drawWorkloads()
}

// singleFault builds a test plan for measuring outages. Each fault affects only one node, and the faults are far
// apart. One client sends commands continuously, so an outage shows up as a gap between its answers.
func singleFault(pb *planBuilder) {
	r := pb.random
	pb.Load = Load{
		Clients:  1 + r.IntN(4),
		BatchMax: 1 + r.IntN(3),
		Seats:    pb.seatsFor(5),
		Think:    pb.between(50*time.Millisecond, 300*time.Millisecond),
		Pulse:    40 * time.Millisecond,
	}
	pb.drawRules(1)
	pb.Snapshot = []int{0, 100}[r.IntN(2)]
	pb.drawDrift()
	kinds := slices.Concat(processFaults, otherFaults)
	for at := pb.between(gapWindow, 2*gapWindow); at < pb.Length; {
		f := pb.drawFault(kinds, at, 1)
		at += f.For + pb.between(2*gapWindow+time.Second, 3*gapWindow)
		// Keep the fault only if it affects one node, and if enough of the run remains to measure the outage.
		if f.affectsOneMember() && f.At+f.For+gapWindow < pb.Length {
			pb.Faults = append(pb.Faults, f)
		}
	}
}

// wanTiming is the Raft timing for nodes in distant data centres. Its five-second timeouts match Consul's defaults.
var wanTiming = node.Timing{
	HeartbeatTimeout:  5 * time.Second,
	ElectionTimeout:   5 * time.Second,
	Lease:             5 * time.Second,
	Commit:            time.Second,
	Tick:              holdfast.ClockDeltaMax,
	PeerPoll:          5 * time.Second,
	RPC:               10 * time.Second,
	RebalanceInterval: time.Minute,
}

// wanFactor is how many times longer holds and faults last in a simulated WAN than in a simulated LAN.
const wanFactor = 8

// wan builds a long test plan for a wide-area network with few clients. Elections take seconds, and faults last up to a
// minute.
func wan(pb *planBuilder) {
	r := pb.random
	pb.Timing = wanTiming
	pb.Load = Load{
		Clients:    2 + r.IntN(3),
		BatchMax:   1 + r.IntN(4),
		Seats:      pb.seatsFor(1 + r.IntN(3)),
		Think:      pb.between(200*time.Millisecond, 1200*time.Millisecond),
		Loss:       []float64{0, 0.002, 0.02}[r.IntN(3)],
		Duplicates: []float64{0, 0.01, 0.1}[r.IntN(3)],
	}
	pb.drawRules(wanFactor)
	pb.Snapshot = []int{0, 20, 100}[r.IntN(3)]
	pb.drawDrift()
	pb.addFaults(wanFactor, 4)
	pb.addDataLoss(wanFactor)
}

// seatsFor returns how many seats the event needs to last the whole run at the given number of sales per second.
func (pb *planBuilder) seatsFor(salesPerSecond int) int {
	return 100 + int(pb.Length.Seconds()*float64(salesPerSecond))
}

// drawRules picks random durations for holds, payments and cool-downs, and multiplies them by the given factor.
func (pb *planBuilder) drawRules(scale time.Duration) {
	pb.Rules = Rules{
		HoldTTL:   scale * pb.between(time.Second, 8*time.Second),
		PayWindow: scale * pb.between(time.Second, 6*time.Second),
		CoolDown:  scale * pb.between(100*time.Millisecond, 3*time.Second),
	}
}

// drawDrift picks a random rate error, of up to 200 parts per million, for each node's monotonic clock.
func (pb *planBuilder) drawDrift() {
	for i := range pb.Drift {
		pb.Drift[i] = pb.random.IntN(401) - 200
	}
}

// addFaults schedules two sequences of faults, one from processFaults and one from otherFaults. The sequences are
// independent, so their faults can overlap. The duration of each fault is multiplied by scale, and each pause between
// faults by pauseScale.
func (pb *planBuilder) addFaults(scale, pauseScale time.Duration) {
	for _, kinds := range [][]Kind{processFaults, otherFaults} {
		for at := pb.between(time.Second, 8*time.Second); at < pb.Length-time.Second; {
			f := pb.drawFault(kinds, at, scale)
			pb.Faults = append(pb.Faults, f)
			at += f.For + pauseScale*pb.between(200*time.Millisecond, 8*time.Second)
		}
	}
}

// addDataLoss gives 40% of the test plans a fault that wipes or corrupts a node's disk. Half of those plans get five
// such faults, and enable AutoReplace so that the node becomes a voter again after each.
func (pb *planBuilder) addDataLoss(scale time.Duration) {
	kind := map[int]Kind{0: Wipe, 1: Corrupt}[pb.random.IntN(5)]
	if kind == "" || pb.Length <= 10*time.Second {
		return
	}
	losses := 1
	pb.AutoReplace = pb.random.IntN(2) == 0
	if pb.AutoReplace {
		losses = 5
	}
	for range losses {
		pb.Faults = append(pb.Faults, Fault{
			At:   pb.between(5*time.Second, pb.Length),
			For:  scale * pb.between(time.Second, 5*time.Second),
			Kind: kind,
			Node: Leader,
			Nth:  pb.random.Int(),
		})
	}
}

// drawFault randomly picks a fault of one of the given kinds.
func (pb *planBuilder) drawFault(kinds []Kind, at, scale time.Duration) Fault {
	r := pb.random
	f := Fault{
		At:   at,
		For:  scale * pb.between(100*time.Millisecond, 6*time.Second),
		Kind: kinds[r.IntN(len(kinds))],
		Node: r.IntN(Members+2) - 2,
	}
	if f.Node < 0 { // two of the five possible values are negative, so 40% of faults target the leader
		f.Node = Leader
	}
	switch f.Kind {
	case CrashSync:
		f.Nth = 1 + r.IntN(40)
	case CrashSnapshot:
		f.Nth = 1 + r.IntN(10)
	case SlowLinks, SlowDisk:
		f.Size = scale * pb.between(time.Millisecond, 150*time.Millisecond)
	case NarrowLinks:
		f.Size = scale * pb.between(time.Millisecond, 100*time.Millisecond)
	case StuckDisk:
		f.Size = scale * pb.between(500*time.Millisecond, 4*time.Second)
	case LeadershipTransfers:
		f.Size = scale * pb.between(50*time.Millisecond, time.Second)
	case LeaderClockJumps:
		f.Size = scale * pb.between(500*time.Millisecond, 2*time.Second)
	case WallClockJump, AllWallClocksJump:
		f.Size = pb.between(-2*time.Hour, 2*time.Hour)
	}
	return f
}

package sim

import "time"

// targetedKinds returns the kinds of plans that test one thing: either the same fault over and over, or a single
// workload. They are never picked at random and must be requested by name.
func targetedKinds() []planKind {
	kinds := []planKind{
		{name: "crashes", lengthFactor: 1, build: repeatFaults(CrashAll, Crash)},
		{name: "partitions", lengthFactor: 1, build: repeatFaults(Isolate)},
		{name: "clock-jumps", lengthFactor: 1, build: repeatFaults(AllWallClocksJump)},
		{name: "refund-retries", lengthFactor: 1, build: func(pb *planBuilder) {
			lan(pb)
			pb.runOnly("box-office")
			pb.Faults = nil
			pb.FrontFaults = cycleFaults(2*time.Second, pb.Length, hostCount, RefundAnswersLost)
		}},
	}
	for _, o := range workloadWeights {
		kinds = append(kinds, planKind{name: o.name, lengthFactor: 1, build: func(pb *planBuilder) {
			lan(pb)
			pb.runOnly(o.name)
		}})
	}
	return kinds
}

// repeatFaults returns a generator of simulation plans that inject only the given faults and run no workloads.
func repeatFaults(kinds ...Kind) func(*planBuilder) {
	return func(pb *planBuilder) {
		lan(pb)
		pb.Workloads = nil
		pb.FrontFaults = nil
		pb.Snapshot = 50
		pb.Faults = cycleFaults(3*time.Second, pb.Length-cycledFaultLength, Leader, kinds...)
	}
}

const cycledFaultLength = 1500 * time.Millisecond

// cycleFaults returns a series of faults on one host, one every three seconds in the period [from, until). It uses the
// given kinds of fault in rotation.
func cycleFaults(from, until time.Duration, host int, kinds ...Kind) (faults []Fault) {
	for at := from; at < until; at += 3 * time.Second {
		f := Fault{At: at, For: cycledFaultLength, Kind: kinds[len(faults)%len(kinds)], Node: host}
		if f.Kind == AllWallClocksJump {
			f.Size = time.Hour
		}
		faults = append(faults, f)
	}
	return faults
}

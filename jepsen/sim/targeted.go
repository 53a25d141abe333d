package sim

import "time"

// targetedKinds returns the kinds of plans that test one thing: either the same fault over and over, or a single
// workload. They are never picked at random and must be requested by name.
func targetedKinds() []planKind {
	kinds := []planKind{
		{name: "crashes", lengthFactor: 1, make: repeatFaults(CrashAll, Crash)},
		{name: "partitions", lengthFactor: 1, make: repeatFaults(Isolate)},
		{name: "clock-jumps", lengthFactor: 1, make: repeatFaults(AllWallClocksJump)},
	}
	for _, o := range workloadWeights {
		kinds = append(kinds, planKind{name: o.name, lengthFactor: 1, make: func(d *planBuilder) {
			lan(d)
			d.runOnly(o.name)
		}})
	}
	return kinds
}

// repeatFaults returns a plan generator that injects only the given kinds of faults, and runs no workloads.
func repeatFaults(kinds ...Kind) func(*planBuilder) {
	return func(d *planBuilder) {
		lan(d)
		d.Workloads, d.FrontFaults, d.Snapshot = nil, nil, 50
		d.Faults = cycleFaults(3*time.Second, d.Length-cycledFaultLength, Leader, kinds...)
	}
}

const cycledFaultLength = 1500 * time.Millisecond

// cycleFaults returns a fault of one host for every three seconds between two times, cycling through the given kinds.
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

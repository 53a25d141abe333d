package sim

import "time"

// targetedKinds are plans for one purpose: the same fault again and again, or a single workload. They are played only
// on request.
func targetedKinds() []planKind {
	kinds := []planKind{
		{name: "crashes", lengthFactor: 1, make: repeatFaults(CrashAll, Crash)},
		{name: "partitions", lengthFactor: 1, make: repeatFaults(Isolate)},
		{name: "clock-jumps", lengthFactor: 1, make: repeatFaults(AllWallClocksJump)},
	}
	for _, o := range workloadWeights {
		kinds = append(kinds, planKind{name: o.name, lengthFactor: 1, make: func(d *planBuilder) {
			lan(d)
			d.Load.Clients = min(d.Load.Clients, 3)
			d.Workloads = []WorkloadPlan{{Name: o.name, Intensity: o.intensity}}
			d.drawFrontFaults()
		}})
	}
	return kinds
}

// repeatFaults hits the leader with the given faults in turn, every few seconds.
func repeatFaults(kinds ...Kind) func(*planBuilder) {
	const every, lasts = 3 * time.Second, 1500 * time.Millisecond
	return func(d *planBuilder) {
		lan(d)
		d.Faults, d.Workloads, d.FrontFaults, d.Snapshot = nil, nil, nil, 50
		for at := every; at < d.Length-lasts; at += every {
			f := Fault{At: at, For: lasts, Kind: kinds[len(d.Faults)%len(kinds)], Node: Leader}
			if f.Kind == AllWallClocksJump {
				f.Size = time.Hour
			}
			d.Faults = append(d.Faults, f)
		}
	}
}

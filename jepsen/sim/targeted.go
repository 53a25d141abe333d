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
			d.Load.Clients = min(d.Load.Clients, 3)
			d.Workloads = []WorkloadPlan{{Name: o.name, Intensity: o.intensity}}
			d.drawFrontFaults()
		}})
	}
	return kinds
}

// repeatFaults returns a plan generator that injects one fault into the leader every few seconds, cycling through the
// given kinds.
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

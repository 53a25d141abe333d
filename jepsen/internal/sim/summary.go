package sim

import (
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Summary is the result of one simulation, as a worker process reports it.
type Summary struct {
	Seed          uint64         `json:"seed"`
	Kind          string         `json:"kind"`    // kind of plan
	LoadTime      time.Duration  `json:"load"`    // simulated time during which clients sent requests
	VirtualTime   time.Duration  `json:"virtual"` // total simulated time
	Operations    int            `json:"operations"`
	Entries       uint64         `json:"entries"` // entries committed by the shard
	Commits       uint64         `json:"commits"` // log entries that contain commands
	LeaderChanges uint64         `json:"leaders"` // leader changes of the shard and of the directory
	Faults        map[Kind]int   `json:"faults"`
	Triggered     map[Kind]int   `json:"struck"`             // copied from Report.Triggered
	Counters      map[string]int `json:"counters,omitempty"` // copied from Report.Counters
	// Gaps has the longest outage for each kind of fault. An outage is a period in which no command was answered.
	// Outages are measured only if the plan sets Load.Pulse, and only for faults that hit a single node while no
	// other fault was active.
	Gaps       map[Kind]time.Duration `json:"gaps,omitempty"`
	Violations []check.Violation      `json:"violations,omitempty"`
	History    string                 `json:"history,omitempty"` // path of the history file
}

func (r *Report) Summary() Summary {
	s := Summary{
		Seed:          r.Plan.Seed,
		Kind:          r.Plan.Name,
		LoadTime:      min(r.Plan.Length, r.Virtual),
		VirtualTime:   r.Virtual,
		Operations:    len(r.Operations),
		Entries:       r.Entries,
		Commits:       r.Commits,
		LeaderChanges: r.Leaders,
		Faults:        map[Kind]int{},
		Triggered:     r.Triggered,
		Counters:      r.Counters,
		Gaps:          map[Kind]time.Duration{},
		Violations:    r.Violations,
	}
	for _, fault := range r.Faults {
		s.Faults[fault.Kind]++
		if r.Plan.Load.Pulse > 0 && fault.Alone {
			s.Gaps[fault.Kind] = max(s.Gaps[fault.Kind], fault.Gap)
		}
	}
	return s
}

// History converts the report to a history, the format that package check and "jepsen check" read.
func (r *Report) History() *history.History {
	h := &history.History{
		Head: history.Head{
			Workload: "sim", Seed: r.Plan.Seed, Began: r.Began, Length: r.Plan.Length,
			HoldTTL: r.Plan.Rules.HoldTTL, PayWindow: r.Plan.Rules.PayWindow, CoolDown: r.Plan.Rules.CoolDown,
			Price: priceMinor,
		},
		Operations: r.Operations, Final: r.Final,
	}
	for i, fault := range r.Faults {
		until := r.Plan.Length
		if i+1 < len(r.Faults) {
			until = r.Faults[i+1].Began
		}
		h.Faults = append(h.Faults, fault.forHistory(until))
	}
	return h
}

func (fault *FaultRecord) forHistory(until time.Duration) history.Fault {
	return history.Fault{
		Names:    []string{string(fault.Kind) + " " + hostName(fault.Node)},
		From:     fault.Began,
		Healed:   fault.Began + fault.For,
		Until:    until,
		Single:   fault.affectsOneMember(),
		Destroys: fault.Kind == Wipe || fault.Kind == Corrupt,
	}
}

package bench

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
)

// This file measures one feature of "bench features".

// The interfaces of a feature.
const (
	viaPage = "page"
	viaAPI  = "api"
	viaCLI  = "cli"
	viaGo   = "go"
)

// A feature is one thing that a user does.
type feature struct {
	name string
	// through has its interfaces. The organizers' Go client sends the API's requests, so one call times both.
	through []string
	// prepare makes what one call needs, and returns the call. Both report a failure to the stage.
	prepare func(*stage) (call func())
}

const (
	featureCalls = 7
	// featureCPUMax ends the calls of a feature early, if they and their preparation are expensive.
	featureCPUMax = 2 * time.Second
	// commandCallsMax is lower than featureCalls, because the start of a process is expensive.
	commandCallsMax = 3
)

// callSample is the cost of one call.
type callSample struct {
	site, caller time.Duration
	bytes        int64
}

// timeFeature returns a row for each interface of a feature.
func timeFeature(stages []*stage, x feature, f *featureFlags) (rows []featureRow, _ error) {
	samples := make([][]callSample, len(stages))
	last := stages[len(stages)-1]
	began := last.cpuTime()
	calls := f.calls
	if x.through[0] == viaCLI {
		calls = min(calls, commandCallsMax)
	}
	for len(samples[0]) < calls && (len(samples[0]) == 0 || last.cpuTime()-began < featureCPUMax) {
		for i, s := range stages {
			one, err := s.sample(x)
			if err != nil {
				return nil, fmt.Errorf("at %d events: %w", s.size.Events, err)
			}
			samples[i] = append(samples[i], one)
		}
	}
	for _, via := range x.through {
		row := featureRow{Name: x.name, Interface: via}
		for _, ofStage := range samples {
			row.Costs = append(row.Costs, costOf(ofStage, via))
		}
		rows = append(rows, row)
	}
	if f.profileDir == "" {
		return rows, nil
	}
	return rows, last.profileFeature(x, f.profileDir)
}

func costOf(samples []callSample, via string) featureCost {
	var times []float64
	for _, s := range samples {
		cpu := s.site
		if via == viaCLI || via == viaGo {
			cpu += s.caller
		}
		times = append(times, math.Round(cpu.Seconds()*1e6)/1e3)
	}
	cost := featureCost{FirstMs: times[0], Bytes: samples[0].bytes}
	slices.Sort(times)
	cost.CPUMs = times[(len(times)-1)/2]
	return cost
}

// sample makes one call, and waits for the effects that it causes.
func (s *stage) sample(x feature) (callSample, error) {
	s.err = nil
	call := x.prepare(s)
	s.awaitOutbox()
	if s.err != nil {
		return callSample{}, fmt.Errorf("prepare: %w", s.err)
	}

	s.bytes.Store(0)
	s.commandCPU = 0
	siteBefore := s.cpuTime()
	ownBefore := localcluster.CPUTime(os.Getpid())
	call()
	one := callSample{caller: localcluster.CPUTime(os.Getpid()) - ownBefore, site: s.cpuTime() - siteBefore}
	if s.commandCPU > 0 {
		one.caller = s.commandCPU
	}
	answered := s.bytes.Load()
	if waited, asking := s.awaitOutbox(); waited || s.bytes.Load() > answered {
		one.site = max(one.site, s.cpuTime()-siteBefore-asking)
	}
	one.bytes = s.bytes.Load()
	return one, s.err
}

// awaitOutbox waits until no effect is pending, and reports whether any was. It also returns the CPU time that its questions
// have cost the site. It judges that by the last one, during which the site had no other work.
func (s *stage) awaitOutbox() (waited bool, asking time.Duration) {
	questions := 0
	s.until("the outbox to empty", func() bool {
		questions++
		before := s.cpuTime()
		for effect, err := range conn.Of(s.client).Effects(s.ctx, s.arena.Shard) {
			s.fail(err)
			if !effect.DeadLettered() {
				waited = true
				return false
			}
		}
		asking = time.Duration(questions) * (s.cpuTime() - before)
		return true
	})
	return waited, asking
}

// until waits for a condition, unless the stage has failed. It asks ever less often, because asking costs the site CPU time.
func (s *stage) until(what string, isDone func() bool) {
	ctx, cancel := context.WithTimeout(s.ctx, yearPatience)
	defer cancel()
	for pause := 15 * time.Millisecond; s.err == nil && !isDone(); pause = min(2*pause, time.Second) {
		if !timing.Sleep(ctx, pause) {
			s.fail(fmt.Errorf("wait for %s: %w", what, ctx.Err()))
		}
	}
}

var notInFileNames = regexp.MustCompile(`[^\w-]+`)

// profileFeature writes a CPU profile of each process. It includes what prepares the calls.
func (s *stage) profileFeature(x feature, dir string) error {
	repeated := yearCall{profiledMax: 200, do: func(*yearSite, context.Context) (int, error) {
		_, err := s.sample(x)
		return 0, err
	}}
	name := notInFileNames.ReplaceAllString(x.name+"-"+x.through[0], "_")
	return s.profile(s.ctx, repeated, filepath.Join(dir, name))
}

package sim

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// This file implements the worker processes that run simulations. They are separate processes so that a simulation that
// crashes or hangs does not stop the others.

// Job asks a worker to run one simulation. The worker reads each Job as a line of JSON and answers with a Summary.
type Job struct {
	Seed      uint64        `json:"seed"`
	Length    time.Duration `json:"load"`
	Kind      string        `json:"kind,omitempty"` // kind of plan; if empty, the seed chooses one
	Plan      *Plan         `json:"plan,omitempty"` // if nil, the plan is generated from the seed
	OutputDir string        `json:"keep,omitempty"` // folder in which to save failures, if any
}

func (j *Job) plan() (Plan, error) {
	if j.Plan != nil {
		return *j.Plan, nil
	}
	return NewPlan(j.Kind, j.Seed, j.Length)
}

// RunWorker reads jobs from its input, runs each, and writes a summary to its output. At the end of the input it exits
// the process.
func RunWorker(in io.Reader, out io.Writer) { runWorker(Sabotage{}, in, out) }

func runWorker(sabotage Sabotage, in io.Reader, out io.Writer) {
	debug.SetTraceback("crash") // print all goroutine stacks when a hung simulation is aborted
	if err := syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}); err != nil {
		panic(err)
	}
	testing.Init()
	if err := flag.CommandLine.Parse([]string{"-test.timeout=0"}); err != nil {
		panic(err) // cannot happen: testing.Init has just registered this flag
	}
	testing.Main(func(string, string) (bool, error) { return true, nil }, []testing.InternalTest{{
		Name: "Worker", F: func(t *testing.T) {
			if err := playJobs(t, sabotage, in, out); err != nil {
				t.Error(err)
			}
		},
	}}, nil, nil)
}

func playJobs(t *testing.T, sabotage Sabotage, in io.Reader, out io.Writer) error {
	for jobs := json.NewDecoder(in); ; {
		var j Job
		if err := jobs.Decode(&j); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		p, err := j.plan()
		if err != nil {
			return err
		}
		r := RunInBubble(t, p, sabotage, nil)
		s := r.Summary()
		if len(r.Violations) > 0 && j.OutputDir != "" {
			if s.History, err = r.save(j.OutputDir); err != nil {
				return err
			}
		}
		if err := json.NewEncoder(out).Encode(s); err != nil {
			return err
		}
	}
}

const planSuffix = ".plan.json"

// SavedPlan is the format of a plan file. The whole plan is saved, not just its seed, because a later version of this
// package may generate a different plan from the same seed.
type SavedPlan struct {
	Found string // description of the bug that the plan revealed
	Plan  Plan
}

func outputPath(dir string, seed uint64) string {
	return filepath.Join(dir, fmt.Sprintf("seed-%d", seed))
}

// PlanFile returns the path at which a failed simulation saves its plan, given the plan's random seed.
func PlanFile(dir string, seed uint64) string { return outputPath(dir, seed) + planSuffix }

func savePlan(dir string, seed uint64, found string, p Plan) error {
	text, err := json.MarshalIndent(SavedPlan{Found: found, Plan: p}, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(PlanFile(dir, seed), text, 0o644)
}

func LoadPlan(path string) (saved SavedPlan, err error) {
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err == nil && (saved.Plan.Length <= 0 || saved.Plan.Load.Seats == 0) {
		err = errors.New("the file has no plan")
	}
	if err != nil {
		return saved, fmt.Errorf("%s: %w", path, err)
	}
	return saved, nil
}

// save writes all histories, the plan and a readable summary to a folder.
func (r *Report) save(dir string) (path string, err error) {
	name := outputPath(dir, r.Plan.Seed)
	var text strings.Builder
	fmt.Fprintf(&text, "%v\n%v\nfaults as played:\n", r, r.Plan)
	for _, fault := range r.Faults {
		fmt.Fprintf(&text, "  at %.3fs: %v\n", fault.Began.Seconds(), fault.Fault)
	}
	for _, v := range r.Violations {
		fmt.Fprintf(&text, "%v\n", v)
	}
	for _, h := range r.WorkloadHistories {
		if err := h.Save(name + "-" + h.Workload + history.Suffix); err != nil {
			return "", err
		}
	}
	path = name + history.Suffix
	if err := savePlan(dir, r.Plan.Seed, r.Violations[0].String(), r.Plan); err != nil {
		return "", err
	}
	return path, errors.Join(r.History().Save(path), os.WriteFile(name+".txt", []byte(text.String()), 0o644))
}

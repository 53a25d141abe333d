//go:build linux

package main

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
)

func TestLongRunNeedsEveryKindOfCommand(t *testing.T) {
	for duration, violations := range map[time.Duration]int{everyKindAfter / 2: 0, everyKindAfter: 1} {
		o := runOptions{
			duration:  duration,
			workloads: "all",
			nemeses:   "none",
			shards:    2,
			network:   "loopback",
			disk:      "auto",
		}
		r, err := newRunner(o, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		r.result.Seconds = duration.Seconds()
		for _, kind := range command.Kinds()[1:] {
			r.countCommands(map[command.Kind]int{kind: 1})
		}
		r.finish()
		if r.result.Violations != violations || !slices.Equal(r.result.NeverSent, []string{"hold"}) {
			t.Errorf("a run of %v without a hold: %+v; want r.result.Violations = %v, r.result.NeverSent = %q",
				duration, r.result, violations, []string{"hold"})
		}
	}
}

func TestUsageErrors(t *testing.T) {
	for _, args := range [][]string{{}, {"jump"}, {"run", "--nodes", "4"}, {"run", "--nemesis", "rain"}, {"run", "--network", "carrier-pigeon"}, {"run", "--disk", "tape"}, {"check"}, {"run", "-o", "xml"}, {"sim", "--length", "1s"}, {"sim", "--plan", "feast"}} {
		if code := run(t.Context(), args, testLog{t}, testLog{t}); code != exitUsage {
			t.Errorf("%v: exit %d, want %d", args, code, exitUsage)
		}
	}
}

type testLog struct{ t *testing.T }

func (l testLog) Write(b []byte) (int, error) {
	l.t.Log(strings.TrimSpace(string(b)))
	return len(b), nil
}

// failingJob is a workload whose final state cannot be read.
type failingJob struct{ beforeFailure func() }

func (failingJob) Wait() {}

func (j failingJob) Finish(context.Context) (*history.History, error) {
	j.beforeFailure()
	return &history.History{}, errors.New("no answer")
}

func TestAnInterruptIsNoViolation(t *testing.T) {
	for _, interrupt := range []bool{false, true} {
		r := &runner{options: runOptions{dir: t.TempDir()}, log: slog.New(slog.DiscardHandler), failedChecks: map[string]bool{}}
		ctx, cancel := context.WithCancel(t.Context())
		job := failingJob{beforeFailure: func() {}}
		if interrupt {
			job.beforeFailure = cancel
		}
		c := &clusterRun{runner: r}
		c.checkSettledTasks(ctx, []task{{job: job, env: &workload.Env{}}})
		cancel()
		if judged := r.result.Violations > 0 || r.result.Histories > 0; judged == interrupt {
			t.Errorf("interrupted: %t; the result is %+v", interrupt, r.result)
		}
	}
}

package sim

import (
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// TestMain runs this binary as a worker process instead of running tests if HOLDFAST_TEST_WORKER is set.
func TestMain(m *testing.M) {
	out := os.NewFile(3, "answers")
	switch os.Getenv("HOLDFAST_TEST_WORKER") {
	case "honest":
		RunWorker(os.Stdin, out)
	case "broken":
		runWorker(Sabotage{Submit: reportUnknownAsDone}, os.Stdin, out)
	case "panics":
		var j Job
		_ = json.NewDecoder(os.Stdin).Decode(&j)
		panic("the library cannot go on")
	case "hangs":
		_, _ = io.Copy(io.Discard, os.Stdin)
		select {}
	}
	os.Exit(m.Run())
}

func playerOf(t *testing.T, worker string) *Player {
	t.Setenv("HOLDFAST_TEST_WORKER", worker)
	program, err := os.Executable()
	must(t, err)
	p := &Player{Command: []string{program}, OutputDir: t.TempDir(), Timeout: 5 * time.Minute}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

func TestWorkerPlaysSeveralSeeds(t *testing.T) {
	p := playerOf(t, "honest")
	for seed := uint64(1); seed <= 2; seed++ {
		s, err := p.Play(t.Context(), Job{Seed: seed, Length: 15 * time.Second})
		must(t, err)
		if s.Seed != seed || len(s.Violations) > 0 || s.Operations == 0 || s.Commits == 0 || s.Entries <= s.Commits ||
			len(s.Faults) == 0 ||
			s.VirtualTime < s.LoadTime {
			t.Errorf("seed %d: %+v", seed, s)
		}
	}
	if p.workersStarted != 1 {
		t.Errorf("%d workers were started for two plans, want 1", p.workersStarted)
	}
}

func TestFailedHistoryIsSaved(t *testing.T) {
	p := playerOf(t, "broken")
	for seed := uint64(1); seed <= 20; seed++ {
		s, err := p.Play(t.Context(), Job{Seed: seed, Length: 20 * time.Second})
		must(t, err)
		if len(s.Violations) == 0 {
			continue
		}
		h, err := history.Load(s.History)
		must(t, err)
		found := check.Check(h)
		if len(found) == 0 || h.Seed != seed || len(h.Operations) != s.Operations || len(h.Faults) == 0 {
			t.Errorf("seed %d: %v was saved as %+v, with violations %v", seed, s.Violations[0], h.Head, found)
		}
		return
	}
	t.Error("no violation in 20 seeds")
}

func TestWorkerCrashIsAViolation(t *testing.T) {
	for worker, want := range map[string]string{"panics": "the library cannot go on", "hangs": "timeout after 2s"} {
		p := playerOf(t, worker)
		p.Timeout = 2 * time.Second
		if worker == "panics" {
			p.Timeout = time.Minute
		}
		// Run two simulations, to check that the Player starts a new worker process after the first one has failed.
		for seed := uint64(7); seed < 9; seed++ {
			s, err := p.Play(t.Context(), Job{Seed: seed, Length: time.Minute})
			must(t, err)
			if len(s.Violations) != 1 || s.Violations[0].Check != "process" ||
				!strings.Contains(s.Violations[0].Message, want) ||
				s.Seed != seed {
				t.Errorf("%s: %+v; want len(s.Violations) = 1, s.Violations[0].Check = %q, s.Violations[0].Message to contain %q, s.Seed = %v",
					worker, s, "process", want, seed)
			}
			if output, err := os.ReadFile(s.History); err != nil || !strings.Contains(string(output), "goroutine ") {
				t.Errorf("%s: output: %v, %d bytes; got output = %.2000q, want it to contain %q",
					worker, err, len(output), string(output), "goroutine ")
			}
		}
		if p.workersStarted != 2 {
			t.Errorf("%s: %d workers, want 2", worker, p.workersStarted)
		}
	}
}

package sim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/check"
)

// Player runs simulations in a worker process. It replaces the process after a crash, or after plansMax simulations. A
// Player is not safe for concurrent use.
type Player struct {
	// Command starts a worker: a program that calls RunWorker with its standard input and file descriptor 3.
	Command []string
	// OutputDir is the folder for the histories of failed runs and the output of crashed workers. If it is empty,
	// nothing is saved.
	OutputDir string
	// Timeout is how much real time one simulation may take before the worker process is considered hung.
	Timeout time.Duration

	worker         *worker
	workersStarted int
}

const (
	// plansMax is the number of simulations after which a worker process is replaced. Each one may leak goroutines.
	plansMax = 200
	// outputMax limits how many bytes of a worker's output are kept. It is large enough for the stack dump of a hung
	// simulation.
	outputMax = 1 << 20
	// stackDumpTimeout is how long a worker process may take to print its goroutine stacks.
	stackDumpTimeout = 10 * time.Second
)

// Play runs one simulation in the worker process. If the worker crashes or times out, the summary reports a violation.
func (p *Player) Play(ctx context.Context, j Job) (Summary, error) {
	if p.worker != nil && p.worker.plans >= plansMax {
		if err := p.Close(); err != nil {
			return Summary{}, err
		}
	}
	if p.worker == nil {
		w, err := startWorker(p.Command, p.workersStarted)
		if err != nil {
			return Summary{}, err
		}
		p.worker = w
		p.workersStarted++
	}
	j.OutputDir = p.OutputDir
	s, failure := p.worker.play(ctx, j, p.Timeout)
	if failure == nil {
		return s, nil
	}
	output := p.worker.end()
	p.worker = nil
	if err := ctx.Err(); err != nil {
		return Summary{}, err
	}
	s = Summary{
		Seed:       j.Seed,
		Kind:       j.Kind,
		Violations: []check.Violation{{Check: "process", Message: fmt.Sprintf("%v: %s", failure, failureLine(output))}},
	}
	if p.OutputDir == "" {
		return s, nil
	}
	plan, err := j.plan()
	if err != nil {
		return s, err
	}
	s.History = outputPath(p.OutputDir, j.Seed) + ".stderr.txt"
	return s, errors.Join(os.WriteFile(s.History, output, 0o644),
		savePlan(p.OutputDir, j.Seed, s.Violations[0].String(), plan))
}

func (p *Player) Close() error {
	if p.worker == nil {
		return nil
	}
	w := p.worker
	p.worker = nil
	if err := errors.Join(w.jobs.Close(), w.process.Wait()); err != nil {
		return fmt.Errorf("an idle worker failed: %w: %s", err, w.output.bytes())
	}
	return nil
}

// failureLine returns the panic or fatal error message in a worker's output, or the last line if there is none.
func failureLine(output []byte) string {
	lines := strings.Split(strings.TrimSpace(string(output)), "\n")
	for _, l := range lines {
		if strings.HasPrefix(l, "panic: ") || strings.HasPrefix(l, "fatal error: ") {
			return l
		}
	}
	return lines[len(lines)-1]
}

// worker is a child process that runs simulations.
type worker struct {
	process *exec.Cmd
	jobs    io.WriteCloser
	answers chan Summary // closed when the process has ended
	output  *cappedOutput
	plans   int
}

// startWorker starts a worker process. n is its sequence number among the workers of one Player.
func startWorker(command []string, n int) (*worker, error) {
	from, to, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer to.Close() // the child process inherits its own copy of the pipe's write end
	w := &worker{
		process: exec.Command(command[0], command[1:]...),
		answers: make(chan Summary),
		output:  &cappedOutput{},
	}
	w.process.ExtraFiles = []*os.File{to}
	// Capture both: test failures are printed to stdout.
	w.process.Stdout = w.output
	w.process.Stderr = w.output
	w.process.Env = append(os.Environ(), runtimeSettings(n)...)
	if w.jobs, err = w.process.StdinPipe(); err == nil {
		err = w.process.Start()
	}
	if err != nil {
		from.Close()
		return nil, err
	}
	go func() {
		defer from.Close()
		defer close(w.answers)
		for answers := json.NewDecoder(from); ; {
			var s Summary
			if answers.Decode(&s) != nil {
				return // the process has ended; its output says why
			}
			w.answers <- s
		}
	}()
	return w, nil
}

// runtimeSettings returns the Go runtime's environment variables for the nth worker. Most workers use one core. Every
// fourth uses two, to vary the goroutine interleavings.
func runtimeSettings(n int) (env []string) {
	cores := 1
	if n%4 == 3 {
		cores = 2
	}
	for name, value := range map[string]string{"GOMAXPROCS": fmt.Sprint(cores), "GOGC": "400"} {
		if os.Getenv(name) == "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

func (w *worker) play(ctx context.Context, j Job, timeout time.Duration) (Summary, error) {
	w.plans++
	if err := json.NewEncoder(w.jobs).Encode(j); err != nil {
		return Summary{}, errors.New("the process ended")
	}
	select {
	case s, ok := <-w.answers:
		if !ok {
			return s, errors.New("the process ended")
		}
		return s, nil
	case <-time.After(timeout):
		return Summary{}, fmt.Errorf("timeout after %v", timeout)
	case <-ctx.Done():
		return Summary{}, ctx.Err()
	}
}

// end terminates the worker process if it is still running, and returns its output.
func (w *worker) end() []byte {
	// SIGQUIT makes the worker print its goroutine stacks. Sending it fails only if the worker has already exited.
	_ = w.process.Process.Signal(syscall.SIGQUIT)
	kill := time.AfterFunc(stackDumpTimeout, func() { _ = w.process.Process.Kill() })
	defer kill.Stop()
	_ = w.jobs.Close()
	for range w.answers {
	}
	_ = w.process.Wait() // a killed worker always exits with an error
	return w.output.bytes()
}

// cappedOutput keeps the beginning and the end of what is written. Read it only after the worker has ended.
type cappedOutput struct {
	first, last []byte
}

func (o *cappedOutput) Write(b []byte) (int, error) {
	n := min(len(b), outputMax/2-len(o.first))
	o.first = append(o.first, b[:n]...)
	o.last = append(o.last, b[n:]...)
	if more := len(o.last) - outputMax/2; more > 0 {
		o.last = slices.Clone(o.last[more:])
	}
	return len(b), nil
}

func (o *cappedOutput) bytes() []byte { return slices.Concat(o.first, o.last) }

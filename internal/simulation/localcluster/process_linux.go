package localcluster

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// childAttributes makes a child die with its parent, even if the parent gets SIGKILL, and shields it from the
// terminal's Ctrl-C.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}

// CPUTime returns the CPU time of all threads of a process; 0 when it is not known.
func CPUTime(pid int) time.Duration {
	// This expression is Linux's id for the CPU clock of a process, as computed by clock_getcpuclockid(3).
	return readClock(int32(^pid<<3 | 2))
}

// CPUTimeOf runs f and returns its CPU time, without that of other goroutines; 0 when it is not known.
func CPUTimeOf(f func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	began := readClock(unix.CLOCK_THREAD_CPUTIME_ID)
	f()
	return readClock(unix.CLOCK_THREAD_CPUTIME_ID) - began
}

func readClock(id int32) time.Duration {
	var t unix.Timespec
	if unix.ClockGettime(id, &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// Pause stops the process with SIGSTOP. It does nothing if the process is not running.
func (p *Process) Pause() { p.setPaused(syscall.SIGSTOP, true) }

// Resume continues a paused process. It does nothing if the process is not running.
func (p *Process) Resume() { p.setPaused(syscall.SIGCONT, false) }

func (p *Process) setPaused(signal syscall.Signal, paused bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running() && p.signal(signal) == nil {
		p.last.paused = paused
	}
}

// SplitCores sets count cores aside for Process.Cores, and keeps this process to the rest from now on. It does nothing and
// returns nil if no core would be left.
func SplitCores(count int) (others, own []int, _ error) {
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil || allowed.Count() <= count {
		return nil, nil, err
	}
	var all []int
	for core := 0; len(all) < allowed.Count(); core++ {
		if allowed.IsSet(core) {
			all = append(all, core)
		}
	}
	own = all[:len(all)-count]
	// A thread inherits the cores of the thread that starts it. The second round finds those that began during the first.
	for range 2 {
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return nil, nil, err
		}
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name()) // all names are numbers
			if err := unix.SchedSetaffinity(id, coreSet(own)); err != nil && !errors.Is(err, unix.ESRCH) {
				return nil, nil, err
			}
		}
	}
	runtime.GOMAXPROCS(len(own))
	return all[len(own):], own, nil
}

func coreSet(cores []int) *unix.CPUSet {
	var set unix.CPUSet
	for _, core := range cores {
		set.Set(core)
	}
	return &set
}

// startOnCores starts a command that inherits its cores from the calling thread, so that Go's runtime in it counts only
// those. The goroutine must be locked to its thread.
func startOnCores(cmd *exec.Cmd, cores []int) error {
	if cores == nil {
		return cmd.Start()
	}
	var before unix.CPUSet
	if err := unix.SchedGetaffinity(0, &before); err != nil {
		return err
	}
	if err := unix.SchedSetaffinity(0, coreSet(cores)); err != nil {
		return err
	}
	defer func() { _ = unix.SchedSetaffinity(0, &before) }() // the thread had these cores a moment ago
	return cmd.Start()
}

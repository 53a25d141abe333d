package localcluster

import (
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
	var t unix.Timespec
	// This expression is Linux's id for the CPU clock of a process, as computed by clock_getcpuclockid(3).
	if unix.ClockGettime(int32(^pid<<3|2), &t) != nil {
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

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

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
	if unix.ClockGettime(int32(^pid<<3|2), &t) != nil { // the clock that clock_getcpuclockid(3) returns
		return 0
	}
	return time.Duration(t.Nano())
}

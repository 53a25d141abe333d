//go:build !linux

package localcluster

import (
	"os/exec"
	"syscall"
	"time"
)

// childAttributes returns nil, because only Linux can kill child processes automatically when their parent dies.
func childAttributes() *syscall.SysProcAttr { return nil }

// CPUTime always returns 0; it is implemented only on Linux.
func CPUTime(int) time.Duration { return 0 }

// CPUTimeOf runs f and returns 0; only Linux measures its time.
func CPUTimeOf(f func()) time.Duration {
	f()
	return 0
}

// Resume does nothing, because processes are paused only on Linux.
func (p *Process) Resume() {}

// SplitCores returns nil, because only Linux can keep processes to their cores.
func SplitCores(int) (others, own []int, _ error) { return nil, nil, nil }

func startOnCores(cmd *exec.Cmd, _ []int) error { return cmd.Start() }

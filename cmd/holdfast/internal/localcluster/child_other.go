//go:build !linux

package localcluster

import (
	"syscall"
	"time"
)

// childAttributes returns nothing: only Linux can end children together with a parent that is killed.
func childAttributes() *syscall.SysProcAttr { return nil }

// CPUTime always returns 0; it is implemented only on Linux.
func CPUTime(int) time.Duration { return 0 }

//go:build unix

package resources

import "syscall"

// filesMax returns the soft limit, which the Go runtime has raised as far as it can.
func filesMax() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return int(min(limit.Cur, 1<<30))
}

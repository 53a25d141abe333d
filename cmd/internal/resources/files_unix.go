//go:build unix

package resources

import "syscall"

// filesMax returns the soft limit on open files, or 0 if it is unknown. There is no need to raise the limit here,
// because the Go runtime does that at startup.
func filesMax() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return int(min(limit.Cur, 1<<30))
}

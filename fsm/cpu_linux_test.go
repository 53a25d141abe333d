package fsm

import "syscall"

// threadCPU returns the CPU time of this thread in nanoseconds. Unlike wall time, it does not include other processes'
// work.
func threadCPU() int64 {
	const thread = 1 // Linux's RUSAGE_THREAD: measure only the calling thread
	var r syscall.Rusage
	if syscall.Getrusage(thread, &r) != nil {
		return 0
	}
	return r.Utime.Nano() + r.Stime.Nano()
}

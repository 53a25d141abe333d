package wal

import (
	"os"
	"syscall"
)

// syncData makes the content and the size of a file durable, but not its modification time.
func syncData(f *os.File) error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); err != syscall.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}

//go:build unix

package disk

import (
	"errors"
	"os"
	"syscall"
)

// tryLock locks a file until it is closed. taken is true if another process has the lock.
func tryLock(f *os.File) (taken bool, err error) {
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	return errors.Is(err, syscall.EWOULDBLOCK), err
}

func freeBytes(path string) (uint64, error) {
	var st syscall.Statfs_t
	err := syscall.Statfs(path, &st)
	return st.Bavail * uint64(st.Bsize), err
}

func syncFolder(f *os.File) error { return f.Sync() }

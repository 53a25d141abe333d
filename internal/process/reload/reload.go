// Package reload reads files again when they change, so that secrets and certificates can be replaced without a
// restart.
package reload

import (
	"errors"
	"log/slog"
	"os"
	"sync/atomic"
	"time"
)

// Value holds the result of a function that reads files. When the files have changed, it calls the function again. If
// that fails, the last value stays in use. It is safe for concurrent use.
type Value[T any] struct {
	read  func(last *T) (*T, error)
	files []string
	log   *slog.Logger

	current atomic.Pointer[T]
	checkAt atomic.Int64  // time of the next check, in Unix nanoseconds; the Get call that advances it does the check
	seen    []os.FileInfo // the files as they were at the last successful read
}

// checkInterval is the minimum time between two checks for changed files.
const checkInterval = time.Second

// New loads the initial value by calling read with nil. On later reloads, read receives the previous value, which it
// must not modify.
func New[T any](log *slog.Logger, read func(last *T) (*T, error), files ...string) (*Value[T], error) {
	v := &Value[T]{read: read, files: files, log: log}
	v.seen, _ = v.statFiles() // a missing file is reported by the call to read
	first, err := read(nil)
	if err != nil {
		return nil, err
	}
	v.current.Store(first)
	v.checkAt.Store(time.Now().Add(checkInterval).UnixNano())
	return v, nil
}

// Get returns the current value. At most once per checkInterval, it first reloads the value if its files have changed.
func (v *Value[T]) Get() *T {
	now := time.Now()
	due := v.checkAt.Load()
	if now.UnixNano() >= due && v.checkAt.CompareAndSwap(due, now.Add(checkInterval).UnixNano()) {
		v.Check()
	}
	return v.current.Load()
}

// Check reads the files now if they changed. Outside of tests, only Get calls it, and never concurrently.
func (v *Value[T]) Check() {
	state, err := v.statFiles()
	if err == nil && !v.changed(state) {
		return
	}
	var next *T
	if err == nil {
		next, err = v.read(v.current.Load())
	}
	// Reading may have failed because the files are only half written. Keep the old value and try again at the next
	// check.
	if err != nil {
		v.log.Error("changed files cannot be used; what was read before stays in use", "files", v.files, "err", err)
		return
	}
	v.seen = state
	v.current.Store(next)
	v.log.Info("changed files are in use", "files", v.files)
}

func (v *Value[T]) statFiles() ([]os.FileInfo, error) {
	var state []os.FileInfo
	var failed error
	for _, file := range v.files {
		info, err := os.Stat(file)
		failed = errors.Join(failed, err)
		state = append(state, info)
	}
	return state, failed
}

func (v *Value[T]) changed(state []os.FileInfo) bool {
	for i, now := range state {
		was := v.seen[i]
		if was == nil || !os.SameFile(was, now) || !was.ModTime().Equal(now.ModTime()) || was.Size() != now.Size() {
			return true
		}
	}
	return false
}

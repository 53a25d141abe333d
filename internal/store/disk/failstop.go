package disk

import (
	"errors"
	"io/fs"
	"sync"
)

// FailStop makes all of a node's disk writes fail once one of them has failed. Continuing would be unsafe: after a
// failed sync, Linux discards the unwritten data but lets the next sync succeed, so the node could acknowledge lost
// data. The process should exit when Fatal is called, and read what is really on disk after a restart.
type FailStop struct {
	Fatal func(error) // called with the first error, once, in its own goroutine

	mu  sync.Mutex
	err error
}

// Fail records err if it is the first error, and returns the first error.
func (s *FailStop) Fail(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = err
		go s.Fatal(err)
	}
	return s.err
}

// Failed returns the error that stopped the node, or nil.
func (s *FailStop) Failed() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Run performs the disk write f and passes any error to Fail. After an earlier failure, it returns that error without
// calling f.
func (s *FailStop) Run(f func() error) error {
	if err := s.Failed(); err != nil {
		return err
	}
	if err := f(); err != nil {
		return s.Fail(err)
	}
	return nil
}

// Guard returns a wrapper around dir that stops the node if any write fails.
func (s *FailStop) Guard(dir Dir) Dir { return failStopDir{dir, s} }

// failStopDir is a Dir that stops the node when a write or other change to the disk fails. Read errors do not stop
// it, because only the caller knows whether a missing file is a problem.
type failStopDir struct {
	Dir
	failStop *FailStop
}

func (d failStopDir) Append(name string) (f File, err error) {
	err = d.failStop.Run(func() error {
		f, err = d.Dir.Append(name)
		return err
	})
	return failStopFile{f, d.failStop}, err
}

func (d failStopDir) Rename(from, to string) error {
	return d.failStop.Run(func() error { return d.Dir.Rename(from, to) })
}

// Remove deletes a file. If the file is missing, it returns the error but does not stop the node, because two snapshots
// that finish at the same time may both try to delete the same old file.
func (d failStopDir) Remove(name string) error {
	if err := d.failStop.Failed(); err != nil {
		return err
	}
	err := d.Dir.Remove(name)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return d.failStop.Fail(err)
}

func (d failStopDir) Sync() error { return d.failStop.Run(d.Dir.Sync) }

type failStopFile struct {
	File
	failStop *FailStop
}

func (f failStopFile) Write(b []byte) (n int, err error) {
	err = f.failStop.Run(func() error {
		n, err = f.File.Write(b)
		return err
	})
	return n, err
}

func (f failStopFile) Truncate(size int64) error {
	return f.failStop.Run(func() error { return f.File.Truncate(size) })
}

func (f failStopFile) Sync() error { return f.failStop.Run(f.File.Sync) }

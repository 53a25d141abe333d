// Package disk is the interface through which a node of the cluster accesses its files.
//
// The interfaces Disk, Dir and File cover what a node needs from a file system. folder.go implements them on the
// operating system. Package internal/testkit/memcluster implements them in memory, and can simulate power failures and full disks.
//
// The other files work on any Disk. checksummed.go writes files that appear only once they are complete. failstop.go
// stops the node at the first write error, and space.go monitors the free space.
package disk

import (
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Disk is a node's persistent storage. The node accesses its files only through this interface, so that the same code
// runs on real and simulated disks.
type Disk interface {
	// Dir opens a folder, and creates it if it does not exist. "" is the top folder; parts of a name are separated by
	// "/".
	Dir(name string) (Dir, error)
	// The Raft method opens a shard's Raft log in the named folder. If the log is missing, the method creates it when
	// create is true, and otherwise returns an error that wraps fs.ErrNotExist.
	Raft(name string, create bool) (RaftStore, error)
	// Free returns the number of bytes that can still be written.
	Free() (uint64, error)
	// Reserve sets aside the given amount of disk space for emergencies; Reserve(0) frees it. The reservation survives
	// restarts.
	Reserve(bytes uint64) error
	Close() error
}

// RaftStore holds a shard's Raft log, and its current term and vote. Each change is durable when the call returns.
// Reading a key that was never set returns raftboltdb.ErrKeyNotFound.
type RaftStore interface {
	raft.LogStore
	raft.StableStore
	// SyncsPerChange returns how many disk syncs the store performs for one write, such as an append.
	SyncsPerChange() int
	Close() error
}

// Dir gives access to the files in one folder of a Disk.
type Dir interface {
	Names() ([]string, error) // names of the files, sorted
	// Open opens a file for reading from its beginning. Writing to it is an error.
	Open(name string) (File, error)
	// Append opens a file, and creates it if it does not exist. Reads begin at its start, writes go to its end.
	Append(name string) (File, error)
	Rename(from, to string) error // replaces an existing file
	Remove(name string) error
	// Sync makes the names in the folder durable, including earlier creations, renames and removals.
	Sync() error
}

// File is an open file. Written data is durable after Sync.
type File interface {
	io.ReadWriteCloser
	Size() (int64, error)
	Truncate(size int64) error
	Sync() error
}

// ShardDir returns the name of a shard's folder. The name is part of the on-disk format and must not change.
func ShardDir(shard holdfast.ShardID) string { return fmt.Sprintf("shard-%d", shard) }

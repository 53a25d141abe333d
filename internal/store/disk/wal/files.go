package wal

import (
	"errors"
	"os"
	"path/filepath"

	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// files wraps the file system layer of the raft-wal library. The files that it creates are readable only by their
// owner, and are faster to sync.
type files struct{ *walfs.FS }

// Create creates an empty file and makes its name durable. It replaces any file left behind by an interrupted Open.
func (files) Create(dir, name string, _ uint64) (types.WritableFile, error) {
	folder, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := folder.Sync(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &file{File: f}, nil
}

func (files) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &file{File: f}, nil
}

// file is one segment file of the log. raft-wal only ever appends to it.
type file struct {
	*os.File
	zeroed int64 // offset up to which the file has been pre-filled with zeros
}

// zeros is written ahead of small appends, to extend the file. The appends then overwrite existing blocks, so syncing
// them does not wait for the file system's journal. Preallocating with fallocate would not avoid that wait.
var zeros [256 << 10]byte

func (f *file) WriteAt(b []byte, at int64) (int, error) {
	if end := at + int64(len(b)); end > f.zeroed && len(b) < len(zeros)/8 {
		if _, err := f.File.WriteAt(zeros[:], end); err != nil {
			return 0, err
		}
		f.zeroed = end + int64(len(zeros))
	}
	return f.File.WriteAt(b, at)
}

func (f *file) Sync() error {
	return syncData(f.File)
}

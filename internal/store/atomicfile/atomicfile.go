// Package atomicfile writes files that are either complete or absent, even after a power failure.
package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// TempSuffix ends the name of a file that is still being written. A crash may leave such a file behind.
const TempSuffix = ".part"

// Write creates or replaces the file at path. It writes content to a temporary file and renames that, so readers never
// see half of it. When Write returns nil, the file and its name are on disk. The file's folder must exist.
func Write(path string, mode fs.FileMode, content io.Reader) error {
	file, err := os.CreateTemp(filepath.Dir(path), ".*"+TempSuffix)
	if err != nil {
		return err
	}
	defer os.Remove(file.Name()) // fails harmlessly after the rename
	_, err = io.Copy(file, content)
	if err == nil {
		err = errors.Join(chmod(file, mode), file.Sync())
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	return SyncFolder(filepath.Dir(path))
}

// chmod sets the mode of a temporary file. It does nothing for 0600, which the file already has, because some network
// file systems refuse chmod.
func chmod(file *os.File, mode fs.FileMode) error {
	if mode == 0o600 {
		return nil
	}
	return file.Chmod(mode)
}

// MkdirAll is like os.MkdirAll, but each new folder is on disk when it returns.
func MkdirAll(path string, mode fs.FileMode) error {
	parent := filepath.Dir(path)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || parent == path {
		return err
	}
	if err := MkdirAll(parent, mode); err != nil {
		return err
	}
	if err := os.Mkdir(path, mode); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return SyncFolder(parent)
}

// SyncFolder makes a folder's entries durable. On network file systems that cannot do this, it returns nil.
func SyncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer folder.Close()
	if runtime.GOOS == "windows" {
		return nil // it cannot sync a folder that is open for reading
	}
	if err := folder.Sync(); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

package disk

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
)

// Snapshots and archive checkpoints are stored as checksummed files, which end with the CRC-32C of their content. Such
// a file is written under a temporary name, renamed once it is complete and synced, and never changed again.

const (
	// SyncBytes is how much of a large file is written between syncs. A sync of 4 MiB takes a few ms. One sync of the
	// whole file would delay the log's syncs on the same disk by hundreds of ms.
	SyncBytes = 4 << 20

	checksumBytes   = 4
	FileBufferBytes = 256 << 10 // buffer size for reading or writing a large file
)

// ErrDamaged reports a checksummed file whose content is not what was written.
var ErrDamaged = errors.New("the file is damaged")

// CRC32C is the table for the checksums in a node's files.
var CRC32C = crc32.MakeTable(crc32.Castagnoli)

// TempSuffix is the suffix of unfinished files. They are removed when their folder is opened.
const TempSuffix = ".tmp"

// ChecksummedWriter writes a checksummed file. Every writer must end with Commit or Discard.
type ChecksummedWriter struct {
	dir  Dir
	name string
	// temp is the file's name until Commit. It has a random part, because a node may take a snapshot while it receives
	// one with the same name from the leader.
	temp   string
	file   File
	buffer *bufio.Writer
	sum    hash.Hash32
}

// CreateChecksummed starts a checksummed file. It appears under name when the caller calls Commit.
func CreateChecksummed(dir Dir, name string) (*ChecksummedWriter, error) {
	temp := fmt.Sprintf("%s.%08x%s", name, rand.Uint32(), TempSuffix)
	file, err := dir.Append(temp)
	if err != nil {
		return nil, err
	}
	return &ChecksummedWriter{
		dir: dir, name: name, temp: temp, file: file,
		buffer: bufio.NewWriterSize(&syncingWriter{file: file}, FileBufferBytes), sum: crc32.New(CRC32C),
	}, nil
}

func (s *ChecksummedWriter) Write(b []byte) (int, error) {
	s.sum.Write(b)
	return s.buffer.Write(b)
}

// Commit appends the checksum and gives the file its final name. If it returns nil, the file is durable.
func (s *ChecksummedWriter) Commit() error {
	_, err := s.buffer.Write(binary.LittleEndian.AppendUint32(nil, s.sum.Sum32()))
	if err == nil {
		err = s.buffer.Flush()
	}
	if err == nil {
		err = s.file.Sync()
	}
	if err := errors.Join(err, s.file.Close()); err != nil {
		return err
	}
	if err := s.dir.Rename(s.temp, s.name); err != nil {
		return err
	}
	return s.dir.Sync()
}

// Discard removes the unfinished file.
func (s *ChecksummedWriter) Discard() error {
	return errors.Join(s.file.Close(), s.dir.Remove(s.temp))
}

// syncingWriter calls fsync on its file each time that it has written SyncBytes bytes.
type syncingWriter struct {
	file     File
	unsynced int
}

func (w *syncingWriter) Write(b []byte) (int, error) {
	n, err := w.file.Write(b)
	w.unsynced += n
	if err == nil && w.unsynced >= SyncBytes {
		w.unsynced = 0
		err = w.file.Sync()
	}
	return n, err
}

// VerifyChecksum reads a whole checksummed file and compares its checksum.
func VerifyChecksum(dir Dir, name string) error {
	body, err := OpenChecksummed(dir, name)
	if err != nil {
		return err
	}
	defer body.Close()
	if err := CheckContent(io.MultiReader(body, body.file), body.Size+checksumBytes); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// CheckContent reads a checksummed file of the given size, checksum included, from r and compares its checksum.
func CheckContent(r io.Reader, size int64) error {
	sum := crc32.New(CRC32C)
	last := make([]byte, checksumBytes)
	_, err := io.CopyN(sum, r, size-checksumBytes)
	if err == nil {
		_, err = io.ReadFull(r, last)
	}
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("the end is missing: %w", ErrDamaged)
	case err == nil && binary.LittleEndian.Uint32(last) != sum.Sum32():
		return fmt.Errorf("the checksum does not match: %w", ErrDamaged)
	}
	return err
}

// ChecksummedFile reads the content of a checksummed file, without the checksum at its end.
type ChecksummedFile struct {
	io.Reader
	file File
	Size int64 // size of the content, without the checksum
}

// OpenChecksummed opens a checksummed file. It does not compare the checksum: call VerifyChecksum first.
func OpenChecksummed(dir Dir, name string) (*ChecksummedFile, error) {
	file, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	size, err := file.Size()
	if err == nil && size < checksumBytes {
		err = ErrDamaged
	}
	if err != nil {
		file.Close()
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	size -= checksumBytes
	return &ChecksummedFile{Reader: io.LimitReader(file, size), file: file, Size: size}, nil
}

func (s *ChecksummedFile) Close() error { return s.file.Close() }

// RemoveTempFiles removes files that a crash left unfinished, and syncs the folder. Without the sync, a file that was
// renamed just before the process was killed would be visible now and gone after a power failure.
func RemoveTempFiles(dir Dir) error {
	names, err := dir.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		if strings.HasSuffix(name, TempSuffix) {
			if err := dir.Remove(name); err != nil {
				return err
			}
		}
	}
	return dir.Sync()
}

// ReplaceFile replaces the content of a file. After a crash the file has either the old or the new content.
func ReplaceFile(dir Dir, name string, data []byte) error {
	temp := name + TempSuffix
	if err := removeIfExists(dir, temp); err != nil {
		return err
	}
	f, err := dir.Append(temp)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := dir.Rename(temp, name); err != nil {
		return err
	}
	return dir.Sync()
}

func removeIfExists(dir Dir, name string) error {
	names, err := dir.Names()
	if err != nil || !slices.Contains(names, name) {
		return err
	}
	return dir.Remove(name)
}

package archive

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// An archive has two kinds of files. All integers are little-endian. A segment holds entries in log order:
//
//	magic [8] | shard uint32 | shards uint32 | before uint64 | chain uint32 | crc32c of these uint32
//	then for each entry: length uint32 | index uint64 | term uint64 | chain uint32 | entry
//
// The "shards" field is the cluster's initial number of shards. A replay of the directory (shard 0) needs it.
//
// The "before" field is the index of the entry or checkpoint that precedes the segment, or 0 at the start of the log.
//
// The "chain" field is a running CRC-32C over all records so far, which reveals a lost, moved or changed record. The
// indexes cannot reveal a loss: they have gaps anyway, because Raft's internal entries are not archived.
//
// A checkpoint is a checksummed file: magic [8] | shard uint32 | index uint64 | snapshot of the state machine.
const (
	segmentMagic     = "HFSEGM01"
	segmentSuffix    = ".seg" // the file is named after the index of the last entry before the segment
	checkpointMagic  = "HFBASE01"
	checkpointSuffix = ".base" // the file is named after the checkpoint's index

	segmentHeadBytes    = 8 + 4 + 4 + 8 + 4 + 4
	recordHeadBytes     = 4 + 8 + 8 + 4
	checkpointHeadBytes = 8 + 4 + 8

	// entryBytesMax is the largest length accepted in a record's header. It is several times the size of the largest
	// real entry, so a greater length means that the header is damaged.
	entryBytesMax = 16 << 20
)

// errTorn means that a record is incomplete, either because a crash interrupted the write or because the file is
// damaged.
var errTorn = errors.New("incomplete record")

// segmentHead is the header of a segment file. Before and Chain are the index and running checksum of the record that
// precedes the segment.
type segmentHead struct {
	Shard  holdfast.ShardID
	Shards uint32
	Before uint64
	Chain  uint32
}

func (h segmentHead) append(b []byte) []byte {
	at := len(b)
	b = append(b, segmentMagic...)
	b = binary.LittleEndian.AppendUint32(b, uint32(h.Shard))
	b = binary.LittleEndian.AppendUint32(b, h.Shards)
	b = binary.LittleEndian.AppendUint64(b, h.Before)
	b = binary.LittleEndian.AppendUint32(b, h.Chain)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[at:], disk.CRC32C))
}

// Record is one archived entry. Entry is valid until the next record is read.
type Record struct {
	Index, Term uint64
	Entry       []byte
}

// append appends the encoded record to b. It takes the running checksum of the previous record, and returns the updated
// one.
func (r Record) append(b []byte, chain uint32) ([]byte, uint32) {
	at := len(b)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(r.Entry)))
	b = binary.LittleEndian.AppendUint64(b, r.Index)
	b = binary.LittleEndian.AppendUint64(b, r.Term)
	chain = crc32.Update(chain, disk.CRC32C, b[at:])
	chain = crc32.Update(chain, disk.CRC32C, r.Entry)
	b = binary.LittleEndian.AppendUint32(b, chain)
	return append(b, r.Entry...), chain
}

// segmentReader reads one file (segment) of the archive from its beginning.
type segmentReader struct {
	r         *bufio.Reader
	head      segmentHead
	chain     uint32 // running checksum up to the last record
	lastIndex uint64 // index of the last record; head.Before if there is none
	end       int64  // offset of the end of the last record
	entry     []byte // buffer reused for each record
}

func newSegmentReader(r io.Reader) (*segmentReader, error) {
	s := &segmentReader{r: bufio.NewReaderSize(r, disk.FileBufferBytes), end: segmentHeadBytes}
	b := make([]byte, segmentHeadBytes)
	if _, err := io.ReadFull(s.r, b); err != nil {
		return nil, asTorn(err)
	}
	body := b[:segmentHeadBytes-4]
	sum := binary.LittleEndian.Uint32(b[segmentHeadBytes-4:])
	if string(b[:8]) != segmentMagic || crc32.Checksum(body, disk.CRC32C) != sum {
		return nil, fmt.Errorf("%w: the file does not begin with a segment head", errTorn)
	}
	s.head = segmentHead{
		Shard: holdfast.ShardID(binary.LittleEndian.Uint32(b[8:])), Shards: binary.LittleEndian.Uint32(b[12:]),
		Before: binary.LittleEndian.Uint64(b[16:]), Chain: binary.LittleEndian.Uint32(b[24:]),
	}
	s.chain = s.head.Chain
	s.lastIndex = s.head.Before
	return s, nil
}

// next reads one record, whose Entry is valid until the next call. It returns io.EOF at the end of the file, and
// errTorn if the record is incomplete.
func (s *segmentReader) next() (Record, error) {
	var b [recordHeadBytes]byte
	if _, err := io.ReadFull(s.r, b[:]); errors.Is(err, io.EOF) {
		return Record{}, io.EOF
	} else if err != nil {
		return Record{}, asTorn(err)
	}
	length := binary.LittleEndian.Uint32(b[:])
	r := Record{Index: binary.LittleEndian.Uint64(b[4:]), Term: binary.LittleEndian.Uint64(b[12:])}
	if length > entryBytesMax || r.Index <= s.lastIndex {
		return Record{}, fmt.Errorf("%w after entry %d", errTorn, s.lastIndex)
	}
	s.entry = slices.Grow(s.entry[:0], int(length))
	r.Entry = s.entry[:length]
	if _, err := io.ReadFull(s.r, r.Entry); err != nil {
		return Record{}, asTorn(err)
	}
	chain := crc32.Update(s.chain, disk.CRC32C, b[:20])
	chain = crc32.Update(chain, disk.CRC32C, r.Entry)
	if chain != binary.LittleEndian.Uint32(b[20:]) {
		return Record{}, fmt.Errorf("%w after entry %d: the checksum does not match", errTorn, s.lastIndex)
	}
	s.chain = chain
	s.lastIndex = r.Index
	s.end += recordHeadBytes + int64(length)
	return r, nil
}

// asTorn turns an unexpected end of the file into errTorn (incomplete record), and returns other errors unchanged.
func asTorn(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errTorn
	}
	return err
}

func segmentName(before uint64) string   { return fmt.Sprintf("%020d%s", before, segmentSuffix) }
func checkpointName(index uint64) string { return fmt.Sprintf("%020d%s", index, checkpointSuffix) }

// parseFileName returns the log index in the name of a segment or checkpoint file, or false if the name does not match.
func parseFileName(name, suffix string) (uint64, bool) {
	digits, ok := strings.CutSuffix(name, suffix)
	n, err := strconv.ParseUint(digits, 10, 64)
	return n, ok && err == nil && len(digits) == 20
}

// openCheckpoint opens a checkpoint, a snapshot stored in the archive. It verifies the checksum and skips the header.
func openCheckpoint(dir disk.Dir, shard holdfast.ShardID, index uint64) (*disk.ChecksummedFile, error) {
	name := checkpointName(index)
	if err := disk.VerifyChecksum(dir, name); err != nil {
		return nil, err
	}
	body, err := disk.OpenChecksummed(dir, name)
	if err != nil {
		return nil, err
	}
	b := make([]byte, checkpointHeadBytes)
	_, err = io.ReadFull(body, b)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("%s is too short: %w", name, disk.ErrDamaged)
	}
	if err == nil &&
		(string(b[:8]) != checkpointMagic || binary.LittleEndian.Uint32(b[8:]) != uint32(shard) || binary.LittleEndian.Uint64(b[12:]) != index) {
		err = fmt.Errorf("%s is not a checkpoint of shard %d at index %d: %w", name, shard, index, disk.ErrDamaged)
	}
	if err != nil {
		body.Close()
		return nil, err
	}
	return body, nil
}

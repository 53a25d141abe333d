// Package frame writes and reads the byte stream of a snapshot: length-prefixed frames, each with a checksum. A Reader
// verifies a frame's checksum before it returns any of its bytes. It never allocates memory on the basis of a length
// field alone, so a damaged snapshot cannot exhaust the memory.
package frame

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/invariant"
)

// A snapshot is a sequence of frames, written and read in one pass through a buffer of 64 KiB. A frame is
//
//	part uint8 | length uint32 | payload | crc32c uint32 over all of these
//
// A snapshot is divided into numbered parts, such as the holds or the buyers. Each part starts a new frame and may span
// many. Within a part, a record is a group of fields that is never split between frames. The last frame has the part
// number End. That frame contains the total length and the crc32c of all earlier frames, so that missing, repeated or
// reordered frames are detected. Integers are little-endian.

const (
	HeadBytes = 1 + 4 // size of a frame's header: part and length
	SumBytes  = 4     // size of a frame's checksum

	// The writer starts a new frame once the payload reaches frameBytes. It never splits a record, so a payload can
	// exceed that size by up to recordBytesMax.
	frameBytes      = 64 << 10
	recordBytesMax  = 1 << 10
	payloadBytesMax = frameBytes + recordBytesMax

	// TakeMax is the largest number of bytes that one call to Reader.Take can return.
	TakeMax = 64
)

// End is the special part number that marks the last frame of a snapshot.
const End uint8 = 255

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Writer writes a snapshot as a sequence of checksummed blocks (frames). After the first error it writes nothing, and
// Finish returns the error.
type Writer struct {
	w       io.Writer
	frame   []byte // the frame being built, including its header; empty if no frame is open
	part    uint8
	written int64
	sum     uint32 // checksum of all bytes written
	err     error
}

func NewWriter(w io.Writer) *Writer {
	return &Writer{w: w, frame: make([]byte, 0, HeadBytes+payloadBytesMax+SumBytes)}
}

// Begin writes out the current frame and starts the given part of the snapshot, such as the holds or the buyers.
func (f *Writer) Begin(part uint8) {
	f.flush()
	f.part = part
	f.open()
}

func (f *Writer) open() { f.frame = append(f.frame[:0], f.part, 0, 0, 0, 0) }

// Record starts a group of fields that must stay in one frame, at most recordBytesMax bytes long. If the current frame
// is full, it starts a new one.
func (f *Writer) Record() {
	if len(f.frame) >= HeadBytes+frameBytes {
		f.flush()
		f.open()
	}
}

func (f *Writer) U8(v uint8)   { f.frame = append(f.frame, v) }
func (f *Writer) U16(v uint16) { f.frame = binary.LittleEndian.AppendUint16(f.frame, v) }
func (f *Writer) U32(v uint32) { f.frame = binary.LittleEndian.AppendUint32(f.frame, v) }
func (f *Writer) U64(v uint64) { f.frame = binary.LittleEndian.AppendUint64(f.frame, v) }

func (f *Writer) Bool(v bool) {
	if v {
		f.U8(1)
	} else {
		f.U8(0)
	}
}

// Bytes appends b to the current record.
func (f *Writer) Bytes(b []byte) { f.frame = append(f.frame, b...) }

// Long writes any number of bytes, as several records if necessary.
func (f *Writer) Long(b []byte) {
	for len(b) > 0 {
		f.Record()
		n := min(len(b), recordBytesMax)
		f.Bytes(b[:n])
		b = b[n:]
	}
}

func (f *Writer) flush() {
	if len(f.frame) == 0 {
		return
	}
	if len(f.frame) > HeadBytes+payloadBytesMax {
		invariant.Fail("a snapshot frame has %d bytes: a record exceeds the limit", len(f.frame))
	}
	binary.LittleEndian.PutUint32(f.frame[1:], uint32(len(f.frame)-HeadBytes))
	f.frame = binary.LittleEndian.AppendUint32(f.frame, crc32.Checksum(f.frame, castagnoli))
	if f.err == nil {
		var n int
		n, f.err = f.w.Write(f.frame)
		f.written += int64(n)
		f.sum = crc32.Update(f.sum, castagnoli, f.frame)
	}
	f.frame = f.frame[:0]
}

// Finish writes the last frame and returns the number of bytes written in total.
func (f *Writer) Finish() (int64, error) {
	f.Begin(End)
	f.U64(uint64(f.written))
	f.U32(f.sum)
	f.flush()
	return f.written, f.err
}

// Reader reads a snapshot's fields from its checksummed blocks (frames). After the first error, every read returns
// zero, and Finish returns that error.
type Reader struct {
	r           io.Reader
	frame       []byte // buffer for one frame
	rest        []byte // unread payload of the current frame
	part        uint8  // the part being read
	alternative uint8  // while BeginEither runs, the other acceptable part number; otherwise 0
	partName    func(part uint8) string
	read        int64  // total size of the frames read so far, in bytes
	sum         uint32 // running checksum of the frames read so far
	err         error
	zeros       [TakeMax]byte // what Take returns after an error
}

// NewReader returns a Reader that reads a snapshot from r. The callback names the snapshot's numbered parts, such as
// the holds or the buyers, in error messages.
func NewReader(r io.Reader, partName func(part uint8) string) *Reader {
	return &Reader{r: r, partName: partName, frame: make([]byte, HeadBytes+payloadBytesMax+SumBytes)}
}

// Fail records an error, unless one is already recorded.
func (f *Reader) Fail(format string, args ...any) {
	if f.err == nil {
		f.err = &holdfast.Error{
			Kind:  holdfast.Invalid,
			Op:    "restore",
			Field: f.partName(f.part),
			Message: fmt.Sprintf(
				format,
				args...) + fmt.Sprintf(
				" (in the frame before byte %d); do not use this snapshot: take another one, or the snapshot of another member",
				f.read),
		}
	}
}

// Begin starts reading the snapshot's next part, such as the holds. It records an error if the part's number differs.
func (f *Reader) Begin(part uint8) {
	if len(f.rest) > 0 {
		f.Fail("%d unexpected bytes at the end of a part", len(f.rest))
	}
	f.part = part
	f.next()
}

// BeginEither starts reading the snapshot's next part, such as the holds or the buyers, and returns that part's number.
// It records an error if the number matches neither argument.
func (f *Reader) BeginEither(one, other uint8) uint8 {
	f.alternative = other
	f.Begin(one)
	f.alternative = 0
	return f.part
}

func (f *Reader) next() {
	f.rest = nil
	if f.err != nil {
		return
	}
	head := f.frame[:HeadBytes]
	if !f.fill(head) {
		return
	}
	n := binary.LittleEndian.Uint32(head[1:])
	if n > payloadBytesMax {
		f.Fail("a frame has %d bytes, at most %d are allowed", n, payloadBytesMax)
		return
	}
	whole := f.frame[:HeadBytes+int(n)+SumBytes]
	if !f.fill(whole[HeadBytes:]) {
		return
	}
	payload := whole[:len(whole)-SumBytes]
	sum := binary.LittleEndian.Uint32(whole[len(whole)-SumBytes:])
	if crc32.Checksum(payload, castagnoli) != sum {
		f.Fail("wrong checksum: the snapshot is damaged")
		return
	}
	if f.alternative != 0 && payload[0] == f.alternative {
		f.part = f.alternative
	}
	if payload[0] != f.part {
		f.Fail("found a frame of the part %s", f.partName(payload[0]))
		return
	}
	f.rest = payload[HeadBytes:]
	if f.part != End {
		f.read += int64(len(whole))
		f.sum = crc32.Update(f.sum, castagnoli, whole)
	}
}

func (f *Reader) fill(b []byte) bool {
	_, err := io.ReadFull(f.r, b)
	switch err {
	case nil:
		return true
	case io.EOF, io.ErrUnexpectedEOF:
		f.Fail("the snapshot is incomplete")
	default:
		f.err = fmt.Errorf("restore: %w", err)
	}
	return false
}

// Take returns the next n bytes, which must all lie in one frame. n must not exceed TakeMax.
func (f *Reader) Take(n int) []byte {
	if len(f.rest) == 0 {
		f.next()
	}
	if len(f.rest) < n {
		f.Fail("a frame ends within a field")
		return f.zeros[:n]
	}
	b := f.rest[:n:n]
	f.rest = f.rest[n:]
	return b
}

func (f *Reader) U8() uint8    { return f.Take(1)[0] }
func (f *Reader) U16() uint16  { return binary.LittleEndian.Uint16(f.Take(2)) }
func (f *Reader) U32() uint32  { return binary.LittleEndian.Uint32(f.Take(4)) }
func (f *Reader) U64() uint64  { return binary.LittleEndian.Uint64(f.Take(8)) }
func (f *Reader) ID() [16]byte { return [16]byte(f.Take(16)) }

func (f *Reader) Bool() bool {
	v := f.U8()
	if v > 1 {
		f.Fail("a flag has the value %d", v)
	}
	return v == 1
}

// Payload returns the unread payload of the current frame.
func (f *Reader) Payload() []byte { return f.rest }

// Failed reports whether an error has occurred.
func (f *Reader) Failed() bool { return f.err != nil }

// Bytes reads the next len(b) bytes of the snapshot into b.
func (f *Reader) Bytes(b []byte) {
	for len(b) > 0 {
		n := min(len(b), TakeMax)
		copy(b, f.Take(n))
		b = b[n:]
	}
}

// Long reads n bytes that Writer.Long wrote. It allocates memory only as the bytes arrive, so that a corrupted value of
// n cannot exhaust the memory.
func (f *Reader) Long(n int) (b []byte) {
	for len(b) < n && f.err == nil {
		if len(f.rest) == 0 {
			f.next()
		}
		part := f.rest[:min(n-len(b), len(f.rest))]
		b = append(b, part...)
		f.rest = f.rest[len(part):]
	}
	return b
}

// Count reads a number of items, and records an error if it exceeds max. itemName names the items in the
// error message.
func (f *Reader) Count(itemName string, max int) int {
	n := f.U32()
	if uint64(n) > uint64(max) {
		f.Fail("%d %s, at most %d are allowed", n, itemName, max)
	}
	if f.err != nil {
		return 0
	}
	return int(n)
}

// Finish reads the last frame and checks that the stream ends there.
func (f *Reader) Finish() error {
	f.Begin(End)
	read := f.U64()
	sum := f.U32()
	if read != uint64(f.read) || sum != f.sum || len(f.rest) > 0 {
		f.Fail("frames are missing, repeated or out of order")
	}
	if f.err == nil {
		if n, err := f.r.Read(f.frame[:1]); n > 0 || err != io.EOF {
			f.Fail("unexpected bytes after the end")
		}
	}
	return f.err
}

// Text writes a string with its length, as a record of its own.
func (f *Writer) Text(text string) {
	f.Record()
	f.U32(uint32(len(text)))
	f.Long([]byte(text))
}

// Text reads what Writer.Text has written. It fails if the string has more than bytesMax bytes.
func (f *Reader) Text(bytesMax int) string {
	return string(f.Long(f.Count("bytes of a text", bytesMax)))
}

// Package frame writes and reads the byte stream of a snapshot: length-prefixed frames, each with a checksum. A Reader
// verifies a frame's checksum before it returns any of its bytes. It never allocates memory on the basis of a length
// field alone, so a damaged snapshot cannot exhaust the memory.
package frame

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// A snapshot is a sequence of frames, written and read in one pass. A frame is
//
//	kind uint8 | length uint32 | payload | crc32c uint32 over all of these
//
// The last frame has the kind End. That frame contains the total length and the crc32c of all earlier frames, so that
// missing, repeated or reordered frames are detected. Integers are little-endian.

const (
	HeadBytes       = 1 + 4 // size of a frame's header: kind and length
	SumBytes        = 4     // size of a frame's checksum
	PayloadBytesMax = 96 << 10

	// LastBytes is the size of the last frame.
	LastBytes = HeadBytes + 8 + 4 + SumBytes
)

// End is the kind of the last frame of a snapshot.
const End uint8 = 255

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrDamaged is in the chain of every error that is caused by the bytes, and not by reading them.
var ErrDamaged = errors.New("the snapshot is damaged")

// Append appends one frame to b.
func Append(b []byte, kind uint8, payload []byte) []byte {
	start := len(b)
	b = append(b, kind)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(payload)))
	b = append(b, payload...)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// totals are the length and the checksum of the frames so far.
type totals struct {
	bytes int64
	sum   uint32
}

func (t *totals) add(b []byte) {
	t.bytes += int64(len(b))
	t.sum = crc32.Update(t.sum, castagnoli, b)
}

// payload returns what the last frame says.
func (t *totals) payload() []byte {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(nil, uint64(t.bytes)), t.sum)
}

// Writer writes frames. After the first error it writes nothing, and Finish returns the error.
type Writer struct {
	w       io.Writer
	written totals
	err     error
}

func NewWriter(w io.Writer) *Writer { return &Writer{w: w} }

// Write writes one frame. The payload may have up to PayloadBytesMax bytes.
func (f *Writer) Write(kind uint8, payload []byte) {
	if len(payload) > PayloadBytesMax {
		f.err = fmt.Errorf("a snapshot frame has %d bytes: a record exceeds the limit", len(payload))
	}
	head := binary.LittleEndian.AppendUint32([]byte{kind}, uint32(len(payload)))
	sum := crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, payload)
	for _, b := range [][]byte{head, payload, binary.LittleEndian.AppendUint32(nil, sum)} {
		if f.err == nil {
			var n int
			n, f.err = f.w.Write(b)
			f.written.add(b[:n])
		}
	}
}

// Finish writes the last frame and returns the number of bytes written in total.
func (f *Writer) Finish() (int64, error) {
	f.Write(End, f.written.payload())
	return f.written.bytes, f.err
}

// IsComplete reports whether frames ends with the last frame of a stream of this length. It takes constant time, and
// does not look at the earlier frames.
func IsComplete(frames []byte) bool {
	before := len(frames) - LastBytes
	return before >= 0 && IsLast(frames[before:], before)
}

// IsLast is IsComplete for a caller that has only the final LastBytes of the frames, and knows how many bytes came before.
func IsLast(last []byte, before int) bool {
	claimed := totals{bytes: int64(before), sum: binary.LittleEndian.Uint32(last[HeadBytes+8:])}
	return string(last) == string(Append(nil, End, claimed.payload()))
}

// Reader reads frames.
type Reader struct {
	r     io.Reader
	frame []byte // buffer for one frame
	read  totals
}

func NewReader(r io.Reader) *Reader {
	return &Reader{r: r, frame: make([]byte, HeadBytes+PayloadBytesMax+SumBytes)}
}

// Offset returns the size of the frames that Next has returned.
func (f *Reader) Offset() int64 { return f.read.bytes }

// Next returns the next frame. The payload is valid until the next call. At the last frame, Next checks that the stream
// is complete and ends there, and returns the kind End without a payload.
func (f *Reader) Next() (kind uint8, payload []byte, err error) {
	head := f.frame[:HeadBytes]
	if err := f.fill(head); err != nil {
		return 0, nil, err
	}
	n := binary.LittleEndian.Uint32(head[1:])
	if n > PayloadBytesMax {
		return 0, nil, fmt.Errorf("%w: a frame has %d bytes, at most %d are allowed", ErrDamaged, n, PayloadBytesMax)
	}
	whole := f.frame[:HeadBytes+int(n)+SumBytes]
	if err := f.fill(whole[HeadBytes:]); err != nil {
		return 0, nil, err
	}
	summed := whole[:len(whole)-SumBytes]
	if crc32.Checksum(summed, castagnoli) != binary.LittleEndian.Uint32(whole[len(summed):]) {
		return 0, nil, fmt.Errorf("%w: wrong checksum", ErrDamaged)
	}
	if head[0] == End {
		return End, nil, f.finish(summed[HeadBytes:])
	}
	f.read.add(whole)
	return head[0], summed[HeadBytes:], nil
}

func (f *Reader) fill(b []byte) error {
	_, err := io.ReadFull(f.r, b)
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%w: it is incomplete", ErrDamaged)
	}
	return err
}

func (f *Reader) finish(payload []byte) error {
	if string(payload) != string(f.read.payload()) {
		return fmt.Errorf("%w: frames are missing, repeated or out of order", ErrDamaged)
	}
	if n, err := f.r.Read(f.frame[:1]); n > 0 || err != io.EOF {
		return fmt.Errorf("%w: unexpected bytes after the end", ErrDamaged)
	}
	return nil
}

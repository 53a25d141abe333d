package ballot

// This file reads JSON Lines, strictly enough that no other program can understand a line differently.

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"unicode/utf8"
)

type reader struct {
	in   *bufio.Reader
	line int       // the number of the last line that was read
	text []byte    // that line
	hash hash.Hash // of all lines that were read
}

func newReader(r io.Reader) *reader {
	return &reader{in: bufio.NewReaderSize(&stickyReader{Reader: r}, 64<<10), hash: sha256.New()}
}

// A stickyReader repeats its first error, which bufio reports only once. A failed read must not pass for the end of the file.
type stickyReader struct {
	io.Reader
	err error
}

func (s *stickyReader) Read(p []byte) (n int, err error) {
	if s.err == nil {
		n, s.err = s.Reader.Read(p)
	}
	return n, s.err
}

// fail returns an error about the last line that was read.
func (r *reader) fail(field, format string, args ...any) error {
	return &RecordError{r.line, field, fmt.Sprintf(format, args...)}
}

func (r *reader) atEnd() bool {
	_, err := r.in.Peek(1)
	return err == io.EOF
}

// nextIs reports whether the next line is of a kind, such as "date".
func (r *reader) nextIs(kind string) bool {
	start, _ := r.in.Peek(len(kind) + len(`{"":`)) // next reports the error
	return string(start) == `{"`+kind+`":`
}

// next reads a line, which must be of a kind. It returns what is between `{"kind":` and the last brace, until the next call.
func (r *reader) next(kind string) ([]byte, error) {
	isKind := r.nextIs(kind)
	r.line++
	r.text = r.text[:0]
	for err := bufio.ErrBufferFull; err != nil; {
		var part []byte
		part, err = r.in.ReadSlice('\n')
		r.text = append(r.text, part...)
		switch {
		case len(r.text) > lineBytesMax:
			return nil, r.fail(kind, "the line has more than %d bytes", lineBytesMax)
		case err == io.EOF:
			return nil, r.fail(kind, "the file ends before this line is complete")
		case err != nil && err != bufio.ErrBufferFull:
			return nil, fmt.Errorf("reading line %d of the record: %w", r.line, err)
		}
	}
	r.hash.Write(r.text)
	body, isClosed := bytes.CutSuffix(r.text, []byte("}\n"))
	if !isKind || !isClosed {
		return nil, r.fail(kind, `expected {"%s":…} and a line feed, but found %.40q`, kind, r.text)
	}
	return body[len(kind)+len(`{"":`):], nil
}

// read decodes the next line, which must be of a kind.
func (r *reader) read(kind string, into any) error {
	body, err := r.next(kind)
	if err != nil {
		return err
	}
	return r.decode(kind, body, into)
}

func (r *reader) decode(kind string, text []byte, into any) error {
	err := decode(text, into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		return r.fail(kind+"."+wrong.Field, "it cannot be this %.40s", wrong.Value)
	}
	if err != nil {
		return r.fail(kind, "%.200s", err.Error())
	}
	return nil
}

// decode reads exactly one JSON value, which has no unknown fields.
func decode(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	switch err := d.Decode(into); {
	case err != nil:
		return err
	case len(bytes.TrimSpace(text[d.InputOffset():])) > 0:
		return errors.New("more follows the object")
	case !utf8.Valid(text):
		return errors.New("it is not UTF-8")
	}
	return checkKeys(text)
}

// checkKeys refuses repeated keys in valid JSON, and other spellings of a key. Package json accepts both, so a forger could
// otherwise show one value to this program and another to a reader.
func checkKeys(text []byte) error {
	var keys [][]byte // of the open objects
	var starts []int  // for each open object, where its keys begin
	var last []byte   // the last string
	isOdd := func(c rune) bool { return c != '_' && (c < 'a' || c > 'z') }
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{':
			starts = append(starts, len(keys))
		case '}':
			keys = keys[:starts[len(starts)-1]]
			starts = starts[:len(starts)-1]
		case '"':
			from := i + 1
			for i++; text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
			last = text[from:i]
		case ':':
			isRepeated := slices.ContainsFunc(keys[starts[len(starts)-1]:], func(k []byte) bool { return bytes.Equal(k, last) })
			if isRepeated || bytes.ContainsFunc(last, isOdd) {
				return fmt.Errorf("field %q is repeated or misspelt", last)
			}
			keys = append(keys, last)
		}
	}
	return nil
}

// decodeHex reports whether text is exactly len(to) bytes in lower-case hex, and copies them.
func decodeHex(to []byte, text string) bool {
	raw, err := hex.DecodeString(text)
	copy(to, raw)
	return err == nil && hex.EncodeToString(to) == text
}

// Package spreadsheet reads the text files that spreadsheet programs save: CSV with commas, semicolons or tabs, in UTF-8
// or in UTF-16 with a byte order mark. It refuses other encodings, because their bytes do not say which letters are
// meant: 0xDC is Ü in Western Europe and Ь in Russia.
package spreadsheet

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/runes"
	"golang.org/x/text/transform"
)

const (
	// headBytes is how much of a file is searched for its separator.
	headBytes = 4096
	// BytesMax limits a file's size. It allows a million lines with a dozen columns.
	BytesMax = 256 << 20

	advice = `save the file as "CSV UTF-8"`
)

// Reader reads the lines of one file. It is not safe for concurrent use.
type Reader struct {
	lines   *csv.Reader
	limit   *io.LimitedReader
	skipped int // lines before those that the csv.Reader sees
	line    int
}

// NewReader detects the encoding and the separator of a file. It fails if the file is no text.
func NewReader(in io.Reader) (*Reader, error) {
	r := &Reader{limit: &io.LimitedReader{R: in, N: BytesMax + 1}}
	text := bufio.NewReaderSize(transform.NewReader(r.limit, unicode.BOMOverride(transform.Nop)), headBytes)
	head, err := text.Peek(headBytes)
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case bytes.HasPrefix(head, []byte("PK\x03\x04")), bytes.HasPrefix(head, []byte("\xD0\xCF\x11\xE0")):
		return nil, errors.New("this is a workbook, not a text file: " + advice)
	}
	separator := separatorOf(head)
	if bytes.HasPrefix(head, []byte("sep=")) { // a first line that tells Excel the separator
		r.skipped = 1
		if _, err := text.ReadSlice('\n'); err != nil {
			return nil, errors.New("line 1: nothing follows the separator")
		}
	} else if !bytes.Contains(head, []byte("\n")) && bytes.Contains(head, []byte("\r")) { // "CSV (Macintosh)"
		text = bufio.NewReader(transform.NewReader(text, runes.Map(func(r rune) rune {
			if r == '\r' {
				return '\n'
			}
			return r
		})))
	}
	r.lines = csv.NewReader(text)
	r.lines.Comma = separator
	r.lines.FieldsPerRecord = -1
	r.lines.ReuseRecord = true
	return r, nil
}

// separatorOf returns the first comma, semicolon or tab outside of quotes.
func separatorOf(head []byte) rune {
	quoted := false
	for _, c := range head {
		if c == '"' {
			quoted = !quoted
		} else if !quoted && (c == ',' || c == ';' || c == '\t') {
			return rune(c)
		}
	}
	return ','
}

// Read returns the cells of the next line that has any text, without the spaces around them, or io.EOF. The slice is
// valid until the next call. After any error, the rest of the file cannot be trusted. Errors name the line.
func (r *Reader) Read() (cells []string, err error) {
	for empty := true; empty; {
		cells, err = r.lines.Read()
		syntax, broken := errors.AsType[*csv.ParseError](err)
		switch {
		case r.limit.N == 0:
			return nil, fmt.Errorf("the file has more than %d MiB", BytesMax>>20)
		case broken:
			return nil, fmt.Errorf("line %d: %w", syntax.Line+r.skipped, syntax.Err)
		case err != nil:
			return nil, err
		}
		r.line, _ = r.lines.FieldPos(0)
		for i, cell := range cells {
			// ContainsRune finds bytes that are no UTF-8 too. Zero bytes are a sign of UTF-16 or UTF-32.
			if strings.ContainsRune(cell, utf8.RuneError) || strings.ContainsRune(cell, 0) {
				return nil, fmt.Errorf("line %d is not in UTF-8, or has damaged letters: %s", r.Line(), advice)
			}
			cells[i] = strings.TrimSpace(cell)
			empty = empty && cells[i] == ""
		}
	}
	return cells, nil
}

// Line returns the number of the line that Read returned last, from 1.
func (r *Reader) Line() int { return r.line + r.skipped }

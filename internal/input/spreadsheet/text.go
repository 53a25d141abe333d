package spreadsheet

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// This file reads text with separators.

const (
	separators = ",;\t"
	// headBytes is how much of a text is searched for its separator.
	headBytes = 64 << 10
)

// separatorLine matches a first line that tells Excel the separator.
var separatorLine = regexp.MustCompile(`^"?sep=([,;\t|])"?[,;\t]*\r?\n`)

type textFile struct {
	data        []byte
	encoding    encoding.Encoding
	mayBePasted bool
}

// open returns the text in UTF-8. Each of its lines ends in a line feed.
func (f textFile) open() io.Reader {
	text := transform.NewReader(bytes.NewReader(f.data), unicode.BOMOverride(f.encoding.NewDecoder()))
	return lineFeeds{bufio.NewReader(text)}
}

// lineFeeds replaces each lone carriage return, with which "CSV (Macintosh)" ends a line.
type lineFeeds struct{ in *bufio.Reader }

func (l lineFeeds) Read(p []byte) (int, error) {
	n, err := l.in.Read(p)
	for rest := p[:n]; ; {
		at := bytes.IndexByte(rest, '\r')
		if at < 0 {
			return n, err
		}
		next := rest[at+1:]
		if len(next) == 0 {
			next, _ = l.in.Peek(1) // the decoder repeats its error for the next Read
		}
		if len(next) == 0 || next[0] != '\n' {
			rest[at] = '\n'
		}
		rest = rest[at+1:]
	}
}

// sheets returns the text once for each separator that it may have, the likeliest first.
func (f textFile) sheets(rowsMax int) (sheets []sheet, _ error) {
	head, err := io.ReadAll(io.LimitReader(f.open(), headBytes))
	if err != nil {
		return nil, err
	}
	if match := separatorLine.FindSubmatch(head); match != nil {
		return []sheet{{rows: f.rows(match[1][0], 1)}}, f.measure(string(match[1]), rowsMax)
	}
	likely := likelySeparators(head)
	hasCommonRival := len(likely) > 1 && 2*bytes.Count(head, likely[1:2]) >= bytes.Count(head, []byte("\n"))
	if f.mayBePasted && likely[0] == ',' && hasCommonRival {
		likely = append(likely[1:], ',')
	}
	for _, separator := range likely {
		sheets = append(sheets, sheet{rows: f.rows(separator, 0)})
	}
	return sheets, f.measure(string(likely), rowsMax)
}

// likelySeparators returns those that occur outside of quotes, or else a comma. They are ordered by the number of lines that
// have them, and then by the number of lines in which they come first.
func likelySeparators(head []byte) (found []byte) {
	var lines, firsts [256]int
	var inLine []byte
	isQuoted := false
	for _, c := range head {
		switch {
		case c == '"':
			isQuoted = !isQuoted
		case isQuoted:
		case c == '\n':
			inLine = inLine[:0]
		case strings.IndexByte(separators, c) >= 0 && !slices.Contains(inLine, c):
			if len(inLine) == 0 {
				firsts[c]++
			}
			lines[c]++
			inLine = append(inLine, c)
		}
	}
	found = slices.DeleteFunc([]byte(separators), func(c byte) bool { return lines[c] == 0 })
	if len(found) == 0 {
		return []byte{','}
	}
	slices.SortStableFunc(found, func(a, b byte) int { return cmp.Or(lines[b]-lines[a], firsts[b]-firsts[a]) })
	return found
}

// measure checks the limits, whichever of the given separators the text has. encoding/csv has no limits of its own, and takes
// about 70 bytes for each cell of a line.
func (f textFile) measure(separators string, rowsMax int) error {
	var isSeparator [256]bool
	for _, c := range []byte(separators) {
		isSeparator[c] = true
	}
	count := tally{filledMax: rowsMax}
	line := 1 // where the row begins
	var columns, size int
	var isQuoted, isFilled bool
	return eachChunk(f.open(), func(chunk []byte) error {
		for _, c := range chunk {
			size++
			switch {
			case size > RowBytesMax && isQuoted:
				return fmt.Errorf("line %d has a quote that is not closed", line)
			case size > RowBytesMax:
				return errRowBytes(line)
			case c == '"':
				isQuoted = !isQuoted
			case c == '\n':
				count.rows++
				if !isQuoted {
					line = count.rows + 1
					columns = 0
					size = 0
					isFilled = false
				}
			case isSeparator[c] && !isQuoted:
				count.cells++
				columns++
				if columns == ColumnsMax {
					return errColumns(line)
				}
			case !isFilled && c > ' ':
				isFilled = true
				count.filled++
			}
		}
		return count.err()
	})
}

// rows parses the text, and leaves out the given number of lines at its top.
func (f textFile) rows(separator byte, skipped int) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		lines := csv.NewReader(f.open())
		lines.Comma = rune(separator)
		lines.FieldsPerRecord = -1
		lines.ReuseRecord = true
		lines.LazyQuotes = f.mayBePasted
		lines.TrimLeadingSpace = separator != '\t' // it would take tabs too
		var row Row
		for {
			err := f.readRow(lines, &row)
			switch {
			case err == io.EOF:
				return
			case err != nil:
				yield(Row{}, err)
				return
			case row.Line > skipped && row.Len() > 0 && !yield(row, nil):
				return
			}
		}
	}
}

func (f textFile) readRow(lines *csv.Reader, row *Row) error {
	fields, err := lines.Read()
	if syntax, ok := errors.AsType[*csv.ParseError](err); ok {
		return fmt.Errorf(`line %d has a quote that is not closed, or one inside a cell that is not written as "": %s`,
			syntax.StartLine, saveAgain)
	} else if err != nil {
		return err
	}
	row.Line, _ = lines.FieldPos(0)
	row.fields = len(fields)
	row.cells = row.cells[:0]
	for column, text := range fields {
		// ContainsRune finds bytes that are no UTF-8 too. Zero bytes are a sign of UTF-16 or UTF-32.
		if strings.ContainsRune(text, utf8.RuneError) || strings.ContainsRune(text, 0) {
			return errEncoding(row.Line, f.encoding)
		}
		row.add(column, unescape(trim(text)))
	}
	return nil
}

func unescape(text string) string {
	switch {
	case len(text) > 1 && text[0] == '\'' && strings.ContainsRune("=+-@", rune(text[1])):
		return text[1:]
	case len(text) > 3 && strings.HasPrefix(text, `="`) && strings.HasSuffix(text, `"`):
		return text[2 : len(text)-1]
	}
	return text
}

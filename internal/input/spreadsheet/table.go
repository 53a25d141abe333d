package spreadsheet

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"

	"github.com/xuri/excelize/v2"
)

// This file reads a whole table, from a text file or from a workbook.

// Table is a worksheet, or the lines of a text file. It is not safe for concurrent use.
type Table struct {
	// Rows yields each row that has any text, without the spaces around its cells. It can be used once. An error ends it.
	Rows iter.Seq2[Row, error]
	// IsNumber reports whether a workbook stores a cell as a number. It may load the whole worksheet. Columns count from 0.
	IsNumber func(line, column int) bool
}

// Row has the cells of a line, which counts from 1. They are valid until the next row is read.
type Row struct {
	Line  int
	Cells []string
}

// UnpackedBytesMax limits the contents of a workbook.
const UnpackedBytesMax = 256 << 20

func isWorkbook(data []byte) bool { return bytes.HasPrefix(data, []byte("PK\x03\x04")) }

// MemoryBytes estimates what Tables needs.
func MemoryBytes(data []byte) int64 {
	const timesUnpacked = 3
	var unpacked uint64
	if archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data))); err == nil {
		for _, file := range archive.File {
			unpacked += min(file.UncompressedSize64, UnpackedBytesMax)
		}
	}
	return timesUnpacked * max(int64(min(unpacked, UnpackedBytesMax)), int64(len(data)))
}

// Tables returns the worksheets of an XLSX file, or the one table of a text file. Cells of a workbook have the text that a
// spreadsheet shows, with dates in the standard format as 2031-03-14. A text file loses the escapes that keep spreadsheets from
// reading a cell as a formula or a number: '=x and ="0123".
func Tables(data []byte) ([]Table, error) {
	if !isWorkbook(data) {
		reader, err := NewReader(bytes.NewReader(data))
		if err != nil {
			return nil, err
		}
		return []Table{{Rows: reader.rows, IsNumber: func(int, int) bool { return false }}}, nil
	}
	// With equal limits, nothing is unpacked to a temporary file, which would have personal data.
	book, err := excelize.OpenReader(bytes.NewReader(data), excelize.Options{UnzipSizeLimit: UnpackedBytesMax,
		UnzipXMLSizeLimit: UnpackedBytesMax, ShortDatePattern: "yyyy-mm-dd"})
	if err != nil {
		return nil, fmt.Errorf("this is no XLSX file of at most %d MiB unpacked", UnpackedBytesMax>>20)
	}
	var tables []Table
	for _, name := range book.GetSheetList() {
		sheet := worksheet{book, name}
		tables = append(tables, Table{Rows: sheet.rows, IsNumber: sheet.isNumber})
	}
	if len(tables) == 0 {
		return nil, errors.New("the workbook has no worksheet")
	}
	return tables, nil
}

func (r *Reader) rows(yield func(Row, error) bool) {
	for {
		cells, err := r.Read()
		for i, cell := range cells {
			cells[i] = unescape(cell)
		}
		if err == io.EOF || !yield(Row{r.Line(), cells}, err) || err != nil {
			return
		}
	}
}

func unescape(cell string) string {
	switch {
	case len(cell) > 1 && cell[0] == '\'' && strings.ContainsRune("=+-@", rune(cell[1])):
		return cell[1:]
	case len(cell) > 3 && strings.HasPrefix(cell, `="`) && strings.HasSuffix(cell, `"`):
		return cell[2 : len(cell)-1]
	}
	return cell
}

type worksheet struct {
	book *excelize.File
	name string
}

func (s worksheet) rows(yield func(Row, error) bool) {
	errDamaged := errors.New("the workbook is damaged: save it again, or as CSV UTF-8")
	rows, err := s.book.Rows(s.name)
	if err != nil {
		yield(Row{}, errDamaged)
		return
	}
	defer rows.Close()
	for line := 1; rows.Next(); line++ {
		cells, err := rows.Columns()
		if err != nil {
			yield(Row{}, errDamaged)
			return
		}
		hasText := false
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
			hasText = hasText || cells[i] != ""
		}
		if hasText && !yield(Row{line, cells}, nil) {
			return
		}
	}
	if rows.Error() != nil {
		yield(Row{}, errDamaged)
	}
}

func (s worksheet) isNumber(line, column int) bool {
	cell, _ := excelize.CoordinatesToCellName(column+1, line)
	kind, err := s.book.GetCellType(s.name, cell)
	return err == nil && (kind == excelize.CellTypeNumber || kind == excelize.CellTypeUnset)
}

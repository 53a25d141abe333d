// Package spreadsheet reads every table that people hand in: XLSX workbooks, and text with commas, semicolons or tabs. A
// file gives the same rows however a spreadsheet has saved it. What could mean two things is an error, never a guess.
//
//	table, err := spreadsheet.Open(data, spreadsheet.Options{Encoding: encoding, Headings: []string{"seat", "price"}})
//	seat := table.Column("seat")
//	price := table.Column("price")
//	for row, err := range table.Rows() {
//		err = row.Check(seat, price)
//		label := row.Label(seat)
//		minor, err := spreadsheet.ParseAmount(row.Cell(price), currency)
//	}
//
// Errors of Open and Rows name their line, and contain nothing of a cell. Errors about one row or value leave the line to
// the caller. docs/organizers/importing.md describes the rules for organizers.
package spreadsheet

import (
	"bytes"
	"cmp"
	"errors"
	"iter"
	"slices"
	"strings"
)

// Options say what the caller expects of a file. The zero value reads Unicode text or a workbook with any headings.
type Options struct {
	// Encoding is that of a text file, by a name of the WHATWG Encoding Standard such as windows-1252. It is UTF-8 if
	// empty. A byte order mark overrules it.
	Encoding string
	// Headings has all that the caller knows, and those that a person has chosen. The line with most of them has the
	// table's headings, on whichever worksheet. If the file has fewer than two, that is its first line that is no title.
	Headings []string
	// IsData makes headings optional: they are looked for only above the first row for which it is true. It may call
	// only Cell, First and Len.
	IsData func(Row) bool
	// RowsMax refuses a file with far more rows before any is parsed. The caller still counts the rows that it takes.
	RowsMax int
	// MayBePasted is for a text that may be copied from cells or from a page. Nothing has put quotes around its commas and
	// quotes, so a comma is the least likely separator, and a quote inside a cell is part of it.
	MayBePasted bool
}

// Table is the part of a file from its headings down. It is not safe for concurrent use.
type Table struct {
	// Headings has one for each column up to the last that has any. It is nil if Options.IsData is set and there are none.
	Headings []string
	// HeadingsLine counts from 1, and is 0 without headings. The lines above it are left out.
	HeadingsLine int
	// LeftOut has the lines of totals and of repeated headings that the last complete call of Rows has passed.
	LeftOut []int

	sheet   sheet
	heading Row
	// What a whole column says about its cells, once a cell has needed it.
	dateOrders   map[int]DateOrder
	fractions    map[int]bool
	decimalMarks map[int]marks
}

// sheet is one way to get rows from a file: a worksheet, or a text with one of the separators.
type sheet struct {
	name string // of a worksheet
	// rows yields those that have any text, and starts again with each call. An error ends it.
	rows iter.Seq2[Row, error]
}

// ErrEmpty is the error of Open for a file without any text.
var ErrEmpty = errors.New("the file is empty")

// Open checks a file against the limits, and finds its table. The table keeps data, which must not change.
func Open(data []byte, options Options) (*Table, error) {
	sheets, err := sheetsOf(data, options)
	if err != nil {
		return nil, err
	}
	found, err := findTable(sheets, options)
	if err != nil {
		return nil, err
	}
	t := &Table{sheet: found.sheet, heading: found.heading, HeadingsLine: found.heading.Line,
		dateOrders: map[int]DateOrder{}, fractions: map[int]bool{}, decimalMarks: map[int]marks{}}
	if t.HeadingsLine == 0 {
		return t, nil
	}
	width := t.heading.last().column + 1
	if width > HeadingsMax {
		return nil, errHeadings(t.HeadingsLine)
	}
	for column := range width {
		t.Headings = append(t.Headings, t.heading.Text(column))
	}
	return t, nil
}

func sheetsOf(data []byte, options Options) ([]sheet, error) {
	rowsMax := min(cmp.Or(options.RowsMax, RowsMax), RowsMax)
	encoding, err := encodingOf(options.Encoding)
	switch {
	case err != nil:
		return nil, err
	case len(data) > BytesMax:
		return nil, errBytes
	case IsWorkbook(data):
		return worksheetsOf(data, rowsMax)
	case bytes.HasPrefix(data, []byte("\xD0\xCF\x11\xE0")):
		return nil, errors.New("this is an XLS workbook, or one with a password: " + saveAgain)
	}
	return textFile{data, encoding, options.MayBePasted}.sheets(rowsMax)
}

const saveAgain = `save it as XLSX or as "CSV UTF-8"`

// Column returns the column of the first of these headings that the table has, from 0, or else -1. Headings are compared
// by Key. The methods of Row take -1 for a column of empty cells.
func (t *Table) Column(headings ...string) int {
	for _, wanted := range headings {
		key := Key(wanted)
		if key == "" {
			continue
		}
		// A file may have both "E-Mail" and "Email".
		at := slices.IndexFunc(t.Headings, func(h string) bool { return strings.EqualFold(h, wanted) })
		if at < 0 {
			at = slices.IndexFunc(t.Headings, func(h string) bool { return Key(h) == key })
		}
		if at >= 0 {
			return at
		}
	}
	return -1
}

// Titles returns the texts of the cells above the headings.
func (t *Table) Titles() (texts []string) {
	for row, err := range t.sheet.rows {
		if err != nil || row.Line >= t.HeadingsLine {
			break
		}
		for _, c := range row.cells {
			texts = append(texts, c.text)
		}
	}
	return texts
}

// Rows yields the rows below the headings, without empty ones, totals and repeated headings. A row is valid until the
// next one is read. An error ends the rows: the file cannot be trusted then. Each call starts again at the top.
func (t *Table) Rows() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		var leftOut []int
		for row, err := range t.sheet.rows {
			row.table = t
			switch {
			case err != nil:
				yield(Row{}, err)
				return
			case row.Line <= t.HeadingsLine:
			case t.Headings != nil && (row.isTotal() || slices.Equal(row.cells, t.heading.cells)):
				leftOut = append(leftOut, row.Line)
			case !yield(row, nil):
				return
			}
		}
		t.LeftOut = leftOut
	}
}

// cellsOf yields the texts of a column. It ends quietly at an error, which the caller's own call of Rows will meet.
func (t *Table) cellsOf(column int) iter.Seq[string] {
	return func(yield func(string) bool) {
		for row, err := range t.Rows() {
			if err != nil || !yield(row.Cell(column)) {
				return
			}
		}
	}
}

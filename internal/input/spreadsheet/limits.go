package spreadsheet

import (
	"fmt"
	"io"
)

// This file has the limits. Open checks them in one pass over the bytes, which is many times faster than parsing.

const (
	// BytesMax limits a file, and the unpacked contents of a workbook. It allows a million lines with a dozen columns.
	BytesMax = 256 << 20
	// RowsMax limits the rows of a table, also the empty ones. The largest seating plan has fewer seats.
	RowsMax = 2_500_000
	// ColumnsMax is as many as a spreadsheet has. It saves them all after a row was formatted to the right edge.
	ColumnsMax = 16_384
	// HeadingsMax limits the columns up to the last heading.
	HeadingsMax = 1000
	// CellsMax limits the cells that a file lists, also the empty ones. It allows 200,000 tickets with 150 columns.
	CellsMax = 30_000_000
	// RowBytesMax limits the text of a row, and so that of a cell.
	RowBytesMax = 1 << 20

	// partsMax limits the files in a workbook, and sheetsMax its worksheets.
	partsMax  = 10_000
	sheetsMax = 256
	// stylesMax is as many cell formats as Excel allows.
	stylesMax = 1 << 16

	// A workbook may unpack to slackBytes and packingMax times its size, so that work follows the size of the upload.
	// Real ones unpack to between 5 and 30 times their size.
	packingMax = 100
	// The texts of a worksheet may have slackBytes and textPerByteMax times the unpacked size. Cells can share a text.
	textPerByteMax = 2
	slackBytes     = 16 << 20
	// utf8BytesMax is what one byte of another encoding can become.
	utf8BytesMax = 3
)

var (
	errBytes = fmt.Errorf("the file has more than %d MiB", BytesMax>>20)
	errCells = fmt.Errorf("the file has more than %d cells: delete the columns that are not needed", CellsMax)
)

func errRows(rowsMax int) error {
	return fmt.Errorf("the file has more than %d lines: split it", rowsMax)
}

func errColumns(line int) error {
	return fmt.Errorf("line %d has more than %d columns", line, ColumnsMax)
}

func errHeadings(line int) error {
	return fmt.Errorf("line %d has headings beyond column %d: delete the columns that are not needed", line, HeadingsMax)
}

func errRowBytes(line int) error {
	return fmt.Errorf("line %d has more than %d MiB of text", line, RowBytesMax>>20)
}

// tally counts the rows and cells of one table.
type tally struct {
	filledMax           int
	rows, filled, cells int // filled counts the rows with any text
}

func (t *tally) err() error {
	switch {
	case t.rows > RowsMax:
		return errRows(RowsMax)
	case t.filled > t.filledMax+2*headRows: // there may be titles above, and totals below
		return errRows(t.filledMax)
	case t.cells > CellsMax:
		return errCells
	}
	return nil
}

// MemoryBytes estimates what it takes to read a file and to keep its texts. It is 0 for a workbook that Open refuses at
// once.
func MemoryBytes(data []byte) int64 {
	if !IsWorkbook(data) {
		return utf8BytesMax * int64(len(data))
	}
	book, err := openWorkbook(data)
	if err != nil {
		return 0
	}
	return textPerByteMax * max(int64(len(data)), book.unpackedBytes)
}

// ReadAll returns the bytes of a file for Open. It stops reading at the limit.
func ReadAll(in io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(in, BytesMax+1))
	if len(data) > BytesMax {
		return nil, errBytes
	}
	return data, err
}

// eachChunk passes all bytes of a stream to visit, in pieces.
func eachChunk(in io.Reader, visit func([]byte) error) error {
	buffer := make([]byte, 64<<10)
	for {
		n, err := in.Read(buffer)
		if err := visit(buffer[:n]); err != nil {
			return err
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}

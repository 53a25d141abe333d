// Package sheet writes tables as CSV, XLSX, JSON lines and plain text. Rows are streamed, so a table can have millions of them.
// Text cells are escaped so that spreadsheets do not interpret a seat label as a number or a buyer's name as a formula.
package sheet

import (
	"bufio"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"regexp"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// The supported output formats.
const (
	CSV   = "csv"   // RFC 4180 in UTF-8 with a byte order mark, for spreadsheets
	XLSX  = "xlsx"  // Excel workbook; writing one needs a writable temporary folder
	JSON  = "json"  // JSON Lines; amount fields end in _minor, and text is written unchanged
	Plain = "table" // aligned columns, for a terminal
)

// ContentTypes has the media type of each format.
var ContentTypes = map[string]string{
	CSV:   "text/csv; charset=utf-8",
	XLSX:  "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
	JSON:  "application/jsonl",
	Plain: "text/plain; charset=utf-8",
}

// Table is the input of Write. Its rows are streamed, and iterated only once.
type Table struct {
	Name    string   // worksheet name; at most 28 characters
	Columns []string // column names, in snake_case; CSV and XLSX show the Heading of each
	// Rows yields the rows, each with one cell per column. A cell is a string, an int, a float64 with up to two
	// decimals, a holdfast.Money, a time.Time or nil. A time is shown in its own time zone.
	Rows iter.Seq2[[]any, error]
}

// Write writes t to w in the given format. It returns an error of kind holdfast.Invalid if the format is unknown. If
// reading a row or writing to w fails, the output is incomplete.
func Write(w io.Writer, format string, t Table) error {
	write := map[string]func(io.Writer, Table) error{
		CSV: writeCSV, XLSX: writeXLSX, JSON: writeJSON, Plain: writePlain,
	}[format]
	if write == nil {
		return &holdfast.Error{Kind: holdfast.Invalid, Field: "format", Message: "use csv, xlsx or json"}
	}
	buffered := bufio.NewWriterSize(w, 64<<10)
	if err := write(buffered, t); err != nil {
		return err
	}
	return buffered.Flush()
}

// Text returns a cell as plain text.
func Text(cell any) string {
	switch v := cell.(type) {
	case nil:
		return ""
	case holdfast.Money:
		return v.Decimal()
	case time.Time:
		return v.Format(time.DateTime)
	}
	return fmt.Sprint(cell)
}

func writePlain(w io.Writer, t Table) error {
	// A tabwriter buffers rows in order to align them. Flush it after this many rows to limit memory use.
	const rowsAligned = 10_000
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, strings.ToUpper(strings.ReplaceAll(strings.Join(t.Columns, "\t"), "_", " ")))
	cells := make([]string, len(t.Columns))
	rows := 0
	for row, err := range t.Rows {
		rows++
		if err == nil && rows%rowsAligned == 0 {
			err = out.Flush()
		}
		if err != nil {
			return err
		}
		for i, cell := range row {
			cells[i] = Text(cell)
		}
		fmt.Fprintln(out, strings.Join(cells, "\t"))
	}
	return out.Flush()
}

func writeCSV(w io.Writer, t Table) error {
	// Start with a byte order mark. Without it, Excel does not read the file as UTF-8.
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	out := csv.NewWriter(w)
	out.UseCRLF = true
	if err := out.Write(t.headings()); err != nil {
		return err
	}
	record := make([]string, len(t.Columns))
	for row, err := range t.Rows {
		if err != nil {
			return err
		}
		for i, cell := range row {
			if text, ok := cell.(string); ok {
				record[i] = escapeCSVText(text)
			} else {
				record[i] = Text(cell)
			}
		}
		if err := out.Write(record); err != nil {
			return err
		}
	}
	out.Flush()
	return out.Error()
}

// looksLikeNumber matches text that a spreadsheet would turn into a number, date or time. Matching text never contains
// a quote, so escapeCSVText can wrap it in quotes without escaping.
var looksLikeNumber = regexp.MustCompile(`(?i)^([ (.$€£]*\d[-+\d .,:/%e)]*( [ap]|[ap]m)?|` +
	`\d+[-. /]*` + month + `[-\d. /]*|` + month + `[-. /]*\d+)$`)

const (
	months = "jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec"
	month  = `(` + months + `)[a-z]{0,6}`
)

// mayLookLikeNumber is true if looksLikeNumber matches. It spares names, ids, addresses and most labels that slow expression.
func mayLookLikeNumber(text string) bool {
	if !strings.ContainsAny(text, "0123456789") || strings.ContainsAny(text, "_@") {
		return false
	}
	first := text[0] | 0x20 // in lower case
	if first < 'a' || first > 'z' {
		return true
	}
	return len(text) > 3 && strings.Contains(months, strings.ToLower(text[:3]))
}

// formulaAfterSeparator finds where a formula would begin in a spreadsheet that expects another separator than the comma, as
// with German settings. It does not see our quotes either.
var formulaAfterSeparator = regexp.MustCompile(`([;\t\r\n][ "]*)([=+\-@])`)

// escapeCSVText escapes a CSV cell so that spreadsheets treat it as text. Quotes alone do not stop a spreadsheet from
// converting it.
func escapeCSVText(text string) string {
	const digitsShown = 11 // spreadsheets show longer numbers in scientific notation
	if strings.ContainsAny(text, ";\t\r\n") {
		text = formulaAfterSeparator.ReplaceAllString(text, "$1'$2")
	}
	switch trimmed := strings.TrimLeft(text, " "); {
	case trimmed == "":
	// The text would be run as a formula. A leading apostrophe prevents that (see OWASP, "CSV Injection").
	case strings.ContainsAny(trimmed[:1], "=+-@\t\r\n"):
		return "'" + text
	// A short integer without a leading zero is displayed unchanged even if it is read as a number, so leave it alone.
	case text[0] != '0' && len(text) <= digitsShown && strings.Trim(text, "0123456789") == "":
	case strings.EqualFold(text, "true"), strings.EqualFold(text, "false"), mayLookLikeNumber(text) && looksLikeNumber.MatchString(text):
		return `="` + text + `"`
	}
	return text
}

func writeJSON(w io.Writer, t Table) error {
	// keys holds the column names as JSON strings without the closing quote, so that the suffix "_minor" can be
	// appended for amounts of money.
	keys := make([][]byte, len(t.Columns))
	for i, name := range t.Columns {
		quoted, _ := json.Marshal(name) // cannot fail for a string
		keys[i] = quoted[:len(quoted)-1]
	}
	var line []byte
	for row, err := range t.Rows {
		if err != nil {
			return err
		}
		line = append(line[:0], '{')
		for i, cell := range row {
			if cell == nil {
				continue
			}
			if len(line) > 1 {
				line = append(line, ',')
			}
			line = append(line, keys[i]...)
			if money, ok := cell.(holdfast.Money); ok {
				line = append(line, "_minor"...)
				cell = money.AmountMinor
			}
			value, err := json.Marshal(cell)
			if err != nil {
				return err
			}
			line = append(append(line, `":`...), value...)
		}
		if _, err := w.Write(append(line, "}\n"...)); err != nil {
			return err
		}
	}
	return nil
}

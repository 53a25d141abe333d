package sheet

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var readers = flag.Bool("readers", false, "also read the files with Debian's python3-openpyxl and gnumeric")

// tableOf builds a table. A nil row makes the iterator yield an error.
func tableOf(columns string, rows ...[]any) Table {
	return Table{Name: "Tickets", Columns: strings.Fields(columns), Rows: func(yield func([]any, error) bool) {
		for _, row := range rows {
			if row == nil {
				yield(nil, holdfast.Unavailable)
			}
			if row == nil || !yield(row, nil) {
				return
			}
		}
	}}
}

var example = tableOf("name seat count price at",
	[]any{`Jürgen "Jo" Groß, Jr.`, "1E5", 2, holdfast.Money{AmountMinor: 1234_50, Currency: "eur"},
		time.Date(2027, 7, 1, 19, 30, 0, 0, time.FixedZone("", 7200))},
	[]any{"=1+1", "0012", 0, holdfast.Money{AmountMinor: 1500, Currency: "jpy"}, nil},
	[]any{"", "12", nil, holdfast.Money{AmountMinor: -1_250, Currency: "kwd"}, nil})

func written(t *testing.T, format string, table Table) *bytes.Buffer {
	t.Helper()
	var b bytes.Buffer
	if err := Write(&b, format, table); err != nil {
		t.Fatal(err)
	}
	return &b
}

func same(t *testing.T, got, want string) {
	t.Helper()
	if strings.ReplaceAll(got, "\r\n", "\n") != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTextFormats(t *testing.T) {
	same(t, written(t, CSV, example).String(), "\ufeff"+`Name,Seat,Quantity,Price,At
"Jürgen ""Jo"" Groß, Jr.","=""1E5""",2,1234.50,2027-07-01 19:30:00
'=1+1,"=""0012""",0,1500,
,12,,-1.250,
`)
	same(t, written(t, JSON, example).String(),
		`{"name":"Jürgen \"Jo\" Groß, Jr.","seat":"1E5","count":2,"price_minor":123450,"at":"2027-07-01T19:30:00+02:00"}
{"name":"=1+1","seat":"0012","count":0,"price_minor":1500}
{"name":"","seat":"12","price_minor":-1250}
`)
}

// A spreadsheet with German settings splits a line at semicolons.
func TestTextAfterAnotherSeparatorIsNoFormula(t *testing.T) {
	same(t, written(t, CSV, tableOf("name", []any{"Ann;=1+1"}, []any{"Ann; Bob"})).String(), "\ufeffName\nAnn;'=1+1\nAnn; Bob\n")
}

func TestLongTablesContinueOnAnotherWorksheet(t *testing.T) {
	defer func(n int) { rowsPerSheet = n }(rowsPerSheet)
	rowsPerSheet = 2
	file, err := excelize.OpenReader(written(t, XLSX, example))
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, name := range file.GetSheetList() {
		size, _ := file.GetSheetDimension(name)
		rows, _ := file.GetRows(name)
		got += name + " " + size + "\n"
		for _, row := range rows {
			got += strings.Join(row, "|") + "\n"
		}
	}
	same(t, got, `Tickets A1:E3
Name|Seat|Quantity|Price|At
Jürgen "Jo" Groß, Jr.|1E5|2|1,234.50|2027-07-01 19:30:00
=1+1|0012|0|1,500
Tickets 2 A1:E2
Name|Seat|Quantity|Price|At
|12||-1.250
`)
}

func TestFailuresLeaveNothing(t *testing.T) {
	folder := t.TempDir()
	out := &bytes.Buffer{}
	t.Setenv("TMPDIR", folder)
	for format := range ContentTypes {
		if err := Write(out, format, tableOf("name", []any{"Ann"}, nil)); !errors.Is(err, holdfast.Unavailable) {
			t.Errorf("%s: %v, want %v", format, err, holdfast.Unavailable)
		}
	}
	t.Setenv("TMPDIR", filepath.Join(folder, "missing"))
	if err := Write(out, XLSX, example); !errors.Is(err, holdfast.Invalid) || !strings.Contains(err.Error(), "TMPDIR") {
		t.Errorf("without a temporary folder: %v; want err = %v, err to contain %q", err, holdfast.Invalid, "TMPDIR")
	}
	if left, _ := os.ReadDir(folder); len(left) > 0 || out.Len() > 0 {
		t.Errorf("files %v, output %q", left, out)
	}
}

func TestReadersOfOtherMakers(t *testing.T) {
	if !*readers {
		t.Skip("needs -readers; .ci/run sets it")
	}
	read := func(format string, table Table, command string) string {
		path := filepath.Join(t.TempDir(), "table."+format)
		if err := os.WriteFile(path, written(t, format, table).Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := exec.Command("sh", "-c", "LC_ALL=C.UTF-8 "+command, path).Output()
		if err != nil {
			t.Fatal(command, err)
		}
		return string(out)
	}
	same(t, read(XLSX, example, `/usr/bin/python3 testdata/read.py "$0"`), `Tickets A1:E4
'Name' 'Seat' 'Quantity' 'Price' 'At'
'Jürgen "Jo" Groß, Jr.' '1E5' 2 1234.5 datetime.datetime(2027, 7, 1, 19, 30)
'=1+1' '0012' 0 1500 None
None '12' None -1.25 None
`)

	// Check with Gnumeric, a real spreadsheet program that converts values and evaluates formulas on load.
	rows := [][]any{}
	want := "Text|N\n"
	for _, text := range []string{"1E5", "0012", "12", "12A", "3-4", "1/2", "1.10", "MAR1", "1 May", "true", "(5)", "7:30",
		"50%", "12345678901234567890", "=1+1", "+49 40 123", "-5", "@A1", `1"&A1&"`, "Jürgen Groß", "山田"} {
		rows = append(rows, []any{text, 1})
		want = want + text + "|1\n"
	}
	for _, format := range []string{CSV, XLSX} {
		same(t, read(format, tableOf("text n", rows...),
			`ssconvert -T Gnumeric_stf:stf_assistant -O 'separator=| quoting-mode=never format=raw' "$0" fd://1`), want)
	}
}

package spreadsheet

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// readEverything uses all of a file's rows, and checks what callers rely on.
func readEverything(t *testing.T, data []byte, encoding string) {
	describeCodes(data)
	table, err := Open(data, Options{Encoding: encoding, Headings: []string{"code", "price"}})
	if err != nil {
		return
	}
	line := table.HeadingsLine
	for row, err := range table.Rows() {
		if err != nil {
			return
		}
		if row.Line <= line || row.Len() == 0 {
			t.Fatalf("line %d with %d cells follows line %d", row.Line, row.Len(), line)
		}
		line = row.Line
		for _, c := range row.cells {
			label := row.Label(c.column)
			if row.Cell(c.column) != c.text || !utf8.ValidString(label) || strings.ContainsAny(label, "\x00\r\n\t") {
				t.Fatalf("line %d: the cell %q is found as %q, with the label %q", line, c.text, row.Cell(c.column), label)
			}
			// These may fail, but not panic.
			_, _ = row.Number(c.column)
			_, _ = row.Time(c.column)
			_ = row.Check(c.column)
		}
	}
}

func FuzzText(f *testing.F) {
	f.Add([]byte("Title\r\n\r\ncode;price;day\r\n4.0;\"1,025\";03/04/2031\r\nTotal;1\r\n"), uint8(0))
	f.Add([]byte("sep=,\ncode,price\n'=\xDC,1.2E+01"), uint8(1))
	f.Fuzz(func(t *testing.T, data []byte, encoding uint8) {
		readEverything(t, data, Encodings[int(encoding)%len(Encodings)].Name)
	})
}

// FuzzWorkbook changes the parts, because a changed archive only fails its checksums.
func FuzzWorkbook(f *testing.F) {
	f.Add(textRow(1, "code", "price")+`<row r="3"><c r="B3" t="s"><v>0</v></c><c s="1"><f>A1</f><v>47921.5</v></c></row>`,
		`<si><r><t>a_x000D_</t></r><rPh><t>b</t></rPh></si>`, `&quot;T&quot;00\-#0`)
	f.Fuzz(func(t *testing.T, rows, shared, format string) {
		styles := `<s><numFmts><numFmt numFmtId="9" formatCode="` + format + `"/></numFmts><cellXfs><xf/><xf numFmtId="9"/></cellXfs></s>`
		readEverything(t, book(map[string]string{"xl/sharedStrings.xml": "<sst>" + shared + "</sst>", "xl/styles.xml": styles}, rows), "")
	})
}

// FuzzSavedText checks that a table comes back as it was saved, with any separator and below any title.
func FuzzSavedText(f *testing.F) {
	f.Add("Hamlet, Friday; 2", "a;b", "29,50", uint8(0))
	f.Fuzz(func(t *testing.T, title, code, price string, separator uint8) {
		all := title + " " + code + " " + price
		isOwnSyntax := strings.Contains(strings.ToLower(all), "sep=") || strings.ContainsAny(all, "\x00\r\uFFFD\uFEFF")
		if isOwnSyntax || !utf8.ValidString(all) || strings.Contains(Key(title), "code") {
			return
		}
		var file strings.Builder
		out := csv.NewWriter(&file)
		out.Comma = rune(separators[int(separator)%len(separators)])
		if err := out.WriteAll([][]string{{title}, {"id", "code", "price"}, {"1", code, price}}); err != nil {
			t.Fatal(err)
		}
		var got []string
		table, err := Open([]byte(file.String()), Options{Headings: []string{"id", "code", "price"}})
		if err != nil {
			t.Fatalf("%q: %v", file.String(), err)
		}
		for row, err := range table.Rows() {
			if err != nil {
				t.Fatalf("%q: %v", file.String(), err)
			}
			got = append(got, row.Cell(table.Column("code")), row.Cell(table.Column("price")))
		}
		if want := []string{trim(unescape(trim(code))), trim(unescape(trim(price)))}; !slices.Equal(got, want) {
			t.Errorf("%q gives %q, want %q", file.String(), got, want)
		}
	})
}

// FuzzValues checks that what is read stays the same when it is written in our own way.
func FuzzValues(f *testing.F) {
	for _, text := range []string{"(€1.032,50)", "2.9E+01", "Fri, 14 Mar 2031 7:30 pm +01:00", "47921.5"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if minor, err := ParseAmount(text, "eur"); err == nil {
			if again, err := ParseAmount(holdfast.Money{AmountMinor: minor, Currency: "eur"}.Decimal(), "eur"); again != minor {
				t.Errorf("%q is %d, and then %d: %v", text, minor, again, err)
			}
			if whole, err := ParseWhole(text); err == nil && 100*whole != minor {
				t.Errorf("%q is the amount %d, and the number %d", text, minor, whole)
			}
		}
		if at, err := ParseTime(text, DayFirst); err == nil {
			if again, err := ParseTime(at.Format(time.RFC3339Nano), UnknownOrder); !again.Equal(at.Time) {
				t.Errorf("%q is %v, and then %v: %v", text, at, again, err)
			}
		}
	})
}

package spreadsheet

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
)

func inUTF16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func readAll(text string) (out string, err error) {
	r, err := NewReader(strings.NewReader(text))
	for err == nil {
		var cells []string
		if cells, err = r.Read(); err == nil {
			out += fmt.Sprintf("%d:%s ", r.Line(), strings.Join(cells, "|"))
		}
	}
	return out, err
}

func TestFilesAreReadCorrectlyOrRefused(t *testing.T) {
	const (
		two     = "1:GRÜN|a 2:座|b EOF"
		notUTF8 = "is not in UTF-8"
	)
	for name, c := range map[string]struct{ text, want string }{
		"UTF-8":                   {"GRÜN,a\n座,b", two},
		"with a mark":             {"\uFEFFGRÜN;a\r\n座; b\r\n", two},
		"Unicode text":            {inUTF16(binary.LittleEndian, "\uFEFFGRÜN\ta\r\n座\tb\r\n"), two},
		"UTF-16, big-endian":      {inUTF16(binary.BigEndian, "\uFEFFGRÜN,a\n座,b\n"), two},
		"carriage returns":        {"GRÜN,a\r座,b\r", two},
		"separator in quotes":     {"\"a,b\";c\n", "1:a,b|c EOF"},
		"separator after line 1":  {"Code\nx;y,z\n", "1:Code 2:x|y,z EOF"},
		"separator named":         {"sep=;\na,b;c\n", "2:a,b|c EOF"},
		"empty lines":             {"a;b\n\n ;\nc\n", "1:a|b 4:c EOF"},
		"Windows-1252":            {"a\nGR\xDCN\n", "1:a line 2 " + notUTF8},
		"Windows-1252, late":      {strings.Repeat("\n", 9000) + "GR\xDCN\n", "line 9001 " + notUTF8},
		"a mark, and other bytes": {"\uFEFFGR\xDCN\n", notUTF8},
		"converted wrongly":       {"GR\uFFFDN\n", notUTF8},
		"UTF-16 without a mark":   {inUTF16(binary.LittleEndian, "ABC\n"), notUTF8},
		"UTF-32":                  {"\xFF\xFE\x00\x00A\x00\x00\x00", notUTF8},
		"XLSX":                    {"PK\x03\x04", "this is a workbook"},
		"open quote":              {"a\nb\"c\n", "line 2: bare"},
	} {
		out, err := readAll(c.text)
		if got := out + err.Error(); !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

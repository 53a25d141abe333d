package person

import (
	"strings"
	"testing"
)

func TestANoteIsPrintableAndLimited(t *testing.T) {
	longest := strings.Repeat("😀", noteTextMax)
	for text, want := range map[string]string{
		" Rang twice.\r\nNo answer. ": "Rang twice.\nNo answer.",
		longest:                       longest,
		longest + "x":                 "",
		" \n":                         "",
		"a\x00":                       "",
		"\x1b[2J":                     "",
		"\xff":                        "",
	} {
		if got, err := cleanNote(text); got != want || (err != nil) != (want == "") {
			t.Errorf("%.20q becomes %.20q, %v; want %.20q", text, got, err, want)
		}
	}
}

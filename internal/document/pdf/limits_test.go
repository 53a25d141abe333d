package pdf

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestGlyphsBeyondAFullFontGoIntoTheNext(t *testing.T) {
	for count, want := range map[int]struct{ font, code, lastCodes string }{
		fontGlyphsMax:     {"/F0 ", "<ff>", "[/LastChar 255]"},
		fontGlyphsMax + 1: {"/F1 ", "<00>", "[/LastChar 255 /LastChar 0]"},
	} {
		d := New(PageWidth, PageHeight)
		for letter := 'À'; len(d.glyphs) < count; letter++ {
			d.page = nil
			d.Text(0, 0, 100, Style{Size: 10}, string(letter))
		}
		if last := string(d.page); !strings.Contains(last, want.font) || !strings.Contains(last, want.code) {
			t.Errorf("glyph %d is drawn by %q, want %s%s", count, last, want.font, want.code)
		}
		d.EndPage()
		file, _ := d.Finish("Letters", "en")
		lastCodes := fmt.Sprintf("%s", regexp.MustCompile(`/LastChar \d+`).FindAll(file, -1))
		if lastCodes != want.lastCodes || !bytes.Contains(file, []byte(want.font)) {
			t.Errorf("%d glyphs are in the fonts %s, want %+v", count, lastCodes, want)
		}
	}
}

package pdf

import (
	"slices"
	"strings"
	"testing"
)

func shaped(text string, width, lines int) shapedText {
	return typesetters.Get().(*typesetter).shape(paragraph{text: text, width: width, lines: lines})
}

// fromTheLeft returns the characters of each line as they stand on paper.
func fromTheLeft(s shapedText) string {
	var b strings.Builder
	for _, l := range s.lines {
		for _, g := range l.glyphs {
			b.WriteString(g.text)
		}
		b.WriteByte('|')
	}
	return b.String()
}

// In the cases, capitals stand for Hebrew letters, so that an editor does not reorder them.
func TestWordsAndNumbersKeepTheirOrder(t *testing.T) {
	hebrew := func(text string) string {
		return strings.Map(func(r rune) rune {
			if 'A' <= r && r <= 'Z' {
				return '\u05d0' + r - 'A'
			}
			return r
		}, text)
	}
	for text, want := range map[string]string{
		"row 12, seat 34":       "row 12, seat 34|",
		"ABC DEF":               "FED CBA|",
		"ABC 12, DEF 34":        "34 FED ,12 CBA|",
		"ABC main hall DEF":     "FED main hall CBA|",
		"live: ABC 12 DEF, now": "live: FED 12 CBA, now|",
		"at ABC 19:30 sharp":    "at 19:30 CBA sharp|",
	} {
		if got := fromTheLeft(shaped(hebrew(text), 100*em, 1)); got != hebrew(want) {
			t.Errorf("%s: %+q, want %+q", text, got, hebrew(want))
		}
	}
	got := fromTheLeft(shaped(hebrew("ABC DEF GHI JKL MNO"), 3*em, 2))
	want := hebrew(" CBA|…")
	if !strings.HasPrefix(got, want) {
		t.Errorf("two lines of a longer text: %+q, want it to begin with %q", got, want)
	}
}

func TestArabicLettersAreJoined(t *testing.T) {
	var ids []int
	for _, g := range shaped("\u0628\u0628\u0628 \u0628", 100*em, 1).lines[0].glyphs {
		ids = append(ids, int(g.id))
	}
	slices.Sort(ids)
	if len(slices.Compact(ids)) != 5 || ids[0] == 0 {
		t.Errorf("a letter needs its initial, medial, final and isolated form, and then there is the space: %v", ids)
	}
}

func TestTextShrinksBeforeItIsCut(t *testing.T) {
	d := New(PageWidth, PageHeight)
	d.Text(0, 0, 60, Style{Size: 28}, "Balcony-12")
	if i := slices.IndexFunc(d.glyphs, func(g glyph) bool { return g.text == "…" }); i >= 0 || len(d.glyphs) != 10 {
		t.Errorf("%d glyphs, the ellipsis is at %d; want i < 0, len(d.glyphs) = 10", len(d.glyphs), i)
	}
}

func TestEachLatinLetterHasItsOwnGlyph(t *testing.T) {
	const text = "Steffi at the box office, first floor"
	if got := len(shaped(text, 100*em, 1).lines[0].glyphs); got != len(text) {
		t.Errorf("%d glyphs for %d letters", got, len(text))
	}
}

// Package numbering has the sequences in which venues name their rows and sections, such as A, B, C and I, II, III.
package numbering

import (
	"fmt"
	"strconv"
	"strings"
)

// A Sequence converts between labels and their numbers. The first label has the number 1.
type Sequence struct {
	// Number returns false for a label that the sequence does not have.
	Number func(label string) (int, bool)
	// Label pads digits with zeros to the width. Other sequences ignore it.
	Label func(n, width int) string
}

// The sequences. Many venues leave out I and O, which look like digits.
var (
	Digits            = Sequence{numberOfDigits, func(n, width int) string { return fmt.Sprintf("%0*d", width, n) }}
	Capitals          = letters("ABCDEFGHIJKLMNOPQRSTUVWXYZ")
	CapitalsWithoutI  = letters("ABCDEFGHJKLMNOPQRSTUVWXYZ")
	CapitalsWithoutIO = letters("ABCDEFGHJKLMNPQRSTUVWXYZ")
	SmallLetters      = letters("abcdefghijklmnopqrstuvwxyz")
	Roman             = Sequence{numberOfRoman, func(n, _ int) string { return romanOf(n) }}
)

// letters counts as the columns of a spreadsheet do: AA follows the last letter.
func letters(alphabet string) Sequence {
	const lettersMax = 4
	return Sequence{
		Number: func(label string) (n int, ok bool) {
			for _, c := range []byte(label) {
				at := strings.IndexByte(alphabet, c)
				if at < 0 || len(label) > lettersMax {
					return 0, false
				}
				n = n*len(alphabet) + at + 1
			}
			return n, label != ""
		},
		Label: func(n, _ int) (label string) {
			for ; n > 0; n = (n - 1) / len(alphabet) {
				label = string(alphabet[(n-1)%len(alphabet)]) + label
			}
			return label
		},
	}
}

var romanDigits = []struct {
	value int
	text  string
}{{1000, "M"}, {900, "CM"}, {500, "D"}, {400, "CD"}, {100, "C"}, {90, "XC"}, {50, "L"}, {40, "XL"}, {10, "X"}, {9, "IX"}, {5, "V"}, {4, "IV"}, {1, "I"}}

func romanOf(n int) string {
	var b strings.Builder
	for _, d := range romanDigits {
		for ; n >= d.value; n -= d.value {
			b.WriteString(d.text)
		}
	}
	return b.String()
}

func numberOfRoman(s string) (n int, ok bool) {
	rest := s
	for _, d := range romanDigits {
		for strings.HasPrefix(rest, d.text) && len(s) < 20 {
			n = n + d.value
			rest = rest[len(d.text):]
		}
	}
	return n, n > 0 && romanOf(n) == s
}

func numberOfDigits(s string) (int, bool) {
	n, err := strconv.ParseUint(s, 10, 31)
	return int(n), err == nil && strings.Trim(s, "0123456789") == ""
}

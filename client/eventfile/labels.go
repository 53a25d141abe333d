package eventfile

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file expands and abbreviates ranges of row and section labels, such as A-Z, 101-124 and I-VIII roman.

// labelsMax limits how many labels a range such as "1-500" may expand to.
const labelsMax = eventspec.RowsMax

// expandLabels expands a comma-separated list of labels and ranges. For example, "A-C, F" becomes A, B, C and F.
func expandLabels(text string) ([]string, error) {
	var labels []string
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		from, to, run := strings.Cut(part, "-")
		if !run {
			if part == "" {
				return nil, fmt.Errorf("%q has an empty label", text)
			}
			labels = append(labels, part)
			continue
		}
		more, err := expandLabelRange(strings.TrimSpace(from), strings.TrimSpace(to))
		if err != nil {
			return nil, err
		}
		if labels = append(labels, more...); len(labels) > labelsMax {
			return nil, fmt.Errorf("%q stands for more than %d labels", text, labelsMax)
		}
	}
	return labels, nil
}

// expandLabelRange returns all labels in a range. The range can consist of numbers ("1-20", "01-20"), letters ("A-Z",
// or "Y-AC", where AA follows Z) or Roman numerals ("I-VIII roman").
func expandLabelRange(from, to string) ([]string, error) {
	to, word, _ := strings.Cut(to, " ")
	if word == "" && maybeRoman(from, to) {
		return nil, fmt.Errorf("%s-%s can be read in two ways: write %s-%s roman, or %s-%s letters",
			from, to, from, to, from, to)
	}
	for _, s := range labelSequences {
		first, ok1 := s.number(from)
		last, ok2 := s.number(to)
		if !ok1 || !ok2 || word != "" && word != s.word || word == "" && s.word == "roman" {
			continue
		}
		if last < first || last-first >= labelsMax {
			return nil, fmt.Errorf("%s-%s is not ascending, or has too many labels", from, to)
		}
		labels := make([]string, 0, last-first+1)
		for n := first; n <= last; n++ {
			labels = append(labels, s.label(n, len(from)))
		}
		return labels, nil
	}
	return nil, fmt.Errorf("%s-%s is neither a range of numbers like 1-20 nor of letters like A-Z", from, to)
}

// labelSequence is a numbering scheme, such as A, B, C or I, II, III. Its number function returns a label's position in
// the sequence, and its label function does the reverse.
type labelSequence struct {
	number func(label string) (int, bool)
	label  func(n, width int) string
	word   string // keyword written after an ambiguous range, such as "roman"
}

var labelSequences = []labelSequence{
	{numberOfDigits, func(n, width int) string { return fmt.Sprintf("%0*d", width, n) }, ""},
	{
		func(s string) (int, bool) { return numberOfLetters(s, 'A') },
		func(n, _ int) string { return lettersOf(n, 'A') },
		"letters",
	},
	{
		func(s string) (int, bool) { return numberOfLetters(s, 'a') },
		func(n, _ int) string { return lettersOf(n, 'a') },
		"letters",
	},
	{numberOfRoman, func(n, _ int) string { return romanOf(n) }, "roman"},
}

// romanRowsMax is the maximum number of rows in a range that is read as Roman numerals. Because of this limit, C-D
// means two lettered rows, not rows 100 to 500.
const romanRowsMax = 60

// maybeRoman reports whether a range could be read as Roman numerals.
func maybeRoman(from, to string) bool {
	first, ok1 := numberOfRoman(strings.ToUpper(from))
	last, ok2 := numberOfRoman(strings.ToUpper(to))
	return ok1 && ok2 && first < last && last-first < romanRowsMax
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

// numberOfLetters converts letters to a number, like spreadsheet columns: A=1, Z=26, AA=27. first is 'A' or 'a'.
func numberOfLetters(s string, first byte) (n int, ok bool) {
	for _, c := range []byte(s) {
		if c < first || c > first+25 || len(s) > 4 {
			return 0, false
		}
		n = n*26 + int(c-first) + 1
	}
	return n, s != ""
}

func lettersOf(n int, first byte) string {
	var b []byte
	for ; n > 0; n = (n - 1) / 26 {
		b = append([]byte{first + byte((n-1)%26)}, b...)
	}
	return string(b)
}

// leadingLabelRange returns the length of the longest prefix of labels that forms a range, and the text of that range.
func leadingLabelRange(labels []string) (n int, text string) {
	for _, s := range labelSequences {
		first, ok := s.number(labels[0])
		if !ok {
			continue
		}
		for n = 1; n < min(len(labels), labelsMax); n++ {
			number, ok := s.number(labels[n])
			if !ok || number != first+n ||
				labels[n] != s.label(number, len(labels[0])) {
				break
			}
		}
		if n > 1 {
			text = labels[0] + "-" + labels[n-1]
			if s.word == "roman" || maybeRoman(labels[0], labels[n-1]) {
				text += " " + s.word
			}
			return n, text
		}
	}
	return 1, labels[0]
}

// numberRange is an inclusive range of numbers.
type numberRange struct{ From, To uint32 }

// parseRange parses a single number such as "12", or a range such as "5-28".
func parseRange(text string) (numberRange, error) {
	from, to, run := strings.Cut(text, "-")
	if !run {
		to = from
	}
	a, err1 := strconv.ParseUint(strings.TrimSpace(from), 10, 31)
	b, err2 := strconv.ParseUint(strings.TrimSpace(to), 10, 31)
	if err1 != nil || err2 != nil || a > b {
		return numberRange{}, fmt.Errorf("%q is not a number or a range like 5-28", text)
	}
	return numberRange{uint32(a), uint32(b)}, nil
}

func (r numberRange) String() string {
	if r.From == r.To {
		return strconv.FormatUint(uint64(r.From), 10)
	}
	return fmt.Sprintf("%d-%d", r.From, r.To)
}

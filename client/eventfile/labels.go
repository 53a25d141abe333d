package eventfile

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/numbering"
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
		first, ok1 := s.Number(from)
		last, ok2 := s.Number(to)
		if !ok1 || !ok2 || word != "" && word != s.word || word == "" && s.word == "roman" {
			continue
		}
		if last < first || last-first >= labelsMax {
			return nil, fmt.Errorf("%s-%s is not ascending, or has too many labels", from, to)
		}
		labels := make([]string, 0, last-first+1)
		for n := first; n <= last; n++ {
			labels = append(labels, s.Label(n, len(from)))
		}
		return labels, nil
	}
	return nil, fmt.Errorf("%s-%s is neither a range of numbers like 1-20 nor of letters like A-Z", from, to)
}

// labelSequence is a sequence in which a range can be written.
type labelSequence struct {
	numbering.Sequence
	word string // keyword written after an ambiguous range, such as "roman"
}

var labelSequences = []labelSequence{
	{numbering.Digits, ""},
	{numbering.Capitals, "letters"},
	{numbering.SmallLetters, "letters"},
	{numbering.Roman, "roman"},
}

// romanRowsMax is the maximum number of rows in a range that is read as Roman numerals. Because of this limit, C-D
// means two lettered rows, not rows 100 to 500.
const romanRowsMax = 60

// maybeRoman reports whether a range could be read as Roman numerals.
func maybeRoman(from, to string) bool {
	first, ok1 := numbering.Roman.Number(strings.ToUpper(from))
	last, ok2 := numbering.Roman.Number(strings.ToUpper(to))
	return ok1 && ok2 && first < last && last-first < romanRowsMax
}

// leadingLabelRange returns the length of the longest prefix of labels that forms a range, and the text of that range.
func leadingLabelRange(labels []string) (n int, text string) {
	for _, s := range labelSequences {
		first, ok := s.Number(labels[0])
		if !ok {
			continue
		}
		for n = 1; n < min(len(labels), labelsMax); n++ {
			number, ok := s.Number(labels[n])
			if !ok || number != first+n ||
				labels[n] != s.Label(number, len(labels[0])) {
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

package eventfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// labelList holds the seat labels of a row, either as shorthand such as "1-11, 13-19 odd | 12A" or as a list of literal
// labels. In both forms, | marks an aisle.
type labelList struct {
	text   string
	labels []string
}

func (l *labelList) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		l.text = n.Value
		return nil
	}
	return n.Decode(&l.labels)
}

// MarshalYAML implements yaml.Marshaler.
func (l labelList) MarshalYAML() (any, error) {
	if l.labels == nil {
		return l.text, nil
	}
	var n yaml.Node
	err := n.Encode(l.labels)
	n.Style = yaml.FlowStyle
	return &n, err
}

// IsZero implements yaml.IsZeroer.
func (l labelList) IsZero() bool { return l.text == "" && l.labels == nil }

// seats expands the list into individual seats.
func (l labelList) seats() ([]eventspec.Seat, error) {
	sides := [][]string{nil}
	for _, label := range l.labels {
		if label == "|" {
			sides = append(sides, nil)
		} else {
			sides[len(sides)-1] = append(sides[len(sides)-1], label)
		}
	}
	if l.labels == nil {
		var err error
		if sides, err = splitSides(l.text); err != nil {
			return nil, err
		}
	}
	var seats []eventspec.Seat
	for i, side := range sides {
		if len(side) == 0 {
			return nil, fmt.Errorf("there are no seats beside an aisle")
		}
		for j, label := range side {
			seats = append(seats, eventspec.Seat{Label: label, Aisle: i > 0 && j == 0})
		}
		if len(seats) > eventspec.RowSeatsMax {
			return nil, fmt.Errorf("a row has at most %d seats", eventspec.RowSeatsMax)
		}
	}
	return seats, nil
}

// isSeatList reports whether text looks like a list of seat labels. A plain word does not count, as it is probably a
// typo.
func isSeatList(text string) bool { return strings.ContainsAny(text, "0123456789-|,") }

// splitSides expands shorthand such as "1-3 | 4-6" into groups of labels, split at the aisles.
func splitSides(text string) (sides [][]string, err error) {
	parts := strings.Split(text, "|")
	for _, side := range parts {
		if n := strings.TrimSpace(side); len(parts) > 1 && n != "" && strings.Trim(n, "0123456789") == "" {
			return nil, fmt.Errorf("%q can be read in two ways: write %s-%s for the seat with this number, or 1-%s for as many seats", text, n, n, n)
		}
		var labels []string
		for part := range strings.SplitSeq(side, ",") {
			more, err := expandSeats(strings.TrimSpace(part))
			if err != nil {
				return nil, err
			}
			if labels = append(labels, more...); len(labels) > eventspec.RowSeatsMax {
				return nil, fmt.Errorf("%q: a row has at most %d seats", text, eventspec.RowSeatsMax)
			}
		}
		sides = append(sides, labels)
	}
	return sides, nil
}

// expandSeats reads one label, or a range of numbers like 1-12, 20-11, A1-A9 or 1-19 odd.
func expandSeats(text string) ([]string, error) {
	from, rest, isRange := strings.Cut(text, "-")
	if text == "" {
		return nil, fmt.Errorf("there is an empty label")
	}
	if !isRange {
		return []string{text}, nil
	}
	to, order, _ := strings.Cut(strings.TrimSpace(rest), " ")
	prefix, digits := numberAtEnd(strings.TrimSpace(from))
	prefixTo, digitsTo := numberAtEnd(to)
	first, err1 := strconv.Atoi(digits)
	last, err2 := strconv.Atoi(digitsTo)
	step := map[string]int{"": 1, "odd": 2, "even": 2}[order]
	if err1 != nil || err2 != nil || prefix != prefixTo || step == 0 {
		return nil, fmt.Errorf("%q is not a range like 1-12 or 1-19 odd; write labels that contain a dash as a list", text)
	}
	if order != "" && ((first%2 == 1) != (order == "odd") || (last-first)%2 != 0) {
		return nil, fmt.Errorf("%q: the first and the last number must be %s", text, order)
	}
	if (last-first)/step >= eventspec.RowSeatsMax || (first-last)/step >= eventspec.RowSeatsMax {
		return nil, fmt.Errorf("%q: a row has at most %d seats", text, eventspec.RowSeatsMax)
	}
	if last < first {
		step = -step
	}
	width := 0
	if digits[0] == '0' && len(digits) == len(digitsTo) {
		width = len(digits)
	}
	var labels []string
	for n := first; n != last+step; n += step {
		labels = append(labels, fmt.Sprintf("%s%0*d", prefix, width, n))
	}
	return labels, nil
}

// numberAtEnd splits A12 into A and 12.
func numberAtEnd(label string) (prefix, digits string) {
	prefix = strings.TrimRight(label, "0123456789")
	return prefix, label[len(prefix):]
}

// formatSeats returns the seats' labels as shorthand with ranges if possible, and otherwise as an explicit list.
func formatSeats(seats []eventspec.Seat) labelList {
	plain := make([]eventspec.Seat, len(seats)) // a copy of the seats that keeps only labels and aisles
	for i, s := range seats {
		plain[i] = eventspec.Seat{Label: s.Label, Aisle: s.Aisle && i > 0}
	}
	var b strings.Builder
	row, at := eventspec.NewRow("", eventspec.TierRef{}, plain), 0
	if len(row.Runs) == 0 {
		row.Runs = []eventspec.SeatRun{{Seats: row.Seats, Step: 1}}
	}
	for i, run := range row.Runs {
		if run.Aisle {
			b.WriteString(" | ")
		} else if i > 0 {
			b.WriteString(", ")
		}
		first, last := plain[at].Label, plain[at+int(run.Seats)-1].Label
		at += int(run.Seats)
		b.WriteString(first)
		alone := (i == 0 || run.Aisle) && (i == len(row.Runs)-1 || row.Runs[i+1].Aisle)
		if run.Seats > 1 || alone && run.Prefix == "" {
			b.WriteString("-" + last)
		}
		if run.Step == 2 || run.Step == -2 {
			b.WriteString(map[bool]string{true: " odd", false: " even"}[run.First%2 == 1])
		}
	}
	if again, err := (labelList{text: b.String()}).seats(); err == nil && isSeatList(b.String()) && slices.Equal(again, plain) {
		return labelList{text: b.String()}
	}
	out := labelList{labels: []string{}}
	for _, s := range plain {
		if s.Aisle {
			out.labels = append(out.labels, "|")
		}
		out.labels = append(out.labels, s.Label)
	}
	return out
}

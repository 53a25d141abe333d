package eventfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// Labels are the labels of seats in a row, as shorthand such as "1-11, 13-19 odd | 12A", where | marks an aisle. For
// labels that the shorthand cannot express, use LabelList.
type Labels string

// listMark is the first character of a LabelList, and follows each label in it. No valid label contains it.
const listMark = "\x00"

// LabelList returns labels that are taken as they are written, such as "1-a". The label "|" marks an aisle.
func LabelList(labels ...string) Labels {
	return Labels(strings.Join(slices.Concat([]string{""}, labels, []string{""}), listMark))
}

func (l Labels) isList() bool { return strings.HasPrefix(string(l), listMark) }

// list returns the labels of a LabelList, or nil for shorthand.
func (l Labels) list() []string {
	if !l.isList() {
		return nil
	}
	parts := strings.Split(string(l), listMark)
	return parts[1 : len(parts)-1]
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *Labels) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*l = Labels(n.Value)
		return nil
	}
	var labels []string
	err := n.Decode(&labels)
	*l = LabelList(labels...)
	return err
}

// MarshalYAML implements yaml.Marshaler.
func (l Labels) MarshalYAML() (any, error) {
	if !l.isList() {
		return string(l), nil
	}
	var n yaml.Node
	err := n.Encode(l.list())
	n.Style = yaml.FlowStyle
	return &n, err
}

// seats expands the list into individual seats.
func (l Labels) seats() ([]eventspec.Seat, error) {
	sides := [][]string{nil}
	for _, label := range l.list() {
		if label == "|" {
			sides = append(sides, nil)
		} else {
			sides[len(sides)-1] = append(sides[len(sides)-1], label)
		}
	}
	if !l.isList() {
		var err error
		if sides, err = splitSides(string(l)); err != nil {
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
			return nil, fmt.Errorf(
				"%q can be read in two ways: write %s-%s for the seat with this number, or 1-%s for as many seats",
				text, n, n, n)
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
		return nil, fmt.Errorf("%q is not a range like 1-12 or 1-19 odd; write labels that contain a dash as a list",
			text)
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
func formatSeats(seats []eventspec.Seat) Labels {
	plain := make([]eventspec.Seat, len(seats)) // a copy of the seats that keeps only labels and aisles
	for i, s := range seats {
		plain[i] = eventspec.Seat{Label: s.Label, Aisle: s.Aisle && i > 0}
	}
	var b strings.Builder
	row := eventspec.NewRow("", eventspec.TierRef{}, plain)
	at := 0
	if len(row.Runs) == 0 {
		row.Runs = []eventspec.SeatRun{{Seats: row.Seats, Step: 1}}
	}
	for i, run := range row.Runs {
		if run.Aisle {
			b.WriteString(" | ")
		} else if i > 0 {
			b.WriteString(", ")
		}
		first := plain[at].Label
		last := plain[at+int(run.Seats)-1].Label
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
	if again, err := Labels(b.String()).seats(); err == nil && isSeatList(b.String()) && slices.Equal(again, plain) {
		return Labels(b.String())
	}
	var labels []string
	for _, s := range plain {
		if s.Aisle {
			labels = append(labels, "|")
		}
		labels = append(labels, s.Label)
	}
	return LabelList(labels...)
}

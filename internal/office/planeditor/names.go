package planeditor

// This file names the rows of a block, and numbers its seats.

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/internal/input/numbering"
)

// ownNames is the value of a naming that follows no rule.
const ownNames = "own"

// A RowNaming is a way to name rows.
type RowNaming struct {
	Value, Text string
	sequence    numbering.Sequence
}

// RowNamings are the choices for Form.RowNames.
var RowNamings = []RowNaming{
	{"letters", "A, B, C", numbering.Capitals},
	{"no-io", "A, B, C without I and O", numbering.CapitalsWithoutIO},
	{"no-i", "A, B, C without I", numbering.CapitalsWithoutI},
	{"numbers", "1, 2, 3", numbering.Digits},
	{"roman", "I, II, III", numbering.Roman},
	{"small", "a, b, c", numbering.SmallLetters},
}

// firstRowMax limits the number of a first row. Roman numerals grow with it.
const firstRowMax = 20_000

// labels returns the names of some rows from the front, or false if the sequence does not have the first.
func (n *RowNaming) labels(f *Form, rows int) ([]string, bool) {
	first, ok := n.sequence.Number(f.FirstRow)
	if !ok || first > firstRowMax {
		return nil, false
	}
	labels := make([]string, rows)
	for i := range labels {
		labels[i] = n.sequence.Label(first+i, len(f.FirstRow))
	}
	if f.FromBack {
		slices.Reverse(labels)
	}
	return labels, true
}

func (b *block) measureRowNames(f, preferred *Form) {
	for _, mustBePreferred := range []bool{true, false} {
		for _, naming := range RowNamings {
			for _, fromBack := range []bool{preferred.FromBack, !preferred.FromBack} {
				f.RowNames = naming.Value
				f.FromBack = fromBack
				f.FirstRow = b.lines[0].Label
				if fromBack {
					f.FirstRow = b.lines[len(b.lines)-1].Label
				}
				labels, _ := naming.labels(f, len(b.lines))
				fits := slices.EqualFunc(labels, b.lines, func(label string, l line) bool { return label == l.Label })
				if fits && (!mustBePreferred || naming.Value == preferred.RowNames) {
					return
				}
			}
		}
	}
	f.RowNames = ownNames
	f.FromBack = false
	f.FirstRow = b.lines[0].Label
}

// nameRows names all rows by a rule. Without one, it only gives new rows a number.
func (b *block) nameRows(was, next *Form) error {
	at := slices.IndexFunc(RowNamings, func(n RowNaming) bool { return n.Value == next.RowNames })
	if at < 0 && next.Rows == was.Rows {
		return errors.New("these rows have names of their own: choose a sequence under Row names first")
	}
	var labels []string
	if at < 0 {
		for _, l := range b.lines[:min(was.Rows, next.Rows)] {
			labels = append(labels, l.Label)
		}
		labels = ownLabels(labels, next.Rows)
	} else {
		if next.RowNames != was.RowNames && next.FirstRow == was.FirstRow && !hasSameAlphabet(was, &RowNamings[at]) {
			next.FirstRow = RowNamings[at].sequence.Label(1, 1)
		}
		var ok bool
		if labels, ok = RowNamings[at].labels(next, len(b.lines)); !ok {
			return fmt.Errorf("%.20q is not in the sequence %s: choose another under Row names", next.FirstRow, RowNamings[at].Text)
		}
	}
	for i := range b.lines {
		l := &b.lines[i]
		for seat := 0; seat < len(l.Seats) && l.Label != labels[i]; seat++ {
			l.rename(seat, l.Seats[seat])
		}
		l.Label = labels[i]
	}
	return nil
}

// hasSameAlphabet reports whether a block's first row can keep its name under another naming.
func hasSameAlphabet(was *Form, naming *RowNaming) bool {
	_, ok := naming.sequence.Number(was.FirstRow)
	return ok && naming.Value != "roman" && was.RowNames != "roman"
}

// ownLabels cuts labels off at a length, or adds numbers that are higher than all of them.
func ownLabels(old []string, length int) []string {
	highest := 0
	for _, label := range old {
		if n, ok := numbering.Digits.Number(label); ok {
			highest = max(highest, n)
		}
	}
	labels := slices.Clone(old[:min(len(old), length)])
	for len(labels) < length {
		highest++
		labels = append(labels, strconv.Itoa(highest))
	}
	return labels
}

// A Numbering is a way to number the seats of a row.
type Numbering struct {
	Value, Text string
	// sides has one entry, or one for the left half of a row and one for the right.
	sides []side
	// goesOn is true if each row begins where the one before has ended.
	goesOn bool
}

type side struct {
	takes     func(number int) bool
	fromRight bool
}

func isAny(int) bool    { return true }
func isOdd(n int) bool  { return n%2 == 1 }
func isEven(n int) bool { return n%2 == 0 }

// Numberings are the choices for Form.Numbering.
var Numberings = []Numbering{
	{Value: "left", Text: "1 2 3 from the left", sides: []side{{isAny, false}}},
	{Value: "right", Text: "3 2 1 from the right", sides: []side{{isAny, true}}},
	{Value: "middle-odd", Text: "5 3 1 2 4 6 from the middle", sides: []side{{isOdd, true}, {isEven, false}}},
	{Value: "middle-even", Text: "6 4 2 1 3 5 from the middle", sides: []side{{isEven, true}, {isOdd, false}}},
	{Value: "ends-odd", Text: "1 3 5 6 4 2 from both ends", sides: []side{{isOdd, false}, {isEven, true}}},
	{Value: "ends-even", Text: "2 4 6 5 3 1 from both ends", sides: []side{{isEven, false}, {isOdd, true}}},
	{Value: "odd-left", Text: "1 3 5 from the left", sides: []side{{isOdd, false}}},
	{Value: "odd-right", Text: "5 3 1 from the right", sides: []side{{isOdd, true}}},
	{Value: "even-left", Text: "2 4 6 from the left", sides: []side{{isEven, false}}},
	{Value: "even-right", Text: "6 4 2 from the right", sides: []side{{isEven, true}}},
	{Value: "through", Text: "Through all rows", sides: []side{{isAny, false}}, goesOn: true},
}

// numbers returns those of each line's seats. The halves of a row meet at its middle aisle, if it has one.
func (n *Numbering) numbers(lines []line, first int, skipped []int) (all [][]int) {
	for _, l := range lines {
		numbers := make([]int, len(l.Seats))
		parts := [][]int{numbers}
		if len(n.sides) == 2 {
			half := (len(numbers) + 1) / 2
			if aisles := l.aisles(); len(aisles)%2 == 1 {
				half = aisles[len(aisles)/2]
			}
			parts = [][]int{numbers[:half], numbers[half:]}
		}
		for i, part := range parts {
			next := first
			for k := range part {
				for !n.sides[i].takes(next) || slices.Contains(skipped, next) {
					next++
				}
				part[k] = next
				next++
			}
			if n.goesOn {
				first = next
			}
			if n.sides[i].fromRight {
				slices.Reverse(part)
			}
		}
		all = append(all, numbers)
	}
	return all
}

// gaps returns the numbers from first on that the numbering must skip to give only those that are used. It stops after a few.
func (n *Numbering) gaps(first int, isUsed map[int]bool) (skipped []int) {
	const gapsMax = 8
	for _, s := range n.sides {
		last := 0
		for number := range isUsed {
			if s.takes(number) {
				last = max(last, number)
			}
		}
		for number := first; number < last && len(skipped) < gapsMax; number++ {
			if s.takes(number) && !isUsed[number] {
				skipped = append(skipped, number)
			}
		}
	}
	slices.Sort(skipped)
	return skipped
}

// measureNumbering finds the numbering that gives the seats' labels with the fewest skipped numbers.
func (b *block) measureNumbering(f, preferred *Form) {
	f.Numbering = ownNames
	f.FirstSeat = 1
	var have [][]int
	isUsed := map[int]bool{}
	lowest := math.MaxInt
	for _, l := range b.lines {
		numbers := make([]int, len(l.Seats))
		for i, label := range l.Seats {
			number, ok := numbering.Digits.Number(label)
			if !ok || label != strconv.Itoa(number) {
				return
			}
			numbers[i] = number
			isUsed[number] = true
			lowest = min(lowest, number)
		}
		have = append(have, numbers)
	}
	take := func(n *Numbering, first int, skipped []int) bool {
		fits := slices.EqualFunc(n.numbers(b.lines, first, skipped), have, slices.Equal)
		if fits {
			f.Numbering = n.Value
			f.FirstSeat = first
			f.Skipped = formatNumbers(skipped)
		}
		return fits
	}
	if n, skipped, err := preferred.numbering(); n != nil && err == nil && take(n, preferred.FirstSeat, skipped) {
		return
	}
	fewest := math.MaxInt
	for i := 0; i < len(Numberings) && fewest > 0; i++ {
		n := &Numberings[i]
		first := lowest
		if first == 2 && len(n.sides) == 1 && !n.sides[0].takes(1) {
			first = 1 // so that another numbering begins with 1
		}
		if skipped := n.gaps(first, isUsed); len(skipped) < fewest && take(n, first, skipped) {
			fewest = len(skipped)
		}
	}
}

// numbering returns the form's numbering, or nil for own names, and the numbers that it skips.
func (f *Form) numbering() (*Numbering, []int, error) {
	at := slices.IndexFunc(Numberings, func(n Numbering) bool { return n.Value == f.Numbering })
	skipped, err := parseNumbers(f.Skipped)
	switch {
	case at < 0 || err != nil:
		return nil, nil, err
	case len(skipped) > numbersMax:
		return nil, nil, fmt.Errorf("leave out at most %d numbers", numbersMax)
	case f.FirstSeat < 0 || f.FirstSeat > math.MaxUint16:
		return nil, nil, fmt.Errorf("the first seat has a number from 0 to %d", math.MaxUint16)
	}
	return &Numberings[at], skipped, nil
}

// number gives the seats the labels that the form asks for. Own names stay.
func (b *block) number(f *Form) error {
	n, skipped, err := f.numbering()
	if n == nil {
		return err
	}
	for i, numbers := range n.numbers(b.lines, f.FirstSeat, skipped) {
		for seat, number := range numbers {
			b.lines[i].rename(seat, strconv.Itoa(number))
		}
	}
	return nil
}

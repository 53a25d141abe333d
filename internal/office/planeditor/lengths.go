package planeditor

// This file reads and writes the lists of numbers in a Form.

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// numbersMax limits a list of aisles, or of numbers that are skipped.
const numbersMax = 100

// parseNumbers reads a list such as "6, 18".
func parseNumbers(text string) (numbers []int, _ error) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		n, err := strconv.ParseUint(word, 10, 16)
		if err != nil {
			return nil, fmt.Errorf("%.20q is not a number: give a list such as 6, 18", word)
		}
		numbers = append(numbers, int(n))
	}
	return numbers, nil
}

func formatNumbers(numbers []int) string {
	words := make([]string, len(numbers))
	for i, n := range numbers {
		words[i] = strconv.Itoa(n)
	}
	return strings.Join(words, ", ")
}

// parseLengths reads Form.Seats. A list that is too short goes on with its last number.
func parseLengths(text string, rows int) ([]int, error) {
	from, to, isRange := strings.Cut(strings.ReplaceAll(text, "–", "-"), "-")
	numbers, err := parseNumbers(from + " " + to)
	switch {
	case err != nil || len(numbers) == 0 || isRange && len(numbers) != 2:
		return nil, fmt.Errorf("%.20q is not a number of seats such as 20, a range such as 20-28, or a list such as 18, 20, 20", text)
	case isRange:
		return growing(numbers[0], numbers[1], rows, rows), nil
	}
	for len(numbers) < rows {
		numbers = append(numbers, numbers[len(numbers)-1])
	}
	return numbers[:rows], nil
}

// growing returns the lengths of count rows, which reach `last` in row number `rows`. If they can, they grow by a seat at each
// end, so that aisles stay in line.
func growing(first, last, rows, count int) []int {
	step := 1
	if (last-first)%2 == 0 {
		step = 2
	}
	lengths := make([]int, count)
	for i := range lengths {
		lengths[i] = max(first+step*int(math.Round(float64((last-first)/step*i)/float64(max(rows-1, 1)))), min(first, last, 1))
	}
	return lengths
}

func isGrowing(lengths []int) bool {
	n := len(lengths)
	return slices.Equal(lengths, growing(lengths[0], lengths[n-1], n, n))
}

// continueLengths cuts the lengths off after some rows, or goes on as they have begun.
func continueLengths(old []int, rows int) []int {
	last := old[len(old)-1]
	if isGrowing(old) {
		return growing(old[0], last, len(old), rows)
	}
	return slices.Concat(old, slices.Repeat([]int{last}, rows))[:rows]
}

func formatLengths(lengths []int) string {
	switch {
	case slices.Min(lengths) == slices.Max(lengths):
		return strconv.Itoa(lengths[0])
	case isGrowing(lengths):
		return fmt.Sprintf("%d-%d", lengths[0], lengths[len(lengths)-1])
	}
	return formatNumbers(lengths)
}

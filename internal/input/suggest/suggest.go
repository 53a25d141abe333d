// Package suggest proposes corrections for misspelt names, for use in error messages.
package suggest

import (
	"fmt"
)

// DidYouMean returns a "did you mean" hint that names the most similar known word, or "" if none is similar.
func DidYouMean(word string, known []string) string {
	best := ""
	distance := 1 + len(word)/3
	for _, k := range known {
		if d := EditDistance(word, k); d <= distance && (best == "" || d < EditDistance(word, best)) {
			best = k
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", best)
}

// EditDistance returns the number of edits that turn a into b. An edit inserts, deletes or replaces a letter, or swaps
// two adjacent letters (optimal string alignment distance).
func EditDistance(a, b string) int {
	rows := [3][]int{make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)}
	before := rows[0]
	last := rows[1]
	next := rows[2]
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		next[0] = i
		for j := 1; j <= len(b); j++ {
			differs := 1
			if a[i-1] == b[j-1] {
				differs = 0
			}
			next[j] = min(last[j]+1, next[j-1]+1, last[j-1]+differs)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				next[j] = min(next[j], before[j-2]+1)
			}
		}
		before, last, next = last, next, before
	}
	return last[len(b)]
}

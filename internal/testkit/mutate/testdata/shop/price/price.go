// Package price has mutants with each verdict. The comments say what the tests lack.
package price

import (
	"fmt"
	"log/slog"
)

type Date struct {
	Tiers []string
	Net   int
	Tax   int
}

// TierOf is tested only with dates that are alike.
func TierOf(from, to *Date, i int) string {
	return from.Tiers[i]
}

// Gross is tested only without tax.
func Gross(d Date) int {
	total := d.Net
	total += d.Tax
	return total
}

// Add is tested, but its count is not compared.
func (d *Date) Add(tier string, count *int) {
	d.Tiers = append(d.Tiers, tier)
	*count++
}

// Fits is tested at its limit only by a test that always fails.
func Fits(tickets int) bool {
	return tickets <= 8
}

// MaySell is tested by package model, whose test ignores the result for a banned buyer.
func MaySell(open, banned bool) bool {
	return open && !banned
}

// IsChild is never called.
func IsChild(age int) bool {
	return age < 14
}

// Note is tested with two empty maps. Which of them it writes to matters all the same.
func Note(sold, held map[string]int) {
	sold["a"] = 1
}

// Refuse has only logging and an error's text.
func Refuse(got, want int) error {
	if got < want {
		slog.Warn("too few", "got", got)
	}
	return fmt.Errorf("got %d, want %d", got, want)
}

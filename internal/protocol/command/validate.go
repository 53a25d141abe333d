package command

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the checks that the Validate methods share. Each returns an error that names the field.

// malformed builds the error that this package's decoders return for invalid input.
func malformed(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "decode", Field: field, Message: fmt.Sprintf(format, args...)}
}

// inRange checks a number, or the length of a list.
func inRange[T ~int | ~int64 | ~uint8 | ~uint16 | ~uint32](field string, value, least, most T) error {
	if value < least || value > most {
		return malformed(field, "%d is not between %d and %d", value, least, most)
	}
	return nil
}

// validText checks that s is one line of text, of least to most bytes.
func validText(field, s string, least, most int) error {
	switch {
	case len(s) < least || len(s) > most:
		return malformed(field, "%d bytes, %d to %d", len(s), least, most)
	case !printable(s):
		return malformed(field, "%q is not UTF-8 without control characters", s)
	}
	return nil
}

// validLabel is validText for what people read: it counts characters.
func validLabel(field, s string, least, most int) error {
	if n := utf8.RuneCountInString(s); n < least || n > most {
		return malformed(field, "%d characters, %d to %d", n, least, most)
	}
	return validText(field, s, 0, len(s))
}

// printable reports whether s is UTF-8 without control characters.
func printable(s string) bool {
	for _, c := range []byte(s) {
		if c < 0x20 || c == 0x7F {
			return false
		}
	}
	return utf8.ValidString(s)
}

func validSeats(seats []holdfast.SeatIndex, least, most int) error {
	if len(seats) < least || len(seats) > most {
		return malformed("seats", "%d seats, %d to %d", len(seats), least, most)
	}
	for _, s := range seats {
		if err := validSeat(s); err != nil {
			return err
		}
	}
	return nil
}

func validSeat(s holdfast.SeatIndex) error {
	if s >= holdfast.UnitsPerEventMax {
		return malformed("seats", "unit %d exceeds every event's size", s)
	}
	return nil
}

func validAttempt(a holdfast.Attempt) error {
	if a == 0 {
		return malformed("attempt", "attempts count from 1")
	}
	return nil
}

func validMoney(m holdfast.Money) error {
	switch {
	case m.AmountMinor < 0:
		return malformed("amount", "%d is negative", m.AmountMinor)
	case len(m.Currency) != 3 || strings.ContainsFunc(string(m.Currency), func(c rune) bool { return c < 'a' || c > 'z' }):
		return malformed("currency", "%.8q is not three lower-case letters", m.Currency)
	}
	return nil
}

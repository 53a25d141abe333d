package fixturelist

// This file matches a list with the dates that a show has, so that reading it again changes them instead of doubling them.

import (
	"cmp"
	"slices"
	"time"
)

// Change is a date as a list makes it.
type Change struct {
	Fixture
	// Of is the index of the show's date, or -1 for a new one.
	Of int
}

// Merge returns a change for each fixture of the list. What the list leaves empty stays as the show's date has it, and its doors
// follow its start. No date is removed.
func (l *List) Merge(dates []Fixture) []Change {
	changes := make([]Change, len(l.Fixtures))
	for i, f := range l.Fixtures {
		changes[i] = Change{Fixture: f, Of: -1}
	}
	isMatched := make([]bool, len(dates))
	for _, matches := range l.rules(dates) {
		for i := range changes {
			for at := 0; at < len(dates) && changes[i].Of < 0; at++ {
				if !isMatched[at] && matches(changes[i].Fixture, dates[at]) {
					isMatched[at] = true
					changes[i] = Change{Fixture: changes[i].over(dates[at]), Of: at}
				}
			}
		}
	}
	return changes
}

// rules returns the ways in which a fixture can be an existing date, the surest first.
func (l *List) rules(dates []Fixture) []func(f, date Fixture) bool {
	sameTitle := func(f, date Fixture) bool { return f.Title != "" && sameName(f.Title, date.Title) }
	rules := []func(f, date Fixture) bool{
		func(f, date Fixture) bool { return f.Day == date.Day && f.Clock == date.Clock },
		func(f, date Fixture) bool { return f.Day == date.Day && sameTitle(f, date) },
		func(f, date Fixture) bool { return f.Day == date.Day && (f.Clock == "" || date.Clock == "") },
	}
	listed := 0
	for _, date := range dates {
		if slices.ContainsFunc(l.Fixtures, func(f Fixture) bool { return f.Day == date.Day }) {
			listed++
		}
	}
	// In a list of further dates, such as the play-offs, a known opponent is another game.
	if isWholeList := 2*listed >= len(dates); isWholeList {
		rules = append(rules, func(f, date Fixture) bool { return f.Day == date.Day }, sameTitle)
	}
	return rules
}

// over returns an existing date with what a fixture says about it.
func (f Fixture) over(date Fixture) Fixture {
	if f.Day == date.Day {
		f.Clock = cmp.Or(f.Clock, date.Clock)
	}
	f.Title = cmp.Or(f.Title, date.Title)
	f.Class = cmp.Or(f.Class, date.Class)
	before, errBefore := time.Parse(clockLayout, date.Clock)
	after, errAfter := time.Parse(clockLayout, f.Clock)
	doors, errDoors := time.Parse(clockLayout, date.Doors)
	if f.Doors == "" && cmp.Or(errBefore, errAfter, errDoors) == nil {
		f.Doors = doors.Add(after.Sub(before)).Format(clockLayout)
	}
	return f
}

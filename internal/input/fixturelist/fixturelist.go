// Package fixturelist reads a list of a show's dates as people have it: cells of a spreadsheet, lines of a league's page, or a
// calendar. What could mean two things is an error that names its line, never a guess.
//
//	text, err := fixturelist.Text(data, encoding, zone)
//	list, err := fixturelist.Read(text, options)
//	changes := list.Merge(dates)
package fixturelist

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
)

const (
	// BytesMax limits a list as text. It has room for all games of a league, with a dozen columns.
	BytesMax = 512 << 10
	// linesMax limits the lines that have text.
	linesMax = 10_000
	// errorsMax is how many lines an error names.
	errorsMax = 10
)

// Fixture is one date. Its times are those of the venue's clock.
type Fixture struct {
	Day          string // such as 2031-03-14
	Clock, Doors string // such as 19:30; empty if not known
	Title, Class string // may be empty
}

// Options have what a list may leave open.
type Options struct {
	// Zone is the venue's time zone, to which times with an offset are converted.
	Zone string
	// Now separates past dates, which are left out.
	Now time.Time
	// Past has the days of the show's dates that are over or cancelled. The list does not bring them back.
	Past []string
	// Order says how to read 03/04 if no other line shows it.
	Order spreadsheet.DateOrder
	// Team is the home team. It is needed if the list has games of other teams.
	Team string
	// Classes are the show's price classes, whose spelling the list's get.
	Classes []string
}

// Orders has the values of Options.Order by their names.
var Orders = map[string]spreadsheet.DateOrder{"": spreadsheet.UnknownOrder, "day-first": spreadsheet.DayFirst, "month-first": spreadsheet.MonthFirst}

// List is what was read.
type List struct {
	Fixtures []Fixture // at least one, ordered by their start
	// Notes say what was left out or assumed, in sentences without their capital and their full stop.
	Notes []string
}

// entry is a fixture while it is read.
type entry struct {
	line         int
	days         dayText
	day          time.Time // once days is resolved
	clock        string
	doors        string
	title        string
	home, away   string
	class        string
	isAway       bool
	cells        []string  // the texts of a list without headings
	hasVersus    bool      // a cell between the texts says that they are teams
	endsInVersus bool      // the last piece so far is such a cell
	monthBefore  time.Time // the first day of the month whose heading is above it, if any
}

// reader has the state of one call of Read.
type reader struct {
	Options
	today    time.Time // its wall clock is in UTC, as that of all days here
	entries  []entry
	errs     []lineError
	notes    []string
	leftOut  []int     // lines without a date
	month    time.Time // of a heading since the last entry
	hasZones bool      // a time is followed by the name of a zone
}

type lineError struct {
	line int
	err  error
}

func (r *reader) fail(line int, err error) { r.errs = append(r.errs, lineError{line, err}) }

func (r *reader) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// Read reads a list from Text. Its error has a line of text for each line of the list that is wrong.
func Read(text string, options Options) (List, error) {
	if len(text) > BytesMax {
		return List{}, errTooLarge
	}
	r := &reader{Options: options, today: dayAt(options.Now, options.Zone)}
	if err := r.readEntries(text); err != nil {
		return List{}, err
	}
	r.resolveDays()
	if err := r.err(); err != nil {
		return List{}, err
	}
	if len(r.entries) == 0 {
		return List{}, errors.New("no line has a date such as 2031-03-14, 14.03.2031 or 14 March 2031")
	}
	if err := r.keepHomeGames(); err != nil {
		return List{}, err
	}
	list := List{Fixtures: r.fixtures()}
	if err := r.err(); err != nil {
		return List{}, err
	}
	switch count := len(list.Fixtures); {
	case count == 0:
		return List{}, fmt.Errorf("no date is left: %s", strings.Join(r.notes, "; "))
	case count > eventspec.DatesMax:
		return List{}, fmt.Errorf("the list has %d dates, and a show can have %d: name the home team, or shorten the list",
			count, eventspec.DatesMax)
	}
	if r.hasZones {
		r.note("the times are taken as the venue's, whichever time zone the list names")
	}
	if len(r.leftOut) > 0 {
		r.note("left out as headings: %s", numbered(r.leftOut))
	}
	list.Notes = r.notes
	return list, nil
}

var errTooLarge = fmt.Errorf("the list has more than %d KB of text: keep only the lines and columns that you need", BytesMax>>10)

// err returns the errors of the first lines that have any.
func (r *reader) err() error {
	slices.SortStableFunc(r.errs, func(a, b lineError) int { return a.line - b.line })
	var all []error
	for _, e := range r.errs[:min(len(r.errs), errorsMax)] {
		all = append(all, fmt.Errorf("line %d: %w", e.line, e.err))
	}
	if more := len(r.errs) - errorsMax; more > 0 {
		all = append(all, fmt.Errorf("and %d more", more))
	}
	return errors.Join(all...)
}

// fixtures returns the entries that are still to come, each once.
func (r *reader) fixtures() (all []Fixture) {
	var past, repeated []int
	lines := map[[2]string]int{} // by day and clock
	seen := map[Fixture]bool{}
	for _, e := range r.entries {
		f := Fixture{Day: e.day.Format(time.DateOnly), Clock: e.clock, Doors: e.doors, Title: e.title, Class: r.spelling(e.class)}
		other := lines[[2]string{f.Day, f.Clock}]
		switch {
		case e.day.Before(r.today) || slices.Contains(r.Past, f.Day):
			past = append(past, e.line)
		case seen[f]:
			repeated = append(repeated, e.line)
		case other != 0:
			r.fail(e.line, fmt.Errorf("line %d has the same day and time: delete one of them, or change its time", other))
		default:
			seen[f] = true
			lines[[2]string{f.Day, f.Clock}] = e.line
			all = append(all, f)
		}
	}
	if len(past) > 0 {
		r.note("left out as past or cancelled: %s", numbered(past))
	}
	if len(repeated) > 0 {
		r.note("left out as repeated: %s", numbered(repeated))
	}
	slices.SortFunc(all, func(a, b Fixture) int { return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(a.Clock, b.Clock)) })
	return all
}

// spelling returns the name of a price class as the show has it, or else as the list has it first.
func (r *reader) spelling(class string) string {
	for _, name := range []string{class, strings.TrimSuffix(class, ".")} {
		if at := indexOfName(r.Classes, name); at >= 0 {
			return r.Classes[at]
		}
	}
	if class != "" && len(r.Classes) <= eventspec.PriceClassesMax { // more are refused later
		r.Classes = append(slices.Clip(r.Classes), class)
	}
	return class
}

func sameName(a, b string) bool { return a == b || eventspec.FoldName(a) == eventspec.FoldName(b) }

func indexOfName(names []string, name string) int {
	return slices.IndexFunc(names, func(other string) bool { return sameName(other, name) })
}

// numbered returns a text such as "lines 1, 7 and 9".
func numbered(lines []int) string {
	const namedMax = 6
	var texts []string
	for _, line := range lines[:min(len(lines), namedMax)] {
		texts = append(texts, fmt.Sprint(line))
	}
	if len(lines) > namedMax {
		texts = append(texts, fmt.Sprint(len(lines)-namedMax, " more"))
	}
	last := len(texts) - 1
	if last == 0 {
		return "line " + texts[0]
	}
	return "lines " + strings.Join(texts[:last], ", ") + " and " + texts[last]
}

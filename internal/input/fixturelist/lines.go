package fixturelist

// This file reads a list without headings, by what its cells look like. A fixture is one line or, as on many leagues' pages,
// a line with its day and then lines with its time and its teams.

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
)

var (
	noMonth time.Time

	betweenPieces = regexp.MustCompile(`[\t|·•]|  +`)
	versusAlone   = regexp.MustCompile(`(?i)^(?:vs?\.?|gegen|[-–—]|[-–_] ?: ?[-–_]|:|\d\d? ?[-:] ?\d)$`)
	roundName     = `(?:spieltag|runde|round|matchday|week|game|spiel)`
	// filler matches what says nothing about a date: its number, or a link beside it.
	filler = regexp.MustCompile(`(?i)^(?:#?\d+\.?|\d+\.? ` + roundName + `|` + roundName + ` #?\d+|(?:buy )?tickets?|details|preview|vorschau|uhr)$`)
	// heading matches the lines that divide a season.
	heading = regexp.MustCompile(`(?i)^(?:\d+\.? ` + roundName + `|` + roundName + ` #?\d+|(?:pre-?|regular |post-?)season|play-?offs?|` +
		`(?:haupt|vor|hin|rück)runde|vorbereitung):?$`)
	// remark matches comments, the lines that Markdown draws, and the note of when the list was made.
	remark        = regexp.MustCompile(`(?i)^(?:# |\x60{3}|[-=_|:+ ]{3,}$|(?:stand|as of|(?:last )?updated|exported|printed)(?: on| at)?:? \d)`)
	leadingNumber = regexp.MustCompile(`^#?\d+\.? `)
)

// piecesOf returns the texts between tabs, bars and wide gaps, without the punctuation that has joined them to a day or a time.
func piecesOf(text string) (pieces []string) {
	for _, piece := range betweenPieces.Split(text, -1) {
		piece = strings.Trim(piece, " ,;")
		if !versusAlone.MatchString(piece) {
			piece = strings.Trim(piece, " ,;:–—-")
		}
		if piece != "" {
			pieces = append(pieces, spreadsheet.OneLine(piece))
		}
	}
	return pieces
}

// isHeading reports whether a line only divides the list or remarks on it, and notes it if so.
func (r *reader) isHeading(line int, text string) bool {
	if !monthHeading.MatchString(text) && !heading.MatchString(text) && !remark.MatchString(text) {
		return false
	}
	if first, err := spreadsheet.ParseTime("1 "+text, spreadsheet.DayFirst); err == nil {
		r.month = first.Time
	}
	r.leftOut = append(r.leftOut, line)
	return true
}

// lineReader has the state of readLines.
type lineReader struct {
	*reader
	// isBlock is true if the last line with a day had no text, so that the lines below it belong to that day.
	isBlock bool
}

// readLines reads all rows. hasColumns is false if only commas separate cells, which a title may have too.
func (r *reader) readLines(table *spreadsheet.Table, hasColumns bool) error {
	lines := lineReader{reader: r}
	for row, err := range table.Rows() {
		if err != nil {
			return err
		}
		if err := lines.readLine(row); err != nil {
			r.fail(row.Line, err)
		}
	}
	r.nameCells(hasColumns)
	return nil
}

func (r *lineReader) readLine(row spreadsheet.Row) error {
	var cells []string
	var all []int
	for column := range cellsOf(row) {
		cells = append(cells, strings.Map(plainSpace, row.Cell(column)))
		all = append(all, column)
	}
	if err := errors.Join(row.CheckValues(all...), checkQuotes(row)); err != nil {
		return err
	}
	text := strings.Join(cells, "\t")
	if r.isHeading(row.Line, spreadsheet.OneLine(text)) {
		return nil
	}
	day, rest := cutDay(text)
	if _, err := day.parse(spreadsheet.DayFirst, r.today.Year()); err != nil && strings.Contains(day.text, "/") && !day.hasYear && len(r.entries) == 0 {
		day = dayText{} // such as "Season 27/28"
	}
	clock, rest, hasClock, err := r.cutClock(rest)
	if err != nil {
		return err
	}
	if clockForm.MatchString(rest) {
		return errors.New("it has two times: add a line of headings above the list, such as Date, Time, Doors and Title")
	}
	e := entry{line: row.Line, days: day, clock: clock}
	e.take(piecesOf(rest))
	switch {
	case day.text != "":
		r.isBlock = len(e.cells) == 0
		r.add(e)
	case len(r.entries) == 0 && !hasClock:
		r.leftOut = append(r.leftOut, row.Line)
	case !r.isBlock:
		return errNoDay(spreadsheet.OneLine(text))
	default:
		return r.continueBlock(e, hasClock)
	}
	return nil
}

func plainSpace(c rune) rune {
	if c == '\u00a0' || c == '\u202f' || c == '\n' || c == '\t' {
		return ' '
	}
	return c
}

// blockCellsMax is how many texts a fixture can have on the lines below its day: two teams, and a class or a venue.
const blockCellsMax = 3

// continueBlock adds a line without a day to the last entry. A second time begins another fixture on the same day.
func (r *lineReader) continueBlock(next entry, hasClock bool) error {
	last := &r.entries[len(r.entries)-1]
	if hasClock && last.clock != "" {
		next.days = last.days
		r.add(next)
		return nil
	}
	if hasClock {
		last.clock = next.clock
	}
	last.cells = append(last.cells, next.cells...)
	last.hasVersus = last.hasVersus || next.hasVersus || next.endsInVersus && len(last.cells) == 1
	if len(last.cells) > blockCellsMax {
		r.isBlock = false
		return errNoDay(strings.Join(next.cells, " "))
	}
	return nil
}

// take sorts the pieces of a line into the entry.
func (e *entry) take(pieces []string) {
	for _, piece := range pieces {
		name := leadingNumber.ReplaceAllString(piece, "")
		_, isWeekday := weekdayOf(name)
		switch {
		case isWeekday && e.days.weekday == "" && len(e.cells) == 0:
			e.days.weekday = name
		case versusAlone.MatchString(piece):
			e.endsInVersus = true
		case !filler.MatchString(piece) && !noTime.MatchString(piece):
			e.hasVersus = e.hasVersus || e.endsInVersus && len(e.cells) == 1
			e.endsInVersus = false
			e.cells = append(e.cells, piece)
		}
	}
}

// nameCells decides for the whole list what the texts of its lines are: a title or two teams, and then perhaps a price class.
func (r *reader) nameCells(hasColumns bool) {
	r.takeSides()
	next := 1
	if r.hasTeamColumns() {
		next = 2
	}
	classes := r.column(next)
	isKnown := func(class string) bool { return indexOfName(r.Classes, class) >= 0 }
	distinct := len(slices.Compact(slices.Sorted(slices.Values(classes))))
	isColumn := hasColumns || 2*len(classes) >= len(r.entries)
	hasClasses := slices.ContainsFunc(classes, isKnown) || isColumn && distinct > 1 && distinct <= eventspec.PriceClassesMax
	unused := ""
	for i := range r.entries {
		e := &r.entries[i]
		if hasClasses && len(e.cells) == 1 && (isKnown(e.cells[0]) || slices.Contains(classes, e.cells[0])) { // its title is empty
			e.class = e.cells[0]
			continue
		}
		cells := slices.Concat(e.cells, []string{"", ""})
		rest := e.cells[min(next, len(e.cells)):]
		if next == 2 && len(e.cells) > 1 {
			e.home = cells[0]
			e.away = cells[1]
		} else {
			e.title = cells[0]
		}
		switch {
		case len(rest) == 0:
			continue
		case hasClasses:
			e.class = rest[0]
			rest = rest[1:]
		case !hasColumns && next == 1:
			e.title = strings.Join(e.cells, ", ")
			rest = nil
		}
		if unused == "" && len(rest) > 0 {
			unused = rest[0]
		}
	}
	if unused != "" {
		r.note("texts such as “%.40s” are not used: to use them, add a line of headings, such as Date, Time, Title and Price class", unused)
	}
}

// column returns the texts that the entries have at one position.
func (r *reader) column(at int) (texts []string) {
	for _, e := range r.entries {
		if at < len(e.cells) {
			texts = append(texts, e.cells[at])
		}
	}
	return texts
}

// takeSides removes the column that says whether a game is at home, if there is one.
func (r *reader) takeSides() {
	for at := range blockCellsMax {
		sides := r.column(at)
		isOther := func(side string) bool { return !isHomeSide(side) && !isAwaySide(side) }
		if len(sides) < len(r.entries) || !slices.ContainsFunc(sides, isHomeSide) || slices.ContainsFunc(sides, isOther) {
			continue
		}
		for i := range r.entries {
			r.entries[i].isAway = isAwaySide(sides[i])
			r.entries[i].cells = slices.Delete(r.entries[i].cells, at, at+1)
		}
		return
	}
}

// hasTeamColumns reports whether the first two texts are the home team and the away team.
func (r *reader) hasTeamColumns() bool {
	second := r.column(1)
	isInFirst := map[string]bool{}
	for _, e := range r.entries {
		if len(e.cells) > 1 {
			isInFirst[e.cells[0]] = true
		}
	}
	hasOneHomeTeam := len(isInFirst) == 1 && len(second) > 1 && len(second) == len(r.entries) &&
		len(slices.Compact(slices.Sorted(slices.Values(second)))) > len(second)/4 && indexOfName(r.Classes, second[0]) < 0
	return hasOneHomeTeam || slices.ContainsFunc(second, func(team string) bool { return isInFirst[team] }) ||
		slices.ContainsFunc(r.entries, func(e entry) bool { return e.hasVersus })
}

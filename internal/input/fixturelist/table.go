package fixturelist

// This file reads a list whose columns have headings.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
)

// The headings of each column, the clearest first.
var (
	dayHeadings = []string{"date", "datum", "game date", "match date", "spieldatum", "start date", "termin", "date/time", "date & time",
		"datum/uhrzeit", "datum/zeit", "when", "wann", "day", "tag", "starts", "start", "beginn"}
	weekdayHeadings = []string{"weekday", "wochentag", "day", "tag"}
	clockHeadings   = []string{"time", "uhrzeit", "zeit", "start time", "game time", "kick-off", "face-off", "puck drop", "tip-off", "ko",
		"anpfiff", "anstoß", "bully", "spielbeginn", "beginn", "starts", "start"}
	doorsHeadings    = []string{"doors", "doors open", "gates", "gates open", "einlass"}
	titleHeadings    = []string{"title", "titel", "game", "match", "fixture", "matchup", "begegnung", "paarung", "partie", "spiel", "event", "subject", "name"}
	opponentHeadings = []string{"opponent", "opponents", "opposition", "gegner", "vs"}
	homeHeadings     = []string{"home", "home team", "heim", "heimteam", "heimmannschaft", "gastgeber"}
	awayHeadings     = []string{"away", "away team", "visitor", "visitors", "visiting team", "guest", "gast", "gastteam", "gastmannschaft", "auswärts"}
	sideHeadings     = []string{"h/a", "home/away", "home or away", "heim/auswärts", "heim/gast", "venue", "location", "ort"}
	classHeadings    = []string{"price class", "preisklasse", "class", "klasse", "price category", "preiskategorie", "category", "kategorie"}

	allHeadings = slices.Concat(dayHeadings, weekdayHeadings, clockHeadings, doorsHeadings, titleHeadings, opponentHeadings,
		homeHeadings, awayHeadings, sideHeadings, classHeadings)
)

// openTable opens a list with its headings, if it has a line of them with one for the day.
func openTable(data []byte) (*spreadsheet.Table, error) {
	options := spreadsheet.Options{Headings: allHeadings, RowsMax: linesMax, MayBePasted: true, IsData: func(row spreadsheet.Row) bool {
		cells := cellsOf(row)
		day, _ := cutDay(strings.Join(cells, "\t"))
		return day.text != "" && row.Len() > 2
	}}
	table, err := spreadsheet.Open(data, options)
	if err != nil || table.Headings == nil || len(table.Headings) > 1 && table.Column(dayHeadings...) >= 0 {
		return table, err
	}
	options.Headings = nil
	return spreadsheet.Open(data, options)
}

func (r *reader) readEntries(text string) error {
	table, err := openTable([]byte(text))
	switch {
	case errors.Is(err, spreadsheet.ErrEmpty):
		return errors.New("the list is empty")
	case err != nil:
		return err
	case table.Headings == nil:
		return r.readLines(table, strings.ContainsAny(text, "\t;"))
	}
	if slices.ContainsFunc(table.Titles(), func(title string) bool { return hasDay(title) }) {
		r.note("left out: the dates above the headings in line %d", table.HeadingsLine)
	}
	c := r.findColumns(table)
	for row, err := range table.Rows() {
		if err != nil {
			return err
		}
		if err := r.readRow(row, c); err != nil {
			r.fail(row.Line, err)
		}
	}
	r.leftOut = slices.Sorted(slices.Values(append(r.leftOut, table.LeftOut...)))
	return nil
}

func hasDay(text string) bool {
	day, _ := cutDay(text)
	return day.hasYear
}

// columns has the index of each column, or -1.
type columns struct{ day, weekday, clock, doors, title, home, away, side, class int }

func (r *reader) findColumns(table *spreadsheet.Table) (c columns) {
	var taken []int
	find := func(headings []string) int {
		for _, heading := range headings {
			if at := table.Column(heading); at >= 0 && !slices.Contains(taken, at) {
				taken = append(taken, at)
				return at
			}
		}
		return -1
	}
	c.day = find(dayHeadings)
	c.weekday = find(weekdayHeadings)
	c.clock = find(clockHeadings)
	c.doors = find(doorsHeadings)
	c.home = find(homeHeadings)
	c.away = find(awayHeadings)
	c.side = find(sideHeadings)
	c.class = find(classHeadings)
	c.title = find(slices.Concat(titleHeadings[:2], opponentHeadings))
	if c.title < 0 && c.away < 0 { // beside the teams, "Game" has a number
		c.title = find(titleHeadings)
	}
	var unused []string
	for at, heading := range table.Headings {
		if heading != "" && !slices.Contains(taken, at) {
			unused = append(unused, fmt.Sprintf("%.30s", heading))
		}
	}
	if len(unused) > 0 {
		r.note("these columns are not used: %.200s", strings.Join(unused, ", "))
	}
	return c
}

func (r *reader) readRow(row spreadsheet.Row, c columns) error {
	if err := cmp.Or(row.Check(c.day, c.clock, c.doors, c.title, c.home, c.away, c.class), checkQuotes(row)); err != nil {
		return err
	}
	day, rest := cutDay(row.Text(c.day))
	_, first := row.First()
	switch {
	case row.Len() == 1 && r.isHeading(row.Line, spreadsheet.OneLine(first)):
		return nil
	case day.text != "":
	case row.Text(c.day) == "":
		return errors.New("it has no date: add one, or delete the line")
	default:
		return errNoDay(row.Text(c.day))
	}
	e := entry{line: row.Line, days: day, title: row.Text(c.title), home: row.Text(c.home), away: row.Text(c.away),
		class: row.Label(c.class), isAway: isAwaySide(row.Text(c.side))}
	if c.away < 0 && (isHomeSide(e.home) || isAwaySide(e.home)) { // the column says yes or no
		e.isAway = isAwaySide(e.home)
		e.home = ""
	}
	var errs [3]error
	e.clock, rest, _, errs[0] = r.cutClock(rest)
	if cell := row.Text(c.clock); cell != "" {
		e.clock, errs[1] = r.clockOf(cell)
	}
	e.doors, errs[2] = r.clockOf(row.Text(c.doors))
	for _, piece := range append(piecesOf(rest), row.Text(c.weekday)) {
		if _, isWeekday := weekdayOf(piece); isWeekday {
			e.days.weekday = piece
		}
	}
	if err := cmp.Or(errs[:]...); err != nil {
		return err
	}
	r.add(e)
	return nil
}

func (r *reader) add(e entry) {
	e.monthBefore = r.month
	r.month = noMonth
	r.entries = append(r.entries, e)
}

func errNoDay(text string) error {
	return fmt.Errorf("%.40q has no date such as 2031-03-14 or 14 March 2031: add one, or delete the line", text)
}

// checkQuotes finds the lines that a quote has pulled into one cell.
func checkQuotes(row spreadsheet.Row) error {
	for column := range cellsOf(row) {
		if _, below, _ := strings.Cut(row.Cell(column), "\n"); hasDay(below) {
			return errors.New("it has a quote that is not closed")
		}
	}
	return nil
}

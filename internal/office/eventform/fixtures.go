package eventform

// This file fills the table of dates from a fixture list. Nothing is saved by that: the table is the preview.

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/input/fixturelist"
)

// The inputs of a fixture list.
const (
	FixturesKey     = "fixtures.text"
	FixturesFileKey = "fixtures.file"

	fixturesOrderKey = "fixtures.order"
	fixturesTeamKey  = "fixtures.team"
)

var fixtureList = group{title: "Paste a fixture list", button: "Read the list", folded: true, shown: (*Form).CanHaveDates,
	intro: "Copy the dates from a spreadsheet or from your league's page. They fill the table, where you check them before you save. " +
		"A newer list updates the dates that you have.",
	fields: []field{
		{key: FixturesKey, label: "List", kind: pasted, width: 12, get: always(""),
			example: "Date\tTime\tOpponent\tPrice class\n17 Sep 2027\t19:30\tHarbour Sharks\tTop\n24 Sep 2027\t\tValley Bears\tStandard"},
		{key: FixturesFileKey, label: "Or a file", kind: listFile, width: 12, get: always(""), hint: "CSV, XLSX or a calendar (ICS)."},
		{key: fixturesTeamKey, label: "Home team", width: 6, get: always(""), hint: "Only needed if the list has other teams' games."},
		{key: fixturesOrderKey, label: "03/04 means", kind: choice, width: 6, get: always(""),
			options: options("", "What the list shows", "day-first", "3 April", "month-first", "March 4")},
	}}

// FixtureSource is what ReadFixtures needs beside the form.
type FixtureSource struct {
	File     []byte // nil for the pasted text
	Encoding string // of File
	Now      time.Time
	Past     []string // see fixturelist.Options
}

// ReadFixtures adds and changes rows of the table by the pasted list or a file, and returns sentences about that. After a
// mistake it changes no row, and the form has the list as text, to be corrected there.
func (f *Form) ReadFixtures(source FixtureSource) (sentences []string) {
	zone := f.stored.text(timeZone.key)
	input := FixturesFileKey
	if source.File == nil {
		input = FixturesKey
		source.File = []byte(f.typed[FixturesKey])
		source.Encoding = ""
	}
	text, err := fixturelist.Text(source.File, source.Encoding, zone)
	if err != nil {
		f.Fail(input, err.Error())
		return nil
	}
	list, err := fixturelist.Read(text, fixturelist.Options{Zone: zone, Now: source.Now, Past: source.Past,
		Order: fixturelist.Orders[f.typed[fixturesOrderKey]], Team: f.typed[fixturesTeamKey], Classes: f.stored.names("price_classes")})
	if err != nil {
		f.typed[FixturesKey] = text[:min(len(text), fixturelist.BytesMax)]
		f.failFixtures(err)
		return nil
	}
	f.Clear(FixturesKey)
	sentences = f.mergeFixtures(&list)
	for _, note := range list.Notes {
		sentences = append(sentences, f.l.Translate(note))
	}
	return sentences
}

func (f *Form) failFixtures(err error) {
	switch {
	case errors.Is(err, fixturelist.ErrTeam):
		f.Fail(fixturesTeamKey, err.Error())
	case errors.Is(err, fixturelist.ErrAmbiguousDay):
		f.Fail(FixturesKey, err.Error())
		f.fail(fixturesOrderKey, f.l.Text("choose one, and read the list again"))
	default:
		f.Fail(FixturesKey, err.Error())
	}
}

func (f *Form) mergeFixtures(list *fixturelist.List) (sentences []string) {
	var rows []string
	var dates []fixturelist.Fixture
	for _, id := range f.rows["dates"] {
		if date := f.typedFixture(rowName("dates", id)); date.Day != "" {
			rows = append(rows, rowName("dates", id))
			dates = append(dates, date)
		}
	}
	var added, changed int
	isListed := make([]bool, len(dates))
	for _, change := range list.Merge(dates) {
		if change.Of >= 0 {
			isListed[change.Of] = true
			if change.Fixture != dates[change.Of] {
				changed++
				f.typeFixture(rows[change.Of], change.Fixture)
			}
			continue
		}
		f.Add("dates")
		if f.Failed() {
			return nil
		}
		added++
		f.typeFixture(f.focus, change.Fixture)
	}
	f.focus = ""
	sentences = []string{f.l.Text("the list has {dates}: {new} new, {changed} changed, and {same} as before",
		"dates", f.l.Plural(int64(len(list.Fixtures)), "date", "dates"), "new", strconv.Itoa(added),
		"changed", strconv.Itoa(changed), "same", strconv.Itoa(len(list.Fixtures)-added-changed))}
	if slices.Contains(isListed, false) {
		sentences = append(sentences,
			f.l.Text("not in the list, and kept unless you remove them: {dates}", "dates", f.unlisted(dates, isListed)))
	}
	return sentences
}

func (f *Form) typeFixture(row string, fixture fixturelist.Fixture) {
	f.typed[row+".day"] = fixture.Day
	f.typed[row+".time"] = fixture.Clock
	f.typed[row+".doors"] = fixture.Doors
	f.typed[row+".title"] = fixture.Title
	f.typed[row+"."+classKey] = fixture.Class
}

// unlisted names the first dates that a list lacks.
func (f *Form) unlisted(dates []fixturelist.Fixture, isListed []bool) string {
	const namedMax = 5
	var names []string
	for i, date := range dates {
		if day, err := time.Parse(time.DateOnly, date.Day); err == nil && !isListed[i] {
			names = append(names, f.l.Day(day))
		}
	}
	if len(names) > namedMax {
		names = append(names[:namedMax], f.l.Text("and {count} more", "count", strconv.Itoa(len(names)-namedMax)))
	}
	return strings.Join(names, ", ")
}

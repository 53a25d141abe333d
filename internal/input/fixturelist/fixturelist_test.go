package fixturelist

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
)

func berlin() Options {
	return Options{Zone: "Europe/Berlin", Now: time.Date(2031, 6, 1, 12, 0, 0, 0, time.UTC)}
}

func words(fixtures ...Fixture) string {
	var all []string
	for _, f := range fixtures {
		all = append(all, strings.TrimRight(strings.Join([]string{f.Day, f.Clock, f.Title, f.Class, f.Doors}, "|"), "|"))
	}
	return strings.Join(all, "; ")
}

func read(data []byte, options Options) (List, error) {
	text, err := Text(data, "", options.Zone)
	if err != nil {
		return List{}, err
	}
	return Read(text, options)
}

// 19 September 2031 is a Friday, and 4 January 2032 a Sunday.
const (
	withClasses = "2031-09-19|19:30|Sharks|A; 2032-01-04||Bären|B"
	withTitles  = "2031-09-19|19:30|Sharks; 2032-01-04||Bären"
	withTeams   = "2031-09-19|19:30|Wolves – Sharks; 2032-01-04||Wolves – Bären"
)

func TestListsAsPeopleHaveThem(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"CSV":             {"Date,Time,Opponent,Price class\n2031-09-19,19:30,Sharks,A\n2032-01-04,,Bären,B\n", withClasses},
		"German CSV":      {"\uFEFFSpielplan 2031/32\r\n\r\nTag;Datum;Uhrzeit;Gegner;Preisklasse\r\nFr;19.09.2031;19.30 Uhr;Sharks;A\r\nSo;4.1.32;offen;Bären;B", withClasses},
		"cells":           {"Fr, 19.09.2031\t19:30\tSharks\tA\nSo, 04.01.2032\t\tBären\tB", withClasses},
		"American":        {"Date,Start time,Title,Class\n9/19/2031,7:30 PM ET,Sharks,A\n1/4/2032,TBD,Bären,B", withClasses},
		"counts of days":  {"Datum\tZeit\tGegner\n48110\t0,8125\tSharks\n48217\t\tBären", withTitles},
		"one column":      {"Starts,Title\n2031-09-19T17:30:00Z,Sharks\n2032-01-04 00:00:00,Bären", withTitles},
		"typed":           {"Our season 31/32\nFri 19 Sep 2031 7.30pm - Sharks\nSunday, January 4th, 2032: Bären", withTitles},
		"commas":          {"19 Sep 2031, 19:30, Sharks, A\n4 Jan 2032, TBA, Bären, B", withClasses},
		"remarks":         {"Stand: 01.06.2031\n```\n| 19.09.2031 | 19:30 | Sharks |\n|---|---|---|\n| 04.01.2032 | | Bären |\n```", withTitles},
		"no title":        {"19.09.2031;Sharks;A\n20.09.2031;Owls;B\n21.09.2031;;A", "2031-09-19||Sharks|A; 2031-09-20||Owls|B; 2031-09-21|||A"},
		"home or not":     {"Date,Time,Opponent,Home\n2031-09-19,19:30,Sharks,yes\n2031-09-21,16:30,Bären,no\n2032-01-04,,Bären,yes", withTitles},
		"no years":        {"September\n1. Fr. 19.09. 19:30 Sharks\nJanuar\n2. So. 04.01. Bären", withTitles},
		"weekdays decide": {"Thu 03/04/2032 18:00 Sharks", "2032-03-04|18:00|Sharks"},
		"a title's marks": {"2031-09-19 19:30-22:00 The \"Derby\", again\n2031-09-20 Open day\n2031-09-21 Final",
			"2031-09-19|19:30|The \"Derby\", again; 2031-09-20||Open day; 2031-09-21||Final"},
		"teams":                  {"Spiel;Datum;Zeit;Heim;Gast\n1;19.09.2031;19:30;Wolves;Sharks\n2;21.09.2031;16:30;Bären;Wolves\n3;04.01.2032;;Wolves;Bären", withTeams},
		"teams without headings": {"19.09.2031\t19:30\tWolves\tSharks\n21.09.2031\t16:30\tBären\tWolves\n04.01.2032\t\tWolves\tBären", withTeams},
		"teams in the title":     {"19.09.2031 19:30 Wolves – Sharks\n21.09.2031 16:30 Bären – Wolves\n04.01.2032 Wolves – Bären", withTeams},
		"a league's page": {"1. Spieltag\nFreitag, 19.09.2031\n19:30\nWolves\n-:-\nSharks\nTickets\n2. Spieltag\nSonntag, 21.09.2031\n16:30\nBären\n-:-\nWolves\n" +
			"Sonntag, 04.01.2032\nWolves\n-:-\nBären", withTeams},
		"sides":            {"Date,Time,Opponent,H/A\n2031-09-19,19:30,Sharks,H\n2031-09-21,16:30,Bären,A\n2032-01-04,,Bären,H", withTitles},
		"sides in a cell":  {"2031-09-19\t19:30\tH\tSharks\n2031-09-21\t16:30\tA\tBären\n2032-01-04\t\tH\tBären", withTitles},
		"sides at the end": {"2031-09-19 19:30 Sharks (H)\n2031-09-21 16:30 Bären (A)\n2032-01-04 Bären (H)", withTitles},
		"at":               {"Sep 19, 2031 7:30 PM vs Sharks\nSep 21, 2031 4:30 PM at Bären", "2031-09-19|19:30|vs Sharks"},
		"doors":            {"Datum;Einlass;Beginn;Titel\n19.09.2031;18:30;19:30;Sharks", "2031-09-19|19:30|Sharks||18:30"},
		"past and twice":   {"2031-05-01 Old\n2032-01-04 Bären\n2031-09-19 19:30 Sharks\n2032-01-04 Bären", withTitles},
		"calendar": {strings.ReplaceAll(`BEGIN:VCALENDAR
VERSION:2.0
BEGIN:VEVENT
DTSTART:20310919T173000Z
SUMMARY:Sharks\, the
  derby
END:VEVENT
BEGIN:VEVENT
DTSTART;TZID=Europe/London:20311010T183000
SUMMARY:Owls
END:VEVENT
BEGIN:VEVENT
DTSTART:20311101T173000Z
STATUS:CANCELLED
END:VEVENT
BEGIN:VEVENT
DTSTART;VALUE=DATE:20320104
SUMMARY:Bären
END:VEVENT
END:VCALENDAR
`, "\n", "\r\n"), "2031-09-19|19:30|Sharks, the derby; 2031-10-10|19:30|Owls; 2032-01-04||Bären"},
	} {
		list, err := read([]byte(c.text), berlin())
		if got := words(list.Fixtures...); err != nil || got != c.want {
			t.Errorf("%s: %v\ngot  %s\nwant %s", name, err, got, c.want)
		}
	}
}

func TestAWorkbookKeepsTheNumbersOfItsLines(t *testing.T) {
	book := excelize.NewFile()
	for cell, row := range map[string][]any{
		"A1": {"Home games"},
		"B3": {"Date", "Opponent"},
		"B4": {time.Date(2031, 9, 19, 19, 30, 0, 0, time.UTC), `"Sharks"`},
		"B6": {"soon", "Bären"},
	} {
		if err := book.SetSheetRow("Sheet1", cell, &row); err != nil {
			t.Fatal(err)
		}
	}
	data, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	text, err := Text(data.Bytes(), "", "UTC")
	if _, problem := Read(text, berlin()); err != nil || !strings.HasPrefix(fmt.Sprint(problem), `line 6: "soon" has no date`) {
		t.Fatalf("got %v and %v, want a mistake in line 6 of\n%s", err, problem, text)
	}
	list, err := Read(strings.Replace(text, "soon", "4.1.2032", 1), berlin())
	if got, want := words(list.Fixtures...), `2031-09-19|19:30|"Sharks"; 2032-01-04||Bären`; got != want {
		t.Errorf("after the correction: got %s and %v, want %s", got, err, want)
	}
}

func TestMistakesNameTheirLineAndCause(t *testing.T) {
	const league = "Date,Home,Away\n2031-09-19,Wolves,Sharks\n2031-09-19,Owls,Bären\n2031-09-21,Bären,Wolves"
	for text, want := range map[string]string{
		"":                                      "the list is empty",
		"Sharks\nBären":                         "no line has a date",
		"03/04/2032 Sharks":                     `line 1: "03/04/2032" can mean 3 April or 4 March`,
		"03/04 Sharks":                          `line 1: "03/04" can mean 3 April or 4 March`,
		"13/04/2032\n04/14/2032\n03/04/2032":    `line 3: "03/04/2032" can mean`,
		"31.09.2031 Sharks":                     `line 1: there is no such day as "31.09.2031"`,
		"Sat 19 Sep 2031 Sharks":                "line 1: 19 September 2031 is a Friday, not a Saturday",
		"19.09.2031 Sharks\n19 Spet Owls":       `line 2: "19 Spet Owls" has no date`,
		"19.09.2031 7:30 Sharks":                "write 07:30 or 19:30",
		"19.09.2031 25:00 Sharks":               "line 1: there is no such time",
		"19.09.2031 18:30 19:30 Sharks":         "line 1: it has two times",
		"Date,Time\n2031-09-19,evening":         `line 2: "evening" is not a time`,
		"Date,Title\n2031-09-19,#REF!":          "line 2: column 2 has the spreadsheet error",
		"Date,Title\n,Sharks":                   "line 2: it has no date",
		"2031-09-19 Sharks\n2031-09-19 Owls":    "line 2: line 1 has the same day and time",
		"2031-09-19\t\"Sharks\n2031-09-20\tOwl": "line 1: it has a quote that is not closed",
		"2030-09-19 Sharks":                     "no date is left: left out as past or cancelled: line 1",
		"19.09.2031 B\xe4ren":                   "name its encoding",
		league:                                  "name the home team as the list has it, which is one of these: Bären, Owls, Wolves",
		"BEGIN:VCALENDAR\nBEGIN:VEVENT":         "the calendar is damaged",
		"BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Disco\nRRULE:FREQ=WEEKLY\nEND:VEVENT\nEND:VCALENDAR": `"Disco" is a repeating event`,
	} {
		if list, err := read([]byte(text), berlin()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %s and %v, want %q", text, words(list.Fixtures...), err, want)
		}
	}
	options := berlin()
	if _, err := Read("03/04/2032", options); !errors.Is(err, ErrAmbiguousDay) {
		t.Errorf("got %v, want ErrAmbiguousDay", err)
	}
	options.Order = spreadsheet.MonthFirst
	options.Team = "wolv"
	options.Classes = []string{"Top game"}
	for text, want := range map[string]string{"03/04/2032\tSharks\tTOP GAME": "2032-03-04||Sharks|Top game", league: "2031-09-19||Wolves – Sharks"} {
		if list, err := Read(text, options); words(list.Fixtures...) != want {
			t.Errorf("with options, %q gives %s and %v, want %s", text, words(list.Fixtures...), err, want)
		}
	}
}

func TestAListWithoutYearsIsReadAgainDuringTheSeason(t *testing.T) {
	options := berlin()
	options.Now = time.Date(2031, 12, 1, 12, 0, 0, 0, time.UTC)
	options.Past = []string{"2031-09-19", "2032-01-11"}
	list, err := Read("19.09. Sharks\n01.11. Owls\n04.01. Bären\n11.01. Cancelled", options)
	if got := words(list.Fixtures...); got != "2032-01-04||Bären" {
		t.Errorf("got %s and %v, want only the game in January", got, err)
	}
}

func TestAListUpdatesTheDatesThatAShowHas(t *testing.T) {
	dates := []Fixture{{Day: "2031-09-19", Clock: "19:30", Doors: "18:30", Title: "Sharks", Class: "A"}, {Day: "2031-10-03", Title: "Owls"},
		{Day: "2031-10-10", Clock: "19:30", Title: "Bären"}, {Day: "2031-10-17", Clock: "19:30", Title: "Foxes"}}
	for text, want := range map[string]string{
		"2031-09-19 20:00 Sharks\n2031-10-03 16:00\n2031-10-11 19:30 Bären\n2031-10-17 Lynx\n2031-11-01 Sharks": "" +
			"0 2031-09-19|20:00|Sharks|A|19:00, 1 2031-10-03|16:00|Owls, 2 2031-10-11|19:30|Bären, 3 2031-10-17|19:30|Lynx, -1 2031-11-01||Sharks",
		"2032-03-01 19:30 Sharks":   "-1 2032-03-01|19:30|Sharks",
		"2031-10-10 15:00 Juniors":  "-1 2031-10-10|15:00|Juniors",
		"2031-10-10 17:00 Bären":    "2 2031-10-10|17:00|Bären",
		"2031-10-10 19:30 Grizzlys": "2 2031-10-10|19:30|Grizzlys",
	} {
		list, err := Read(text, berlin())
		var got []string
		for _, change := range list.Merge(dates) {
			got = append(got, fmt.Sprint(change.Of, " ", words(change.Fixture)))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%q: %v\ngot  %s\nwant %s", text, err, strings.Join(got, ", "), want)
		}
	}
}

func TestDoorsAndEndFollowAMovedStart(t *testing.T) {
	evening := Times{Starts: "2031-09-19T17:30:00Z", Doors: "2031-09-19 18:30", Ends: "2031-09-20 01:00"}
	for to, want := range map[Fixture]Times{
		{Day: "2031-09-19", Clock: "19:30", Doors: "18:30"}: evening,
		{Day: "2031-11-02", Clock: "20:00", Doors: "19:15"}: {"2031-11-02 20:00", "2031-11-02 19:15", "2031-11-03 01:30"},
		{Day: "2031-09-19", Clock: "00:30", Doors: "23:30"}: {"2031-09-19 00:30", "2031-09-18 23:30", "2031-09-19 06:00"},
		{Day: "2031-09-21"}: {"2031-09-21", "", "2031-09-22 01:00"},
	} {
		if got := evening.MovedTo(to, "Europe/Berlin"); got != want {
			t.Errorf("moved to %s: got %v, want %v", words(to), got, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte("Date,Time,Home,Away\n2031-09-19,19:30,Wolves,Sharks"))
	f.Add([]byte("Fr 19.09.\n19:30\nWolves\n-:-\nSharks"))
	f.Add([]byte("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART;TZID=UTC:20310919T173000\nEND:VEVENT\nEND:VCALENDAR"))
	f.Fuzz(func(t *testing.T, data []byte) {
		list, _ := read(data, berlin()) // most inputs are refused
		for i, change := range list.Merge(list.Fixtures) {
			if _, isTime := wallClock(change.Day, change.Clock); !isTime || change.Of != i {
				t.Errorf("%+v is no time, or is not matched with itself", change)
			}
		}
	})
}

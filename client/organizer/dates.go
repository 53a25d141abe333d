package organizer

// This file has the operations on the dates of a show. The event file also adds, changes and removes dates.

// ListDates lists all dates of an event's show by their start, drafts included. It also takes the show's name.
var ListDates = define[EventRef, DateList](Row{Name: "listDates", Route: "GET /events/{event}/dates",
	Roles: AllStaff, Command: "event dates", TakesShow: true,
	Summary: "List the dates of a show, given its name or that of one date"})

// DateList has the dates of a show.
type DateList struct {
	Show  string  `json:"show"`
	Items []Event `json:"items"`
}

// CopyShow creates a new show as a draft, and returns its dates. It has the seating plan, prices, texts and image of the event,
// which may be over, but no orders, access codes or promotion codes. The name of a show stands for its last date. It is
// safe to repeat.
var CopyShow = define[ShowCopy, DateList](Row{Name: "copyShow", Route: "POST /events/{event}/copy",
	Roles: Owners, Command: "event copy", TakesShow: true,
	Summary: "Copy a show with its seating plan to new dates, as a draft",
	Columns: "event name starts_at status",
	Help: `The copy has no orders and no codes. Doors and ends keep their distance from each start. The phases of the sale,
early prices and releases of allocations move with the first date.`,
	Example: `holdfast event copy hamlet --name hamlet-2028 --starts "2028-03-10 19:30" --starts "2028-03-11 19:30"`,
})

// ShowCopy says what differs in the copy.
type ShowCopy struct {
	EventRef
	Name   string   `json:"name" cli:",required" help:"the name of the new show: lower-case letters, digits and dashes"`
	Title  string   `json:"title,omitempty" help:"its title; by default that of the original"`
	Starts []string `json:"starts" cli:",required" help:"the start of a date at the venue, such as 2028-03-10 19:30"`
}

// RepeatDate adds a draft to the event's show for each of the following weeks, and returns those that it has added. They
// start on the same weekday at the same local time, also after the clocks have changed. It leaves out dates that are in
// the past or that the show has, so it is safe to repeat.
var RepeatDate = define[Repetition, DateList](Row{Name: "repeatDate", Route: "POST /events/{event}/repeat",
	Roles: Owners, Command: "event repeat",
	Summary: "Repeat a date weekly, as further drafts of its show",
	Columns: "event name starts_at status",
	Help: `The dates keep the weekday and the local time, and share the phases of the show. "event publish" with the name
of the show publishes them. If you keep the show in a file, export it again.`,
	Example: `holdfast event repeat hamlet-2027-03-12-1930 --weeks 8
holdfast event repeat hamlet-2027-03-13-1500 --until 2027-06-30`,
})

// Repetition has either a number of weeks or a last day.
type Repetition struct {
	EventRef
	Weeks int    `json:"weeks,omitempty" help:"for how many weeks after the date"`
	Until string `json:"until,omitempty" help:"the last day that may get a date, such as 2027-06-30"`
}

// ImportDates adds the dates of a fixture list to the event's show as drafts, and changes those that the show has. It removes
// none, so it is safe to repeat. It returns what it has changed.
var ImportDates = define[FixtureList, Plan](Row{Name: "importDates", Route: "POST /events/{event}/dates",
	Roles: Owners, Command: "event import-dates", TakesShow: true, BodyBytesMax: eventBytesMax,
	Summary: "Add and update the dates of a show from a fixture list",
	Help: `Each line has a day, and may have a time, a title or two teams, and a price class. Away games and past dates are left
out. If you keep the show in a file, export it again.`,
	Example: "holdfast event import-dates wolves --file fixtures.xlsx --preview",
})

// FixtureList has a list of dates, and what the list may leave open.
type FixtureList struct {
	EventRef
	Data      []byte `json:"data" cli:"file,required" help:"text, CSV, XLSX or iCalendar"`
	Encoding  string `json:"encoding,omitempty" help:"of a text that is not UTF-8, such as windows-1252"`
	DateOrder string `json:"date_order,omitempty" help:"day-first or month-first, if the list does not show what 03/04 means"`
	Team      string `json:"team,omitempty" help:"the home team, if the list has other teams' games"`
	Preview   bool   `json:"preview,omitempty" help:"only show what would change"`
	Confirm   bool   `json:"confirm,omitempty" help:"allow changes that affect people who have tickets"`
}

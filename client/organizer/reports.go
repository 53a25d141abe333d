package organizer

// GetReport downloads a report, which shows one consistent state of the event.
var GetReport = define[ReportRequest, File](Row{Name: "getReport", Route: "GET /events/{event}/reports/{report}",
	Roles: AllStaff, Command: "report sales", TakesShow: true,
	Summary: "Download the sales, tickets, orders or guests of an event",
	Needs:   MasterKeys,
})

// ReportRequest names a report.
type ReportRequest struct {
	EventRef
	Report string `json:"-" path:"report" cli:"-"` // sales, tickets, orders or guests; each is for the roles that need it
	Format string `json:"-" query:"format"`        // csv, xlsx, table, or json with one object per line, which is the default
	Dates  string `json:"-" query:"dates" cli:"-"` // all: every date of the show; also if the path has a show's name that no date has
}

// ReportReaders has the roles that may download each report. Do not modify it.
var ReportReaders = map[string]Roles{
	"sales": FigureReaders, "tickets": OrderReaders, "orders": OrderReaders, "guests": GuestReaders, "campaigns": FigureReaders,
}

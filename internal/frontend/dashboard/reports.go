package dashboard

import (
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/report"
	"github.com/holdfast-db/holdfast/internal/frontend/sheet"
)

const (
	reportsMax    = 4                // concurrent reports per frontend and organization
	reportTimeMax = 30 * time.Minute // time limit for generating and sending a report
)

var reportReaders = map[string]roles{
	"sales": figureReaders, "tickets": orderReaders, "orders": orderReaders, "guests": guestReaders,
}

func (d *Dashboard) reportsPage(req *request) error {
	var page struct {
		Kinds       []report.Kind
		Sales       *view.Sales
		Adjustments []report.Adjustment
	}
	page.Kinds = slices.DeleteFunc(slices.Clone(report.Kinds),
		func(k report.Kind) bool { return !req.hasRole(reportReaders[k.Name]) })
	if req.hasRole(figureReaders) {
		s, err := req.Client.Sales(req.Context(), req.Event.EventRef)
		if err != nil {
			return err
		}
		page.Sales, page.Adjustments = &s, report.Adjustments(s.Balance)
	}
	return req.render("reports", page)
}

// withReport opens a report and passes it to the callback. It reads from the cluster as the frontend, not as the
// signed-in user, because nodes do not return personal data to users.
func (d *Dashboard) withReport(req *request, kind string, use func(sheet.Table) error) error {
	if !req.hasRole(reportReaders[kind]) {
		return errRole
	}
	free, err := d.reports.acquire(req, "reports")
	if err != nil {
		return err
	}
	defer free()
	_ = http.NewResponseController(req.w).SetWriteDeadline(time.Now().Add(reportTimeMax))
	table, err := report.Open(req.Context(), d.Client, d.Persons, req.Event, kind)
	if err != nil {
		return err
	}
	return use(table)
}

func (d *Dashboard) download(req *request) error {
	kind, format, _ := strings.Cut(req.PathValue("file"), ".")
	if reportReaders[kind] == nil || sheet.ContentTypes[format] == "" {
		return apierror.NotFound("report")
	}
	return d.withReport(req, kind, func(t sheet.Table) error { return d.sendTable(req, kind, format, t) })
}

// sendTable sends a table as a download.
func (d *Dashboard) sendTable(req *request, kind, format string, t sheet.Table) error {
	file := attachment{w: req.w, name: req.Event.Name + "-" + kind + "." + format,
		contentType: sheet.ContentTypes[format]}
	err := sheet.Write(&file, format, t)
	switch {
	case err == nil:
		file.begin() // an empty JSON report writes nothing, but still needs its headers
	case file.begun:
		d.Log.Warn("a report broke off", "event", req.Event.ID, "report", kind, "err", err)
		panic(http.ErrAbortHandler) // abort so that the browser does not treat the partial file as complete
	}
	return err
}

// An attachment writes a file download to the HTTP response. It sends the download headers only on the first write, so
// that an error before then can still be shown as a page.
type attachment struct {
	w                 http.ResponseWriter
	name, contentType string
	begun             bool
}

func (a *attachment) begin() {
	if !a.begun {
		a.begun = true
		a.w.Header().Set("Content-Type", a.contentType)
		a.w.Header().
			Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": a.name}))
	}
}

func (a *attachment) Write(b []byte) (int, error) {
	a.begin()
	return a.w.Write(b)
}

// guestsPage serves the printable guest list.
func (d *Dashboard) guestsPage(req *request) error {
	return d.withReport(req, "guests", func(t sheet.Table) error {
		page := struct {
			At      string
			Rows    [][]any
			Tickets int
		}{At: req.Local(d.Staff.Now().UnixMilli())}
		for row, err := range t.Rows {
			if err != nil {
				return err
			}
			page.Rows, page.Tickets = append(page.Rows, row), page.Tickets+row[1].(int)
		}
		return req.render("guests", page)
	})
}

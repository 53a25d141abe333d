package dashboard

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

func (d *Dashboard) reportsPage(req *request) error {
	var page struct {
		Kinds       []report.Kind
		Sales       *view.Sales
		Adjustments []report.Adjustment
	}
	page.Kinds = slices.DeleteFunc(slices.Clone(report.Kinds),
		func(k report.Kind) bool { return !req.hasRole(organizer.ReportReaders[k.Name]) })
	if req.hasRole(figureReaders) {
		s, err := req.Client.Sales(req.Context(), req.Event.EventRef)
		if err != nil {
			return err
		}
		page.Sales, page.Adjustments = &s, report.Adjustments(&s.Figures)
	}
	return req.render("reports", page)
}

// withReport opens a report and passes it to the callback. It reads from the cluster as the frontend, not as the
// signed-in user, because nodes do not return personal data to users.
func (d *Dashboard) withReport(req *request, kind string, use func(sheet.Table) error) error {
	if !req.hasRole(organizer.ReportReaders[kind]) {
		return errRole
	}
	free, err := req.acquire(&d.Operations.Reports, "reports")
	if err != nil {
		return err
	}
	defer free()
	_ = http.NewResponseController(req.w).SetWriteDeadline(time.Now().Add(operation.FileTimeMax))
	table, err := report.Open(req.Context(), d.Client, d.Persons, req.Event, kind)
	if err != nil {
		return err
	}
	return use(table)
}

func (d *Dashboard) download(req *request) error {
	kind, format, _ := strings.Cut(req.PathValue("file"), ".")
	if sheet.ContentTypes[format] == "" {
		return apierror.NotFound("report")
	}
	file, err := organizer.GetReport.Call(req.Context(), req.caller(),
		organizer.ReportRequest{
			EventRef: organizer.EventRef{Event: req.Event.Name},
			Report:   kind,
			Format:   format,
			Dates:    req.FormValue("dates"),
		})
	if err != nil {
		return err
	}
	return operation.SendFile(req.w, file, d.Log)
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

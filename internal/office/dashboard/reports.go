package dashboard

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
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
		s, err := pagedata.Sales.Call(req.Context(), req.caller(), req.eventRef())
		if err != nil {
			return err
		}
		page.Sales = &s
		page.Adjustments = report.Adjustments(&s.Figures)
	}
	return req.render("reports", page)
}

// Day writes a day such as 2027-03-12 for the reader. It returns any other text as it is.
func (req *request) Day(name string) string {
	day, err := time.Parse(time.DateOnly, name)
	if err != nil {
		return name
	}
	return req.translate(day.Format("Mon 2 Jan 2006"))
}

// Month is Day for a month such as 2027-03.
func (req *request) Month(name string) string {
	month, err := time.Parse(holdfast.MonthLayout, name)
	if err != nil {
		return name
	}
	return req.translate(month.Format("January 2006"))
}

// CurrencyCode returns a code as people write it, such as EUR.
func (*request) CurrencyCode(currency any) string { return strings.ToUpper(fmt.Sprint(currency)) }

func (d *Dashboard) download(req *request) error {
	kind, format, _ := strings.Cut(req.PathValue("file"), ".")
	if sheet.ContentTypes[format] == "" {
		return apierror.NotFound("report")
	}
	file, err := organizer.GetReport.Call(req.Context(), req.caller(),
		organizer.ReportRequest{
			EventRef: req.eventRef(),
			Report:   kind,
			Format:   format,
			Dates:    req.FormValue("dates"),
		})
	if err != nil {
		return err
	}
	return operation.SendFile(req.Context(), req.w, file, d.Log)
}

// guest is a line of the report "guests".
type guest struct {
	Name    string `json:"name"`
	Tickets int    `json:"tickets"`
	Seats   string `json:"seats"`
	Code    string `json:"code"`
}

// guestsPage serves the printable guest list.
func (d *Dashboard) guestsPage(req *request) error {
	_ = http.NewResponseController(req.w).SetWriteDeadline(time.Now().Add(operation.FileTimeMax))
	file, err := organizer.GetReport.Call(req.Context(), req.caller(),
		organizer.ReportRequest{EventRef: req.eventRef(), Report: "guests", Format: sheet.JSON})
	if err != nil {
		return err
	}
	var lines bytes.Buffer
	if err := file.Write(&lines); err != nil {
		return err
	}
	page := struct {
		At      string
		Guests  []guest
		Tickets int
	}{At: req.Local(d.Staff.Now().UnixMilli())}
	for line := range bytes.Lines(lines.Bytes()) {
		var g guest
		if err := json.Unmarshal(line, &g); err != nil {
			return err
		}
		page.Guests = append(page.Guests, g)
		page.Tickets += g.Tickets
	}
	return req.render("guests", page)
}

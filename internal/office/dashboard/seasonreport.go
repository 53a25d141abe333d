package dashboard

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

const seasonReportPath = "/reports/season"

func (d *Dashboard) seasonReportPage(req *request) error {
	request := organizer.SeasonReportRequest{EventRef: organizer.EventRef{Event: req.Event.ID.String()}, Compare: req.FormValue("compare")}
	figures, err := organizer.GetSeasonReport.Call(req.Context(), req.caller(), request)
	if err != nil {
		return err
	}
	headings, rows := report.SeasonLines(&figures, req.Locale())
	return req.render("seasonreport", struct {
		organizer.SeasonReport
		Headings []string
		Rows     [][]string
		Sum      []string
	}{figures, headings, rows[:len(rows)-1], rows[len(rows)-1]})
}

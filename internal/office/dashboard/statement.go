package dashboard

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

func (d *Dashboard) statementPage(req *request) error {
	request := organizer.StatementRequest{EventRef: organizer.EventRef{Event: req.Event.ID.String()},
		Dates: req.FormValue("dates")}
	statement, err := organizer.GetStatement.Call(req.Context(), req.caller(), request)
	if err != nil {
		return err
	}
	return req.render("statement", struct {
		organizer.Statement
		Lines  []report.StatementLine
		IsShow bool
		NowMs  int64
	}{statement, report.StatementLines(&statement.Statement), len(statement.Dates) > 1, d.Staff.Now().UnixMilli()})
}

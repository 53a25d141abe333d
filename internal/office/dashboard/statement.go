package dashboard

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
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
		Parts  []report.StatementPart
		Notes  []string
		IsShow bool
	}{statement, report.StatementParts(&statement), report.StatementNotes(&statement), len(statement.Dates) > 1})
}

func (d *Dashboard) setDeduction(req *request) error {
	in := organizer.DeductionRequest{EventRef: organizer.EventRef{Event: req.Event.ID.String()}, Dates: req.PostFormValue("dates"),
		Name: req.PostFormValue("remove")}
	page := statementPath
	if in.Dates != "" {
		page += "?dates=all"
	}
	done := "The deduction is removed."
	if in.Name == "" {
		done = "The deduction is saved."
		in.Name = req.PostFormValue("name")
		in.Amount = locale.PlainDecimal(req.PostFormValue("amount"))
		in.Percent = locale.Percentage(req.PostFormValue("percent"))
		in.PerTicket = locale.PlainDecimal(req.PostFormValue("per_ticket"))
		if in.Amount+in.Percent+in.PerTicket == "" {
			return req.redirectWithError(page, apierror.Invalid("amount", "give an amount or a percentage; nothing was changed"))
		}
	}
	if err := call(req, organizer.SetDeduction, in); err != nil {
		return req.redirectWithError(page, err)
	}
	return req.redirectWithSuccess(page, done)
}

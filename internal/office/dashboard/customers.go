package dashboard

import (
	"net/url"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

// This file has the page of a customer, and the download of the mailing list.

func (req *request) orderInPath() organizer.OrderRef {
	return organizer.OrderRef{Event: req.Event.Name, Order: req.PathValue("order")}
}

func (d *Dashboard) customerPage(req *request) error {
	customer, err := organizer.GetCustomer.Call(req.Context(), req.caller(), req.orderInPath())
	if err != nil {
		return err
	}
	return req.render("customer", struct {
		organizer.Customer
		Order       string
		MayWithdraw bool
	}{customer, req.PathValue("order"), req.hasRole(organizer.WithdrawConsent.Row.Roles)})
}

func (d *Dashboard) withdrawConsent(req *request) error {
	if _, err := organizer.WithdrawConsent.Call(req.Context(), req.caller(), req.orderInPath()); err != nil {
		return err
	}
	return req.redirectWithSuccess("/orders/"+url.PathEscape(req.PathValue("order"))+"/customer", "They are no longer on your mailing list.")
}

func (d *Dashboard) mailingListPage(req *request) error {
	format := req.FormValue("format")
	if format == "" {
		return req.render("mailinglist", nil)
	}
	file, err := organizer.ExportMailingList.Call(req.Context(), req.caller(), organizer.MailingListRequest{Format: format})
	if err != nil {
		return err
	}
	return operation.SendFile(req.w, file, d.Log)
}

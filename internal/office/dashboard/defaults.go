package dashboard

// This file has the page of an organization's defaults for new events.

import (
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

type defaultsPage struct {
	settingsForm
	// Before has each field as it was when the form was loaded. Only changed fields are saved.
	Before map[string]string
}

func (d *Dashboard) defaultsPage(req *request) error {
	stored, err := organizer.GetDefaults.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return err
	}
	page := &defaultsPage{Before: map[string]string{}}
	var update organizer.DefaultsUpdate
	// add adds an input, and returns what was typed into it, or nil if that was not changed.
	add := func(value string, in settingsInput) *string {
		in.Value = value
		page.Before[in.Name] = value
		page.Inputs = append(page.Inputs, &in)
		typed := req.PostFormValue(in.Name)
		if typed == req.PostFormValue("before."+in.Name) {
			return nil
		}
		in.Value = typed
		return &typed
	}
	text := func(value, name, label, example string) *string {
		return add(value, settingsInput{Name: name, Label: label, Example: example})
	}
	number := func(value, name, label, hint string) *string {
		typed := add(value, settingsInput{Name: name, Label: label, Hint: hint, Control: "decimal"})
		switch {
		case typed == nil:
			return nil
		case strings.Contains(name, "percent"):
			return new(locale.Percentage(*typed))
		}
		return new(locale.PlainDecimal(*typed))
	}
	tick := func(value bool, name, label string) *bool {
		typed := add(map[bool]string{true: "yes"}[value], settingsInput{Name: name, Label: label, Control: "tick"})
		if typed == nil {
			return nil
		}
		return new(*typed != "")
	}
	update.SellerName = text(stored.SellerName, "seller_name", "Legal name", "")
	update.SellerAddress = text(stored.SellerAddress, "seller_address", "Postal address", "")
	update.SellerTaxID = text(stored.SellerTaxID, "seller_tax_id", "VAT or tax number", "")
	update.SellerPayTo = text(stored.SellerPayTo, "seller_pay_to", "Bank details for invoices", "Such as an IBAN.")
	update.TaxPercent = number(stored.TaxPercent, "tax_percent", "Tax rate in %", "VAT or sales tax. Enter 0 if you charge no tax.")
	update.TaxPercentFees = number(stored.TaxPercentFees, "tax_percent_fees", "Tax rate for fees", "")
	update.TaxPercentAddOns = number(stored.TaxPercentAddOns, "tax_percent_add_ons", "Tax rate for add-ons", "")
	update.TaxIncluded = tick(stored.TaxIncluded, "tax_included", "Prices and fees include tax")
	update.Currency = text(stored.Currency, "currency", "Currency", "Such as eur")
	update.FeeName = text(stored.FeeName, "fee_name", "Fee name shown to buyers", "Fees")
	update.FeePerSeat = number(stored.FeePerSeat, "fee_per_seat", "Fee per ticket", "")
	update.FeePerOrder = number(stored.FeePerOrder, "fee_per_order", "Fee per order", "")
	update.FeePercent = number(stored.FeePercent, "fee_percent", "Percentage fee", "")
	update.KeepFees = tick(stored.KeepFees, "keep_fees", "Keep the fees when a buyer asks for a refund")
	update.Terms = text(stored.Terms, "terms", "Checkbox text", "For example: I accept the terms")
	update.TermsURL = text(stored.TermsURL, "terms_url", "Link to the terms", "https://")
	if req.Method == http.MethodPost {
		if err = call(req, organizer.UpdateDefaults, update); err == nil {
			return req.saved("Saved. New events get these defaults; existing events are not affected.")
		}
		page.explain(req, err)
	}
	return req.renderStatus(page.status(), "defaults", page)
}

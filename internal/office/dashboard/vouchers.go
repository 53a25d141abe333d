package dashboard

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
)

// This file has the page of an organization's gift vouchers: setting them up, looking one up, and what is owed on them.

const vouchersPath = "/vouchers"

type vouchersView struct {
	Organizations []string
	Shops         []organizer.VoucherShop
	Year          string
	Months        []organizer.VoucherMonth // the latest first
	ReadsReport   bool

	Found    *organizer.Voucher
	NotFound bool

	Setup      organizer.VoucherShopRequest // as it was typed
	SetupError string
}

// TaxWarning returns what an owner must read before they set up vouchers.
func (vouchersView) TaxWarning() string { return organizer.VoucherTaxWarning }

// TimeZones returns the choices of the form.
func (vouchersView) TimeZones() []eventform.Option { return eventform.TimeZones() }

// Amounts returns the text of the form's field.
func (v vouchersView) Amounts() string { return strings.Join(v.Setup.Amounts, " ") }

// Money returns an amount in a currency.
func (vouchersView) Money(currency holdfast.Currency, minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: currency}
}

// OrderPath returns the page of an order of any event, given its id.
func (vouchersView) OrderPath(order string) string {
	id, _ := holdfast.ParseOrderID(order)
	return Path + "/events/" + id.Event().String() + "/orders/" + order
}

// vouchersPage also answers its forms, so that a code is never in a URL.
func (d *Dashboard) vouchersPage(req *request) error {
	name := cmp.Or(req.FormValue("organization"), req.User.Organization)
	page := vouchersView{Year: cmp.Or(req.FormValue("year"), strconv.Itoa(d.Staff.Now().Year()))}
	for _, user := range req.users {
		if slices.Contains(figureReaders, user.Role) {
			page.Organizations = append(page.Organizations, user.Organization)
			if user.Organization == name {
				req.User = user
			}
		}
	}
	if !slices.Contains(page.Organizations, name) {
		return errRole
	}
	caller := req.callerFor(name)
	switch {
	case req.Method != http.MethodPost:
	case req.PostFormValue("action") == "setup":
		page.Setup = voucherShopForm(req)
		_, err := organizer.SetUpVouchers.Call(req.Context(), caller, page.Setup)
		if err == nil {
			return req.redirectTo(Path+vouchersPath+"?organization="+url.QueryEscape(name), notice{Text: "Your vouchers are on sale."})
		}
		page.SetupError = req.refusal(err).Text
	default:
		found, err := organizer.FindVoucher.Call(req.Context(), caller, organizer.VoucherSearch{Voucher: req.PostFormValue("voucher")})
		page.NotFound = errors.Is(err, holdfast.NotFound)
		if err == nil {
			page.Found = &found
		} else if !page.NotFound {
			return err
		}
	}
	if err := page.read(req, caller); err != nil {
		return err
	}
	return req.renderForm("vouchers", page, page.SetupError != "" || page.NotFound)
}

func voucherShopForm(req *request) organizer.VoucherShopRequest {
	in := organizer.VoucherShopRequest{Currency: strings.ToLower(strings.TrimSpace(req.PostFormValue("currency"))),
		TimeZone: req.PostFormValue("time_zone"), Amounts: typedAmounts(req.PostFormValue("amounts")),
		AnyAmount: req.PostForm.Has("any_amount")}
	if text := strings.TrimSpace(req.PostFormValue("valid_months")); text != "" {
		var err error
		if in.ValidMonths, err = strconv.Atoi(text); err != nil {
			in.ValidMonths = -1 // the operation says what it accepts
		}
	}
	return in
}

// read adds what the page shows beside its forms.
func (v *vouchersView) read(req *request, caller organizer.Caller) error {
	shops, err := organizer.ListVoucherShops.Call(req.Context(), caller, organizer.None{})
	if err != nil {
		return err
	}
	v.Shops = shops.Items
	if req.User.Role == holdfast.RoleOwner && v.SetupError == "" {
		defaults, err := organizer.GetDefaults.Call(req.Context(), caller, organizer.None{})
		if err != nil {
			return err
		}
		v.Setup = organizer.VoucherShopRequest{Currency: cmp.Or(defaults.Currency, "eur"), Amounts: []string{"25", "50", "100"}, AnyAmount: true}
	}
	v.ReadsReport = len(v.Shops) > 0 && slices.Contains(organizer.GetVoucherReport.Row.Roles, req.User.Role)
	if !v.ReadsReport {
		return nil
	}
	report, err := organizer.GetVoucherReport.Call(req.Context(), caller, organizer.VoucherReportRequest{Period: v.Year})
	v.Months = report.Items
	slices.Reverse(v.Months)
	return err
}

func changeVoucher(req *request, id holdfast.OrderID) (string, error) {
	in := organizer.VoucherChange{OrderAction: req.orderAction(id), Number: req.PostFormValue("number"),
		ReplaceCode: req.PostFormValue("action") == "replace", ExemptCard: req.PostFormValue("action") == "exempt"}
	if in.ExemptCard {
		return "The vouchers of this order no longer count for the card that paid for them.", call(req, organizer.ChangeVoucher, in)
	}
	return "The old code no longer works. The buyer gets the new one by email, if they gave an address.", call(req, organizer.ChangeVoucher, in)
}

// voucherShopPages has the paths of the event's tabs that a voucher shop has. Its overview leads to the page of vouchers.
var voucherShopPages = []string{"", "/sell", paymentLinksPath, bankTransfersPath, "/orders", "/sell/cash-report", "/edit", "/controls"}

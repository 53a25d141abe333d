package dashboard

import (
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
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
		Rows        []purchaseLine
		Order       string
		IsBuyer     bool // of that order
		MayWithdraw bool
	}{customer, purchaseLines(customer.Orders), req.PathValue("order"), namesOrder(req.PathValue("order")),
		req.hasRole(organizer.WithdrawConsent.Row.Roles)})
}

// purchaseLine is a customer's purchase. It has the code and the time of its first order, and the sums of all. Its tickets are those
// that the customer has kept.
type purchaseLine struct {
	organizer.CustomerOrder
	Dates []string // for which it has tickets
}

func purchaseLines(orders []organizer.CustomerOrder) (lines []purchaseLine) {
	byPurchase := map[string][]organizer.CustomerOrder{}
	var ids []string
	for _, o := range orders {
		if byPurchase[o.Purchase] == nil {
			ids = append(ids, o.Purchase)
		}
		byPurchase[o.Purchase] = append(byPurchase[o.Purchase], o)
	}
	for _, id := range ids {
		lines = append(lines, purchaseLineOf(byPurchase[id]))
	}
	return lines
}

func purchaseLineOf(orders []organizer.CustomerOrder) purchaseLine {
	first := orders[max(slices.IndexFunc(orders, func(o organizer.CustomerOrder) bool { return o.Order == o.Purchase }), 0)]
	line := purchaseLine{CustomerOrder: organizer.CustomerOrder{Event: first.Event, Title: first.Title, Order: first.Order, Code: first.Code,
		SoldAt: first.SoldAt, Status: first.Status, Imported: first.Imported, Amount: holdfast.Money{Currency: first.Amount.Currency}}}
	exchanged := holdfast.StatusExchanged.String()
	for _, o := range orders {
		line.Amount.AmountMinor += o.Amount.AmountMinor
		line.Tickets += o.Tickets - o.Transferred
		line.Used += o.Used - o.TransferredUsed
		line.Transferred += o.Transferred
		if line.Status == exchanged {
			line.Status = o.Status
		}
		if o.Status != exchanged && o.Date != "" && !slices.Contains(line.Dates, o.Date) {
			line.Dates = append(line.Dates, o.Date)
		}
	}
	return line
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
	return operation.SendFile(req.Context(), req.w, file, d.Log)
}

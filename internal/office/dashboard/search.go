package dashboard

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

// listedOrdersMax limits the orders on a page. Downloads are not limited.
const listedOrdersMax = 100

// searchPage is the data of orders.html.
type searchPage struct {
	organizer.FindRequest
	organizer.FoundOrders
	States        []string
	Organizations []string // in which the person may read orders
	IsLatest      bool     // nothing was searched for
	IsEverywhere  bool     // all events were searched, although one is open
}

// ordersPage searches the orders of the request's event, or else those of all events of an organization.
func (d *Dashboard) ordersPage(req *request) (err error) {
	page := searchPage{States: organizer.OrderStates, FindRequest: organizer.FindRequest{Query: req.PostFormValue("query"),
		State: req.FormValue("state"), Cursor: req.PostFormValue("cursor"), Limit: listedOrdersMax}}
	_ = http.NewResponseController(req.w).SetWriteDeadline(time.Now().Add(operation.FileTimeMax))
	page.IsEverywhere = req.PostFormValue("everywhere") != ""
	if text := req.PostFormValue("find"); text != "" { // from the top bar
		page.Query = text
		page.IsEverywhere = true
	}
	hasText := strings.TrimSpace(page.Query) != ""
	page.IsEverywhere = page.IsEverywhere && hasText
	switch {
	case req.Event == nil:
	case page.IsEverywhere:
		page.First = req.Event.Name
	case req.IsShow() && hasText: // a caller may be wrong about the date
		page.First = req.Event.Name
		page.Show = req.Event.Spec.ShowName()
	default:
		page.Event = req.Event.Name
	}
	for _, u := range req.users {
		if req.Event != nil || !slices.Contains(orderReaders, u.Role) {
			continue
		}
		page.Organizations = append(page.Organizations, u.Organization)
		if u.Organization == req.FormValue("organization") {
			req.User = u
		}
	}
	if format := req.PostFormValue("format"); format != "" && req.Event != nil {
		file, err := organizer.ExportOrders.Call(req.Context(), req.caller(),
			organizer.OrderExport{
				EventRef: req.eventRef(),
				Query:    page.Query,
				State:    page.State,
				Format:   format,
			})
		if err != nil {
			return err
		}
		return operation.SendFile(req.Context(), req.w, file, d.Log)
	}
	page.IsLatest = strings.TrimSpace(page.Query)+page.State == ""
	if page.FoundOrders, err = organizer.FindOrders.Call(req.Context(), req.caller(), page.FindRequest); err != nil {
		return err
	}
	// A hand scanner's keys have two readings: see handscanner.js.
	if alternative := req.PostFormValue("alternative"); alternative != "" && len(page.Items) == 0 {
		page.Query = alternative
		page.FoundOrders, err = organizer.FindOrders.Call(req.Context(), req.caller(), page.FindRequest)
		if err != nil {
			return err
		}
	}
	if req.PostFormValue("find") != "" && page.hasOneAnswer() {
		found := page.Items[0]
		http.Redirect(req.w, req.Request, Path+"/events/"+url.PathEscape(found.EventName)+"/orders/"+found.Order.Order, http.StatusSeeOther)
		return nil
	}
	return req.render("orders", page)
}

// hasOneAnswer reports whether the search has found exactly one order of exactly this buyer, and there is nothing else to show.
func (p searchPage) hasOneAnswer() bool {
	isComplete := !p.HasMore && !p.Truncated && len(p.Unfinished) == 0
	if !isComplete || len(p.Items) != 1 || len(p.OpenPayments) > 0 {
		return false
	}
	return !p.Items[0].Similar && len(p.Items[0].Holders) == 0
}

// ReadsOrders reports whether the signed-in person may read the orders of any organization.
func (req *request) ReadsOrders() bool {
	for _, u := range req.users {
		if slices.Contains(orderReaders, u.Role) {
			return true
		}
	}
	return false
}

// SearchPath returns where the search of the top bar posts to. Below an event, it looks there first.
func (req *request) SearchPath() string {
	if req.Event != nil && req.MayReadOrders() {
		return req.Base() + "/orders"
	}
	return "/dashboard/orders"
}

// BuyerOf returns the name under which an order is listed, or "".
func (searchPage) BuyerOf(o organizer.FoundOrder) string {
	if o.Name == "" && o.Billing != nil {
		return o.Billing.Name
	}
	return o.Name
}

// IsFull reports whether the page has as many orders as it can have.
func (p searchPage) IsFull() bool { return len(p.Items) == listedOrdersMax }

// Starts formats the start of an order's event, which must have a date.
func (searchPage) Starts(o organizer.FoundOrder) string {
	starts := timezone.In(o.StartsAt.UnixMilli(), o.TimeZone)
	if o.DayOnly {
		return locale.English.Start(starts, true)
	}
	return locale.English.Time(starts)
}

// Sold formats the time of an order's sale.
func (searchPage) Sold(o organizer.FoundOrder) string {
	at, _ := time.Parse(time.RFC3339, o.SoldAt) // the operation has formatted it
	return locale.English.Time(timezone.In(at.UnixMilli(), o.TimeZone))
}

// foundPurchase is what a row of the results says about the purchase of an order.
type foundPurchase struct {
	Code, Status string
	Total        holdfast.Money
	Seats        []string // of the tickets that have not ended, unless all have
	Note         string   // such as "Partly refunded"
}

// PurchaseOf returns the row for an order.
func (searchPage) PurchaseOf(o organizer.FoundOrder) foundPurchase {
	row := purchaseRow(o)
	balance := o.Balance
	if o.Purchase != nil {
		balance = o.Purchase.Balance
	}
	if owed := balance.OwedMinor(); owed > 0 {
		row.Note = locale.English.Money(holdfast.Money{AmountMinor: owed, Currency: row.Total.Currency}) + " owed to the buyer"
	}
	return row
}

func purchaseRow(o organizer.FoundOrder) foundPurchase {
	if o.Purchase == nil {
		row := foundPurchase{Code: o.Code, Status: o.Status, Total: holdfast.Money{AmountMinor: o.TotalMinor, Currency: o.Amount.Currency}}
		isRefunded := func(t organizer.OrderTicket) bool { return t.Status == holdfast.TicketRefunded.String() }
		kept := slices.DeleteFunc(slices.Clone(o.Tickets), isRefunded)
		switch {
		case len(kept) == 0:
			kept = o.Tickets
		case o.TotalMinor == 0 && len(o.Refunds) > 0: // all of it, as when the event is cancelled
		case len(kept) < len(o.Tickets) || slices.ContainsFunc(o.Refunds, func(r organizer.OrderRefund) bool { return !r.Surplus }):
			row.Note = "Partly refunded"
		}
		for _, t := range kept {
			row.Seats = append(row.Seats, t.Seat.String())
		}
		if o.Kind == holdfast.SoldComplimentary.String() {
			row.Note = "Comp"
		} else if kept[0].Import != nil {
			row.Status = "imported"
			row.Note = importNote(kept)
		}
		return row
	}
	row := foundPurchase{Code: o.Purchase.Code, Status: o.Purchase.Status, Total: o.Purchase.Total}
	for _, t := range o.Purchase.Tickets {
		switch {
		case t.Ended:
		case t.EventName == o.EventName:
			row.Seats = append(row.Seats, t.Seat.String())
		default:
			row.Seats = append(row.Seats, t.Seat.String()+" (another date)")
		}
	}
	return row
}

// Tone returns the colour of the row's badge.
func (p foundPurchase) Tone() string { return orderTones[p.Status] }

// importNote says what is not well with the tickets of an imported order, if anything.
func importNote(tickets []organizer.OrderTicket) string {
	for _, t := range tickets {
		switch {
		case t.Import.State == holdfast.ImportCancelled.String():
			return "Cancelled by the seller"
		case t.Ended:
			return "Refunded"
		case t.Import.State == holdfast.ImportSuspended.String():
			return "Blocked or not paid"
		case t.Import.State == holdfast.ImportDue.String():
			return "Not paid, but enters"
		}
	}
	return ""
}

package dashboard

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

// This file lets the box office sell several dates of a show at once. Each date's page has its own tickets, and the page of the
// first takes the payment. The parameter "basket" names the hold that a new one joins.

// saleDate is another date of the show on the page of a sale.
type saleDate struct {
	Name, URL string
	Tickets   int // in the basket, with add-ons
	Total     holdfast.Money
}

// addDatesOfSale lists the other dates of the page's basket and, if the cashier has asked for them, those that could join it.
func (req *request) addDatesOfSale(page *sellPage) error {
	h := &page.Hold
	page.Basket = req.FormValue("basket")
	if joins, err := holdfast.ParseHoldID(page.Basket); err == nil && h.ID.IsZero() {
		page.BackURL = Path + "/events/" + joins.Event().String() + "/sell?hold=" + joins.String()
		return nil
	}
	page.Basket = ""
	offersDates := !h.ID.IsZero() && req.URL.Query().Has("dates")
	if len(h.Basket) == 0 && !offersDates {
		return nil
	}
	if err := req.loadDates(); err != nil {
		return err
	}
	for _, date := range req.Dates {
		query := req.sellQuery()
		shown := saleDate{Name: date.nameInSale()}
		switch at := slices.IndexFunc(h.Basket, func(d holdfast.BasketDate) bool { return d.Event == date.Event.ID }); {
		case date.Event.ID == req.Event.ID:
		case at >= 0:
			page.Basket = h.Basket[at].Hold.String()
			shown.URL = date.sellURL(query, "hold", page.Basket)
			shown.Tickets = len(h.Basket[at].Tickets)
			shown.Total = holdfast.Money{AmountMinor: h.Basket[at].TotalMinor(), Currency: h.Amount.Currency}
			page.OtherDates = append(page.OtherDates, shown)
			if at == 0 {
				page.PaymentURL = shown.URL
			}
		case offersDates && date.isComing():
			shown.URL = date.sellURL(query, "basket", h.ID.String())
			page.DatesToAdd = append(page.DatesToAdd, shown)
		}
	}
	return nil
}

func (req *request) sellURL(query url.Values, name, hold string) string {
	query.Set(name, hold)
	return req.Base() + "/sell?" + query.Encode()
}

// nameInSale tells a date from the others of its show.
func (req *request) nameInSale() string {
	spec := &req.Event.Spec
	if when := eventinfo.When(spec, req.Locale()); when != "" {
		return cmp.Or(spec.Title, spec.Name) + " · " + when
	}
	return cmp.Or(spec.Title, spec.Name)
}

// isComing reports whether the date is published, and is neither over nor cancelled.
func (req *request) isComing() bool {
	spec := &req.Event.Spec
	return spec.Status != eventspec.StatusDraft && spec.Status != eventspec.StatusCancelled && !spec.IsOver(time.Now().UnixMilli())
}

// addBasketToLastSale gives the page the total of a sale, with the other dates of its basket.
func (req *request) addBasketToLastSale(page *sellPage) error {
	page.SoldTotal = page.Sold.Amount
	if !slices.ContainsFunc(page.Sold.Links, func(link holdfast.OrderLink) bool { return link.SoldTogether }) {
		return nil
	}
	p, err := pagedata.Purchase.Call(req.Context(), req.caller(), organizer.OrderRef{Event: req.Event.Name, Order: page.Sold.ID.String()})
	if err != nil {
		return err
	}
	page.SoldTotal.AmountMinor = p.FirstSaleMinor()
	page.SoldDates = len(p.Dates())
	return nil
}

package operation

import (
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// This file lets the box office sell several dates of a show at once.

// joinBasket puts a staff hold into the basket of another, and returns it as it is then.
func (c *Call) joinBasket(h holdfast.Hold, basket string) (holdfast.Hold, error) {
	other, err := holdfast.ParseHoldID(basket)
	if err != nil {
		return h, apierror.Invalid("basket", "it must be hold_ followed by 32 hex digits; nothing was changed")
	}
	request := client.BasketRequest{Event: c.Event.EventRef, Buyer: h.Buyer, Hold: h.ID, Basket: other}
	if _, err := c.Client.AddToBasket(c, request); err != nil {
		return h, err
	}
	joined, err := c.DataClient.GetHold(c, c.Event.EventRef, h.ID)
	if err != nil {
		return h, err
	}
	return joined, nil
}

// staffQuestions returns the questions of a sale, which may be that of a basket.
func (c *Call) staffQuestions(h *holdfast.Hold) (checkout.Asked, error) {
	var dates []*view.Event
	if len(h.Basket) > 0 {
		all, err := c.DataClient.Dates(c, c.Event)
		if err != nil {
			return nil, err
		}
		for i := range all {
			dates = append(dates, &all[i])
		}
	}
	return checkout.StaffQuestionsOf(h, c.Event, dates), nil
}

// soldTotal returns what the hold that has become an order was sold for, with the other dates of its basket.
func (c *Call) soldTotal(id holdfast.OrderID) (holdfast.Money, error) {
	o, err := c.DataClient.GetOrder(c, c.Event.EventRef, id)
	if err != nil || !slices.ContainsFunc(o.Links, func(link holdfast.OrderLink) bool { return link.SoldTogether }) {
		return o.Amount, err
	}
	p, err := c.DataClient.GetPurchase(c, c.Event.EventRef, id)
	return holdfast.Money{AmountMinor: p.FirstSaleMinor(), Currency: o.Amount.Currency}, err
}

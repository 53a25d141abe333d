package checkout

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file has what a checkout does for a basket: holds on several dates that one payment buys.

// Date is one hold of a checkout, with its event.
type Date struct {
	Event *eventcache.Event
	Hold  holdfast.Hold
}

// Settings returns the description of the date.
func (d Date) Settings() *view.Event { return d.Event.Settings() }

// DatesOf returns the holds that are paid together with one from GetHold, beginning with the one that has the checkout. Outside a
// basket, that is only the hold itself.
func (s *Service) DatesOf(ctx context.Context, event *eventcache.Event, h holdfast.Hold) (dates []Date, _ error) {
	if len(h.Basket) == 0 {
		return []Date{{event, h}}, nil
	}
	for _, part := range h.Basket {
		date, err := s.Events.Get(ctx, part.Event.String())
		if err != nil {
			return nil, err
		}
		dates = append(dates, Date{date, h.OfDate(date.Ref, part.Hold)})
	}
	return dates, nil
}

// billOfBasket is billOf for the dates of a basket.
func (s *Service) billOfBasket(ctx context.Context, basket []holdfast.BasketDate, donationMinor int64, total holdfast.Money) (
	ordersummary.Bill, error,
) {
	var dates []ordersummary.BilledDate
	for _, part := range basket {
		date, err := s.Events.Get(ctx, part.Event.String())
		if err != nil {
			return ordersummary.Bill{}, err
		}
		dates = append(dates, ordersummary.BilledDate{BasketDate: part, Date: date.Settings()})
	}
	return ordersummary.NewBasketBill(dates, donationMinor, total), nil
}

// billOfSoldBasket returns the bill with which the basket of an order was sold.
func (s *Service) billOfSoldBasket(ctx context.Context, event *eventcache.Event, id holdfast.OrderID) (ordersummary.Bill, error) {
	p, err := s.Client.GetPurchase(ctx, event.Ref, id)
	if err != nil {
		return ordersummary.Bill{}, err
	}
	var basket []holdfast.BasketDate
	for i, o := range p.Orders {
		for k := range o.Tickets {
			o.Tickets[k].Ended = false
		}
		if i == 0 || o.IsInBasket() {
			basket = append(basket, holdfast.BasketDate{Event: o.Event.ID, Tickets: o.Tickets, OrderFee: o.OrderFee})
		}
	}
	return s.billOfBasket(ctx, basket, p.Orders[0].DonatedMinor, holdfast.Money{AmountMinor: p.FirstSaleMinor(), Currency: p.Breakdown.Total.Currency})
}

// AmountDueOf is AmountDue for a hold that may be in a basket.
func (s *Service) AmountDueOf(ctx context.Context, event *eventcache.Event, h holdfast.Hold) (ordersummary.Bill, error) {
	if len(h.Basket) == 0 {
		return AmountDue(event, h), nil
	}
	bill, err := s.billOfBasket(ctx, h.Basket, h.DonationMinor, withVouchers(h.Amount, h.Vouchers))
	bill.PayWith(h.Vouchers)
	return bill, err
}

// AddToBasket adds a date to the basket of a hold. A payment in progress is cancelled first, because its amount cannot change.
func (s *Service) AddToBasket(ctx context.Context, basket client.HoldRef, req client.BasketRequest) (added holdfast.Hold, err error) {
	req.Buyer = basket.Buyer
	req.Basket = basket.Hold
	err = s.changeHold(ctx, client.StepAddToBasket, basket, func(ref client.HoldRef) (err error) {
		req.IdempotencyKey = ref.IdempotencyKey
		added, err = s.Client.AddToBasket(ctx, req)
		return err
	})
	return added, err
}

// ReleaseBasket is Release for a hold and all others of its basket.
func (s *Service) ReleaseBasket(ctx context.Context, request client.HoldRef) error {
	return s.changeHold(ctx, client.StepReleaseBasket, request, func(ref client.HoldRef) error {
		return s.Client.ReleaseBasket(ctx, ref)
	})
}

// QuestionsOf is Questions for a hold that may be the first of a basket.
func (s *Service) QuestionsOf(ctx context.Context, event *eventcache.Event, h *holdfast.Hold) (Asked, error) {
	if len(h.Basket) == 0 {
		return Questions(event.Settings(), h.Seats), nil
	}
	dates, err := s.DatesOf(ctx, event, *h)
	return QuestionsOfDates(dates, Date.Settings), err
}

// QuestionsOfDates is Questions for a checkout of any number of dates. It numbers the tickets through, as their sale does. A question
// about the order is asked once, however many dates have it.
func QuestionsOfDates(dates []Date, settingsOf func(Date) *view.Event) Asked {
	var all []dateQuestions
	for _, date := range dates {
		all = append(all, dateQuestions{Questions(settingsOf(date), date.Hold.Seats), date.Event.Ref.Name, len(date.Hold.Seats)})
	}
	return joinQuestions(all)
}

// StaffQuestionsOf is StaffQuestions for a hold of the event that may be in a basket. dates must then have the basket's.
func StaffQuestionsOf(h *holdfast.Hold, event *view.Event, dates []*view.Event) Asked {
	if len(h.Basket) == 0 {
		return StaffQuestions(event, h.Seats)
	}
	var all []dateQuestions
	for _, part := range h.Basket {
		if at := slices.IndexFunc(dates, func(date *view.Event) bool { return date.ID == part.Event }); at >= 0 {
			all = append(all, dateQuestions{StaffQuestions(dates[at], part.Seats()), dates[at].Name, len(part.Tickets)})
		}
	}
	return joinQuestions(all)
}

// dateQuestions are the questions of one date of a sale.
type dateQuestions struct {
	Asked
	Name  string // of the event
	Units int    // the tickets and add-ons of its hold
}

// joinQuestions yields the questions about the tickets of several dates, and then those about the order.
func joinQuestions(dates []dateQuestions) Asked {
	return func(yield func(eventspec.Question, Subject) bool) {
		var ofOrder []eventspec.Question
		numbered := 0
		for i, date := range dates {
			for q, about := range date.Asked {
				isSame := func(other eventspec.Question) bool { return other.ID == q.ID || other.Name == q.Name }
				if about.Seat == nil {
					if !slices.ContainsFunc(ofOrder, isSame) {
						ofOrder = append(ofOrder, q)
					}
					continue
				}
				about.Ticket += holdfast.TicketNumber(numbered)
				if i > 0 {
					about.Date = date.Name
				}
				if !yield(q, about) {
					return
				}
			}
			numbered += date.Units
		}
		ask(ofOrder, Subject{}, yield)
	}
}

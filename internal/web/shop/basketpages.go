package shop

import (
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the page on which a buyer adds dates to their basket, and joins a new hold to the one that they had before.

// cookieEarlierHold has the browser's last hold once it has made one for another event, until that reaches its checkout.
const cookieEarlierHold = "hf_earlier_hold"

// rememberNewHold makes a hold the browser's last.
func rememberNewHold(r *server.Request, hold holdfast.HoldID) {
	if earlier, err := holdfast.ParseHoldID(r.CookieValue(CookieHold)); err == nil && earlier.Event() != hold.Event() {
		r.SetCookie(cookieEarlierHold, earlier.String(), time.Hour)
	}
	r.SetCookie(CookieHold, hold.String(), server.VisitorLife)
}

// JoinEarlierHold puts a hold that has come to its checkout into the basket of the browser's earlier hold, if that is open and for
// another date of the show. It reports whether it has. If the two cannot be paid together, the page says so. The hold of another show
// stays as it is.
func (s *Service) JoinEarlierHold(p *server.PageRequest, h holdfast.Hold) bool {
	earlier, err := holdfast.ParseHoldID(p.CookieValue(cookieEarlierHold))
	if err != nil {
		return false
	}
	p.DropCookie(cookieEarlierHold)
	date, err := s.cfg.Events.Get(p.Context(), earlier.Event().String())
	if err != nil || date.Ref.ID == p.Event.Ref.ID || date.Spec().ShowKey() != p.Event.Spec().ShowKey() || len(h.Basket) > 0 {
		return false
	}
	if other, err := s.cfg.Client.GetHold(p.Context(), date.Ref, earlier); err != nil || other.State == holdfast.HoldSold || other.HasBankTransfer {
		return false
	}
	_, err = s.cfg.Client.AddToBasket(p.Context(), client.BasketRequest{Event: p.Event.Ref, Buyer: h.Buyer, Basket: earlier, Hold: h.ID})
	if err != nil {
		p.Frame.Notice = &page.Notice{Kind: page.NoticeInfo, Text: p.Locale.Text(
			"You also have seats for {date}. They stay reserved, but you must pay for them separately.",
			"date", present.DateName(p, date.Spec()))}
		return false
	}
	p.Frame.Notice = &page.Notice{Kind: page.NoticeSuccess,
		Text: p.Locale.Text("{date} is now in your order.", "date", present.DateName(p, p.Event.Spec()))}
	return true
}

// otherDatesPage lists the dates that the buyer can add to their basket.
func (s *Service) otherDatesPage(p *server.PageRequest) error {
	h, held := s.OpenHold(p)
	if !held || h.State != holdfast.HoldHeld {
		return p.Redirect("/checkout") // which says what has become of the hold
	}
	others, err := s.datesToAdd(p.Request, h.ID)
	if err != nil {
		return err
	}
	v := page.OtherDatesView{Event: present.EventHead(p), Seats: present.Hold(p, h).Seats, Count: max(len(h.Basket), 1), Total: h.Total()}
	v.Seats = slices.DeleteFunc(v.Seats, func(seat page.Seat) bool { return seat.AddOn })
	for _, other := range others {
		for _, listed := range s.listedShow(p, []*holdfast.EventSummary{other.summary}, 1).Dates {
			v.Dates = append(v.Dates, otherDateView(p, listed, other.OtherDate))
		}
	}
	ShowTimer(p, h, queue.Status{})
	v.Frame = p.Frame
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.OtherDates(w, v) })
}

func otherDateView(p *server.PageRequest, listed page.ListedEvent, other holdfast.OtherDate) page.OtherDate {
	v := page.OtherDate{ListedEvent: listed, CanAdd: other.Refused == 0, CanChoose: listed.IsSelling() && other.Hold.IsZero()}
	if !other.Hold.IsZero() {
		v.Hold = other.Hold.String()
	}
	switch other.Refused {
	case 0, holdfast.EventNotOpen, holdfast.EventPaused, holdfast.EventClosed: // the state of the sale says it
	case holdfast.SeatRestricted, holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld, holdfast.NotEnough, holdfast.SoldOut,
		holdfast.SeatOrphaned:
		v.IsTaken = true
	case holdfast.SessionRequired:
		v.Reason = p.Locale.Text("This date has a waiting room.")
	case holdfast.BuyerOverLimit, holdfast.HoldTooLarge, holdfast.TierLimit, holdfast.CodeRequired: // other seats may do
		v.Reason = p.ErrorText(&holdfast.Refusal{Outcome: other.Refused})
	default:
		v.Reason = p.ErrorText(&holdfast.Refusal{Outcome: other.Refused})
		v.CanChoose = false
	}
	return v
}

func (s *Service) otherDatesForm(p *server.PageRequest) error {
	h, held := s.OpenHold(p)
	if !held {
		return p.Redirect("/checkout")
	}
	ref, err := s.HoldRef(p.Request, h.ID)
	if err == nil {
		err = s.addToBasket(p.Request, ref, BasketRequest{Event: p.PostFormValue("event"), Hold: p.PostFormValue("hold")})
	}
	if err != nil {
		return p.RedirectError(err, "/checkout/dates")
	}
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("The date is now in your order."))
	return p.Redirect("/checkout/dates")
}

// RemoveDate releases one hold of a basket.
func (s *Service) RemoveDate(p *server.PageRequest, h holdfast.Hold) error {
	return s.release(p.Context(), client.HoldRef{Event: h.Event, Buyer: h.Buyer, Hold: h.ID})
}

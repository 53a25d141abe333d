package shop

import (
	"errors"
	"net/http"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the API of baskets: holds on several dates of a show that one payment buys. basketpages.go has their pages.

// BasketRequest adds a date to the basket of a hold. Give either event or hold.
type BasketRequest struct {
	Event string `json:"event,omitempty"` // another date of the show, on which the same seats are held
	Hold  string `json:"hold,omitempty"`  // a hold that the buyer has on another date of the show
}

// BasketResponse lists the holds that one payment buys. The first has the checkout, the vouchers and the donation.
type BasketResponse struct {
	Holds  []HoldResponse `json:"holds"`
	Amount holdfast.Money `json:"amount"` // of all dates, with fees and tax
}

// OtherDatesResponse lists the coming dates of the show that are not in the basket.
type OtherDatesResponse struct {
	Dates []OtherDateResponse `json:"dates"`
}

type OtherDateResponse struct {
	Event string `json:"event"`
	Hold  string `json:"hold,omitempty"` // an open hold that the buyer has on the date
	// Why that hold or, without one, the same seats cannot be added now, such as seat_sold. Missing if they can.
	Refused string `json:"refused,omitempty"`
}

func (s *Service) getBasket(r *server.Request, ref client.HoldRef) error {
	h, err := s.cfg.Checkout.HoldOfBuyer(r.Context(), ref.Event, ref.Buyer, ref.Hold)
	if err != nil {
		return err
	}
	dates, err := s.cfg.Checkout.DatesOf(r.Context(), r.Event, h)
	if err != nil {
		return err
	}
	out := BasketResponse{Amount: h.Total()}
	for _, date := range dates {
		hold := s.newHoldResponse(date.Event.Settings(), date.Hold)
		hold.Extendable = h.Extendable
		out.Holds = append(out.Holds, hold)
	}
	return r.JSON(http.StatusOK, out)
}

func (s *Service) postBasket(r *server.Request, ref client.HoldRef) error {
	var body BasketRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	if err := s.addToBasket(r, ref, body); err != nil {
		return err
	}
	return s.getBasket(r, ref)
}

// addToBasket serves the API and the pages. The added date identifies the buyer again, because it may need a sign-in.
func (s *Service) addToBasket(r *server.Request, basket client.HoldRef, body BasketRequest) (err error) {
	var request client.BasketRequest
	name := body.Event
	if (body.Event == "") == (body.Hold == "") {
		return apierror.Invalid("event", "give either an event or a hold")
	}
	if body.Hold != "" {
		if request.Hold, err = holdfast.ParseHoldID(body.Hold); err != nil || request.Hold.Event() == 0 {
			return apierror.NotFound("hold")
		}
		name = request.Hold.Event().String()
	}
	date, err := s.cfg.Events.Get(r.Context(), name)
	if status, _ := server.HTTPError(err); err != nil && status != http.StatusNotFound {
		return err
	} else if err != nil || date.Spec().ShowKey() != r.Event.Spec().ShowKey() {
		return apierror.Invalid("event", "the show has no date %.64q", name)
	}
	onDate := r.OnDate(date)
	if buyer, err := s.cfg.Queue.IdentifyBuyer(onDate); err != nil {
		return err
	} else if buyer != basket.Buyer {
		return &holdfast.Refusal{Op: "add to basket", Outcome: holdfast.BasketMismatch}
	}
	request.Event = date.Ref
	code := codecheck.StoredCode(onDate)
	if request.Hold.IsZero() {
		request.Network = s.cfg.Traits.Network(date.FirstDate(), r.Address)
		if request.Code, err = s.cfg.Codes.AccessCode(onDate, code); err != nil {
			return err
		}
	}
	return s.cfg.Codes.UseCode(onDate, code, codecheck.WrongCode, func() error {
		_, err := s.cfg.Checkout.AddToBasket(r.Context(), basket, request)
		return err
	})
}

func (s *Service) deleteBasket(r *server.Request, ref client.HoldRef) error {
	if err := s.releaseWith(r.Context(), ref, s.cfg.Checkout.ReleaseBasket); err != nil {
		return err
	}
	return r.NoContent()
}

func (s *Service) getOtherDates(r *server.Request, ref client.HoldRef) error {
	if _, err := s.cfg.Checkout.HoldOfBuyer(r.Context(), ref.Event, ref.Buyer, ref.Hold); err != nil {
		return err
	}
	dates, err := s.datesToAdd(r, ref.Hold)
	if err != nil {
		return err
	}
	out := OtherDatesResponse{Dates: []OtherDateResponse{}}
	for _, date := range dates {
		item := OtherDateResponse{Event: date.summary.Name}
		if !date.Hold.IsZero() {
			item.Hold = date.Hold.String()
		}
		if date.Refused != 0 {
			item.Refused = date.Refused.String()
		}
		out.Dates = append(out.Dates, item)
	}
	return r.JSON(http.StatusOK, out)
}

// listedDate is a date that is not in a basket, and is on the show's page.
type listedDate struct {
	holdfast.OtherDate
	summary *holdfast.EventSummary
}

// datesToAdd returns the dates that a buyer is offered for the basket of their hold, the earliest first.
func (s *Service) datesToAdd(r *server.Request, hold holdfast.HoldID) (listed []listedDate, _ error) {
	index, err := s.programmes(r.Context())
	if err != nil {
		return nil, err
	}
	request := client.BasketRequest{Event: r.Event.Ref, Basket: hold, Network: s.cfg.Traits.Network(r.Event.FirstDate(), r.Address)}
	if codecheck.StoredCode(r) == "" { // the shard tries the hold's own code; one from a cookie would be a guess without a limit
		if request.Code, err = s.cfg.Codes.AccessCode(r, ""); err != nil {
			return nil, err
		}
	}
	others, err := s.cfg.Client.OtherDates(r.Context(), request)
	if errors.Is(err, holdfast.NotFound) {
		return nil, &holdfast.Refusal{Op: "other dates", Outcome: holdfast.HoldAlreadySold}
	}
	for _, summary := range index.datesOf[r.Event.Spec().ShowName()] {
		for _, other := range others {
			if other.Event == summary.ID {
				listed = append(listed, listedDate{other, summary})
			}
		}
	}
	return listed, err
}

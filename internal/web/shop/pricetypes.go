package shop

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// PriceTypesRequest assigns a price type, such as "child", to seats of a hold.
type PriceTypesRequest struct {
	Seats []SeatPriceTypeRequest `json:"seats"`
}

type SeatPriceTypeRequest struct {
	Index     holdfast.SeatIndex `json:"index"`
	PriceType string             `json:"price_type,omitempty"` // the name of a price type; optional with price_minor
	// The price that the buyer chooses within the tier's price_range, without fees and tax.
	PriceMinor *int64 `json:"price_minor,omitempty"`
}

func (s *Service) setPriceTypes(r *server.Request, ref client.HoldRef) error {
	var body PriceTypesRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	seats, err := body.seats(r.Event.Spec())
	if err != nil {
		return err
	}
	hold, err := s.cfg.Checkout.SetPriceTypes(r.Context(), ref, seats)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, s.newHoldResponse(r.Event.Settings(), hold))
}

// seats validates the request, and replaces the name of each seat's price type with that type's index in spec.
func (body *PriceTypesRequest) seats(spec *eventspec.Spec) (seats []client.SeatPriceType, err error) {
	if len(body.Seats) == 0 || len(body.Seats) > holdfast.UnitsPerHoldMax {
		return nil, apierror.Invalid("seats", "%d seats were given; give 1 to %d",
			len(body.Seats), holdfast.UnitsPerHoldMax)
	}
	for i, seat := range body.Seats {
		var kind holdfast.PriceTypeIndex
		if seat.PriceType != "" || seat.PriceMinor == nil {
			kind, err = spec.FindPriceType(seat.PriceType)
		}
		if err != nil {
			return nil, apierror.Invalid(fmt.Sprintf("seats[%d].price_type", i), "there is no price type %q",
				seat.PriceType)
		}
		seats = append(seats, client.SeatPriceType{Seat: seat.Index, Type: kind, Price: holdfast.ChoosePrice(seat.PriceMinor)})
	}
	return seats, nil
}

// WithPriceTypeChoices fills in Choices for each seat that has more than one price type, and returns the seats.
// h is their hold, from GetHold.
func WithPriceTypeChoices(p *server.PageRequest, h holdfast.Hold, seats []page.Seat) []page.Seat {
	for i, seat := range seats {
		types := present.PriceTypes(p, p.View.Event.Layout.Tier(seat.Index), seats)
		prices := typePrices(h, seat.Index)
		types = slices.DeleteFunc(types, func(t page.PriceType) bool { return int(t.Index) >= len(prices) })
		for k, t := range types {
			types[k].Price = present.Money(p, prices[t.Index])
		}
		if len(types) > 1 {
			seats[i].Choices = types
		}
	}
	return seats
}

// typePrices returns the full prices of a held seat by price type, or nil: see holdfast.Hold.TypePrices.
func typePrices(h holdfast.Hold, seat holdfast.SeatIndex) []int64 {
	if at := slices.Index(h.Seats, seat); at >= 0 && at < len(h.TypePrices) {
		return h.TypePrices[at]
	}
	return nil
}

// priceTypeResponses returns the price types that a buyer can choose for a held seat without a code, and the one it
// has.
func priceTypeResponses(event *view.Event, h holdfast.Hold, t holdfast.Ticket) (types []eventcache.PriceType) {
	prices := typePrices(h, t.Seat)
	for i, kind := range event.Spec.Prices.Types {
		if i < len(prices) && (i == int(t.Type) || !kind.NeedsCode && !kind.Removed) {
			types = append(types, eventcache.PriceType{Index: i, Name: kind.Name, PriceMinor: prices[i]})
		}
	}
	return types
}

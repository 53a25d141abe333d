package operation

import (
	"cmp"
	"crypto/rand"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file has the operations on holds.

func init() {
	handle(organizer.HoldAtBoxOffice, holdAtBoxOffice)
	handle(organizer.CreateHold, createHold)
	handle(organizer.GetHold, func(c *Call, in *organizer.HoldRef) (organizer.Hold, error) {
		id, err := holdfast.ParseHoldID(in.Hold)
		if err != nil {
			return organizer.Hold{}, err
		}
		return c.showHold(c.Client.GetHold(c, c.Event.EventRef, id))
	})
	handle(organizer.SetHoldPriceType, setHoldPriceType)
	handle(organizer.ReleaseHold, releaseHold)
}

func createHold(c *Call, in *organizer.HoldRequest) (organizer.Hold, error) {
	request := client.HoldRequest{
		IdempotencyKey: c.key(in.IdempotencyKey),
		Event:          c.Event.EventRef,
		Selections:     Selections(&in.Selection),
		Allocation:     in.Allocation,
	}
	if len(request.Selections) == 0 {
		return organizer.Hold{}, apierror.Invalid("seats", "give seats, best, wheelchair or general; nothing was held")
	}
	request.Buyer = ParseBuyer(in.Buyer)
	if in.Buyer == "" { // a new buyer is named after the key, so that a repeat has the same one
		hash := hashdomain.UnnamedBuyer.Sum([]byte(cmp.Or(request.IdempotencyKey, rand.Text())))
		request.Buyer = holdfast.BuyerID(hash[:])
	}
	var err error
	request.CommandID, err = parseCommandID(in.CommandID)
	if err != nil {
		return organizer.Hold{}, err
	}
	return c.showHold(c.Client.Hold(c, request))
}

// ParseBuyer parses a buyer id of the form buyer_<32 hex digits>. Any other text is hashed to an id.
func ParseBuyer(text string) holdfast.BuyerID {
	if id, err := holdfast.ParseBuyerID(text); err == nil {
		return id
	}
	return holdfast.BuyerOf(text)
}

// parseCommandID returns the zero id for an empty text.
func parseCommandID(text string) (holdfast.CommandID, error) {
	id, err := holdfast.ParseCommandID(text)
	if err != nil && text != "" {
		return id, apierror.Invalid("command_id", "it must be cmd_ followed by 32 hex digits; nothing was changed")
	}
	return id, nil
}

// holdRef returns a request in the terms of package client.
func (c *Call) holdRef(in *organizer.HoldAction) (ref client.HoldRef, err error) {
	ref = client.HoldRef{IdempotencyKey: c.key(in.IdempotencyKey), Event: c.Event.EventRef}
	ref.Hold, err = holdfast.ParseHoldID(in.Hold)
	if err != nil {
		return ref, err
	}
	ref.Buyer = ref.Hold.StaffBuyer()
	if in.Buyer != "" {
		ref.Buyer = ParseBuyer(in.Buyer)
	}
	ref.CommandID, err = parseCommandID(in.CommandID)
	return ref, err
}

// explainBuyer says what is missing if a request without a buyer was refused for a buyer's hold.
func explainBuyer(in *organizer.HoldAction, err error) error {
	if in.Buyer == "" && errors.Is(err, holdfast.HoldNotYours) {
		return apierror.Invalid("buyer", "give the buyer for whom the hold was made; nothing was changed")
	}
	return err
}

func setHoldPriceType(c *Call, in *organizer.PriceTypeRequest) (none organizer.Hold, _ error) {
	ref, err := c.holdRef(&in.HoldAction)
	if err != nil {
		return none, err
	}
	h, err := c.Client.GetHold(c, ref.Event, ref.Hold)
	if err != nil {
		return none, err
	}
	seats := h.Seats
	if len(in.Seats) > 0 {
		seats, err = c.Event.Layout.PickSeats(in.Seats, func(place holdfast.SeatIndex, priceType string) bool {
			i := slices.Index(h.Seats, place)
			return i >= 0 && (priceType == "" || priceType == c.Event.Layout.PriceType(h.Prices[i].Type))
		})
		if err != nil {
			return none, apierror.Invalid("seats", "%v; nothing was changed", err)
		}
	}
	request := client.PriceTypesRequest{CommandID: ref.CommandID, IdempotencyKey: ref.IdempotencyKey, Event: ref.Event,
		Buyer: ref.Buyer, Hold: ref.Hold, Types: map[holdfast.SeatIndex]string{}}
	for _, seat := range seats {
		request.Types[seat] = in.PriceType
	}
	if _, err := c.Client.SetPriceTypes(c, request); err != nil {
		return none, explainBuyer(&in.HoldAction, err)
	}
	return c.showHold(c.Client.GetHold(c, ref.Event, ref.Hold))
}

func releaseHold(c *Call, in *organizer.ReleaseRequest) (organizer.ReleasedHold, error) {
	ref, err := c.holdRef(&in.HoldAction)
	if err == nil && in.CancelPayment {
		_, err = c.Client.CancelPayment(c, client.HoldRef{Event: ref.Event, Buyer: ref.Buyer, Hold: ref.Hold})
	}
	if err == nil {
		err = c.Client.Release(c, ref)
	}
	return organizer.ReleasedHold{Hold: in.Hold, State: "released"}, explainBuyer(&in.HoldAction, err)
}

func holdAtBoxOffice(c *Call, in *organizer.BoxOfficeHoldRequest) (out organizer.Hold, err error) {
	request := client.StaffHoldRequest{IdempotencyKey: c.key(in.IdempotencyKey), Event: c.Event.EventRef,
		Price: holdfast.ChoosePrice(in.PriceMinor), Donation: holdfast.ChoosePrice(in.DonationMinor),
		Allocation: in.Allocation, PriceTypes: in.PriceTypes, Code: parseAccessCode(in.AccessCode)}
	if in.Hold != "" {
		request.Hold, err = holdfast.ParseHoldID(in.Hold)
		if err != nil {
			return out, apierror.Invalid("hold", "it must be hold_ followed by 32 hex digits; nothing was changed")
		}
	}
	if len(in.SeatIndexes) > 0 {
		request.Selections = []client.Selection{client.SeatIndexes(in.SeatIndexes)}
	}
	request.Selections = append(request.Selections, Selections(&in.Selection)...)
	h, err := c.Client.StaffHold(c, request)
	isNew := err == nil && in.Hold == ""
	if err == nil && in.Basket != "" {
		h, err = c.joinBasket(h, in.Basket)
	}
	if err == nil && len(in.Vouchers)+len(in.RemoveVouchers) > 0 {
		err = c.changeVouchers(&h, in.Vouchers, in.RemoveVouchers)
	}
	if err != nil && isNew && !retryNeedsHold(err) {
		// If this fails too, the hold expires.
		_ = c.Client.Release(c, client.HoldRef{Event: c.Event.EventRef, Hold: h.ID, Buyer: h.Buyer})
	}
	return c.showHold(h, explainCode(err))
}

// showHold returns the JSON form of the hold that a call has returned, or that call's error.
func (c *Call) showHold(h holdfast.Hold, err error) (organizer.Hold, error) {
	if err != nil {
		return organizer.Hold{}, err
	}
	seats := seatsOf(c.Event.Layout, h.Seats)
	if len(h.Tickets) > 0 { // only a read knows the price types
		seats = nil
		for _, t := range h.Tickets {
			seats = append(seats, orderjson.Seat(t, &c.Event.Spec, c.Event.Layout).Seat)
		}
	}
	var basket []string
	for _, date := range h.Basket {
		basket = append(basket, date.Hold.String())
	}
	return organizer.Hold{
		Basket:         basket,
		Hold:           h.ID.String(),
		Event:          c.Event.ID.String(),
		Buyer:          h.Buyer.String(),
		State:          h.State.String(),
		Seats:          seats,
		Amount:         h.Total(), // what the customer pays
		Vouchers:       holdVouchers(&h),
		RemainingMs:    h.Remaining.Milliseconds(),
		Attempt:        h.Attempt,
		Extended:       h.Extended,
		RemainingLimit: h.RemainingLimit,
		Repeated:       h.Repeated,
		Shard:          h.LogPosition.Shard,
		Index:          h.LogPosition.Index,
	}, nil
}

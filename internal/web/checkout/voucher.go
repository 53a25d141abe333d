package checkout

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/mac"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file lets gift vouchers pay for a hold. Only a payment frontend can read a code, so an edge frontend forwards each change.

// voucherShopKey names the voucher shop of all events that it could pay for.
type voucherShopKey struct {
	organization string
	kind         holdfast.VoucherKind
}

// voucherShopKeptFor is how long it takes at most until checkouts ask for the vouchers of a new shop.
const voucherShopKeptFor = 10 * time.Second

// HasVoucherShop reports whether an event takes vouchers, and so can give credit. It is false while the cluster cannot say.
func (s *Service) HasVoucherShop(ctx context.Context, spec *eventspec.Spec) bool {
	if spec.Vouchers.Enabled {
		return false
	}
	has, _ := s.voucherShops.Load(ctx, voucherShopKey{spec.Organization, spec.VoucherKind()}, func() (bool, time.Duration, error) {
		_, err := voucher.ShopFor(ctx, s.Client, spec, client.AllowStale())
		if err != nil && !errors.Is(err, holdfast.NotFound) {
			return false, 0, err
		}
		return err == nil, voucherShopKeptFor, nil
	})
	return has
}

// VoucherChange adds the voucher with a code to a hold, or removes one.
type VoucherChange struct {
	Hold   holdfast.HoldID
	Buyer  holdfast.BuyerID
	Code   string            // as it was typed
	Remove holdfast.TicketID // zero to add one
}

// ErrVoucherUnusable is the one answer for every code that cannot pay, so that a guess reveals nothing.
var ErrVoucherUnusable = apierror.New(http.StatusConflict, "voucher_unusable",
	"this code cannot be used: it is mistyped, used up, expired, for other events, or in another checkout; nothing was charged").
	WithSubcode("voucher_code")

// IsVoucherUnusable reports whether err is ErrVoucherUnusable, also as a payment frontend has answered it.
func IsVoucherUnusable(err error) bool {
	e, ok := errors.AsType[*apierror.Error](err)
	return ok && e.Code == ErrVoucherUnusable.Code
}

// ChangeVouchers makes a change, and cancels a payment in progress for it. Repeating it changes nothing, and cancels nothing.
func (s *Service) ChangeVouchers(ctx context.Context, event *eventcache.Event, signer *ticketcode.Signer, change VoucherChange) error {
	h, err := s.HoldOfBuyer(ctx, event.Ref, change.Buyer, change.Hold)
	if err != nil {
		return err
	}
	request := client.VoucherRequest{Event: event.Ref, Buyer: change.Buyer, Hold: change.Hold, Voucher: change.Remove}
	send := s.Client.RemoveVoucher
	if change.Remove == (holdfast.TicketID{}) {
		send = s.Client.ApplyVoucher
		request.Voucher, err = voucher.IDFor(ctx, s.Client, signer, event.Spec(), change.Code)
		if errors.Is(err, holdfast.NotFound) {
			return ErrVoucherUnusable
		}
		if err != nil || slices.ContainsFunc(h.Vouchers, func(v holdfast.AppliedVoucher) bool { return v.Voucher == request.Voucher }) {
			return err
		}
	}
	if err = send(ctx, request); errors.Is(err, holdfast.HoldInPayment) {
		if _, err = s.Client.CancelPayment(ctx, client.HoldRef{Event: event.Ref, Buyer: change.Buyer, Hold: change.Hold}); err == nil {
			err = send(ctx, request)
		}
	}
	switch {
	case errors.Is(err, holdfast.VoucherUnusable):
		return ErrVoucherUnusable
	case errors.Is(err, holdfast.CardOverLimit):
		return errVoucherOverLimit
	case errors.Is(err, holdfast.BuyerBanned):
		return errVoucherBanned
	}
	return err
}

// A voucher carries its card into limits and bans. These errors have the shard's codes, with texts that speak of no card payment.
var (
	errVoucherOverLimit = apierror.New(http.StatusConflict, "card_over_limit",
		"the card that has bought this voucher would have more tickets than one person may buy; the voucher was not charged").
		WithSubcode("voucher_over_limit")
	errVoucherBanned = apierror.New(http.StatusConflict, "buyer_banned",
		"the organizer has banned the buyer, or the card that has bought this voucher; the voucher was not charged").
		WithSubcode("voucher_banned")
)

// withVouchers returns the price of which vouchers leave a rest.
func withVouchers(rest holdfast.Money, vouchers []holdfast.AppliedVoucher) holdfast.Money {
	rest.AmountMinor += holdfast.VouchersMinor(vouchers)
	return rest
}

// CaptureMethodOf says how the total of a bill is captured. Cards are authorised first and charged later, unless other payment
// methods charge at once, or vouchers pay a part, or it is a basket: the order could not be left unpaid as a whole.
func CaptureMethodOf(bill *ordersummary.Bill, provider ProviderInfo, event *eventcache.Event) holdfast.CaptureMethod {
	if bill.VouchersMinor() > 0 || bill.IsOfBasket() {
		return holdfast.CaptureAutomatic
	}
	return provider.MethodsFor(event).CaptureMethod(bill.Total)
}

// ActionVouchers changes the vouchers of a hold.
const ActionVouchers = "vouchers"

type voucherMessage struct {
	Hold   string `json:"hold"`
	Buyer  string `json:"buyer"`
	Code   string `json:"code,omitempty"`
	Remove string `json:"remove,omitempty"`
}

// ChangeVouchers has a payment frontend call Service.ChangeVouchers.
func (c *ForwardedPayments) ChangeVouchers(ctx context.Context, change VoucherChange) error {
	message := voucherMessage{Hold: change.Hold.String(), Buyer: change.Buyer.String(), Code: change.Code}
	if change.Remove != (holdfast.TicketID{}) {
		message.Remove = change.Remove.String()
	}
	return c.call(ctx, ActionVouchers, message, &ForwardedResponse{})
}

// ReadVoucherChange verifies and decodes a request of ForwardedPayments.ChangeVouchers.
func ReadVoucherChange(r *http.Request, keys mac.Keys, now time.Time) (change VoucherChange, _ error) {
	body, err := readSigned(r, keys, now)
	if err != nil {
		return change, err
	}
	var message voucherMessage
	if err := json.Unmarshal(body, &message); err != nil {
		return change, apierror.Invalid("body", "this is not a request about vouchers")
	}
	change.Code = message.Code
	if change.Hold, err = holdfast.ParseHoldID(message.Hold); err != nil {
		return change, err
	}
	if change.Buyer, err = holdfast.ParseBuyerID(message.Buyer); err != nil || message.Remove == "" {
		return change, err
	}
	change.Remove, err = holdfast.ParseTicketID(message.Remove)
	return change, err
}

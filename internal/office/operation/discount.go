package operation

import (
	"cmp"
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file passes staff's discounts on to the shard.

func parseDiscount(in *organizer.Discount) (holdfast.Discount, error) {
	d := holdfast.Discount{WithoutFees: in.WithoutFees}
	if in.DiscountMinor != nil {
		d.AmountMinor = *in.DiscountMinor
	}
	if strings.TrimSpace(in.Promo) != "" {
		d.Promo = eventspec.PromoOf(in.Promo)
	}
	var ok bool
	if d.Bps, ok = parsePercent(in.DiscountPercent); !ok {
		return d, apierror.Invalid("discount_percent", wantPercent)
	}
	return d, command.ValidDiscount(d)
}

// parseAccessCode returns zero for a blank text.
func parseAccessCode(text string) holdfast.AccessCode {
	if strings.TrimSpace(text) == "" {
		return holdfast.AccessCode{}
	}
	return eventspec.AccessCodeOf(text)
}

// discountedQuote returns what an unsold hold costs with a discount. Its Total includes what vouchers pay.
func (c *Call) discountedQuote(hold holdfast.HoldID, d holdfast.Discount) (holdfast.Quote, error) {
	quote, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Quote, query.QuoteRequest{Hold: hold, Discount: d})
	quote.Total.AmountMinor += holdfast.VouchersMinor(quote.Vouchers)
	hasPrice := quote.Refused == 0 || quote.Refused == holdfast.AmountTooSmall || quote.Refused == holdfast.PaymentsPaused
	if err == nil && !hasPrice {
		err = explainCode(&holdfast.Refusal{Op: "quote", Outcome: quote.Refused})
	}
	return quote, err
}

// explainCode names the field of a promo code or an access code that is refused.
func explainCode(err error) error {
	refusal, ok := errors.AsType[*holdfast.Refusal](err)
	if !ok {
		return err
	}
	switch refusal.Outcome {
	case holdfast.PromoUnknown:
		refusal.Field = "promo"
		refusal.Reason = "this event has no such promo code; if it is an access code, enter it as one"
	case holdfast.CodeInvalid, holdfast.CodeUsedUp:
		refusal.Field = "access_code"
	}
	return err
}

const wantPercent = "give a percentage from 0 to 100, such as 12.5"

// parsePercent returns a percentage in basis points. An empty text is 0.
func parsePercent(text string) (bps uint16, ok bool) {
	percent, err := strconv.ParseFloat(cmp.Or(strings.TrimSpace(text), "0"), 64)
	if err != nil || !(percent >= 0 && percent <= 100) {
		return 0, false
	}
	return uint16(math.Round(percent * 100)), true
}

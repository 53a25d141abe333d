package frontend

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

type checkoutRequest struct {
	Mail   string `json:"mail"`
	Name   string `json:"name"`
	Method string `json:"method,omitempty" jsonschema:"enum=card"` // optional: there is no other method yet
	Promo  string `json:"promo,omitempty"`                         // promotion code
	// By the name of the question, for a ticket with the index of its seat: guest.17. A consent is yes.
	Answers map[string]string `json:"answers,omitempty"`
}

// checkoutResponse describes the started payment or, if the total is zero, the completed order.
type checkoutResponse struct {
	Quote          ordersummary.Bill `json:"quote"`
	Attempt        uint32            `json:"attempt,omitempty"`
	Provider       string            `json:"provider,omitempty"`
	PublishableKey string            `json:"publishable_key,omitempty"`
	ClientSecret   string            `json:"client_secret,omitempty"`
	TestMode       bool              `json:"test_mode,omitempty"`
	// The payment form must offer exactly these, by the names of the provider.
	PaymentMethods []string `json:"payment_methods,omitempty"`
	RemainingMs    int64    `json:"remaining_ms,omitempty"`
	Order          string   `json:"order,omitempty"`
	URL            string   `json:"url,omitempty"`
}

type paymentStatusResponse struct {
	State       string `json:"state" jsonschema:"enum=pending,enum=sold,enum=failed,enum=declined"`
	Message     string `json:"message,omitempty"`
	Order       string `json:"order,omitempty"`
	URL         string `json:"url,omitempty"`
	RemainingMs int64  `json:"remaining_ms,omitempty"`
	NextPollMs  int64  `json:"next_poll_ms,omitempty"`
}

// paymentPollInterval is how often a browser asks whether a payment succeeded.
const paymentPollInterval = 1500 * time.Millisecond

// buyer validates the fields of the request, and returns them as a checkout.BuyerDetails.
func (body *checkoutRequest) buyer(l *locale.Locale) (checkout.BuyerDetails, error) {
	address, err := parseAddress(body.Mail)
	switch {
	case err != nil:
		return checkout.BuyerDetails{}, err
	case strings.TrimSpace(body.Name) == "" || len(body.Name) > 200:
		return checkout.BuyerDetails{}, apierror.Invalid("name", "%s", locale.Message("a name of 1 to 200 bytes"))
	case body.Method != "" && body.Method != "card":
		return checkout.BuyerDetails{}, apierror.Invalid("method", "only card is supported")
	case len(body.Promo) > 64:
		return checkout.BuyerDetails{}, apierror.Invalid("promo", "%s", locale.Message("a code of at most 64 bytes"))
	}
	return checkout.BuyerDetails{
		Mail:      address,
		Name:      body.Name,
		PromoCode: body.Promo,
		Language:  l.Tag,
		Answers:   body.Answers,
	}, nil
}

func (s *Server) beginCheckout(r *request, ref client.HoldRef) error {
	if err := s.limitPayments(r); err != nil {
		return err
	}
	var body checkoutRequest
	if err := r.readJSON(&body); err != nil {
		return err
	}
	p, err := s.beginPayment(r, ref, &body)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, s.checkoutResponse(r.event, p, s.buyerLinkToken(r, ref.Hold.Order())))
}

// beginPayment begins the payment for a hold. It also updates the counters that limit wrong promotion codes and failed
// payments.
func (s *Server) beginPayment(r *request, ref client.HoldRef, body *checkoutRequest) (checkout.BeginResult, error) {
	details, err := body.buyer(s.locale(r))
	if err != nil {
		return checkout.BeginResult{}, err
	}
	done, err := s.tryCode(r, details.PromoCode)
	if err != nil {
		return checkout.BeginResult{}, err
	}
	details.OnPromoAccepted = func() { done(false) }
	p, err := s.checkout.Begin(r.Context(), r.event, ref.Buyer, ref.Hold, details, ref.IdempotencyKey)
	done(checkout.IsPromoError(err))
	if err == nil {
		s.paymentBegun(r, &p, false)
	}
	return p, err
}

// checkoutResponse builds the API response for a payment. linkToken is the access token for the order's URL.
func (s *Server) checkoutResponse(event *eventcache.Event, p checkout.BeginResult, linkToken string) checkoutResponse {
	if p.Order != nil {
		return checkoutResponse{Quote: p.Quote, Order: p.Order.ID.String(), URL: s.orderURL(p.Order.ID, linkToken)}
	}
	provider, currency := s.cfg.Payments.ProviderInfo(), p.Quote.Total.Currency
	return checkoutResponse{
		PaymentMethods: provider.Methods.Usable(currency, provider.Methods.CaptureMethod(currency)),
		Quote:          p.Quote,
		Attempt:        uint32(p.Hold.Attempt),
		ClientSecret:   p.ClientSecret,
		RemainingMs:    s.timeUntil(p.Expires).Milliseconds(),
		Provider:       provider.Name,
		PublishableKey: provider.PublishableKey,
		TestMode:       provider.TestMode,
	}
}

// timeUntil returns the time left until t, or 0 if t has passed. Call it after any slow call to the payment provider,
// so that the result is current.
func (s *Server) timeUntil(t time.Time) time.Duration { return max(t.Sub(s.now()), 0) }

func (s *Server) getPaymentStatus(r *request, ref client.HoldRef) error {
	status, expires, err := s.checkout.Status(r.Context(), r.event, ref.Buyer, ref.Hold)
	if err != nil {
		return err
	}
	s.paymentChecked(ref.Hold, status)
	order := ref.Hold.Order()
	return r.json(http.StatusOK, s.paymentStatusResponse(r, order, s.buyerLinkToken(r, order), status, expires))
}

func (s *Server) paymentStatusResponse(
	r *request,
	order holdfast.OrderID,
	linkToken string,
	status checkout.PaymentStatus,
	expires time.Time,
) paymentStatusResponse {
	response := paymentStatusResponse{
		State:       "pending",
		RemainingMs: s.timeUntil(expires).Milliseconds(),
		NextPollMs:  paymentPollInterval.Milliseconds(),
	}
	switch {
	case status.State == checkout.PaymentSold:
		response = paymentStatusResponse{State: "sold", Order: order.String(), URL: s.orderURL(order, linkToken)}
	case status.State == checkout.PaymentFailed:
		response.State, response.Message, response.NextPollMs = "failed", s.locale(r).
			Text("The payment did not go through. Nothing was charged. Please try again, or pay in another way."),
			0
	case status.DeclineCode != "":
		response.State, response.Message, response.NextPollMs = "declined", declinedText(
			s.locale(r),
			status.DeclineCode,
		), 0
	}
	return response
}

// payAgain begins a new payment for an order whose earlier payment could not be captured.
func (s *Server) payAgain(r *request, order holdfast.Order) error {
	if err := s.limitPayments(r); err != nil {
		return err
	}
	p, err := s.checkout.PayAgain(r.Context(), r.event, order, r.idempotencyKey)
	if err != nil {
		return err
	}
	s.paymentBegun(r, &p, true)
	return r.json(http.StatusOK, s.checkoutResponse(r.event, p, s.linkToken(r, order)))
}

func (s *Server) getRepaymentStatus(r *request, order holdfast.Order) error {
	status, expires, err := s.checkout.PayAgainStatus(r.Context(), r.event, order)
	if err != nil {
		return err
	}
	s.paymentChecked(order.ID.Hold(), status)
	return r.json(http.StatusOK, s.paymentStatusResponse(r, order.ID, s.linkToken(r, order), status, expires))
}

// webhook handles a webhook of the payment provider. It answers 2xx only after the resulting changes are committed, and
// 503 if that is not possible right now. The provider then sends the webhook again.
func (s *Server) webhook(r *request) error {
	if s.cfg.Payments == nil {
		return checkout.ErrUnavailable
	}
	body, err := io.ReadAll(http.MaxBytesReader(r.w, r.Body, checkout.WebhookBytesMax))
	if err != nil {
		return apierror.Invalid("body", "it cannot be read")
	}
	if err := s.cfg.Payments.HandleWebhook(r.Context(), body, r.Header.Get("Stripe-Signature")); err != nil {
		if _, known := errors.AsType[*holdfast.Error](err); !known {
			s.log.Warn("a webhook of the payment provider was refused", "err", err)
		}
		return err
	}
	return r.noContent()
}

// serveSettlement handles payment requests forwarded by edge frontends, which face the internet and therefore do not
// have the provider's secret key.
func (s *Server) serveSettlement(r *request) error {
	out, err := checkout.HandleForwardedRequest(
		r.Request,
		s.cfg.Payments,
		s.cfg.Secret.SettlementKeys(),
		s.now(),
		func(id holdfast.EventID) (holdfast.EventRef, error) {
			event, err := s.events.Get(r.Context(), id.String())
			if err != nil {
				return holdfast.EventRef{}, err
			}
			return event.Ref, nil
		},
	)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, out)
}

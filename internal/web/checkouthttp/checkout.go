package checkouthttp

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/traits"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

type CheckoutRequest struct {
	Email  string `json:"email"`
	Name   string `json:"name"`
	Method string `json:"method,omitempty" jsonschema:"enum=card,enum=transfer"` // card, the default, stands for all online methods
	Promo  string `json:"promo,omitempty"`                                       // promotion code
	// By the name of the question, for a ticket with the index of its seat: guest.17. On a further date of a basket, its event
	// follows: guest.17@hamlet-2. A consent is yes.
	Answers map[string]string  `json:"answers,omitempty"`
	Billing *organizer.Billing `json:"billing,omitempty"` // asks for an invoice with this addressee
	// The UTM parameters of the link by which the buyer came, as in a URL: utm_source=newsletter&utm_campaign=spring.
	Campaign string `json:"campaign,omitempty"`
	// The seats and the total that the buyer has seen. If the hold has others, as after a change in another tab, the answer is
	// hold_changed. Only a promotion code may lower the total.
	Seats      []holdfast.SeatIndex `json:"seats,omitempty"`
	TotalMinor *int64               `json:"total_minor,omitempty"`
	// A free order needs the answer to the event's challenge, unless the buyer has come through a waiting room or an offer.
	queue.ChallengeAnswer
}

// CheckoutResponse describes the started payment or, if the total is zero, the completed order.
type CheckoutResponse struct {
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
	// For the method transfer: the buyer must follow the link in their email while the hold lasts, and then gets the bank details.
	AwaitsConfirmation bool `json:"awaits_confirmation,omitempty"`
}

type PaymentStatusResponse struct {
	State   string `json:"state" jsonschema:"enum=pending,enum=sold,enum=failed,enum=declined"`
	Message string `json:"message,omitempty"`
	// Why the shop has voided a payment that the bank had approved.
	Reason      string `json:"reason,omitempty" jsonschema:"enum=card_over_limit,enum=mailbox_over_limit,enum=buyer_banned,enum=change_not_allowed"`
	Order       string `json:"order,omitempty"`
	URL         string `json:"url,omitempty"`
	RemainingMs int64  `json:"remaining_ms,omitempty"`
	NextPollMs  int64  `json:"next_poll_ms,omitempty"`
}

// paymentPollInterval is how often a browser asks whether a payment succeeded.
const paymentPollInterval = 1500 * time.Millisecond

// buyer validates the fields of the request, and returns them as a checkout.BuyerDetails.
func (body *CheckoutRequest) buyer(l *locale.Locale) (checkout.BuyerDetails, error) {
	address, err := email.ParseRecipient(body.Email)
	switch {
	case err != nil:
		return checkout.BuyerDetails{}, err
	case strings.TrimSpace(body.Name) == "" || utf8.RuneCountInString(body.Name) > 200:
		return checkout.BuyerDetails{}, apierror.InvalidInput("name", "name_invalid", "a name of 1 to 200 characters")
	case body.Method != "" && body.Method != "card" && body.Method != byTransfer:
		return checkout.BuyerDetails{}, apierror.Invalid("method", "card or transfer")
	case len(body.Promo) > 64:
		return checkout.BuyerDetails{}, apierror.InvalidInput("promo", "promo_too_long",
			"a code of at most 64 bytes")
	}
	var billing person.Billing
	if body.Billing != nil {
		billing, err = person.CleanBilling(person.Billing(*body.Billing))
	}
	if invalid, ok := errors.AsType[*holdfast.Error](err); ok {
		return checkout.BuyerDetails{}, apierror.InvalidInput(invalid.Field, "billing_invalid", invalid.Message)
	}
	return checkout.BuyerDetails{
		Billing:    billing,
		Email:      address,
		Name:       body.Name,
		PromoCode:  body.Promo,
		Language:   l.Tag,
		Answers:    body.Answers,
		Seats:      body.Seats,
		TotalMinor: body.TotalMinor,
	}, nil
}

func (s *Service) beginCheckout(r *server.Request, ref client.HoldRef) error {
	if err := s.limitPayments(r); err != nil {
		return err
	}
	var body CheckoutRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	if hasLink(r) {
		return s.beginLinkCheckout(r, ref, &body)
	}
	p, err := s.beginPayment(r, ref, &body)
	if err != nil {
		return err
	}
	s.keepDraftOfScript(r, ref.Buyer, &body, p.Order != nil)
	if body.Method == byTransfer {
		return r.JSON(http.StatusOK, CheckoutResponse{Quote: p.Quote, AwaitsConfirmation: true})
	}
	return r.JSON(http.StatusOK, s.newCheckoutResponse(r.Event, p, s.cfg.Orders.BuyerLinkToken(r, ref.Hold.Order())))
}

// beginPayment begins the payment for a hold. It also updates the counters that limit wrong promotion codes and failed
// payments.
func (s *Service) beginPayment(r *server.Request, ref client.HoldRef, body *CheckoutRequest) (checkout.BeginResult, error) {
	details, err := body.buyer(r.Language())
	if err != nil {
		return checkout.BeginResult{}, err
	}
	details.Campaign = cmp.Or(person.ParseCampaign(body.Campaign), r.Campaign())
	details.Translate = func(label string) string { return r.LookUpBrand().Text(r.Language(), label) }
	if r.Event.Spec().MarketingQuestion() != nil {
		address, ok := s.cfg.SignIn.ConfirmedAddress(r, r.Event.Spec().Organization)
		details.IsEmailConfirmed = ok && address == details.Email
	}
	var signedIn traits.Address
	if !hasLink(r) { // a payment link needs no sign-in
		if signedIn, err = s.cfg.Queue.SignedInAs(r); err != nil {
			return checkout.BeginResult{}, err
		}
	}
	done, err := s.cfg.Codes.TryCode(r, details.PromoCode)
	if err != nil {
		return checkout.BeginResult{}, err
	}
	details.Traits = s.cfg.Traits.Of(r.Event.FirstDate(), r.Address, details.Email, details.Name)
	if s.ownsAddress(r, details.Email) {
		details.Traits.Confirm(details.Traits[holdfast.Mailbox], details.Traits[holdfast.Domain])
		s.cfg.SignIn.RememberName(r, details.Email, details.Name)
	}
	details.Traits.Confirm(signedIn.Mailbox, signedIn.Domain)
	details.AllowFreeOrder = func() error { return s.allowFreeOrder(r, ref.Hold, details.Email, body) }
	details.OnPromoAccepted = func() { done(false) }
	if body.Method == byTransfer {
		p, err := s.beginTransfer(r, ref, details)
		done(checkout.IsPromoError(err))
		return p, err
	}
	p, err := s.cfg.Checkout.Begin(r.Context(), r.Event, ref.Buyer, ref.Hold, details, ref.IdempotencyKey)
	done(checkout.IsPromoError(err))
	if err == nil {
		s.paymentBegun(r, &p, false)
	}
	return p, err
}

// ownsAddress reports whether the visitor has proved to own the address that they have typed.
func (s *Service) ownsAddress(r *server.Request, typed email.Address) bool {
	confirmed, ok := s.cfg.SignIn.ConfirmedAddress(r, r.Event.Spec().Organization)
	return ok && confirmed == typed
}

// allowFreeOrder guards an order that no payment guards. Each attendee's email counts as another order.
func (s *Service) allowFreeOrder(r *server.Request, hold holdfast.HoldID, to email.Address, body *CheckoutRequest) error {
	if !hasPassedChallenge(r, hold) {
		if err := s.cfg.Bots.Check(r, "free order "+hold.String(), &body.ChallengeAnswer); err != nil {
			return err
		}
	}
	attendees := slices.DeleteFunc(checkout.Attendees(body.Answers), func(address email.Address) bool { return address == to })
	for _, address := range append(attendees, to) {
		if s.ownsAddress(r, address) {
			continue
		}
		if err := s.cfg.Mailer.LimitFreeOrder(r, address); err != nil {
			return err
		}
	}
	return nil
}

// hasPassedChallenge reports whether the buyer of a hold has come through a waiting room, a waitlist or a ballot.
func hasPassedChallenge(r *server.Request, hold holdfast.HoldID) bool {
	return r.Event.Spec().Queue.Enabled || hold.IsEmailedOffer()
}

// newCheckoutResponse builds the API response for a payment. orders.LinkToken is the access token for the order's URL.
func (s *Service) newCheckoutResponse(event *eventcache.Event, p checkout.BeginResult, linkToken string) CheckoutResponse {
	if p.Order != nil {
		return CheckoutResponse{Quote: p.Quote, Order: p.Order.ID.String(), URL: s.cfg.Orders.URL(p.Order.ID, linkToken)}
	}
	var provider checkout.ProviderInfo
	if payments := s.cfg.Accounts.For(event); payments != nil { // the account may have been removed just now
		provider = payments.ProviderInfo()
	}
	return CheckoutResponse{
		PaymentMethods: p.Methods,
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
func (s *Service) timeUntil(t time.Time) time.Duration { return max(t.Sub(s.cfg.Now()), 0) }

func (s *Service) getPaymentStatus(r *server.Request, ref client.HoldRef) error {
	if hasLink(r) {
		return s.getLinkPaymentStatus(r, ref)
	}
	status, expires, err := s.cfg.Checkout.Status(r.Context(), r.Event, ref.Buyer, ref.Hold)
	if err != nil {
		return err
	}
	s.paymentChecked(ref.Hold, status)
	if status.State == checkout.PaymentSold {
		dropDraft(r)
	}
	order := ref.Hold.Order()
	token := s.cfg.Orders.BuyerLinkToken(r, order)
	return r.JSON(http.StatusOK, s.newPaymentStatusResponse(r, order, token, status, expires))
}

func (s *Service) newPaymentStatusResponse(
	r *server.Request, order holdfast.OrderID, linkToken string, status checkout.PaymentStatus, expires time.Time,
) PaymentStatusResponse {
	response := PaymentStatusResponse{
		State:       "pending",
		RemainingMs: s.timeUntil(expires).Milliseconds(),
		NextPollMs:  paymentPollInterval.Milliseconds(),
	}
	switch {
	case status.State == checkout.PaymentSold:
		response = PaymentStatusResponse{State: "sold", Order: order.String(), URL: s.cfg.Orders.URL(order, linkToken)}
	case status.Refusal != 0:
		response.State = "failed"
		response.Reason = status.Refusal.String()
		response.Message = refusedPaymentText(r, status.Refusal)
		response.NextPollMs = 0
	case status.State == checkout.PaymentFailed:
		response.State = "failed"
		response.Message = r.Language().Text("The payment did not go through. Nothing was charged. Please try again, or use another payment method.")
		response.NextPollMs = 0
	case status.DeclineCode != "":
		response.State = "declined"
		response.Message = DeclinedText(r.Language(), status.DeclineCode)
		response.NextPollMs = 0
	}
	return response
}

// refusedPaymentText says why the shard has refused a payment that the bank had approved, and what becomes of the money.
func refusedPaymentText(r *server.Request, refusal holdfast.Outcome) string {
	if refusal == holdfast.ChangeNotAllowed { // its usual text is for a buyer who has not paid
		return r.Language().Text("This change was no longer possible when your payment arrived. We will refund what your bank has charged for it.")
	}
	return r.ErrorText(&holdfast.Refusal{Outcome: refusal})
}

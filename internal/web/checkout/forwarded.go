package checkout

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/mac"
	"github.com/holdfast-db/holdfast/internal/protocol/tracing"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// ForwardedPayments implements Payments for a frontend without the provider's secret key. It sends each request over
// HTTP to a payment frontend, which has that key. Requests are signed with a key derived from the cluster secret,
// which all frontends share. It is safe for concurrent use.
type ForwardedPayments struct {
	addresses    []string
	signingKeys  func() mac.Keys
	info         ProviderInfo
	organization string // whose webhooks it forwards; empty for those of the site's own account
	http         *http.Client
	Now          func() time.Time // the clock for signature timestamps
}

const (
	forwardTimeout      = 20 * time.Second
	connsPerFrontendMax = 256
	// SignatureAgeMax is how old a signed request may be, and how far the clocks of frontends may differ.
	SignatureAgeMax = time.Minute
	// MessageBytesMax is the maximum size of a request that one frontend forwards to another.
	MessageBytesMax = WebhookBytesMax * 2
	// WebhookBytesMax is the maximum size of a webhook from the payment provider.
	WebhookBytesMax = 256 << 10
	// ForwardingPath is the URL path to which payment requests are forwarded, followed by the action name. It is served
	// by payment frontends, which have the payment provider's secret key.
	//
	// Do not change the strings below, because frontends of different versions talk to each other.
	ForwardingPath  = "/internal/payments/"
	signatureHeader = "Holdfast-Fleet"
	actionBegin     = "begin"
	actionCheck     = "look"
	actionWebhook   = "hint"
	// ActionTickets asks for the codes of an order's tickets.
	ActionTickets = "tickets"
	// ActionIsInvoice asks whether the documents of an order are invoices.
	ActionIsInvoice = "is-invoice"
	// ActionChangeEmail stores a new address for an order's buyer.
	ActionChangeEmail = "change-email"
)

// NewForwardedPayments returns a client that forwards payment requests to the given frontends, whose addresses are URLs
// such as https://payment-1.internal:8443. info holds the provider settings that are sent to browsers.
func NewForwardedPayments(keys func() mac.Keys, addresses []string, info ProviderInfo) (*ForwardedPayments, error) {
	c := &ForwardedPayments{
		signingKeys: keys,
		info:        info,
		Now:         time.Now,
		http: &http.Client{
			Transport: &http.Transport{
				MaxIdleConnsPerHost: connsPerFrontendMax,
				MaxConnsPerHost:     connsPerFrontendMax,
				IdleConnTimeout:     time.Minute,
				ForceAttemptHTTP2:   true,
				HTTP2:               &http.HTTP2Config{SendPingTimeout: 5 * time.Second, PingTimeout: 5 * time.Second},
			},
		},
	}
	if len(addresses) == 0 {
		return nil, apierror.Invalid("payment-frontends", "give the URL of a frontend that has the payment provider's key")
	}
	for _, address := range addresses {
		u, err := url.Parse(address)
		if err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !loopback.Is(u.Hostname())) {
			return nil, apierror.Invalid(
				"payment-frontends",
				"%q is not a URL like https://payment-1.internal:8443; without TLS it must be on this machine",
				address,
			)
		}
		c.addresses = append(c.addresses, strings.TrimSuffix(address, "/"))
	}
	return c, nil
}

// attemptMessage describes a buyer's payment attempt in a request between frontends.
type attemptMessage struct {
	Event   uint32         `json:"event"`
	Hold    string         `json:"hold"`
	Attempt uint32         `json:"attempt"`
	Amount  holdfast.Money `json:"amount"`
	SinceMs int64          `json:"since_ms"`
	Methods []string       `json:"methods,omitempty"`
	Mode    uint8          `json:"mode,omitempty"`
}

type webhookMessage struct {
	Body         []byte `json:"body"`
	Signature    string `json:"signature"`
	Organization string `json:"organization,omitempty"`
}

// ForwardedResponse answers a payment request that one frontend forwarded to another, which has the provider's key.
type ForwardedResponse struct {
	ClientSecret string       `json:"client_secret,omitempty"`
	Methods      []string     `json:"methods,omitempty"`
	State        PaymentState `json:"state,omitempty"`
	DeclineCode  string       `json:"declined,omitempty"`
	TicketCodes  []string     `json:"ticket_codes,omitempty"` // "" for a ticket that is not valid
	Wallets      []string     `json:"wallets,omitempty"`      // those for which passes can be signed
	Pass         []byte       `json:"pass,omitempty"`
	IsSubscribed bool         `json:"subscribed,omitempty"`

	VoucherOfCode string `json:"voucher_of_code,omitempty"` // its holdfast.TicketID; empty if there is none
	IsInvoice     bool   `json:"is_invoice,omitempty"`
}

func messageOf(a Attempt) attemptMessage {
	return attemptMessage{
		uint32(a.Event.ID),
		a.Hold.String(),
		uint32(a.Number),
		a.Amount,
		a.EarliestStart.UnixMilli(),
		a.Methods,
		uint8(a.Mode),
	}
}

// ProviderInfo returns what browsers need to know about the payment provider.
func (c *ForwardedPayments) ProviderInfo() ProviderInfo { return c.info }

// WithInfo returns a client of the same frontends for another account.
func (c *ForwardedPayments) WithInfo(info ProviderInfo) *ForwardedPayments {
	other := *c
	other.info = info
	return &other
}

// GetOrCreate creates the provider's payment for a buyer's attempt to pay, or finds the one that already exists.
func (c *ForwardedPayments) GetOrCreate(ctx context.Context, a Attempt) (Form, error) {
	var r ForwardedResponse
	err := c.call(ctx, actionBegin, messageOf(a), &r)
	return Form{ClientSecret: r.ClientSecret, Methods: r.Methods}, err
}

// CheckStatus returns the status of a buyer's payment attempt. It asks a frontend that has the provider's secret key.
func (c *ForwardedPayments) CheckStatus(ctx context.Context, a Attempt) (PaymentStatus, error) {
	var r ForwardedResponse
	err := c.call(ctx, actionCheck, messageOf(a), &r)
	return PaymentStatus{State: r.State, DeclineCode: r.DeclineCode}, err
}

// HandleWebhook forwards a webhook from the payment provider to a frontend that has the provider's secret key.
func (c *ForwardedPayments) HandleWebhook(ctx context.Context, body []byte, signature string) error {
	return c.call(ctx, actionWebhook, webhookMessage{body, signature, c.organization}, &ForwardedResponse{})
}

// OrderRequest is a request about an order that an edge frontend cannot answer itself.
type OrderRequest struct {
	Event holdfast.EventID
	Order holdfast.OrderID
	Pass  *PassRequest // asks SignTickets for one pass instead of the codes
	Email string       // the new address, for ChangeEmail
	// VoucherCode asks SignTickets for the voucher of Event that has this code, instead of about an order.
	VoucherCode string
}

// PassRequest names a pass for a wallet.
type PassRequest struct {
	Wallet   string                `json:"wallet"`
	Ticket   holdfast.TicketNumber `json:"ticket"`
	Version  uint32                `json:"version"`        // of the ticket, as the link was checked against it
	Only     holdfast.TicketNumber `json:"only,omitempty"` // see ticket.Holder
	Language string                `json:"language"`
}

type orderMessage struct {
	Event uint32       `json:"event"`
	Order string       `json:"order"`
	Pass  *PassRequest `json:"pass,omitempty"`
	Email string       `json:"email,omitempty"`

	VoucherCode string `json:"voucher_code,omitempty"`
}

// SignTickets returns a response with TicketCodes and Wallets, or with Pass if that was asked for.
func (c *ForwardedPayments) SignTickets(ctx context.Context, asked OrderRequest) (r ForwardedResponse, err error) {
	message := orderMessage{Event: uint32(asked.Event), Order: asked.Order.String(), Pass: asked.Pass, VoucherCode: asked.VoucherCode}
	err = c.call(ctx, ActionTickets, message, &r)
	return r, err
}

// IsInvoice reports whether the documents of an order have an addressee.
func (c *ForwardedPayments) IsInvoice(ctx context.Context, event holdfast.EventID, order holdfast.OrderID) (bool, error) {
	var answer ForwardedResponse
	err := c.call(ctx, ActionIsInvoice, orderMessage{Event: uint32(event), Order: order.String()}, &answer)
	return answer.IsInvoice, err
}

// ChangeEmail has a payment frontend call person.Vault.ChangeEmail. It is safe to repeat.
func (c *ForwardedPayments) ChangeEmail(
	ctx context.Context, event holdfast.EventID, order holdfast.OrderID, to email.Address,
) error {
	message := orderMessage{Event: uint32(event), Order: order.String(), Email: to.String()}
	return c.call(ctx, ActionChangeEmail, message, &ForwardedResponse{})
}

// ReadOrderRequest verifies and decodes a request of SignTickets, Subscribe, Unsubscribe or ChangeEmail.
func ReadOrderRequest(r *http.Request, keys mac.Keys, now time.Time) (OrderRequest, error) {
	body, err := readSigned(r, keys, now)
	if err != nil {
		return OrderRequest{}, err
	}
	var message orderMessage
	if err := json.Unmarshal(body, &message); err != nil {
		return OrderRequest{}, apierror.Invalid("body", "this is not a request about an order")
	}
	order, err := holdfast.ParseOrderID(message.Order)
	return OrderRequest{holdfast.EventID(message.Event), order, message.Pass, message.Email, message.VoucherCode}, err
}

// readSigned returns the body of a request that another frontend has signed.
func readSigned(r *http.Request, keys mac.Keys, now time.Time) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, MessageBytesMax))
	if err != nil {
		return nil, apierror.Invalid("body", "it cannot be read")
	}
	if !hasValidSignature(r, keys, body, now) {
		return nil, ErrNotSigned
	}
	return body, nil
}

// call sends a request to each of the frontends that process payments in turn, until one answers.
func (c *ForwardedPayments) call(ctx context.Context, action string, request any, response *ForwardedResponse) error {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	for i, address := range c.addresses {
		// Split the remaining time among the frontends, so that one that hangs cannot use all of it.
		deadline, _ := ctx.Deadline()
		callCtx, cancel := context.WithTimeout(ctx, time.Until(deadline)/time.Duration(len(c.addresses)-i))
		answered, callErr := c.callOne(callCtx, address+ForwardingPath+action, body, response)
		cancel()
		if answered {
			return callErr
		}
		err = callErr
	}
	return errors.Join(ErrUnavailable, err)
}

// callOne sends the request to one frontend. It returns false if the caller should try the next frontend.
func (c *ForwardedPayments) callOne(
	ctx context.Context, endpoint string, body []byte, response *ForwardedResponse,
) (answered bool, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	timestamp := strconv.FormatInt(c.Now().Unix(), 10)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(signatureHeader, timestamp+"."+base64.RawURLEncoding.EncodeToString(
		c.signingKeys().Append(nil, hashdomain.ForwardedRequest, []byte(req.URL.Path), []byte(timestamp), body)))
	if parent := tracing.Parent(ctx); parent != "" {
		req.Header.Set("Traceparent", parent)
	}
	res, err := c.http.Do(req)
	if err != nil {
		return false, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(io.LimitReader(res.Body, MessageBytesMax))
	if err != nil {
		return false, err
	}
	if res.StatusCode == http.StatusOK {
		return true, json.Unmarshal(text, response)
	}
	var errorBody struct {
		Error struct {
			Code, Subcode, Message, Field string
			RetryAfterMs                  int64 `json:"retry_after_ms"`
		}
	}
	if json.Unmarshal(text, &errorBody) != nil || errorBody.Error.Code == "" {
		return false, &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Op:      "payment frontend",
			Message: "the payment frontend's answer cannot be read",
		}
	}
	e := &errorBody.Error
	if e.Code == ErrAttemptFailed.Code {
		return true, ErrAttemptFailed
	}
	// Try another frontend if the one we called is shutting down, cannot take payments, or rejects our signature.
	answered = e.Code != apierror.Draining && e.Code != ErrUnavailable.Code && e.Code != ErrNotSigned.Code
	return answered, &apierror.Error{
		Status:     res.StatusCode,
		Code:       e.Code,
		Subcode:    e.Subcode,
		Message:    e.Message,
		Field:      e.Field,
		RetryAfter: time.Duration(e.RetryAfterMs) * time.Millisecond,
	}
}

// ErrNotSigned is returned for a request that was not signed by a frontend of this cluster.
var ErrNotSigned = apierror.New(http.StatusUnauthorized, "signature_invalid",
	"only frontends with the same cluster secret may ask this; check the secret file and the clock")

// hasValidSignature reports whether a request was signed with one of the keys less than SignatureAgeMax ago. A request
// that is replayed within that time does no harm, since all actions are idempotent.
func hasValidSignature(r *http.Request, keys mac.Keys, body []byte, now time.Time) bool {
	timestamp, encoded, _ := strings.Cut(r.Header.Get(signatureHeader), ".")
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	signature, decodeErr := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || decodeErr != nil {
		return false
	}
	age := now.Sub(time.Unix(seconds, 0))
	return age.Abs() <= SignatureAgeMax &&
		keys.Valid(signature, hashdomain.ForwardedRequest, []byte(r.URL.Path), []byte(timestamp), body)
}

// HandleForwardedRequest is the server side of ForwardedPayments: it verifies a forwarded payment request and executes
// it. This frontend must have the provider's secret key. The locate callback looks up an event by id.
func HandleForwardedRequest(
	r *http.Request, accounts *Accounts, keys mac.Keys, now time.Time,
	locate func(holdfast.EventID) (*eventcache.Event, error),
) (response ForwardedResponse, err error) {
	body, err := readSigned(r, keys, now)
	if err != nil {
		return response, err
	}
	if accounts.forwards() {
		return response, ErrUnavailable
	}
	action := r.PathValue("action")
	if action == actionWebhook {
		var message webhookMessage
		if err := json.Unmarshal(body, &message); err != nil {
			return response, apierror.Invalid("body", "this is not a webhook message")
		}
		return response, accounts.HandleWebhook(r.Context(), message.Organization, message.Body, message.Signature)
	}
	var message attemptMessage
	if err := json.Unmarshal(body, &message); err != nil {
		return response, apierror.Invalid("body", "this is not an attempt")
	}
	hold, err := holdfast.ParseHoldID(message.Hold)
	if err != nil {
		return response, err
	}
	event, err := locate(holdfast.EventID(message.Event))
	if err != nil {
		return response, err
	}
	payments := accounts.For(event)
	if payments == nil {
		return response, ErrUnavailable
	}
	attempt := Attempt{
		Event:         event.Ref,
		Hold:          hold,
		Number:        holdfast.Attempt(message.Attempt),
		Amount:        message.Amount,
		EarliestStart: time.UnixMilli(message.SinceMs),
		Methods:       message.Methods,
		Mode:          holdfast.PaymentMode(message.Mode),
	}
	switch action {
	case actionBegin:
		var form Form
		form, err = payments.GetOrCreate(r.Context(), attempt)
		response.ClientSecret = form.ClientSecret
		response.Methods = form.Methods
	case actionCheck:
		var status PaymentStatus
		status, err = payments.CheckStatus(r.Context(), attempt)
		response.State = status.State
		response.DeclineCode = status.DeclineCode
	default:
		err = apierror.NotFound("request")
	}
	return response, err
}

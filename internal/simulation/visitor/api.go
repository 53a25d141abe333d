package visitor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file has the API calls, in the order in which a purchase makes them. The types include only the fields that
// callers of this package need.

// QueueEntry is the visitor's entry in the queue.
type QueueEntry struct {
	Number       uint32   `json:"number"`
	State        string   `json:"state"`
	Page         string   `json:"page"`     // the screen that the waiting room would show, such as sold_out
	Position     *uint32  `json:"position"` // nil before the draw
	Ahead        int64    `json:"ahead"`
	Token        string   `json:"token"`
	Key          string   `json:"key"`
	Network      string   `json:"network"`
	Proof        []string `json:"proof"`
	NextPollMs   int64    `json:"next_poll_ms"`
	Availability string   `json:"availability"` // whether tickets are likely to be left at the visitor's turn
	Sale         string   `json:"sale"`
	Hold         string   `json:"hold"`
}

// Join joins the queue, or returns the existing entry.
func (v *Visitor) Join(ctx context.Context) (QueueEntry, error) {
	var entry QueueEntry
	request, err := v.answerChallenge(ctx, "/queue/challenge?secret="+v.secret, fields{"secret": v.secret})
	if err == nil {
		err = v.call(ctx, http.MethodPost, v.eventPath("/queue"), "", request, &entry)
	}
	v.storeToken(&entry)
	return entry, err
}

// JoinAsScript joins as the script of an event's page does. In a rush, the answer has the waiting room too.
func (v *Visitor) JoinAsScript(ctx context.Context) (entry QueueEntry, hasRoom bool, err error) {
	request, err := v.answerChallenge(ctx, "/queue/challenge?secret="+v.secret, fields{"secret": v.secret})
	if err != nil {
		return entry, false, err
	}
	var answer Resource
	if err := v.call(ctx, http.MethodPost, v.eventPath("/queue?room=en"), "", request, &answer); err != nil {
		return entry, false, err
	}
	if answer.queueEntry == "" {
		err = answer.Decode(&entry)
		v.storeToken(&entry)
		return entry, false, err
	}
	text, err := url.PathUnescape(answer.queueEntry)
	return entry, true, errors.Join(err, json.Unmarshal([]byte(text), &entry))
}

// QueueEntry polls the visitor's queue entry. If it is the visitor's turn, this starts their shopping session.
func (v *Visitor) QueueEntry(ctx context.Context) (QueueEntry, error) {
	var entry QueueEntry
	err := v.call(ctx, http.MethodGet, v.eventPath("/queue/entry"), "", nil, &entry)
	v.storeToken(&entry)
	return entry, err
}

func (v *Visitor) storeToken(entry *QueueEntry) {
	if entry.Token != "" && !v.cfg.Browser {
		v.token = entry.Token
	}
}

func (v *Visitor) Leave(ctx context.Context) error {
	return v.call(ctx, http.MethodDelete, v.eventPath("/queue/entry"), "", nil, nil)
}

// ReportActivity keeps the visitor's session from ending as idle.
func (v *Visitor) ReportActivity(ctx context.Context) (QueueEntry, error) {
	var entry QueueEntry
	return entry, v.call(ctx, http.MethodPost, v.eventPath("/queue/activity"), "", struct{}{}, &entry)
}

// JoinWaitlist joins the waitlist for returned tickets. email is the confirmed address for offers, or "".
func (v *Visitor) JoinWaitlist(ctx context.Context, wish Wish, email string) error {
	request := struct {
		Wish
		Email string `json:"email,omitempty"`
	}{wish, email}
	return v.call(ctx, http.MethodPost, v.eventPath("/waitlist"), "", request, nil)
}

func (v *Visitor) LeaveWaitlist(ctx context.Context) error {
	return v.call(ctx, http.MethodDelete, v.eventPath("/waitlist"), "", nil, nil)
}

// AwaitTurn polls the visitor's queue entry, at the interval that the server sets, until the visitor is no longer
// waiting or ctx ends.
func (v *Visitor) AwaitTurn(ctx context.Context) (QueueEntry, error) {
	for {
		entry, err := v.QueueEntry(ctx)
		if err != nil || !IsWaiting(entry.State) {
			return entry, err
		}
		if !timing.Sleep(ctx, max(time.Duration(entry.NextPollMs)*time.Millisecond, retryDelayMin)) {
			return entry, ctx.Err()
		}
	}
}

// IsWaiting reports whether a visitor whose queue entry has this state is still waiting to enter the shop.
func IsWaiting(state string) bool {
	switch state {
	case "waiting", "called", "no_show", "requeued":
		return true
	}
	return false
}

// SeatSelection is a request for seats. Exactly one field is set.
type SeatSelection struct {
	Best    *Best    `json:"best,omitempty"`
	Seats   []uint32 `json:"seats,omitempty"`
	General *General `json:"general,omitempty"`
	Wish    *Wish    `json:"wish,omitempty"`
}

// Wish asks for the best tickets that meet its conditions. It also starts the session of a browser whose turn has come.
type Wish struct {
	Count         int      `json:"count"`
	Wheelchairs   int      `json:"wheelchairs,omitempty"`
	AllowSplit    bool     `json:"allow_split,omitempty"`
	PriceMaxMinor int64    `json:"price_max_minor,omitempty"`
	Sections      []int    `json:"sections,omitempty"`
	OrAnywhere    bool     `json:"or_anywhere,omitempty"`
	Dates         []string `json:"dates,omitempty"`
	OrAnyDate     bool     `json:"or_any_date,omitempty"`
}

// Choice is what a refusal offers instead of a wish.
type Choice struct {
	Wish Wish `json:"wish"`
}

// Best asks for the best available seats.
type Best struct {
	Count      int  `json:"count"`
	Tier       *int `json:"tier,omitempty"`
	AllowSplit bool `json:"allow_split,omitempty"`
}

// General is the part of a hold request that asks for general-admission tickets, which have no numbered seats.
type General struct {
	Section int `json:"section"`
	Count   int `json:"count"`
}

// Money is an amount in a currency's minor unit, such as cents.
type Money struct {
	AmountMinor int64  `json:"amount_minor"`
	Currency    string `json:"currency"`
}

// Hold is a reservation of seats.
type Hold struct {
	Event       string `json:"event"`
	ID          string `json:"id"`
	State       string `json:"state"`
	Seats       []Seat `json:"seats"`
	Amount      Money  `json:"amount"`
	RemainingMs int64  `json:"remaining_ms"`
}

// Seat is one seat of a hold or an order.
type Seat struct {
	Index uint32 `json:"index"`
	Label string `json:"label"`
}

// Hold reserves seats. key is an idempotency key from NewKey.
func (v *Visitor) Hold(ctx context.Context, key string, w SeatSelection) (Hold, error) {
	var h Hold
	return h, v.call(ctx, http.MethodPost, v.eventPath("/holds"), key, w, &h)
}

// GetHold reads a hold of the visitor.
func (v *Visitor) GetHold(ctx context.Context, id string) (Hold, error) {
	var h Hold
	return h, v.call(ctx, http.MethodGet, "/api/v1/holds/"+url.PathEscape(id), "", nil, &h)
}

// SetPriceType chooses a price type, such as "child", for one seat of a hold.
func (v *Visitor) SetPriceType(ctx context.Context, key, id string, seat uint32, priceType string) (Hold, error) {
	var h Hold
	return h, v.call(ctx, http.MethodPost, "/api/v1/holds/"+url.PathEscape(id)+"/price-types", key,
		map[string]any{"seats": []map[string]any{{"index": seat, "price_type": priceType}}}, &h)
}

// Extend gives a hold the extra time that the event allows.
func (v *Visitor) Extend(ctx context.Context, id string) (Hold, error) {
	var h Hold
	return h, v.call(ctx, http.MethodPost, "/api/v1/holds/"+url.PathEscape(id)+"/extend", NewKey(), struct{}{}, &h)
}

// Release releases a hold.
func (v *Visitor) Release(ctx context.Context, id string) error {
	return v.call(ctx, http.MethodDelete, "/api/v1/holds/"+url.PathEscape(id), "", nil, nil)
}

// Buyer is the buyer's contact details.
type Buyer struct {
	Email string `json:"email"`
	Name  string `json:"name"`
	Promo string `json:"promo,omitempty"`
	// Answers has the answers to the event's questions, by their names.
	Answers map[string]string `json:"answers,omitempty"`
}

// Checkout is the API's response to starting a checkout. It describes the new payment, or names the order if there was
// nothing to pay.
type Checkout struct {
	Quote struct {
		Total Money `json:"total"`
	} `json:"quote"`
	Attempt        int    `json:"attempt"`
	ClientSecret   string `json:"client_secret"`
	PublishableKey string `json:"publishable_key"`
	RemainingMs    int64  `json:"remaining_ms"`
	Order          string `json:"order"`
}

// Checkout starts the payment of a hold.
func (v *Visitor) Checkout(ctx context.Context, key, id string, who Buyer) (Checkout, error) {
	var c Checkout
	return c, v.call(ctx, http.MethodPost, "/api/v1/holds/"+url.PathEscape(id)+"/checkout", key, who, &c)
}

// Confirmation is the state of a payment: pending, sold, failed or declined.
type Confirmation struct {
	State      string `json:"state"`
	Message    string `json:"message"`
	Reason     string `json:"reason"` // why the shop has voided the payment, such as card_over_limit
	Order      string `json:"order"`
	URL        string `json:"url"` // the link to the order
	NextPollMs int64  `json:"next_poll_ms"`
}

// Confirm asks for the state of the payment.
func (v *Visitor) Confirm(ctx context.Context, id string) (Confirmation, error) {
	var c Confirmation
	return c, v.call(ctx, http.MethodPost, "/api/v1/holds/"+url.PathEscape(id)+"/confirm", "", struct{}{}, &c)
}

// Order is a completed purchase, as the API returns it.
type Order struct {
	ID     string `json:"id"`
	State  string `json:"state"`
	Seats  []Seat `json:"seats"`
	Amount Money  `json:"amount"`
	URL    string `json:"url"` // of its page
}

// Order reads an order.
func (v *Visitor) Order(ctx context.Context, id string) (Order, error) {
	var o Order
	return o, v.call(ctx, http.MethodGet, "/api/v1/orders/"+url.PathEscape(id), "", nil, &o)
}

// Transfer offers a ticket of an order to a friend. Tickets are numbered from 1.
func (v *Visitor) Transfer(ctx context.Context, order string, ticket int, email string) error {
	path := fmt.Sprintf("/api/v1/orders/%s/tickets/%d/transfer", url.PathEscape(order), ticket)
	return v.call(ctx, http.MethodPost, path, NewKey(), fields{"email": email}, nil)
}

// Return offers a ticket of an order for resale.
func (v *Visitor) Return(ctx context.Context, order string, ticket int) error {
	path := fmt.Sprintf("/api/v1/orders/%s/tickets/%d/return", url.PathEscape(order), ticket)
	return v.call(ctx, http.MethodPost, path, NewKey(), struct{}{}, nil)
}

// ChangeRequest asks to exchange tickets of an order, or to add add-ons.
type ChangeRequest struct {
	Tickets []int          `json:"tickets,omitempty"`
	Date    string         `json:"date,omitempty"`
	Section string         `json:"section,omitempty"`
	AddOns  map[string]int `json:"add_ons,omitempty"`
}

// Change is a change of an order that is held, and not yet confirmed.
type Change struct {
	ID              string `json:"id"`
	DifferenceMinor int64  `json:"difference_minor"`
	path            string
}

// HoldChange reserves what a change asks for.
func (v *Visitor) HoldChange(ctx context.Context, order string, request ChangeRequest) (c Change, _ error) {
	path := "/api/v1/orders/" + url.PathEscape(order) + "/changes"
	err := v.call(ctx, http.MethodPost, path, NewKey(), request, &c)
	c.path = path + "/" + url.PathEscape(c.ID)
	return c, err
}

// CheckoutChange accepts the difference of a change. That completes it, or starts its payment.
func (v *Visitor) CheckoutChange(ctx context.Context, change Change) (c Checkout, _ error) {
	err := v.call(ctx, http.MethodPost, change.path+"/checkout", NewKey(), fields{"difference_minor": change.DifferenceMinor}, &c)
	return c, err
}

// ConfirmChange asks for the state of a change's payment.
func (v *Visitor) ConfirmChange(ctx context.Context, change Change) (c Confirmation, _ error) {
	err := v.call(ctx, http.MethodPost, change.path+"/confirm", "", struct{}{}, &c)
	return c, err
}

// Event returns the event's JSON document.
func (v *Visitor) Event(ctx context.Context) (json.RawMessage, error) {
	var doc json.RawMessage
	return doc, v.call(ctx, http.MethodGet, v.eventPath(""), "", nil, &doc)
}

// Pay confirms a payment at the provider with a test card, as a browser does. Call Confirm afterwards to learn whether
// the payment succeeded. The card is one that nobody else has, unless it comes from NumberedCard.
func (v *Visitor) Pay(ctx context.Context, providerURL string, c Checkout, method string) error {
	intent, _, ok := strings.Cut(c.ClientSecret, "_secret_")
	if !ok {
		return fmt.Errorf("the client secret names no payment")
	}
	if strings.HasPrefix(method, "pm_") && method != IDEAL && method == strings.TrimRight(method, "0123456789") {
		method = NumberedCard(method, v.cardholder)
	}
	form := url.Values{"client_secret": {c.ClientSecret}, "payment_method": {method}}
	return v.post(ctx, providerURL+"/v1/payment_intents/"+intent+"/confirm", c.PublishableKey, form)
}

// Authenticate completes the sandbox's 3-D Secure challenge. The answer must be "yes" or "no".
func (v *Visitor) Authenticate(ctx context.Context, providerURL string, c Checkout, answer string) error {
	intent, _, ok := strings.Cut(c.ClientSecret, "_secret_")
	if !ok {
		return fmt.Errorf("the client secret names no payment")
	}
	return v.post(ctx, providerURL+"/sandbox/authenticate/"+intent, "", url.Values{
		"client_secret": {c.ClientSecret},
		"answer":        {answer},
	})
}

// post sends a form to the provider and ignores the response.
func (v *Visitor) post(ctx context.Context, address, publishable string, form url.Values) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if publishable != "" {
		req.Header.Set("Authorization", "Bearer "+publishable)
	}
	res, err := v.cfg.HTTP.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	_, err = io.Copy(io.Discard, io.LimitReader(res.Body, bodyBytesMax))
	return err
}

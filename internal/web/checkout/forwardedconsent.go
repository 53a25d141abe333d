package checkout

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/mac"
)

// This file forwards changes of a consent to marketing. All are safe to repeat.

// These follow ForwardingPath, and never change.
const (
	ActionSubscribe   = "subscribe"
	ActionUnsubscribe = "unsubscribe"
	ActionLeaveList   = "leave-list"
)

// Subscribe confirms the box that was ticked with an order. ReadOrderRequest reads the request.
func (c *ForwardedPayments) Subscribe(ctx context.Context, event holdfast.EventID, order holdfast.OrderID) error {
	return c.call(ctx, ActionSubscribe, orderMessage{Event: uint32(event), Order: order.String()}, &ForwardedResponse{})
}

// Unsubscribe withdraws the consent of an order's buyer. ReadOrderRequest reads the request.
func (c *ForwardedPayments) Unsubscribe(ctx context.Context, event holdfast.EventID, order holdfast.OrderID) error {
	return c.call(ctx, ActionUnsubscribe, orderMessage{Event: uint32(event), Order: order.String()}, &ForwardedResponse{})
}

type leaveListMessage struct {
	Token string `json:"token"`
}

// LeaveList withdraws the consent of the address that the token of a mailing list's link names.
func (c *ForwardedPayments) LeaveList(ctx context.Context, token string) error {
	return c.call(ctx, ActionLeaveList, leaveListMessage{token}, &ForwardedResponse{})
}

// ReadLeaveListRequest verifies a request of LeaveList, and returns its token.
func ReadLeaveListRequest(r *http.Request, keys mac.Keys, now time.Time) (token string, _ error) {
	body, err := readSigned(r, keys, now)
	if err != nil {
		return "", err
	}
	var message leaveListMessage
	if err := json.Unmarshal(body, &message); err != nil {
		return "", apierror.Invalid("body", "this is not a request about a mailing list")
	}
	return message.Token, nil
}

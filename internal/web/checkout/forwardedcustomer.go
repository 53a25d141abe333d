package checkout

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/mac"
)

// This file forwards what My tickets and the order page do with personal data, which an edge frontend cannot read.

// These follow ForwardingPath, and never change.
const (
	ActionPreferences     = "preferences"
	ActionCorrectAttendee = "correct-attendee"
)

// PreferencesRequest reads or changes the record of a customer who has signed in. It is safe to repeat.
type PreferencesRequest struct {
	Organization string        `json:"organization"`
	Email        email.Address `json:"email"`
	Confirm      bool          `json:"confirm,omitempty"`   // they have signed in just now
	Marketing    *bool         `json:"marketing,omitempty"` // gives or withdraws their consent
	// These are stored with a consent.
	Name     string `json:"name,omitempty"`
	Language string `json:"language,omitempty"`
	Wording  string `json:"wording,omitempty"`
}

// Preferences returns whether the customer is subscribed after the request.
func (c *ForwardedPayments) Preferences(ctx context.Context, q PreferencesRequest) (isSubscribed bool, _ error) {
	var r ForwardedResponse
	err := c.call(ctx, ActionPreferences, q, &r)
	return r.IsSubscribed, err
}

// AttendeeCorrection has the arguments of person.Vault.CorrectAttendee. A repeat is refused.
type AttendeeCorrection struct {
	Order  string                `json:"order"`
	Ticket holdfast.TicketNumber `json:"ticket"`
	Email  email.Address         `json:"email"`
}

// CorrectAttendee has a payment frontend call person.Vault.CorrectAttendee.
func (c *ForwardedPayments) CorrectAttendee(ctx context.Context, q AttendeeCorrection) error {
	return c.call(ctx, ActionCorrectAttendee, q, &ForwardedResponse{})
}

// ReadForwarded verifies and decodes a request of Preferences, CorrectAttendee or ChangeGame.
func ReadForwarded[T PreferencesRequest | AttendeeCorrection | GameChange](r *http.Request, keys mac.Keys, now time.Time) (q T, _ error) {
	body, err := readSigned(r, keys, now)
	if err == nil && json.Unmarshal(body, &q) != nil {
		err = apierror.Invalid("body", "this is not the request of this path")
	}
	return q, err
}

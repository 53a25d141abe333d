package stripe

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stripe/stripe-go/v76/webhook"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// webhookBytesMax limits the size of a webhook's body. The largest webhooks that holdfast uses are about 10 KiB.
const webhookBytesMax = 1 << 20

// webhookEvent holds the few webhook fields that holdfast reads. They are the same in every version of Stripe's API, so
// the webhook endpoint may use any version.
type webhookEvent struct {
	ID       string          `json:"id"`
	Type     string          `json:"type"`
	Livemode *bool           `json:"livemode"`
	Created  json.RawMessage `json:"created"` // Unix seconds, or RFC 3339 in Stripe's "thin" events
	Data     struct {
		Object json.RawMessage `json:"object"`
	} `json:"data"`
	Related struct { // set only in "thin" events, which name the changed object instead of including it
		ID   string `json:"id"`
		Type string `json:"type"`
	} `json:"related_object"`
}

// ParseWebhook verifies a webhook by its Stripe-Signature header, and says which payment it is about. An unrecognised
// but correctly signed event returns WebhookOther rather than an error, because Stripe would otherwise resend it for
// days.
func (c *Client) ParseWebhook(body []byte, signature string) (payment.WebhookEvent, error) {
	const op = "parse webhook"
	forged := func(message string) (payment.WebhookEvent, error) {
		return payment.WebhookEvent{}, &payment.Error{Kind: payment.Forged, Op: op, Message: message}
	}
	_, secrets := c.cfg.CurrentKeys()
	switch {
	case len(secrets) == 0:
		return payment.WebhookEvent{}, invalidError(op, "no webhook secret is configured")
	case len(body) > webhookBytesMax:
		return forged("the body is larger than any webhook from Stripe")
	}
	passes := func(validate func(body []byte, header, secret string) error) bool {
		return slices.ContainsFunc(secrets, func(secret payment.Secret) bool { return validate(body, signature, secret.Reveal()) == nil })
	}
	isRecent := passes(webhook.ValidatePayload)
	if !isRecent && !passes(webhook.ValidatePayloadIgnoringTolerance) {
		return forged("the signature does not match any webhook secret")
	}
	if !isRecent || c.signedInFuture(signature) {
		return payment.WebhookEvent{}, &payment.Error{Kind: payment.Forged, Op: op, Err: payment.ErrWebhookTime}
	}
	var event webhookEvent
	if json.Unmarshal(body, &event) != nil {
		return payment.WebhookEvent{}, nil
	}
	if event.Livemode != nil && *event.Livemode != (c.mode == holdfast.ModeLive) {
		return payment.WebhookEvent{}, &payment.Error{
			Kind:    payment.WrongAccount,
			Op:      op,
			Message: "the event's mode (live or test) is not the key's",
		}
	}
	parsed := payment.WebhookEvent{ID: event.ID, Type: event.Type, Created: event.created()}
	event.fillSubject(&parsed)
	switch strings.TrimPrefix(event.Type, "v1.") {
	case "payment_intent.created", "payment_intent.requires_action", "payment_intent.processing", "charge.pending",
		"charge.failed":
		parsed.StillPayable = true
	case "payment_intent.payment_failed":
		parsed.StillPayable = true
		parsed.Topic = payment.TopicDeclined
	case "payment_intent.amount_capturable_updated":
		parsed.Paid = true
		parsed.Topic = payment.TopicPaid
	case "payment_intent.succeeded", "charge.succeeded", "charge.captured":
		parsed.Paid = true
	case "payment_intent.canceled":
		parsed.Topic = payment.TopicCancelled
	}
	switch parsed.Kind {
	case payment.WebhookRefund:
		parsed.Topic = payment.TopicRefund
	case payment.WebhookDispute:
		parsed.Topic = payment.TopicDispute
	}
	return parsed, nil
}

// created returns when Stripe created the webhook's event, or the zero time if that field cannot be parsed.
func (e *webhookEvent) created() (at time.Time) {
	if seconds, err := strconv.ParseInt(string(e.Created), 10, 64); err == nil {
		return time.Unix(seconds, 0).UTC()
	}
	_ = json.Unmarshal(e.Created, &at)
	return at.UTC()
}

// signedInFuture reports whether the timestamp in a Stripe-Signature header is too far in the future. stripe-go rejects
// only old timestamps, so an attacker could otherwise replay such a webhook until its timestamp became old.
func (c *Client) signedInFuture(signature string) bool {
	for part := range strings.SplitSeq(signature, ",") {
		if t, ok := strings.CutPrefix(part, "t="); ok {
			seconds, err := strconv.ParseInt(t, 10, 64)
			return err == nil && time.Unix(seconds, 0).After(c.cfg.Now().Add(webhook.DefaultTolerance))
		}
	}
	return false
}

// expandableID is a JSON field that contains an id, or the object with that id.
type expandableID string

func (r *expandableID) UnmarshalJSON(raw []byte) error {
	var id string
	if json.Unmarshal(raw, &id) == nil {
		*r = expandableID(id)
		return nil
	}
	var object struct {
		ID string `json:"id"`
	}
	err := json.Unmarshal(raw, &object)
	*r = expandableID(object.ID)
	return err
}

// fillSubject sets the payment that the webhook is about, and the kind of change that it reports.
func (e *webhookEvent) fillSubject(parsed *payment.WebhookEvent) {
	var object struct {
		ID       expandableID      `json:"id"`
		Intent   expandableID      `json:"payment_intent"`
		Captured *bool             `json:"captured"`
		Metadata map[string]string `json:"metadata"`
	}
	eventType := strings.TrimPrefix(e.Type, "v1.")
	if e.Related.ID != "" {
		object.ID = expandableID(e.Related.ID)
	} else if json.Unmarshal(e.Data.Object, &object) != nil {
		return
	}
	ref := payment.Ref(object.Intent)
	var kind payment.WebhookEventKind
	switch {
	case strings.HasPrefix(eventType, "payment_intent."):
		kind = payment.WebhookPayment
		ref = payment.Ref(object.ID)
	case strings.HasPrefix(eventType, "charge.dispute."):
		kind = payment.WebhookDispute
	case eventType == "charge.refunded" && object.Captured != nil && !*object.Captured:
		return // a voided authorisation, which has its own event
	case eventType == "charge.refunded",
		strings.HasPrefix(eventType, "charge.refund."),
		strings.HasPrefix(eventType, "refund."):
		kind = payment.WebhookRefund
	case strings.HasPrefix(eventType, "charge."):
		kind = payment.WebhookPayment
	default:
		return
	}
	switch {
	case checkRef("", ref) == nil:
		parsed.Kind = kind
		parsed.Payment = ref
		parsed.Key, _ = payment.ParseKey(object.Metadata[MetadataKey])
	case relatedPaths[e.Related.Type] != "" && isID(e.Related.ID):
		parsed.Kind = kind
		parsed.Related = payment.Related{Type: e.Related.Type, ID: e.Related.ID}
	}
}

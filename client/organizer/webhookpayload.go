package organizer

// WebhookMessage is the body that a webhook gets.
type WebhookMessage struct {
	Version int         `json:"version"`                                     // rises when a field is removed or changes its meaning, but not when one is added
	ID      string      `json:"id"`                                          // the header webhook-id
	Type    string      `json:"type" jsonschema_extras:"enumOf=WebhookType"` // "order." and the topic
	Data    OrderChange `json:"data"`
}

// OrderChange is what a webhook is told about.
type OrderChange struct {
	// As it was when the message was sent, and without its url. It has the buyer's name, address and answers only if the
	// webhook gets personal data.
	Order       Order    `json:"order"`
	Tickets     []string `json:"tickets,omitempty"`      // the names of those that were refunded, reseated, exchanged, transferred or returned
	Refund      string   `json:"refund,omitempty"`       // the id of the refund that it is about, which the order lists
	RefundMinor int64    `json:"refund_minor,omitempty"` // what the buyer gets back this time
	PaidMinor   int64    `json:"paid_minor,omitempty"`   // what has arrived for an invoice this time
}

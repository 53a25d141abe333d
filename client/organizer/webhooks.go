package organizer

import "time"

// CreateWebhook returns a new webhook with its secret, which cannot be read again. A repeat is refused, because the
// address is taken: if the response is lost, delete the webhook and create another.
var CreateWebhook = define[WebhookSettings, Webhook](Row{Name: "createWebhook", Route: "POST /webhooks",
	Roles: Owners, Command: "webhook create",
	Summary: "Add a webhook",
	Args:    "ORGANIZATION URL",
	Needs:   MasterKeys,
	Help: `Its signing secret is printed once. It gets the orders of all your events.
docs/developers/notifications.md describes the requests.`,
	Example: "holdfast webhook create acme https://shop.example.org/hooks --topics paid,refunded",
})

// WebhookSettings say what is posted where.
type WebhookSettings struct {
	URL          string   `json:"url"` // https, on the public internet
	Topics       []string `json:"topics,omitempty" cli:",commas" help:"such as paid or refunded; none means all"`
	PersonalData bool     `json:"personal_data,omitempty" help:"with the buyer's name, address and answers"`
}

// Webhook gets the changes of orders, from all of the organization's events.
type Webhook struct {
	ID string `json:"id"`
	WebhookSettings
	// MadeBy has made it or saved it last. The webhook ends when that person or key is no longer an owner.
	MadeBy     string    `json:"made_by"`
	LastUsedAt time.Time `json:"last_used_at,omitzero"` // of the latest try to deliver a message
	Failed     int       `json:"failed"`                // how many of its kept deliveries have not arrived
	Secret     string    `json:"secret,omitempty"`      // whsec_…, as in Standard Webhooks; only when the webhook is created
}

// ListWebhooks lists the webhooks without their secrets.
var ListWebhooks = define[None, WebhookList](Row{Name: "listWebhooks", Route: "GET /webhooks",
	Roles: Owners, Command: "webhook list",
	Summary: "List the webhooks",
	Args:    "ORGANIZATION",
})

// WebhookList has all webhooks, at most 5, oldest first.
type WebhookList struct {
	Items []Webhook `json:"items"`
}

// UpdateWebhook replaces a webhook's settings. Its secret and its deliveries stay.
var UpdateWebhook = define[WebhookUpdate, Webhook](Row{Name: "updateWebhook", Route: "PUT /webhooks/{webhook}",
	Roles: Owners, Command: "webhook set",
	Summary: "Replace a webhook's settings; its secret stays",
	Args:    "ORGANIZATION WEBHOOK URL",
})

// WebhookUpdate has a webhook's new settings.
type WebhookUpdate struct {
	Webhook string `json:"-" path:"webhook"`
	WebhookSettings
}

// DeleteWebhook deletes a webhook and its deliveries.
var DeleteWebhook = define[WebhookRef, None](Row{Name: "deleteWebhook", Route: "DELETE /webhooks/{webhook}",
	Roles: Owners, Command: "webhook delete",
	Summary: "Delete a webhook and its deliveries",
	Args:    "ORGANIZATION WEBHOOK",
	Then:    ListWebhooks.Row,
})

// WebhookRef names a webhook.
type WebhookRef struct {
	Webhook string `json:"-" path:"webhook"`
}

// ListDeliveries lists a webhook's latest messages.
var ListDeliveries = define[WebhookRef, DeliveryList](Row{Name: "listDeliveries",
	Route: "GET /webhooks/{webhook}/deliveries", Roles: Owners, Command: "webhook deliveries",
	Summary: "List a webhook's latest deliveries",
	Args:    "ORGANIZATION WEBHOOK",
	Columns: deliveryColumns,
})

const deliveryColumns = "id:delivery at:time topic event code:order delivered result tries"

// DeliveryList has at most 200 deliveries, the one that was tried last first. Failed ones are kept longest.
type DeliveryList struct {
	Items []Delivery `json:"items"`
}

// Delivery is one message to a webhook, with the result of its last try.
type Delivery struct {
	ID        string    `json:"id"` // the header webhook-id
	Topic     string    `json:"topic"`
	Event     string    `json:"event"`
	Order     string    `json:"order"`
	Code      string    `json:"code"` // the order's short code
	At        time.Time `json:"at"`
	Tries     uint32    `json:"tries"`
	Delivered bool      `json:"delivered"`
	Result    string    `json:"result"` // the HTTP status, or timeout, unreachable, certificate, private or url
}

// Redeliver posts a message again, with the same id and the order as it is now. It waits for the receiver, and succeeds
// also if the delivery fails.
var Redeliver = define[DeliveryRef, Delivery](Row{Name: "redeliver",
	Route: "POST /webhooks/{webhook}/deliveries/{delivery}/resend", Roles: Owners, Command: "webhook resend",
	Summary: "Send a delivery again, with the order as it is now",
	Args:    "ORGANIZATION WEBHOOK DELIVERY",
	Needs:   MasterKeys,
	Columns: deliveryColumns,
})

// DeliveryRef names a delivery.
type DeliveryRef struct {
	Webhook  string `json:"-" path:"webhook"`
	Delivery string `json:"-" path:"delivery"`
}

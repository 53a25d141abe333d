package stripe

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"

	api "github.com/stripe/stripe-go/v76"
	"github.com/stripe/stripe-go/v76/form"
)

// This file sends the requests about one payment intent, of which every order needs three. stripe-go's own methods for
// them take twice the CPU time: they parse each answer several times, into structs with hundreds of fields, and send
// each request in chunks.

// intentAnswer has the fields of a payment intent that paymentOf and fetch read.
type intentAnswer struct {
	api.APIResource
	ID               string                         `json:"id"`
	Livemode         bool                           `json:"livemode"`
	Status           api.PaymentIntentStatus        `json:"status"`
	CaptureMethod    api.PaymentIntentCaptureMethod `json:"capture_method"`
	Amount           int64                          `json:"amount"`
	AmountReceived   int64                          `json:"amount_received"`
	Currency         api.Currency                   `json:"currency"`
	Created          int64                          `json:"created"`
	ClientSecret     string                         `json:"client_secret"`
	Metadata         map[string]string              `json:"metadata"`
	Methods          []string                       `json:"payment_method_types"`
	LastPaymentError *api.Error                     `json:"last_payment_error"`
	LatestCharge     chargeAnswer                   `json:"latest_charge"`
}

// chargeAnswer is the same for a charge. It stays zero if Stripe sent only the charge's id, or null.
type chargeAnswer struct {
	Object         string                          `json:"object"`
	AmountRefunded int64                           `json:"amount_refunded"`
	Disputed       bool                            `json:"disputed"`
	Details        *api.ChargePaymentMethodDetails `json:"payment_method_details"`
}

func (c *chargeAnswer) UnmarshalJSON(raw []byte) error {
	if raw[0] != '{' {
		return nil
	}
	type plain chargeAnswer
	return json.Unmarshal(raw, (*plain)(c))
}

// callIntent sends one request to /v1/payment_intents followed by path. Its errors are those of stripe-go.
func (c *Client) callIntent(method, path string, params api.ParamsContainer) (*api.PaymentIntent, error) {
	var values form.Values
	form.AppendTo(&values, params)
	body := values.Encode()
	if method == http.MethodGet {
		path = path + "?" + body
		body = ""
	}
	req, err := c.backend.NewRequest(method, "/v1/payment_intents"+path, c.intents.Key,
		"application/x-www-form-urlencoded", params.GetParams())
	if err != nil {
		return nil, err
	}
	if body != "" {
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(body)), nil }
		req.Body = io.NopCloser(strings.NewReader(body))
		req.ContentLength = int64(len(body))
	}
	var a intentAnswer
	if err := c.backend.Do(req, nil, &a); err != nil {
		return nil, err
	}
	return a.intent(), nil
}

func (a *intentAnswer) intent() *api.PaymentIntent {
	intent := &api.PaymentIntent{APIResource: a.APIResource, ID: a.ID, Livemode: a.Livemode, Status: a.Status,
		CaptureMethod: a.CaptureMethod, Amount: a.Amount, AmountReceived: a.AmountReceived, Currency: a.Currency,
		Created: a.Created, ClientSecret: a.ClientSecret, Metadata: a.Metadata, LastPaymentError: a.LastPaymentError,
		PaymentMethodTypes: a.Methods}
	if charge := a.LatestCharge; charge.Object != "" {
		intent.LatestCharge = &api.Charge{Object: charge.Object, AmountRefunded: charge.AmountRefunded,
			Disputed: charge.Disputed, PaymentMethodDetails: charge.Details}
	}
	return intent
}

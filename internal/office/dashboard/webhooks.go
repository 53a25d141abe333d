package dashboard

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

type webhooksPage struct {
	settingsForm
	Webhooks   []organizer.Webhook
	Chosen     *organizer.Webhook // nil on the page that lists them
	Deliveries []organizer.Delivery
	Secret     string // of the webhook that was just created
}

// webhooksPage lists the webhooks or shows one. A new secret is shown in the response to its form, so that it is in no
// cookie and no address.
func (d *Dashboard) webhooksPage(req *request) (err error) {
	topics := &settingsInput{
		Name:    "topics",
		Label:   "Topics",
		Control: "ticks",
		Hint:    "Leave all unticked to receive every topic.",
	}
	for _, topic := range webhook.Topics() {
		topics.Options = append(topics.Options, settingsOption{Value: topic, Text: topicText(topic)})
	}
	page := &webhooksPage{settingsForm: settingsForm{Inputs: []*settingsInput{
		{Name: "url", Label: "Endpoint URL", Control: "url", Example: "https://shop.example.org/hooks"}, topics,
		{Name: "personal_data", Label: "Personal data", Control: "ticks",
			Options: []settingsOption{{Value: "yes", Text: "Send the buyer's name, email address and answers too"}}},
	}}}
	id := req.FormValue("webhook")
	action := req.PostFormValue("action")
	if req.Method == http.MethodPost {
		result, err := d.changeWebhooks(req, page)
		if action == "delete" {
			id = ""
		}
		switch {
		case err != nil:
			page.explain(req, err)
		case page.Secret == "":
			return req.redirectTo(req.Settings(req.URL.Path, "webhook", id), result)
		}
	}
	list, err := organizer.ListWebhooks.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return err
	}
	page.Webhooks = list.Items
	if at := slices.IndexFunc(list.Items, func(w organizer.Webhook) bool { return w.ID == id }); at >= 0 {
		w := &list.Items[at]
		page.fill(webhookFields(w))
		page.Shown = beforeFields(webhookFields(w))
		deliveries, err := organizer.ListDeliveries.Call(req.Context(), req.caller(), organizer.WebhookRef{Webhook: id})
		if err != nil {
			return err
		}
		page.Chosen = w
		page.Deliveries = deliveries.Items
	} else if id != "" {
		return apierror.NotFound("webhook")
	}
	if action == "save" && len(page.Failed) > 0 {
		page.fill(req.PostForm)
	}
	return req.renderStatus(page.status(), "webhooks", page)
}

func webhookFields(w *organizer.Webhook) url.Values {
	return url.Values{
		"url":           {w.URL},
		"topics":        w.Topics,
		"personal_data": {map[bool]string{true: "yes"}[w.PersonalData]},
	}
}

// mergeWebhook is mergeForm with a webhook's settings, if it exists.
func (req *request) mergeWebhook(id string) error {
	list, err := organizer.ListWebhooks.Call(req.Context(), req.caller(), organizer.None{})
	at := slices.IndexFunc(list.Items, func(w organizer.Webhook) bool { return w.ID == id })
	if err != nil || at < 0 {
		return err
	}
	return req.mergeForm(webhookFields(&list.Items[at]))
}

func (d *Dashboard) changeWebhooks(req *request, page *webhooksPage) (notice, error) {
	id := req.FormValue("webhook")
	switch req.PostFormValue("action") {
	case "delete":
		return notice{
			Text: "The webhook is deleted.",
		}, call(req, organizer.DeleteWebhook, organizer.WebhookRef{Webhook: id})
	case "resend":
		sent, err := organizer.Redeliver.Call(req.Context(), req.caller(),
			organizer.DeliveryRef{Webhook: id, Delivery: req.PostFormValue("delivery")})
		return notice{Text: "Sent again. " + deliveryResult(sent) + ".", Failed: !sent.Delivered}, err
	}
	if err := req.mergeWebhook(id); err != nil {
		return notice{}, err
	}
	settings := organizer.WebhookSettings{URL: req.PostFormValue("url"), Topics: req.PostForm["topics"],
		PersonalData: req.PostFormValue("personal_data") != ""}
	if id != "" {
		return notice{Text: "Saved."},
			call(req, organizer.UpdateWebhook, organizer.WebhookUpdate{Webhook: id, WebhookSettings: settings})
	}
	created, err := organizer.CreateWebhook.Call(req.Context(), req.caller(), settings)
	page.Secret = created.Secret
	return notice{}, err
}

// newestEvents returns a page of the newest events of req.User's organization. It adds the named one if that is older.
func (req *request) newestEvents(name string) ([]holdfast.EventSummary, error) {
	newest, err := pagedata.Summaries.Call(req.Context(), req.caller(), holdfast.EventFilter{NewestFirst: true, Limit: listLimit})
	isNamed := func(e holdfast.EventSummary) bool { return e.Name == name }
	if err != nil || name == "" || slices.ContainsFunc(newest, isNamed) {
		return newest, err
	}
	named, err := pagedata.Summaries.Call(req.Context(), req.caller(), holdfast.EventFilter{Names: []string{name}})
	return append(newest, named...), err
}

// deliveryResult says in a sentence, without its full stop, how the last try ended.
func deliveryResult(d organizer.Delivery) string {
	if text, ok := map[string]string{
		"timeout":     "Your server did not answer in time",
		"unreachable": "Your server could not be reached",
		"certificate": "Your server's certificate is not valid",
		"private":     "The URL is not on the public internet",
		"url":         "The URL is not allowed",
		"secret":      "This site cannot decrypt the webhook's secret; delete the webhook and add it again",
	}[d.Result]; ok {
		return text
	}
	return "Your server answered " + d.Result
}

func topicText(topic string) string { return strings.ReplaceAll(topic, "_", " ") }

// TopicText returns the label of a webhook's topic.
func (req *request) TopicText(topic string) string { return req.translate(topicText(topic)) }

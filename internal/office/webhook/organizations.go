package webhook

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file sends to the webhooks that owners have added themselves, and records each try in the directory.

// Topics returns the names of all topics.
func Topics() (names []string) {
	for _, t := range topics {
		names = append(names, t.String())
	}
	return names
}

// NewSecret makes the signing secret of an organization's webhook. It returns the text for the receiver, and the form
// that the directory stores.
func NewSecret(vault *person.Vault, name, webhook string) (text string, stored organization.EncryptedSecret) {
	secret := make([]byte, 32)
	rand.Read(secret)
	text = secretPrefix + base64.StdEncoding.EncodeToString(secret)
	return text, vault.EncryptSecret(secretName(name, webhook), secret)
}

func secretName(name, webhook string) person.SecretName {
	return person.SecretName{Organization: name, Purpose: "webhook", ID: webhook}
}

// CheckURL says in a sentence for the organizer why a webhook cannot have a URL, or returns "". A name that resolves
// to a private address passes here, and is refused at each connection.
func CheckURL(address string, allowPrivate bool) (problem string) {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || u.User != nil || u.Fragment != "" || len(address) > urlBytesMax ||
		u.Scheme != "https" && (u.Scheme != "http" || !allowPrivate) {
		return "enter a URL like https://shop.example.org/hooks, which starts with https"
	}
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	ip, err := netip.ParseAddr(host)
	if !allowPrivate && (err == nil && !isPublic(ip) || err != nil && !strings.Contains(host, ".")) {
		return "this URL is not on the public internet"
	}
	return ""
}

// sendToOrganization posts to each of the organization's webhooks that wants the topic. A repeat leaves out those that
// are known to have the message, or to be gone.
func (w *Webhooks) sendToOrganization(ctx context.Context, n ordersummary.Notification, s ordersummary.Summary,
	isRepeat bool) []error {
	name := s.Spec.Organization
	if name == "" || w.cfg.Client == nil {
		return nil
	}
	all, err := conn.AskDirectory(ctx, w.cfg.Client, query.Webhooks, query.WebhooksRequest{Organization: name, Deliveries: isRepeat})
	if err != nil {
		return []error{err}
	}
	id := messageID(n)
	all = slices.DeleteFunc(all, func(e organization.Endpoint) bool {
		return !e.Webhook.Wants(n.Reason) ||
			slices.ContainsFunc(e.Deliveries, func(d organization.Delivery) bool {
				return d.Message == id && (d.Delivered || d.Result == strconv.Itoa(http.StatusGone))
			})
	})
	errs := make([]error, len(all))
	var sending sync.WaitGroup // at once, so that a slow receiver does not use up the time of the others
	for i, e := range all {
		sending.Go(func() { _, errs[i] = w.deliver(ctx, e, id, n, s) })
	}
	sending.Wait()
	return errs
}

// recordTimeout limits the recording of a try, which goes on when the try has used up its own time.
const recordTimeout = 5 * time.Second

// deliver posts one message. If it has tried, it records the try and returns it, together with the receiver's failure.
func (w *Webhooks) deliver(ctx context.Context, e organization.Endpoint, id string, n ordersummary.Notification,
	s ordersummary.Summary) (d organization.Delivery, err error) {
	status, err := w.sendToStored(ctx, e, id, n, s)
	w.observe(s.Spec.Organization, e.Webhook.ID, err)
	if failure, ok := errors.AsType[*payment.Error](err); ok {
		status = failure.Code
	} else if err != nil {
		return d, err
	}
	d = organization.Delivery{Message: id, Event: s.Event.ID, Order: n.Order, Topic: n.Reason, Tickets: n.Tickets,
		RefundMinor: n.Amount.AmountMinor, Refund: n.Refund, EventName: s.EventName, OrderCode: s.Code.String(),
		AtMs: time.Now().UnixMilli(), Delivered: err == nil, Result: status}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
	defer cancel()
	record := &command.RecordDelivery{Organization: s.Spec.Organization, Webhook: e.Webhook.ID, Delivery: d}
	if err := conn.Of(w.cfg.Client).SubmitToDirectory(ctx, record); err != nil { // no reason to send it again
		w.cfg.Logger.Warn("a webhook's delivery was not recorded", "message", id, "err", err)
	}
	return d, err
}

// sendToStored is like send, for a webhook of the directory.
func (w *Webhooks) sendToStored(ctx context.Context, e organization.Endpoint, id string, n ordersummary.Notification,
	s ordersummary.Summary) (status string, err error) {
	// An owner can store any address with a command of their own, so check it again.
	if CheckURL(e.Webhook.URL, w.cfg.Config.AllowPrivate) != "" {
		return "", sendError(payment.Invalid, "url", "the endpoint's address is not allowed")
	}
	secret, err := w.cfg.Vault.DecryptSecret(secretName(s.Spec.Organization, e.Webhook.ID), e.Secret)
	if err != nil {
		return "", sendError(payment.Invalid, "secret", "the endpoint's secret cannot be decrypted with the master keys")
	}
	to := Endpoint{URL: e.Webhook.URL, IncludePersonalData: e.Webhook.PersonalData, AllowPrivate: w.cfg.Config.AllowPrivate}
	return w.send(ctx, endpoint{Endpoint: to, secrets: [][]byte{secret}}, id, n, s)
}

// Resend posts a recorded message again, with the order as it is now, and returns the result. A receiver's failure is not
// an error.
func (w *Webhooks) Resend(ctx context.Context, name, webhook, message string) (none organization.Delivery, _ error) {
	all, err := conn.AskDirectory(ctx, w.cfg.Client, query.Webhooks, query.WebhooksRequest{Organization: name, Deliveries: true})
	own := slices.IndexFunc(all, func(e organization.Endpoint) bool { return e.Webhook.ID == webhook })
	if own < 0 {
		return none, cmp.Or(err, apierror.NotFound("webhook"))
	}
	e := all[own]
	at := slices.IndexFunc(e.Deliveries, func(d organization.Delivery) bool { return d.Message == message })
	if at < 0 {
		return none, apierror.NotFound("delivery")
	}
	old := e.Deliveries[at]
	n := ordersummary.Notification{Event: holdfast.EventRef{ID: old.Event}, Order: old.Order, Reason: old.Topic,
		Tickets: old.Tickets, Amount: holdfast.Money{AmountMinor: old.RefundMinor}, Refund: old.Refund}
	s, err := w.cfg.Orders.Summary(ctx, n.Event, n.Order)
	if err != nil {
		return none, err
	}
	d, err := w.deliver(ctx, e, message, n, s)
	d.Tries = old.Tries + 1
	if d.Message == "" {
		return none, err
	}
	return d, nil
}

package dashboard

import (
	"cmp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the page of payment links, and the fields of parts/boxoffice.html that a sale and a change share.

const (
	paymentLinksPath = "/sell/payment-links"
	byPaymentLink    = "link" // the value of the field by
)

// formDiscount parses the fields discount, which is a percentage or an amount, promo and without_fees.
func (req *request) formDiscount() (organizer.Discount, error) {
	d := organizer.Discount{Promo: req.FormValue("promo"), WithoutFees: req.WithoutFees()}
	text := strings.TrimSpace(req.FormValue("discount"))
	if text == "" || strings.HasSuffix(text, "%") {
		d.DiscountPercent = locale.Percentage(text)
		return d, nil
	}
	amount, err := holdfast.ParseMoney(locale.PlainDecimal(text), req.Event.Spec.Currency)
	if err != nil {
		return d, apierror.Invalid("discount", "the discount must be an amount, or a percentage such as 10%%")
	}
	d.DiscountMinor = &amount.AmountMinor
	return d, nil
}

func (req *request) formValidity() organizer.LinkValidity {
	return organizer.LinkValidity{ValidFor: req.PostFormValue("valid_for")}
}

// sendLinkOfBasket is completeSale for a customer who pays online.
func (req *request) sendLinkOfBasket(sale *organizer.SellRequest) error {
	link, err := organizer.SendPaymentLink.Call(req.Context(), req.caller(), organizer.PaymentLinkRequest{
		EventAction: organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formHash()},
		Hold:        sale.Hold, Discount: sale.Discount, TotalMinor: sale.TotalMinor, LinkValidity: req.formValidity(),
		Name: sale.Name, Email: sale.Email, Billing: sale.Billing, Reference: sale.Reference})
	if err != nil {
		return req.renderSell(err)
	}
	return req.redirectWithSuccess(paymentLinksPath, sentText(&link))
}

func sentText(link *organizer.PaymentLink) string {
	if link.Email == "" {
		return "The seats are held. No email was sent: copy the link for the customer."
	}
	return "The seats are held, and the payment link is on its way by email."
}

// A linkRow is a payment link in the list.
type linkRow struct {
	organizer.PaymentLink
	Sent, HeldUntil string
	OrderPath       string // of the order that it has made or changes; may be empty
}

func (d *Dashboard) paymentLinksPage(req *request) error {
	list, err := organizer.ListPaymentLinks.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	var page struct{ Open, Ended []linkRow }
	for _, link := range list.Links {
		sent, _ := time.Parse(time.RFC3339, link.SentAt)
		row := linkRow{PaymentLink: link, Sent: req.Clock(sent),
			HeldUntil: req.Clock(time.Now().Add(time.Duration(link.RemainingMs) * time.Millisecond))}
		if id, err := holdfast.ParseOrderID(cmp.Or(link.Order, link.Changes)); err == nil {
			row.OrderPath = "/dashboard/events/" + id.Event().String() + "/orders/" + id.String()
		}
		if link.URL != "" {
			page.Open = append(page.Open, row)
		} else {
			page.Ended = append(page.Ended, row)
		}
	}
	return req.render("paymentlinks", page)
}

// linkForm returns the handler of a button beside a payment link.
func linkForm(op organizer.Operation[organizer.PaymentLinkAction, organizer.PaymentLink], success string) func(*request) error {
	return func(req *request) error {
		action := organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formKey()}
		if err := call(req, op, organizer.PaymentLinkAction{EventAction: action, Hold: req.PostFormValue("hold")}); err != nil {
			return req.redirectWithError(paymentLinksPath, err)
		}
		return req.redirectWithSuccess(paymentLinksPath, success)
	}
}

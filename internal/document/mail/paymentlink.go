package mail

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// This file has the emails about a payment link.

// readPaymentLink is readMessageData for a payment link. One that can no longer be paid is not sent.
func (r *Receipts) readPaymentLink(ctx context.Context, n ordersummary.Notification) (*messageData, error) {
	summary, link, err := r.cfg.Orders.PaymentLink(ctx, n.Event, n.Hold)
	if err != nil {
		return nil, err
	}
	data := &messageData{Summary: summary, link: r.cfg.PublicURL, amount: n.Amount, paymentLink: &link}
	if n.Reason == holdfast.NotificationPaymentLinkCancelled {
		return data, nil
	}
	if link.State != holdfast.PaymentLinkOpen || r.cfg.PaymentLinkPath == nil {
		return nil, nil
	}
	data.link += r.cfg.PaymentLinkPath(holdfast.EventRef{ID: n.Event.ID, Name: summary.EventName}, link.Hold)
	if link.Transfer == nil {
		data.offerEnds = time.Now().Add(link.Remaining)
	}
	return data, nil
}

func aboutPaymentLink(data *messageData, reason holdfast.NotificationReason, name string, tr *locale.Locale) (Message, error) {
	v := newMessageView(data, name, tr)
	v.Footnote = tr.Text("You are receiving this email because this address was given to the box office.")
	isWish := data.paymentLink != nil && data.paymentLink.IsWish
	if isWish {
		v.Footnote = tr.Text("You are receiving this email because you wished for a better place.")
	}
	amount := tr.Money(data.amount)
	if reason == holdfast.NotificationPaymentLinkCancelled {
		v.addCancelledLink(data.amount)
		return finish(v, data, reason, locale.Message("Your payment link for {title} was cancelled"))
	}
	request := locale.Message("The box office has made this reservation for you. To get your tickets, please pay {amount} by {time}.")
	if data.Spec.Vouchers.Enabled {
		request = locale.Message("To get your vouchers, please pay {amount} by {time}.")
	} else if isWish {
		request = locale.Message("Your wish for a better place was drawn. To take these seats, please pay the difference of {amount} by {time}.")
	}
	v.Paragraphs = []string{tr.Text(request, "amount", amount, "time", eventinfo.Deadline(data.offerEnds, data.Spec, tr))}
	if link := data.paymentLink; link.Change != nil {
		ending, notices := link.Origin.DescribeChange(link.Change, tr)
		v.Paragraphs = append(v.Paragraphs, notices...)
		returned := listView{Heading: tr.Text("You return")}
		for _, label := range ending {
			returned.Rows = append(returned.Rows, lineItemView{What: label})
		}
		if len(ending) > 0 {
			v.Lists = append(v.Lists, returned)
		}
		v.Paragraphs = append(v.Paragraphs, tr.Text("Your order stays as it is until you have paid."))
	}
	v.Buttons = []brand.Link{{Text: tr.Text("Pay online"), URL: data.link}}
	date := v.Dates[0]
	date.tickets = data.Tickets
	for _, t := range data.Tickets {
		date.Seats = append(date.Seats, seatView{Label: t.LabelIn(tr)})
	}
	return finish(v, data, reason, locale.Message("Your payment link for {title}"))
}

func (v *messageView) addCancelledLink(amount holdfast.Money) {
	tr := v.Locale
	v.Paragraphs = append(v.Paragraphs,
		tr.Text("Your payment link for {amount} no longer works, and its reservation has ended.", "amount", tr.Money(amount)),
		tr.Text("If you were paying just now, we will refund your payment."))
}

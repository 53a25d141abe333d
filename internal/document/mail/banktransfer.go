package mail

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// This file has the emails about a bank transfer that has no order. Each says what is true when it is sent.

func (data *messageData) isOfTransfer() bool {
	return data.paymentLink != nil && data.paymentLink.Transfer != nil
}

// hasBoughtNothing reports whether the email's order only records the money of a transfer.
func (data *messageData) hasBoughtNothing() bool {
	return data.SaleKind == holdfast.SoldByTransfer && data.State == holdfast.OrderCancelled && data.Amount.AmountMinor == 0
}

var boughtNothingText = messageText{
	subject:  locale.Message("Your refund for {title}"),
	linkText: locale.Message("View my order"),
	paragraphs: []string{
		locale.Message("Your bank transfer has arrived, but it was too little, or your reservation had ended. You have no tickets from it."),
	},
}

var cancelledWhilePayingText = messageText{
	subject:  locale.Message("{title} is cancelled"),
	linkText: locale.Message("View my order"),
	paragraphs: []string{
		locale.Message("Unfortunately, the event has been cancelled. You get back what you have transferred. Please do not transfer any more."),
	},
}

var transferReversedText = messageText{
	subject:  locale.Message("Your bank transfer for {title} was reversed"),
	linkText: locale.Message("View my order"),
}

// isOfReversedTransfer reports whether the order's latest reversal is of money that had arrived in the bank account, or of a
// transfer from the checkout.
func (data *messageData) isOfReversedTransfer() bool {
	for _, p := range slices.Backward(data.Payments) {
		if p.AmountMinor < 0 && p.Corrects != 0 {
			return data.SaleKind == holdfast.SoldByTransfer || data.Payments[p.Corrects-1].BankEntry != holdfast.BankEntryID{}
		}
	}
	return false
}

func aboutTransfer(data *messageData, reason holdfast.NotificationReason, name string, tr *locale.Locale) (Message, error) {
	link := &data.paymentLink.PaymentLink
	v := newMessageView(data, name, tr)
	v.Footnote = tr.Text("You are receiving this email because this address was given at the checkout.")
	if reason == holdfast.NotificationPaymentLinkCancelled {
		v.Paragraphs = []string{tr.Text("Your reservation was cancelled. Please do not transfer any money.")}
		switch {
		case data.EventCancelled():
			v.Paragraphs[0] = tr.Text("The event is cancelled. Please do not transfer any money.")
		case link.State == holdfast.PaymentLinkExpired:
			v.Paragraphs[0] = tr.Text("Your bank transfer has not arrived in time, so your reservation has ended.")
		}
		v.Paragraphs = append(v.Paragraphs, tr.Text("If your money is on its way and you get no tickets for it, the organizer will refund it."))
		return finish(v, data, reason, locale.Message("Your reservation for {title} has ended"))
	}
	date := v.Dates[0]
	date.tickets = data.Tickets
	for _, t := range data.Tickets {
		date.Seats = append(date.Seats, seatView{Label: t.LabelIn(tr)})
	}
	if !link.Transfer.Confirmed {
		v.Paragraphs = []string{tr.Text("Please confirm your address now: your seats are reserved for only a few minutes. You then get the bank details.")}
		v.Buttons = []brand.Link{{Text: tr.Text("Confirm my address"), URL: data.link + "&r=" + link.Transfer.Reference.String()}}
		return finish(v, data, reason, locale.Message("Confirm your reservation for {title}"))
	}

	pay := ordersummary.InstructionsFor(link)
	if data.Spec.PaymentRules.Mode == holdfast.ModeTest {
		v.Paragraphs = append(v.Paragraphs, tr.Text("This is a test. Please do not transfer any money."))
	}
	if pay.Amount != link.Amount {
		v.Paragraphs = append(v.Paragraphs, tr.Text("We have received only a part of {amount}. Please transfer the rest.", "amount", tr.Money(link.Amount)))
	}
	promise := locale.Message("Your seats are reserved. You get your tickets by email if {amount} arrives by {day}.")
	if data.Spec.Vouchers.Enabled {
		promise = locale.Message("You get your vouchers by email if {amount} arrives by {day}.")
	}
	v.Paragraphs = append(v.Paragraphs, tr.Text(promise, "amount", tr.Money(pay.Amount), "day", tr.Day(link.Transfer.DueOn())))
	v.Lists = []listView{{Heading: tr.Text("Bank transfer"), Rows: []lineItemView{
		{What: tr.Text("Account holder") + ": " + pay.Holder}, {What: "IBAN: " + pay.IBAN},
		{What: tr.Text("Amount") + ": " + tr.Money(pay.Amount)}, {What: tr.Text("Payment reference") + ": " + pay.Reference}}}}
	if pay.QRText != "" && v.Site != "" {
		v.TransferQR = strings.Replace(data.link, "/checkout?", "/checkout/transfer.png?", 1)
	}
	v.Buttons = []brand.Link{{Text: tr.Text("View my reservation"), URL: data.link}}
	if reason == holdfast.NotificationBankTransferReminder {
		v.Paragraphs = append(v.Paragraphs, tr.Text("If you have already sent the money, you need do nothing more."))
		return finish(v, data, reason, locale.Message("Reminder: your bank transfer for {title}"))
	}
	return finish(v, data, reason, locale.Message("Your bank transfer for {title}"))
}

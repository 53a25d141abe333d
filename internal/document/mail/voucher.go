package mail

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has the emails about an order of a voucher shop.

// voucherTexts replaces messageTexts where those speak of tickets.
var voucherTexts = map[holdfast.NotificationReason]messageText{
	holdfast.NotificationPaid: {
		subject:    locale.Message("Your gift voucher from {organizer}"),
		paragraphs: []string{locale.Message("Thank you for your order. You can print the attached voucher, or forward the file.")},
	},
	holdfast.NotificationInvoiced: {
		subject:    locale.Message("Your invoice for gift vouchers from {organizer}"),
		paragraphs: []string{locale.Message("Thank you for your order. You get your vouchers when the invoice is paid.")},
	},
	holdfast.NotificationInvoicePaid: {
		subject:    locale.Message("Your gift voucher from {organizer}"),
		paragraphs: []string{locale.Message("This invoice is paid.")},
	},
	holdfast.NotificationUnpaid: {
		subject:    locale.Message("Your payment for a gift voucher from {organizer} failed"),
		linkText:   locale.Message("Pay again"),
		paragraphs: []string{locale.Message("Your bank did not complete the payment. Your vouchers cannot be used until you have paid.")},
	},
	holdfast.NotificationDisputed: {
		subject: locale.Message("Your gift voucher from {organizer} is on hold"),
		paragraphs: []string{
			locale.Message("Your bank was asked to reverse the payment. Your vouchers cannot be used until this is resolved."),
		},
	},
	holdfast.NotificationDisputeWon: {
		subject:    locale.Message("Your gift voucher from {organizer} is no longer on hold"),
		paragraphs: []string{locale.Message("The payment dispute has been resolved. Your vouchers can be used again.")},
	},
	holdfast.NotificationDisputeLost: {
		subject:    locale.Message("Your gift voucher from {organizer} is no longer valid"),
		paragraphs: []string{locale.Message("Your bank has reversed the payment, so your vouchers are no longer valid.")},
	},
	holdfast.NotificationVoucherReplaced: {
		subject:    locale.Message("A new code for your voucher from {organizer}"),
		paragraphs: []string{locale.Message("Your voucher has a new code, and the same balance. The old code no longer works.")},
	},
	holdfast.NotificationVoucherExpiring: {
		subject:    locale.Message("Your voucher from {organizer} expires soon"),
		paragraphs: []string{locale.Message("There is still money on your voucher. If you have given it away, please remind its holder.")},
	},
}

// creditText replaces that of NotificationPaid for a refund as credit.
var creditText = messageText{
	subject:    locale.Message("Your credit with {organizer}"),
	paragraphs: []string{locale.Message("Here is your refund as credit. To spend it, enter its code at the checkout.")},
}

// reasonsWithVouchers are the emails that have the codes, in their text and as a PDF.
var reasonsWithVouchers = []holdfast.NotificationReason{
	holdfast.NotificationPaid, holdfast.NotificationInvoicePaid, holdfast.NotificationVoucherReplaced, holdfast.NotificationVoucherExpiring,
}

// isAboutVouchers reports whether aboutVouchers writes the email.
func (data *messageData) isAboutVouchers(reason holdfast.NotificationReason) bool {
	return data.Spec.Vouchers.Enabled && len(data.purchase.Summaries) > 0 && reason != holdfast.NotificationAddressChanged
}

// aboutVouchers is compose for an order of a voucher shop.
func (r *Receipts) aboutVouchers(ctx context.Context, reason holdfast.NotificationReason, data *messageData, to person.Person,
	tr *locale.Locale) (message Message, ok bool, err error) {
	texts, ok := data.voucherText(reason)
	if !ok {
		return Message{}, false, nil
	}
	v := newMessageView(data, to.Name, tr)
	v.Subject = tr.Text(texts.subject, "title", data.Title, "organizer", data.brand.Organizer(tr, data.Spec))
	for _, paragraph := range texts.paragraphs {
		v.Paragraphs = append(v.Paragraphs, tr.Text(paragraph))
	}
	if reason == holdfast.NotificationInvoicePartPaid {
		v.Paragraphs = append(v.Paragraphs, tr.Text("Thank you. We have received {amount}.", "amount", tr.Money(data.amount)))
	}
	v.addVoucherRefunds(data)
	v.Paragraphs = append(v.Paragraphs, receipt.Reminder(&data.Order, data.documents[data.ID], tr)...)
	v.addWords(data.words)
	v.Buttons = []brand.Link{{Text: tr.Text("View my vouchers"), URL: data.link}}
	if reason == holdfast.NotificationUnpaid {
		v.Buttons[0].Text = tr.Text(texts.linkText)
	}
	v.Footnote = tr.Text("Anyone with the link above can spend your vouchers, so please do not forward this email.")
	v.Order = data.Code.String()
	if data.SaleKind != holdfast.SoldAsCredit && !data.hasBoughtNothing() {
		v.addBill(data)
	}

	var set ticket.Set
	if slices.Contains(reasonsWithVouchers, reason) {
		set = r.ticketSet(ctx, data, &data.Summary, ticket.Holder{}, tr)
		v.addVouchers(data, set)
	}
	if message, err = render(v); err != nil {
		return message, false, err
	}
	return message, true, r.attachTickets(&message, []ticket.Set{set}, tr)
}

// voucherText returns the wording of an email. ok is false if none is to be sent.
func (data *messageData) voucherText(reason holdfast.NotificationReason) (_ messageText, ok bool) {
	switch {
	case reason == holdfast.NotificationVoucherExpiring && !slices.ContainsFunc(data.Order.Tickets, holdfast.Ticket.IsUsableVoucher),
		reason == holdfast.NotificationInvoiced && !data.InvoiceOpen: // its payment has an email of its own
		return messageText{}, false
	case reason == holdfast.NotificationPaid && data.SaleKind == holdfast.SoldAsCredit:
		return creditText, true
	case data.hasBoughtNothing():
		return messageText{subject: boughtNothingText.subject, paragraphs: []string{
			locale.Message("Your bank transfer has arrived, but it was too little or too late. You have no vouchers from it.")}}, true
	}
	if texts, ok := voucherTexts[reason]; ok {
		return texts, true
	}
	texts, ok := messageTexts[reason]
	return texts, ok
}

func (v *messageView) addVouchers(data *messageData, set ticket.Set) {
	tr := v.Locale
	for _, t := range set.Usable() {
		v.Lists = append(v.Lists, listView{Heading: ticket.VoucherName(data.SaleKind, tr), Rows: []lineItemView{
			{What: t.Code, Amount: tr.Money(data.Money(t.Voucher.BalanceMinor))}, {What: ticket.VoucherValidity(t.Voucher, tr)}}})
	}
}

func (v *messageView) addVoucherRefunds(data *messageData) {
	tr := v.Locale
	var refunds []holdfast.Refund
	for _, r := range data.namedRefunds() {
		refunds = append(refunds, r.Refund)
	}
	for _, note := range ordersummary.RefundNotes(refunds, data.Amount.Currency, tr) {
		v.Paragraphs = append(v.Paragraphs, note.Text)
	}
	if len(data.tickets(func(t orderTicket) bool { return data.names(holdfast.NotificationRefunded, t) })) > 0 {
		v.Paragraphs = append(v.Paragraphs, tr.Text("Refunded vouchers are no longer valid. What was spent of them is not refunded."))
	}
}

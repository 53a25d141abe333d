package dashboard

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the payments and refunds on an order's page, and the forms that record what staff have done about them.

var methodTexts = map[holdfast.PaymentMethod]string{holdfast.Online: "Online", holdfast.InCash: "Cash",
	holdfast.ByCard: "Card terminal", holdfast.ByBankTransfer: "Bank transfer", holdfast.External: "Outside the shop",
	holdfast.ByVoucher: "Gift voucher"}

// MethodText returns the label of a payment method.
func (req *request) MethodText(method holdfast.PaymentMethod) string {
	return req.translate(methodTexts[method])
}

var refundStateTexts = map[holdfast.RefundState]string{
	holdfast.RefundIsDue:     "Manual refund due",
	holdfast.RefundIsPending: "Pending",
	holdfast.RefundIsAtBank:  "At the buyer's bank",
	holdfast.RefundIsOnHold:  "On hold: disputed",
	holdfast.RefundHasFailed: "Failed",
	holdfast.RefundIsPaid:    "Paid",
	holdfast.RefundIsOffset:  "Replaced by a chargeback",
	holdfast.RefundIsVoid:    "Not needed: never charged",
}

// RefundState returns the label of a refund's state.
func (req *request) RefundState(state holdfast.RefundState) string {
	return req.translate(refundStateTexts[state])
}

// Payouts says in sentences what becomes of each part of a refund in a preview.
func (req *request) Payouts(all []organizer.Payout) (sentences []string) {
	for _, p := range all {
		text := map[string]string{
			"paid/cash":      "Pay %s out in cash: it appears in today's cash report.",
			"paid/card":      "Pay %s out on your card terminal: it appears in today's cash report.",
			"paid/transfer":  "Send %s by bank transfer yourself: the shop only records it.",
			"paid/voucher":   "The buyer gets %s as credit, by email. Without an address, print it from the order's page.",
			"pending/online": "The payment provider refunds %s.",
			"on_hold/online": "The refund of %s waits until the dispute is decided.",
			"failed/online": "The payment provider cannot refund %s: the payment was charged back, or the payment " +
				"account is disconnected. Pay it out yourself, or connect the account again.",
		}[p.State+"/"+p.Method]
		amount := holdfast.Money{AmountMinor: p.AmountMinor, Currency: req.Event.Spec.Currency}
		sentences = append(sentences,
			fmt.Sprintf(cmp.Or(text, "You owe the buyer %s: record it on the order's page when you have paid."),
				locale.English.Money(amount)))
	}
	return sentences
}

// PayoutMethod returns the method by which staff pay out a previewed refund themselves, or "".
func (req *request) PayoutMethod(all []organizer.Payout) string {
	for _, p := range all {
		if p.State == holdfast.RefundIsPaid.String() && p.Method != holdfast.ByVoucher.String() {
			return p.Method
		}
	}
	return ""
}

// A payoutOption is a way to pay out a refund, in a list to choose from.
type payoutOption struct {
	Value, Text string
	IsChosen    bool
}

// PayoutOptions lists how staff can pay out a refund themselves. typed may be nil.
func (req *request) PayoutOptions(typed typedFields) ([]payoutOption, error) {
	options := []payoutOption{
		{Value: "cash", Text: req.Locale().Text("Cash from my drawer")},
		{Value: "card", Text: req.Locale().Text("My card terminal")},
		{Value: "transfer", Text: req.Locale().Text("Bank transfer that I send")},
	}
	shop, err := req.VoucherShop()
	if shop != 0 {
		options = append(options, payoutOption{Value: asCredit, Text: req.Locale().Text("Credit, at the buyer's request")})
	}
	for i := range options {
		options[i].IsChosen = typed.Has("by", options[i].Value)
	}
	return options, err
}

// formAmount parses the field amount, which may be empty.
func (req *request) formAmount() (*int64, error) {
	text := strings.TrimSpace(req.PostFormValue("amount"))
	if text == "" {
		return nil, nil
	}
	amount, err := holdfast.ParseMoney(locale.PlainDecimal(text), req.Event.Spec.Currency)
	if err != nil {
		return nil, apierror.Invalid("amount", "%v; nothing was changed", err)
	} else if amount.AmountMinor == 0 {
		return nil, apierror.Invalid("amount", "it must be more than 0; nothing was changed")
	}
	return &amount.AmountMinor, nil
}

func settleInvoice(req *request, id holdfast.OrderID) (message string, _ error) {
	if req.PostFormValue("cancel") != "" {
		return "The order is cancelled, and its seats are on sale again.", call(req, organizer.CancelInvoice,
			organizer.InvoiceCancellation{OrderAction: req.orderAction(id), EvenIfUsed: req.PostFormValue("used") != ""})
	}
	amount, err := req.formAmount()
	if err != nil {
		return "", err
	}
	o, err := organizer.RecordPayment.Call(req.Context(), req.caller(), organizer.InvoicePayment{
		OrderAction: req.orderAction(id), By: req.PostFormValue("by"), AmountMinor: amount, ExpectedDueMinor: req.shownMinor("due"),
		Reference: req.PostFormValue("reference"), EvenIfPaid: req.PostFormValue("even_if_paid") != ""})
	switch {
	case o.DueMinor > 0:
		return "Recorded: a part of the invoice is paid.", err
	case err == nil && o.Payments[len(o.Payments)-1].SurplusMinor > 0:
		return "Recorded. That is more than was due, so the buyer is owed a refund.", nil
	}
	return "Recorded: the invoice is paid.", err
}

func correctPayment(req *request, id holdfast.OrderID) (string, error) {
	return "The payment is corrected.", call(req, organizer.CorrectPayment, organizer.PaymentCorrection{
		OrderAction: req.orderAction(id), Payment: req.PostFormValue("payment"), By: req.PostFormValue("by")})
}

func payOutRefund(req *request, id holdfast.OrderID) (string, error) {
	by, isCredit := req.payoutChoice()
	return "Recorded: the buyer has been refunded.", call(req, organizer.PayOutRefund, organizer.RefundPayout{
		OrderAction: req.orderAction(id), Refund: req.PostFormValue("refund"), By: by, AsCredit: isCredit,
		Reference: req.PostFormValue("reference")})
}

func retryRefund(req *request, id holdfast.OrderID) (string, error) {
	o, err := req.orderOf(id)
	if err != nil {
		return "", err
	}
	refund, _ := o.Refund(req.PostFormValue("refund"))
	if refund.State != holdfast.RefundHasFailed {
		return "This refund no longer needs a retry.", nil
	}
	payersDate := cmp.Or(refund.Payer, id).Event().String()
	return "The refund is being retried.", call(req, organizer.RetryEffects, organizer.EffectsRetry{
		EventAction: organizer.EventAction{Event: payersDate, IdempotencyKey: req.formKey()},
		Effects:     []string{refund.Effect.String()}})
}

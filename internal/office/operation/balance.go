package operation

import (
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file records the money that staff take or pay out after a sale.

func init() {
	handleChange(organizer.RecordPayment, recordPayment, showOrder)
	handleChange(organizer.CorrectPayment, correctPayment, showOrder)
	handleChange(organizer.PayOutRefund, payOutRefund, showOrder)
}

func recordPayment(c *Call, in *organizer.InvoicePayment) error {
	method, err := holdfast.ParseManualMethod(in.By)
	if err != nil {
		return err
	}
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	return c.sendPayment(&command.RecordPayment{Order: o.ID, Method: method, Reference: strings.TrimSpace(in.Reference),
		EvenIfPaid: in.EvenIfPaid}, in.AmountMinor, in.ExpectedDueMinor)
}

// sendPayment completes a command with the optional amounts of a request, and sends it.
func (c *Call) sendPayment(cmd *command.RecordPayment, amountMinor, expectedDueMinor *int64) error {
	if expectedDueMinor != nil {
		cmd.ExpectedDueMinor = *expectedDueMinor
	}
	if amountMinor != nil {
		if *amountMinor <= 0 {
			return apierror.Invalid("amount_minor", "it must be more than 0; nothing was recorded")
		}
		cmd.AmountMinor = *amountMinor
	}
	return explainUnexpected(c.send(cmd), "that amount cannot be recorded, or another one is due by now: check the order again")
}

func correctPayment(c *Call, in *organizer.PaymentCorrection) error {
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	number, err := strconv.ParseUint(in.Payment, 10, 16)
	if err != nil || number == 0 || int(number) > len(o.Payments) {
		return apierror.NotFound("payment")
	}
	method, _ := holdfast.ParseManualMethod(in.By)
	if method == 0 && in.By != "none" {
		return apierror.Invalid("by", "give cash, card, transfer or none; nothing was changed")
	}
	return c.send(&command.CorrectPayment{Order: o.ID, Payment: uint16(number), Method: method})
}

func payOutRefund(c *Call, in *organizer.RefundPayout) error {
	method, err := holdfast.ParseManualMethod(in.By)
	if err != nil {
		return err
	}
	atProvider, err := parseAtProvider(in.AtProvider)
	if err != nil {
		return err
	}
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	refund, found := o.Refund(in.Refund)
	if !found {
		return apierror.NotFound("refund")
	}
	if err := c.refuseFiled(o.ID, refund); err != nil {
		return err
	}
	if err := c.checkCredit("as_credit", in.AsCredit); err != nil {
		return err
	}
	return c.send(&command.MarkRefunded{Order: o.ID, Refund: refund.Number, Method: method,
		Reference: strings.TrimSpace(in.Reference), AtProvider: atProvider, AsCredit: in.AsCredit})
}

// parseAtProvider reads what staff have found at the provider: see command.MarkRefunded.
func parseAtProvider(text string) (holdfast.EffectResult, error) {
	switch text {
	case "":
		return 0, nil
	case "paid":
		return holdfast.EffectDone, nil
	case "unpaid":
		return holdfast.EffectFailed, nil
	}
	return 0, apierror.Invalid("at_provider", "give paid or unpaid; nothing was changed")
}

func payouts(all []holdfast.Payout) (out []organizer.Payout) {
	for _, p := range all {
		out = append(out, organizer.Payout{Method: p.Method.String(), AmountMinor: p.AmountMinor, State: p.State.String()})
	}
	return out
}

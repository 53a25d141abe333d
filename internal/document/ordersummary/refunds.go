package ordersummary

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file tells buyers where the money of their refunds is. Pages and emails use the same sentences.

// RefundNote is a sentence about those refunds of an order that have the same state.
type RefundNote struct {
	State holdfast.RefundState
	Text  string
}

var (
	paidOutText  = locale.Message("The organizer has paid {amount} back to you.")
	transferText = locale.Message("The organizer will transfer {amount} back to the account that you paid from.")
	pendingText  = locale.Message("We are refunding {amount} to your original payment method. That happens automatically.")
	creditText   = locale.Message("You have got {amount} as credit for this organizer's events. Its code comes in a separate email.")
	choiceText   = locale.Message("We will refund {amount} to your original payment method on {day}. Before that, your order's page lets you have it at once, or take it as credit instead.")

	refundTexts = map[holdfast.RefundState]string{
		holdfast.RefundIsPaid:    locale.Message("We have refunded {amount}. It can take a few days for the refund to appear on your statement."),
		holdfast.RefundIsPending: pendingText,
		holdfast.RefundIsAtBank:  pendingText,
		holdfast.RefundIsDue:     locale.Message("The organizer owes you {amount}. Please contact them to arrange your refund."),
		holdfast.RefundIsOnHold:  locale.Message("A refund of {amount} is on hold until your bank has resolved the dispute."),
		holdfast.RefundHasFailed: locale.Message(
			"Your refund of {amount} could not be sent. The organizer still owes it to you: please contact them."),
	}
)

// RefundNotes describes some refunds in the language l. It leaves out those that have turned out to be unnecessary.
func RefundNotes(refunds []holdfast.Refund, currency holdfast.Currency, l *locale.Locale) (notes []RefundNote) {
	sums := map[string]int64{}
	var choiceUntil time.Time
	for _, r := range refunds {
		text := refundTexts[r.State]
		switch {
		case r.Method == holdfast.ByVoucher:
			text = creditText
		case !r.ChoiceUntil.IsZero():
			text = choiceText
			choiceUntil = r.ChoiceUntil
		case r.State == holdfast.RefundIsPaid && r.Method != holdfast.Online:
			text = paidOutText
		}
		state := r.State
		if r.HasAccount { // the buyer only has to wait
			state = holdfast.RefundIsPending
			text = transferText
		}
		if text != "" && sums[text] == 0 {
			notes = append(notes, RefundNote{state, text})
		}
		sums[text] += r.AmountMinor
	}
	for i, note := range notes {
		notes[i].Text = l.Text(note.Text, "day", l.Day(choiceUntil.UTC()), "amount", l.Money(holdfast.Money{AmountMinor: sums[note.Text], Currency: currency}))
	}
	return notes
}

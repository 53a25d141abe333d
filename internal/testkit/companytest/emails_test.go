package companytest

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks two rules for all emails of the story: see docs/developers/notifications.md.

// checkOneEmailEach fails if a step, with the provider's answers to it, has sent two emails to one address. Only a
// failure may follow the first. before is t.told at the start of the step.
func (t *transcript) checkOneEmailEach(step string, before map[string][]string) {
	for address, all := range t.told {
		sent := all[len(before[address]):]
		endsInFailure := len(sent) == 2 && (sent[1] == "refund_failed" || sent[1] == "unpaid")
		if len(sent) > 1 && !endsInFailure {
			t.Errorf("%s: %s got the emails %v, want one", step, address, sent)
		}
	}
}

// reversals decides for each email what happens when the fact in it is undone. Either the emails in toldBy say so, and the
// story must send each to someone who had the first, or the row says why it needs none.
var reversals = map[string]struct{ toldBy, why string }{
	"paid":              {toldBy: "refunded exchanged reseated disputed banned event_cancelled"},
	"payment_link":      {toldBy: "payment_link_cancelled"},
	"invoiced":          {toldBy: "cancelled"},
	"invoice_part_paid": {toldBy: "payment_reversed"},
	"invoice_paid":      {toldBy: "payment_reversed"},
	"payment_reversed":  {toldBy: "invoice_paid"},
	"unpaid":            {toldBy: "paid"},
	"refunded":          {toldBy: "refund_failed"},
	"refund_failed":     {toldBy: "refund_retried refunded"},
	"refund_retried":    {toldBy: "refund_failed"},
	"disputed":          {toldBy: "dispute_won"},
	"dispute_lost":      {toldBy: "dispute_won"},
	"banned":            {toldBy: "ban_lifted"},
	"transfer_started":  {toldBy: "transfer_cancelled"},
	"ticket_received":   {toldBy: "recalled"},
	"transferred":       {toldBy: "recalled"},
	"returned":          {toldBy: "return_withdrawn"},

	"reseated":         {why: undoneByAnother},
	"exchanged":        {why: undoneByAnother},
	"postponed":        {why: undoneByAnother},
	"venue_changed":    {why: undoneByAnother},
	"event_changed":    {why: undoneByAnother},
	"address_changed":  {why: undoneByAnother},
	"message":          {why: undoneByAnother},
	"waitlist_message": {why: undoneByAnother},

	"bank_details_changed": {why: undoneByAnother},
	"voucher_replaced":     {why: undoneByAnother},
	"voucher_expiring":     {why: "a voucher's expiry never changes"},

	"dispute_won":        {why: "a new dispute has its own email"},
	"recalled":           {why: "a new transfer has its own email"},
	"transfer_cancelled": {why: "a new transfer has its own email"},
	"return_withdrawn":   {why: "a new return has its own email"},
	"ban_lifted":         {why: "a new ban is emailed if it cancels an order; otherwise the checkout tells of it"},
	"ballot_lost":        {why: "a later offer has its own email"},

	"cancelled":          {why: isFinal},
	"waitlist_cancelled": {why: isFinal},
	"event_cancelled":    {why: isFinal},
	"game_cancelled":     {why: isFinal},
	"game_detached":      {why: isFinal},
	"payment_returned":   {why: "the address is deleted with the email; a failed refund waits for staff"},

	"payment_link_cancelled": {why: isFinal},
	"bank_transfer_reminder": {why: "it repeats the email payment_link"},

	"offered":         {why: isAnOffer},
	"ballot_offer":    {why: isAnOffer},
	"ballot_reminder": {why: isAnOffer},

	"first_right":          {why: isAnOffer},
	"first_right_reminder": {why: isAnOffer},
}

const (
	undoneByAnother = "it is undone by another change of the same kind, which has its own email"
	isFinal         = "no command undoes it"
	isAnOffer       = "nothing is bought yet, and its link says when the offer has ended"
)

func (t *transcript) checkReversals() {
	for reason := holdfast.NotificationPaid; !strings.HasPrefix(reason.String(), "notification_reason_"); reason++ {
		row := reversals[reason.String()]
		if notInTranscript["email "+reason.String()] != onlyWebhook && (row.toldBy == "") == (row.why == "") {
			t.Errorf("email %s: say in the table of reversals how its reader hears that it was undone", reason)
		}
		for _, later := range strings.Fields(row.toldBy) {
			if !t.hasToldInOrder(reason.String(), later) {
				t.Errorf("no address got the email %s and then %s", reason, later)
			}
		}
	}
}

func (t *transcript) hasToldInOrder(first, later string) bool {
	for _, all := range t.told {
		if at := slices.Index(all, first); at >= 0 && slices.Contains(all[at+1:], later) {
			return true
		}
	}
	return false
}

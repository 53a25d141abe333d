package locale

import (
	"regexp"
	"slices"
	"strings"
)

// This file turns the messages of errors, which are written for programmers, into sentences for buyers. Translations
// are written for buyers from the start.

// IsKnown reports whether a text is in the catalogues. One that is not, such as a message with a formatted value, is
// not fit for buyers in any language.
func IsKnown(english string) bool {
	return slices.ContainsFunc(All, func(l *Locale) bool { return l.texts[english] != nil })
}

// Sentences returns an error's message as whole sentences without technical terms.
func (l *Locale) Sentences(message string) string {
	text := l.Text(message)
	if text == message {
		if i := slices.IndexFunc(plainEnglish, func(row [2]string) bool { return row[0] == message }); i >= 0 {
			return plainEnglish[i][1]
		}
		text = plainWords.Replace(text)
	}
	return clauseStart.ReplaceAllStringFunc(text, func(found string) string {
		return strings.ToUpper(fullStops.Replace(found))
	}) + "."
}

var (
	clauseStart = regexp.MustCompile(`(^|[;:] )\pL`)
	fullStops   = strings.NewReplacer(";", ".", ":", ".")
	plainWords  = strings.NewReplacer("; no seats were taken", "", ", and no seats were taken", "",
		"; no seats were held", "", "; nothing was changed, and", ";", "; nothing was changed", "",
		"stay held", "stay reserved", "queue entry", "place in the queue", "your entry", "your place")
)

// plainEnglish pairs the messages for which that is not enough with what buyers read instead.
var plainEnglish = [][2]string{
	{"a code of at most 64 bytes", "This code is too long."},
	{"a name of 1 to 200 bytes", "Please enter your name, with at most 200 characters."},
	{
		"a mail was just sent to this address; check your inbox",
		"We have just sent an email to this address. Please check your inbox.",
	},
	{
		"a mail was just sent; check your inbox, and try again later",
		"We have just sent you an email. Please check your inbox, or try again later.",
	},
	{
		"a queue token opens no order; use the link in the receipt, or the secret or account with which you joined",
		"Please use the link in your confirmation email to open your order.",
	},
	{
		"a selected seat is not offered to you; no seats were taken",
		"One of these seats is not on sale for you. Please choose another.",
	},
	{"a selected seat is sold; no seats were taken", "One of these seats has just been sold. Please choose another."},
	{
		"a value does not fit the event; nothing was changed",
		"That did not work. Please check what you entered, and try again.",
	},
	{
		"an answer belongs to no question or ticket of this order; reload the page",
		"Your order has changed in the meantime. Please reload the page.",
	},
	{
		"an internal error occurred and was logged; it is not known whether anything was changed",
		"Sorry, something went wrong on our side. Please reload the page and check whether it worked.",
	},
	{
		"another buyer holds a selected seat, which may become free again; no seats were taken",
		"Someone else has just reserved one of these seats. Please choose another.",
	},
	{
		"another buyer is paying for a selected seat, which may become free again; no seats were taken",
		"Someone else is paying for one of these seats. Please choose another.",
	},
	{
		"it is not known yet whether this was done; send exactly the same request again, with the same Idempotency-Key",
		"We don't know yet whether that worked. Please reload the page and check.",
	},
	{
		"many people on your network join without the check that they are not bots; you are not in the queue yet: try again",
		"Many people on your network are joining at the moment. You are not in the queue yet. Please try again.",
	},
	{
		"more seats than one buyer may have for this event; no seats were taken",
		"That is more tickets than one person may buy for this event.",
	},
	{
		"more seats than one hold of this event may have; no seats were taken: choose fewer",
		"That is more tickets than one order may have. Please choose fewer.",
	},
	{
		"more tickets at this price than an order may have; the prices of your seats stay as they were",
		"An order cannot have that many tickets at this price. Your prices have not changed.",
	},
	{
		"more wheelchair spaces than one order may have; no seats were taken: choose fewer, or ask the organizer",
		"An order cannot have that many wheelchair spaces. Please choose fewer, or ask the organizer.",
	},
	{
		"no matching seats are free now, but some may become free; no seats were taken",
		"No such seats are free at the moment. Try another price or section, or look again in a few minutes.",
	},
	{"no matching seats are left; no seats were taken", "No such seats are left."},
	{
		"no payment has begun for this hold; begin it at the checkout",
		"You have not paid for these seats yet. Please go to the checkout.",
	},
	{
		"not enough of this extra is left; nothing was changed: choose fewer, or continue without it",
		"We don't have that many left. Choose fewer, or continue without this extra.",
	},
	{
		"payments are not available right now; nothing was charged, and your seats stay held until the hold expires",
		"We can't take payments at the moment. Nothing was charged, and your seats stay reserved until your time runs out.",
	},
	{
		"payments are paused until they are reconciled after a restore; nothing was charged: try again later",
		"We can't take payments at the moment. Nothing was charged. Please try again later.",
	},
	{
		"the answer to the challenge is wrong or expired; you are not in the queue yet: fetch a new challenge",
		"We could not confirm that you are not a bot. You are not in the queue yet. Please try again.",
	},
	{
		"the challenge cannot be checked right now; you are not in the queue yet: try again",
		"We can't confirm that you are not a bot at the moment. You are not in the queue yet. Please try again.",
	},
	{
		"this event requires a challenge before joining; you are not in the queue yet: fetch the challenge, answer it, and join again",
		"We first need to confirm that you are not a bot. You are not in the queue yet. Please try again.",
	},
	{
		"the choice would leave a single seat between taken ones; no seats were taken: take the alternative or choose other seats",
		"This would leave a single empty seat. Please move along by one, or choose other seats.",
	},
	{"the event could not be read in time", "We could not load the event. Please try again."},
	{"the event does not exist on this shard", "We can't find this event."},
	{
		"the event has a queue; no seats were taken: wait for your turn",
		"You can choose seats when it's your turn in the queue.",
	},
	{"the event has no open queue now", "The waiting room is not open at the moment."},
	{
		"the event has no such promotion code; nothing was charged",
		"We don't know this promo code. Please check the spelling.",
	},
	{
		"the event has no such seat, section, tier or allocation, or a seat was named twice; no seats were taken",
		"These seats are not on offer. Please choose again.",
	},
	{
		"the event is not known here, and the cluster's directory does not answer",
		"We could not load the event. Please try again.",
	},
	{
		"the form is too old or was not made by this site; nothing was changed: load the page again",
		"This page is out of date. Please load it again, and check that your browser allows cookies.",
	},
	{"the hold belongs to another buyer", "These seats are reserved for someone else."},
	{"the hold cannot be extended any further; its deadline stays", "We can't extend this reservation any further."},
	{"the hold does not exist", "We can't find your reservation. Please choose your seats again."},
	{
		"the hold expired and its seats were released; nothing was charged",
		"Your reservation has expired, and the seats are on sale again. You were not charged.",
	},
	{"the hold has a price and no payment was started; nothing was sold", "You have not paid for these seats yet."},
	{"the hold has become an order", "You have already bought these seats."},
	{
		"the hold is in payment: cancel the payment to change or release its seats",
		"Your payment has already begun, so this can't be changed now.",
	},
	{
		"the hold was released, and its seats are free again",
		"Your reservation was cancelled, and the seats are on sale again.",
	},
	{
		"the key that signed this token is not in the directory",
		"We can't find your place in the queue at the moment. Please try again.",
	},
	{"the list of events could not be read in time", "We could not load the events. Please try again."},
	{"the mail could not be sent; try again", "We could not send the email. Please try again."},
	{
		"the maximum number of visitors is choosing seats; your turn stays valid: try again in a moment",
		"The shop is full at the moment. It's still your turn: please try again in a few seconds.",
	},
	{"the order does not exist", "We can't find this order."},
	{
		"the order has no mail address; nothing was sent: give an address",
		"We have no email address for this order. Please enter one.",
	},
	{
		"the payment provider does not accept this order, and another try will not change that; if anything was charged it is refunded, and your seats stay held until the hold expires: contact the organizer",
		"We can't take a payment for this order. Please contact the organizer. If anything was charged, we refund it.",
	},
	{
		"the promotion code has reached its maximum number of uses; nothing was charged",
		"This promo code has been used up.",
	},
	{
		"the queue accepts no more visitors; you did not join: try again later",
		"The queue is full. Please try again later.",
	},
	{"the queue has no such entry; nothing was changed", "We can't find your place in the queue. Please join again."},
	{"the queue is closed for good", "The queue has closed."},
	{
		"the queue token has expired; you keep your position: join again with this token to get a new one for the same entry",
		"You were away for a while, but you keep your place. Please reload the page.",
	},
	{
		"the request did not arrive completely in time; nothing was changed: send it again",
		"The connection was too slow. Please try again.",
	},
	{
		"the request was sent by another site's page; nothing was changed",
		"This came from another website, so we did not act on it. Please open the shop and try again.",
	},
	{"the seats are not known here yet", "The seats are still loading. Please try again."},
	{
		"the settlement frontend's answer cannot be read",
		"We can't check your payment at the moment. Please try again.",
	},
	{
		"the shard cannot remember more outcomes now; nothing was changed: try again in a moment",
		"The shop is very busy. Please try again in a moment.",
	},
	{
		"the shop's assertion about your identity is not signed by a known shop, is for another event, or is too old; go back to the shop and try again",
		"We could not sign you in. Please go back to the shop and try again.",
	},
	{
		"the total is below the smallest amount that can be charged; nothing was charged: choose more seats, or leave out the promotion code",
		"This total is too small to pay online. Add a ticket, or leave out the promo code.",
	},
	{
		"this address does not take that method; the header Allow lists those that it takes",
		"This page cannot be opened this way.",
	},
	{"this is not a mail address", "Please enter an email address like name@example.org."},
	{
		"this is not a queue token of this event; join the queue, or send the token that you were given",
		"This link is not for this event's queue. Please join the queue.",
	},
	{
		"this payment attempt has ended; it bought nothing, and any money it took is refunded",
		"This payment did not buy any tickets. If anything was charged, we refund it.",
	},
	{
		"this payment attempt has failed, and nothing was charged: pay again",
		"The payment did not go through. Nothing was charged. Please try again.",
	},
	{
		"this payment attempt is not the current one; it bought nothing",
		"You have started another payment since. Please reload the page.",
	},
	{
		"this queue entry was used: you have bought tickets or left the queue",
		"You have already bought tickets, or left the queue.",
	},
	{
		"this server is about to stop; nothing was changed: ask again, and another server answers",
		"That did not work. Please try again.",
	},
	{"too many events are open at once", "The shop is very busy. Please try again in a moment."},
	{
		"too many payment attempts for this hold; nothing was charged",
		"Too many payments for these seats have failed. Nothing was charged. Please cancel the reservation and start again.",
	},
	{
		"too many payments from your network failed; nothing was charged, and your seats stay held until the hold expires",
		"Too many payments from your network have failed. Nothing was charged. Please try again in a few minutes.",
	},
	{
		"too many people are joining from your address; you are not in the queue yet. Before the draw, joining earlier gives no advantage",
		"Many people on your network are joining at the moment. Please try again. Before the draw, joining earlier gives no advantage.",
	},
	{
		"too many requests from your address; nothing was changed",
		"The shop is very busy with visitors from your network. Please try again in a moment.",
	},
	{
		"too many requests in a short time; nothing was changed, and your seats stay held",
		"That was a little fast. Please try again in a moment. Your seats stay reserved.",
	},
	{
		"too many requests to join the waitlist; nothing was changed: try again in a minute",
		"Many people are joining the waitlist. Please try again in a minute.",
	},
	{
		"we are recovering from a fault; nothing was changed, and your seats stay held: try again",
		"We have a short interruption. Your seats stay reserved. Please try again in a few seconds.",
	},
	{
		"you already have an open hold for this event: release it, pay for it, or swap its seats",
		"You have already reserved seats for this event. You can pay for them, change them, or cancel the reservation.",
	},
	{
		"you kept seats for a while and did not buy them: try again at the time in the answer",
		"Your last reservation has only just ended. Please wait a moment before you reserve seats again.",
	},
	{
		"you left this queue; each identity has one entry here, and yours was given up",
		"You have left this queue, and each person can join only once.",
	},
}

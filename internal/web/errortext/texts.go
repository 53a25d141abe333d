package errortext

import "github.com/holdfast-db/holdfast/internal/document/locale"

// texts has what buyers read for each code or subcode of an error: whole sentences without technical terms.
var texts = map[string]string{
	// Failures of any request.
	"unavailable": locale.Message(
		"The shop is temporarily unavailable. Your seats stay reserved. Please try again in a few seconds."),
	"outcome_unknown": locale.Message("We don't know yet whether that worked. Please reload the page and check."),
	"internal": locale.Message(
		"Sorry, something went wrong on our side. Please reload the page and check whether it worked."),
	"halted": locale.Message(
		"Sorry, something went wrong on our side. Please reload the page and check whether it worked."),
	"draining": locale.Message("That did not work. Please try again."),
	"too_many_requests": locale.Message(
		"The shop is very busy with visitors from your network. Please try again in a moment."),
	"too_fast":           locale.Message("Too many requests. Please try again in a moment. Your seats stay reserved."),
	"body_too_slow":      locale.Message("The connection was too slow. Please try again."),
	"not_json":           locale.Message("The request is not in a format that the shop can read."),
	"method_not_allowed": locale.Message("This page cannot be opened this way."),
	"cross_origin": locale.Message(
		"This request came from another website, so we blocked it. Please open the shop and try again."),
	"csrf": locale.Message(
		"This page is out of date. Please reload it, and check that your browser allows cookies."),
	"tab_expired": locale.Message(
		"This tab cannot continue your purchase. Nothing was charged. Close it, and reload the original page."),

	// Signing in.
	"assertion_invalid": locale.Message("We could not sign you in. Please go back to the shop and try again."),
	"sign_in_failed": locale.Message(
		"Sign-in failed, timed out or was started in another browser. Please sign in again."),
	"attendee_not_bounced":   locale.Message("This ticket has reached its attendee, so its address cannot be changed."),
	"attendee_email_invalid": locale.Message("Please enter an email address like name@example.org."),
	"my_tickets_link":        locale.Message("This link is incomplete, or older than 30 minutes. Please ask for a new one."),
	"customer_unknown":       locale.Message("Please sign in to see your tickets."),
	"sign_in_link": locale.Message(
		"This link works once, within 30 minutes, in the browser you requested it from. " +
			"Type the code from the email there, or ask for a new one here."),
	"confirmation_code":   locale.Message("This code is incorrect or has expired. Check it, or request a new one."),
	"sign_in_unavailable": locale.Message("The sign-in provider is not responding. Try again."),
	"email_invalid":       locale.Message("Please enter an email address like name@example.org."),
	"email_unavailable":   locale.Message("We could not send the email. Please try again."),
	"link_just_sent":      locale.Message("A link was just sent to this address. Check your inbox."),
	"too_many_subaddresses": locale.Message(
		"Many emails were just sent to this mailbox. Use your address without the part from + to @, or try again later."),
	"too_many_code_attempts": locale.Message("Too many wrong codes were entered. Please try again in a minute."),
	"too_many_links": locale.Message(
		"Too many links have been requested from your network. Try again later."),

	// The waiting room.
	"token_missing":        locale.Message("You are not in this event's queue yet. Join it first."),
	"token_invalid":        locale.Message("This link is not for this event's queue. Please join the queue."),
	"token_signer_unknown": locale.Message("We can't find your position in the queue at the moment. Please try again."),
	"token_of_another": locale.Message(
		"This link belongs to someone else's position in the queue. " +
			"Open it where that person is signed in, or join the queue yourself."),
	"token_expired":    locale.Message("You were away for a while, but you keep your position. Please reload the page."),
	"queue_entry_left": locale.Message("You have left this queue, and each person can join only once."),
	"too_many_joins": locale.Message(
		"Too many people are joining right now. You are not in the queue yet. " +
			"Before the draw, joining earlier gives no advantage."),
	"too_many_joins_from_network": locale.Message(
		"Many people on your network are joining at the moment. Please try again. " +
			"Before the draw, joining earlier gives no advantage."),
	"too_many_unchecked_joins": locale.Message(
		"Many people on your network are here at the moment. Nothing was changed. Please try again."),
	"challenge_required": locale.Message(
		"We first need to confirm that you are not a bot. Please try again."),
	"challenge_failed": locale.Message(
		"We could not confirm that you are not a bot. Please try again."),
	"challenge_wait": locale.Message("Please wait a little longer, and then try again."),
	"challenge_unavailable": locale.Message(
		"We can't confirm that you are not a bot at the moment. Please try again."),
	"other_draw": locale.Message("The draw for this queue has changed. Please reload the page."),

	// Choosing seats, and the waitlist.
	"more_tickets_later":      locale.Message("No matching seats are on sale now. More tickets go on sale later."),
	"too_many_wrong_codes":    locale.Message("Too many wrong codes were entered. Your seats stay reserved."),
	"too_many_waitlist_joins": locale.Message("Many people are joining the waitlist. Please try again in a minute."),
	"waitlist_link":           locale.Message("This link is incomplete or older than one hour. Join the waitlist again."),

	// Ballots.
	"entrant_unknown":      locale.Message("Please confirm your email address first. Each person has one entry."),
	"ballot_needs_storage": locale.Message("This shop cannot take entries at the moment. Please tell the organizer."),
	"wish_empty":           locale.Message("Choose at least one ticket."),
	"too_many_entries": locale.Message(
		"Many people on your network are entering. You are not entered yet. Please try again in a few minutes. " +
			"Entering earlier gives no advantage."),
	"too_many_entry_changes": locale.Message("Too many requests. Nothing was changed. Please try again in a minute."),
	"not_the_winner":         locale.Message("Only the winner can buy these tickets. Please confirm the email address you entered with."),
	"mailbox_has_entry": locale.Message(
		"You have already entered with a variant of this email address. Please confirm that address instead."),
	"mailbox_on_waitlist": locale.Message(
		"This email address, or a variant of it, is already on the waitlist. " +
			"If we have emailed you an offer, please use its link. " +
			"To change your request, please use the browser in which you joined."),
	"no_ballot_offer":    locale.Message("No tickets are reserved for your entry at the moment."),
	"too_many_downloads": locale.Message("The record is already being downloaded on your network. Please try again later."),

	// The checkout form.
	"name_invalid":        locale.Message("Please enter your name (up to 200 characters)."),
	"billing_invalid":     locale.Message("An invoice needs a name and an address, each of at most 200 characters."),
	"promo_too_long":      locale.Message("This code is too long."),
	"answer_missing":      locale.Message("Please answer this question."),
	"consent_missing":     locale.Message("Please tick this box to continue."),
	"answer_not_a_choice": locale.Message("Please choose one of the answers."),
	"answer_invalid":      locale.Message("This answer is too long, or contains unsupported characters."),
	"answers_too_long":    locale.Message("Your answers are too long in total. Please shorten them."),
	"answer_unknown":      locale.Message("Your order has changed in the meantime. Please reload the page."),

	// Paying.
	"payment_not_begun": locale.Message("You have not paid for these seats yet. Please go to the checkout."),
	"hold_changed":      locale.Message("Your order has changed, perhaps in another tab. Nothing was charged. Please review it before you pay."),
	"payment_declined":  locale.Message("The payment was declined. Nothing was charged. Try another card."),
	"payment_over":      locale.Message("The payment did not go through. Nothing was charged. Please try again."),
	"payments_unavailable": locale.Message(
		"We can't take payments at the moment. " +
			"Nothing was charged, and your seats stay reserved until your time runs out."),
	"signature_invalid": locale.Message(
		"We can't take payments at the moment. " +
			"Nothing was charged, and your seats stay reserved until your time runs out."),
	"provider_silent": locale.Message(
		"The payment provider is not responding. " +
			"Any charge will be refunded, and your seats stay reserved. Try again."),
	"provider_busy": locale.Message(
		"Many people are paying right now. Nothing was charged, and your seats stay reserved. Try again."),
	"provider_slow": locale.Message(
		"The payment provider is very busy. " +
			"Nothing was charged, and your seats stay reserved. Try again."),
	"provider_refuses": locale.Message(
		"We can't take a payment for this order. Please contact the organizer. " +
			"If anything was charged, we will refund it."),
	"too_many_free_orders": locale.Message("Many free tickets were just ordered from your network. Please try again in a few minutes."),
	"too_many_failed_payments": locale.Message(
		"Too many payments from your network have failed. Nothing was charged. Please try again in a few minutes."),

	// Orders and tickets.
	"order_link_missing": locale.Message(
		"This order opens only with the complete link from your email, or in the browser you ordered from."),
	"order_by_token": locale.Message("Please use the link in your confirmation email to open your order."),
	"link_expired": locale.Message(
		"This link expired after one hour. Use the link in your receipt, or open My tickets again."),
	"link_revoked": locale.Message(
		"The email address for this order was changed, and only the link sent to the new address opens it. " +
			"If you did not ask for that, contact the organizer."),
	"order_lost": locale.Message(
		"This order was lost in an outage, and its tickets are not valid. Any online payment will be refunded in full."),
	"order_restoring": locale.Message(
		"The shop is being restored after an outage, and this order is not available yet. Open this link again later."),
	"staff_link_expired": locale.Message(
		"This staff link expired after 15 minutes. Open the order in the dashboard again."),
	"transfer_accepted":     locale.Message("This transfer was accepted. The ticket opens with the link in the email that followed."),
	"visitor_missing":       locale.Message("Please confirm your email address first."),
	"verification_required": locale.Message("Please confirm your email address first."),
	"verification_without_email": locale.Message(
		"This is possible only in the browser used to buy the tickets. Otherwise, contact the organizer."),
	"email_not_of_tickets": locale.Message("Please enter the email address the tickets were sent to."),
	"not_the_buyer": locale.Message(
		"The email address can be changed only in the browser used to buy the tickets. " +
			"Otherwise, contact the organizer."),
	"email_just_sent":       locale.Message("We have just sent you an email. Please check your inbox, or try again later."),
	"tickets_unavailable":   locale.Message("The tickets cannot be shown right now. Your order is safe. Try again."),
	"no_valid_ticket":       locale.Message("There is no valid ticket to print or save. See the order page for details."),
	"codes_withheld":        locale.Message("Your tickets are valid. Their codes appear shortly before the event."),
	"wallet_not_configured": locale.Message("This event has no passes for that wallet."),

	// Tickets that are transferred or resold.
	"transferred":         locale.Message("This ticket was transferred, and only its new holder can change it."),
	"ticket_link_missing": locale.Message("This ticket opens only with the complete link from your email."),
	"no_longer_holder": locale.Message(
		"This ticket was transferred, or went back to its buyer. Your code is no longer valid."),
	"transfer_link_ended":       locale.Message("This transfer was cancelled or has expired. Ask the sender for a new one."),
	"too_many_transfers":        locale.Message("Too many transfers were just started. Try again later."),
	"change_not_allowed":        locale.Message("This change is not possible here. Your order is unchanged. Please contact the organizer."),
	"change_without_seats":      locale.Message("Please choose what to exchange the tickets for."),
	"reseat_changes_days":       locale.Message("A new seat is valid on different days from the old one. Exchange the ticket instead."),
	"refund_unknown":            locale.Message("The order has no such refund, or it has already been completed. Nothing was recorded."),
	"hold_has_payment_link":     locale.Message("These seats are reserved for a payment link. Nothing was changed. Please pay through the link, or ask the box office to cancel it."),
	"payment_link_ended":        locale.Message("This payment link can no longer be paid. Nothing was charged. Please ask the box office for a new link."),
	"payment_link_open":         locale.Message("Your order has an open payment link. Please pay it first, or confirm that you want to cancel it."),
	"hold_awaits_transfer":      locale.Message("These seats are reserved for your bank transfer. Nothing was changed. Please pay it, or cancel it first."),
	"bank_transfer_unavailable": locale.Message("A bank transfer is not possible for these seats now. Please pay online."),
	"voucher_code":              locale.Message("This code cannot be used. It may be mistyped, used up, expired, or in another checkout."),
	"voucher_over_limit":        locale.Message("This gift voucher counts towards the ticket limit of the person who bought it, and this order would exceed that limit. The voucher was not charged. Please pay in another way, or contact the organizer."),
	"voucher_banned":            locale.Message("This gift voucher cannot pay for this event, and was not charged. Please contact the organizer."),
	"voucher_unusable":          locale.Message("This gift voucher cannot be used now. Please pay in another way."),
	"credit_not_offered":        locale.Message("This order cannot be refunded as credit. Nothing was changed."),
	"invoice_by_email":          locale.Message("Your invoice cannot be downloaded here. You will find it in the email with your order."),
	"voucher_not_accepted":      locale.Message("A gift voucher cannot pay for this. Please pay in another way."),
	"hold_in_basket":            locale.Message("These seats are paid together with your other dates. Please go to the checkout."),
	"basket_mismatch":           locale.Message("This date cannot be paid together with the others. Please order it separately."),
	"basket_full":               locale.Message("Your order has too many dates or tickets. Please order some of them separately."),
	"turn_buys_one_date":        locale.Message("Your turn in the waiting room is for one date. Please queue again for another."),
	"not_for_basket":            locale.Message("Several dates cannot be paid in this way. Please order each date on its own."),
	"voucher_limit":             locale.Message("No more gift vouchers can be added. Please pay the rest in another way."),
	"credit_unavailable":        locale.Message("This refund can no longer be taken as credit. Nothing was changed."),
	"mailbox_has_transfer":      locale.Message("You have another unpaid bank transfer for this event. Please pay or cancel that one first, or pay online."),
	"payment_link_limit":        locale.Message("Too many payment links have been sent. Nothing was sent this time."),
	"voucher_refund_is_whole":   locale.Message("A voucher is refunded with its whole balance. Nothing was refunded."),
	"voucher_shop_stays_open":   locale.Message("A voucher shop can only be paused. Nothing was changed."),
	"voucher_reserved":          locale.Message("A checkout has reserved a part of this voucher. Nothing was refunded."),
	"no_fees_to_refund":         locale.Message("There are no fees left to refund. Nothing was refunded."),
	"refund_owed":               locale.Message("The order has already been refunded. Nothing was recorded. Record the payout of that refund instead."),
	"payment_fixed":             locale.Message("This payment cannot be corrected. Check the payments on this order."),
	"account_disconnected":      locale.Message("The organizer's payment account is not connected. Nothing was sent."),
	"change_incomplete":         locale.Message("Please choose the tickets and what to exchange them for, or an add-on."),
	"change_ended": locale.Message(
		"This change has expired, and your order is unchanged. If you have paid for it, we will refund you."),
	"change_too_small": locale.Message(
		"This amount is too small to pay online, and your order is unchanged. " +
			"Please choose something else, or contact the organizer."),
	"seat_being_bought": locale.Message("Someone is buying this seat. If they do not, you can take it back later."),

	// Outcomes of refused commands. Those that only staff can meet have no text.
	"dedup_table_full": locale.Message("The shop is very busy. Nothing was changed. Please try again in a moment."),
	"event_unknown":    locale.Message("We can't find this event."),
	"event_not_open":   locale.Message("The event is not on sale yet."),
	"event_paused":     locale.Message("The sale is paused. Try again when it resumes."),
	"event_closed":     locale.Message("The sale has ended."),
	"event_invalid": locale.Message(
		"Something you entered is not valid for this event. Please check it, and try again."),
	"confirmation_required": locale.Message(
		"This change affects ticket holders. Please confirm it to continue."),
	"selection_invalid": locale.Message("These seats are not on sale. Please choose again."),
	"hold_too_large":    locale.Message("That exceeds the ticket limit per order. Please choose fewer."),
	"hold_unknown":      locale.Message("We can't find your reservation. Please choose your seats again."),
	"hold_expired": locale.Message(
		"Your reservation has expired, and the seats are on sale again. You were not charged."),
	"hold_released":       locale.Message("Your reservation was cancelled, and the seats are on sale again."),
	"hold_not_yours":      locale.Message("These seats are reserved for someone else."),
	"hold_in_payment":     locale.Message("Your payment is already in progress, so this can't be changed now."),
	"hold_already_sold":   locale.Message("You have already bought these seats."),
	"hold_not_extendable": locale.Message("We can't extend this reservation any further."),
	"buyer_has_hold": locale.Message(
		"You have already reserved seats for this event. " +
			"You can pay for them, change them, or cancel the reservation."),
	"buyer_cooling_down": locale.Message(
		"Your last reservation has only just ended. Please wait a moment before you reserve seats again."),
	"buyer_over_limit": locale.Message("That is more tickets than one person may buy for this event."),
	"tier_limit":       locale.Message("That is more tickets of one type than a person may buy. Please choose fewer."),
	"network_at_limit": locale.Message(
		"People on your network have many tickets at the moment, so others go first. Try again shortly, or join the waitlist."),
	"mailbox_over_limit": locale.Message(
		"With the other orders for this email address, that is more tickets than one person may buy. " +
			"No order was placed. If your bank has charged you, we will refund it. " +
			"If those orders are not yours, sign in at My tickets with this address, and try again."),
	"card_over_limit": locale.Message(
		"With the other orders paid with this card or account, that is more tickets than one person may buy. " +
			"We have cancelled the payment. If your bank has already charged you, we will refund it."),
	"buyer_banned": locale.Message(
		"The organizer has excluded you from this sale and will refund any payment. If that is a mistake, please contact the organizer."),
	"turn_deferred":   locale.Message("Many people on your network have had their turn, so others go first. You stay in the queue."),
	"seat_restricted": locale.Message("One of these seats is not on sale for you. Please choose another."),
	"seat_sold":       locale.Message("One of these seats has just been sold. Please choose another."),
	"seat_in_payment": locale.Message("Someone else is paying for one of these seats. Please choose another."),
	"seat_held":       locale.Message("Someone else has just reserved one of these seats. Please choose another."),
	"not_enough": locale.Message(
		"No matching seats are available at the moment. Try another price or section, or look again in a few minutes."),
	"sold_out":        locale.Message("No matching seats are left."),
	"search_too_long": locale.Message("This venue is too large for that search. Choose a section, or seats on the map."),
	"wish_unmet":      locale.Message("No available seats match your wish. Choose other seats."),
	"box_is_whole":    locale.Message("These seats are sold only all together. Choose as many tickets as there are seats."),
	"seat_orphaned": locale.Message(
		"This would leave a single empty seat. Please move along by one, or choose other seats."),
	"add_on_unavailable": locale.Message(
		"We don't have that many left. Choose fewer, or continue without this add-on."),
	"donation_not_allowed": locale.Message("We cannot take this amount as a donation. Nothing was changed."),
	"price_out_of_range":   locale.Message("You cannot choose this price. Nothing was changed."),
	"price_type_limit": locale.Message(
		"An order cannot have that many tickets at this price. Your prices have not changed."),
	"wheelchair_limit": locale.Message(
		"An order cannot have that many wheelchair spaces. Please choose fewer, or ask the organizer."),
	"companion_alone": locale.Message(
		"Companion seats are sold only with a wheelchair space, at most three for each."),
	"attempt_stale":    locale.Message("You have started another payment since. Please reload the page."),
	"payment_required": locale.Message("You have not paid for these seats yet."),
	"queue_not_open":   locale.Message("The waiting room is not open at the moment."),
	"queue_ended":      locale.Message("The queue has closed."),
	"queue_not_drawn": locale.Message(
		"The queue order has not been drawn yet. You keep your position. Come back after the draw."),
	"queue_paused":        locale.Message("The queue is paused. You keep your position. Come back when it resumes."),
	"queue_full":          locale.Message("The queue is full. Please try again later."),
	"queue_proof_invalid": locale.Message("We can't find your position in the queue. Please join again."),
	"queue_entry_used":    locale.Message("You have already bought tickets, or left the queue."),
	"turn_pending":        locale.Message("It is not your turn yet. You keep your position."),
	"turn_missed": locale.Message(
		"You missed your turn. You have a new position a little further back and will be called again."),
	"sessions_full": locale.Message(
		"The shop is full at the moment. It's still your turn. Please try again in a few seconds."),
	"shop_full": locale.Message(
		"The shop is full at the moment. It's still your turn. Please try again in a few seconds."),
	"session_required": locale.Message("You can choose seats when it's your turn in the queue."),
	"code_required": locale.Message(
		"Only invited buyers can buy at the moment. " +
			"Enter your access code, or come back when the general sale opens."),
	"not_an_attendee": locale.Message("This presale is for guests of our earlier events, and we found no such ticket for your " +
		"email address. If another address had the ticket, sign out under My tickets and use that one. " +
		"Or come back when the general sale opens."),
	"code_invalid":        locale.Message("This access code is not currently valid for this event."),
	"code_used_up":        locale.Message("This access code has already been used."),
	"no_seat_chosen":      locale.Message("Please choose at least one of your seats."),
	"renewal_not_open":    locale.Message("The deadline has passed, so these seats are no longer reserved for you."),
	"right_not_open":      locale.Message("One of these seats has already been bought or declined."),
	"right_in_payment":    locale.Message("A payment for one of these seats has begun. Please complete it, or try again later."),
	"waitlist_not_needed": locale.Message("Matching tickets are still on sale, so you were not added to the waitlist."),
	"waitlist_full":       locale.Message("The waitlist is full. You were not added."),
	"ballot_only":         locale.Message("These tickets are allocated by ballot, so you cannot choose seats now."),
	"ballot_not_open":     locale.Message("The ballot is not open for entries at the moment. Nothing was changed."),
	"ballot_full":         locale.Message("The ballot is full. You were not entered."),
	"seating_plan_sealed": locale.Message("The ballot is being drawn. Nothing was changed. Please try again after the result."),
	"payments_paused": locale.Message(
		"We can't take payments at the moment. Nothing was charged. Please try again later."),
	"attempt_over": locale.Message("No tickets were purchased with this payment. If anything was charged, we will refund it."),
	"attempts_exhausted": locale.Message(
		"Too many payments for these seats have failed. Nothing was charged. " +
			"Please cancel the reservation and start again."),
	"amount_too_small": locale.Message(
		"This total is too small to pay online. Add a ticket, or remove the promo code."),
	"promo_unknown":       locale.Message("This promo code is not valid. Please check the spelling."),
	"promo_used_up":       locale.Message("This promo code has been used up."),
	"order_unknown":       locale.Message("We can't find this order."),
	"order_without_email": locale.Message("We have no email address for this order. Please enter one."),
	"return_not_allowed": locale.Message(
		"These tickets cannot be returned here. They stay valid. Please contact the organizer."),
	"transfer_ended": locale.Message("This transfer is no longer pending."),
	"ticket_changed": locale.Message("The ticket was changed in the meantime. Open it again."),
	"transfer_not_allowed": locale.Message(
		"Tickets of this event cannot be transferred, or the deadline has passed. The ticket stays with its holder."),
	"ticket_not_valid": locale.Message("The ticket is not valid."),
	"ticket_used":      locale.Message("The ticket was already used at the door."),
	"transfer_pending": locale.Message(
		"The ticket already has a pending transfer. Nothing was sent. Cancel that transfer first."),
	"transfer_limit": locale.Message("The ticket has reached its transfer limit. Nothing was sent. Please contact the organizer."),
	"return_unsellable": locale.Message(
		"This seat is not sold to the public, so it cannot be resold. The ticket stays valid. Please contact the organizer."),
	"game_not_covered":     locale.Message("This game is not on your season ticket, or it is cancelled or over."),
	"season_ticket_unpaid": locale.Message("You can pass on or give back single games once the season ticket is paid in full."),
	"return_too_early": locale.Message(
		"The payment is not complete yet. The ticket stays valid. Try again in a few minutes."),
}

package holdfast

import "strconv"

// Outcome is the shard's decision about a command: OK, or the reason for a refusal. It is returned in a Refusal,
// whose other fields give details, such as when to retry. If the client gets no decision, for example after a timeout,
// it reports an Error instead.
//
// If several reasons for a refusal apply, the shard returns the one that the function Outcomes lists first.
//
// An Outcome implements error, so that callers can write errors.Is(err, holdfast.SeatSold).
type Outcome uint8

// The outcomes, grouped by topic. Their numbers are stored and sent on the wire, so they must never change. The order
// of the numbers has no meaning.
const (
	// OK: the command took effect.
	OK Outcome = 1

	// CommandExpired: the command's id has expired, so the shard did not execute it. If the client has sent the same
	// command before, it may have been executed then. To find out, look up the hold or order that it would have
	// created.
	CommandExpired Outcome = 2
	// CommandIDInFuture: the expiry time in the command's id is more than CommandValidityMax ahead of the hold clock.
	// The command was not executed. Retry with a new id, computed from the clock reading that came with the result.
	CommandIDInFuture Outcome = 3
	// CommandReused: a different command has already used this id or idempotency key. This command was not executed.
	CommandReused Outcome = 4
	// DedupTableFull: the deduplication table, in which the shard keeps recent outcomes to answer retries, is full. The
	// command was not executed. Retry later.
	DedupTableFull Outcome = 5
	// UpgradePending: the command uses a new feature that stays disabled until an operator has finalized the cluster's
	// rolling upgrade. The command was not executed.
	UpgradePending Outcome = 170

	// EventUnknown: the event does not exist on this shard.
	EventUnknown Outcome = 10
	// EventNotOpen: the event is not on sale yet.
	EventNotOpen Outcome = 11
	// EventPaused: the event's sale is paused, so no new holds are possible.
	EventPaused Outcome = 12
	// EventClosed: the event's sale has ended.
	EventClosed Outcome = 13
	// EventChanged: the command edits an outdated version of the event, or took its seats' indexes from one; someone
	// else has changed the event in the meantime.
	EventChanged Outcome = 14
	// EventConflict: the edit to the event would remove existing seats, or change a setting that cannot be changed,
	// such as the currency.
	EventConflict Outcome = 15
	// EventInvalid: a value of the command does not fit the event, such as a new date in the past. The result names the
	// field and the reason.
	EventInvalid Outcome = 17
	// ConfirmationRequired: the change of the event affects people who have tickets, and the command does not confirm
	// it. The result names the field and the reason.
	ConfirmationRequired Outcome = 18
	// EventsFull: the shard, or the cluster's list of events, has reached its maximum number of events.
	EventsFull Outcome = 16
	// EventMigrated: the event has migrated to another shard, or is migrating. Send a new command to the shard that the result
	// names. During the migration, that can be the same shard again.
	EventMigrated Outcome = 180
	// EventNotMigratable: the event's show cannot migrate to another shard, because the sale of a date is open, refunds are
	// outstanding, it has more than 250,000 holds and orders, or its ballot has entries that can still get seats.
	EventNotMigratable Outcome = 181
	// EventOffloaded: the event's show is finished and has left the nodes' memory. The command was not executed. The leader
	// now reloads the event, and the Go client repeats the command with the same id.
	EventOffloaded Outcome = 182
	// EventNotFinished: the event's show cannot leave memory. A date is not over or has pending work, such as a refund or a
	// dispute, or the show has more than 500,000 orders and ballot entries, or 2 GiB of data.
	EventNotFinished Outcome = 183
	// KeysFull: the cluster already stores the maximum number of public keys of frontends (see FrontendKey).
	KeysFull Outcome = 130
	// UsersFull: the cluster has the maximum number of staff users, or of organizations.
	UsersFull Outcome = 131
	// NotAnOwner: the user who sent the command was no longer an owner of the organization when it was executed.
	NotAnOwner Outcome = 139
	// ProfileChanged: the command edits an outdated version of an organization's profile.
	ProfileChanged Outcome = 171
	// BankRecordChanged: the command edits an outdated version of a bank entry, or a refund is in another file.
	BankRecordChanged Outcome = 177
	// CustomerChanged: someone else has changed the consent in a customer's record since the sender read it.
	CustomerChanged Outcome = 134
	// CustomersFull: the organization or the cluster has the maximum number of customers' records.
	CustomersFull Outcome = 135
	// InvitationUnknown: the address has no invitation, or it has expired.
	InvitationUnknown Outcome = 172
	// WebhookUnknown: the organization has no such webhook.
	WebhookUnknown Outcome = 173
	// VenueUnknown: the organization has no such saved venue.
	VenueUnknown Outcome = 176
	// PlanChanged: someone else has saved or deleted the seating plan since the sender read it.
	PlanChanged Outcome = 231
	// NameTaken: another show has reserved the name of a new event or of its show. Or the organization has another API
	// key of this name, or another webhook with this URL.
	NameTaken Outcome = 175
	// OrganizationFull: there is no room for more of an organization's translations, invitations, webhooks or venues.
	OrganizationFull Outcome = 174
	// ImagesFull: the shard stores the maximum number of event images.
	ImagesFull Outcome = 133
	// CodesFull: the event has the maximum number of access codes, which admit buyers to a presale.
	CodesFull Outcome = 132

	// The queue is an event's waiting room. Visitors who join it before a cut-off time are put in random order by a
	// lottery, the draw. A visitor who reaches the front gets a turn: a limited time to enter the shop. Entering starts
	// a session, in which the visitor may hold seats.

	// QueueNotOpen: the event has no queue, or the queue has not opened yet. The result says when to retry, if that is
	// known.
	QueueNotOpen Outcome = 70
	// QueueEnded: the queue has been closed permanently.
	QueueEnded Outcome = 71
	// QueueConflict: the queue's state does not allow the command. Examples are opening the queue twice, and running
	// the draw before its scheduled time.
	QueueConflict Outcome = 72
	// QueueNotDrawn: the draw has not taken place yet, so no visitor can be admitted.
	QueueNotDrawn Outcome = 73
	// QueuePaused: the queue is paused; positions do not change.
	QueuePaused Outcome = 74
	// QueueFull: no more visitors can join the queue.
	QueueFull Outcome = 75
	// BeaconPending: the draw is still waiting for its random value from a beacon, a public randomness service such as
	// drand. Retry with that value, or after the time limit for waiting has passed.
	BeaconPending Outcome = 76
	// BeaconInvalid: the command's random value for the draw is not the one that the public randomness service (the
	// beacon) signed and published at the announced time.
	BeaconInvalid Outcome = 77
	// QueueProofInvalid: the proof that the visitor received on joining the queue is invalid.
	QueueProofInvalid Outcome = 78
	// QueueEntryUsed: this visitor has already bought tickets or left the queue.
	QueueEntryUsed Outcome = 79
	// TurnPending: it is not this visitor's turn yet. The result contains the visitor's position, and how far the queue
	// has advanced.
	TurnPending Outcome = 80
	// TurnMissed: the visitor did not enter the shop before their turn ended. The result contains their new position in
	// the queue.
	TurnMissed Outcome = 81
	// TurnDeferred: the visitor's network has had its share of turns or of tickets, and people from other networks wait. The
	// result contains the visitor's new position.
	TurnDeferred Outcome = 37
	// SessionsFull: the shop already has the maximum number of visitors. This visitor keeps their turn and can retry.
	SessionsFull Outcome = 82
	// SessionRequired: the event has a waiting room, and the buyer has not been admitted to the shop. The buyer must
	// wait for a turn first.
	SessionRequired Outcome = 83

	// CodeRequired: only buyers with an access code, or whose email address was invited, may buy in the current phase
	// of the sale, such as a presale.
	CodeRequired Outcome = 110
	// CodeInvalid: the event has no such access code, it was revoked, or it belongs to another phase of the sale.
	CodeInvalid Outcome = 111
	// CodeUsedUp: the access code has reached its maximum number of uses.
	CodeUsedUp Outcome = 112

	// SelectionInvalid: the command names a seat, section, tier or allocation that the event does not have, names a
	// seat twice, or selects nothing.
	SelectionInvalid Outcome = 20
	// HoldTooLarge: the command asks for more seats than the event allows in one hold.
	HoldTooLarge Outcome = 21
	// HoldUnknown: the hold does not exist, or was released or expired too long ago to be remembered.
	HoldUnknown Outcome = 22
	// HoldExpired: the hold's deadline passed before the command, and its seats were released.
	HoldExpired Outcome = 23
	// HoldReleased: the hold was released before the command.
	HoldReleased Outcome = 24
	// HoldNotYours: the hold belongs to another buyer.
	HoldNotYours Outcome = 25
	// HoldInPayment: the buyer has started to pay, so the hold cannot be changed until that payment is cancelled.
	HoldInPayment Outcome = 26
	// HoldAlreadySold: the hold has become an order.
	HoldAlreadySold Outcome = 27
	// HoldNotExtendable: the hold has already been extended, the event allows no extension, or the hold's network has more
	// unpaid tickets than its allowance while others wait.
	HoldNotExtendable Outcome = 28

	// BuyerHasHold: the buyer already has a hold for this event. The result contains its id.
	BuyerHasHold Outcome = 30
	// BuyerCoolingDown: the buyer recently held seats without buying them, and must wait before holding seats again.
	// The result says when to retry.
	BuyerCoolingDown Outcome = 31
	// BuyerOverLimit: the buyer would exceed the event's limit of tickets per buyer. The result says how many more are
	// allowed.
	BuyerOverLimit Outcome = 32
	// MailboxOverLimit: with the show's other orders for this mailbox, the buyer would exceed the limit per person.
	MailboxOverLimit Outcome = 33
	// CardOverLimit: with the show's other orders paid with this card, the buyer would exceed the limit per person.
	// The shard voids the payment.
	CardOverLimit Outcome = 34
	// BuyerBanned: staff have banned a group to which the buyer belongs: see Banned. The shard voids a payment.
	BuyerBanned Outcome = 35
	// MailboxHasEntry: another buyer with the same mailbox has entered the ballot, or is on the waitlist.
	MailboxHasEntry Outcome = 36
	// NetworkAtLimit: the buyer's IP network has as many tickets as it may have now: its share while other networks wait, or
	// as many unpaid ones as it may hold at once.
	NetworkAtLimit Outcome = 39
	// TierLimit: the order would have more tickets of a tier than one person may have.
	TierLimit Outcome = 29
	// DecisionsFull: staff have decided about DecisionsMax groups on this date.
	DecisionsFull Outcome = 38
	// AddresseesFull: the event keeps as many invoices of erased buyers as it can.
	AddresseesFull Outcome = 144
	// NotesFull: the purchase has had NotesPerPurchaseMax notes.
	NotesFull Outcome = 250
	// MetadataFull: the Metadata of the purchase would exceed its limits.
	MetadataFull Outcome = 246
	// NoteUnknown: the purchase has never had a note with this number, or its buyer was erased.
	NoteUnknown Outcome = 251
	// BuyerStillNeeded: the purchase has a ticket, an outstanding refund or a pending change on a later or upcoming date.
	BuyerStillNeeded Outcome = 252

	// RenewalNotOpen: the event has no renewal, or its deadline has passed.
	RenewalNotOpen Outcome = 210
	// RightNotOpen: a ticket has no first right in the event, or that was claimed or declined.
	RightNotOpen Outcome = 211
	// RightInPayment: an earlier claim has the seat of a first right, and its payment or bank transfer has begun.
	RightInPayment Outcome = 212

	// BallotOnly: the current phase is a ballot, so buyers can neither choose seats nor join the waitlist.
	BallotOnly Outcome = 86
	// BallotNotOpen: the event has no such ballot now: none that takes entries, or none that waits for its draw.
	BallotNotOpen Outcome = 87
	// BallotFull: the ballot has as many entries as it can have.
	BallotFull Outcome = 88
	// SeatingPlanSealed: a ballot is between its close and its result, so its seats and codes cannot be taken or changed.
	SeatingPlanSealed Outcome = 89

	// WaitlistNotNeeded: the visitor cannot join the waitlist for returned tickets, because matching seats are still on
	// sale. They should wait for their turn in the queue instead.
	WaitlistNotNeeded Outcome = 84
	// WaitlistFull: the event's waitlist is full.
	WaitlistFull Outcome = 85

	// SeatRestricted: a selected seat is blocked, or is set aside for a group that the buyer is not part of.
	SeatRestricted Outcome = 40
	// SeatSold: a selected seat is sold.
	SeatSold Outcome = 41
	// SeatInPayment: another buyer is paying for a selected seat; it may become available again.
	SeatInPayment Outcome = 42
	// SeatHeld: another buyer holds a selected seat; it may become available again.
	SeatHeld Outcome = 43
	// NotEnough: not enough matching seats are available; some are held or in payment and may become available again.
	NotEnough Outcome = 44
	// SoldOut: not enough matching seats are left, and none can become available, because none is held or in payment.
	SoldOut Outcome = 45
	// WishUnmet: no available seats fit the wish. Refusal.Choices has the nearest things that are available.
	WishUnmet Outcome = 193
	// SearchTooLong: the search for seats would take more work than one command may. Only a seating plan with many thousands of
	// sections, tiers or aisles gets there. A request for one section, or for specific seats, takes less.
	SearchTooLong Outcome = 194
	// SearchDeferred: long searches for seats have used up the organization's share of the log entry. The command was not
	// executed. The Go client repeats it with the same id.
	SearchDeferred Outcome = 195
	// SeatOrphaned: the selection would leave a single available seat between taken ones, although other seats are available
	// that leave no such gap.
	SeatOrphaned Outcome = 46
	// BoxIsWhole: the selection has only some seats of a section that is sold only whole.
	BoxIsWhole Outcome = 235

	// PriceTypeLimit: the order would have more tickets of one price type, such as child tickets, than the event
	// allows.
	PriceTypeLimit Outcome = 47
	// PriceOutOfRange: the chosen price is outside the ticket's range, or the ticket has a fixed price.
	PriceOutOfRange Outcome = 125
	// DonationNotAllowed: the event takes no donation of this amount, or the sale is by invoice or complimentary.
	DonationNotAllowed Outcome = 126
	// NoDonationToRefund: the purchase has no donation, or it has gone back.
	NoDonationToRefund Outcome = 127
	// WheelchairLimit: the order would have more wheelchair spaces than the event allows.
	WheelchairLimit Outcome = 48
	// CompanionAlone: the order would have a companion seat without a wheelchair space, or more than three for each.
	CompanionAlone Outcome = 49
	// AddOnUnavailable: an add-on (such as parking) is not available in the requested quantity.
	AddOnUnavailable Outcome = 140

	// AttemptStale: the command is about a payment attempt that is not the hold's current one, or the hold has none.
	AttemptStale Outcome = 50
	// AmountMismatch: the command's amount or currency differs from the hold's total.
	AmountMismatch Outcome = 51
	// PaymentReused: the provider's payment id already belongs to another order.
	PaymentReused Outcome = 52
	// PaymentRequired: the command tries to sell the hold without a payment, but its total is not zero.
	PaymentRequired Outcome = 53

	// PaymentsPaused: the shard was restored from a backup. No payment can start until its records have been reconciled
	// with the payment provider's.
	PaymentsPaused Outcome = 90
	// AttemptOver: this payment attempt was cancelled or has failed, so it cannot be used to buy the seats.
	AttemptOver Outcome = 91
	// AttemptsExhausted: the hold has reached AttemptsMax payment attempts.
	AttemptsExhausted Outcome = 92
	// AmountTooSmall: the total is below the payment provider's minimum.
	AmountTooSmall Outcome = 93
	// PromoUnknown: the event has no such promotion code.
	PromoUnknown Outcome = 94
	// PromoUsedUp: the promotion code has reached its maximum number of uses.
	PromoUsedUp Outcome = 95
	// PaymentAccountMismatch: the payment's mode (live or test) or its provider account differs from the one configured
	// for the event.
	PaymentAccountMismatch Outcome = 96
	// PaymentUnknown: the shard has no record of this payment.
	PaymentUnknown Outcome = 97
	// PaymentInUse: the command reports a payment as unmatched (belonging to no order), but the payment does belong to
	// an order, or to a hold that is being paid for.
	PaymentInUse Outcome = 98
	// InvoiceRefused: the event does not allow sale by invoice.
	InvoiceRefused Outcome = 99
	// InvoiceNotOpen: the order has no invoice that waits for its payment.
	InvoiceNotOpen Outcome = 218
	// OrderUnknown: the order does not exist.
	OrderUnknown Outcome = 100
	// OrderNotPaid: the order has no captured payment to refund.
	OrderNotPaid Outcome = 101
	// OrderDisputed: the buyer's bank disputes the payment; refunds are not possible until the dispute ends.
	OrderDisputed Outcome = 102
	// DisputesFull: the payment has DisputesMax other disputes.
	DisputesFull Outcome = 113
	// SeatNotInOrder: a seat does not belong to the order, or was refunded already.
	SeatNotInOrder Outcome = 103
	// EffectNotFound: the effect (a background task such as a capture or refund) was already completed or replaced.
	EffectNotFound Outcome = 104
	// RestoreEpochStale: the shard has been restored from a backup, but the command refers to an earlier restore (see
	// RestoreEpoch).
	RestoreEpochStale Outcome = 105

	// OrderWithoutEmail: the order has no email address to send a message to.
	OrderWithoutEmail Outcome = 106
	// RefundPending: the command must wait for the result of a refund that is still being retried, or that the bank has
	// not completed yet.
	RefundPending Outcome = 107
	// RefundTooLarge: the amount to refund is more than what is left of the order's payment.
	RefundTooLarge Outcome = 108
	// LedgerFull: the order's ledger has LedgerEntriesMax entries, and takes no more refunds without a ticket. Or the order
	// has PaymentsPerOrderMax payments.
	LedgerFull Outcome = 109
	// ReturnNotAllowed: the buyer asked to return tickets, after a postponement or for resale, but may not. The event does
	// not allow it, the return period is over, the order was not paid through the payment provider, a friend has the
	// ticket, or it was returned ReturnsPerTicketMax times.
	ReturnNotAllowed Outcome = 150

	// ScanNotFound: the event has no scan with this id.
	ScanNotFound Outcome = 190
	// ScanIDReused: a scan of another ticket, or in the other direction, has this id.
	ScanIDReused Outcome = 191
	// ScansFull: the ticket or the event has too many scans: see ScansPerTicketMax.
	ScansFull Outcome = 192
	// TransferEnded: the order has no such transfer, or the transfer was cancelled or has expired. For a withdrawal: the friend
	// has accepted it.
	TransferEnded Outcome = 201
	// TicketChanged: the ticket has another version than the command names, so it may have changed hands.
	TicketChanged Outcome = 202
	// TransferNotAllowed: the event does not allow transferring tickets, or its deadline has passed.
	TransferNotAllowed Outcome = 203
	// TicketNotValid: the ticket's status is not TicketValid.
	TicketNotValid Outcome = 204
	// TicketUsed: the ticket has entered, even if it has left again. Scans that were undone do not count.
	TicketUsed Outcome = 205
	// TransferAlreadyPending: the ticket has a transfer that is still pending.
	TransferAlreadyPending Outcome = 206
	// TransferLimit: the ticket has had TransfersPerTicketMax transfers.
	TransferLimit Outcome = 207
	// ReturnTooEarly: the order's payment is not captured yet, so it could still fail.
	ReturnTooEarly Outcome = 208
	// ReturnUnsellable: the public could not buy the ticket's seat, so its buyer would wait for a refund in vain.
	ReturnUnsellable Outcome = 209
	// GameNotCovered: the season ticket is not for this game, or the game is cancelled or over.
	GameNotCovered Outcome = 164
	// SeasonTicketUnpaid: the season ticket's payment is not captured, or its invoice is open, so no share can leave its order.
	SeasonTicketUnpaid Outcome = 165
	// ChangeNotAllowed: the order cannot change in this way. A friend holds one of the tickets, the new tickets are not as
	// many, the dates differ in their currency, or the order has had too many changes. For a buyer: the event does not allow
	// it now, or the difference could not be paid or refunded online.
	ChangeNotAllowed Outcome = 151
	// ReseatChangesDays: a new seat is for other days of the festival than the old one. That takes an exchange.
	ReseatChangesDays Outcome = 152
	// RefundUnknown: the order has no such refund, or it has already been completed.
	RefundUnknown Outcome = 153
	// PaymentFixed: the order has no such manual payment, it was corrected before, or money has gone back since.
	PaymentFixed Outcome = 154
	// AccountDisconnected: the organizer has disconnected the event's payment account, so no worker can send the refund.
	AccountDisconnected Outcome = 155
	// RefundOwed: a manual refund finds nothing left to refund, but an earlier refund is due or has failed. MarkRefunded
	// records its payout.
	RefundOwed Outcome = 156
	// HoldHasPaymentLink: the hold can only be paid through its link, for the link's amount, or end with it.
	HoldHasPaymentLink Outcome = 240
	// PaymentLinkLimit: the event has PaymentLinksMax open links, or the link was emailed PaymentLinkEmailsMax times.
	PaymentLinkLimit Outcome = 241
	// NoFeesToRefund: the open tickets of the purchase had no fees, or those are refunded already.
	NoFeesToRefund Outcome = 242
	// VoucherRefundIsWhole: the refund of a voucher names an amount.
	VoucherRefundIsWhole Outcome = 120
	// VoucherReserved: a checkout has reserved a part of the voucher that is to be refunded.
	VoucherReserved Outcome = 121
	// VoucherShopStaysOpen: the sale of a voucher shop can be paused, but not closed.
	VoucherShopStaysOpen Outcome = 122
	// BankTransferUnavailable: the event does not offer a bank transfer for this hold now.
	BankTransferUnavailable Outcome = 243
	// HoldAwaitsTransfer: the hold's seats and price are fixed for a bank transfer.
	HoldAwaitsTransfer Outcome = 244
	// MailboxHasTransfer: the mailbox has an unpaid bank transfer for the show.
	MailboxHasTransfer Outcome = 245

	// VoucherNotAccepted: vouchers cannot pay for a voucher or a change, or beside a card that is captured later.
	VoucherNotAccepted Outcome = 114
	// HoldInBasket: the hold is paid, and takes vouchers, through the first hold of its basket.
	HoldInBasket Outcome = 219
	// BasketMismatch: the basket has the date already, or one payment cannot buy both holds: one is an offer, a change, in another
	// basket or has vouchers, or the dates differ in currency or payment account.
	BasketMismatch Outcome = 220
	// BasketFull: the basket would have more than BasketDatesMax dates, or more than UnitsPerOrderMax tickets and add-ons.
	BasketFull Outcome = 221
	// TurnBuysOneDate: two dates of the basket share a waiting room.
	TurnBuysOneDate Outcome = 222
	// NotForBasket: a basket takes no invoice or payment link, and no payment that is captured later.
	NotForBasket Outcome = 223
	// VoucherLimit: the hold has VouchersPerHoldMax vouchers, or the event VoucherUsesMax.
	VoucherLimit Outcome = 115
	// VoucherUnusable: the voucher is unknown, is not valid for this event or now, or lacks the amount.
	VoucherUnusable Outcome = 116
	// CreditUnavailable: the refund cannot be credit, because its money is on its way back, is not captured, or is disputed.
	CreditUnavailable Outcome = 117

	// SeatTaken: the command cannot block or unblock a seat, or reseat an order to it, because the seat is held or sold.
	// The result names the seat.
	SeatTaken Outcome = 60
)

// Outcomes lists all outcomes in order of precedence: if several refusals apply to a command, it gets the first.
func Outcomes() []Outcome {
	return []Outcome{
		OK, CommandExpired, CommandIDInFuture, CommandReused, DedupTableFull, UpgradePending, EventUnknown,
		EventNotOpen, EventPaused, EventClosed, EventChanged, EventConflict, EventInvalid, ConfirmationRequired,
		EventsFull, KeysFull, NotAnOwner, ProfileChanged, BankRecordChanged, InvitationUnknown, WebhookUnknown,
		VenueUnknown, PlanChanged, NameTaken, CustomerChanged, CustomersFull,
		OrganizationFull, UsersFull, ImagesFull, CodesFull, EventMigrated, EventNotMigratable, EventOffloaded,
		EventNotFinished, RenewalNotOpen, RightNotOpen, RightInPayment,
		BallotOnly, BallotNotOpen, QueueNotOpen, QueueEnded, QueueConflict, QueueNotDrawn,
		QueueFull, BeaconPending, BeaconInvalid,
		QueueProofInvalid, QueueEntryUsed, TurnPending, TurnDeferred, TurnMissed, QueuePaused, SessionsFull,
		SessionRequired, CodeRequired, CodeInvalid, CodeUsedUp, SelectionInvalid, HoldTooLarge, HoldUnknown,
		HoldExpired, HoldReleased, HoldNotYours, HoldInPayment, HoldAlreadySold, HoldHasPaymentLink,
		HoldAwaitsTransfer, HoldInBasket, BasketMismatch, BasketFull, TurnBuysOneDate, NotForBasket,
		BankTransferUnavailable, HoldNotExtendable, BuyerHasHold,
		BuyerCoolingDown, BuyerOverLimit, BallotFull, SeatingPlanSealed, SearchDeferred, WaitlistNotNeeded, WaitlistFull,
		SearchTooLong,
		SeatRestricted, SeatSold, SeatInPayment, SeatHeld, NotEnough, SoldOut, WishUnmet, BoxIsWhole, SeatOrphaned,
		AddOnUnavailable, WheelchairLimit, CompanionAlone, PriceTypeLimit, TierLimit, PriceOutOfRange, NetworkAtLimit,
		DonationNotAllowed, NoDonationToRefund,
		AttemptStale, AmountMismatch, PaymentReused, PaymentRequired, PaymentsPaused,
		AttemptOver, AttemptsExhausted, AmountTooSmall, VoucherNotAccepted, VoucherLimit, VoucherUnusable,
		PromoUnknown, PromoUsedUp, PaymentAccountMismatch, PaymentUnknown,
		PaymentInUse, InvoiceRefused, BuyerBanned, MailboxHasEntry, MailboxOverLimit, CardOverLimit, MailboxHasTransfer, DecisionsFull,
		OrderUnknown, InvoiceNotOpen, PaymentFixed, RefundUnknown, OrderNotPaid, OrderDisputed, DisputesFull,
		SeatNotInOrder, EffectNotFound, RestoreEpochStale, OrderWithoutEmail, AccountDisconnected, RefundPending, CreditUnavailable,
		RefundTooLarge, LedgerFull, RefundOwed, AddresseesFull, NotesFull, NoteUnknown, MetadataFull,
		BuyerStillNeeded, NoFeesToRefund, VoucherRefundIsWhole,
		VoucherReserved, VoucherShopStaysOpen, PaymentLinkLimit,
		ReturnNotAllowed, ScanNotFound, ScanIDReused, ScansFull, TransferEnded, TicketChanged, TransferNotAllowed,
		TicketNotValid, TicketUsed, TransferAlreadyPending, TransferLimit, GameNotCovered, SeasonTicketUnpaid,
		ReturnTooEarly, ReturnUnsellable, ChangeNotAllowed,
		ReseatChangesDays, SeatTaken,
	}
}

// outcomeText holds what Outcome.String and Outcome.Error return.
type outcomeText struct{ name, message string }

var outcomeTexts = map[Outcome]outcomeText{
	OK: {"ok", "done"},
	CommandExpired: {
		"command_expired",
		"the command arrived after it expired and was not executed this time; an earlier attempt may have been executed: check that before you create a new command",
	},
	CommandIDInFuture: {
		"command_id_in_future",
		"the command's validity reaches too far into the future; it was not executed: create a new id with the clock in this answer",
	},
	CommandReused: {
		"command_reused",
		"the command id was used before with other contents; this command was not executed: create a new id",
	},
	DedupTableFull: {
		"dedup_table_full",
		"the deduplication table of the shard is full; nothing was changed: try again in a moment",
	},
	UpgradePending: {
		"upgrade_pending",
		"this needs a newer cluster version; nothing was changed: an operator must run holdfast cluster upgrade finalize",
	},
	EventUnknown: {"event_unknown", "the event does not exist on this shard"},
	EventNotOpen: {"event_not_open", "the event is not on sale yet; no seats were reserved"},
	EventPaused:  {"event_paused", "the sale is paused; no seats were reserved: try again when it resumes"},
	EventClosed:  {"event_closed", "the sale has ended"},
	EventChanged: {
		"event_changed",
		"the event was changed in the meantime; nothing was changed: read it again and repeat your change",
	},
	EventConflict: {
		"event_conflict",
		"the change is not possible now, or seats or payments depend on what it changes; nothing was changed",
	},
	EventInvalid: {"event_invalid", "a value is not valid for this event; nothing was changed"},
	ConfirmationRequired: {
		"confirmation_required",
		"the change affects people who have tickets; nothing was changed: repeat it with a confirmation",
	},
	EventsFull: {
		"events_full",
		"the shard has no room for another event; nothing was changed: an operator can offload finished events with holdfast event offload, or add a shard with holdfast cluster shards add",
	},
	EventMigrated: {
		"event_migrated",
		"the event has migrated to another shard, or is migrating; nothing was changed: send a new command to the shard in this answer",
	},
	EventNotMigratable: {
		"event_not_migratable",
		"a date of the show is on sale, refunds are outstanding, or the show has a ballot with entries or more than 250,000 orders; nothing was changed: pause the sale of each date, and see holdfast payments status",
	},
	EventOffloaded: {
		"event_offloaded",
		"the event is being reloaded from disk; nothing was changed: repeat the command in a moment",
	},
	EventNotFinished: {
		"event_not_finished",
		"a date of the show is not over or has pending work or an open dispute, or the show has more than 500,000 orders or 2 GiB of data; it stays in memory: see holdfast payments status",
	},
	ImagesFull: {
		"images_full",
		"the unfinished events of the shard have the maximum number of different images; the event has none now: use the image of another event, or ask an operator to migrate it with holdfast event migrate",
	},
	NotAnOwner: {"not_an_owner", "you are no longer an owner of the organization; nothing was changed"},
	ProfileChanged: {
		"profile_changed",
		"someone else has changed the organization's profile in the meantime; nothing was changed: read it again",
	},
	CustomerChanged: {
		"customer_changed",
		"someone else has changed this customer's consent in the meantime; nothing was changed: try again",
	},
	CustomersFull: {
		"customers_full",
		"there is no room for more customers' records; nothing was changed: erase customers who have left",
	},
	BankRecordChanged: {
		"bank_record_changed",
		"someone else has worked on these bank entries or refunds in the meantime; nothing is booked twice: look again, and repeat what is missing",
	},
	InvitationUnknown: {
		"invitation_unknown",
		"this invitation has expired, or was withdrawn; ask an owner for a new one",
	},
	NameTaken: {
		"name_taken",
		"another event, show or API key has this name, or another webhook this URL; nothing was changed",
	},
	WebhookUnknown: {"webhook_unknown", "the organization has no such webhook; nothing was changed"},
	VenueUnknown:   {"venue_unknown", "the organization has no such saved venue; nothing was changed"},
	PlanChanged: {
		"plan_changed",
		"someone else has saved or deleted this seating plan in the meantime; nothing was changed: read it again",
	},
	OrganizationFull: {
		"organization_full",
		"the organization has reached its limit for these; nothing was changed: remove those that it no longer needs",
	},
	UsersFull: {
		"users_full",
		"the cluster has the maximum number of users or organizations; nothing was changed: remove users who have left",
	},
	CodesFull: {
		"codes_full",
		"the event has the maximum number of access codes; nothing was changed: let several people share a code by raising its uses",
	},
	KeysFull: {
		"keys_full",
		"the maximum number of frontend keys is reached, so other frontends cannot verify yours: revoke a key, or wait until one expires",
	},
	SelectionInvalid: {
		"selection_invalid",
		"the event has no such seat, section, tier or allocation, or a seat was named twice; no seats were reserved",
	},
	HoldTooLarge: {
		"hold_too_large",
		"more seats than one hold of this event may have; no seats were reserved: choose fewer",
	},
	HoldUnknown:  {"hold_unknown", "the hold does not exist"},
	HoldExpired:  {"hold_expired", "the hold expired and its seats were released; nothing was charged"},
	HoldReleased: {"hold_released", "the hold was released, and its seats are available again"},
	HoldNotYours: {"hold_not_yours", "the hold belongs to another buyer"},
	HoldInPayment: {
		"hold_in_payment",
		"the hold is in payment: cancel the payment to change or release its seats",
	},
	HoldAlreadySold:   {"hold_already_sold", "the hold has become an order"},
	HoldNotExtendable: {"hold_not_extendable", "the hold cannot be extended any further; its deadline stays"},
	BuyerHasHold: {
		"buyer_has_hold",
		"you already have an open hold for this event: release it, pay for it, or swap its seats",
	},
	BuyerCoolingDown: {
		"buyer_cooling_down",
		"your last hold ended without a purchase: try again at the time given in the response",
	},
	BuyerOverLimit: {
		"buyer_over_limit",
		"more seats than one buyer may have for this event; no seats were reserved",
	},
	MailboxOverLimit: {"mailbox_over_limit",
		"with the other orders for this email address, these are more tickets than one person may have; nothing was charged"},
	CardOverLimit: {"card_over_limit",
		"with the other orders paid with this card, these are more tickets than one person may have; nothing is charged"},
	BuyerBanned: {"buyer_banned",
		"the organizer has excluded you from this sale; nothing is charged: if that is a mistake, contact the organizer"},
	MailboxHasEntry: {"mailbox_has_entry",
		"this email address, or a variant of it, already has an entry; no other was made: use that entry"},
	AddresseesFull: {"addressees_full", "the event keeps as many invoices of erased buyers as it can; nothing was erased: save them, and ask the operator to erase with --erase-invoices"},
	MetadataFull:   {"metadata_full", "the purchase would have more than 50 keys or 4,096 bytes of metadata; nothing was changed"},
	NotesFull:      {"notes_full", "the purchase has had the maximum number of notes, removed ones included; this one was not saved"},
	NoteUnknown:    {"note_unknown", "the purchase has no note with this number; nothing was changed"},
	BuyerStillNeeded: {"buyer_still_needed",
		"another date of the show still needs the buyer; nothing was erased: erase them with that date"},
	DecisionsFull: {"decisions_full",
		"the event has the maximum number of decisions about groups; nothing was changed: clear one that you no longer need"},
	NetworkAtLimit: {"network_at_limit",
		"people on your network have as many tickets as it may have at the moment; no seats were reserved: try again, or join the waitlist"},
	TierLimit: {"tier_limit", "these are more tickets of one type than a person may have; no seats were reserved: choose fewer"},
	TurnDeferred: {"turn_deferred",
		"many people on your network have had their turn, so others go first; you have a new position and will be called again"},
	SeatRestricted: {"seat_restricted", "a selected seat is not available to you; no seats were reserved"},
	SeatSold:       {"seat_sold", "a selected seat is sold; no seats were reserved"},
	SeatInPayment: {
		"seat_in_payment",
		"another buyer is paying for a selected seat, which may become available again; no seats were reserved",
	},
	SeatHeld: {
		"seat_held",
		"another buyer holds a selected seat, which may become available again; no seats were reserved",
	},
	NotEnough: {
		"not_enough",
		"no matching seats are available now, but some may become available; no seats were reserved",
	},
	SoldOut: {"sold_out", "no matching seats are left; no seats were reserved"},
	SearchTooLong: {"search_too_long",
		"the seating plan has too many parts for this search; no seats were reserved: choose a section, or seats on the map"},
	SearchDeferred: {"search_deferred",
		"the shard is busy with other long searches for this organization; no seats were reserved: try again in a moment"},
	WishUnmet:  {"wish_unmet", "no available seats fit the wish; no seats were reserved: choose other seats"},
	BoxIsWhole: {"box_is_whole", "this section is sold only whole; no seats were reserved: choose all of its seats"},
	SeatOrphaned: {
		"seat_orphaned",
		"the choice would leave a single seat between taken ones; no seats were reserved: take the alternative or choose other seats",
	},
	AddOnUnavailable: {
		"add_on_unavailable",
		"not enough of this add-on is left; nothing was changed: choose fewer, or continue without it",
	},
	PriceTypeLimit: {
		"price_type_limit",
		"more tickets at this price than an order may have; the prices of your seats stay as they were",
	},
	PriceOutOfRange: {
		"price_out_of_range",
		"this price cannot be chosen for these tickets; nothing was changed: choose one between the minimum and the maximum",
	},
	DonationNotAllowed: {
		"donation_not_allowed",
		"this donation is above the event's maximum, or the sale is by invoice or complimentary; nothing was changed",
	},
	NoDonationToRefund: {"no_donation_to_refund", "the order has no donation, or it has gone back already; nothing was refunded"},
	WheelchairLimit: {
		"wheelchair_limit",
		"more wheelchair spaces than one order may have; no seats were reserved: choose fewer, or ask the organizer",
	},
	CompanionAlone: {
		"companion_alone",
		"companion seats are sold only with a wheelchair space, at most three for each; no seats were reserved",
	},
	AttemptStale:    {"attempt_stale", "this payment attempt is not the current one; it bought nothing"},
	AmountMismatch:  {"amount_mismatch", "amount or currency differ from the hold's total; nothing was sold"},
	PaymentReused:   {"payment_reused", "the payment belongs to another order; nothing was sold"},
	PaymentRequired: {"payment_required", "the hold has a price and no payment was started; nothing was sold"},
	QueueNotOpen:    {"queue_not_open", "the event has no open queue now"},
	QueueEnded:      {"queue_ended", "the queue is permanently closed"},
	QueueConflict:   {"queue_conflict", "the queue's current state does not allow this; nothing was changed"},
	QueueNotDrawn: {
		"queue_not_drawn",
		"the order of the queue is not drawn yet; you keep your entry: come back after the draw",
	},
	QueuePaused: {
		"queue_paused",
		"the queue is paused; you keep your position: come back when it resumes",
	},
	QueueFull: {"queue_full", "the queue is full; you did not join: try again later"},
	BeaconPending: {
		"beacon_pending",
		"the public randomness for the draw is not published yet; nothing was drawn",
	},
	BeaconInvalid:     {"beacon_invalid", "this is not the randomness that the draw waits for; nothing was drawn"},
	QueueProofInvalid: {"queue_proof_invalid", "the queue has no such entry; nothing was changed"},
	QueueEntryUsed: {
		"queue_entry_used",
		"this queue entry was used: you have bought tickets or left the queue",
	},
	TurnPending: {"turn_pending", "it is not your turn yet; you keep your position"},
	TurnMissed: {
		"turn_missed",
		"you missed your turn; you have a new position a little further back and will be called again",
	},
	SessionsFull: {
		"sessions_full",
		"the maximum number of visitors is choosing seats; your turn stays valid: try again in a moment",
	},
	SessionRequired: {"session_required", "the event has a queue; no seats were reserved: wait for your turn"},
	CodeRequired: {
		"code_required",
		"only invited buyers can buy at the moment; no seats were reserved: enter your access code, or come back when the general sale opens",
	},
	CodeInvalid:       {"code_invalid", "this access code is not currently valid for this event; no seats were reserved"},
	CodeUsedUp:        {"code_used_up", "this access code has already been used; no seats were reserved"},
	WaitlistNotNeeded: {"waitlist_not_needed", "matching seats are available: wait for your turn in the queue"},
	WaitlistFull:      {"waitlist_full", "the waitlist is full; you were not added"},
	BallotOnly:        {"ballot_only", "these tickets are allocated by ballot; no seats were reserved"},
	RenewalNotOpen:    {"renewal_not_open", "the event has no renewal, or its deadline has passed; nothing was changed"},
	RightNotOpen:      {"right_not_open", "a ticket has no first right here, or it was claimed or declined; nothing was changed"},
	RightInPayment: {"right_in_payment",
		"a payment for one of these seats has begun; nothing was changed: complete it, or wait until it has ended"},
	BallotNotOpen: {"ballot_not_open", "the ballot is not open for this; nothing was changed"},
	BallotFull:    {"ballot_full", "the ballot is full; you were not entered"},
	SeatingPlanSealed: {"seating_plan_sealed",
		"the ballot is being drawn, so its seats and codes cannot change; nothing was changed: try again after the result"},
	PaymentsPaused: {
		"payments_paused",
		"payments are paused until they are reconciled after a restore; nothing was charged: try again later",
	},
	AttemptOver: {
		"attempt_over",
		"this payment attempt has ended; it bought nothing, and any money it took is refunded",
	},
	AttemptsExhausted: {"attempts_exhausted", "too many payment attempts for this hold; nothing was charged"},
	AmountTooSmall: {
		"amount_too_small",
		"the total is below the smallest amount that can be charged; nothing was charged: choose more seats, or leave out the promotion code",
	},
	PromoUnknown: {"promo_unknown", "the event has no such promotion code; nothing was charged"},
	PromoUsedUp: {
		"promo_used_up",
		"the promotion code has reached its maximum number of uses; nothing was charged",
	},
	PaymentAccountMismatch: {
		"payment_account_mismatch",
		"the payment is from another provider account, or its mode (live or test) is not the event's; nothing was sold",
	},
	PaymentUnknown: {"payment_unknown", "the payment does not exist on this shard"},
	PaymentInUse:   {"payment_in_use", "the payment belongs to a hold or an order; nothing was changed"},
	InvoiceNotOpen: {
		"invoice_not_open",
		"the order has no open invoice: it is paid or cancelled already; nothing was changed",
	},
	InvoiceRefused: {"invoice_refused", "the event does not allow sale by invoice; nothing was sold"},
	OrderUnknown:   {"order_unknown", "the order does not exist"},
	OrderNotPaid:   {"order_not_paid", "the order is not paid yet, so there is nothing to refund; nothing was refunded"},
	DisputesFull: {
		"disputes_full",
		"the payment has too many disputes; this one was not recorded: refund the order if the bank takes the money",
	},
	OrderDisputed: {
		"order_disputed",
		"the buyer's bank disputes the payment; nothing is refunded until the dispute ends",
	},
	SeatNotInOrder: {
		"seat_not_in_order",
		"a seat does not belong to the order, or was refunded before; nothing was changed",
	},
	EffectNotFound:    {"effect_unknown", "the effect does not exist: it was completed, or replaced by another"},
	RestoreEpochStale: {"restore_epoch_stale", "the shard has a later restore epoch; nothing was changed"},
	OrderWithoutEmail: {"order_without_email", "the order has no email address; nothing was sent: give an address"},
	ReturnNotAllowed: {
		"return_not_allowed",
		"these tickets cannot be returned here; they stay valid: ask the organizer",
	},
	TransferEnded: {"transfer_ended", "this transfer is no longer pending; nothing was changed"},
	TicketChanged: {"ticket_changed", "the ticket was changed in the meantime; nothing was changed: open it again"},
	TransferNotAllowed: {
		"transfer_not_allowed",
		"tickets of this event cannot be transferred, or the deadline has passed; the ticket stays with its holder",
	},
	TicketNotValid: {"ticket_not_valid", "the ticket is not valid; nothing was changed"},
	TicketUsed:     {"ticket_used", "the ticket was already used at the door; nothing was changed"},
	TransferAlreadyPending: {
		"transfer_pending",
		"the ticket already has a pending transfer; nothing was sent: cancel that transfer first",
	},
	TransferLimit: {"transfer_limit", "the ticket has reached its transfer limit; nothing was sent: ask the organizer"},
	ChangeNotAllowed: {
		"change_not_allowed",
		"a friend holds one of the tickets, the numbers of old and new tickets differ, or the event does not allow this change; nothing was changed",
	},
	ReseatChangesDays: {"reseat_changes_days",
		"a new seat is valid on different days from the old one; nothing was changed: exchange the ticket instead"},
	HoldHasPaymentLink: {"hold_has_payment_link",
		"these seats are held for a payment link; nothing was changed: pay through the link, or have the box office cancel it"},
	HoldInBasket: {"hold_in_basket", "this hold is paid together with other dates; nothing was charged: use the first hold of its basket"},
	BasketMismatch: {"basket_mismatch",
		"these tickets cannot be paid together; your seats stay held: pay for each date on its own"},
	BasketFull: {"basket_full",
		"the basket has too many dates or tickets; your seats stay held: pay for some of them, and then for the others"},
	TurnBuysOneDate: {"turn_buys_one_date",
		"a turn in the waiting room buys one date; your seats stay held: pay for them, and join the waiting room again"},
	NotForBasket: {"not_for_basket",
		"several dates must be paid at once; nothing was charged: use no invoice or payment link, or sell each date on its own"},
	VoucherNotAccepted: {"voucher_not_accepted", "a voucher cannot pay for this; nothing was charged: pay in another way"},
	VoucherLimit:       {"voucher_limit", "no more vouchers can be added now; nothing was charged: pay the rest in another way"},
	VoucherUnusable:    {"voucher_unusable", "this voucher cannot be used; nothing was charged: check its code and its balance"},
	CreditUnavailable: {"credit_unavailable",
		"this refund cannot be taken as credit now, because its money is on its way or is disputed; nothing was changed"},
	HoldAwaitsTransfer: {"hold_awaits_transfer",
		"these seats are held for a bank transfer; nothing was changed: pay it, or withdraw it"},
	BankTransferUnavailable: {"bank_transfer_unavailable",
		"a bank transfer is not possible for these seats now; nothing was changed: pay online"},
	MailboxHasTransfer: {"mailbox_has_transfer",
		"this email address has another unpaid bank transfer for the show; nothing was changed: pay or cancel that one, or pay online"},
	PaymentLinkLimit: {"payment_link_limit",
		"the event has too many open payment links, or this one was emailed too often; nothing was sent: cancel a link, or copy this one"},
	VoucherRefundIsWhole: {"voucher_refund_is_whole",
		"a refund ends a voucher and returns its whole balance; nothing was refunded: choose vouchers, and no amount"},
	VoucherShopStaysOpen: {"voucher_shop_stays_open", "a voucher shop cannot be closed for good; nothing was changed: pause its sale"},
	VoucherReserved: {"voucher_reserved",
		"a checkout has reserved a part of this voucher; nothing was refunded: try again when that has ended"},
	NoFeesToRefund: {"no_fees_to_refund", "these tickets had no fees, or their fees are refunded already; nothing was refunded"},
	RefundOwed: {"refund_owed",
		"the order has already been refunded, and its money is still owed; nothing was recorded: pay out that refund instead"},
	RefundUnknown: {"refund_unknown", "the order has no such refund, or it has already been completed; nothing was recorded"},
	PaymentFixed: {"payment_fixed",
		"staff have not recorded this payment, it has already been corrected, or it cannot be reversed because money has since been paid back; nothing was changed"},
	AccountDisconnected: {"account_disconnected",
		"the event's payment account is not connected; nothing was sent: connect it again, or pay the refund out yourself"},
	ReturnUnsellable: {
		"return_unsellable",
		"this seat is not sold to the public, so it cannot be resold; the ticket stays valid: ask the organizer",
	},
	GameNotCovered: {"game_not_covered", "the season ticket is not for this game, or the game is cancelled or over; nothing was changed"},
	SeasonTicketUnpaid: {"season_ticket_unpaid",
		"the season ticket is not paid in full; nothing was changed: single games can be changed once it is"},
	ReturnTooEarly: {
		"return_too_early",
		"the payment is not complete yet; the ticket stays valid: try again in a few minutes",
	},
	RefundTooLarge: {
		"refund_too_large",
		"the amount exceeds the refundable balance of the order; nothing was refunded: look at the order's earlier refunds",
	},
	LedgerFull: {
		"ledger_full",
		"the order has too many refunds or payments; nothing was changed: refund its tickets instead of an amount, or record all that is due",
	},
	RefundPending: {
		"refund_pending",
		"the refund has not failed; nothing was changed: wait for its result, so that the buyer does not get the money twice",
	},
	ScanNotFound: {"scan_unknown", "the scan does not exist"},
	ScanIDReused: {"scan_id_reused", "another scan has this id; nothing was recorded: choose a new random id"},
	ScansFull:    {"scans_full", "the ticket or the event has too many scans; nothing was recorded"},
	SeatTaken:    {"seat_taken", "a seat is held, in payment or sold; nothing was changed"},
}

// String returns the outcome's name in APIs and metrics, such as seat_sold.
func (o Outcome) String() string {
	if t, ok := outcomeTexts[o]; ok {
		return t.name
	}
	return "outcome_" + strconv.Itoa(int(o))
}

// Error returns a sentence that says what happened to the seats and the money, and what to do next.
func (o Outcome) Error() string {
	if t, ok := outcomeTexts[o]; ok {
		return t.message
	}
	return "unknown outcome " + strconv.Itoa(int(o)) + ": the server is newer than this program"
}

// Is makes errors.Is(err, NotFound) true for the outcomes which say that an event, hold, order, payment, effect or scan
// does not exist, so that one test serves commands and reads.
func (o Outcome) Is(target error) bool {
	switch o {
	case EventUnknown, HoldUnknown, OrderUnknown, PaymentUnknown, EffectNotFound, ScanNotFound:
		return target == NotFound
	}
	return false
}

// Remembered reports whether the shard stores this outcome in its deduplication table, so that a retry of the command
// gets the same answer. It stores every outcome, except when the command's id is unusable, the table is full, the
// event is offloaded or the search is deferred, and except EventChanged for a command with outdated indexes.
func (o Outcome) Remembered() bool {
	switch o {
	case CommandExpired, CommandIDInFuture, CommandReused, DedupTableFull, EventOffloaded, SearchDeferred:
		return false
	}
	return true
}

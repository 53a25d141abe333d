package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file announces the changes of orders. A command describes each change once, and Machine.record derives from that
// the order's history, its place in the feed, the webhook and the emails. docs/developers/notifications.md has the table.

func init() { handle((*Machine).subscribe, nil) }

// A change is one thing that has happened to an order.
type change struct {
	changeKind
	tickets     ticketSet
	amountMinor int64
	refund      uint16       // the number of the refund that it is about, or 0
	seats       []seatChange // only for changeReseated and changeMoved
}

type seatChange struct {
	index    int // of the ticket
	from, to holdfast.SeatIndex
}

// A changeKind says what a change is called, and who hears of it. The feed and the webhooks hear of every one.
type changeKind struct {
	history holdfast.HistoryKind     // 0 if the history has it from elsewhere, as it has the sale
	ledger  holdfast.LedgerEntryKind // for holdfast.HistoryBooked
	topic   holdfast.NotificationReason
	options changeOptions
}

type changeOptions uint8

const (
	emailsBuyer   changeOptions = 1 << iota
	emailsFriends               // those who hold its tickets
	itemized                    // its messages name its tickets and its amount; others are about the whole order

	emailsAll = emailsBuyer | emailsFriends
)

var (
	changeSold             = unlisted(holdfast.NotificationPaid, emailsAll)
	changeInvoiced         = unlisted(holdfast.NotificationInvoiced, emailsAll)
	changeCaptured         = listed(holdfast.HistoryCaptured, holdfast.NotificationCaptured, 0)
	changeCaptureFailed    = booked(holdfast.LedgerCaptureFailed, holdfast.NotificationUnpaid, emailsAll)
	changePaidAgain        = booked(holdfast.LedgerSale, holdfast.NotificationPaid, emailsAll)
	changeCancelled        = listed(holdfast.HistoryCancelled, holdfast.NotificationCancelled, emailsAll)
	changeBanned           = listed(holdfast.HistoryBanned, holdfast.NotificationBanned, emailsBuyer|itemized)
	changeBanLifted        = listed(holdfast.HistoryBanLifted, holdfast.NotificationBanLifted, emailsBuyer)
	changeInvoicePaid      = listed(holdfast.HistoryPaymentRecorded, holdfast.NotificationInvoicePaid, emailsBuyer|itemized)
	changeInvoicePartPaid  = listed(holdfast.HistoryPaymentRecorded, holdfast.NotificationInvoicePartPaid, emailsBuyer|itemized)
	changePaymentCorrected = listed(holdfast.HistoryPaymentCorrected, holdfast.NotificationPaymentCorrected, itemized)
	changeInvoiceCancelled = booked(holdfast.LedgerInvoiceCancelled, holdfast.NotificationCancelled, emailsAll)

	changeRefundGranted  = booked(holdfast.LedgerRefund, holdfast.NotificationRefundGranted, itemized)
	changeRefundPaid     = listed(holdfast.HistoryRefundPaid, holdfast.NotificationRefunded, emailsBuyer|itemized)
	changeRefundUnneeded = unlisted(holdfast.NotificationRefunded, emailsBuyer|itemized) // no money is on its way
	changeRefundFailed   = booked(holdfast.LedgerRefundFailed, holdfast.NotificationRefundFailed, emailsBuyer|itemized)
	changeRefundRetried  = listed(holdfast.HistoryRefundRetried, holdfast.NotificationRefundRetried, emailsBuyer|itemized)
	changeProviderRefund = booked(holdfast.LedgerProviderRefund, holdfast.NotificationRefunded, itemized)

	changeDisputed = map[holdfast.DisputeState]changeKind{
		holdfast.DisputeOpened:  booked(holdfast.LedgerDisputeOpened, holdfast.NotificationDisputed, emailsAll),
		holdfast.DisputeWon:     booked(holdfast.LedgerDisputeWon, holdfast.NotificationDisputeWon, emailsAll),
		holdfast.DisputeLost:    booked(holdfast.LedgerChargeback, holdfast.NotificationDisputeLost, emailsAll),
		holdfast.DisputeInquiry: booked(holdfast.LedgerDisputeInquiry, holdfast.NotificationInquiry, 0),
		holdfast.DisputeClosed:  booked(holdfast.LedgerDisputeWon, holdfast.NotificationDisputeWon, emailsAll),
	}
	changeChargebackReversed = booked(holdfast.LedgerChargebackReversed, holdfast.NotificationDisputeWon, emailsAll)

	changeDetails  = listed(holdfast.HistoryDetailsChanged, holdfast.NotificationDetailsChanged, 0)
	changeAddress  = listed(holdfast.HistoryAddressChanged, holdfast.NotificationAddressChanged, 0)
	changeMetadata = listed(holdfast.HistoryMetadataChanged, holdfast.NotificationMetadataChanged, 0)
	changeErased   = listed(holdfast.HistoryErased, holdfast.NotificationErased, 0)
	// changeHolderErased is about a friend, and names their ticket.
	changeHolderErased = listed(holdfast.HistoryErased, holdfast.NotificationErased, itemized)

	changeReseated     = listed(holdfast.HistoryReseated, holdfast.NotificationReseated, emailsAll|itemized)
	changeExchanged    = listed(holdfast.HistoryExchanged, holdfast.NotificationExchanged, itemized)
	changeReplaces     = listed(holdfast.HistoryReplaces, holdfast.NotificationExchanged, emailsAll)
	changeAddOnsBought = listed(holdfast.HistoryAddOnsBought, holdfast.NotificationAddOnsBought, itemized)

	changeGameDetached  = listed(holdfast.HistoryGameDetached, holdfast.NotificationGameDetached, emailsBuyer|itemized)
	changeGameCancelled = listed(holdfast.HistoryGameCancelled, holdfast.NotificationGameCancelled, itemized) // see emailAboutGame

	// What the seller of an imported ticket has done, who has told its holder.
	changeMoved      = listed(holdfast.HistoryMoved, holdfast.NotificationReseated, itemized)
	changeReinstated = listed(holdfast.HistoryReinstated, holdfast.NotificationDetailsChanged, 0)

	changeTransferStarted   = listed(holdfast.HistoryTransferStarted, holdfast.NotificationTransferStarted, itemized)
	changeTransferCancelled = listed(holdfast.HistoryTransferCancelled, holdfast.NotificationTransferCancelled, itemized)
	changeTransferred       = listed(holdfast.HistoryTransferred, holdfast.NotificationTransferred, emailsBuyer|itemized)
	changeRecalled          = listed(holdfast.HistoryRecalled, holdfast.NotificationRecalled, emailsBuyer|itemized)
	changeReturned          = listed(holdfast.HistoryReturned, holdfast.NotificationReturned, emailsBuyer|itemized)
	changeReturnWithdrawn   = listed(holdfast.HistoryReturnWithdrawn, holdfast.NotificationReturnWithdrawn,
		emailsBuyer|itemized)
)

// changeOfEvent is a change of the event, such as a postponement, as it reaches one order.
func changeOfEvent(topic holdfast.NotificationReason) changeKind { return unlisted(topic, emailsAll) }

func listed(history holdfast.HistoryKind, topic holdfast.NotificationReason, options changeOptions) changeKind {
	return changeKind{history: history, topic: topic, options: options}
}

func unlisted(topic holdfast.NotificationReason, options changeOptions) changeKind {
	return listed(0, topic, options)
}

func booked(ledger holdfast.LedgerEntryKind, topic holdfast.NotificationReason, options changeOptions) changeKind {
	return changeKind{history: holdfast.HistoryBooked, ledger: ledger, topic: topic, options: options}
}

// withoutEmail is for a change that no longer concerns the buyer.
func (k changeKind) withoutEmail() changeKind {
	k.options &^= emailsAll
	return k
}

// of returns a change of this kind.
func (k changeKind) of(tickets ticketSet, amountMinor int64) change {
	return change{changeKind: k, tickets: tickets, amountMinor: amountMinor}
}

// ofRefund returns a change of this kind that is about one refund.
func (k changeKind) ofRefund(r *refundRecord) change {
	return change{changeKind: k, tickets: r.Tickets, amountMinor: r.AmountMinor, refund: r.Number}
}

// emailedIfStopped is for the progress of the refunds that an effect sends. Their buyer was told that the money is on its
// way, and needs another email only if it has failed or was on hold since.
func (k changeKind) emailedIfStopped(effect *effectRecord) changeKind {
	if effect.State == holdfast.EffectDeadLettered {
		return k
	}
	return k.withoutEmail()
}

// record announces a change of an order. It does nothing if order is 0.
func (m *Machine) record(order orderSlot, c change) {
	if order == 0 {
		return
	}
	m.orderChanged(order)
	m.state.takePoolCodes(m.state.orders.At(order), false)
	for _, seat := range c.seats {
		m.addHistory(order, historyRecord{Kind: c.history, Tickets: ticketAt(seat.index), From: seat.from, To: seat.to})
	}
	if c.history != 0 && c.history != holdfast.HistoryReseated && c.history != holdfast.HistoryMoved {
		m.addHistory(order, historyRecord{Kind: c.history, Detail: uint8(c.ledger), Tickets: c.tickets,
			AmountMinor: c.amountMinor})
	}

	if c.options&emailsBuyer != 0 {
		m.emailBuyer(order, c)
	}
	if m.state.hasWebhooks(m.state.eventOf(m.state.orders.At(order))) {
		m.addEffect(m.state.messageOf(holdfast.EffectNotify, order, c))
	}
	if c.options&emailsFriends != 0 {
		tickets := everyTicket
		if c.options&itemized != 0 {
			tickets = c.tickets
		}
		m.emailHolders(order, c.topic, tickets)
	}
}

// messageOf returns the email or the webhook for a change of an order.
func (s *state) messageOf(kind holdfast.EffectKind, order orderSlot, c change) effectRecord {
	message := effectRecord{Kind: kind, State: holdfast.EffectPending, Reason: c.topic, Order: order,
		Event: s.eventOf(s.orders.At(order)).index}
	if c.options&itemized != 0 {
		message.Tickets = c.tickets
		message.Amount = c.amountMinor
		message.Refund = c.refund
	}
	return message
}

// subscribersMax limits state.subscribers: every organization, and the operator.
const subscribersMax = holdfast.OrganizationsMax + 1

// subscribe notes that an organization, or the operator, has a webhook, or that a worker sends emails.
func (m *Machine) subscribe(c *command.Subscribe) holdfast.Outcome {
	if c.Emails {
		m.state.hasEmailWorker = true
		return holdfast.OK
	}
	all := m.state.subscribers
	if len(all) == m.state.limits.SubscribersMax { // only invented names get here: serve everyone
		m.state.subscribers = []string{""}
	} else if at, found := slices.BinarySearch(all, c.Organization); !found {
		m.state.subscribers = slices.Insert(slices.Clip(all), at, c.Organization)
	}
	return holdfast.OK
}

func (s *state) hasWebhooks(e *event) bool {
	if len(s.subscribers) == 0 {
		return false
	}
	_, found := slices.BinarySearch(s.subscribers, e.spec.Organization)
	return found || s.subscribers[0] == ""
}

package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file keeps the history of each order: see docs/developers/notifications.md. No rule depends on it.

// historyOfTopic has the changes whose history entry says what their webhook says. The rules add all other entries.
var historyOfTopic = map[holdfast.NotificationReason]holdfast.HistoryEntry{
	holdfast.NotificationBanned:            {Kind: holdfast.HistoryBanned},
	holdfast.NotificationBanLifted:         {Kind: holdfast.HistoryBanLifted},
	holdfast.NotificationInvoicePaid:       {Kind: holdfast.HistoryPaymentRecorded},
	holdfast.NotificationInvoicePartPaid:   {Kind: holdfast.HistoryPaymentRecorded},
	holdfast.NotificationPaymentCorrected:  {Kind: holdfast.HistoryPaymentCorrected},
	holdfast.NotificationRefundGranted:     {Kind: holdfast.HistoryBooked, Ledger: holdfast.LedgerRefund},
	holdfast.NotificationRefundFailed:      {Kind: holdfast.HistoryBooked, Ledger: holdfast.LedgerRefundFailed},
	holdfast.NotificationRefundRetried:     {Kind: holdfast.HistoryRefundRetried},
	holdfast.NotificationDetailsChanged:    {Kind: holdfast.HistoryDetailsChanged},
	holdfast.NotificationErased:            {Kind: holdfast.HistoryErased},
	holdfast.NotificationAddOnsBought:      {Kind: holdfast.HistoryAddOnsBought},
	holdfast.NotificationTransferStarted:   {Kind: holdfast.HistoryTransferStarted},
	holdfast.NotificationTransferCancelled: {Kind: holdfast.HistoryTransferCancelled},
	holdfast.NotificationTransferred:       {Kind: holdfast.HistoryTransferred},
	holdfast.NotificationRecalled:          {Kind: holdfast.HistoryRecalled},
	holdfast.NotificationReturned:          {Kind: holdfast.HistoryReturned},
	holdfast.NotificationReturnWithdrawn:   {Kind: holdfast.HistoryReturnWithdrawn},
}

// remember adds an entry to the history of an order, which may be nil.
func (m *model) remember(h *modelHold, entry holdfast.HistoryEntry) {
	if h == nil {
		return
	}
	entry.At = holdfast.WallTime(m.wallMs)
	entry.Author = m.auditedAuthor
	history := h.order.history
	if len(history) == holdfast.HistoryMax {
		dropped := max(slices.IndexFunc(history, isAboutEmail), 0)
		history = slices.Delete(history, dropped, dropped+1)
	}
	h.order.history = append(history, entry)
}

func isAboutEmail(entry holdfast.HistoryEntry) bool {
	return slices.Contains([]holdfast.HistoryKind{holdfast.HistoryEmailRequested, holdfast.HistoryEmailSent,
		holdfast.HistoryEmailFailed, holdfast.HistoryFriendEmailed, holdfast.HistoryEmailBounced}, entry.Kind)
}

// rememberMessage adds an entry with the tickets and the amount of a message.
func (m *model) rememberMessage(h *modelHold, entry holdfast.HistoryEntry, message *modelEffect) {
	entry.Tickets = message.tickets
	entry.AmountMinor = message.amount
	m.remember(h, entry)
}

// rememberBooking adds an entry about the order's ledger.
func (m *model) rememberBooking(h *modelHold, kind holdfast.LedgerEntryKind, tickets []*modelTicket, amount int64) {
	m.remember(h, holdfast.HistoryEntry{Kind: holdfast.HistoryBooked, Ledger: kind, Tickets: numbersOf(tickets),
		AmountMinor: amount})
}

// rememberDispute adds an entry to the payment's order, and one without the amount to each order that it has paid for.
func (m *model) rememberDispute(p *modelPayment, kind holdfast.LedgerEntryKind, amount int64) {
	m.rememberBooking(p.order, kind, nil, amount)
	for _, h := range p.paidFor() {
		m.remember(h, holdfast.HistoryEntry{Kind: holdfast.HistoryLinkedDispute, Ledger: kind})
	}
}

// rememberEmail adds what has become of an effect, if that is an email.
func (m *model) rememberEmail(x *modelEffect, kind holdfast.HistoryKind) {
	if kind == holdfast.HistoryEmailSent && !x.transfer.IsZero() {
		kind = holdfast.HistoryFriendEmailed
	}
	if len(x.also) > 0 {
		m.remember(x.order, holdfast.HistoryEntry{Kind: kind, Email: x.reason})
	} else if x.kind == holdfast.EffectReceipt {
		m.rememberMessage(x.order, holdfast.HistoryEntry{Kind: kind, Email: x.reason}, x)
	}
}

// giveOutTickets remembers the same tickets and author only once in an hour.
func (m *model) giveOutTickets(e *modelEvent, c *command.GiveOutTickets) holdfast.Outcome {
	if c.ToTurnstiles {
		return holdfast.OK
	}
	h := m.findOrder(e, c.Order)
	if h == nil {
		return holdfast.OrderUnknown
	}
	tickets := numbersOf(filter(h.order.tickets, func(t *modelTicket) bool {
		return h.statusOf(t) == holdfast.TicketValid && t.Holder.IsZero()
	}))
	isRepeat := slices.ContainsFunc(h.order.history, func(x holdfast.HistoryEntry) bool {
		isSame := x.Kind == holdfast.HistoryGivenOut && x.Author == m.auditedAuthor && slices.Equal(x.Tickets, tickets)
		return isSame && m.wallMs < holdfast.WallMs(x.At)+3_600_000
	})
	if len(tickets) > 0 && !isRepeat {
		m.remember(h, holdfast.HistoryEntry{Kind: holdfast.HistoryGivenOut, Tickets: tickets})
	}
	return holdfast.OK
}

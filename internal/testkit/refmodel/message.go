package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the organizer's emails to the holders of an event: see docs/reference/rules.md.

type modelMessage struct {
	subject, text string
	atMs          int64
	recipients    int
	toWaitlist    bool
}

func (m *model) emailHolders(e *modelEvent, c *command.EmailHolders) holdfast.Outcome {
	today := filter(e.messages, func(x modelMessage) bool { return m.wallMs-x.atMs < dayMs })
	switch {
	case len(today) > 0 && today[len(today)-1].subject == c.Subject && today[len(today)-1].text == c.Text &&
		today[len(today)-1].toWaitlist == c.Waitlist:
		return holdfast.OK
	case e.isCancelled(), !c.Waitlist && len(e.orders) == 0, c.Waitlist && !slices.ContainsFunc(e.waitlist, (*modelWaiter).byEmail),
		len(e.messages) == m.limits.MessagesPerEventMax, len(today) == 3,
		e.toTell[holdfast.NotificationMessage] > 0:
		return holdfast.EventConflict
	case !c.Confirm:
		return holdfast.ConfirmationRequired
	}
	e.messages = append(e.messages, modelMessage{subject: c.Subject, text: c.Text, atMs: m.wallMs, toWaitlist: c.Waitlist})
	if c.Waitlist {
		e.messages[len(e.messages)-1].recipients = m.emailWaiters(e, holdfast.NotificationWaitlistMessage)
	} else {
		e.tellBuyers(holdfast.NotificationMessage)
	}
	return holdfast.OK
}

// sweepMessage emails each address that holds a ticket, once.
func (m *model) sweepMessage(e *modelEvent) {
	const reason = holdfast.NotificationMessage
	emailed := map[holdfast.EmailHash]bool{{}: true}
	for _, h := range slices.Concat(m.purchasesInShow(e)...) {
		if h.event != e || !h.isToBeTold(reason) {
			continue
		}
		m.beginAction()
		holds := map[holdfast.TransferID]bool{} // the buyer has the id zero
		for _, t := range h.order.openTickets() {
			holds[t.Holder] = holds[t.Holder] || !h.awaitsResale(t)
		}
		if holds[holdfast.TransferID{}] && h.buyersData() != nil && !emailed[h.order.mail] {
			emailed[h.order.mail] = true
			m.addEffect(e, modelEffect{kind: holdfast.EffectReceipt, order: h, reason: reason})
		}
		for _, x := range h.order.transfers {
			if holds[x.ID] && e.persons[x.ID.Hold()] != nil && !emailed[x.EmailHash] {
				emailed[x.EmailHash] = true
				m.tellFriend(h, x, reason)
			}
		}
	}
	if e.toTell[reason] > 0 {
		e.messages[len(e.messages)-1].recipients = len(emailed) - 1
	}
}

package fsm

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file emails the organizer's own words to the holders of an event's tickets. An order sweep finds the holders, and
// each address gets one email, however many tickets and orders it has.

func init() { handleChange((*Machine).emailHoldersOfEvent) }

// holderNotices are the texts that the organizer has written to an event's ticket holders.
type holderNotices struct {
	Messages []message `cbor:"1,keyasint,omitempty"` // oldest first
	// Emailed has the hashes of the addresses that have got the latest message, one after the other, until its sweep ends.
	// It is only appended to.
	Emailed []byte `cbor:"2,keyasint,omitempty"`
	// The texts in the emails about the latest postponement, and about the cancellation.
	PostponementText string `cbor:"3,keyasint,omitzero"`
	CancellationText string `cbor:"4,keyasint,omitzero"`
	// What the holders were told is called off, so that they hear of its return too: the latest eventspec.PerformersMax
	// performers, and the tiers that have lost a day.
	LostPerformers   []string             `cbor:"5,keyasint,omitempty"`
	TiersWithLostDay []holdfast.TierIndex `cbor:"6,keyasint,omitempty"`
}

const (
	messageDayMs   = 86_400_000
	emailHashBytes = len(holdfast.EmailHash{})
	// emailedBytesMax allows an address for each seat of the largest event.
	emailedBytesMax = holdfast.UnitsPerEventMax * emailHashBytes
	// wordsBytesMax limits the encoded messages of an event, and the words of its postponement and its cancellation.
	wordsBytesMax = (holdfast.MessagesPerEventMax + 2) * (holdfast.MessageSubjectBytesMax + holdfast.MessageTextBytesMax + 32)
)

// A message is what the organizer wrote. Its number is its position in holderNotices.Messages, from 1.
type message struct {
	_             struct{} `cbor:",toarray"`
	Subject, Text string
	AtMs          int64  // wall clock of the command
	Recipients    uint32 // set when its sweep ends
	ToWaitlist    bool
}

// emailHoldersOfEvent stores a message, and starts its sweep. The same words as the last, within a day, are a repeated
// request.
func (m *Machine) emailHoldersOfEvent(e *event, c *command.EmailHolders) holdfast.Outcome {
	all := e.Notices.Messages
	recent := slices.DeleteFunc(slices.Clone(all), func(x message) bool { return x.AtMs+messageDayMs <= m.state.wallMs })
	switch last := len(recent) - 1; {
	case last >= 0 && recent[last].Subject == c.Subject && recent[last].Text == c.Text && recent[last].ToWaitlist == c.Waitlist:
		return holdfast.OK
	case e.spec.Status == eventspec.StatusCancelled:
		return e.refuse(c, conflict("event", "the event is cancelled, so there are no ticket holders"))
	case c.Waitlist && len(m.waitlistAddresses(e)) == 0:
		return e.refuse(c, conflict("event", "nobody on its waitlist has given an email address"))
	case !c.Waitlist && !m.state.hasHolders(e):
		return e.refuse(c, conflict("event", "the event has no orders, so there are no ticket holders"))
	case len(all) >= m.state.limits.MessagesPerEventMax:
		return e.refuse(c, conflict("event", "its holders have had %d emails, which is the limit for one date", len(all)))
	case len(recent) >= holdfast.MessagesPerDayMax:
		const hourMs = 3_600_000
		hours := (recent[0].AtMs + messageDayMs - m.state.wallMs + hourMs - 1) / hourMs
		return e.refuse(c, conflict("event", "its holders have had %d emails in a day: send the next in %d h",
			len(recent), hours))
	case e.messageSweep().running():
		return e.refuse(c, conflict("event", "the previous email is still being sent: try again when that is done"))
	case !c.Confirm:
		return e.refuse(c, newRefusal(holdfast.ConfirmationRequired, "text",
			"this emails many people, so it needs a confirmation"))
	}

	written := message{Subject: c.Subject, Text: c.Text, AtMs: m.state.wallMs, ToWaitlist: c.Waitlist}
	if c.Waitlist {
		to := m.waitlistAddresses(e)
		written.Recipients = uint32(len(to))
		m.emailWaitlist(e, to, effectRecord{Reason: holdfast.NotificationWaitlistMessage, Message: uint8(len(all) + 1)})
	} else {
		m.startOrderSweep(e, holdfast.NotificationMessage, m.nextOrderSlot())
	}
	e.Notices.Messages = append(slices.Clip(all), written)
	return holdfast.OK
}

func (e *event) messageSweep() orderSweep {
	return e.orderSweeps[slices.Index(sweepReasons[:], holdfast.NotificationMessage)]
}

// holdersOf yields the address of each person who holds tickets of an order, with the transfer of a friend, or with nil
// for the buyer. It leaves out people without an address and those who were erased. An address may come more than once.
func (s *state) holdersOf(o *orderRecord) iter.Seq2[holdfast.EmailHash, *transferRecord] {
	return s.holdersOfTickets(o, everyTicket)
}

// holdersOfTickets is holdersOf for some of the order's tickets.
func (s *state) holdersOfTickets(o *orderRecord, tickets ticketSet) iter.Seq2[holdfast.EmailHash, *transferRecord] {
	return func(yield func(holdfast.EmailHash, *transferRecord) bool) {
		isKnown := func(address holdfast.EmailHash, isStored bool) bool {
			return address != holdfast.EmailHash{} && isStored
		}
		details := s.detailsOf(o)
		held := s.openTickets(o).without(details.ForResale).among(tickets)
		buyerHolds := !held.without(s.transferred(&details)).isEmpty()
		address := s.purchaseOf(o).EmailHash
		if buyerHolds && isKnown(address, s.hasBuyer(o)) && !yield(address, nil) {
			return
		}
		for _, x := range s.transfersOf(&details) {
			friendHolds := x.State == holdfast.TransferAccepted && held.has(int(x.Index))
			if friendHolds && isKnown(x.EmailHash, s.hasPersonAt(x.Person, x.ID.Hold())) && !yield(x.EmailHash, x) {
				return
			}
		}
	}
}

// emailMessage adds the event's latest message to the outbox, for those holders of some tickets who have not got it yet. Their
// order is one of the event, or of one of its seasons.
func (m *Machine) emailMessage(e *event, order orderSlot, tickets ticketSet) {
	if e.emailed == nil {
		e.indexEmailed()
	}
	for address, friend := range m.state.holdersOfTickets(m.state.orders.At(order), tickets) {
		if e.emailed[address] || len(e.Notices.Emailed) >= m.state.limits.EmailedBytesMax {
			continue
		}
		e.emailed[address] = true
		e.Notices.Emailed = append(e.Notices.Emailed, address[:]...)
		mail := effectRecord{Kind: holdfast.EffectReceipt, State: holdfast.EffectPending, Order: order, Event: e.index,
			Reason: holdfast.NotificationMessage, Message: uint8(len(e.Notices.Messages))}
		if season := m.state.dateOf(order); season != e {
			mail.Event = season.index
			mail.Game = e.id
		}
		if friend != nil {
			mail.Tickets = ticketAt(friend.Index)
			mail.Subject = aboutTransfer(friend)
		}
		m.addEffect(mail)
	}
}

func (e *event) indexEmailed() {
	e.emailed = map[holdfast.EmailHash]bool{}
	for address := range slices.Chunk(e.Notices.Emailed, emailHashBytes) {
		e.emailed[holdfast.EmailHash(address)] = true
	}
}

// finishMessage replaces the addresses that have got the latest message by their number, once its sweep has ended.
func (e *event) finishMessage() {
	if e.messageSweep().running() {
		return
	}
	if len(e.Notices.Emailed) > 0 {
		e.Notices.Messages = slices.Clone(e.Notices.Messages)
		e.Notices.Messages[len(e.Notices.Messages)-1].Recipients = uint32(len(e.Notices.Emailed) / emailHashBytes)
	}
	e.Notices.Emailed = nil
	e.emailed = nil
}

// dueEffectView is effectView for a worker, which needs the organizer's words for an email.
func (m *Machine) dueEffectView(slot effectSlot) holdfast.Effect {
	s := &m.state
	v := s.effectView(slot)
	x := s.effects.At(slot)
	notices := &s.eventNamedBy(x).Notices
	switch {
	case x.Kind == holdfast.EffectCredit:
		v.Card = s.traitsOf(s.orders.At(x.Order))[holdfast.Card]
	case x.Kind != holdfast.EffectReceipt:
	case x.hasMessage():
		v.Subject = notices.Messages[x.Message-1].Subject
		v.Text = notices.Messages[x.Message-1].Text
	case x.Reason == holdfast.NotificationPostponed:
		v.Text = notices.PostponementText
	case x.Reason == holdfast.NotificationEventCancelled, x.Reason == holdfast.NotificationWaitlistCancelled,
		x.Reason == holdfast.NotificationGameCancelled:
		v.Text = notices.CancellationText
	case x.Reason == holdfast.NotificationBanned:
		v.Text = s.strictestBanOfPurchase(s.events[x.Event], new(s.purchaseOf(s.orders.At(x.Order)))).Appeal
	}
	return v
}

// hasMessage reports whether an effect emails one of its event's messages.
func (x *effectRecord) hasMessage() bool {
	return x.Reason == holdfast.NotificationMessage || x.Reason == holdfast.NotificationWaitlistMessage
}

// hasItsMessage reports whether an effect names a message of its event if, and only if, it emails one.
func (s *state) hasItsMessage(x *effectRecord) bool {
	e := s.eventNamedBy(x)
	return e != nil && x.hasMessage() == (x.Message > 0) && int(x.Message) <= len(e.Notices.Messages)
}

func (notices *holderNotices) areConsistent() bool {
	return len(notices.Emailed)%emailHashBytes == 0 && (len(notices.Emailed) == 0 || len(notices.Messages) > 0)
}

// Messages returns what the organizer has written to the holders of an event, which must exist, oldest first.
func (sv *StateView) Messages(id holdfast.EventID) (all []holdfast.Message) {
	e := sv.event(id)
	for _, x := range e.Notices.Messages {
		all = append(all, holdfast.Message{Subject: x.Subject, Text: x.Text, SentAt: holdfast.WallTime(x.AtMs),
			Recipients: int(x.Recipients), ToWaitlist: x.ToWaitlist})
	}
	if e.messageSweep().running() {
		all[len(all)-1].Sending = true
		all[len(all)-1].Recipients = len(e.Notices.Emailed) / emailHashBytes
	}
	return all
}

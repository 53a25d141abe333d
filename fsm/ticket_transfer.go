package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file transfers tickets. A ticket stays in its order, and the money with the buyer: only its holder and its
// version change. docs/concepts/money.md has the rules in words.
//
//	pending ──AcceptTransfer──▶ accepted ──the next AcceptTransfer, or RecallTicket──▶ past
//	   └──CancelTransfer, a new transfer, a return, a corrected address, RecallTicket──▶ cancelled
//
// A ticket has at most one transfer that is pending, and one that is accepted.

func init() {
	handle((*Machine).startTransfer, nil)
	handle((*Machine).cancelTransfer, nil)
	handle((*Machine).acceptTransfer, nil)
	handle((*Machine).recallTicket, nil)
}

// transferRecord is a transfer of a ticket to a friend. It is never deleted, so that transfers can be counted. The friend's
// personal data is in state.persons, under the transfer's id. Its size is 64 bytes.
type transferRecord struct {
	ID                     holdfast.TransferID
	EmailHash              holdfast.EmailHash
	StartedMs, AcceptedMs  int64        // wall clock
	Version                uint32       // the ticket's version after it was accepted; 0: it never was
	Older                  transferSlot // the order's previous transfer; 0: none
	Person                 personSlot   // the friend's data; derived, see personAt
	Index                  uint8        // of the ticket in its order
	State                  holdfast.TransferState
	IsAssigned, HasBounced bool // see holdfast.Transfer
}

// findTransfer returns the slot of the order's newest transfer that matches, or 0.
func (s *state) findTransfer(details *orderDetails, matches func(*transferRecord) bool) transferSlot {
	slot := details.NewestTransfer
	for slot != 0 && !matches(s.transfers.At(slot)) {
		slot = s.transfers.At(slot).Older
	}
	return slot
}

// transferIn returns the slot of the ticket's transfer that is pending, or of the one that is accepted, or 0.
func (s *state) transferIn(details *orderDetails, index int, state holdfast.TransferState) transferSlot {
	return s.findTransfer(details, func(x *transferRecord) bool { return int(x.Index) == index && x.State == state })
}

// transfersOf returns the transfers of an order, oldest first.
func (s *state) transfersOf(details *orderDetails) (all []*transferRecord) {
	for slot := details.NewestTransfer; slot != 0; slot = s.transfers.At(slot).Older {
		all = append(all, s.transfers.At(slot))
	}
	slices.Reverse(all)
	return all
}

func (s *state) appendTransfer(details *orderDetails, x transferRecord) {
	x.Older = details.NewestTransfer
	details.NewestTransfer = s.transfers.Add(x)
}

// findTransferByID returns the slots of a transfer and of its order, or 0.
func (m *Machine) findTransferByID(id holdfast.TransferID) (transfer transferSlot, order orderSlot) {
	s := &m.state
	order = m.orderByTransfer.Find(container.HashID(m.hashSeed, id), func(order orderSlot) bool {
		transfer = s.findTransfer(s.orderDetails.At(s.orders.At(order).Details), func(x *transferRecord) bool { return x.ID == id })
		return transfer != 0
	})
	return transfer, order
}

// indexTransfers adds the transfers of an order that has details to Machine.orderByTransfer.
func (m *Machine) indexTransfers(slot orderSlot, o *orderRecord) {
	for _, x := range m.state.transfersOf(m.state.orderDetails.At(o.Details)) {
		m.orderByTransfer.Add(container.HashID(m.hashSeed, x.ID), slot)
	}
}

// transferred returns the tickets of an order that others hold.
func (s *state) transferred(details *orderDetails) (set ticketSet) {
	for _, x := range s.transfersOf(details) {
		if x.State == holdfast.TransferAccepted {
			set.add(ticketAt(x.Index))
		}
	}
	return set
}

// addHolderToView sets the fields of a ticket's view that its transfers decide.
func (s *state) addHolderToView(details *orderDetails, index int, v *holdfast.Ticket) {
	slot := s.findTransfer(details, func(x *transferRecord) bool { return int(x.Index) == index && x.Version != 0 })
	if slot == 0 {
		return
	}
	x := s.transfers.At(slot)
	v.TransferredVersion = x.Version
	if x.State == holdfast.TransferAccepted {
		v.Holder = x.ID
	}
}

func (x *transferRecord) hasExpired(wallMs int64) bool {
	return wallMs >= x.StartedMs+holdfast.PendingTransferLife.Milliseconds()
}

// namedTicket is the ticket that a command is about. details is a copy.
type namedTicket struct {
	e       *event
	order   orderSlot
	slot    ticketSlot
	index   int
	details orderDetails
	status  holdfast.TicketStatus
}

func (m *Machine) findNamedTicket(event holdfast.EventID, id holdfast.OrderID,
	number holdfast.TicketNumber) (t namedTicket, _ holdfast.Outcome) {
	e, hold, outcome := m.findOrder(event, id)
	if outcome != holdfast.OK {
		return t, outcome
	}
	t = namedTicket{e: e, order: m.state.holds.At(hold).Order, index: int(number) - 1}
	o := m.state.orders.At(t.order)
	t.slot = m.state.ticketSlot(o, t.index)
	if t.slot == 0 {
		return t, holdfast.SeatNotInOrder
	}
	t.details = m.state.detailsOf(o)
	t.status = m.state.ticketStatus(o, &t.details, t.index)
	return t, holdfast.OK
}

// findNamedTransfer returns the slot of an order's transfer, and its ticket.
func (m *Machine) findNamedTransfer(event holdfast.EventID, order holdfast.OrderID,
	id holdfast.TransferID) (slot transferSlot, t namedTicket, outcome holdfast.Outcome) {
	if t, outcome = m.findNamedTicket(event, order, 1); outcome != holdfast.OK {
		return 0, t, outcome
	}
	if slot = m.state.findTransfer(&t.details, func(x *transferRecord) bool { return x.ID == id }); slot == 0 {
		return 0, t, holdfast.TransferEnded
	}
	t, outcome = m.findNamedTicket(event, order, holdfast.TicketNumber(m.state.transfers.At(slot).Index+1))
	return slot, t, outcome
}

// checkUsable returns OK if the ticket can change hands: it is valid, and was not used at a door.
func (m *Machine) checkUsable(t *namedTicket) holdfast.Outcome {
	switch {
	case t.status != holdfast.TicketValid:
		return holdfast.TicketNotValid
	case t.e.wasUsed(m.state.tickets.At(t.slot)):
		return holdfast.TicketUsed
	}
	return holdfast.OK
}

// checkMayTransfer returns OK if the event's rules and the ticket's state allow a transfer now.
func (m *Machine) checkMayTransfer(t *namedTicket) holdfast.Outcome {
	if !t.e.spec.TransferRules().IsOpen(t.e.spec, m.state.wallMs) {
		return holdfast.TransferNotAllowed
	}
	return m.checkUsable(t)
}

// startTransfer records a transfer, and emails it to the friend.
func (m *Machine) startTransfer(c *command.StartTransfer) holdfast.Outcome {
	t, outcome := m.findNamedTicket(c.Event, c.Order, c.Ticket)
	earlier, _ := m.findTransferByID(c.Transfer)
	switch {
	case m.findPerson(c.Transfer.Hold()) != 0:
		return holdfast.CommandReused
	case outcome != holdfast.OK:
		return outcome
	// The event in the id decides who may read and erase the friend's data, so another event's id counts as used.
	case c.Transfer.Hold().Event() != c.Event, earlier != 0:
		return holdfast.CommandReused
	case m.state.tickets.At(t.slot).Version != c.Version:
		return holdfast.TicketChanged
	}
	if outcome := m.checkMayTransfer(&t); outcome != holdfast.OK {
		return outcome
	}
	started := 0
	for _, x := range m.state.transfersOf(&t.details) {
		if int(x.Index) != t.index {
			continue
		}
		started++
		if x.State == holdfast.TransferPending && !x.hasExpired(m.state.wallMs) {
			return holdfast.TransferAlreadyPending
		}
	}
	if started >= m.state.limits.TransfersPerTicketMax {
		return holdfast.TransferLimit
	}

	m.cancelTransfers(t.order, ticketAt(t.index))
	x := transferRecord{ID: c.Transfer, EmailHash: c.EmailHash, StartedMs: m.state.wallMs, Index: uint8(t.index),
		State: holdfast.TransferPending}
	if len(c.Person) > 0 {
		x.Person = m.setPerson(c.Transfer.Hold(), c.Person)
	}
	m.state.changeAddresses(t.order, func() { m.state.appendTransfer(m.editDetails(t.order), x) })
	m.orderByTransfer.Add(container.HashID(m.hashSeed, x.ID), t.order)
	m.record(t.order, changeTransferStarted.of(ticketAt(t.index), 0))
	m.emailFriend(t.order, &x, holdfast.NotificationTransferStarted)
	return holdfast.OK
}

// cancelTransfer ends a transfer. It is too late for that once the friend has accepted.
func (m *Machine) cancelTransfer(c *command.CancelTransfer) holdfast.Outcome {
	slot, t, outcome := m.findNamedTransfer(c.Event, c.Order, c.Transfer)
	if outcome != holdfast.OK {
		return outcome
	}
	switch m.state.transfers.At(slot).State {
	case holdfast.TransferPending:
		m.cancelTransfers(t.order, ticketAt(t.index))
	case holdfast.TransferAccepted, holdfast.TransferPast:
		return holdfast.TransferEnded
	}
	return holdfast.OK
}

// cancelTransfers ends the transfers of these tickets. It tells the friends who could still have accepted, and deletes each
// address as soon as no email needs it.
func (m *Machine) cancelTransfers(order orderSlot, tickets ticketSet) {
	details := m.state.detailsOf(m.state.orders.At(order))
	for slot := details.NewestTransfer; slot != 0; slot = m.state.transfers.At(slot).Older {
		if x := *m.state.transfers.At(slot); x.State == holdfast.TransferPending && tickets.has(int(x.Index)) {
			m.state.transfers.Edit(slot).State = holdfast.TransferCancelled
			var email effectSlot
			if m.state.hasEmailWorker && !x.hasExpired(m.state.wallMs) {
				email = m.emailFriend(order, &x, holdfast.NotificationTransferCancelled)
			}
			if email == 0 {
				m.deletePerson(x.ID.Hold())
			}
			m.record(order, changeTransferCancelled.of(ticketAt(x.Index), 0))
		}
	}
}

// acceptTransfer makes the friend the ticket's holder. A ticket that is transferred to the order's own address returns to
// the order, so that its buyer can return it for a refund.
func (m *Machine) acceptTransfer(c *command.AcceptTransfer) holdfast.Outcome {
	slot, t, outcome := m.findNamedTransfer(c.Event, c.Order, c.Transfer)
	if outcome != holdfast.OK {
		return outcome
	}
	switch x := m.state.transfers.At(slot); {
	case x.Version != 0: // a repeated request
		return holdfast.OK
	case x.State != holdfast.TransferPending || x.hasExpired(m.state.wallMs):
		return holdfast.TransferEnded
	}
	if outcome := m.checkMayTransfer(&t); outcome != holdfast.OK {
		return outcome
	}

	previous := m.takeFromHolder(&t)
	x := m.state.transfers.Edit(slot)
	x.State = holdfast.TransferAccepted
	x.AcceptedMs = m.state.wallMs
	x.Version = m.state.tickets.At(t.slot).Version
	if len(c.Person) > 0 {
		x.Person = m.setPerson(c.Transfer.Hold(), c.Person)
	}
	if x.EmailHash == m.state.purchaseOf(m.state.orders.At(t.order)).EmailHash && x.EmailHash != (holdfast.EmailHash{}) {
		x.State = holdfast.TransferPast
		m.emailFriend(t.order, previous, holdfast.NotificationTransferred)
		m.record(t.order, changeRecalled.of(ticketAt(t.index), 0))
		return holdfast.OK
	}
	m.emailFriend(t.order, x, holdfast.NotificationTicketReceived)
	if previous == nil {
		m.record(t.order, changeTransferred.of(ticketAt(t.index), 0))
	} else {
		m.emailFriend(t.order, previous, holdfast.NotificationTransferred)
		m.record(t.order, changeTransferred.withoutEmail().of(ticketAt(t.index), 0))
	}
	return holdfast.OK
}

// takeFromHolder raises a ticket's version, and ends the transfer of its holder. It returns that transfer, or nil if the
// buyer had the ticket.
func (m *Machine) takeFromHolder(t *namedTicket) *transferRecord {
	m.state.tickets.Edit(t.slot).Version++
	slot := m.state.transferIn(&t.details, t.index, holdfast.TransferAccepted)
	if slot == 0 {
		return nil
	}
	x := m.state.transfers.Edit(slot)
	x.State = holdfast.TransferPast
	return x
}

// recallTicket gives a ticket back to its buyer, whatever the event's deadline says.
func (m *Machine) recallTicket(c *command.RecallTicket) holdfast.Outcome {
	t, outcome := m.findNamedTicket(c.Event, c.Order, c.Ticket)
	if outcome != holdfast.OK || !m.state.transferred(&t.details).has(t.index) {
		return outcome
	}
	if outcome := m.checkUsable(&t); outcome != holdfast.OK {
		return outcome
	}

	m.cancelTransfers(t.order, ticketAt(t.index))
	m.emailFriend(t.order, m.takeFromHolder(&t), holdfast.NotificationRecalled)
	m.record(t.order, changeRecalled.of(ticketAt(t.index), 0))
	return holdfast.OK
}

// reissueTickets raises the versions of the tickets that the buyer holds, and ends their transfers, after the order's
// address was corrected. Tickets that were transferred stay as they are. It returns the others.
func (m *Machine) reissueTickets(order orderSlot) ticketSet {
	own := m.state.allTickets(m.state.orders.At(order)).without(m.state.transferred(m.editDetails(order)))
	for index, slot := 0, m.state.orders.At(order).Tickets; slot != 0; index++ {
		t := m.state.tickets.Edit(slot)
		slot = t.Next
		if own.has(index) {
			t.Version++
		}
	}
	m.cancelTransfers(order, own)
	return own
}

// emailFriend emails the friend of a transfer. x may be nil. It returns what addEmail does.
func (m *Machine) emailFriend(order orderSlot, x *transferRecord, reason holdfast.NotificationReason) effectSlot {
	if x == nil || x.EmailHash == (holdfast.EmailHash{}) {
		return 0
	}
	email := m.state.messageOf(holdfast.EffectReceipt, order, unlisted(reason, itemized).of(ticketAt(x.Index), 0))
	email.Subject = aboutTransfer(x)
	return m.addEmail(x.EmailHash, email)
}

// isLastEmailToFriend reports whether a friend's personal data is kept only for this effect.
func (x *effectRecord) isLastEmailToFriend() bool {
	return x.Kind == holdfast.EffectReceipt && x.Reason == holdfast.NotificationTransferCancelled
}

// emailHolders tells the friends who hold some of these tickets of a change. Their tickets that the organizer has refunded
// no longer concern them.
func (m *Machine) emailHolders(order orderSlot, reason holdfast.NotificationReason, tickets ticketSet) {
	slot := m.state.orders.At(order).Details
	if slot == 0 {
		return
	}
	details := m.state.orderDetails.At(slot)
	tickets = tickets.without(details.Refunded.without(details.RefundedWithEvent))
	for _, x := range m.state.transfersOf(details) {
		if x.State == holdfast.TransferAccepted && tickets.has(int(x.Index)) {
			m.emailFriend(order, x, reason)
		}
	}
}

func (s *state) transferViews(details *orderDetails) (views []holdfast.Transfer) {
	for _, x := range s.transfersOf(details) {
		views = append(views, holdfast.Transfer{
			ID:         x.ID,
			Ticket:     holdfast.TicketNumber(x.Index + 1),
			State:      x.State,
			EmailHash:  x.EmailHash,
			StartedAt:  holdfast.WallTime(x.StartedMs),
			AcceptedAt: holdfast.WallTime(x.AcceptedMs),
			IsAssigned: x.IsAssigned,
			HasBounced: x.HasBounced,
		})
	}
	return views
}

// transferIDs returns the ids under which the state may have personal data of friends.
func (s *state) transferIDs() map[holdfast.HoldID]bool {
	ids := map[holdfast.HoldID]bool{}
	for _, x := range s.transfers.All() {
		if x.State != holdfast.TransferCancelled {
			ids[x.ID.Hold()] = true
		}
	}
	for _, x := range s.effects.All() {
		if x.isLastEmailToFriend() {
			ids[x.Subject.transfer().Hold()] = true
		}
	}
	return ids
}

// validateTransfers checks that an order's transfers are of its tickets.
func (s *state) validateTransfers(o *orderRecord) error {
	details := s.detailsOf(o)
	all := s.allTickets(o)
	for _, x := range s.transfersOf(&details) {
		if !all.has(int(x.Index)) || x.State < holdfast.TransferPending || x.State > holdfast.TransferPast {
			return fmt.Errorf("invalid transfer: %+v", *x)
		}
	}
	return nil
}

func (x *transferRecord) fields(c *wire.Codec) {
	c.Fixed(1, x.ID[:])
	c.Fixed(2, x.EmailHash[:])
	wire.Int(c, 3, &x.StartedMs)
	wire.Int(c, 4, &x.AcceptedMs)
	wire.Uint(c, 5, &x.Version)
	wire.Uint(c, 6, &x.Index)
	wire.Uint(c, 7, &x.State)
	c.Bool(8, &x.IsAssigned)
	c.Bool(9, &x.HasBounced)
}

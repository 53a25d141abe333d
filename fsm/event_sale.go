package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file opens, pauses and closes an event's sale.

func init() { handleWithEvent((*Machine).setSale) }

// setSale opens, pauses or closes the event's sale.
func (m *Machine) setSale(c *command.SetSale) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.spec.Vouchers.Enabled && c.State == holdfast.SaleClosed: // it could never open again
		return holdfast.VoucherShopStaysOpen
	case e.Life.Over && c.State == holdfast.SaleClosed:
		e.Life.SaleAtEnd = holdfast.SaleClosed // so that a postponement does not reopen it
		return holdfast.OK
	case e.spec.IsOver(m.state.wallMs) && c.State != holdfast.SaleClosed:
		return holdfast.EventClosed
	case e.saleState == c.State:
		return holdfast.OK
	case e.saleState == holdfast.SaleDraft && c.State == holdfast.SalePaused:
		return holdfast.EventNotOpen
	case e.saleState == holdfast.SaleClosed:
		return holdfast.EventClosed
	}
	to := c.State
	if to == holdfast.SaleOpen && !e.phaseOpen(m.state.wallMs) {
		if e.saleState == holdfast.SaleDraft {
			return e.saleRefusal()
		}
		// No phase is open now, so set the sale to SaleDraft (not open yet). It opens with the next phase.
		to = holdfast.SaleDraft
	}

	m.setSaleState(e, to)
	m.applyEnd(e) // closing the sale can make an event visible that is over already
	m.updateNextScheduled()
	return holdfast.OK
}

// setSaleState changes the state of an event's sale.
func (m *Machine) setSaleState(e *event, to holdfast.SaleState) {
	if to == holdfast.SaleOpen {
		e.publish()
	}
	e.saleState = to
	if to != holdfast.SaleClosed {
		e.Residence.ReloadedMs = 0
	}
	if to == holdfast.SaleClosed {
		// A closed sale offers no more seats to its waitlist, so delete the waitlist entries that store an email
		// address.
		m.dropWaitlistEntries(e, true)
		m.dropRetainedBans(e)
	}
	if e.queue != nil && to == holdfast.SaleClosed {
		e.queue.saleClosedMs = m.state.wallMs
	}
	m.updateTurnClocks(e)
	m.advanceBallots(e)
	m.markOffersDue(e)
	m.publishEventChange(e)
}

// publish makes a draft event visible to visitors. It is called when the event's sale or queue is opened.
func (e *event) publish() {
	if e.spec.Status != eventspec.StatusDraft {
		return
	}
	spec := *e.spec // modify a copy, because a StateView may still be reading the old spec
	spec.Status = eventspec.StatusPublished
	e.spec = &spec
	e.version++
}

// saleRefusal returns the reason for refusing a command that needs an open sale. Call it only if the sale is not open.
func (e *event) saleRefusal() holdfast.Outcome {
	switch {
	case e.saleState == holdfast.SalePaused:
		return holdfast.EventPaused
	// A sale in the draft state can still open, unless its last phase is over.
	case e.saleState == holdfast.SaleDraft && (len(e.spec.Phases) == 0 || e.currentPhase() != nil):
		return holdfast.EventNotOpen
	}
	return holdfast.EventClosed
}

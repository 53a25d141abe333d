package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file knows which events need their organizer, without a look at their orders.

// openProblems has the slots of an event's records that wait for staff. It is derived, and a StateView must not use it.
type openProblems struct {
	stuckRefunds, stuckEmails   slotSet[effectSlot]
	disputes                    slotSet[paymentSlot]
	refundsDue, failedAddresses slotSet[orderSlot]
	unassignedRefunds           slotSet[orderSlot]
	invoices                    map[orderSlot]int64 // the due date of each open invoice, in Unix milliseconds
}

type slotSet[S container.Slot] map[S]struct{}

func (set *slotSet[S]) put(slot S, isIn bool) {
	switch {
	case !isIn:
		delete(*set, slot)
	case *set == nil:
		*set = slotSet[S]{slot: {}}
	default:
		(*set)[slot] = struct{}{}
	}
}

// isStuck reports whether an effect has failed for good or several times, or waits for an email server that is down.
// A refund that is pending at the bank is stuck only once it is overdue, or its checks fail: see pollEffect.
func (x *effectRecord) isStuck() bool {
	const triesStuck = 4
	return x.State != holdfast.EffectPending || x.Tries >= triesStuck || x.Undecided && x.awaitsAccount()
}

func (p *openProblems) putEffect(slot effectSlot, x *effectRecord, isStuck bool) {
	switch x.Kind {
	case holdfast.EffectRefund:
		p.stuckRefunds.put(slot, isStuck)
	case holdfast.EffectReceipt:
		hasMarkedOrder := x.State == holdfast.EffectDeadLettered && x.isEmailToBuyer() // see failedAddresses
		p.stuckEmails.put(slot, isStuck && !hasMarkedOrder)
	}
}

// updateAttention must follow each change of an order's value, payments or refunds.
func (m *Machine) updateAttention(order orderSlot) {
	m.state.putOrderInto(&m.state.eventOf(m.state.orders.At(order)).problems, order)
}

func (s *state) putOrderInto(p *openProblems, order orderSlot) {
	o := s.orders.At(order)
	isDue := false
	for _, r := range s.refundsOf(o) {
		isDue = isDue || r.waitsForStaff()
	}
	p.refundsDue.put(order, isDue)
	p.unassignedRefunds.put(order, s.detailsOf(o).UnassignedMinor > 0)
	p.failedAddresses.put(order, s.purchaseOf(o).EmailFailed)
	delete(p.invoices, order)
	if s.invoiceDue(o, new(s.detailsOf(o))) > 0 {
		if p.invoices == nil {
			p.invoices = map[orderSlot]int64{}
		}
		p.invoices[order] = s.invoiceOf(new(s.detailsOf(o))).DeadlineMs
	}
}

func (s *state) attentionOf(e *event, nowMs int64) view.Attention {
	p := &e.problems
	a := view.Attention{RefundsDue: len(p.refundsDue), Disputes: len(p.disputes), UndeliveredEmails: len(p.stuckEmails)}
	if !e.isFinished() {
		a.FailedAddresses = len(p.failedAddresses)
		a.UnassignedRefunds = len(p.unassignedRefunds)
		a.TurnstileCodesNeeded = len(e.CodesSetAside) > 0 && len(e.CodePool) == 0
	}
	for slot := range p.stuckRefunds {
		if !s.payments.At(s.effects.At(slot).Payment).refundsWait() { // then it counts as a dispute
			a.StuckRefunds++
		}
	}
	for _, dueMs := range p.invoices {
		if dueMs < nowMs {
			a.OverdueInvoices++
		}
	}
	a.AccountMissing = s.lacksAccount(e) && (e.isPublished() && !e.isFinished() || a.StuckRefunds > 0)
	a.ReceiptsIncomplete = s.clusterVersion >= 2 && e.isPublished() && !e.isFinished() && e.spec.MissingForReceipts() != nil
	return a
}

// coldProblems is what an offloaded event can have of openProblems.
type coldProblems struct {
	refundsDue, openInvoices uint32
	invoicesDueMs            int64 // the earliest due date; all invoices count as overdue from then on
}

func (p *openProblems) cold() coldProblems {
	c := coldProblems{refundsDue: uint32(len(p.refundsDue)), openInvoices: uint32(len(p.invoices))}
	for _, dueMs := range p.invoices {
		c.invoicesDueMs = min(cmp.Or(c.invoicesDueMs, dueMs), dueMs)
	}
	return c
}

func answerAttention(m *Machine, c *query.Call, q query.AttentionRequest) (query.Part[[]query.EventAttention], error) {
	s := &m.state
	organization := q.Organization
	if c.User.Role != holdfast.NoRole {
		organization = c.User.Organization
	}
	isAsked := func(name string) bool {
		return name == organization || organization == "" && c.User.Role == holdfast.NoRole
	}
	part := query.Part[[]query.EventAttention]{Migrations: s.migrations.Progress()}
	add := func(id holdfast.EventID, name string, l Listing, a view.Attention) {
		part.Answer = append(part.Answer, query.EventAttention{ID: id, Name: name, Title: l.Title, StartsMs: l.StartsMs,
			TimeZone: l.TimeZone, Attention: a})
	}
	for e := range s.eachEvent {
		if !isAsked(e.spec.Organization) || e.spec.Status == eventspec.StatusDeleted {
			continue
		}
		if a := s.attentionOf(e, q.NowMs); a != (view.Attention{}) {
			add(e.id, e.spec.Name, e.listing(), a)
		}
	}
	for _, cold := range s.coldDates {
		a := view.Attention{RefundsDue: int(cold.problems.refundsDue)}
		if cold.problems.invoicesDueMs < q.NowMs {
			a.OverdueInvoices = int(cold.problems.openInvoices)
		}
		if a != (view.Attention{}) && isAsked(cold.facts.show.Organization) {
			add(cold.Event, cold.facts.name, cold.Listing, a)
		}
	}
	slices.SortFunc(part.Answer, func(a, b query.EventAttention) int { return cmp.Compare(b.ID, a.ID) })
	part.Answer = part.Answer[:min(len(part.Answer), query.AttentionEventsMax)]
	return part, nil
}

package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file adds sale phases, allocations (reserved groups of seats) and access codes to the reference model, the
// simple implementation that tests compare the real one with. It counts the uses of a code by scanning all holds.

// phaseAt returns the index of the sale phase that is open at time ms. If none is open, it returns the index of the
// next phase.
func phaseAt(spec *eventspec.Spec, ms int64) (index int) {
	for i, p := range spec.Phases {
		end := p.Closes.UnixMs
		if end == 0 && i+1 < len(spec.Phases) {
			end = joinTimeMs(spec.Phases[i+1])
		}
		if end != 0 && end <= ms {
			index = i + 1
		}
	}
	return index
}

// joinTimeMs returns when the phase's waiting room opens or, if it has no waiting room, when the phase itself opens.
func joinTimeMs(p eventspec.Phase) int64 {
	if !p.WaitingRoom {
		return p.Opens.UnixMs
	}
	if p.JoinLeadMs == 0 {
		return p.Opens.UnixMs - 30*60*1000
	}
	return p.Opens.UnixMs - int64(p.JoinLeadMs)
}

// currentPhase returns the phase that is open or comes next; nil if there is none.
func (e *modelEvent) currentPhase() *eventspec.Phase {
	if e.phase >= len(e.spec.Phases) {
		return nil
	}
	return &e.spec.Phases[e.phase]
}

// inPhase reports whether one of the event's phases is open now. It is always true for an event without phases.
func (m *model) inPhase(e *modelEvent) bool {
	return len(e.spec.Phases) == 0 || e.currentPhase() != nil && e.currentPhase().Opens.UnixMs <= m.wallMs
}

func (e *modelEvent) audience() eventspec.Audience {
	if p := e.currentPhase(); p != nil {
		return p.Audience
	}
	return eventspec.ForEveryone
}

func (e *modelEvent) rules() eventspec.HoldRules {
	rules := e.spec.HoldRules
	if p := e.currentPhase(); p != nil && p.SeatsPerOrder > 0 {
		rules.SeatsPerHold = p.SeatsPerOrder
	}
	if p := e.currentPhase(); p != nil && p.SeatsPerPerson > 0 {
		rules.SeatsPerBuyer = p.SeatsPerPerson
	}
	return rules.WithDefaults()
}

func (e *modelEvent) queueSpec() eventspec.QueueRules { return queueOf(&e.spec, e.phase) }

// queueOf returns the queue rules that apply in the given sale phase. They are spec.Queue, with the times of the
// opening and the draw taken from the phase.
func queueOf(spec *eventspec.Spec, phase int) eventspec.QueueRules {
	queue := spec.Queue
	if len(spec.Phases) == 0 {
		return queue
	}
	if queue.Enabled = phase < len(spec.Phases) && spec.Phases[phase].WaitingRoom; queue.Enabled {
		queue.OpensMs, queue.DrawMs = joinTimeMs(spec.Phases[phase]), spec.Phases[phase].Opens.UnixMs
	}
	return queue
}

// sameDrawRules reports whether a and b agree on the rules that cannot change once the queue is open.
func sameDrawRules(a, b *eventspec.QueueRules) bool {
	x, y := *a, *b
	for _, l := range []*eventspec.QueueRules{&x, &y} {
		*l = eventspec.QueueRules{Enabled: l.Enabled, OpensMs: l.OpensMs, DrawMs: l.DrawMs, Beacon: l.Beacon, FallbackMs: l.FallbackMs, Identity: l.Identity}
	}
	return x == y
}

// keepsDrawRules reports whether the new spec leaves the rules of the queue's draw unchanged. It always returns true
// before the queue has opened, because the rules may change until then.
func (m *model) keepsDrawRules(e *modelEvent, spec *eventspec.Spec) bool {
	next, before := queueOf(spec, e.phase), e.queueSpec()
	return e.queue == nil || sameDrawRules(&next, &before)
}

func (e *modelEvent) saleRefusal() holdfast.Outcome {
	switch {
	case e.sale == holdfast.SalePaused:
		return holdfast.EventPaused
	case e.sale == holdfast.SaleClosed, len(e.spec.Phases) > 0 && e.currentPhase() == nil:
		return holdfast.EventClosed
	}
	return holdfast.EventNotOpen
}

// computeSoldAs maps each allocation (a reserved group of seats) to the allocation in which its seats are sold now. For
// example, sponsors' seats that have been released for general sale map to holdfast.Public.
func (m *model) computeSoldAs(e *modelEvent) (from []holdfast.AllocationIndex) {
	onSale := []holdfast.AllocationIndex{holdfast.Public}
	if phase := phaseAt(&e.spec, m.wallMs); phase < len(e.spec.Phases) && len(e.spec.Phases[phase].Allocations) > 0 {
		onSale = e.spec.Phases[phase].Allocations
	}
	public := holdfast.Public
	if !slices.Contains(onSale, holdfast.Public) {
		// This phase does not sell the public seats, so map them to an allocation that does not exist.
		public = holdfast.AllocationIndex(len(e.spec.Allocations) + 1)
	}
	from = append(from, public)
	for i, a := range e.spec.Allocations {
		at := holdfast.AllocationIndex(i + 1)
		if slices.Contains(onSale, at) {
			at = holdfast.Public
		} else if a.Release.UnixMs != 0 && a.Release.UnixMs <= m.wallMs {
			at = public
		}
		from = append(from, at)
	}
	return from
}

func (m *model) updateAllocations(e *modelEvent) {
	e.soldAs = m.computeSoldAs(e)
	for u := range e.units {
		e.units[u].allocation = e.soldAs[e.units[u].specAllocation]
		if e.isExtra(holdfast.SeatIndex(u)) {
			e.units[u].allocation = noAllocation
		}
	}
}

// changePhase updates the phase and allocations to match the wall clock.
func (m *model) changePhase(e *modelEvent) {
	next := phaseAt(&e.spec, m.wallMs)
	changed := next != e.phase || !slices.Equal(m.computeSoldAs(e), e.soldAs)
	if changed {
		if next != e.phase {
			e.phase, e.queue = next, nil
		}
		m.updateAllocations(e)
		e.waitlistCheckDue = true
	}
	switch open := m.inPhase(e); {
	case open && e.sale == holdfast.SaleDraft && len(e.spec.Phases) > 0:
		m.changeSale(e, holdfast.SaleOpen)
	case !open && e.sale == holdfast.SaleOpen:
		m.changeSale(e, holdfast.SaleDraft)
	case changed:
		e.revision++
	}
}

// keepsIndexes reports whether every sale phase and allocation (reserved group of seats) has the same index in both
// specs. This is required because access codes refer to them by index.
func keepsIndexes(old, next *eventspec.Spec) bool {
	if len(next.Phases) < len(old.Phases) || len(next.Allocations) < len(old.Allocations) {
		return false
	}
	for i := range old.Phases {
		if next.Phases[i].Name != old.Phases[i].Name {
			return false
		}
	}
	for i := range old.Allocations {
		if next.Allocations[i].Name != old.Allocations[i].Name {
			return false
		}
	}
	return true
}

func (m *model) putCodes(e *modelEvent, c *command.PutCodes) holdfast.Outcome {
	for _, code := range c.Codes {
		if _, known := e.codes[code]; !known && c.Revoked {
			return holdfast.CodeInvalid
		}
	}
	if int(c.Phase) > len(e.spec.Phases) || int(c.Allocation) > len(e.spec.Allocations) || int(c.PriceType) >= e.priceTypeCount() {
		return holdfast.SelectionInvalid
	}
	for _, u := range c.Seats {
		if int(u) >= len(e.units) {
			return holdfast.SelectionInvalid
		}
	}
	for _, code := range c.Codes {
		terms := c.CodeTerms
		if c.Revoked {
			terms = e.codes[code]
			terms.Revoked = true
		}
		terms.Seats = slices.Clone(terms.Seats)
		e.codes[code] = terms
	}
	return holdfast.OK
}

// checkAccess returns OK if the access code allows a buyer to hold seats, and otherwise the reason for the refusal. The
// argument own is the code that the buyer's hold already uses, if any.
func (m *model) checkAccess(e *modelEvent, allocation holdfast.AllocationIndex, code, own holdfast.AccessCode) holdfast.Outcome {
	none := code == holdfast.AccessCode{}
	if allocation == holdfast.Public && e.audience() != eventspec.ForEveryone && none {
		return holdfast.CodeRequired
	}
	if none {
		return holdfast.OK
	}
	if allocation == holdfast.Public && e.audience() == eventspec.ForAddresses {
		if slices.Contains(e.currentPhase().Addresses, code) {
			return holdfast.OK
		}
		return holdfast.CodeInvalid
	}
	terms, known := e.codes[code]
	if !known || terms.Revoked || terms.Phase != 0 && int(terms.Phase) != e.phase+1 {
		return holdfast.CodeInvalid
	}
	uses := 0
	for _, h := range m.holds {
		if h.event == e && h.code == code {
			uses++
		}
	}
	if terms.UsesMax != 0 && uses >= int(terms.UsesMax) && code != own {
		return holdfast.CodeUsedUp
	}
	return holdfast.OK
}

func (m *model) codeOf(id holdfast.HoldID) (code holdfast.AccessCode) {
	if h := m.holds[id]; h != nil {
		return h.code
	}
	return code
}

// countedCode returns code if it is one of the event's access codes, whose uses are counted. For anything else, such as
// the hash of an email address, it returns the zero code.
func (e *modelEvent) countedCode(code holdfast.AccessCode) holdfast.AccessCode {
	if _, known := e.codes[code]; known {
		return code
	}
	return holdfast.AccessCode{}
}

// allocationFor returns the group of seats (public or reserved) from which a buyer with this access code gets seats.
func (e *modelEvent) allocationFor(allocation holdfast.AllocationIndex, code holdfast.AccessCode) holdfast.AllocationIndex {
	if terms := e.codes[code]; terms.Allocation != holdfast.Public {
		allocation = terms.Allocation
	}
	if allocation != holdfast.Public && int(allocation) < len(e.soldAs) {
		return e.soldAs[allocation]
	}
	return allocation
}

// pickWithCode picks seats for a buyer with an access code. If the code lists specific seats, only those can be picked.
func (e *modelEvent) pickWithCode(code holdfast.AccessCode, req seatRequest) modelPick {
	only := e.codes[code].Seats
	if len(only) == 0 {
		return e.pick(req)
	}
	named, more := req.namedSeats(), ticketsRequested(req.selections)-len(req.namedSeats())
	for _, u := range named {
		if !slices.Contains(only, u) {
			return modelPick{outcome: holdfast.SeatRestricted}
		}
	}
	free := e.freeFor(req, named)
	for _, u := range only {
		if more > 0 && free(u) {
			named, more = append(named, u), more-1
		}
	}
	if more > 0 {
		return modelPick{outcome: holdfast.SeatRestricted}
	}
	req.selections = []command.SeatSelection{{Kind: command.SelectSeats, Count: uint8(len(named)), Seats: named}}
	return e.pick(req)
}

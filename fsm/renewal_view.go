package fsm

import (
	"encoding/json"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file answers the reads of a renewal.

func (e *event) renewalView() holdfast.Renewal {
	r := e.renewal
	if r == nil {
		return holdfast.Renewal{}
	}
	v := holdfast.Renewal{Event: e.id, State: r.State, Sources: r.Sources, DeadlineMs: r.DeadlineMs, RemindMs: r.RemindMs,
		Holders: r.holders, Rights: r.rights.Len(), Claimed: r.claimed, Declined: r.declined, Wishes: r.Wishes}
	if b := r.Ballot; b != nil {
		v.Entries = len(b.Rights)
		v.Winners = len(b.Record.Awards)
		v.Digest = b.Record.Digest
		v.Round = b.Record.Round
		v.DrawMs = b.DrawMs
	}
	if r.isOpen() {
		v.IsIncomplete = r.IsIncomplete
		v.AwaitsPublication = !e.isPublished()
		v.Unsent = int(r.count() - r.NextEmail)
	}
	return v
}

func (s *state) rightView(e *event, position uint32) holdfast.Right {
	right := e.renewal.rights.At(position)
	v := holdfast.Right{Ticket: right.Ticket, Seat: right.Seat, Type: e.priceTypeOf(right), State: holdfast.RightExpired, Order: right.Order,
		Wish: right.Wish, WishState: right.WishState}
	if v.WishState == holdfast.WishEntered && e.renewal.State >= holdfast.RenewalReleasing {
		v.WishState = holdfast.WishLost
	}
	switch {
	case right.Answer == rightClaimed:
		v.State = holdfast.RightClaimed
	case right.Answer == rightDeclined:
		v.State = holdfast.RightDeclined
	case !right.KeepsSeat:
	case !s.isReserved(e, right.Seat):
		v.State = holdfast.RightInCheckout
		v.IsFixed = s.isFixed(e.units.Owner(right.Seat))
	case e.renewal.isOpen():
		v.State = holdfast.RightOpen
	}
	return v
}

func answerRenewal(m *Machine, c *query.Call, _ query.None) (holdfast.Renewal, error) {
	return m.event(c.Event).renewalView(), nil
}

func answerRights(m *Machine, c *query.Call, q query.RightsRequest) (all []holdfast.Right, _ error) {
	e := m.event(c.Event)
	if e.renewal == nil {
		return nil, nil
	}
	for _, ticket := range q.Tickets[:min(len(q.Tickets), holdfast.RightsPerReadMax)] {
		if position, exists := e.renewal.byTicket[ticket]; exists {
			all = append(all, m.state.rightView(e, position))
		}
	}
	return all, nil
}

func answerAllRights(m *Machine, c *query.Call, q query.Range) (all []holdfast.Right, _ error) {
	e := m.event(c.Event)
	if e.renewal == nil {
		return nil, nil
	}
	first, end := q.Within(e.renewal.rights.Len())
	for position := uint32(first); int(position) < min(end, first+holdfast.RightsPerReadMax); position++ {
		all = append(all, m.state.rightView(e, position))
	}
	return all, nil
}

func answerOpenRenewals(m *Machine, _ *query.Call, q query.RenewalsRequest) (part query.Part[[]holdfast.Renewal], _ error) {
	part.Migrations = m.state.migrations.Progress()
	for _, index := range m.renewals {
		e := m.state.events[index]
		isOpen := e.renewal.isOpen() && e.isPublished() && e.spec.Organization == q.Organization
		if q.AwaitDraw && e.renewal.awaitsDraw() || !q.AwaitDraw && isOpen {
			part.Answer = append(part.Answer, e.renewalView())
		}
	}
	return part, nil
}

func answerWishBallot(sv *StateView, c *query.Call, _ query.None, send func([]byte) error) error {
	e := sv.event(c.Event)
	if e.renewal == nil || e.renewal.Ballot == nil {
		return &holdfast.Error{Kind: holdfast.NotFound, Message: "no wishes are sealed: the deadline has not passed, or there was nothing to draw"}
	}
	record := e.renewal.Ballot.Record
	record.Names = map[holdfast.Place]string{}
	for _, block := range record.Blocks {
		record.Names[block.Section] = e.spec.PlaceName(block.Section)
		record.Names[block.Tier] = e.spec.PlaceName(block.Tier)
	}
	text, err := json.Marshal(&record)
	if err != nil {
		return err
	}
	const pageBytes = 64 << 10
	for page := range slices.Chunk(text, pageBytes) {
		if err := send(page); err != nil {
			return err
		}
	}
	return nil
}

package rpc

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/directory"
)

// This file answers the read of the choices for a refused wish. Any visitor can cause it, and it can stop a shard for
// milliseconds. So the reads of one organization take turns, and leave the shard most of its time.

const (
	// choicesWaitMax is how long a read waits for its turn. After that it finds no choices: the refusal is true without them.
	choicesWaitMax = 500 * time.Millisecond
	// A search that has taken longer than choicesQuick keeps the turn choicesRest times as long again.
	choicesQuick = 500 * time.Microsecond
	choicesRest  = 4
)

func (r *reading) wishChoices(c *query.Call, q query.WishChoicesRequest) (choices []holdfast.WishChoice, err error) {
	_, err = r.search(c, func(m *fsm.Machine) (found bool) {
		choices, found = m.WishChoices(c.Event, &q)
		return found
	})
	return choices, err
}

func (r *reading) changePreview(c *query.Call, q query.ChangeRequest) (quote holdfast.ChangeQuote, _ error) {
	hasRun, err := r.search(c, func(m *fsm.Machine) bool {
		quote = m.PreviewChange(c.Event, &q)
		return quote.Refused != holdfast.EventUnknown
	})
	if err == nil && !hasRun {
		err = &holdfast.Error{Kind: holdfast.Unavailable, Message: "the shard is busy searching for seats: try again"}
	}
	return quote, err
}

// search runs a read that searches for seats, in the turn of the event's organization. run reports whether the shard has the
// event. hasRun is false if the turn has not come in time.
func (r *reading) search(c *query.Call, run func(*fsm.Machine) bool) (hasRun bool, err error) {
	var assignment directory.Assignment
	_, err = r.node.ReadDirectory(r.ctx, true, func(m *directory.Machine) { assignment, _ = m.ByID(c.Event) })
	if err == nil && !c.Stale { // before the turn, so that waiting reads share the proof of leadership
		r.ctx, _, err = r.node.Linearize(r.ctx, c.Shard)
	}
	if err != nil {
		return false, err
	}
	found := true
	r.meters.of(assignment.Organization).inTurn(r.ctx.Done(), func() (took time.Duration) {
		r.at, err = r.node.ReadAlone(r.ctx, c.Shard, c.Stale, func(m *fsm.Machine) {
			began := time.Now()
			found = run(m)
			took = time.Since(began)
		})
		hasRun = true
		return took
	})
	if err == nil && !found {
		err = query.NotFound("event", c.Event)
	}
	return hasRun, err
}

// inTurn calls search, unless the organization's turn does not come in time. search returns how long it has stopped a shard.
func (m *meter) inTurn(cancelled <-chan struct{}, search func() time.Duration) {
	select {
	case m.searching <- struct{}{}:
	case <-time.After(choicesWaitMax):
		return
	case <-cancelled:
		return
	}
	release := func() { <-m.searching }
	if took := search(); took > choicesQuick {
		time.AfterFunc(choicesRest*took, release)
	} else {
		release()
	}
}

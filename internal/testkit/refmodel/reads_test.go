package refmodel

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
)

// This file reads a machine, and checks what must hold for its answers whether or not the model judges. How reads present
// things is in the golden transcript of transcript_reads_test.go.

// answer calls visit for each page that a machine answers to an operator. request is a pointer.
func answer(m *fsm.Machine, event holdfast.EventID, row *query.Row, request any, visit func(page any)) error {
	call := &query.Call{Row: row, Request: request, Role: role.Operator, Cluster: "model", Pause: func() {}}
	if row.OfEvent() {
		call.Event = event
	}
	from := m.Answer
	if row.Is(query.FromView) {
		stateView := m.StateView()
		defer stateView.Release()
		from = stateView.Answer
	}
	return from(call, func(page any) error {
		visit(page)
		return nil
	})
}

// read returns the first page of an answer.
func read[Q, A any](m *fsm.Machine, event holdfast.EventID, row query.Read[Q, A], q Q) (first A, _ error) {
	isFirst := true
	err := answer(m, event, row.Row, &q, func(page any) {
		if isFirst {
			first = *page.(*A)
		}
		isFirst = false
	})
	return first, err
}

// ask is read for an answer that must not be an error.
func ask[Q, A any](t testing.TB, m *fsm.Machine, event holdfast.EventID, row query.Read[Q, A], q Q) A {
	got, err := read(m, event, row, q)
	if err != nil {
		t.Fatalf("%s of %s, for %+v: %v", row.Row.Name, event, q, err)
	}
	return got
}

// holdView returns a hold or an order as the machine has it, or zero.
func (d *driver) holdView(id holdfast.HoldID) holdfast.Hold {
	h, _ := d.answering.Hold(id)
	whole, _ := read(d.answering, h.Event.ID, query.Hold, query.HoldRequest{Hold: id})
	return whole.Hold
}

// order returns an order as the machine has it, or zero.
func (d *driver) order(id holdfast.HoldID) holdfast.Order {
	o, _ := d.answering.Order(id.Order())
	return o
}

// eventView returns an event as the machine has it, or zero.
func (d *driver) eventView(id holdfast.EventID) view.Event {
	e, _ := d.answering.Event(id)
	return e
}

func salesOf(t testing.TB, m *fsm.Machine, id holdfast.EventID) *view.Tally {
	e, _ := m.Event(id)
	layout, err := eventspec.NewLayout(&e.Spec, e.GrowthSteps)
	if err != nil {
		t.Fatal(err)
	}
	stateView := m.StateView()
	defer stateView.Release()
	return stateView.Sales(id, layout, func(ms int64) string { return holdfast.WallTime(ms).UTC().Format(time.DateOnly) })
}

// checkReports checks what follows from the state of each event. It takes too long to do after every entry.
func (d *driver) checkReports(t *dice) {
	t = t.aside()
	stateView := d.answering.StateView()
	defer stateView.Release()
	for _, e := range d.model.arrived {
		if d.answering.Spec(e.id) == nil || d.answering.Spec(e.id).Status == eventspec.StatusDeleted {
			continue
		}
		d.askAtRandom(t, e)
		d.checkPurchases(t, stateView, e)
		d.checkIndex(t, stateView, e)
		d.checkDraws(t, e)
		if !d.model.onlyFollows {
			d.compareStatement(t, e)
			d.compareDoorList(t, stateView, e)
		}
	}
}

// askAtRandom makes reads of every kind, none of which may panic.
func (d *driver) askAtRandom(t *dice, e *modelEvent) {
	salesOf(t, d.answering, e.id)
	for _, row := range query.All() {
		if row.Is(query.OfDirectory) || row.Is(query.Long) || often(t, "skip it", 2, 3) {
			continue
		}
		request := commandtest.Random(row.Request, t.Uint64())
		d.aim(t, e, request)
		if v, ok := request.(interface{ Validate() error }); !ok || v.Validate() == nil {
			_ = answer(d.answering, e.id, row, request, func(any) {}) // many requests name nothing
		}
	}
}

// checkPurchases checks that the breakdown of each purchase adds up to the money that has moved.
func (d *driver) checkPurchases(t *dice, stateView *fsm.StateView, e *modelEvent) {
	for o := range stateView.Orders(e.id) {
		p, _ := d.answering.PurchaseView(e.id, o.ID)
		b := p.Breakdown
		total := b.DiscountMinor + b.RoundingMinor + b.OrderFeeMinor + b.KeptMinor + b.RefundedFeesMinor + b.RefundedMinor +
			b.ChargedBackMinor + b.DonationMinor
		for _, item := range b.Items {
			total += item.AmountMinor
		}
		moved := p.Balance.PaidMinor + p.Balance.DueMinor - p.Balance.RefundedMinor - p.Balance.OwedMinor()
		moved -= p.Balance.ChargedBackMinor
		for _, linked := range p.Orders { // a bank, or a refund at the provider, has taken more than the purchase had
			moved += linked.Ledger.ChargebackLoss
		}
		if total != moved || b.Total.AmountMinor != moved {
			t.Fatalf("the breakdown of %s adds up to %d and says %d, but its payments and refunds to %d",
				p.ID, total, b.Total.AmountMinor, moved)
		}
	}
}

// previewRefund returns a function to call once a command is accepted. If that is a refund, it must have booked what its
// preview has shown.
func (d *driver) previewRefund(t *dice, c command.Command) (check func()) {
	refund, ok := c.(*command.Refund)
	if !ok || d.answering.Spec(refund.Event) == nil {
		return func() {}
	}
	preview := d.answering.PreviewRefund(refund)
	before := mapped(preview.Orders, func(part holdfast.OrderRefund) int { return len(d.order(part.Order.Hold()).Entries) })
	return func() {
		must(t, "the refusal in the preview", preview.Refused, 0)
		for i, part := range preview.Orders {
			if added := d.order(part.Order.Hold()).Entries[before[i]:]; len(added) > 0 {
				must(t, "the amount in the preview", part.Entry.AmountMinor, added[0].AmountMinor)
				must(t, "the parts in the preview", part.Entry.Parts, added[0].Parts)
			}
		}
	}
}

// checkDraws verifies the records of the event's queue and ballot, as a visitor would.
func (d *driver) checkDraws(t *dice, e *modelEvent) {
	if record, err := read(d.answering, e.id, query.DrawRecord, query.None{}); err == nil && record.Drawn {
		if err := draw.Verify(&record); err != nil {
			t.Fatalf("the draw record of %s: %v", e.id, err)
		}
	}
	for _, phase := range e.spec.Phases {
		if state, isSealed := verifyBallot(t, d.answering, e.id, phase.Name, people); isSealed {
			d.seen["record of a ballot that is "+state.String()] = true
		}
	}
}

// verifyBallot checks the record of a ballot with the receipts of some buyers, if it has one. Package ballot computes the
// draw and the seats of its awards with none of the shard's code.
func verifyBallot(t testing.TB, m *fsm.Machine, event holdfast.EventID, phase string,
	buyers []holdfast.BuyerID) (_ holdfast.BallotState, isSealed bool) {
	q := query.BallotRequest{Phase: phase}
	record, err := read(m, event, query.BallotRecord, q)
	if err != nil {
		return 0, false
	}
	b := ask(t, m, event, query.Ballot, q)
	options := ballot.Options{Digest: b.Digest[:]}
	for _, buyer := range buyers {
		if x := ask(t, m, event, query.BallotEntry, query.BallotEntryRequest{Phase: phase, Buyer: buyer}).Entry; x != nil {
			options.Receipts = append(options.Receipts, []byte(x.Receipt))
		}
	}
	if _, err := ballot.Verify(bytes.NewReader(record), options); err != nil {
		t.Fatalf("the record does not verify: %v\n%s", err, record)
	}
	return b.State, true
}

// count returns how many items match.
func count[T any](items []T, matches func(T) bool) (n int) {
	for _, item := range items {
		if matches(item) {
			n++
		}
	}
	return n
}

// mapped returns the result of a function for each item.
func mapped[T, U any](items []T, f func(T) U) (results []U) {
	for _, item := range items {
		results = append(results, f(item))
	}
	return results
}

// distinct returns the items without repetitions, in the order of their first occurrence.
func distinct[T comparable](items []T) (kept []T) {
	for _, item := range items {
		if !slices.Contains(kept, item) {
			kept = append(kept, item)
		}
	}
	return kept
}

package refmodel

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Each read of a shard has a twin. It computes the whole answer a second time, in the plainest way and from the model
// alone, and compares the two. It must not call the product's code for what it checks. This file lists the twins, and
// the other reads_*_test.go files have them.

type eventTwin func(*reader, *modelEvent)

// stateTwins show an event's state. They run after each entry: see driver.observe.
var stateTwins = map[*query.Row]eventTwin{
	query.Event.Row:       (*reader).compareEvent,
	query.Seats.Row:       (*reader).compareSeats,
	query.Image.Row:       (*reader).compareImage,
	query.Codes.Row:       (*reader).compareCodes,
	query.Hold.Row:        (*reader).compareHolds,
	query.Quote.Row:       (*reader).compareQuotes,
	query.Orders.Row:      (*reader).compareOrders,
	query.Scans.Row:       (*reader).compareScans,
	query.Payments.Row:    (*reader).comparePayments,
	query.Queue.Row:       (*reader).compareQueue,
	query.QueueEntry.Row:  (*reader).compareQueueEntries,
	query.Visitor.Row:     (*reader).compareVisitors,
	query.Ballot.Row:      (*reader).compareBallots,
	query.BallotEntry.Row: (*reader).compareBallotEntries,
}

// reportTwins show what follows from that state, or keeps its past. Each runs after one entry in reportEvery, after
// each restore, and at the end of a run.
var reportTwins = map[*query.Row]eventTwin{
	query.Plan.Row:     (*reader).comparePlan,
	query.Show.Row:     (*reader).compareShow,
	query.Code.Row:     (*reader).compareCode,
	query.Invited.Row:  (*reader).compareInvited,
	query.Messages.Row: (*reader).compareMessages,
	query.Audit.Row:    (*reader).compareAudit,

	query.Order.Row:             (*reader).compareOrder,
	query.Purchase.Row:          (*reader).comparePurchase,
	query.ExternalCode.Row:      (*reader).compareExternalCode,
	query.ExternalTickets.Row:   (*reader).compareExternalTickets,
	query.CodePool.Row:          (*reader).compareCodePool,
	query.OrderByCode.Row:       (*reader).compareOrderByCode,
	query.OrderPosition.Row:     (*reader).compareOrderPosition,
	query.OrderHistory.Row:      (*reader).compareOrderHistories,
	query.OrdersOf.Row:          (*reader).compareOrdersOfAddress,
	query.OrderFeed.Row:         (*reader).compareOrderFeed,
	query.Report.Row:            (*reader).compareReport,
	query.ReportWithPersons.Row: (*reader).compareReportWithPersons,
	query.Person.Row:            (*reader).comparePerson,
	query.Notes.Row:             (*reader).compareNotes,
	query.StoredPersons.Row:     (*reader).compareStoredPersons,
	query.PersonsOf.Row:         (*reader).comparePersonsOf,
	query.KeyOutcome.Row:        (*reader).compareKeyOutcomes,

	query.RefundPreview.Row: (*reader).compareRefundPreview,
	query.ChangePreview.Row: (*reader).compareChangePreview,
	query.ReturnPreview.Row: (*reader).compareReturnPreview,
	query.WishChoices.Row:   (*reader).compareWishChoices,
	query.Affected.Row:      (*reader).compareAffected,

	query.PaymentLink.Row:  (*reader).comparePaymentLink,
	query.PaymentLinks.Row: (*reader).comparePaymentLinks,

	query.PostponementPreview.Row: (*reader).comparePostponementPreview,

	query.Statement.Row:     (*reader).compareStatement,
	query.Sales.Row:         (*reader).compareSales,
	query.CashReport.Row:    (*reader).compareCashReport,
	query.Receipts.Row:      (*reader).compareReceipts,
	query.OrderReceipts.Row: (*reader).compareOrderReceipts,
	query.Progress.Row:      (*reader).compareProgress,

	query.DoorList.Row:   (*reader).compareDoorList,
	query.Attendance.Row: (*reader).compareAttendance,
	query.Waitlist.Row:   (*reader).compareWaitlist,
	query.Review.Row:     (*reader).compareReview,

	query.DrawRecord.Row:   (*reader).compareDrawRecord,
	query.BallotDemand.Row: (*reader).compareBallotDemand,
	query.BallotRecord.Row: (*reader).compareBallotRecords,
	query.Entrants.Row:     (*reader).compareEntrants,
}

// shardTwins are about a whole shard. They run as often as the reportTwins.
var shardTwins = map[*query.Row]func(*reader){
	query.Ledger.Row:               (*reader).compareDocumentSums,
	query.DailySales.Row:           (*reader).compareTicketSums,
	query.EventsWithCashReport.Row: (*reader).compareSignsOfCashReports,
	query.EventsWithOrders.Row:     (*reader).compareEventsWithOrders,
	query.EventsOfOrder.Row:        (*reader).compareEventsOfOrder,
	query.EventsOfAddress.Row:      (*reader).compareEventsOfAddress,
	query.Sellers.Row:              (*reader).compareSellers,
	query.OrderChanges.Row:         (*reader).compareOrderChanges,
	query.Attention.Row:            (*reader).compareAttention,
	query.Effects.Row:              (*reader).compareEffects,
	query.Migration.Row:            (*reader).compareMigrations,
	query.ColdFiles.Row:            (*reader).compareColdFiles,
}

// readsOfTheNode have no twin, because the node answers them from outside the state machine.
var readsOfTheNode = map[*query.Row]string{
	query.Watch.Row:         "the node combines changes; driver.follow compares those that the machine publishes",
	query.LeaseEffects.Row:  "the leader keeps the leases; observeOutbox compares the effects that are due",
	query.HoldObstacle.Row:  "it is about the leader's disk and memory",
	query.ReportLatency.Row: "it has no answer",
	query.ColdFile.Row:      "it reads the node's disk; learnColdExports compares the event in the file",
}

const reportEvery = 16

func TestEveryReadOfAShardHasATwin(t *testing.T) {
	for _, row := range allReads {
		places := []bool{stateTwins[row] != nil, reportTwins[row] != nil, shardTwins[row] != nil,
			readsOfTheNode[row] != "", row.Is(query.OfDirectory)}
		if len(without(places, false)) != 1 {
			t.Errorf("%s must be in one of stateTwins, reportTwins, shardTwins and readsOfTheNode", row.Name)
		}
	}
}

// allReads is sorted, so that a run always draws the same requests.
var allReads = query.All()

// A reader compares one machine with the model. Its dice are aside from those of the run.
type reader struct {
	*dice
	d       *driver
	model   *model
	machine *fsm.Machine
	view    *fsm.StateView
	caller  query.Call                       // all but the read, the event and the request
	orders  map[*modelEvent][]holdfast.Order // see ordersOf
}

// newReader returns a reader whose view the caller must release.
func (d *driver) newReader(t *dice, m *fsm.Machine) *reader {
	r := &reader{dice: t.aside(), d: d, model: d.model, machine: m, view: m.StateView(),
		orders: map[*modelEvent][]holdfast.Order{}}
	r.caller = query.Call{Shard: d.model.shard, Cluster: "model", Pause: func() {},
		Elapsed: one(r.dice, "the state's age", 0, 0, 300*time.Millisecond)}
	return r
}

// readerOf returns a reader that can only ask.
func readerOf(t *testing.T, m *fsm.Machine) *reader {
	return &reader{dice: &dice{T: t}, machine: m, caller: query.Call{Pause: func() {}}}
}

// compareReports runs each of the reportTwins and shardTwins with the probability 1/every.
func (r *reader) compareReports(every int) {
	for _, row := range allReads {
		if !often(r.dice, "this read", 1, every) {
			continue
		}
		if compare := shardTwins[row]; compare != nil {
			compare(r)
		}
		if compare := reportTwins[row]; compare != nil {
			for _, e := range r.model.arrived {
				compare(r, e)
			}
		}
	}
}

// compareAllReports runs all reportTwins and shardTwins on the shard.
func (d *driver) compareAllReports(t *dice) {
	r := d.newReader(t, d.answering)
	defer r.view.Release()
	r.compareReports(1)
}

// read returns the pages of an answer. event is 0 for a read about the shard.
func read[Q, A any](r *reader, event holdfast.EventID, row query.Read[Q, A], q Q) (pages []A, _ error) {
	call := r.caller
	call.Row = row.Row
	call.Event = event
	call.Request = &q
	answer := r.machine.Answer
	if row.Row.Is(query.FromView) {
		view := r.view
		if view == nil {
			view = r.machine.StateView()
			defer view.Release()
		}
		answer = view.Answer
	}
	err := answer(&call, func(page any) error {
		pages = append(pages, *page.(*A))
		return nil
	})
	return pages, err
}

// ask returns an answer that must have one page.
func ask[Q, A any](r *reader, event holdfast.EventID, row query.Read[Q, A], q Q) A {
	pages, err := read(r, event, row, q)
	if err != nil || len(pages) != 1 {
		r.Fatalf("%s of %s, for %+v: %d pages, %v", row.Row.Name, event, q, len(pages), err)
	}
	return pages[0]
}

// wantAnswer fails the test unless a read has this answer, in one page.
func wantAnswer[Q, A any](r *reader, event holdfast.EventID, row query.Read[Q, A], q Q, want A) {
	if got := ask(r, event, row, q); !isSame(&got, &want) {
		must(r.dice, fmt.Sprintf("%s of %s, for %+v", row.Row.Name, event, q), got, want)
	}
}

// wantError fails the test unless a read fails with this kind of error.
func wantError[Q, A any](r *reader, event holdfast.EventID, row query.Read[Q, A], q Q, want holdfast.Kind) {
	if pages, err := read(r, event, row, q); !errors.Is(err, want) {
		r.Fatalf("%s of %s, for %+v: %+v, %v; want the error %v", row.Row.Name, event, q, pages, err, want)
	}
}

// left is what an answer may promise of the time until a deadline.
func (r *reader) left(deadline holdfast.Clock) time.Duration {
	return max(r.model.clock.Until(deadline)-r.caller.Elapsed, 0)
}

// note records that a run has reached something.
func (d *driver) note(what string, isReached bool) {
	if isReached {
		d.seen[what] = true
	}
}

// drawRange returns a range of a list, and the items in it. It may reach beyond the list's end.
func drawRange[T any](t *dice, list []T) (query.Range, []T) {
	q := query.Range{From: uint32(below(t, "from", len(list)+2)), Limit: uint32(below(t, "limit", 4))}
	list = list[min(int(q.From), len(list)):]
	if q.Limit != 0 {
		list = list[:min(int(q.Limit), len(list))]
	}
	return q, list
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

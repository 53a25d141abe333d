package rehearsal

import (
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/testkit/audittest"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// saleEvidence runs a small sale on an in-memory cluster, in which twelve buyers each buy or abandon a hold. It returns
// the records of that sale as input for auditSale, which should find no errors in them.
func saleEvidence(t *testing.T) evidence {
	t.Helper()
	cluster := testcluster.New(t, testcluster.Config{})
	c := cluster.Client()
	club, err := os.ReadFile("../../../cmd/holdfast/testdata/club.yaml")
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := eventfile.Parse("../../../cmd/holdfast/testdata/club.yaml", club)
	if err != nil {
		t.Fatal(err)
	}
	spec := parsed.Spec
	spec.HoldRules.HoldTTLMs = 1000
	e := evidence{
		queue:        holdfast.Queue{QueueSummary: holdfast.QueueSummary{Joined: 13, DrawnEntries: 5}},
		queueNumbers: 12,
	}
	ref := cluster.LoadEvent(spec)
	for n := range byte(12) {
		buyer := holdfast.BuyerID{n + 1}
		h, err := c.Hold(t.Context(), client.HoldRequest{Event: ref, Buyer: buyer,
			Selections: []client.Selection{client.Best{Count: 2, AllowSplit: true}}})
		if err != nil {
			t.Fatal(err)
		}
		e.visits = append(e.visits, Visit{Buyer: buyer, Number: holdfast.QueueNumber(n), Admitted: true,
			Bought: n%3 != 2, Left: n == 2})
		if n%3 == 2 {
			continue // every third buyer abandons the hold
		}
		o, err := c.Sell(t.Context(), client.SellRequest{
			Event:    ref,
			Hold:     h.ID,
			SaleKind: holdfast.SoldByInvoice,
			Amount:   h.Amount,
		})
		if err != nil {
			t.Fatal(err)
		}
		e.confirmed = append(e.confirmed, Purchase{Order: o.ID, Buyer: buyer, Seats: h.Seats, Amount: h.Amount})
		e.payments = append(e.payments, holdfast.Payment{
			Hold:   h.ID,
			State:  holdfast.PaymentCaptured,
			Order:  h.ID.Order(),
			Ledger: holdfast.Ledger{Captured: h.Amount.AmountMinor},
		})
		e.reconciliation.CapturedMinor = e.reconciliation.CapturedMinor + h.Amount.AmountMinor
		e.reconciliation.PaymentsInShard = e.reconciliation.PaymentsInShard + 1
	}
	cluster.Advance(2 * time.Second) // let the abandoned holds expire
	e.queue.Counts[holdfast.QueueEntryFinished] = 8
	e.queue.Counts[holdfast.QueueEntrySessionExpired] = 3
	e.queue.Counts[holdfast.QueueEntryWaiting] = 1
	e.queue.Counts[holdfast.QueueEntryLeft] = 1
	if err := e.read(t.Context(), c, ref); err != nil {
		t.Fatal(err)
	}
	return e
}

func TestAuditPassesForCorrectSale(t *testing.T) {
	v := auditSale(saleEvidence(t))
	for _, c := range v.Checks {
		if !c.OK {
			t.Errorf("%s: %s", c.Name, c.Detail)
		}
	}
	if v.DoubleSells+v.Oversold+v.LostAcknowledged+v.UnexplainedOrders != 0 || v.Sold == 0 {
		t.Errorf("%+v", v)
	}
}

// TestAuditDetectsEachError plants one error at a time in the records of a correct sale, and verifies that the matching
// audit check fails. Every check needs such an error.
func TestAuditDetectsEachError(t *testing.T) {
	whole := saleEvidence(t)
	stranger := holdfast.BuyerID{0xFF}
	const oneOutcome = "every queue entry has exactly one outcome"
	recount := func(from, to holdfast.QueueEntryState) func(*evidence) {
		return func(e *evidence) {
			e.queue.Counts[from]--
			e.queue.Counts[to]++
		}
	}
	seenToFail := map[string]bool{}
	for _, c := range []struct {
		fault string
		plant func(e *evidence)
		check string
	}{
		{"two buyers were promised the same seat", func(e *evidence) { e.confirmed[1].Seats = append(e.confirmed[1].Seats, e.confirmed[0].Seats[0]) }, "no seat was sold twice"},
		{"a seat is in two orders", func(e *evidence) { e.orders[1].Seats = append(e.orders[1].Seats, e.orders[0].Seats[0]) }, "no seat was sold twice"},
		{"an order has another buyer", func(e *evidence) { e.orders[0].Buyer = stranger }, "no seat was sold twice"},
		{"a confirmed sale is missing", func(e *evidence) { e.orders = e.orders[1:] }, "every confirmed sale exists"},
		{"an order lacks a seat", func(e *evidence) { e.orders[0].Seats = e.orders[0].Seats[1:] }, "every confirmed sale exists"},
		{"a hold that is not listed ended early", func(e *evidence) { e.moreViolations = 1 }, "no hold ended early"},
		{"a hold ended early", func(e *evidence) { e.holdViolations = []string{"an example"} }, "no hold ended early"},
		{"an order without a known buyer", func(e *evidence) { e.confirmed = e.confirmed[1:] }, "every order belongs to a known buyer"},
		{"an order costs more than the buyer was told", func(e *evidence) { e.orders[0].Amount.AmountMinor++ }, "order totals match what buyers were told"},
		{"a section has more orders than seats", func(e *evidence) {
			for i := range 21 { // one more than the section's capacity
				e.orders[0].Seats = append(e.orders[0].Seats, holdfast.SeatIndex(30+i%20))
			}
		}, "no section is oversold"},
		{"an order for a seat that does not exist", func(e *evidence) { e.orders[0].Seats[0] = 50 }, "no section is oversold"},
		{"a day has more tickets than its capacity", func(e *evidence) {
			e.event.Spec.Days = []eventspec.Day{{Name: "Friday", Capacity: 1}}
			e.event.Stock = make([]eventspec.TierStock, 1)
			e.orders[0].Tickets = slices.Repeat([]holdfast.Ticket{{Status: holdfast.TicketValid, Days: holdfast.FirstDays(1)}}, 2)
		}, "no day is oversold"},
		{"a counter is wrong", func(e *evidence) {
			e.event.Sections[0].Sold++
			e.event.Sections[0].Available--
		}, "the section counters are correct"},
		{"the map lacks a sale", func(e *evidence) { e.seats[e.orders[0].Seats[0]] = holdfast.Available }, "the seat map matches the orders"},
		{"a unit is missing", func(e *evidence) { e.seats = e.seats[:len(e.seats)-1] }, "seats by state add up to the capacity"},
		{"a hold did not expire", func(e *evidence) { e.seats[slices.Index(e.seats, holdfast.Available)] = holdfast.Held }, "abandoned seats are back on sale"},
		{"a visit never ended", func(e *evidence) { e.visits = e.visits[:11] }, oneOutcome},
		{"a buyer was dropped", func(e *evidence) { e.buyers++ }, "every buyer got an answer"},
		{"a visit ended twice", func(e *evidence) { e.visits = append(e.visits, Visit{Number: 5}) }, oneOutcome},
		{"an entry has two orders", func(e *evidence) { e.orders = append(e.orders, e.orders[0]) }, oneOutcome},
		{"an entry bought without an order", func(e *evidence) { e.visits[5].Bought = true }, oneOutcome},
		{"an entry left and bought", func(e *evidence) {
			e.visits[0].Left = true
			e.visits[2].Left = false
		}, oneOutcome},
		{"an entry bought without a turn", func(e *evidence) { e.visits[0].Admitted = false }, oneOutcome},
		{"the shard has lost a purchase", recount(holdfast.QueueEntryFinished, holdfast.QueueEntrySessionExpired), oneOutcome},
		{"the shard has lost a departure", recount(holdfast.QueueEntryLeft, holdfast.QueueEntrySessionExpired), oneOutcome},
		{"the shard calls a lost entry waiting", recount(holdfast.QueueEntrySessionExpired, holdfast.QueueEntryWaiting), oneOutcome},
		{"a queue number was issued twice", func(e *evidence) { e.duplicateNumbers++ }, "no queue number was issued twice"},
		{"a buyer has an unknown queue number", func(e *evidence) { e.queueNumbers = 14 }, "no queue number was issued twice"},
		{"a queue entry was lost", func(e *evidence) { e.lostEntries++ }, "no queue entry was lost"},
		{"the record of the draw is invalid", func(e *evidence) { e.drawError = errors.New("an example") }, "the draw can be verified"},
		{"money was taken without an order", func(e *evidence) { e.reconciliation.CapturedMinor++ }, "money taken equals the value of seats sold"},
		{"an order was never paid", func(e *evidence) { e.reconciliation.CapturedMinor -= e.orders[0].Amount.AmountMinor }, "money taken equals the value of seats sold"},
		{"the provider has another payment", func(e *evidence) { e.reconciliation.Differences = make([]paymentworker.Difference, 1) }, "payments match the provider's records"},
		{"a payment stays in progress", func(e *evidence) { e.reconciliation.PaymentsInProgress = 1 }, "payments match the provider's records"},
		{"a seat was blocked", func(e *evidence) { e.seats[slices.Index(e.seats, holdfast.Available)] = holdfast.Blocked }, "blocked seats stayed blocked"},
	} {
		e := whole
		e.confirmed = slices.Clone(whole.confirmed)
		e.orders = slices.Clone(whole.orders)
		e.seats = slices.Clone(whole.seats)
		e.event.Sections = slices.Clone(whole.event.Sections)
		e.visits = slices.Clone(whole.visits)
		for i := range e.confirmed {
			e.confirmed[i].Seats = slices.Clone(e.confirmed[i].Seats)
		}
		for i := range e.orders {
			e.orders[i].Seats = slices.Clone(e.orders[i].Seats)
		}
		c.plant(&e)
		v := auditSale(e)
		at := slices.IndexFunc(v.Checks, func(k organizer.AuditCheck) bool { return k.Name == c.check })
		if at < 0 || v.Checks[at].OK {
			t.Errorf("%s: the check %q did not fail", c.fault, c.check)
		}
		seenToFail[c.check] = true
	}

	audittest.WantAllSeenToFail(t, seenToFail)
}

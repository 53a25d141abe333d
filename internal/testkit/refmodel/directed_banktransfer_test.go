package refmodel

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// A snapshot is validated before the payment rules of its events are derived.
func TestASnapshotOpensWithTransfersForAnOrderWhoseCaptureFailed(t *testing.T) {
	const ok = holdfast.OK
	s := newChangeScene(newDice(t, 0))
	s.edit(1, func(spec *eventspec.Spec) { spec.PaymentRules.PayAgainMs = 3000 })
	id := s.do(ok, 1, &command.Hold{Buyer: people[0], Selections: placesOf(daySection, 1)})
	s.do(ok, 1, &command.BeginPayment{Hold: id, Buyer: people[0], Attempt: 1, Amount: s.money(1000), Capture: holdfast.CaptureManual})
	s.charge(ok, id, 1000, holdfast.Traits{})
	s.do(ok, 1, &command.FailPayment{Hold: id, Attempt: 1})
	s.idle(s.t, 7)
	s.do(ok, 1, &command.RecordPayment{Order: id.Order(), AmountMinor: 500, EvenIfPaid: true})
	s.do(ok, 1, &command.CorrectPayment{Order: id.Order(), Payment: 1})
	s.do(ok, 1, &command.RecordPayment{Order: id.Order(), AmountMinor: 700, EvenIfPaid: true})
	s.restore(s.t)
}

func TestAnOfflineScanPassesOnlyWhileATransferWasPaid(t *testing.T) {
	const ok = holdfast.OK
	s := newChangeScene(newDice(t, 0))
	s.do(ok, 0, &command.Subscribe{Emails: true})
	s.edit(1, func(spec *eventspec.Spec) {
		spec.PaymentRules.BankTransfer = true
		spec.Seller = eventspec.Seller{Name: "Gala Ltd", PayTo: "IBAN " + sellersIBAN}
	})
	choose := func(buyer byte) holdfast.HoldID {
		id := s.do(ok, 1, &command.Hold{Buyer: people[buyer], Selections: placesOf(daySection, 1)})
		s.do(ok, 1, &command.BeginBankTransfer{Buyer: people[buyer], Hold: id, AmountMinor: 1000, EmailHash: holdfast.EmailHash{1},
			Traits: holdfast.Traits{holdfast.Mailbox: {buyer + 1}}, Person: []byte{1}})
		s.do(ok, 1, &command.DecideBankTransfer{Hold: id, Confirm: s.model.holds[id].openLink().transfer.reference})
		return id
	}
	later := func() (betweenMs int64) {
		s.t.wallMs += 10_000
		return s.t.wallMs - 5000
	}
	wantVerdict := func(want holdfast.Verdict, id holdfast.HoldID, atMs int64) {
		t.Helper()
		s.refs++
		s.do(ok, 1, &command.Scan{Scan: holdfast.ScanID{byte(s.refs)}, Door: "north", OfflineMs: atMs,
			Ticket: holdfast.TicketRef{Order: s.model.holds[id].shortCode(), Number: 1}})
		must(s.t, "the verdict", s.lastResult().Scan.Verdict, want)
	}

	cancelled := choose(0)
	s.do(ok, 1, &command.CancelPaymentLink{Hold: cancelled})
	s.do(ok, 1, &command.RecordPayment{Order: cancelled.Order(), AmountMinor: 1000, EvenIfPaid: true})
	reversed := choose(1)
	s.do(ok, 1, &command.RecordPayment{Order: reversed.Order()})
	whilePaid := later()
	s.do(ok, 1, &command.CorrectPayment{Order: reversed.Order(), Payment: 1})
	afterwards := later()
	wantVerdict(holdfast.ScanUnpaid, cancelled, whilePaid)
	wantVerdict(holdfast.ScanUnpaid, reversed, afterwards)
	wantVerdict(holdfast.ScanWelcome, reversed, whilePaid)
}

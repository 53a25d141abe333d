package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// holdWithTwoAttempts creates an expired hold that has personal data and two payment attempts. The first attempt used a
// payment method that takes the money immediately; the second used a card. The effect that cancels the first attempt is
// still in the outbox, and its ID is the last return value.
func holdWithTwoAttempts(t *testing.T, change ...func(*eventspec.Spec)) (s *shard, r command.Result, void holdfast.EffectID) {
	s = newCheckout(t, append(change, func(spec *eventspec.Spec) {
		spec.HoldRules.HoldTTLMs = 5_000
		spec.HoldRules.PayWindowMs = 5_000
		spec.PaymentRules.AutoCaptureWindowMs = 5_000
	})...)
	r = s.hold(1, 1)
	first := begin(r, 1)
	first.Capture = holdfast.CaptureAutomatic
	first.EmailHash = holdfast.EmailHash{1}
	s.must(holdfast.OK, first)
	s.must(holdfast.OK, &command.PutPerson{Hold: r.Hold, Ciphertext: []byte("ann")})
	void = s.must(holdfast.OK, begin(r, 2)).Effect
	s.wait(5_000 + 15_000)
	equal(t, "holds", s.m.Stats().Holds, 0)
	return s, r, void
}

func (s *shard) knows(hold holdfast.HoldID, want string) {
	s.Helper()
	b, ok := s.m.Person(hold)
	if string(b) != want || ok != (want != "") {
		s.Errorf("personal data of %s: %q (found: %t), want %q", hold, b, ok, want)
	}
	equal(s, "persons", s.m.state.persons.Len(), map[bool]int{true: 1}[ok])
}

// After a hold expires, its personal data is kept while a late payment may still buy the seats, or its buyer must be told
// of its refund. The data is deleted as soon as both are ruled out.
func TestBuyerOfALatePaymentGetsAReceipt(t *testing.T) {
	unmatched := func(r command.Result, minor int64) *command.ReportUnmatchedPayment {
		return &command.ReportUnmatchedPayment{
			Hold:     r.Hold,
			Attempt:  1,
			Amount:   eur(minor),
			Captured: true,
			Mode:     holdfast.ModeTest,
			Account:  "acct",
			Payment:  "pi_1",
		}
	}
	endEmail := func(s *shard, r command.Result, result holdfast.EffectResult) {
		s.must(holdfast.OK, unmatched(r, 1))
		email := s.emailsFor(holdfast.NotificationPaymentReturned)[0]
		s.must(holdfast.OK, &command.AckEffect{Effect: email.ID, Result: result, Amount: eur(0)})
	}
	for name, c := range map[string]struct {
		then func(s *shard, r command.Result, void holdfast.EffectID)
		want string
	}{
		"nothing more": {func(*shard, command.Result, holdfast.EffectID) {}, "ann"},
		"a restart":    {func(s *shard, _ command.Result, _ holdfast.EffectID) { s.m = restored(s, snapshot(s, s.m)) }, "ann"},
		"its money": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			s.must(holdfast.OK, unmatched(r, 5000))
			mail := s.m.Effects(1, 100)
			x := mail[len(mail)-1]
			if x.Kind != holdfast.EffectReceipt || x.Hold != r.Hold {
				s.Errorf("the last effect is %+v, want a receipt for %s", x, r.Hold)
			}
		}, "ann"},
		"its money, reported by the failed void": {func(s *shard, r command.Result, void holdfast.EffectID) {
			s.must(holdfast.OK, &command.AckEffect{Effect: void, Result: holdfast.EffectFailed, Amount: eur(5000), Payment: "pi_1"})
		}, "ann"},
		"other money": {func(s *shard, r command.Result, _ holdfast.EffectID) { s.must(holdfast.OK, unmatched(r, 1)) }, "ann"},
		"its money, but the seat is held by another buyer": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			s.hold(2, 1)
			s.must(holdfast.OK, unmatched(r, 5000))
			emails := s.emailsFor(holdfast.NotificationPaymentReturned)
			if len(emails) != 1 || emails[0].Hold != r.Hold || emails[0].Amount != eur(5000) {
				s.Errorf("the emails are %+v, want one about 50.00 for %s", emails, r.Hold)
			}
		}, "ann"},
		"other money, whose email is sent": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			endEmail(s, r, holdfast.EffectDone)
		}, ""},
		"other money, whose email can be retried": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			endEmail(s, r, holdfast.EffectFailed)
			s.m = restored(s, snapshot(s, s.m))
		}, "ann"},
		"other money, whose email failed four days ago": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			endEmail(s, r, holdfast.EffectFailed)
			s.m.FastForward(retentionMs*1000, s.m.WallMs())
			s.pass(0, s.m.WallMs()+1000)
		}, ""},
		"other money, and erased": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			s.must(holdfast.OK, unmatched(r, 1))
			s.must(holdfast.OK, &command.ErasePerson{Hold: r.Hold})
		}, ""},
		"cancelled": {func(s *shard, _ command.Result, void holdfast.EffectID) {
			s.must(holdfast.OK, &command.AckEffect{Effect: void, Result: holdfast.EffectDone, Amount: eur(0)})
		}, ""},
		"failed": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			s.must(holdfast.OK, &command.FailPayment{Hold: r.Hold, Attempt: 1})
		}, ""},
		"forgotten": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			s.must(holdfast.OK, &command.ErasePerson{Hold: r.Hold})
		}, ""},
		"erased through another event": {func(s *shard, r command.Result, _ holdfast.EffectID) {
			s.must(holdfast.OK, &command.PutEvent{Header: command.Header{Event: 8}, Spec: hall()})
			s.must(holdfast.OK, &command.ErasePerson{Header: command.Header{Event: 8}, Hold: r.Hold})
		}, "ann"},
	} {
		t.Run(name, func(t *testing.T) {
			s, r, void := holdWithTwoAttempts(t)
			s.knows(r.Hold, "ann")
			c.then(s, r, void)
			s.knows(r.Hold, c.want)
		})
	}
}

func TestARehearsalKeepsNoPersonForAnEmail(t *testing.T) {
	s, r, void := holdWithTwoAttempts(t, func(spec *eventspec.Spec) { spec.Organization = eventspec.RehearsalOrganization })
	s.must(holdfast.OK, &command.AckEffect{Effect: void, Result: holdfast.EffectFailed, Amount: eur(1), Payment: "pi_1"})
	s.knows(r.Hold, "")
}

// TestUnneededPersonalDataIsDeleted checks that a buyer's personal data is deleted as soon as the hold ends, provided
// that no payment can still arrive and buy the seats.
func TestUnneededPersonalDataIsDeleted(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.HoldRules.HoldTTLMs = 5_000
		spec.HoldRules.PayWindowMs = 5_000
	})
	r := s.hold(1, 1)
	// Pay by card. A card is charged only after the sale, so no money can arrive after the hold has expired.
	s.must(holdfast.OK, begin(r, 1))
	s.must(holdfast.OK, &command.PutPerson{Hold: r.Hold, Ciphertext: []byte("ann")})
	s.wait(5_000 + 15_000)
	equal(t, "pending voids", len(s.m.Effects(1, 9)), 1)
	s.knows(r.Hold, "")
}

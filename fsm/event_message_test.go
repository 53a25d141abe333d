package fsm

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func news(text string) *command.EmailHolders {
	return &command.EmailHolders{Subject: "News", Text: text, Confirm: true}
}

// orderBy returns a paid order of a buyer who has left an address.
func (s *shard) orderBy(address byte, seats ...holdfast.SeatIndex) holdfast.OrderID {
	s.Helper()
	r := s.hold(1, seats...)
	s.must(holdfast.OK, &command.PutPerson{Hold: r.Hold, Ciphertext: []byte{address}})
	pay := begin(r, 1)
	pay.EmailHash = holdfast.EmailHash{address}
	s.must(holdfast.OK, pay)
	return s.must(holdfast.OK, paidBy(r, 1, fmt.Sprint("pi_", seats[0]))).Hold.Order()
}

// words completes all effects, and counts the emails by the organizer's text in them.
func (s *shard) words() string {
	texts := map[string]int{}
	s.m.DueEffects(1000, func(x holdfast.Effect) bool {
		if x.Text != "" {
			texts[x.Text]++
		}
		return true
	})
	s.finishEffects()
	return fmt.Sprint(texts)
}

func (s *shard) messages() []holdfast.Message {
	view := s.m.StateView()
	defer view.Release()
	return view.Messages(theEvent)
}

// addRow gives an event 600 more seats. Call it last.
func addRow(spec *eventspec.Spec) {
	spec.Sections = append(spec.Sections, eventspec.Section{Name: "Long", Tier: eventspec.TierOf(0),
		Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 600}}})
	spec.HoldRules.SeatsPerBuyer = 0
}

func TestAMessageReachesEachHolderOnce(t *testing.T) {
	s := newHandovers(t, addRow)
	first := holdfast.SeatIndex(s.m.event(theEvent).units.Len() - 600)
	twice := s.orderBy(1, first, first+1, first+2)
	s.orderBy(1, first+3)
	giver := s.orderBy(2, first+4)
	refunded := s.orderBy(3, first+5)
	erased := s.orderBy(4, first+6, first+7)
	returned := s.orderBy(5, first+8)
	s.finishEffects()
	s.transferTicket(7, twice, 2)
	s.transferTicket(7, twice, 3)
	s.transferTicket(8, giver, 1)
	s.must(holdfast.OK, &command.ErasePerson{Hold: s.transferTicket(9, erased, 2).Hold()})
	s.must(holdfast.OK, &command.ErasePerson{Hold: erased.Hold()})
	s.must(holdfast.OK, s.transferTo(6, twice, 1))
	s.must(holdfast.OK, &command.Refund{Order: refunded, Reason: holdfast.RefundBuyer})
	s.must(holdfast.OK, &command.ReturnTicket{Order: returned, Ticket: 1, Version: s.ticketNow(returned, 1).Version})
	s.finishEffects()

	view := s.m.StateView()
	equal(t, "the preview", view.Affected(theEvent, false).Holders, 3)
	view.Release()
	s.refused(holdfast.ConfirmationRequired, "text", &command.EmailHolders{Subject: "News", Text: "Rain"})
	s.must(holdfast.OK, news("Rain"))
	s.must(holdfast.OK, news("Rain"))
	equal(t, "emails", s.emailed(), "[message:0 message:7 message:8]")
	equal(t, "recipients", s.messages()[0].Recipients, 3)
}

func TestAnAddressGetsOneEmailFromASweepOfManyEntries(t *testing.T) {
	s := newCheckout(t, dated, addRow)
	first := holdfast.SeatIndex(s.m.event(theEvent).units.Len() - 600)
	for i := range holdfast.SeatIndex(orderSweepChangesMax + 20) {
		s.orderBy(byte(1+i%250), first+i)
	}
	s.finishEffects()
	s.compareWithRestored()
	s.must(holdfast.OK, news("Rain"))
	equal(t, "the sweep goes on", s.messages()[0].Sending, true)
	for s.messages()[0].Sending {
		s.wait(1)
	}
	equal(t, "emails", s.words(), "map[Rain:250]")
	equal(t, "addresses that are kept", len(s.m.event(theEvent).Notices.Emailed), 0)
}

// The sweep pauses for its backlog after the event's last order. Only another event's orders remain, which do not migrate.
func TestAMessageReachesEveryoneAfterAMigrationHasEndedTheLastSweep(t *testing.T) {
	from := newCheckout(t, dated, addRow, func(spec *eventspec.Spec) {
		long := &spec.Sections[len(spec.Sections)-1]
		long.Rows = append(long.Rows, eventspec.Row{Label: "B", First: 1, Seats: 600})
	})
	first := holdfast.SeatIndex(from.m.event(theEvent).units.Len() - 1200)
	var holds, payments []command.Command
	for i := range orderSweepBacklogMax {
		hold := wantSeats(1, first+holdfast.SeatIndex(i))
		hold.Buyer = holdfast.BuyerID{1, byte(i >> 8), byte(i)}
		holds = append(holds, hold)
	}
	for i, r := range from.entry(0, holds...) {
		pay := begin(r, 1)
		pay.Buyer = holdfast.BuyerID{1, byte(i >> 8), byte(i)}
		pay.EmailHash = holdfast.EmailHash{1, byte(i >> 8), byte(i)}
		payments = append(payments, &command.PutPerson{Hold: r.Hold, Ciphertext: []byte{1}}, pay, paidBy(r, 1, fmt.Sprint("pi_", i)))
	}
	for _, r := range from.entry(0, payments...) {
		equal(t, "a step of a purchase", r.Outcome, holdfast.OK)
	}
	from.addNeighbour()
	from.finishEffects()
	from.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	from.must(holdfast.OK, news("Rain"))
	for range orderSweepBacklogMax / orderSweepChangesMax {
		from.wait(1)
	}
	equal(t, "the sweep pauses", from.messages()[0].Sending, true)

	to := shardWithNeighbour(t, 4)
	equal(t, "the migration", migrate(from, to), holdfast.OK)
	to.finishEffects()
	to.must(holdfast.OK, news("Sun"))
	for to.messages()[1].Sending {
		to.finishEffects()
		to.wait(1)
	}
	for _, m := range to.messages() {
		equal(t, "the recipients of "+m.Text, m.Recipients, orderSweepBacklogMax)
	}
}

func TestMessagesHaveLimitsAndKeepTheirWords(t *testing.T) {
	s := newHandovers(t, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 0 })
	s.refused(holdfast.EventConflict, "event", news("Nobody"))
	s.orderBy(1, 10)
	postponement := postponeTo(30*day, 0)
	postponement.Text = "Later"
	s.must(holdfast.OK, postponement)
	for _, text := range []string{"A", "B", "C"} {
		s.must(holdfast.OK, news(text))
		s.wait(1)
	}
	s.refused(holdfast.EventConflict, "event", news("D"))
	equal(t, "emails", s.words(), "map[A:1 B:1 C:1 Later:1]")

	for sent := 3; sent < holdfast.MessagesPerEventMax; sent++ {
		s.at(s.m.state.wallMs + day)
		s.must(holdfast.OK, news("Daily"))
	}
	s.at(s.m.state.wallMs + day)
	s.refused(holdfast.EventConflict, "event", news("Too many"))
	equal(t, "emails", s.words(), "map[Daily:17]")
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true, Text: "Sorry"})
	s.wait(1)
	equal(t, "emails", s.words(), "map[Sorry:1]")
}

func TestTicketsGoBeforeBulkEmailAndAnOutageSpendsNoTries(t *testing.T) {
	s := newCheckout(t)
	s.orderBy(1, 0)
	s.finishEffects()
	s.must(holdfast.OK, news("Come by tram"))
	s.orderBy(2, 1)
	for range effectTriesMax + 1 {
		var due []holdfast.Effect
		s.m.DueMessages(holdfast.EffectReceipt, 10, func(e holdfast.Effect) bool {
			due = append(due, e)
			return true
		})
		equal(t, "due emails", len(due), 2)
		equal(t, "the first", due[0].Reason, holdfast.NotificationPaid)
		equal(t, "its tries", due[0].Tries, 0)
		s.must(holdfast.OK, &command.AckEffect{Effect: due[0].ID, Result: holdfast.EffectPostponed, Amount: eur(0), ErrorCode: "unreachable"})
	}
	equal(t, "undelivered emails", s.m.state.attentionOf(s.m.event(theEvent), 0).UndeliveredEmails, 1)
}

func TestAnEmailThatWasTriedBeforeAnOutageNeedsAttention(t *testing.T) {
	s, report := newQueuedOffer(t)
	undelivered := func() int { return s.m.state.attentionOf(s.m.event(theEvent), 0).UndeliveredEmails }
	report(holdfast.EffectRetry)
	equal(t, "after a try", undelivered(), 0)
	report(holdfast.EffectPostponed)
	equal(t, "during the outage", undelivered(), 1)
	report(holdfast.EffectRetry)
	equal(t, "after the next try", undelivered(), 0)
}

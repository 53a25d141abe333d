package refmodel

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file takes shows of several dates out of memory and to another shard. After each offload, the driver opens the
// export and compares the reads of every date with the model: see learnColdExports.

// buyTwoDates returns the orders of a purchase that has a ticket and a payment on each date.
func (s *changeScene) buyTwoDates() (first, second holdfast.HoldID) {
	first = s.buy(daySection, 2, holdfast.Traits{})
	second = s.hold(holdfast.OK, 2, first, placesOf(passSection, 1), 1)
	s.begin(holdfast.OK, second, 1500, holdfast.Traits{})
	s.charge(holdfast.OK, second, 1500, holdfast.Traits{})
	return first, second
}

func (s *changeScene) offloadShow(date holdfast.EventID) {
	s.t.Helper()
	for _, e := range s.model.arrived { // an effect that is done can cause one on another date
		s.drain(s.t, e)
	}
	must(s.t, "offloaded", s.finishAndOffload(s.t, s.model.events[date]), true)
	s.do(holdfast.OK, date, &command.FinishOffload{Hash: s.model.cold[date].hash})
	s.restore(s.t)
}

// doAfterReload sends a command that must wait for the offloaded show, reloads that, and repeats the command.
func (s *changeScene) doAfterReload(date holdfast.EventID, c command.Command) {
	s.t.Helper()
	s.do(holdfast.EventOffloaded, date, c)
	must(s.t, "wanted", s.answering.ColdChanges().Wanted, []holdfast.EventID{1})
	cold := s.model.cold[1]
	s.do(holdfast.OK, 1, &command.ReloadEvent{Hash: cold.hash, Data: cold.parcel.data})
	s.do(holdfast.OK, 1, &command.ReloadEvent{Reserve: true})
	s.do(holdfast.OK, 1, s.lastReload(1))
	must(s.t, "the repeated command", s.send(s.t, c), holdfast.OK)
}

func TestAPurchaseOverTwoDatesLeavesMemoryAndReturns(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	_, second := s.buyTwoDates()
	s.offloadShow(2)
	must(s.t, "dates in memory", s.answering.Stats().Events, 0)
	s.letPass(s.t, dayMs+100)
	s.do(holdfast.EventClosed, 2, &command.Hold{Buyer: holdfast.BuyerID{9}, Selections: placesOf(daySection, 1)})

	dispute := command.Dispute{Payment: "pi_1", Dispute: 1, State: holdfast.DisputeOpened, Amount: s.money(2000)}
	s.doAfterReload(1, new(dispute))
	must(s.t, "status on the other date", s.order(second).Status, holdfast.StatusDisputed)
	must(s.t, "offloaded during the dispute", s.drainAndOffload(s.t, s.model.events[2]), false)
	dispute.State = holdfast.DisputeWon
	s.do(holdfast.OK, 1, &dispute)

	s.offloadShow(1)
	s.doAfterReload(2, &command.Refund{Order: second.Order(), Reason: holdfast.RefundBuyer})
	refunds := map[string]int64{}
	for _, x := range filter(s.model.allEffects(), isRefund) {
		refunds[x.payment.ref] += x.amount
	}
	must(s.t, "refunds", refunds, map[string]int64{"pi_1": 1000, "pi_2": 1500})
	s.offloadShow(2)
}

func TestANewDateReloadsItsShowWithoutItsDeletedDrafts(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	s.buyTwoDates()
	draft := changeSpec("draft")
	draft.Status = eventspec.StatusDraft
	s.do(holdfast.OK, 3, &command.PutEvent{Spec: draft})
	s.do(holdfast.OK, 3, &command.DeleteEvent{})
	s.offloadShow(1)
	s.do(holdfast.OK, 3, &command.OffloadEvent{})

	s.doAfterReload(4, &command.PutEvent{Spec: changeSpec("revival")})
	revival, _ := s.answering.Event(4)
	must(s.t, "dates", revival.Dates, []holdfast.EventID{1, 2, 4})
	must(s.t, "files", len(s.answering.ColdShows()), 1)
	s.restore(s.t)
}

func TestADateFollowsItsShowToAShardThatHasOffloadedIt(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	_, second := s.buyTwoDates()
	source := s.model
	target := s.other(source).model
	s.migrateAtOnce(s.t, source.events[2])
	must(s.t, "dates that have arrived", target.eventIDs(), []holdfast.EventID{1, 2})
	s.do(holdfast.OK, 2, &command.Refund{Order: second.Order(), Reason: holdfast.RefundBuyer})
	s.offloadShow(2)

	s.goTo(source)
	s.do(holdfast.OK, 3, &command.PutEvent{Spec: changeSpec("late")})
	s.migrateAtOnce(s.t, source.events[3])
	s.doAfterReload(3, &command.MigrateEvent{Step: command.MigrationImport, MigrationNumber: 1, To: target.shard})
	must(s.t, "dates in memory", target.eventIDs(), []holdfast.EventID{1, 2, 3})
	s.restore(s.t)
}

// A purchase without an address gets its record with its first note, but a restore makes the records in the order of sale.
func TestARestoredReplicaExportsTheSameNotes(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	var orders []holdfast.HoldID
	for range 2 {
		id := s.do(holdfast.OK, 1, &command.StaffHold{Selections: placesOf(daySection, 1)})
		s.do(holdfast.OK, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldForCash, Amount: s.money(1000)})
		orders = append(orders, id)
	}
	for i, id := range slices.Backward(orders) {
		s.do(holdfast.OK, 1, &command.AddNote{Order: id.Order(), KeySalt: [8]byte{1}, Ciphertext: []byte{byte(i)}})
		s.do(holdfast.OK, 1, &command.UpdateMetadata{Order: id.Order(), Metadata: []command.MetadataPair{{Key: "crm", Value: id.String()}}})
	}
	s.answering = restart(t, s.cfg, s.answering)
	s.offloadShow(1)
	s.verifyReplica(s.t)
}

func TestAVisitorCannotReloadAShowThatWasCancelledLongAgo(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	s.do(holdfast.OK, 1, &command.CancelEvent{AllDates: true})
	s.letPass(s.t, dayMs+100)
	s.do(holdfast.OK, 1, &command.OffloadEvent{})
	s.do(holdfast.EventClosed, 2, &command.Hold{Buyer: holdfast.BuyerID{9}, Selections: placesOf(daySection, 1)})
}

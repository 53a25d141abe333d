package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file tests departures and arrivals. Package refmodel does so with every kind of record.

var firstDate = command.Header{Event: 101}

// tourShard has a tour of two finished dates beside another sale. If inPlace, every show counts as large.
func tourShard(t *testing.T, inPlace bool) *timedShard {
	s := &timedShard{shard: newShard(t)}
	if inPlace {
		s.m.state.limits.CopiedRecordsMax = 0
		s.m.state.limits.JobItemsMax = 70
	}
	s.addNeighbour()
	s.finishEffects()
	s.sellOut(firstDate, 100)
	s.sellOut(command.Header{Event: 102}, 100)
	order := s.tourOrders()[0].ID
	s.send(&command.UpdateMetadata{Header: firstDate, Order: order, Metadata: []command.MetadataPair{{Key: "crm", Value: "17"}}},
		&command.AddNote{Header: firstDate, Order: order, KeySalt: [8]byte{1}, Ciphertext: make([]byte, 300)})
	return s
}

// openOther opens the sale of another show.
func (s *timedShard) openOther() command.Header {
	put := putSmall(200)
	put.Spec.Tiers[0].PriceMinor = 2500
	put.Spec.Sections[0].Capacity = 2000
	put.Spec.PaymentRules.Mode = holdfast.ModeTest
	put.Spec.PaymentRules.Account = "acct"
	s.send(put, &command.SetSale{Header: put.Header, State: holdfast.SaleOpen})
	return command.Header{Event: put.Event}
}

func (s *timedShard) step() (hasWorked bool) {
	job := s.m.NextJob()
	if job != nil {
		job.Prepare()
		s.m.Continue(job)
	}
	return job != nil
}

// receiveExport finishes an offload, and sends the export back.
func (s *timedShard) receiveExport() {
	cold := s.m.Cold(firstDate.Event).File()
	s.send(&command.FinishOffload{Header: firstDate, Hash: cold.Hash})
	s.send(&command.ReloadEvent{Header: firstDate, Hash: cold.Hash, Data: cold.Data})
}

func (s *timedShard) restart() {
	m, err := Restore(Config{Shard: s.m.shard, Limits: s.m.state.limits}, bytes.NewReader(snapshot(s, s.m)))
	if err != nil {
		s.Fatal(err)
	}
	s.m = m
}

func (s *timedShard) requireSound(when string) {
	s.Helper()
	if found := s.m.Check(); len(found) > 0 {
		s.Fatalf("%s: %v", when, found)
	}
}

func (s *timedShard) tourOrders() []holdfast.Order {
	view := s.m.StateViewOf(firstDate.Event)
	defer view.Release()
	return slices.Concat(slices.Collect(view.Orders(101)), slices.Collect(view.Orders(102)))
}

func TestAShowThatLeavesInPlaceHasTheSameExportAndComesBackWhole(t *testing.T) {
	run := func(inPlace bool) (exports []byte) {
		s := tourShard(t, inPlace)
		orders := fmt.Sprint(s.tourOrders())
		for range 2 {
			s.send(&command.OffloadEvent{Header: firstDate})
			equal(t, "a job for the departure", s.m.NextJob() != nil, inPlace)
			s.workOffJobs()
			s.requireSound("offloaded")
			exports = append(exports, s.m.Cold(101).File().Data...)
			s.reloadInParts(firstDate)
			s.requireSound("reloaded")
			equal(t, "the orders", fmt.Sprint(s.tourOrders()), orders)
		}
		return exports
	}
	equal(t, "equal exports", bytes.Equal(run(true), run(false)), true)
}

// Each replica gets the same entries, with a sale between any two steps of the first.
func TestReplicasAgreeHoweverFarTheirJobsHaveCome(t *testing.T) {
	stepwise := tourShard(t, true)
	idle := tourShard(t, true) // works only when an entry makes it
	restarting := tourShard(t, true)
	all := []*timedShard{stepwise, idle, restarting}
	var other command.Header
	for _, s := range all {
		other = s.openOther()
	}
	code := stepwise.m.state.orders.At(stepwise.m.event(101).orders[0]).Code
	hold := stepwise.tourOrders()[0].ID.Hold()

	phase := func(name string, isInMemory bool, begin func(*timedShard)) {
		for _, s := range all {
			begin(s)
		}
		for steps := 0; ; steps++ {
			when := fmt.Sprint(name, ", step ", steps)
			for _, s := range all {
				s.send(s.checkout(other)...)
				equal(t, when+": the hold is found", s.m.findHold(hold) != 0, isInMemory)
				equal(t, when+": the date is found", s.m.event(101) != nil, isInMemory)
				equal(t, when+": the code is in the index", slices.Contains(s.m.state.orderIndex.EventsWithCode(code), 101), !isInMemory)
			}
			if steps >= 8 { // before that, a snapshot would finish the retiring
				equal(t, when+": equal snapshots", bytes.Equal(snapshot(t, stepwise.m), snapshot(t, restarting.m)), true)
			}
			restarting.restart()
			if !stepwise.step() {
				break
			}
		}
		stepwise.requireSound(name)
		equal(t, name+": equal to the idle replica", bytes.Equal(snapshot(t, stepwise.m), snapshot(t, idle.m)), true)
		equal(t, name+": equal to the restored one", bytes.Equal(snapshot(t, stepwise.m), snapshot(t, restarting.m)), true)
	}
	phase("offload", false, func(s *timedShard) { s.send(&command.OffloadEvent{Header: firstDate}) })
	phase("parts", false, (*timedShard).receiveExport)
	phase("reserve", false, func(s *timedShard) { s.send(&command.ReloadEvent{Header: firstDate, Reserve: true}) })
	equal(t, "arriving", restarting.m.Arriving(), 101)
	phase("return", true, func(s *timedShard) { s.send(&command.ReloadEvent{Header: firstDate}) })
	for _, s := range all {
		s.workOffJobs()
		s.requireSound("at the end")
	}
}

func TestADepartureLeavesNothingBehind(t *testing.T) {
	s := &timedShard{shard: newShard(t)}
	s.m.state.limits.CopiedRecordsMax = 0
	s.sellOut(firstDate, 300)
	var lastOrder orderSlot
	var lastHold holdSlot
	for round := range 3 {
		s.send(&command.OffloadEvent{Header: firstDate})
		s.workOffJobs()
		for i, table := range s.m.state.showTables() {
			equal(t, fmt.Sprint("records in table ", i), table.Len(), 0)
		}
		equal(t, "a guard on lookups", s.m.holdByID.Has != nil, false)
		if round > 0 {
			equal(t, "slots of orders", s.m.state.orders.Last(), lastOrder)
			equal(t, "slots of holds", s.m.state.holds.Last(), lastHold)
		}
		lastOrder = s.m.state.orders.Last()
		lastHold = s.m.state.holds.Last()
		s.reloadInParts(firstDate)
	}
}

func TestAReservationIsCancelledByWhatCannotWait(t *testing.T) {
	for name, interrupt := range map[string]func(*timedShard, command.Header){
		"the end of the reload": func(s *timedShard, _ command.Header) {
			s.send(&command.FinishOffload{Header: firstDate, Hash: s.m.Cold(101).File().Hash})
		},
		"a migration": func(s *timedShard, other command.Header) {
			s.send(&command.SetSale{Header: other, State: holdfast.SalePaused})
			s.send(&command.MigrateEvent{Header: other, Step: command.MigrationExport, MigrationNumber: 1, To: 4})
		},
	} {
		s := tourShard(t, true)
		orders := fmt.Sprint(s.tourOrders())
		other := s.openOther()
		s.send(&command.OffloadEvent{Header: firstDate})
		cold := s.m.Cold(101).File()
		s.receiveExport()
		s.workOffJobs()
		s.send(&command.ReloadEvent{Header: firstDate, Reserve: true})
		for range 30 {
			s.step()
		}
		interrupt(s, other)
		equal(t, name+": arriving", s.m.Arriving(), 0)
		s.requireSound(name)
		s.send(&command.FinishOffload{Header: firstDate, Hash: cold.Hash})
		s.sendExport(firstDate, cold)
		s.requireSound(name + ", then a reload")
		equal(t, name+": the orders", fmt.Sprint(s.tourOrders()), orders)
	}
}

func TestAnArrivalNoticesAPaymentThatAnotherShowGetsMeanwhile(t *testing.T) {
	for _, steps := range []int{0, 1, 10, 1000} {
		s := tourShard(t, true)
		other := s.openOther()
		ref := string(s.m.state.orders.At(s.m.event(101).orders[0]).ref())
		s.send(&command.OffloadEvent{Header: firstDate})
		s.receiveExport()
		s.workOffJobs()
		s.send(&command.ReloadEvent{Header: firstDate, Reserve: true})
		for range steps {
			s.step()
		}
		sale := s.checkout(other)
		sale[len(sale)-1].(*command.Sell).Payment = ref
		s.send(sale...)
		s.must(holdfast.EventConflict, &command.ReloadEvent{Header: firstDate})
		equal(t, "arriving", s.m.Arriving(), 0)
	}
}

func TestPersonalDataOfALeavingShowIsNotFoundByAnEntry(t *testing.T) {
	s := tourShard(t, true)
	hold := s.tourOrders()[0].ID.Hold()
	s.send(&command.OffloadEvent{Header: firstDate})
	s.m.isApplying = true
	equal(t, "the slot", s.m.findPerson(hold), 0)
}

func TestCodesAreFoundOnceWhileTheIndexCatchesUp(t *testing.T) {
	x := new(orderindex.New())
	x.AddCode(5, 1)
	codes := func() []orderindex.Code { return []orderindex.Code{{Code: 5, Event: 2}, {Code: 6, Event: 2}} }
	for _, adds := range []bool{true, false} {
		want := map[bool]string{true: "[evt_1 evt_2]", false: "[evt_1]"}[adds]
		x.BeginCodeChange(&orderindex.CodeChange{Events: []holdfast.EventID{2}, Adds: adds, Codes: codes})
		equal(t, "before", fmt.Sprint(x.EventsWithCode(5)), want)
		x.ContinueCodeChange(0, 2)
		equal(t, "after", fmt.Sprint(x.EventsWithCode(5)), want)
		x.EndCodeChange()
		equal(t, "at the end", fmt.Sprint(x.EventsWithCode(5)), want)
	}
}

func TestTheBoundOfAnExportIsAboveItsSize(t *testing.T) {
	s := tourShard(t, true)
	bound := s.m.state.exportBytesBound(nil) // the tables alone
	s.send(&command.OffloadEvent{Header: firstDate})
	cold := s.m.Cold(101).File()
	equal(t, "the bound is twice the size", bound > 2*len(cold.Data), true)
	s.reloadInParts(firstDate)
	s.m.state.limits.ExportBytesMax = len(cold.Data) / 2
	s.must(holdfast.EventNotFinished, &command.OffloadEvent{Header: firstDate})
}

package workload

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has two scripts whose buyers race each other: for the days of a festival, and for the dates of a tour.

// A racer is a hold for one event.
type racer struct {
	event   holdfast.EventRef
	hold    *command.Hold
	outcome holdfast.Outcome
	seats   []holdfast.SeatIndex
}

func (r *racer) purchase() purchase {
	return purchase{r.hold.Buyer, holdfast.HoldID(r.hold.ID), r.seats}
}

// race sends all holds at once, each until it has an answer.
func (s *script) race(racers []*racer) {
	if s.err != nil {
		return
	}
	failures := make([]error, len(racers))
	var racing sync.WaitGroup
	for i, r := range racers {
		racing.Go(func() {
			own := &script{Env: s.Env, ctx: s.ctx, event: r.event}
			result := own.submit(r.hold)
			r.outcome = result.Outcome
			r.seats = result.Seats
			failures[i] = own.err
		})
	}
	racing.Wait()
	s.steps += len(racers)
	s.err = errors.Join(failures...)
}

func onePlace(section int) []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectGeneral, Section: holdfast.SectionIndex(section), Count: 1}}
}

// festivalTicketTypes has the days of each ticket type: two day tickets, and a pass.
var festivalTicketTypes = []holdfast.DaySet{0b01, 0b10, 0b11}

const festivalCapacity = 4 // of each day

// playFestival races passes against day tickets for the places of two days. In each round, exactly as many must win as
// the days have room for. Between rounds, one ticket is refunded, and one is returned and later taken back.
func playFestival(s *script) {
	spec := s.scriptSpec("festival", 1)
	spec.Tiers = nil
	spec.Sections = nil
	spec.Resale.Enabled = true
	at := func(day int) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: s.Began.AddDate(1, 0, day).Truncate(time.Minute).UnixMilli()}
	}
	spec.Details.Starts = at(0)
	spec.Details.Ends = at(2)
	for day := range 2 {
		spec.Days = append(spec.Days, eventspec.Day{Name: fmt.Sprint("day ", day), Starts: at(day), Ends: at(day + 1),
			Capacity: festivalCapacity})
	}
	for kind, days := range festivalTicketTypes {
		name := fmt.Sprint("kind ", kind)
		spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: name, PriceMinor: price, Days: days})
		spec.Sections = append(spec.Sections, eventspec.Section{Name: name, Tier: eventspec.TierOf(holdfast.TierIndex(kind)),
			Capacity: 2 * festivalCapacity})
	}
	s.create(spec)
	s.send(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})

	winners := s.raceForDays(nil)
	if s.err != nil {
		return
	}
	refunded := winners[0].purchase()
	returned := winners[1].purchase()
	for _, p := range []purchase{refunded, returned} {
		s.sell(p)
		s.complete(holdfast.EffectCapture, p)
	}
	s.send(holdfast.OK, &command.ReturnTicket{Order: returned.hold.Order(), Ticket: 1})
	for kind := range festivalTicketTypes { // a returned ticket keeps its share of capacity for its own kind
		if kind != int(winners[1].hold.Selections[0].Section) {
			hold := &command.Hold{Buyer: holdfast.BuyerOf(fmt.Sprint("step ", s.steps)), Selections: onePlace(kind)}
			s.expect("another kind is sold after a return", s.submit(hold).Outcome == holdfast.OK, false)
		}
	}
	s.send(holdfast.OK, &command.WithdrawReturn{Order: returned.hold.Order(), Ticket: 1})
	s.send(holdfast.OK, &command.Refund{Order: refunded.hold.Order(), Reason: holdfast.RefundOrganizer, ReturnSeats: true})
	s.complete(holdfast.EffectRefund, refunded)
	s.raceForDays(winners[1:])
}

// raceForDays sends more holds of each kind than fit, and returns the earlier winners with the new ones.
func (s *script) raceForDays(winners []*racer) []*racer {
	var racers []*racer
	for i := range festivalCapacity * len(festivalTicketTypes) {
		racers = append(racers, &racer{event: s.event, hold: &command.Hold{
			Buyer: holdfast.BuyerOf(fmt.Sprint("racer ", s.steps, " ", i)), Selections: onePlace(i % len(festivalTicketTypes))}})
	}
	s.race(racers)
	for _, r := range racers {
		if r.outcome == holdfast.OK {
			winners = append(winners, r)
		}
	}
	var places [2]int
	for _, r := range winners {
		for day := range festivalTicketTypes[r.hold.Selections[0].Section].All() {
			places[day]++
		}
	}
	s.expect("the places that buyers have on each day", places, [2]int{festivalCapacity, festivalCapacity})
	s.retry("read the event", func(ctx context.Context) error {
		e, err := s.Client.Event(ctx, s.event)
		if err == nil {
			s.expect("tickets taken and available", []int{e.Total.Held + e.Total.Sold, e.Available.Total.Tickets}, []int{len(winners), 0})
		}
		return err
	})
	return winners
}

// playTour admits visitors through one queue, and each asks for a seat on three dates at once. Exactly one of the three
// must succeed, and a purchase ends the visitor's turn on all dates. The date that keeps the queue closes on the way.
func playTour(s *script) {
	const visitors = 3
	var dates []holdfast.EventRef
	for n := range 3 {
		spec := s.scriptSpec(fmt.Sprint("tour-", n), 2*visitors)
		spec.Details.Show = s.scriptSpec("tour", 1).Name
		spec.Queue = eventspec.QueueRules{Enabled: true, SessionMs: eventspec.DurationMsMax, IdleMs: eventspec.DurationMsMax,
			CallMs: eventspec.DurationMsMax}
		s.create(spec)
		s.send(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
		s.send(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
		dates = append(dates, s.event)
	}
	s.event = dates[0]
	join := &command.JoinBatch{}
	for n := range byte(visitors) {
		join.Leaves = append(join.Leaves, draw.Leaf(s.event.ID, holdfast.QueueKey{1, n}))
	}
	entries := s.submit(join).Entries
	s.expect("the number of queue entries", len(entries), visitors)
	s.send(holdfast.OK, &command.Draw{})
	s.awaitCalls(visitors)

	for n, entry := range entries {
		key := holdfast.QueueKey{1, byte(n)}
		seat := func() *command.Hold {
			return &command.Hold{Buyer: key.Buyer(),
				Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{holdfast.SeatIndex(n)}}}}
		}
		s.event = dates[0]
		if n == visitors-1 {
			s.send(holdfast.OK, &command.SetSale{State: holdfast.SaleClosed})
		}
		s.send(holdfast.OK, &command.StartSession{Proof: command.Proof{QueueNumber: entry.QueueNumber, Key: key, Path: entry.Path}})
		var racers []*racer
		for _, date := range dates {
			racers = append(racers, &racer{event: date, hold: seat()})
		}
		s.race(racers)
		won := 0
		for _, r := range racers {
			if r.outcome == holdfast.OK {
				won++
				s.event = r.event
				s.sell(r.purchase())
				s.complete(holdfast.EffectCapture, r.purchase())
			}
		}
		s.expect("the holds of one turn", won, 1)
		s.event = dates[2]
		s.send(holdfast.SessionRequired, seat())
	}
}

// awaitCalls waits until the leader has called the first visitors of the event's queue.
func (s *script) awaitCalls(count int) {
	if s.AdvanceQueue != nil && s.err == nil {
		s.AdvanceQueue(s.event, count)
	}
	s.retry("wait for the calls", func(ctx context.Context) error {
		for {
			q, err := s.Client.Queue(ctx, s.event)
			if err != nil || int(q.CalledUpTo) >= count {
				return err
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
}

package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// seasons is a workload in which season tickets, baskets and single tickets race for the same few places, which refunds return.
var seasons = Workload{
	Name: "seasons",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		load := &seasonLoad{Env: e, record: history.Seasons{Standing: clubStanding}}
		s := &script{Env: e, ctx: ctx}
		load.openClub(s)
		if s.err != nil {
			return nil, s.err
		}
		var buyers []func(*script)
		for i := range clubBuyers {
			random := rand.New(rand.NewPCG(e.Seed, uint64(e.Round)<<32|uint64(i)))
			buyers = append(buyers, func(s *script) {
				for s.err == nil && !s.shouldStop() {
					load.buy(s, random)
					load.refund(s, random)
					s.rest(time.Duration(random.ExpFloat64() * float64(clubPause)))
				}
			})
		}
		load.Job = startScripts(e, "seasons", 10*time.Millisecond, buyers...)
		return load, nil
	},
}

const (
	clubBuyers   = 6
	clubSeats    = 6
	clubStanding = 3
	clubGames    = 3
	// clubSalesKept is how many sales stay unrefunded, so that some places are always taken.
	clubSalesKept = 3
	clubPause     = 200 * time.Millisecond
)

const clubFile = `name: %[1]s
title: Club
currency: %[2]s
venue: {name: Arena, time_zone: UTC}
checkout: {mode: test, account: %[3]s, fees: {per_order: "1.00"}}
tiers: [{name: Seats, price: "30.00"}, {name: Terrace, price: "10.00"}]
sections: [{name: Stand, tier: Seats, rows: "A x %[4]d"}, {name: Terrace, tier: Terrace, capacity: %[5]d}]
dates:
  - {name: %[1]s-0, starts: 2091-09-01 19:00}
  - {name: %[1]s-1, starts: 2091-09-08 19:00}
  - {name: %[1]s-2, starts: 2091-09-15 19:00}
seasons:
  - {name: %[1]s-3, prices: {Seats: "70.00", Terrace: "20.00"}}
  - {name: %[1]s-4, prices: {Seats: "50.00", Terrace: "15.00"}, games: [%[1]s-1, %[1]s-2]}
`

// gamesOfEvent has the games that a ticket of each event of clubFile is for.
var gamesOfEvent = [...][]int{{0}, {1}, {2}, {0, 1, 2}, {1, 2}}

type seasonLoad struct {
	*Env
	Job
	events [len(gamesOfEvent)]holdfast.EventRef

	mu         sync.Mutex
	record     history.Seasons
	refundable []int // indexes in record.Sales
}

func (load *seasonLoad) openClub(s *script) {
	name := fmt.Sprintf("club-%d-%d", s.Seed, s.Round)
	file, err := eventfile.Parse(name+".yaml", fmt.Appendf(nil, clubFile, name, currency, scriptAccount, clubSeats, clubStanding))
	s.fail("read the file", err)
	file.Spec.HoldRules = rulesWithoutExpiry()
	file.Spec.HoldRules.HoldTTLMs = voucherHoldMs
	file.Spec.HoldRules.PayWindowMs = voucherHoldMs
	s.step("create the show", func(ctx context.Context) error {
		plan, err := eventplan.PlanFile(ctx, s.Client, file)
		if err == nil {
			_, err = plan.Apply(ctx, s.Client, eventplan.Confirm())
		}
		return err
	})
	for i := range load.events {
		s.retry("find an event", func(ctx context.Context) error {
			e, err := s.Client.Event(ctx, client.Named(fmt.Sprint(name, "-", i)))
			load.events[i] = e.EventRef
			return err
		})
		s.expect("the sale opens", s.try(load.events[i], &command.SetSale{State: holdfast.SaleOpen}), true)
	}
}

// buy holds one place in a game or a season, perhaps adds other games, and then leaves, gives it up, or pays.
func (load *seasonLoad) buy(s *script, random *rand.Rand) {
	first := random.IntN(len(load.events))
	s.event = load.events[first]
	sale := history.SeasonSale{Kind: "season ticket", Games: slices.Clone(gamesOfEvent[first]), Place: history.StandingPlace}
	var selection client.Selection = client.General{Count: 1}
	if seat := random.IntN(clubSeats + clubStanding); seat < clubSeats {
		sale.Place = seat
		selection = client.SeatIndexes{holdfast.SeatIndex(seat)}
	}
	var h holdfast.Hold
	isHeld := s.attempt("hold", func(ctx context.Context) (err error) {
		buyer := holdfast.BuyerOf(fmt.Sprint(random.Uint64()))
		h, err = s.Client.Hold(ctx, client.HoldRequest{Event: s.event, Buyer: buyer, Selections: []client.Selection{selection}})
		return err
	})
	if !isHeld {
		return
	}
	for game := range clubGames {
		if first < clubGames && random.IntN(2) == 0 {
			s.try(load.events[game], &command.HoldSameSeats{Buyer: h.Buyer, Basket: h.ID})
		}
	}
	switch random.IntN(8) {
	case 0:
	case 1:
		s.try(s.event, &command.ReleaseBasket{Buyer: h.Buyer, Hold: h.ID})
	default:
		load.pay(s, h.ID, sale)
	}
}

func (load *seasonLoad) pay(s *script, id holdfast.HoldID, sale history.SeasonSale) {
	var h holdfast.Hold
	s.attempt("read the hold", func(ctx context.Context) (err error) {
		h, err = s.Client.GetHold(ctx, s.event, id)
		return err
	})
	if h.Quote == nil { // it has expired
		return
	}
	sale.Orders = []string{id.Order().String()}
	if len(sale.Games) == 1 {
		sale.Kind = "single ticket"
	}
	for _, date := range h.Basket[min(1, len(h.Basket)):] {
		sale.Kind = "basket"
		sale.Orders = append(sale.Orders, date.Hold.Order().String())
		sale.Games = append(sale.Games, slices.IndexFunc(load.events[:], func(e holdfast.EventRef) bool { return e.ID == date.Event }))
	}
	total := h.Quote.Total
	// The sale follows a refusal too: an earlier try may have begun the payment, and no provider would end it.
	s.try(s.event, &command.BeginPayment{Buyer: h.Buyer, Hold: id, Attempt: 1, Amount: total, Capture: holdfast.CaptureAutomatic})
	isSold := s.try(s.event, &command.Sell{Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: total,
		Payment: purchase{hold: id}.payment(), Mode: holdfast.ModeTest, Account: scriptAccount})
	load.mu.Lock()
	defer load.mu.Unlock()
	if isSold {
		sale.Acknowledged = s.now()
		load.refundable = append(load.refundable, len(load.record.Sales))
	}
	load.record.Sales = append(load.record.Sales, sale)
}

func (load *seasonLoad) refund(s *script, random *rand.Rand) {
	load.mu.Lock()
	var orders []string
	if len(load.refundable) > clubSalesKept {
		at := random.IntN(len(load.refundable))
		sale := &load.record.Sales[load.refundable[at]]
		load.refundable = slices.Delete(load.refundable, at, at+1)
		sale.Refunding = s.now()
		orders = sale.Orders
	}
	load.mu.Unlock()
	for _, text := range orders {
		order, err := holdfast.ParseOrderID(text)
		s.fail("read an order's id", err)
		s.try(holdfast.EventRef{ID: order.Event()}, &command.Refund{Order: order, Reason: holdfast.RefundOrganizer, ReturnSeats: true})
	}
}

func (load *seasonLoad) Finish(ctx context.Context) (*history.History, error) {
	h, err := load.Job.Finish(ctx)
	s := &script{Env: load.Env, ctx: ctx}
	record := &load.record
	record.Ticketed = make([][]int, clubGames)
	record.Sold = make([][]int, clubGames)
	exists := map[string]bool{}
	for i, event := range load.events {
		for _, o := range s.ordersOf(event) {
			exists[o.ID.String()] = true
			for _, game := range gamesOfEvent[i] {
				if o.Tickets[0].Valid() {
					record.Ticketed[game] = append(record.Ticketed[game], placeOf(int(o.Tickets[0].Seat)))
				}
			}
		}
	}
	for game := range clubGames {
		s.retry("read the seats", func(ctx context.Context) error {
			seats, err := s.Client.Seats(ctx, load.events[game])
			for unit, state := range seats.States {
				if state == holdfast.Sold {
					record.Sold[game] = append(record.Sold[game], placeOf(unit))
				}
			}
			return err
		})
	}
	for i, sale := range record.Sales {
		record.Sales[i].Found = len(slices.DeleteFunc(slices.Clone(sale.Orders), func(order string) bool { return !exists[order] }))
	}
	if s.err == nil {
		h.Seasons = record
	}
	return h, errors.Join(err, s.err)
}

func placeOf(unit int) int {
	if unit >= clubSeats {
		return history.StandingPlace
	}
	return unit
}

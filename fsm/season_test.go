package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// club is a shard with a show of three games, a week apart, and their season, all on sale in hall. The season is theEvent, so
// the helpers of shard work on it. A gold seat costs 50.00, 50.00 and 100.00 in the games, and 160.00 in the season.
type club struct {
	*shard
	show eventspec.Show
	ids  map[string]holdfast.EventID
}

const (
	clubWeekMs = 7 * 86_400_000
	clubFloor  = holdfast.SectionIndex(2)
)

// gameNo returns the id of a club's game, which are counted from 0.
func gameNo(n int) holdfast.EventID { return theEvent + 10 + holdfast.EventID(n) }

func gameDate(n int) eventspec.Date {
	return eventspec.Date{Name: fmt.Sprint("game-", n), Starts: eventspec.LocalTime{UnixMs: int64(n+1) * clubWeekMs}}
}

func seasonDate(name string, games ...string) eventspec.Date {
	return eventspec.Date{Name: name, Season: &eventspec.DateSeason{AllDates: len(games) == 0, Season: eventspec.Season{Games: games}},
		Prices: []eventspec.TierPrice{{Tier: "gold", PriceMinor: 16000}, {Tier: "silver", PriceMinor: 6000}, {Tier: "gift"}}}
}

func clubShow() eventspec.Show {
	show := eventspec.Show{Spec: hall(), Dates: []eventspec.Date{gameDate(0), gameDate(1), gameDate(2), seasonDate("season")}}
	show.Spec.Details.Starts = show.Dates[0].Starts
	show.Spec.HoldRules.ManyOpenHolds = true
	show.Spec.HoldRules.SkipCoolDown = true
	show.Dates[2].Prices = []eventspec.TierPrice{{Tier: "gold", PriceMinor: 10000}}
	return show
}

func newClub(t testing.TB, change ...func(*eventspec.Show)) *club {
	return clubOn(newShard(t), change...)
}

func clubOn(s *shard, change ...func(*eventspec.Show)) *club {
	c := &club{shard: s, show: clubShow(), ids: map[string]holdfast.EventID{"season": theEvent}}
	for _, f := range change {
		f(&c.show)
	}
	c.must(holdfast.OK, c.put())
	for _, d := range c.show.Dates {
		c.on(c.ids[d.Name], &command.SetSale{State: holdfast.SaleOpen})
	}
	return c
}

// put creates the events that c.show has gained, and returns the command that applies it.
func (c *club) put() *command.PutShow {
	c.Helper()
	c.show.CompleteSeasons()
	put := &command.PutShow{Show: c.show, Confirm: true}
	for _, d := range c.show.Dates {
		if c.ids[d.Name] == 0 {
			c.ids[d.Name] = gameNo(len(c.ids) - 1)
		}
		id := c.ids[d.Name]
		if c.m.event(id) == nil {
			c.on(id, &command.PutEvent{Spec: c.show.Event(&d)})
		}
	}
	for _, d := range c.show.Dates {
		put.Events = append(put.Events, command.DateEvent{Event: c.ids[d.Name], ExpectedVersion: c.m.event(c.ids[d.Name]).version})
	}
	record, _ := c.m.Show(theEvent)
	put.ExpectedVersion = record.Version
	return put
}

func inEvent(id holdfast.EventID, cmd command.Command) command.Command {
	cmd.Head().Event = id
	return cmd
}

// on applies a command to one of the events, which must accept it.
func (c *club) on(id holdfast.EventID, cmd command.Command) command.Result {
	c.Helper()
	return c.must(holdfast.OK, inEvent(id, cmd))
}

// buy holds and sells, and returns the order.
func (c *club) buy(id holdfast.EventID, hold *command.Hold) holdfast.Order {
	c.Helper()
	return c.pay(id, c.on(id, hold).Hold)
}

func (c *club) pay(id holdfast.EventID, hold holdfast.HoldID) holdfast.Order {
	c.Helper()
	h, _ := c.m.Hold(hold)
	c.on(id, clubSale(&h))
	return c.orderOf(hold.Order())
}

func clubSale(h *holdfast.Hold) *command.Sell {
	return &command.Sell{Header: command.Header{Event: h.Event.ID}, Hold: h.ID, SaleKind: holdfast.SoldForCash,
		Amount: h.Amount}
}

func (c *club) view(id holdfast.EventID) view.Event { return c.m.eventView(c.m.event(id)) }

// seatIs compares the state of a unit in the season, and then in the first games.
func (c *club) seatIs(unit holdfast.SeatIndex, want ...holdfast.SeatState) {
	c.Helper()
	got := c.states(unit)
	for n := range len(want) - 1 {
		got = append(got, c.m.event(gameNo(n)).units.State(unit))
	}
	equalAll(c, fmt.Sprint("unit ", unit), got, want...)
}

func wantFloor(buyer byte, count uint8) *command.Hold {
	return &command.Hold{Buyer: buyerNo(buyer),
		Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Section: clubFloor, Count: count}}}
}

// waitForFloor joins the waitlist of an event for two standing places.
func (c *club) waitForFloor(id holdfast.EventID, buyer byte) command.Command {
	return &command.JoinWaitlist{Header: command.Header{Event: id}, Proof: command.Proof{Key: holdfast.QueueKey{buyer}},
		WithoutQueueEntry: true, Tickets: []command.SectionQuantity{{Section: clubFloor, Count: 2}}, Person: []byte{buyer},
		Offer: holdfast.NewOfferID(id, time.Unix(int64(c.index), 0), [6]byte{buyer})}
}

func refundAll(o holdfast.Order) *command.Refund {
	return &command.Refund{Header: command.Header{Event: o.Event.ID}, Order: o.ID, ReturnSeats: true}
}

const (
	seatFree    = holdfast.Available
	seatHeld    = holdfast.Held
	seatSold    = holdfast.Sold
	seatBlocked = holdfast.Blocked
)

func TestASeasonTakesItsSeatInAllGames(t *testing.T) {
	c := newClub(t)
	held := c.hold(1, 0)
	c.seatIs(0, seatHeld, seatHeld, seatHeld, seatHeld)
	c.must(holdfast.SeatHeld, inEvent(gameNo(1), wantSeats(2, 0)))
	c.must(holdfast.OK, &command.Swap{Hold: held.Hold, Buyer: buyerNo(1), Selections: wantSeats(1, 1).Selections})
	c.seatIs(0, seatFree, seatFree, seatFree, seatFree)

	o := c.pay(theEvent, held.Hold)
	c.seatIs(1, seatSold, seatSold, seatSold, seatSold)
	equalAll(t, "shares", o.Tickets[0].Season.SharesMinor, 4000, 4000, 8000)
	game := c.view(gameNo(2))
	equal(t, "season seats", game.SeasonSeats, holdfast.Counts{Sold: 1})
	equal(t, "orders of the game", game.Orders, 0)
	equalAll(t, "seasons", game.Seasons, view.GameOf{EventRef: o.Event, Game: 2})
	c.must(holdfast.SeatTaken, inEvent(gameNo(0), &command.Block{Seats: []holdfast.SeatIndex{1}}))

	c.must(holdfast.OK, &command.ReseatOrder{Order: o.ID, From: []holdfast.SeatIndex{1}, To: []holdfast.SeatIndex{2}, Block: true})
	c.seatIs(1, seatBlocked, seatFree, seatFree, seatFree)
	c.seatIs(2, seatSold, seatSold, seatSold, seatSold)
	c.must(holdfast.OK, refundAll(o))
	c.seatIs(2, seatFree, seatFree, seatFree, seatFree)
}

func TestPriceClassesDecideTheSharesOfASeasonTicket(t *testing.T) {
	c := newClub(t, func(show *eventspec.Show) {
		show.Classes = []eventspec.PriceClass{{Name: "Top", Prices: []eventspec.TierPrice{{Tier: "gold", PriceMinor: 25000}}}}
		show.Dates[0].Class = "Top"
	})
	equalAll(t, "shares", c.buy(theEvent, wantSeats(1, 0)).Tickets[0].Season.SharesMinor, 10000, 2000, 4000)
}

func TestOneGameTakesASeatOutOfTheSeason(t *testing.T) {
	c := newClub(t)
	single := c.buy(gameNo(1), wantSeats(2, 4, 5))
	c.on(gameNo(2), &command.Block{Seats: []holdfast.SeatIndex{3}})
	c.must(holdfast.SeatSold, wantSeats(1, 2, 3))
	c.seatIs(2, seatFree, seatFree, seatFree, seatFree)
	best := c.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1),
		Selections: []command.SeatSelection{{Kind: command.SelectBest, Tier: 0, Count: 4}}})
	equalAll(t, "best seats", best.Seats, 6, 7, 8, 9)

	c.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{5}})
	c.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{3}, Unblock: true})
	c.must(holdfast.OK, refundAll(single))
	equalAll(t, "the season's seats", c.states(3, 4, 5), seatBlocked, seatFree, seatBlocked)
}

func TestStandingPlacesOfASeasonGoByCount(t *testing.T) {
	c := newClub(t)
	first := c.buy(gameNo(0), wantFloor(1, 8))
	c.buy(gameNo(0), wantFloor(2, 8))
	c.must(holdfast.OK, refundAll(first))
	c.buy(gameNo(1), wantFloor(3, 8)) // so only four places are available in both games
	equal(t, "available", c.view(theEvent).Sections[clubFloor].Available, 12)
	c.buy(theEvent, wantFloor(4, 8))
	c.buy(theEvent, wantFloor(5, 4))
	equal(t, "left in the first game", c.view(gameNo(0)).Sections[clubFloor].Available, 0)
	equal(t, "left in the last game", c.view(gameNo(2)).Sections[clubFloor].Available, 8)
	equal(t, "left in the season", c.view(theEvent).Sections[clubFloor].Available, 0)
}

func TestASeasonSellsOnlyItsAllocation(t *testing.T) {
	c := newClub(t, func(show *eventspec.Show) {
		show.Spec.Allocations = append(show.Spec.Allocations,
			eventspec.Allocation{Name: "abo", Spans: []eventspec.Span{{Last: 4}, {Section: clubFloor, Last: 5}}})
		show.Dates[3].Season.Season.Allocation = "abo"
		show.Dates[1].Allocations = []eventspec.Allocation{{Name: "sponsor", Spans: []eventspec.Span{{First: 4, Last: 4}}}}
	})
	c.must(holdfast.SeatRestricted, inEvent(gameNo(0), wantSeats(1, 0)))
	c.must(holdfast.SeatRestricted, wantSeats(1, 5))
	c.must(holdfast.SeatSold, wantSeats(1, 4))
	c.buy(gameNo(0), wantFloor(2, 8))
	c.buy(gameNo(0), wantFloor(3, 6))
	equal(t, "on sale", c.view(theEvent).AvailableByAllocation[holdfast.Public], 4+6)
	c.buy(theEvent, wantFloor(4, 6))
	equal(t, "on sale in a game", c.view(gameNo(1)).Sections[clubFloor].Available, 14)
	sv := c.m.StateView()
	defer sv.Release()
	equal(t, "statement", sv.statement(gameNo(0), func() {}).Holds[1], view.HoldLine{Name: "abo", Held: 5, Issued: 6})
}

func TestALatecomerPaysForTheGamesThatHaveNotBegun(t *testing.T) {
	c := newClub(t)
	early := c.buy(theEvent, wantSeats(1, 0))
	c.buy(gameNo(0), wantSeats(2, 1))
	held := c.hold(3, 2)
	equal(t, "next scheduled", c.m.NextScheduledMs(), clubWeekMs)
	c.at(clubWeekMs)
	season := c.view(theEvent)
	equal(t, "price", season.Price(0, 0), 12000)

	late := c.buy(theEvent, wantSeats(4, 1))
	equalAll(t, "shares", late.Tickets[0].Season.SharesMinor, 0, 4000, 8000)
	equal(t, "covers the first game", late.Tickets[0].Season.Admits(0), false)
	equalAll(t, "shares of the earlier hold", c.pay(theEvent, held.Hold).Tickets[0].Season.SharesMinor, 4000, 4000, 8000)
	c.seatIs(2, seatSold, seatSold, seatSold, seatSold)
	c.must(holdfast.OK, refundAll(early))
	c.seatIs(0, seatFree, seatSold, seatFree, seatFree)
	c.refused(holdfast.EventConflict, "status", &command.CancelEvent{Confirm: true})

	c.on(gameNo(0), postponeTo(5*clubWeekMs, 0))
	c.seatIs(0, seatFree, seatFree, seatFree, seatFree)
	equal(t, "start", c.view(theEvent).Spec.Details.Starts.UnixMs, 2*clubWeekMs)
	equal(t, "end", c.view(theEvent).Spec.Details.Ends.UnixMs, 5*clubWeekMs+3*hour)
	c.refused(holdfast.EventConflict, "starts", postponeTo(9*clubWeekMs, 0))
}

func TestAGameThatBeginsAgainNeedsTheSeatsOfItsSeasonTickets(t *testing.T) {
	c := newClub(t)
	o := c.buy(theEvent, wantSeats(1, 0))
	single := c.buy(gameNo(0), wantSeats(2, 1))
	c.at(clubWeekMs)
	c.must(holdfast.OK, &command.ReseatOrder{Order: o.ID, From: []holdfast.SeatIndex{0}, To: []holdfast.SeatIndex{1}})
	c.refused(holdfast.EventConflict, "starts", inEvent(gameNo(0), postponeTo(5*clubWeekMs, 0)))
	c.must(holdfast.OK, refundAll(single))
	c.on(gameNo(0), postponeTo(5*clubWeekMs, 0))
	c.seatIs(0, seatFree, seatFree)
	c.seatIs(1, seatSold, seatSold)
}

func TestAnAddedGameIsIncludedAtNoCharge(t *testing.T) {
	c := newClub(t)
	o := c.buy(theEvent, wantSeats(1, 0))
	c.buy(theEvent, wantFloor(1, 3))
	c.show.Dates = append(c.show.Dates, gameDate(3))
	unconfirmed := c.put()
	unconfirmed.Confirm = false
	c.refused(holdfast.ConfirmationRequired, "games", unconfirmed)
	c.on(gameNo(3), &command.SetSale{State: holdfast.SaleOpen})
	single := c.buy(gameNo(3), wantSeats(2, 0))
	c.refused(holdfast.EventConflict, "games", c.put())

	c.must(holdfast.OK, refundAll(single))
	c.must(holdfast.OK, c.put())
	equal(t, "season seats", c.view(gameNo(3)).SeasonSeats.Sold, 4)
	ticket := c.orderOf(o.ID).Tickets[0].Season
	equalAll(t, "shares", ticket.SharesMinor, 4000, 4000, 8000, 0)
	equal(t, "covers the new game", ticket.Admits(3), true)

	c.show.Dates[4] = seasonDate("season", "game-0", "game-1", "game-2")
	c.refused(holdfast.EventConflict, "games", c.put())
	c.refused(holdfast.EventConflict, "status", inEvent(gameNo(3), &command.DeleteEvent{}))
}

// A game that is created after the plan has grown numbers its seats differently.
func TestASeasonFindsItsSeatsByName(t *testing.T) {
	c := newClub(t)
	c.buy(theEvent, wantSeats(1, 20))
	left := &c.show.Spec.Sections[0]
	left.Rows = append(slices.Clone(left.Rows), eventspec.Row{Label: "C", First: 1, Seats: 5})
	c.must(holdfast.OK, c.put())
	c.show.Dates = append(c.show.Dates, gameDate(3))
	c.must(holdfast.OK, c.put())
	c.buy(theEvent, wantSeats(2, 60))
	equal(t, "right A 1", c.m.event(gameNo(3)).units.State(25), seatSold)
	equal(t, "left C 1", c.m.event(gameNo(3)).units.State(20), seatSold)

	left.Rows = left.Rows[:2]
	c.refused(holdfast.EventConflict, "sections", c.put())
}

func TestAGameCannotLoseTheSeatOfASeasonTicket(t *testing.T) {
	c := newClub(t)
	c.buy(theEvent, wantSeats(1, 10))
	c.buy(gameNo(1), wantSeats(2, 11))
	spec := c.show.Event(&c.show.Dates[0])
	spec.Sections = slices.Clone(spec.Sections)
	spec.Sections[0].Rows = spec.Sections[0].Rows[:1]
	put := &command.PutEvent{Spec: spec, ExpectedVersion: c.m.event(gameNo(0)).version, Confirm: true}
	c.refused(holdfast.EventConflict, "sections", inEvent(gameNo(0), put))
}

func TestTwoSeasonsShareAGame(t *testing.T) {
	c := newClub(t, func(show *eventspec.Show) { show.Dates = append(show.Dates, seasonDate("half", "game-1", "game-2")) })
	half := c.buy(c.ids["half"], wantSeats(1, 0))
	c.seatIs(0, seatBlocked, seatFree, seatSold, seatSold)
	c.buy(theEvent, wantSeats(2, 1))
	c.must(holdfast.SeatSold, inEvent(half.Event.ID, wantSeats(3, 1)))
	c.on(half.Event.ID, &command.CancelEvent{Confirm: true})
	c.seatIs(0, seatFree, seatFree, seatFree, seatFree)
	equal(t, "state", c.orderOf(half.ID).State, holdfast.OrderRefunded)
}

func TestASeasonWithoutOneOfItsGamesSellsNothing(t *testing.T) {
	c := &club{shard: newShard(t), show: clubShow()}
	c.show.CompleteSeasons()
	c.on(theEvent, &command.PutEvent{Spec: c.show.Event(&c.show.Dates[3])})
	for n := range 3 {
		equal(t, "available", c.view(theEvent).Total.Available, 0)
		c.on(gameNo(n), &command.PutEvent{Spec: c.show.Event(&c.show.Dates[n])})
	}
	equal(t, "available", c.view(theEvent).Total.Available, 60)
	c.on(gameNo(1), &command.DeleteEvent{})
	equal(t, "available", c.view(theEvent).Total.Available, 0)
	c.on(theEvent, &command.DeleteEvent{})
	equal(t, "seasons", len(c.view(gameNo(0)).Seasons), 0)
}

func TestASeasonHasItsOwnLimit(t *testing.T) {
	c := newClub(t, func(show *eventspec.Show) {
		show.Spec.HoldRules.SeatsPerBuyer = 3
		show.Dates[3].Season.SeatsPerBuyer = 2
	})
	c.buy(gameNo(0), wantSeats(1, 0, 1, 2))
	c.buy(theEvent, wantSeats(1, 3, 4))
	c.must(holdfast.BuyerOverLimit, wantSeats(1, 5))
	c.buy(theEvent, wantSeats(2, 5, 6))
	c.buy(gameNo(1), wantSeats(2, 0))
	c.must(holdfast.BuyerOverLimit, inEvent(gameNo(2), wantSeats(2, 0)))
}

func TestAnImportLeavesSeasonsAndGamesTheirSeats(t *testing.T) {
	c := newClub(t)
	c.buy(gameNo(1), wantSeats(1, 0))
	c.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{0}})
	wantRefusals(t, c.runImport(1, orderFor(lineFor(1, 0)), orderFor(lineFor(2, 1)), orderFor(lineFor(3, 2))),
		query.ImportSeatSold)
	c.seatIs(1, seatSold, seatSold, seatSold, seatSold)
	wantRefusals(t, c.runImport(2, stepFor(lineFor(3, 3)), stepFor(lineFor(2, 2))))
	c.seatIs(1, seatFree, seatFree, seatFree, seatFree)
	c.seatIs(3, seatSold, seatSold, seatSold, seatSold)
}

func TestADetachedGameKeepsItsSeatApart(t *testing.T) {
	c := newClub(t)
	o := c.buy(theEvent, wantSeats(1, 0, 1))
	c.must(holdfast.OK, c.game(o.ID, 2, 1, holdfast.RefundGame))
	c.buy(gameNo(1), wantSeats(2, 1))
	c.must(holdfast.SeatTaken, &command.ReseatOrder{Order: o.ID, From: []holdfast.SeatIndex{0, 1}, To: []holdfast.SeatIndex{1, 0}})
	c.must(holdfast.OK, &command.ReseatOrder{Order: o.ID, From: []holdfast.SeatIndex{1}, To: []holdfast.SeatIndex{2}})
	c.seatIs(1, seatBlocked, seatFree, seatSold, seatFree)
	c.seatIs(2, seatSold, seatSold, seatFree, seatSold)
}

func TestASeasonMigratesAndIsOffloadedWithItsGames(t *testing.T) {
	c := clubOn(shardWithNeighbour(t, 3))
	o := c.buy(theEvent, wantSeats(1, 0))
	c.hold(2, 1)
	for _, id := range c.ids {
		c.on(id, &command.SetSale{State: holdfast.SalePaused})
	}
	to := shardWithNeighbour(t, 4)
	to.at(clubWeekMs)
	equal(t, "migration", migrate(c.shard, to), holdfast.OK)
	c.shard = to
	c.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	equalAll(t, "shares", c.buy(theEvent, wantSeats(3, 2)).Tickets[0].Season.SharesMinor, 0, 4000, 8000)

	c.at(9 * clubWeekMs)
	c.offload(theEvent)
	listing, _ := c.restoredCopy().Listing(theEvent)
	equal(t, "listed as a season", listing.IsSeason, true)
	c.reload(theEvent)
	equalAll(t, "shares", c.orderOf(o.ID).Tickets[0].Season.SharesMinor, 4000, 4000, 8000)
	equal(t, "season seats of a past game", c.view(gameNo(1)).SeasonSeats, holdfast.Counts{Sold: 2})
}

func TestCheckFindsFaultsOfSeasons(t *testing.T) {
	for name, fault := range map[string]func(season, game *event){
		"a game lacks a seat":         func(_, game *event) { game.units.SetMark(0, seatFree) },
		"a game lacks a place":        func(_, game *event) { game.units.SetMark(59, seatFree) },
		"a mark has the wrong state":  func(_, game *event) { game.units.SetMark(0, seatHeld) },
		"a game has a stray mark":     func(_, game *event) { game.units.SetMark(7, seatSold) },
		"a single's seat is on sale":  func(season, _ *event) { season.units.SetMark(5, seatFree) },
		"a place is blocked in vain":  func(season, _ *event) { season.units.SetMark(58, seatBlocked) },
		"a seat has another's ticket": func(season, _ *event) { season.season.units.Edit(0).Ticket = 2 },
		"a ticket has lost a game":    func(season, _ *event) { season.season.tickets.Edit(0).Detached[0] = 2 },
		"a ticket is of no order":     func(season, _ *event) { season.season.tickets.Edit(1).Order = 5 },
	} {
		t.Run(name, func(t *testing.T) {
			c := newClub(t)
			c.buy(theEvent, wantSeats(1, 0))
			c.buy(theEvent, wantFloor(1, 1))
			c.buy(gameNo(1), wantSeats(2, 5))
			fault(c.m.event(theEvent), c.m.event(gameNo(1)))
			c.mustViolate(RuleSeason)
		})
	}
}

func TestALostSaleIsMadeAgainUnlessItsSeatsAreSoldForAGame(t *testing.T) {
	for name, each := range map[string]struct {
		lostIn, rivalIn holdfast.EventID
		unit            holdfast.SeatIndex
		rival           *command.Hold
		isSold, isMade  bool
	}{
		"season, held in a game":     {theEvent, gameNo(1), 3, wantSeats(2, 3), false, true},
		"season, sold in a game":     {theEvent, gameNo(1), 3, wantSeats(2, 3), true, false},
		"single, held in the season": {gameNo(1), theEvent, 3, wantSeats(2, 3), false, true},
		"single, sold in the season": {gameNo(1), theEvent, 3, wantSeats(2, 3), true, false},
		"single's place has a mark":  {gameNo(1), theEvent, 59, wantSeats(2, 40), false, true},
	} {
		t.Run(name, func(t *testing.T) {
			lost := newClub(t, withClubCheckout)
			lost.wait(5_000) // so that the hold's id is none that the restored shard uses
			r := lost.on(each.lostIn, wantSeats(1, 4, each.unit))
			lost.on(each.lostIn, begin(r, 1))
			lost.on(each.lostIn, paidBy(r, 1, "pi_lost"))

			c := newClub(t, withClubCheckout)
			rival := c.on(each.rivalIn, each.rival)
			if each.isSold {
				c.pay(each.rivalIn, rival.Hold)
			}
			c.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 1})
			c.on(each.lostIn, &command.ReportUnmatchedPayment{Hold: r.Hold, Attempt: 1, Amount: r.Amount, Captured: true,
				Mode: holdfast.ModeTest, Account: "acct", Payment: "pi_lost", Purchase: lost.m.SaleRecord(r.Hold.Order())})
			_, isMade := c.m.Order(r.Hold.Order())
			equal(t, "made again", isMade, each.isMade)
		})
	}
}

func TestASeatThatAGameGivesBackGoesToTheSeasonsWaitlist(t *testing.T) {
	c := newClub(t)
	var singles []holdfast.Order
	for buyer, count := range []uint8{8, 8, 4} {
		singles = append(singles, c.buy(gameNo(1), wantFloor(byte(2+buyer), count)))
	}
	c.must(holdfast.OK, c.waitForFloor(theEvent, 1))
	c.must(holdfast.OK, refundAll(singles[2]))
	equal(t, "offered", c.view(gameNo(2)).SeasonSeats, holdfast.Counts{Held: 2})
}

package fsm

// This file tries seasons with the less usual ways to get a seat.

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func withClubCheckout(show *eventspec.Show) {
	show.Spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct"}
}

func TestALateBankTransferGetsASeasonsSeatOnlyIfAllGamesHaveIt(t *testing.T) {
	c := newClub(t, withClubCheckout, func(show *eventspec.Show) {
		show.Spec.PaymentRules.BankTransfer = true
		show.Spec.Seller = eventspec.Seller{Name: "Club", PayTo: "IBAN " + transferIBAN}
		for i := range show.Dates[:3] {
			show.Dates[i].Starts.UnixMs += noonOf(aTuesday + 100)
		}
	})
	c.must(holdfast.OK, &command.Subscribe{Emails: true})
	c.at(noonOf(aTuesday))
	late := c.openTransfer(1, 0)
	tooLate := c.openTransfer(2, 1)
	c.skipTo(noonOf(nextTuesday + 7))
	c.on(gameNo(1), wantSeats(3, 1))
	c.must(holdfast.OK, fromStatement(late, 1, 16000))
	c.must(holdfast.OK, fromStatement(tooLate, 2, 16000))
	c.seatIs(0, seatSold, seatSold, seatSold, seatSold)
	equal(t, "status", c.orderOf(tooLate).Status, holdfast.StatusRefundDue)
	equal(t, "games", c.orderOf(tooLate).Tickets[0].Season.Games.Len(), 0)
}

func TestTheWinnerOfASeasonsBallotPaysForTheRemainingGames(t *testing.T) {
	c := &club{shard: newShard(t), show: clubShow(), ids: map[string]holdfast.EventID{"season": theEvent}}
	var phases eventspec.Spec
	withBallot(&phases)
	c.show.Dates[3].Season.Phases = phases.Phases
	c.show.Dates[0].Starts.UnixMs = ballotOpensMs
	c.must(holdfast.OK, c.put())
	c.at(ballotOpensMs)
	c.on(gameNo(1), &command.SetSale{State: holdfast.SaleOpen})
	c.enterMany(1, rowOfLeft)
	c.seal()
	c.must(holdfast.SeatingPlanSealed, inEvent(gameNo(1), wantSeats(2, 0)))
	c.decide()
	offer, _ := c.m.Hold(entryID(1).BallotOffer(theEvent))
	equal(t, "price", offer.Prices[0].AmountMinor, 12000)
	c.seatIs(offer.Seats[0], seatHeld, seatFree, seatHeld, seatHeld)
}

func TestASeasonTicketGetsAddOnsButNoExchange(t *testing.T) {
	c := newClub(t, func(show *eventspec.Show) {
		show.Spec.AddAddOn("parking", 800, 3, 2)
		show.Dates[3].Prices = append(show.Dates[3].Prices, eventspec.TierPrice{Tier: "parking", PriceMinor: 2000})
	})
	o := c.buy(theEvent, wantSeats(1, 0))
	single := c.buy(gameNo(1), wantSeats(2, 1))
	change := func(o holdfast.Order, to []command.SeatSelection, tickets ...holdfast.TicketNumber) *command.StaffHold {
		return &command.StaffHold{Change: command.OrderChange{Order: o.ID, Tickets: tickets}, Selections: to}
	}
	c.must(holdfast.ChangeNotAllowed, change(o, wantSeats(0, 2).Selections, 1))
	c.must(holdfast.ChangeNotAllowed, inEvent(gameNo(1), change(o, wantSeats(0, 2).Selections, 1)))
	c.must(holdfast.ChangeNotAllowed, change(single, wantSeats(0, 2).Selections, 1))

	c.at(clubWeekMs)
	parking := c.must(holdfast.OK, change(o, []command.SeatSelection{{Kind: command.SelectAddOn, Section: 3, Count: 1}}))
	c.must(holdfast.OK, &command.ChangeOrder{Order: o.ID, Hold: parking.Hold, Method: holdfast.InCash, DifferenceMinor: 2000})
	c.seatIs(60, seatSold, seatFree, seatFree, seatFree)
}

func TestASeasonBuysASeatThatWaitsForItsResale(t *testing.T) {
	c := newClub(t, withClubCheckout, func(show *eventspec.Show) { show.Spec.Resale.Enabled = true })
	r := c.on(gameNo(1), wantSeats(1, 0))
	c.on(gameNo(1), begin(r, 1))
	c.on(gameNo(1), paidBy(r, 1, "pi_single"))
	c.finishEffects()
	c.on(gameNo(1), &command.ReturnTicket{Order: r.Hold.Order(), Ticket: 1})
	c.buy(theEvent, wantSeats(2, 0))
	refunds, _ := c.finishEffects()
	equal(t, "refund", refunds["pi_single"], 5000)
}

func TestAnImportIntoAGameLeavesTheSeasonItsSeats(t *testing.T) {
	c := &club{shard: newShard(t), show: clubShow(), ids: map[string]holdfast.EventID{"game-0": theEvent}}
	c.must(holdfast.OK, c.put())
	season := c.ids["season"]
	c.on(season, &command.SetSale{State: holdfast.SaleOpen})
	c.buy(season, wantSeats(1, 0))
	c.on(season, wantSeats(2, 1))
	place := lineFor(4, 40)
	place.AnyInSection = true
	wantRefusals(t, c.runImport(1, orderFor(lineFor(1, 0)), orderFor(lineFor(2, 1)), orderFor(lineFor(3, 2)), orderFor(place)),
		query.ImportSeatSold, query.ImportSeatInBasket)
	equal(t, "blocked in the season", c.view(season).Total.Blocked, 2)
}

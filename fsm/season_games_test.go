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

// withGameRules lets a club take payments, transfers and returns. A gold season ticket costs 160.00 with 7% VAT, and a fee of 4.00
// with 19% that the organizer keeps. So its shares are 41.00, 41.00 and 82.00.
func withGameRules(show *eventspec.Show) {
	spec := &show.Spec
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct", TaxBps: 700, TaxIncluded: true,
		FeeTax: eventspec.OwnRate{Set: true, Bps: 1900}, FeePerUnitMinor: 400, KeepFees: true, AllowInvoices: true}
	spec.Transfers.Enabled = true
	spec.Resale.Enabled = true
}

func newClubWithGames(t testing.TB, change ...func(*eventspec.Show)) *club {
	c := newClub(t, append([]func(*eventspec.Show){withGameRules}, change...)...)
	c.must(holdfast.OK, &command.Subscribe{Emails: true})
	return c
}

// checkOut sells a hold online to the buyer with the address 1. Its payment is not captured yet.
func (c *club) checkOut(event holdfast.EventID, held command.Result, ref string) holdfast.OrderID {
	c.Helper()
	quote, _ := c.m.Quote(event, held.Hold, holdfast.PromoCode{})
	held.Amount = quote.Total
	c.on(event, &command.PutPerson{Hold: held.Hold, Ciphertext: []byte{1}})
	pay := begin(held, 1)
	pay.EmailHash = holdfast.EmailHash{1}
	c.on(event, pay)
	return c.on(event, paidBy(held, 1, ref)).Hold.Order()
}

func (c *club) payOnline(event holdfast.EventID, ref string, seats ...holdfast.SeatIndex) holdfast.OrderID {
	c.Helper()
	order := c.checkOut(event, c.on(event, wantSeats(1, seats...)), ref)
	c.finishEffects()
	return order
}

// game returns a command about a game of a season ticket as it is now. A transfer goes to the friend 7.
func (c *club) game(order holdfast.OrderID, ticket holdfast.TicketNumber, game int, action holdfast.GameAction) *command.StaffChangeGame {
	id := func(n byte) holdfast.TransferID {
		return holdfast.NewTransferID(gameNo(game), time.Unix(int64(c.index), 0), [6]byte{n})
	}
	return &command.StaffChangeGame{Order: order, Ticket: ticket, Version: c.ticketNow(order, ticket).Version, Game: gameNo(game),
		Action: action, Transfer: id(7), EmailHash: holdfast.EmailHash{7}, Person: []byte{7}, Holder: id(9), HolderPerson: []byte{9}}
}

// changeGame takes an action on a game of the first ticket of an order, and returns the game's own order.
func (c *club) changeGame(order holdfast.OrderID, game int, action holdfast.GameAction) holdfast.Order {
	c.Helper()
	return c.orderOf(c.must(holdfast.OK, c.game(order, 1, game, action)).Hold.Order())
}

func (c *club) gamesOf(order holdfast.OrderID) []holdfast.TicketGame {
	games, _ := c.m.TicketGames(theEvent, holdfast.TicketID{Order: order, Number: 1})
	return games
}

func (c *club) gameStates(order holdfast.OrderID) string {
	var states []holdfast.GameState
	for _, g := range c.gamesOf(order) {
		states = append(states, g.State)
	}
	return fmt.Sprintf("%v", states)
}

func (c *club) seasonRevenue() view.SeasonRevenue {
	sv := c.m.StateView()
	defer sv.Release()
	return sv.SeasonRevenue(theEvent, func() {})
}

// revenueIs compares the season's earned, deferred and other revenue.
func (c *club) revenueIs(want ...int64) {
	c.Helper()
	r := c.seasonRevenue()
	equalAll(c, "earned, deferred and other revenue", []int64{r.EarnedMinor, r.DeferredMinor, r.OtherMinor}, want...)
}

func (c *club) cancelGame(game int) {
	c.Helper()
	c.on(gameNo(game), &command.CancelEvent{Confirm: true})
	c.wait(1)
}

func TestOneGameIsPassedOn(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0)
	c.compareWithRestored()
	own := c.changeGame(order, 1, holdfast.TransferGame)
	equal(t, "emails", c.emailed(), "[game_detached:0 transfer_started:7]")
	equal(t, "states", c.gameStates(order), "[covered transfer_pending covered]")
	equal(t, "season ticket", own.SeasonTicket, holdfast.TicketID{Order: order, Number: 1})
	equal(t, "buyer", own.Buyer, buyerNo(1))
	equal(t, "admitted by the season ticket", c.ticketNow(order, 1).Season.Admits(1), false)
	c.mustHaveLedger(order, "sale 16400, #1 16400/1111", "exchange 4100, game_share -4000/-262, game_share -100/-16")
	c.mustHaveLedger(own.ID, "sale 4100, #1 4100/278")
	c.revenueIs(0, 12300, 0)

	c.must(holdfast.TransferAlreadyPending, c.game(order, 1, 1, holdfast.TransferGame))
	equal(t, "order after taking it back", c.changeGame(order, 1, holdfast.TakeBackGame).ID, own.ID)
	equal(t, "states", c.gameStates(order), "[covered own_ticket covered]")

	own = c.changeGame(order, 1, holdfast.TransferGame)
	c.on(gameNo(1), &command.AcceptTransfer{Order: own.ID, Transfer: own.Transfers[1].ID})
	equal(t, "states", c.gameStates(order), "[covered transferred covered]")
	c.must(holdfast.TicketChanged, c.game(order, 1, 1, holdfast.ReturnGame))
	c.seatIs(0, seatSold, seatSold, seatSold, seatSold)
}

func TestOneGameIsResoldForAtMostItsShare(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0)
	c.compareWithRestored()
	before := c.gamesOf(order)[2]
	equalAll(t, "share, refund and kept fees", []int64{before.ShareMinor, before.ResaleMinor, before.KeptMinor}, 8200, 8000, 200)
	c.changeGame(order, 2, holdfast.ReturnGame)
	equal(t, "emails", c.emailed(), "[returned:0]")
	c.seatIs(0, seatSold, seatSold, seatSold, seatFree)
	c.changeGame(order, 2, holdfast.TakeBackGame)
	c.seatIs(0, seatSold, seatSold, seatSold, seatSold)

	c.changeGame(order, 2, holdfast.ReturnGame)
	held := c.on(gameNo(2), wantSeats(1, 0))
	c.must(holdfast.SeatTaken, c.game(order, 1, 2, holdfast.TakeBackGame))
	c.checkOut(gameNo(2), held, "pi_2")
	equal(t, "refund", c.refundedNow(), 8000)
	equal(t, "states", c.gameStates(order), "[covered covered refunded]")

	credit := c.game(order, 1, 1, holdfast.ReturnGame)
	credit.AsCredit = true
	own := c.must(holdfast.OK, credit).Hold.Order()
	c.payOnline(gameNo(1), "pi_3", 0)
	equal(t, "credit", c.refundsByPayment(own), "[#0 voucher 4000 paid]")
}

func TestAFriendWithASeasonTicketChangesItsGames(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0)
	c.changeGame(order, 0, holdfast.DetachGame)
	stale := c.game(order, 1, 1, holdfast.ReturnGame)
	c.transferTicket(9, order, 1)
	c.finishEffects()
	c.compareWithRestored()
	c.must(holdfast.TicketChanged, stale)
	c.must(holdfast.TicketChanged, c.game(order, 1, 0, holdfast.ReturnGame))

	returned := c.game(order, 1, 1, holdfast.ReturnGame)
	returned.AsCredit = true // the money is not theirs
	own := c.orderOf(c.must(holdfast.OK, returned).Hold.Order())
	equal(t, "holder", own.Tickets[0].Holder, returned.Holder)
	person, _ := c.m.Person(returned.Holder.Hold())
	equalAll(t, "the holder's data", person, 9)
	equal(t, "emails", c.emailed(), "[returned:9]")
	equal(t, "states", c.gameStates(order), "[transferred returned covered]")
	c.checkOut(gameNo(1), c.on(gameNo(1), wantSeats(1, 0)), "pi_2")
	equal(t, "the buyer's refund", c.refundedNow(), 4000)

	c.cancelGame(2)
	equal(t, "emails", c.emailed(), "[game_cancelled:0 game_cancelled:9]")
}

func TestGamesOfSeasonTicketsThatStaffHaveSold(t *testing.T) {
	c := newClubWithGames(t)
	cash := c.sellAs("ann", holdfast.SoldForCash, 16400, 0)
	free := c.sellAs("ann", holdfast.SoldComplimentary, 0, 1)
	invoiced := c.sellAs("ann", holdfast.SoldByInvoice, 16400, 2)
	c.compareWithRestored()
	equal(t, "paid out by staff", c.gamesOf(cash)[0].IsPaidOutByStaff, true)
	for seat, order := range []holdfast.OrderID{cash, free} {
		own := c.changeGame(order, 0, holdfast.ReturnGame)
		c.payOnline(gameNo(0), fmt.Sprint("pi_", seat), holdfast.SeatIndex(seat))
		equal(t, "due", c.orderOf(own.ID).Balance.RefundDueMinor, []int64{4000, 0}[seat])
	}

	c.must(holdfast.SeasonTicketUnpaid, c.game(invoiced, 1, 0, holdfast.TransferGame))
	c.cancelGame(2)
	equal(t, "invoice", c.orderOf(invoiced).Balance.DueMinor, 8200)
	equal(t, "due for the cash sale", c.orderOf(cash).Balance.RefundDueMinor, 8200)
	c.must(holdfast.OK, &command.RecordPayment{Order: invoiced, Method: holdfast.ByBankTransfer})
	c.changeGame(invoiced, 0, holdfast.TransferGame)
	c.must(holdfast.PaymentFixed, &command.CorrectPayment{Order: invoiced, Payment: 1})
}

func TestGamesOfAnImportedSeasonTicket(t *testing.T) {
	c := newClubWithGames(t)
	line := lineFor(1, 0)
	line.Import.PriceMinor = 12000
	order := orderFor(line).Order
	wantRefusals(t, c.runImport(1, orderFor(line)))
	c.compareWithRestored()
	equal(t, "paid elsewhere", c.seasonRevenue().Games[2].ImportedMinor, 6000)

	c.changeGame(order, 0, holdfast.TransferGame)
	own := c.changeGame(order, 1, holdfast.ReturnGame)
	c.payOnline(gameNo(1), "pi_1", 0)
	equal(t, "due", c.orderOf(own.ID).Balance.RefundDueMinor, 0)
	equal(t, "states", c.gameStates(order), "[transfer_pending refunded covered]")

	wantRefusals(t, c.runUndo(1), query.ImportChangedHere)
	line.Seat = 1
	wantRefusals(t, c.runImport(2, stepFor(line)))
	c.seatIs(0, seatBlocked, seatSold, seatSold, seatFree)
	c.seatIs(1, seatSold, seatFree, seatFree, seatSold)
	c.cancelGame(2)
	equal(t, "states", c.gameStates(order), "[transfer_pending refunded cancelled]")
}

func TestStaffRefundAndReseatOneGame(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0)
	c.changeGame(order, 0, holdfast.RefundGame)
	equal(t, "refund", c.refundedNow(), 4100)
	own := c.changeGame(order, 1, holdfast.DetachGame)
	c.on(gameNo(1), reseatCommand(own.ID, 0, 5))
	c.seatIs(0, seatSold, seatFree, seatFree, seatSold)
	equal(t, "states", c.gameStates(order), "[refunded own_ticket covered]")
}

func TestARefusedChangeLeavesTheGameOnItsSeasonTicket(t *testing.T) {
	c := newClubWithGames(t, func(show *eventspec.Show) { show.Spec.Transfers.HoursBefore = 24 })
	order := c.checkOut(theEvent, c.hold(1, 0), "pi_1")
	c.must(holdfast.SeasonTicketUnpaid, c.game(order, 1, 0, holdfast.ReturnGame))
	c.finishEffects()
	c.at(clubWeekMs - 1)
	c.must(holdfast.TransferNotAllowed, c.game(order, 1, 0, holdfast.TransferGame))
	c.at(clubWeekMs)
	c.must(holdfast.ReturnNotAllowed, c.game(order, 1, 0, holdfast.ReturnGame))
	late := c.payOnline(theEvent, "pi_2", 1)
	c.must(holdfast.GameNotCovered, c.game(late, 1, 0, holdfast.DetachGame))
	c.cancelGame(1)
	c.must(holdfast.GameNotCovered, c.game(order, 1, 1, holdfast.RefundGame))
	sponsor := c.sellAs("ann", holdfast.SoldComplimentary, 0, 30)
	c.must(holdfast.ReturnUnsellable, c.game(sponsor, 1, 2, holdfast.ReturnGame))
	c.must(holdfast.OK, &command.Dispute{Payment: "pi_1", State: holdfast.DisputeOpened, Amount: eur(16400)})
	c.must(holdfast.TicketNotValid, c.game(order, 1, 2, holdfast.TransferGame))
	for game := range 3 {
		equal(t, "orders of a game", c.view(gameNo(game)).Orders, 0)
	}
}

func TestACancelledGameRefundsItsShareOnce(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0, 1)
	c.changeGame(order, 2, holdfast.DetachGame)
	c.finishEffects()
	early := c.hold(1, 2)
	c.compareWithRestored()
	sv := c.m.StateView()
	affected := sv.Affected(gameNo(2), false)
	sv.Release()
	equalAll(t, "preview", []int64{affected.SeasonTickets, affected.Emails, affected.RefundMinor}, 1, 1, 16400)

	c.must(holdfast.ConfirmationRequired, inEvent(gameNo(2), &command.CancelEvent{}))
	c.cancelGame(2)
	refunds, emails := c.finishEffects()
	equal(t, "refund", refunds["pi_1"], 16400)
	equal(t, "emails", fmt.Sprint(emails), "map[event_cancelled:1]")
	receipts := c.receipts()
	note := receipts[len(receipts)-1]
	equalAll(t, "taxes of the credit note", note.Taxes(), holdfast.Taxed{TaxBps: 700, GrossMinor: -8000, TaxMinor: -523},
		holdfast.Taxed{TaxBps: 1900, GrossMinor: -200, TaxMinor: -32})
	equal(t, "game on the credit note", note.Lines[0].GameStarts.UnixMilli(), 3*clubWeekMs)

	c.checkOut(theEvent, early, "pi_2") // it was held with the game
	c.wait(1)
	refunds, _ = c.finishEffects()
	equal(t, "refunds after a late sale", fmt.Sprint(refunds), "map[pi_2:8200]")

	c.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundOrganizer, ReturnSeats: true})
	equal(t, "refund of the rest", c.refundedNow(), 16400)
}

func TestTheBuyerOfASeasonTicketCanChooseCreditForACancelledGame(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0)
	c.on(gameNo(0), &command.CancelEvent{Confirm: true, CreditDays: 2})
	c.wait(1)
	equal(t, "refunded at once", c.refundedNow(), 0)
	c.must(holdfast.OK, choice(order, true))
	equal(t, "refunds", c.refundsByPayment(order), "[#0 voucher 4100 paid]")
}

func TestACancelledGameLowersWhatIsPaidAgain(t *testing.T) {
	c := newClubWithGames(t)
	order := c.checkOut(theEvent, c.hold(1, 0), "pi_1")
	c.cancelGame(0)
	c.failCaptures()
	c.cancelGame(1)
	equal(t, "to pay", c.orderOf(order).RemainingMinor, 8200)
	c.revenueIs(0, 0, 0)
	again := command.Result{Hold: order.Hold(), Amount: eur(8200)}
	c.must(holdfast.OK, begin(again, 2))
	c.must(holdfast.OK, paidBy(again, 2, "pi_2"))
	refunds, _ := c.finishEffects()
	equal(t, "refunds", len(refunds), 0)
	c.revenueIs(0, 8200, 0)
}

func (c *club) failCaptures() {
	for _, x := range c.m.Effects(0, 1000) {
		if x.Kind == holdfast.EffectCapture {
			c.on(x.Event.ID, &command.AckEffect{Effect: x.ID, Result: holdfast.EffectFailed, Payment: x.Payment})
		}
	}
}

func TestARefundedSeasonTicketKeepsWhatWasPlayed(t *testing.T) {
	c := newClubWithGames(t)
	first := c.payOnline(theEvent, "pi_1", 0)
	second := c.payOnline(theEvent, "pi_2", 1)
	c.revenueIs(0, 32800, 0)
	c.at(clubWeekMs)
	c.revenueIs(8200, 24600, 0)
	c.mustRefund(12000, &command.Refund{Order: first, ReturnSeats: true}) // the organizer keeps all fees
	c.revenueIs(8200, 12300, 300)
	c.mustRefund(16400, &command.Refund{Order: second, Amount: eur(16400), ReturnSeats: true})
	c.revenueIs(4100, 0, 300)
	games := c.seasonRevenue().Games
	equalAll(t, "season tickets", []int{games[0].Tickets, games[1].Tickets}, 2, 0)

	c.at(9 * clubWeekMs)
	c.finishEffects()
	c.offload(theEvent)
	c.reload(theEvent)
	c.revenueIs(4100, 0, 300)
}

func TestSeasonTicketsHearOfTheirGames(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0, 1)
	c.transferTicket(9, order, 2)
	c.finishEffects()
	c.compareWithRestored()
	message := func() command.Command {
		return &command.EmailHolders{Subject: "Tram", Text: "Come by tram.", Confirm: true}
	}
	c.on(gameNo(0), message())
	c.wait(1)
	equal(t, "words", c.words(), "map[Come by tram.:2]")

	c.on(gameNo(1), &command.PostponeEvent{Starts: eventspec.LocalTime{UnixMs: 2*clubWeekMs + 86_400_000}, Confirm: true})
	c.wait(1)
	aboutGame := slices.DeleteFunc(c.m.Effects(0, 10), func(x holdfast.Effect) bool { return x.Game.Event != gameNo(1) })
	equal(t, "emails about the game", len(aboutGame), 2)
	equal(t, "emails", c.emailed(), "[postponed:0 postponed:9]")

	c.changeGame(order, 2, holdfast.RefundGame)
	c.finishEffects()
	c.on(gameNo(2), message())
	c.wait(1)
	equal(t, "emails", c.emailed(), "[message:9]")
}

func TestTheRefundsOfAGameTakeSeveralEntries(t *testing.T) {
	c := newClubWithGames(t)
	for seat := range holdfast.SeatIndex(5) {
		c.payOnline(theEvent, fmt.Sprint("pi_", seat), seat)
	}
	c.lowered().OrderSweepChangesMax = 2
	c.on(gameNo(0), &command.CancelEvent{Confirm: true})
	var waiting []int64
	for range 3 {
		sv := c.m.StateView()
		waiting = append(waiting, sv.Progress(gameNo(0)).Unprocessed)
		sv.Release()
		c.wait(1)
	}
	equalAll(t, "orders that wait", waiting, 3, 1, 0)
	refunds, emails := c.finishEffects()
	equal(t, "refunds and emails", fmt.Sprint(len(refunds), emails), "5 map[game_cancelled:5]")
}

func TestCheckFindsFaultsOfSingleGames(t *testing.T) {
	for name, fault := range map[string]func(*seasonTicket){
		"a share has left without money": func(t *seasonTicket) { t.Refunded = t.Refunded.With(2) },
		"a refunded share is back":       func(t *seasonTicket) { t.Refunded = holdfast.GameSet{} },
		"an open ticket has ended":       func(t *seasonTicket) { t.Played = t.Played.With(2) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newClubWithGames(t)
			c.payOnline(theEvent, "pi_1", 0)
			c.cancelGame(0)
			fault(c.m.event(theEvent).season.tickets.Edit(0))
			if len(c.m.Check()) == 0 {
				t.Error("Check finds nothing")
			}
		})
	}
}

func TestAHolderReturnsAGameAndTakesItBack(t *testing.T) {
	c := newClubWithGames(t)
	order := c.payOnline(theEvent, "pi_1", 0)
	c.must(holdfast.OK, (*command.ChangeGame)(c.game(order, 1, 1, holdfast.ReturnGame)))
	equal(t, "states", c.gameStates(order), "[covered returned covered]")
	c.must(holdfast.OK, (*command.ChangeGame)(c.game(order, 1, 1, holdfast.TakeBackGame)))
	equal(t, "states", c.gameStates(order), "[covered own_ticket covered]")
}

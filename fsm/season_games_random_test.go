package fsm

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// randomClub mixes all that can happen to the games of season tickets. Machine.Check runs after each of its entries.
type randomClub struct {
	*club
	random *rand.Rand
	orders []holdfast.OrderID // of the season
	// takenMinor is what buyers were charged, by the test's own count.
	takenMinor int64
	payments   int
}

const randomGames = 6

func TestRandomChangesOfGamesKeepTheMoneyRight(t *testing.T) {
	for seed := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := newRandomClub(t, rand.New(rand.NewPCG(soak.Seed(), seed)))
			for range 70 {
				c.step()
				c.checkBooks()
			}
			c.compareWithRestored()
			for game := range randomGames {
				c.cancelGame(game)
			}
			c.finishEffects()
			c.checkBooks()
			equal(t, "deferred revenue after all games are cancelled", c.seasonRevenue().DeferredMinor, 0)
		})
	}
}

func newRandomClub(t *testing.T, random *rand.Rand) *randomClub {
	return &randomClub{random: random, club: newClubWithGames(t, func(show *eventspec.Show) {
		rules := &show.Spec.PaymentRules
		rules.TaxIncluded = random.IntN(2) == 0
		rules.KeepFees = random.IntN(2) == 0
		rules.FeePerUnitMinor = random.Int64N(300)
		rules.FeePerOrderMinor = random.Int64N(2) * 199
		rules.FeeBps = uint16(random.IntN(2) * 333)
		season := seasonDate("season")
		season.Prices[0].PriceMinor = 1000 + random.Int64N(30_000)
		show.Dates = nil
		for n := range randomGames {
			date := gameDate(n)
			date.Prices = []eventspec.TierPrice{{Tier: "gold", PriceMinor: 500 + random.Int64N(9000)}}
			show.Dates = append(show.Dates, date)
		}
		show.Dates = append(show.Dates, season)
	})}
}

// try applies a command that may be refused.
func (c *randomClub) try(event holdfast.EventID, cmd command.Command) (command.Result, bool) {
	r := c.entry(0, inEvent(event, cmd))[0]
	return r, r.Outcome == holdfast.OK
}

func (c *randomClub) step() {
	if len(c.orders) < 2 || c.random.IntN(10) == 0 {
		c.sell(theEvent, holdfast.SeatIndex(c.random.IntN(19)), 1+c.random.IntN(2))
		return
	}
	o := c.orderOf(c.orders[c.random.IntN(len(c.orders))])
	ticket := o.Tickets[c.random.IntN(len(o.Tickets))]
	game := c.random.IntN(randomGames)
	switch n := c.random.IntN(100); {
	case n < 45:
		cmd := c.game(o.ID, ticket.Number, game, holdfast.TransferGame+holdfast.GameAction(c.random.IntN(5)))
		cmd.AsCredit = c.random.IntN(4) == 0
		r, ok := c.try(theEvent, cmd)
		if ok && cmd.Action == holdfast.TransferGame && c.random.IntN(2) == 0 {
			c.try(gameNo(game), &command.AcceptTransfer{Order: r.Hold.Order(), Transfer: cmd.Transfer})
		}
	case n < 60:
		if _, ok := c.try(theEvent, c.game(o.ID, ticket.Number, game, holdfast.ReturnGame)); ok {
			c.sell(gameNo(game), ticket.Seat, 1)
		}
	case n < 65:
		started := c.transferTo(9, o.ID, ticket.Number)
		c.try(theEvent, started)
		c.try(theEvent, &command.AcceptTransfer{Order: o.ID, Transfer: started.Transfer})
	case n < 70:
		c.cancelGameAsPreviewed(game)
	case n < 74:
		c.at(c.m.WallMs() + clubWeekMs)
	case n < 80:
		c.try(theEvent, &command.Refund{Order: o.ID, Seats: []holdfast.SeatIndex{ticket.Seat}, ReturnSeats: true,
			Reason: []holdfast.RefundReason{holdfast.RefundBuyer, holdfast.RefundOrganizer}[c.random.IntN(2)]})
	case n < 86:
		c.try(theEvent, &command.Refund{Order: o.ID, NoTickets: true, Amount: eur(1 + c.random.Int64N(o.RemainingMinor+1))})
	case n < 89:
		c.try(theEvent, &command.Refund{Order: o.ID, OnlyFees: true, NoTickets: true})
	case n < 91 && o.SaleKind == holdfast.SoldByPayment:
		c.try(theEvent, &command.Dispute{Payment: o.Payment, State: holdfast.DisputeOpened, Amount: o.Amount})
		c.cancelGameAsPreviewed(game)
		c.try(theEvent, &command.Dispute{Payment: o.Payment, State: holdfast.DisputeWon, Amount: o.Amount})
	default:
		c.finishEffects()
	}
}

// sell sells adjacent seats online or for cash, if they are available.
func (c *randomClub) sell(event holdfast.EventID, first holdfast.SeatIndex, count int) {
	held, ok := c.try(event, wantSeats(1, []holdfast.SeatIndex{first, first + 1}[:count]...))
	if !ok {
		return
	}
	quote, _ := c.m.Quote(event, held.Hold, holdfast.PromoCode{})
	if c.random.IntN(4) == 0 {
		c.on(event, &command.Sell{Hold: held.Hold, SaleKind: holdfast.SoldForCash, Amount: quote.Total})
	} else {
		c.payments++
		c.checkOut(event, held, fmt.Sprint("pi_", c.payments))
		c.finishEffects()
	}
	c.takenMinor += quote.Total.AmountMinor
	if event == theEvent {
		c.orders = append(c.orders, held.Hold.Order())
	}
}

func (c *randomClub) cancelGameAsPreviewed(game int) {
	sv := c.m.StateView()
	affected := sv.Affected(gameNo(game), false)
	sv.Release()
	before := c.refundsMinor()
	c.cancelGame(game)
	equal(c, "refunds of a cancellation", c.refundsMinor()-before, affected.RefundMinor+affected.ManualMinor)
}

func (c *randomClub) events() []holdfast.EventID {
	all := []holdfast.EventID{theEvent}
	for game := range randomGames {
		all = append(all, gameNo(game))
	}
	return all
}

// refundsMinor adds up all refunds, wherever their money is.
func (c *randomClub) refundsMinor() (minor int64) {
	sv := c.m.StateView()
	defer sv.Release()
	for _, event := range c.events() {
		for o := range sv.Orders(event) {
			for _, r := range o.Refunds {
				minor += r.AmountMinor
			}
		}
	}
	return minor
}

// checkBooks compares what buyers have paid and got back with the statements, the receipts, the sales figures, the ledger by
// month and each purchase's breakdown.
func (c *randomClub) checkBooks() {
	c.Helper()
	sv := c.m.StateView()
	defer sv.Release()
	var revenue, receipts, sales, ledger, statementTax, receiptTax, shares int64
	for _, event := range c.events() {
		statement := sv.statement(event, func() {})
		revenue += statement.RevenueMinor
		statementTax -= statement.TaxMinor
		shares += statement.Season.SharesMinor
		for r := range sv.Receipts(event, 0, math.MaxInt64, func() {}) {
			receipts += r.Taxes().Sum().GrossMinor
			receiptTax += r.Taxes().Sum().TaxMinor
		}
		e := c.m.event(event)
		sales += sv.Sales(event, e.units.Layout(e.spec), func(int64) string { return "today" }).Total.RevenueMinor
	}
	for sum := range c.m.state.orderIndex.Sums("", 0, math.MaxInt64) {
		ledger += sum.SalesMinor + sum.CreditsMinor
	}
	want := c.takenMinor - c.refundsMinor()
	equalAll(c, "statements, receipts, sales and ledger", []int64{revenue, receipts, sales, ledger}, want, want, want, want)
	equal(c, "tax of the receipts", receiptTax, statementTax)

	season := c.seasonRevenue()
	equal(c, "revenue of the season", season.RevenueMinor, sv.statement(theEvent, func() {}).RevenueMinor)
	equal(c, "shares in the games' statements", shares, season.EarnedMinor+season.DeferredMinor)
	for _, order := range c.orders {
		p, _ := c.m.PurchaseView(theEvent, order)
		b := p.Breakdown
		sum := b.DiscountMinor + b.RoundingMinor + b.OrderFeeMinor + b.KeptMinor + b.GamesMinor + b.RefundedFeesMinor + b.RefundedMinor
		for _, item := range b.Items {
			sum += item.AmountMinor
		}
		equal(c, "breakdown", sum, b.Total.AmountMinor)
		if slices.ContainsFunc(p.Orders, func(o holdfast.Order) bool { return o.Balance.ChargedBackMinor != 0 }) {
			c.Errorf("money of %s is missing: %+v", order, p.Balance)
		}
	}
}

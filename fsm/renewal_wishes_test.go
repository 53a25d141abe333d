package fsm

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// wishClub has the gold sections north (seats 0 to 5) and south (6 to 11), and a silver terrace (12 to 17).
type wishClub struct {
	*club
	orders map[byte]holdfast.OrderID
}

var (
	wishNorth  = holdfast.SectionPlace(0)
	wishGold   = holdfast.TierPlace(0)
	wishSilver = holdfast.TierPlace(1)
)

// newWishClub gives the first right to holders, which are counted from 1.
func newWishClub(t *testing.T, wishes holdfast.Wishes, holders ...[]holdfast.SeatIndex) *wishClub {
	c := newClub(t, func(show *eventspec.Show) {
		rows := []eventspec.Row{{Label: "A", First: 1, Seats: 6}}
		show.Spec.Allocations = nil
		show.Spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct", AutoCaptureWindowMs: 1000}
		show.Spec.Sections = []eventspec.Section{{Name: "north", Tier: eventspec.TierOf(0), Rows: rows},
			{Name: "south", Tier: eventspec.TierOf(0), Rows: rows}, {Name: "terrace", Tier: eventspec.TierOf(1), Capacity: 6}}
	})
	c.compareWithRestored()
	c.must(holdfast.OK, &command.StartRenewal{Source: lastSeason, DeadlineMs: clubWeekMs / 2, Wishes: wishes})
	for i, seats := range holders {
		c.must(holdfast.OK, &command.PutRights{Lines: rightsTo(i+1, seats...)})
	}
	return &wishClub{c, map[byte]holdfast.OrderID{}}
}

// renewWithWish buys a holder's first seats online.
func (c *wishClub) renewWithWish(holder byte, count int, places holdfast.Places) {
	c.Helper()
	claim := claimOf(holder, []holdfast.TicketNumber{1, 2}[:count]...)
	c.must(holdfast.OK, &command.PutWish{Tickets: claim.Tickets, Places: places})
	h := c.must(holdfast.OK, claim)
	c.must(holdfast.OK, &command.BeginPayment{Buyer: buyerNo(holder), Hold: h.Hold, Attempt: 1, Amount: h.Amount,
		Capture: holdfast.CaptureAutomatic, EmailHash: holdfast.EmailHash{holder}})
	c.must(holdfast.OK, paidBy(h, 1, "pi_"+h.Hold.String()))
	c.orders[holder] = h.Hold.Order()
}

func (c *wishClub) wishStates() string {
	var states []string
	e := c.m.event(theEvent)
	for position := range e.renewal.count() {
		if state := c.m.state.rightView(e, position).WishState; state != 0 {
			states = append(states, state.String())
		}
	}
	return strings.Join(states, " ")
}

func (c *wishClub) endAndDraw() {
	c.Helper()
	c.must(holdfast.OK, &command.SetRenewalDeadline{EndNow: true})
	c.must(holdfast.OK, &command.DrawWishes{Secret: holdfast.QueueSecret{1}})
	c.must(holdfast.OK, &command.DrawWishes{Secret: holdfast.QueueSecret{2}})
	equal(c, "state", c.m.event(theEvent).renewal.State, holdfast.RenewalEnded)
}

func TestAPartyWinsUnclaimedSeatsTogetherOrKeepsItsOwn(t *testing.T) {
	c := newWishClub(t, holdfast.WishesBySite, []holdfast.SeatIndex{6, 7}, []holdfast.SeatIndex{8, 9}, []holdfast.SeatIndex{0, 2, 3, 5})
	c.must(holdfast.SelectionInvalid, &command.PutWish{Tickets: oldTickets(1, 1), Places: holdfast.Places{holdfast.SectionPlace(3)}})
	c.must(holdfast.RightNotOpen, &command.PutWish{Tickets: oldTickets(9, 1)})
	c.renewWithWish(1, 2, holdfast.Places{wishSilver, wishNorth})
	c.renewWithWish(2, 2, holdfast.Places{wishGold})
	c.must(holdfast.OK, &command.DeclineRights{Tickets: oldTickets(3, 2)})
	c.seatIs(2, seatHeld, seatHeld)
	c.must(holdfast.BallotNotOpen, &command.DrawWishes{Secret: holdfast.QueueSecret{1}})
	c.endAndDraw()
	c.must(holdfast.RenewalNotOpen, &command.PutWish{Tickets: oldTickets(1, 1)})

	winner := slices.Index([]string{"moved lost", "lost moved"}, c.wishStates())
	if winner < 0 {
		t.Fatal(c.wishStates())
	}
	tickets := c.orderOf(c.orders[byte(winner+1)]).Tickets
	equalAll(t, "the winner's seats", []holdfast.SeatIndex{tickets[0].Seat, tickets[1].Seat}, 2, 3)
	c.seatIs(2, seatSold, seatSold, seatSold, seatSold)
	c.seatIs(holdfast.SeatIndex(6+2*winner), seatFree, seatFree)
	c.seatIs(holdfast.SeatIndex(8-2*winner), seatSold, seatSold)
	c.seatIs(0, seatFree, seatFree)
}

func TestAWinnerPaysMoreOnlyByAgreeingAndGetsBackWhatIsLess(t *testing.T) {
	for _, pays := range []bool{false, true} {
		c := newWishClub(t, holdfast.WishesBySite, []holdfast.SeatIndex{12}, []holdfast.SeatIndex{6}, []holdfast.SeatIndex{0, 12})
		c.renewWithWish(1, 1, holdfast.Places{wishNorth})
		c.renewWithWish(2, 1, holdfast.Places{wishSilver})
		c.endAndDraw()
		equal(t, "wishes", c.wishStates(), "offered moved")
		c.seatIs(6, seatFree, seatFree, seatFree, seatFree)
		equal(t, "the refund", c.orderOf(holdfast.OrderID(wishExchangeID(theEvent, c.orders[2]))).Refunds[0].AmountMinor, 10000)

		c.seatIs(0, seatHeld, seatHeld, seatHeld, seatHeld)
		link := command.Result{Hold: holdfast.HoldID(wishExchangeID(theEvent, c.orders[1])), Amount: eur(10000)}
		begin := &command.BeginPayment{Buyer: link.Hold.StaffBuyer(), Hold: link.Hold, Attempt: 1, Amount: link.Amount, Capture: holdfast.CaptureAutomatic}
		want := holdfast.TicketValid
		if pays {
			want = holdfast.TicketExchanged
			c.must(holdfast.OK, begin)
			c.must(holdfast.OK, paidBy(link, 1, "pi_link"))
			c.seatIs(0, seatSold, seatSold, seatSold, seatSold)
			equalAll(t, "shares", c.orderOf(link.Hold.Order()).Tickets[0].Season.SharesMinor, 4000, 4000, 8000)
		} else {
			c.at(clubWeekMs)
			c.must(holdfast.ChangeNotAllowed, begin)
		}
		equal(t, "the old ticket", c.orderOf(c.orders[1]).Tickets[0].Status, want)
	}
}

func TestWishesNeedTheirBeaconsRoundAndDoNotWaitForEver(t *testing.T) {
	// A real round of quicknet.
	round := holdfast.BeaconRound{Round: 1000}
	signature, _ := hex.DecodeString("b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39")
	copy(round.Signature[:], signature)
	beacon := holdfast.Quicknet()
	deadlineMs := beacon.RoundTimeMs(round.Round) - wishDrawDelayMs - 1
	for _, want := range []string{"moved", "lost"} {
		s := newTarget(t, true, func(spec *eventspec.Spec) { spec.Details.Starts.UnixMs = 2 * deadlineMs })
		s.must(holdfast.OK, &command.StartRenewal{Source: lastSeason, DeadlineMs: deadlineMs, Wishes: holdfast.WishesByBeacon})
		s.must(holdfast.OK, &command.PutRights{Lines: slices.Concat(rightsTo(1, 20), rightsTo(2, 0))})
		c := &wishClub{&club{shard: s}, map[byte]holdfast.OrderID{}}
		c.renewWithWish(1, 1, holdfast.Places{holdfast.SectionPlace(0)})
		s.at(deadlineMs)
		equal(t, "wishes", c.wishStates(), "entered")
		s.must(holdfast.BeaconInvalid, &command.DrawWishes{Secret: holdfast.QueueSecret{1}})
		s.must(holdfast.BeaconInvalid, &command.DrawWishes{Beacon: holdfast.BeaconRound{Round: round.Round}})
		if want == "lost" {
			s.at(beacon.RoundTimeMs(round.Round) + wishDrawLateMsMax)
		}
		s.must(holdfast.OK, &command.DrawWishes{Beacon: round})
		equal(t, "wishes", c.wishStates(), want)
		equal(t, "the record is valid", s.m.event(theEvent).renewal.Ballot.Record.Verify() == nil, want == "moved")
	}
}

package fsm

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

const (
	lastSeason        = holdfast.EventID(99)
	renewalDeadlineMs = 30 * 86_400_000
	firstStanding     = holdfast.SeatIndex(40) // of hall
)

// oldTicket returns a ticket of a holder's order in lastSeason.
func oldTicket(holder int, number holdfast.TicketNumber) holdfast.TicketID {
	var id holdfast.CommandID
	binary.BigEndian.PutUint32(id[12:], uint32(holder))
	return holdfast.TicketID{Order: holdfast.OrderID(id.ForEvent(lastSeason)), Number: number}
}

func rightsTo(holder int, seats ...holdfast.SeatIndex) (lines []command.RightLine) {
	for i, seat := range seats {
		lines = append(lines, command.RightLine{Ticket: oldTicket(holder, holdfast.TicketNumber(i+1)), Seat: seat, SameHolder: i > 0})
	}
	return lines
}

func oldTickets(holder int, numbers ...holdfast.TicketNumber) (tickets []holdfast.TicketID) {
	for _, number := range numbers {
		tickets = append(tickets, oldTicket(holder, number))
	}
	return tickets
}

func claimOf(holder byte, numbers ...holdfast.TicketNumber) *command.ClaimRights {
	return &command.ClaimRights{Buyer: buyerNo(holder), Tickets: oldTickets(int(holder), numbers...)}
}

func (s *shard) renew(holders ...[]command.RightLine) {
	s.Helper()
	s.must(holdfast.OK, &command.StartRenewal{Source: lastSeason, DeadlineMs: renewalDeadlineMs})
	s.must(holdfast.OK, &command.PutRights{Lines: slices.Concat(holders...), IsLast: true})
}

// rights returns the state of each right.
func (s *shard) rights() string {
	var states []string
	e := s.m.event(theEvent)
	for position := range e.renewal.count() {
		states = append(states, s.m.state.rightView(e, position).State.String())
	}
	return strings.Join(states, " ")
}

func (s *shard) payFor(buyer byte, h command.Result) {
	s.Helper()
	s.must(holdfast.OK, &command.BeginPayment{Buyer: buyerNo(buyer), Hold: h.Hold, Attempt: 1, Amount: h.Amount})
	s.must(holdfast.OK, paidBy(h, 1, "pi_"+h.Hold.String()))
}

// newTarget returns a shard whose event is not on sale yet. It is a draft unless isPublished.
func newTarget(t testing.TB, isPublished bool, change ...func(*eventspec.Spec)) *shard {
	s := newShard(t)
	spec := hall()
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct", AutoCaptureWindowMs: 1000}
	spec.HoldRules.HoldTTLMs = 2000
	spec.Details = eventspec.Details{Starts: eventspec.LocalTime{UnixMs: 3 * renewalDeadlineMs}, Venue: eventspec.Venue{Name: "Hall"}}
	spec.TimeZone.Name = "UTC"
	spec.Status = eventspec.StatusDraft
	for _, c := range change {
		c(&spec)
	}
	s.must(holdfast.OK, &command.PutEvent{Spec: spec})
	if isPublished {
		s.must(holdfast.OK, &command.PublishEvent{})
	}
	s.compareWithRestored()
	return s
}

func TestAHolderClaimsSomeSeatsBeforeTheSaleAndPastTheLimits(t *testing.T) {
	s := newTarget(t, true, func(spec *eventspec.Spec) {
		spec.HoldRules.SeatsPerBuyer = 1
		spec.HoldRules.SeatsPerHold = 1
		spec.AddAddOn("parking", 800, 4, 2)
	})
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{5}})
	lines := [][]command.RightLine{rightsTo(1, 0, 1, 30), rightsTo(2, 5, firstStanding, firstStanding)}
	s.renew(lines...)
	s.renew(lines...)
	equal(t, "rights", s.rights(), "open open open open open")
	equal(t, "holders", s.m.event(theEvent).renewalView().Holders, 2)
	equal(t, "emails", len(s.emailsFor(holdfast.NotificationFirstRight)), 2)
	s.must(holdfast.HoldUnknown, &command.Sell{Hold: holdfast.ReservationID(theEvent, 0), SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0)})
	s.must(holdfast.SeatHeld, &command.StaffHold{Selections: []command.SeatSelection{selectSeat(0)}})

	s.must(holdfast.RightNotOpen, claimOf(2, 1))
	h := s.must(holdfast.OK, claimOf(1, 1, 3))
	equal(t, "price", h.Amount, eur(8000))
	h = s.must(holdfast.OK, &command.Swap{Buyer: buyerNo(1), Hold: h.Hold,
		Selections: []command.SeatSelection{{Kind: command.SelectAddOn, Section: 3, Count: 1}}})
	s.must(holdfast.OK, &command.BeginPayment{Buyer: buyerNo(1), Hold: h.Hold, Attempt: 1, Amount: h.Amount,
		Traits: holdfast.Traits{holdfast.Mailbox: {1}}})
	s.must(holdfast.RightInPayment, claimOf(1, 1))
	s.must(holdfast.RightInPayment, &command.DeclineRights{Tickets: oldTickets(1, 1)})
	s.must(holdfast.OK, paidBy(h, 1, "pi"))
	s.must(holdfast.RightNotOpen, claimOf(1, 1, 2))
	s.must(holdfast.OK, &command.DeclineRights{Tickets: oldTickets(2, 2)})
	s.must(holdfast.OK, &command.DeclineRights{Tickets: oldTickets(2, 2)})
	equal(t, "rights", s.rights(), "claimed open claimed declined open")
	equalAll(t, "standing places", s.states(firstStanding, firstStanding+1), holdfast.Available, holdfast.Held)
}

func TestAnAbandonedClaimKeepsItsRightAndTheRestGoesToTheWaitlist(t *testing.T) {
	s := newTarget(t, true, twoSeatHall)
	s.renew(rightsTo(1, 0), rightsTo(2, 1))
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	waiting := s.joinByEmail(9, 1)
	s.must(holdfast.OK, waiting)

	first := s.must(holdfast.OK, claimOf(1, 1))
	onAnotherDevice := claimOf(1, 1)
	onAnotherDevice.Buyer = buyerNo(3)
	s.must(holdfast.OK, onAnotherDevice)
	equal(t, "the replaced hold", s.m.findHold(first.Hold), 0)
	s.wait(2500)
	equal(t, "rights after the checkout has expired", s.rights(), "open open")
	equal(t, "the waitlist's offer", s.m.findHold(waiting.Offer), 0)

	s.at(renewalDeadlineMs - 1)
	last := s.must(holdfast.OK, claimOf(1, 1))
	s.at(renewalDeadlineMs)
	equal(t, "rights at the deadline", s.rights(), "in_checkout expired")
	equal(t, "the offered seat", s.m.state.holds.At(s.m.findHold(waiting.Offer)).FirstUnit, 1)
	s.must(holdfast.RenewalNotOpen, claimOf(2, 1))
	s.payFor(1, last)
	equal(t, "rights", s.rights(), "claimed expired")
	s.must(holdfast.RenewalNotOpen, &command.StartRenewal{Source: lastSeason, DeadlineMs: 2 * renewalDeadlineMs})
}

func TestOnlyHoldersWhoHaveNotAnsweredAreReminded(t *testing.T) {
	s := newTarget(t, true)
	s.renew(rightsTo(1, 0, 1), rightsTo(2, 2, 3), rightsTo(3, 4))
	s.payFor(1, s.must(holdfast.OK, claimOf(1, 1, 2)))
	s.must(holdfast.OK, &command.DeclineRights{Tickets: oldTickets(3, 1)})
	s.at(renewalDeadlineMs - reminderLeadMsMax - 1)
	equal(t, "early reminders", len(s.emailsFor(holdfast.NotificationFirstRightReminder)), 0)
	s.at(renewalDeadlineMs - reminderLeadMsMax)
	s.wait(1000)
	reminders := s.emailsFor(holdfast.NotificationFirstRightReminder)
	equal(t, "reminders", len(reminders), 1)
	equal(t, "its right", reminders[0].Hold, holdfast.ReservationID(theEvent, 2))

	s.refused(holdfast.EventInvalid, "deadline", &command.SetRenewalDeadline{DeadlineMs: renewalDeadlineMs - 1})
	s.refused(holdfast.EventInvalid, "deadline", &command.SetRenewalDeadline{DeadlineMs: 9 * renewalDeadlineMs})
	s.must(holdfast.OK, &command.SetRenewalDeadline{DeadlineMs: 2 * renewalDeadlineMs})
	s.renew() // a repeated start keeps the later deadline
	s.at(2*renewalDeadlineMs - 1)
	equal(t, "reminders after an extension", len(s.emailsFor(holdfast.NotificationFirstRightReminder)), 2)
	s.must(holdfast.OK, &command.SetRenewalDeadline{EndNow: true})
	equal(t, "rights", s.rights(), "claimed claimed expired expired declined")
}

func TestTheRenewalOfADraftSendsNothingAndCanBeUndone(t *testing.T) {
	s := newTarget(t, false)
	s.renew(rightsTo(1, 0))
	s.must(holdfast.EventNotOpen, claimOf(1, 1))
	s.must(holdfast.EventConflict, &command.DeleteEvent{})
	s.must(holdfast.OK, &command.SetRenewalDeadline{EndNow: true})
	equal(t, "renewal", s.m.event(theEvent).renewal, nil)

	s.renew(rightsTo(1, 0))
	equal(t, "emails of a draft", len(s.emailsFor(holdfast.NotificationFirstRight)), 0)
	s.must(holdfast.OK, &command.PublishEvent{})
	equal(t, "emails", len(s.emailsFor(holdfast.NotificationFirstRight)), 1)
}

func TestALatePaymentOfAClaimStillBuysItsSeats(t *testing.T) {
	for _, isClaimedAgain := range []bool{false, true} {
		s := newTarget(t, true)
		s.renew(rightsTo(1, 30))
		h := s.must(holdfast.OK, claimOf(1, 1))
		s.must(holdfast.OK, &command.BeginPayment{Buyer: buyerNo(1), Hold: h.Hold, Attempt: 1, Amount: h.Amount, Capture: holdfast.CaptureAutomatic})
		s.wait(18_000)
		s.finishEffects()
		equal(t, "rights after the payment's time", s.rights(), "open")
		want := "claimed"
		if isClaimedAgain {
			want = "in_checkout"
			s.must(holdfast.OK, claimOf(1, 1))
		}
		s.must(holdfast.OK, &command.ReportUnmatchedPayment{Hold: h.Hold, Attempt: 1, Amount: h.Amount, Captured: true,
			Mode: holdfast.ModeTest, Account: "acct", Payment: "pi_late"})
		equal(t, "rights", s.rights(), want)
	}
}

func TestARestoreRecoversAClaimAndReleasesNothingBefore(t *testing.T) {
	s := newTarget(t, true)
	s.renew(rightsTo(1, 0, 1))
	backup := snapshot(s, s.m)
	h := s.must(holdfast.OK, claimOf(1, 1))
	s.payFor(1, h)
	record := s.m.SaleRecord(h.Hold.Order())

	s.m = restored(t, backup)
	s.compareWithRestored()
	s.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 1})
	s.at(renewalDeadlineMs)
	equalAll(t, "seats", s.states(0, 1), holdfast.Held, holdfast.Held)
	s.must(holdfast.OK, &command.ReportUnmatchedPayment{Hold: h.Hold, Attempt: 1, Amount: h.Amount, Captured: true, Purchase: record,
		Mode: holdfast.ModeTest, Account: "acct", Payment: "pi_lost"})
	s.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 1, Reconciled: true})
	equal(t, "rights", s.rights(), "claimed expired")
	equalAll(t, "seats", s.states(0, 1), holdfast.Sold, holdfast.Available)
}

func TestARenewalMigratesAndEndsWithItsEvent(t *testing.T) {
	from := newTarget(t, true)
	from.idsNameShard = true
	from.addNeighbour()
	from.renew(rightsTo(1, 0, 1), rightsTo(2, 2))
	from.must(holdfast.OK, claimOf(1, 1))
	to := shardWithNeighbour(t, 4)
	equal(t, "migration", migrate(from, to), holdfast.OK)
	to.wait(2500)
	equal(t, "rights", to.rights(), "open open open")
	to.payFor(2, to.must(holdfast.OK, claimOf(2, 1)))
	to.must(holdfast.OK, claimOf(1, 1))
	to.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	equal(t, "rights of a cancelled event", to.rights(), "expired expired claimed")
	equal(t, "state", to.m.event(theEvent).renewal.State, holdfast.RenewalEnded)
}

func TestABoxIsRenewedWhole(t *testing.T) {
	s := newTarget(t, true, func(spec *eventspec.Spec) {
		spec.Sections[0].Whole = true
		spec.Sections[0].Rows = []eventspec.Row{{Label: "A", First: 1, Seats: 4}}
	})
	s.renew(rightsTo(2, 3), rightsTo(1, 0, 5, 1, 2))
	equal(t, "rights", s.rights(), "open open open open open")
	s.must(holdfast.BoxIsWhole, claimOf(1, 2, 3, 4))
	s.must(holdfast.BoxIsWhole, claimOf(1, 1, 3))
	s.must(holdfast.BoxIsWhole, &command.DeclineRights{Tickets: oldTickets(1, 4)})
	s.payFor(1, s.must(holdfast.OK, claimOf(1, 1, 3, 4)))
	s.payFor(2, s.must(holdfast.OK, claimOf(2, 1)))
	equal(t, "rights", s.rights(), "claimed claimed open claimed claimed")
}

func TestAFirstRightInASeasonKeepsItsSeatInAllGames(t *testing.T) {
	c := newClub(t)
	c.buy(gameNo(1), wantSeats(9, 2))
	c.must(holdfast.OK, &command.StartRenewal{Source: lastSeason, DeadlineMs: 3*clubWeekMs - 1})
	c.must(holdfast.OK, &command.PutRights{Lines: slices.Concat(rightsTo(1, 0, firstStanding), rightsTo(2, 1, 2))})
	equal(t, "rights", c.rights(), "open open open")
	c.seatIs(0, seatHeld, seatHeld, seatHeld, seatHeld)
	c.must(holdfast.SeatHeld, inEvent(gameNo(1), wantSeats(8, 0)))

	abandoned := c.must(holdfast.OK, claimOf(1, 1, 2))
	c.show.Dates = slices.Insert(c.show.Dates, 3, gameDate(3))
	c.must(holdfast.OK, c.put())
	c.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: abandoned.Hold})
	c.seatIs(1, seatHeld, seatHeld, seatHeld, seatHeld, seatHeld)
	equal(t, "the added game's seats for seasons", c.view(gameNo(3)).SeasonSeats, holdfast.Counts{Held: 3})

	c.at(clubWeekMs)
	late := c.pay(theEvent, c.must(holdfast.OK, claimOf(2, 1)).Hold)
	equalAll(t, "a latecomer's shares", late.Tickets[0].Season.SharesMinor, 0, 3200, 6400, 3200)
	c.seatIs(1, seatSold, seatFree, seatSold, seatSold, seatSold)
	c.must(holdfast.OK, &command.SetRenewalDeadline{EndNow: true})
	equal(t, "rights", c.rights(), "expired expired claimed")
	c.seatIs(0, seatFree, seatFree, seatFree, seatFree, seatFree)
}

func TestAFirstRightInAGameBlocksItsSeatInTheSeason(t *testing.T) {
	c := newClub(t)
	c.buy(theEvent, wantSeats(9, 1))
	c.on(gameNo(2), &command.StartRenewal{Source: lastSeason, DeadlineMs: clubWeekMs / 2})
	c.on(gameNo(2), &command.PutRights{Lines: rightsTo(1, 0, 1)})
	equal(t, "rights", c.m.event(gameNo(2)).renewal.count(), 1)
	h := c.on(gameNo(2), claimOf(1, 1))
	c.on(gameNo(2), &command.Release{Buyer: buyerNo(1), Hold: h.Hold})
	c.seatIs(0, seatBlocked, seatFree, seatFree, seatHeld)
	c.at(clubWeekMs / 2)
	c.seatIs(0, seatFree, seatFree, seatFree, seatFree)
}

func TestCheckFindsARightWithoutItsSeat(t *testing.T) {
	s := newTarget(t, true)
	s.renew(rightsTo(1, 0))
	e := s.m.event(theEvent)
	e.renewal.dropSeat(0)
	s.mustViolate(RuleRenewal)
	s.m.endReservations(e, 0)
	s.mustViolate(RuleRenewal)
}

// The model knows only which seat each right has, and whether it is answered. Machine.Check and a restored replica judge each entry too.
func TestFirstRightsKeepTheirSeats(t *testing.T) {
	const holders, seatsEach = 3, 2
	soak.Check(t, func(r *rapid.T) {
		s := newTarget(t, true, func(spec *eventspec.Spec) {
			spec.Sections = []eventspec.Section{{Name: "box", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 7}}}}
			spec.Allocations = nil
			spec.HoldRules.SkipCoolDown = true
		})
		s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
		kept := map[holdfast.SeatIndex]bool{} // the seats of open rights
		isOpen := true
		type basket struct {
			command.Result
			buyer byte
		}
		baskets := []basket{{}}
		give := func(holder int) {
			first := holdfast.SeatIndex(seatsEach * (holder - 1))
			for _, line := range rightsTo(holder, first, first+1) {
				_, hasRight := s.m.event(theEvent).renewal.byTicket[line.Ticket]
				kept[line.Seat] = kept[line.Seat] || isOpen && !hasRight && s.states(line.Seat)[0] == holdfast.Available
			}
			s.entry(0, &command.PutRights{Lines: rightsTo(holder, first, first+1)})
		}
		s.renew()
		give(1)
		for step := range 25 {
			holder := rapid.IntRange(1, holders).Draw(r, "holder")
			numbers := rapid.SampledFrom([][]holdfast.TicketNumber{{1}, {2}, {1, 2}}).Draw(r, "tickets")
			seat := holdfast.SeatIndex(rapid.IntRange(0, 6).Draw(r, "seat"))
			b := baskets[max(len(baskets)-1-rapid.IntRange(0, 2).Draw(r, "basket"), 0)]
			switch rapid.SampledFrom(strings.Fields("give give claim claim claim decline pay sell sell release swap rival wait waitlist end")).Draw(r, "step") {
			case "give":
				give(holder)
			case "claim":
				if h := s.entry(0, claimOf(byte(holder), numbers...))[0]; h.Outcome == holdfast.OK {
					baskets = append(baskets, basket{h, byte(holder)})
				}
			case "decline":
				if s.entry(0, &command.DeclineRights{Tickets: oldTickets(holder, numbers...)})[0].Outcome == holdfast.OK {
					for _, number := range numbers {
						delete(kept, holdfast.SeatIndex(seatsEach*(holder-1)+int(number)-1))
					}
				}
			case "pay":
				s.entry(0, &command.BeginPayment{Buyer: buyerNo(b.buyer), Hold: b.Hold, Attempt: 1, Amount: eur(b.Amount.AmountMinor)})
			case "sell":
				b.Amount.Currency = "eur"
				sold := s.entry(0, &command.BeginPayment{Buyer: buyerNo(b.buyer), Hold: b.Hold, Attempt: 1, Amount: b.Amount},
					paidBy(b.Result, 1, fmt.Sprint("pi_", step)))[1]
				for _, seat := range sold.Seats {
					kept[seat] = kept[seat] && sold.Outcome != holdfast.OK
				}
			case "release":
				s.entry(0, &command.Release{Buyer: buyerNo(b.buyer), Hold: b.Hold})
			case "swap":
				s.entry(0, &command.Swap{Buyer: buyerNo(b.buyer), Hold: b.Hold, Selections: seatsWanted(6)})
			case "rival":
				if s.entry(0, wantSeats(byte(10+step), seat))[0].Outcome == holdfast.OK && kept[seat] {
					r.Fatalf("another buyer has got seat %d", seat)
				}
			case "wait":
				s.wait(2000)
			case "waitlist":
				s.entry(0, s.joinByEmail(byte(50+step), 1))
			case "end":
				if step > 15 {
					s.must(holdfast.OK, &command.SetRenewalDeadline{EndNow: true})
					isOpen = false
					clear(kept)
				}
			}
			e := s.m.event(theEvent)
			for seat := range holdfast.SeatIndex(7) {
				isReserved := s.m.state.isReserved(e, seat)
				isClaimed := slices.ContainsFunc(baskets, func(b basket) bool {
					return e.units.IsTaken(seat) && b.Hold == s.m.state.holds.At(e.units.Owner(seat)).ID && int(b.buyer) == int(seat)/seatsEach+1
				})
				if isReserved && !kept[seat] || kept[seat] && !isReserved && !isClaimed {
					r.Fatalf("seat %d: reserved %t, claimed %t, but the model keeps it: %t", seat, isReserved, isClaimed, kept[seat])
				}
			}
		}
	})
}

// A renewalBench applies entries without the checks of shard, and remembers the longest.
type renewalBench struct {
	*shard
	longest time.Duration
}

func (s *renewalBench) run(wallMs int64, cmds ...command.Command) {
	entry := s.beginEntry()
	for _, c := range cmds {
		c.Head().ID = s.newID(30_000)
		c.Head().Event = cmp.Or(c.Head().Event, theEvent)
		entry = command.Append(entry, c)
	}
	entry = command.FinishLogEntry(entry, 1000, wallMs, len(cmds))
	s.index++
	began := time.Now()
	s.m.Apply(s.index, entry, &command.Output{})
	s.longest = max(s.longest, time.Since(began))
}

// finishRenewalWork applies entries, in which a worker reports all emails as sent, until the renewal has nothing to do.
func (s *renewalBench) finishRenewalWork(wallMs int64) {
	s.run(wallMs)
	for s.m.state.effects.Len() > 0 || slices.ContainsFunc(s.m.renewals, s.m.renewalHasWork) {
		var acks []command.Command
		for _, x := range s.m.state.effects.All() {
			acks = append(acks, &command.AckEffect{Effect: x.ID, Result: holdfast.EffectDone, Amount: eur(0)})
		}
		s.run(wallMs, acks...)
	}
}

func heapBytes() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// BenchmarkRenewalOfAStadium reserves, emails, reminds and releases the seats of 30,000 holders in a season of 19 games. Four of five
// renew, and all of these wish for another place.
func BenchmarkRenewalOfAStadium(b *testing.B) {
	for b.Loop() {
		const deadlineMs = clubWeekMs / 2
		s := &renewalBench{shard: newShard(b)}
		show := stadiumShow(19)
		for n := range 19 {
			s.run(0, inEvent(gameNo(n), &command.PutEvent{Spec: show.Event(&show.Dates[n])}))
		}
		s.run(0, &command.PutEvent{Spec: show.Event(&show.Dates[19])}, &command.SetSale{State: holdfast.SaleOpen})
		s.longest = 0
		s.run(0, &command.StartRenewal{Source: lastSeason, DeadlineMs: deadlineMs, Wishes: holdfast.WishesBySite})
		before := heapBytes()
		var lines []command.RightLine
		for holder := range stadiumSeats {
			lines = append(lines, rightsTo(holder, holdfast.SeatIndex(holder))...)
			if len(lines) == command.RightsPerPartMax || holder == stadiumSeats-1 {
				s.run(0, &command.PutRights{Lines: lines})
				lines = nil
			}
		}
		b.ReportMetric(float64(heapBytes()-before)/stadiumSeats, "B/seat")
		equal(b, "rights", s.m.event(theEvent).renewal.count(), stadiumSeats)
		s.finishRenewalWork(0)
		s.finishRenewalWork(deadlineMs - 1)
		equal(b, "emails", s.m.state.lastEffectID, 2*stadiumSeats)
		for holder := range stadiumSeats {
			if holder%5 == 0 {
				continue
			}
			claim := &command.ClaimRights{Tickets: oldTickets(holder, 1)}
			s.run(0, claim, &command.PutWish{Tickets: claim.Tickets, Places: holdfast.Places{holdfast.SectionPlace(1), holdfast.TierPlace(0)}})
			h, _ := s.m.Hold(holdfast.HoldID(claim.ID))
			s.run(0, clubSale(&h))
		}
		s.finishRenewalWork(deadlineMs)
		s.run(deadlineMs, &command.DrawWishes{Secret: holdfast.QueueSecret{1}})
		s.finishRenewalWork(deadlineMs)
		equal(b, "winners", s.m.event(theEvent).renewalView().Winners, stadiumSeats*2/3/5)
		equal(b, "holds at the end", s.m.state.holds.Len(), s.m.Stats().Orders)
		s.checkInvariants()
		b.ReportMetric(s.longest.Seconds()*1000, "longest-entry-ms")
	}
}

func TestStaffEmailARightAgainWhileItIsOpen(t *testing.T) {
	s := newTarget(t, true)
	s.renew(rightsTo(1, 0))
	s.must(holdfast.OK, &command.EmailRights{Ticket: oldTicket(1, 1)})
	s.must(holdfast.OK, &command.DeclineRights{Tickets: oldTickets(1, 1)})
	s.must(holdfast.RightNotOpen, &command.EmailRights{Ticket: oldTicket(1, 1)})
}

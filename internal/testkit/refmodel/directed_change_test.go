package refmodel

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// changeScene is a show of two dates on which a directed test changes orders.
type changeScene struct {
	*driver
	t    *dice
	refs int
}

// The sections of a changeScene, each with a tier of its own.
const (
	daySection     holdfast.SectionIndex = iota // 10.00, for the first day
	passSection                                 // 25.00, for both days
	stallsSection                               // 10.20, five seats
	parkingSection                              // 5.00, an add-on
)

func changeSpec(name string) eventspec.Spec {
	spec := eventspec.Spec{Name: name, Currency: "eur", Details: eventspec.Details{Show: "gala"},
		Tiers: []eventspec.Tier{{Name: "day", PriceMinor: 1000}, {Name: "pass", PriceMinor: 2500}, {Name: "stalls", PriceMinor: 1020},
			{Name: "parking", PriceMinor: 500, AddOn: true, PerOrderMax: 2}},
		Sections: []eventspec.Section{{Name: "day", Tier: eventspec.TierOf(0), Capacity: 40},
			{Name: "pass", Tier: eventspec.TierOf(1), Capacity: 40},
			{Name: "stalls", Tier: eventspec.TierOf(2), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 5}}},
			{Name: "parking", Tier: eventspec.TierOf(3), Capacity: 3}},
		HoldRules: eventspec.HoldRules{HoldTTLMs: 60_000, NoOrphans: true, SeatsPerHold: 3},
		Transfers: eventspec.Handover{Enabled: true}, Exchanges: eventspec.Handover{Enabled: true}}
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct", AllowInvoices: true}
	return spec
}

func newChangeScene(t *dice) *changeScene {
	return newChangeSceneAt(t, 0)
}

func newChangeSceneAt(t *dice, olderVersion uint8) *changeScene {
	s := &changeScene{driver: newDriver(t, fsm.Config{}), t: t}
	s.model.olderVersion = olderVersion
	s.do(holdfast.OK, 0, &command.Subscribe{})
	for i, name := range []string{"gala", "gala-2"} {
		s.do(holdfast.OK, holdfast.EventID(i+1), &command.PutEvent{Spec: changeSpec(name)})
		s.do(holdfast.OK, holdfast.EventID(i+1), &command.SetSale{State: holdfast.SaleOpen})
	}
	return s
}

func (s *changeScene) do(want holdfast.Outcome, event holdfast.EventID, c command.Command) holdfast.HoldID {
	s.t.Helper()
	return s.expect(s.t, want, event, c)
}

func (s *changeScene) edit(event holdfast.EventID, change func(*eventspec.Spec)) {
	s.t.Helper()
	spec := changeSpec(s.model.events[event].spec.Name)
	change(&spec)
	s.do(holdfast.OK, event, &command.PutEvent{Spec: spec, ExpectedVersion: s.model.events[event].version, Confirm: true})
}

func (s *changeScene) eventOf(id holdfast.HoldID) holdfast.EventID { return s.holdView(id).Event.ID }

func (s *changeScene) money(minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: "eur"}
}

func placesOf(section holdfast.SectionIndex, n uint8) []command.SeatSelection {
	if section == parkingSection {
		return []command.SeatSelection{{Kind: command.SelectAddOn, Section: section, Count: n}}
	}
	return []command.SeatSelection{{Kind: command.SelectGeneral, Section: section, Count: n}}
}

func stalls(seats ...holdfast.SeatIndex) []command.SeatSelection {
	for i := range seats {
		seats[i] += 80
	}
	return []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats, Count: uint8(len(seats))}}
}

func (s *changeScene) begin(want holdfast.Outcome, id holdfast.HoldID, minor int64, traits holdfast.Traits) {
	s.t.Helper()
	h := s.holdView(id)
	s.do(want, h.Event.ID, &command.BeginPayment{Hold: id, Buyer: h.Buyer, Attempt: h.Attempt + 1, Amount: s.money(minor),
		Capture: holdfast.CaptureAutomatic, EmailHash: holdfast.EmailHash{1}, Traits: traits})
}

func (s *changeScene) charge(want holdfast.Outcome, id holdfast.HoldID, minor int64, traits holdfast.Traits) {
	s.t.Helper()
	s.refs++
	s.do(want, s.eventOf(id), &command.Sell{Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: s.holdView(id).Attempt,
		Amount: s.money(minor), Payment: fmt.Sprint("pi_", s.refs), Mode: holdfast.ModeTest, Account: "acct", Traits: traits})
}

// buy sells places of the first date online, to a new buyer.
func (s *changeScene) buy(section holdfast.SectionIndex, n uint8, traits holdfast.Traits) holdfast.HoldID {
	s.t.Helper()
	id := s.do(holdfast.OK, 1, &command.Hold{Buyer: holdfast.BuyerID{1, byte(s.refs)}, Selections: placesOf(section, n)})
	total := s.model.holds[id].seatsPrice()
	s.begin(holdfast.OK, id, total, traits)
	s.charge(holdfast.OK, id, total, traits)
	return id
}

func (s *changeScene) hold(want holdfast.Outcome, event holdfast.EventID, from holdfast.HoldID, selections []command.SeatSelection,
	tickets ...holdfast.TicketNumber) holdfast.HoldID {
	s.t.Helper()
	return s.do(want, event, &command.HoldChange{Change: command.OrderChange{Order: from.Order(), Tickets: tickets}, Selections: selections})
}

func (s *changeScene) staffHold(want holdfast.Outcome, event holdfast.EventID, from holdfast.HoldID, selections []command.SeatSelection,
	tickets ...holdfast.TicketNumber) holdfast.HoldID {
	s.t.Helper()
	return s.do(want, event, &command.StaffHold{Change: command.OrderChange{Order: from.Order(), Tickets: tickets}, Selections: selections})
}

func (s *changeScene) free(want holdfast.Outcome, id holdfast.HoldID) {
	s.t.Helper()
	c := &command.Sell{Hold: id, SaleKind: holdfast.SoldWithoutCharge, Amount: s.money(0)}
	if h := s.model.holds[id]; h.change != nil {
		price, _ := s.model.priceChange(h, false)
		c.RefundMinor = max(-price.difference(), 0)
	}
	s.do(want, s.eventOf(id), c)
}

func (s *changeScene) scan(id holdfast.HoldID, ticket holdfast.TicketNumber) {
	s.refs++
	s.do(holdfast.OK, s.eventOf(id), &command.Scan{Scan: holdfast.ScanID{byte(s.refs)}, Door: "north",
		Ticket: holdfast.TicketRef{Order: s.model.holds[id].shortCode(), Number: ticket}})
}

func (s *changeScene) refund(id holdfast.HoldID, ticket int) {
	s.do(holdfast.OK, s.eventOf(id), &command.Refund{Order: id.Order(), Reason: holdfast.RefundBuyer, ReturnSeats: true,
		Seats: []holdfast.SeatIndex{s.order(id).Tickets[ticket-1].Seat}})
}

// directedChanges reaches the refusals of changes and payments that random runs seldom do.
func directedChanges(t *dice) {
	for _, play := range []func(*changeScene){(*changeScene).refuseSeats, (*changeScene).refuseSteps, (*changeScene).refusePeople,
		(*changeScene).refuseAtTheBoxOffice, (*changeScene).chargeBackAChain, (*changeScene).emailOfDisputes,
		(*changeScene).fillAnInvoice, (*changeScene).coolDown,
		(*changeScene).waiveRounding, (*changeScene).eraseADate, (*changeScene).enterAccessCodes, (*changeScene).refuseAtTheGate} {
		s := newChangeScene(t)
		play(s)
		s.restore(t)
	}
}

func (s *changeScene) refuseSeats() {
	const ok = holdfast.OK
	order := s.buy(daySection, 3, holdfast.Traits{})
	s.hold(holdfast.AmountTooSmall, 1, order, stalls(0), 1)
	s.hold(holdfast.SeatOrphaned, 1, order, stalls(1), 1)
	s.hold(holdfast.HoldTooLarge, 1, order, placesOf(passSection, 4), 1)
	other := s.do(ok, 1, &command.Hold{Buyer: people[0], Selections: append(stalls(0, 1, 2), placesOf(parkingSection, 2)...)})
	best := []command.SeatSelection{{Kind: command.SelectBest, Section: stallsSection, Tier: holdfast.AnyTier, Count: 3}}
	s.hold(holdfast.SeatHeld, 1, order, stalls(0), 1)
	s.hold(holdfast.NotEnough, 1, order, best, 1, 2, 3)
	s.hold(holdfast.AddOnUnavailable, 1, order, placesOf(parkingSection, 2))
	s.begin(ok, other, 4060, holdfast.Traits{})
	s.hold(holdfast.SeatInPayment, 1, order, stalls(0), 1)
	s.charge(ok, other, 4060, holdfast.Traits{})
	s.hold(holdfast.SeatSold, 1, order, stalls(0), 1)
	s.hold(holdfast.SoldOut, 1, order, best, 1, 2, 3)
	s.hold(holdfast.BuyerOverLimit, 1, other, placesOf(parkingSection, 1))
	s.do(ok, 1, &command.Block{Seats: []holdfast.SeatIndex{84}})
	s.hold(holdfast.SeatRestricted, 1, order, stalls(4), 1)

	aisle := s.do(ok, 2, &command.Hold{Buyer: people[1], Selections: stalls(0)})
	s.do(holdfast.SeatOrphaned, 2, &command.Swap{Buyer: people[1], Hold: aisle, Selections: stalls(1)})
	s.upgradeOnAFullDay()
}

// upgradeOnAFullDay has a festival whose first day is full. Its guests can still upgrade.
func (s *changeScene) upgradeOnAFullDay() {
	const ok = holdfast.OK
	const festival = 3
	spec := changeSpec("festival")
	start := s.model.wallMs + 10*dayMs
	spec.Details = eventspec.Details{Starts: eventspec.LocalTime{UnixMs: start}, Ends: eventspec.LocalTime{UnixMs: start + 2*dayMs},
		Venue: eventspec.Venue{Name: "Meadow"}}
	spec.TimeZone.Name = "UTC"
	spec.Days = []eventspec.Day{{Name: "fri", Starts: spec.Details.Starts, Ends: eventspec.LocalTime{UnixMs: start + dayMs/2}, Capacity: 3},
		{Name: "sat", Starts: eventspec.LocalTime{UnixMs: start + dayMs}, Ends: spec.Details.Ends, Capacity: 2}}
	spec.Tiers = spec.Tiers[:2]
	spec.Sections = spec.Sections[:2]
	spec.Tiers[0].Days = holdfast.FirstDays(1)
	s.do(ok, festival, &command.PutEvent{Spec: spec})
	s.do(ok, festival, &command.SetSale{State: holdfast.SaleOpen})
	order := s.do(ok, festival, &command.Hold{Buyer: holdfast.BuyerID{9}, Selections: placesOf(daySection, 3)})
	s.begin(ok, order, 3000, holdfast.Traits{})
	s.charge(ok, order, 3000, holdfast.Traits{})
	s.do(holdfast.ReseatChangesDays, festival,
		&command.ReseatOrder{Order: order.Order(), From: s.order(order).Seats[:1], To: []holdfast.SeatIndex{40}})
	s.hold(holdfast.SoldOut, festival, order, placesOf(passSection, 3), 1, 2, 3)
	upgrade := s.hold(ok, festival, order, placesOf(passSection, 2), 1, 2)
	spec = spec.Clone()
	spec.Title = "Gala"
	s.do(ok, festival, &command.PutEvent{Spec: spec, ExpectedVersion: 1, Confirm: true})
	s.begin(ok, upgrade, 3000, holdfast.Traits{})
	s.charge(ok, upgrade, 3000, holdfast.Traits{})
}

// refuseSteps spoils pending changes before each of their steps.
func (s *changeScene) refuseSteps() {
	const ok = holdfast.OK
	order := s.buy(daySection, 3, holdfast.Traits{})
	for _, spoil := range []struct {
		ticket holdfast.TicketNumber
		do     func()
		want   holdfast.Outcome
	}{{1, func() { s.scan(order, 1) }, holdfast.TicketUsed}, {2, func() { s.refund(order, 2) }, holdfast.TicketNotValid}} {
		held := s.hold(ok, 2, order, placesOf(passSection, 1), spoil.ticket)
		s.do(holdfast.ChangeNotAllowed, 2, &command.Swap{Hold: held, Buyer: held.StaffBuyer(), Selections: placesOf(daySection, 1)})
		s.free(holdfast.PaymentRequired, held)
		s.begin(ok, held, 1500, holdfast.Traits{})
		spoil.do()
		s.charge(holdfast.ChangeNotAllowed, held, 1500, holdfast.Traits{})
		s.begin(spoil.want, held, 1500, holdfast.Traits{})
		s.free(spoil.want, held)
		s.hold(spoil.want, 2, order, placesOf(passSection, 1), spoil.ticket)
		s.staffHold(spoil.want, 2, order, placesOf(passSection, 1), spoil.ticket)
	}
	s.begin(holdfast.ChangeNotAllowed, s.hold(ok, 2, order, placesOf(daySection, 1), 3), 1, holdfast.Traits{})
	for range holdfast.ChangeHoldsMax - 3 {
		s.hold(ok, 2, order, placesOf(daySection, 1), 3)
	}
	s.hold(holdfast.ChangeNotAllowed, 2, order, placesOf(daySection, 1), 3)
}

// refusePeople changes to a date that allows a person fewer tickets.
func (s *changeScene) refusePeople() {
	const ok = holdfast.OK
	limit := func(n uint16) { s.edit(2, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = n }) }
	for i, c := range []struct {
		kind holdfast.TraitKind
		want holdfast.Outcome
	}{{holdfast.Name, holdfast.BuyerOverLimit}, {holdfast.Mailbox, holdfast.MailboxOverLimit}, {holdfast.Card, holdfast.CardOverLimit}} {
		var traits holdfast.Traits
		traits[c.kind] = holdfast.Trait{byte(i + 1)}
		limit(9)
		s.buy(daySection, 2, traits)
		order := s.buy(daySection, 2, traits)
		held := s.hold(ok, 2, order, placesOf(passSection, 1), 1)
		limit(uint16(min(i, 1)*2 + 1))
		s.hold(c.want, 2, order, placesOf(passSection, 1), 1)
		s.begin(c.want, held, 1500, holdfast.Traits{})
		s.free(c.want, held)
		s.do(ok, 1, &command.DecideGroup{Kind: c.kind, Trait: traits[c.kind], Decision: holdfast.Banned})
		s.hold(holdfast.BuyerBanned, 2, order, placesOf(passSection, 1), 1)
	}
}

func (s *changeScene) refuseAtTheBoxOffice() {
	const ok = holdfast.OK
	order := s.buy(daySection, 3, holdfast.Traits{})
	complete := func(want holdfast.Outcome, held holdfast.HoldID, method holdfast.PaymentMethod, minor int64) {
		s.t.Helper()
		s.do(want, 2, &command.ChangeOrder{Order: order.Order(), Hold: held, Method: method, DifferenceMinor: minor})
	}
	replaced := s.staffHold(ok, 2, order, placesOf(passSection, 1), 1)
	held := s.staffHold(ok, 2, order, placesOf(passSection, 1), 1)
	complete(holdfast.HoldReleased, replaced, holdfast.InCash, 1500)
	complete(holdfast.AmountMismatch, held, holdfast.InCash, 1400)
	complete(holdfast.PaymentRequired, held, 0, 1500)
	s.scan(order, 1)
	complete(holdfast.TicketUsed, held, holdfast.InCash, 1500)
	held = s.staffHold(ok, 2, order, placesOf(passSection, 1), 2)
	s.refund(order, 2)
	complete(holdfast.TicketNotValid, held, holdfast.InCash, 1500)
	s.idle(s.t, 125)
	complete(holdfast.HoldExpired, held, holdfast.InCash, 1500)
	complete(holdfast.HoldNotYours, s.do(ok, 2, &command.Hold{Buyer: people[0], Selections: placesOf(daySection, 1)}), 0, 0)
	held = s.hold(ok, 2, order, placesOf(passSection, 1), 3)
	complete(holdfast.ChangeNotAllowed, held, holdfast.InCash, 1500)
	s.begin(ok, held, 1500, holdfast.Traits{})
	complete(holdfast.HoldInPayment, held, holdfast.InCash, 1500)
	held = s.staffHold(ok, 2, order, placesOf(passSection, 1), 3)
	complete(ok, held, holdfast.ByCard, 1500)
	complete(holdfast.HoldAlreadySold, held, holdfast.ByCard, 1500)
	sold := s.do(ok, 2, &command.StaffHold{Selections: placesOf(daySection, 1)})
	s.do(ok, 2, &command.Sell{Hold: sold, SaleKind: holdfast.SoldComplimentary, Amount: s.money(0)})
	complete(holdfast.HoldAlreadySold, sold, 0, 0)

	s.do(ok, 0, &command.SetAccount{Account: "acct"})
	failed := s.order(order).Refunds[0]
	s.do(holdfast.AccountDisconnected, 1, &command.RetryEffect{Effect: failed.Effect})
	s.refund(held, 1)
	must(s.t, "status", s.order(held).Status, holdfast.StatusRefundFailed)
	s.do(ok, 0, &command.SetAccount{Account: "acct", Connected: true})
	must(s.t, "status", s.order(held).Status, holdfast.StatusRefundPending)
}

// eraseADate tries to erase a buyer with their first date, while the second has their hold, their ticket and their refund.
func (s *changeScene) eraseADate() {
	order := s.buy(daySection, 1, holdfast.Traits{})
	erase := func(want holdfast.Outcome) { s.do(want, 1, &command.ErasePerson{Hold: order, UnlessNeeded: true}) }
	exchanged := s.hold(holdfast.OK, 2, order, placesOf(daySection, 1), 1)
	erase(holdfast.BuyerStillNeeded)
	s.free(holdfast.OK, exchanged)
	erase(holdfast.BuyerStillNeeded)
	s.do(holdfast.OK, 2, &command.Refund{Order: exchanged.Order(), Reason: holdfast.RefundOrganizer})
	erase(holdfast.BuyerStillNeeded)
	s.wantEmails("paid", "exchanged", "refunded")
	erase(holdfast.OK)
}

// chargeBackAChain takes back the first payment of a ticket that was exchanged twice, with its show offloaded in between.
func (s *changeScene) chargeBackAChain() {
	const ok = holdfast.OK
	first := s.buy(daySection, 2, holdfast.Traits{})
	second := s.hold(ok, 2, first, placesOf(passSection, 2), 1, 2)
	s.begin(ok, second, 3000, holdfast.Traits{})
	s.charge(ok, second, 3000, holdfast.Traits{})
	third := s.hold(ok, 1, second, placesOf(daySection, 1), 1)
	s.free(ok, third)
	s.do(ok, 2, &command.EmailOrder{Order: second.Order(), EmailHash: holdfast.EmailHash{2}})
	s.do(ok, 2, &command.CorrectPerson{Order: second.Order(), Ciphertext: []byte{1}})
	s.do(holdfast.ChangeNotAllowed, 2, &command.PutPerson{Hold: second, Ciphertext: []byte{2}})
	for i := range byte(holdfast.NotesPerPurchaseMax) {
		s.do(ok, 2, &command.AddNote{Order: second.Order(), Ciphertext: []byte{i}})
	}
	s.do(ok, 1, &command.RemoveNote{Order: third.Order(), Note: holdfast.NotesPerPurchaseMax})
	s.do(holdfast.NoteUnknown, 1, &command.RemoveNote{Order: third.Order(), Note: holdfast.NotesPerPurchaseMax + 1})
	s.do(holdfast.NotesFull, 1, &command.AddNote{Order: first.Order(), Ciphertext: []byte{1}})
	dispute := func(state holdfast.DisputeState) {
		s.do(ok, 1, &command.Dispute{Payment: "pi_1", Dispute: 1, State: state, Amount: s.money(2000)})
	}
	dispute(holdfast.DisputeOpened)
	must(s.t, "status", s.order(second).Status, holdfast.StatusDisputed)
	dispute(holdfast.DisputeLost)
	must(s.t, "charged back", s.order(second).Balance.ChargedBackMinor, 2000)
	dispute(holdfast.DisputeWon)
	must(s.t, "total", s.order(second).Balance.TotalMinor, 2500)

	s.completeEffects(s.t, anyEffect)
	s.do(ok, 1, &command.SetSale{State: holdfast.SaleClosed})
	s.do(holdfast.EventNotFinished, 1, &command.OffloadEvent{})
	s.do(ok, 2, &command.SetSale{State: holdfast.SaleClosed})
	s.do(ok, 1, &command.OffloadEvent{})
	s.restore(s.t)
	s.do(holdfast.EventOffloaded, 2, &command.Refund{Order: second.Order(), Reason: holdfast.RefundBuyer})
	s.do(ok, 1, &command.ReloadEvent{Hash: s.model.cold[1].hash, Offset: uint32(len(s.model.cold[1].inState))})
	s.do(ok, 2, &command.Refund{Order: second.Order(), Reason: holdfast.RefundBuyer})
	must(s.t, "owed by the first payment", s.order(first).Ledger.Owed, 2000)
}

// upgradeWithUnbooked reports a refund at the provider, which cluster version 1 does not book, and then upgrades.
func (s *changeScene) upgradeWithUnbooked(ref string, minor int64) {
	s.do(holdfast.OK, 1, &command.ReportRefunds{Payment: ref, Refunded: s.money(minor)})
	s.model.olderVersion = 0
	s.idle(s.t, 1) // the first entry of the new version counts the sums anew
}

func TestWhatIsUnbookedCountsOnce(t *testing.T) {
	const ok = holdfast.OK
	s := newChangeSceneAt(newDice(t, 0), 1)
	first := s.buy(daySection, 2, holdfast.Traits{})
	second := s.hold(ok, 2, first, placesOf(passSection, 2), 1, 2)
	s.begin(ok, second, 3000, holdfast.Traits{})
	s.charge(ok, second, 3000, holdfast.Traits{})
	s.upgradeWithUnbooked("pi_1", 700)
	s.restore(s.t)
	for _, wantOfFirst := range []int64{500, 700, 700} {
		s.do(ok, 2, &command.Refund{Order: second.Order(), Reason: holdfast.RefundOrganizer, NoTickets: true, Amount: s.money(500)})
		must(s.t, "owed by the first payment", s.order(first).Ledger.Owed, wantOfFirst)
	}
}

// waiveRounding checks that only a buyer's exchange at the same price gets a small difference waived.
func (s *changeScene) waiveRounding() {
	const ok = holdfast.OK
	order := s.buy(daySection, 3, holdfast.Traits{})
	lowerValue := func(minor int64) { s.refundAtProvider(s.model.holds[order].order.ref, minor) }
	lowerValue(49)
	byStaff := s.staffHold(ok, 2, order, placesOf(daySection, 3), 1, 2, 3)
	s.do(holdfast.AmountMismatch, 2, &command.ChangeOrder{Hold: byStaff, Order: order.Order()})
	change := s.hold(ok, 2, order, placesOf(daySection, 3), 1, 2, 3)
	lowerValue(1)
	s.free(holdfast.PaymentRequired, change)

	// The organizer's smallest total does not raise what is given away.
	s.edit(2, func(spec *eventspec.Spec) { spec.PaymentRules.MinimumTotalMinor = 900 })
	order = s.buy(daySection, 1, holdfast.Traits{})
	lowerValue(50)
	s.hold(holdfast.AmountTooSmall, 2, order, placesOf(daySection, 1), 1)

	order = s.buy(daySection, 1, holdfast.Traits{})
	lowerValue(49)
	change = s.hold(ok, 2, order, placesOf(daySection, 1), 1)
	s.free(ok, change)
	must(s.t, "total", s.order(change).Balance.TotalMinor, 951)
}

// emailOfDisputes checks that the buyer is emailed about the orders whose tickets a dispute suspends or frees.
func (s *changeScene) emailOfDisputes() {
	const ok = holdfast.OK
	dispute := func(payment string, state holdfast.DisputeState, want ...holdfast.HoldID) {
		s.t.Helper()
		before := s.lastEffect
		event := s.model.paymentByRef(payment).event.id
		s.do(ok, event, &command.Dispute{Payment: payment, Dispute: 1, State: state, Amount: s.money(1000)})
		var got []holdfast.HoldID
		for _, x := range s.effects() {
			if x.Kind == holdfast.EffectReceipt && x.ID > before {
				for _, topic := range append([]holdfast.EmailTopic{{Reason: x.Reason, Order: x.Order}}, x.Also...) {
					if !topic.Reason.IsAboutRefund() {
						got = append(got, topic.Order.Hold())
					}
				}
			}
		}
		must(s.t, fmt.Sprint("emails when the dispute of ", payment, " is ", state), got, want)
	}
	upgrade := func(from holdfast.HoldID) holdfast.HoldID {
		id := s.hold(ok, 2, from, placesOf(passSection, 1), 1)
		s.begin(ok, id, 1500, holdfast.Traits{})
		s.charge(ok, id, 1500, holdfast.Traits{})
		return id
	}
	upgraded := upgrade(s.buy(daySection, 1, holdfast.Traits{}))
	dispute("pi_1", holdfast.DisputeOpened, upgraded)
	dispute("pi_1", holdfast.DisputeLost, upgraded)
	dispute("pi_2", holdfast.DisputeOpened, upgraded)
	dispute("pi_1", holdfast.DisputeWon) // the other dispute still suspends the ticket
	dispute("pi_2", holdfast.DisputeWon, upgraded)

	pair := s.buy(daySection, 2, holdfast.Traits{})
	half := upgrade(pair)
	dispute("pi_3", holdfast.DisputeOpened, pair, half)
	dispute("pi_4", holdfast.DisputeOpened, half)
	dispute("pi_4", holdfast.DisputeWon)
	dispute("pi_3", holdfast.DisputeWon, pair, half)

	refunded := s.buy(daySection, 1, holdfast.Traits{})
	s.refund(refunded, 1)
	dispute("pi_5", holdfast.DisputeOpened, refunded)
	dispute("pi_5", holdfast.DisputeLost, refunded)
	dispute("pi_5", holdfast.DisputeWon) // no ticket is valid again

	s.edit(1, func(spec *eventspec.Spec) { spec.Resale.Enabled = true })
	returned := s.buy(daySection, 1, holdfast.Traits{})
	s.do(ok, 1, &command.ReturnTicket{Order: returned.Order(), Ticket: 1})
	dispute("pi_6", holdfast.DisputeOpened, returned)
	dispute("pi_6", holdfast.DisputeWon)
}

func TestDisputesAreEmailedAboutTheOrdersThatTheyAffect(t *testing.T) {
	newChangeScene(newDice(t, 0)).emailOfDisputes()
}

func (s *changeScene) fillAnInvoice() {
	const ok = holdfast.OK
	order := s.do(ok, 1, &command.StaffHold{Selections: placesOf(daySection, 1)})
	s.do(ok, 1, &command.Sell{Hold: order, SaleKind: holdfast.SoldByInvoice, InvoiceOpen: true, Amount: s.money(1000)})
	s.hold(holdfast.OrderNotPaid, 2, order, placesOf(daySection, 1), 1)
	s.staffHold(holdfast.OrderNotPaid, 2, order, placesOf(daySection, 1), 1)
	for range holdfast.PaymentsPerOrderMax {
		s.do(ok, 1, &command.RecordPayment{Order: order.Order(), AmountMinor: 10})
	}
	s.do(holdfast.LedgerFull, 1, &command.RecordPayment{Order: order.Order(), AmountMinor: 10})
	s.do(holdfast.LedgerFull, 1, &command.CorrectPayment{Order: order.Order(), Payment: 1, Method: holdfast.InCash})
	s.do(ok, 1, &command.RecordPayment{Order: order.Order()})
}

// A snapshot with the empty hold of such a change could not be restored.
func TestAnAddOnCannotBeExchangedForNothing(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	first := s.buy(daySection, 2, holdfast.Traits{})
	s.free(holdfast.OK, s.hold(holdfast.OK, 2, first, placesOf(daySection, 1), 1))
	parking := s.hold(holdfast.OK, 1, first, placesOf(parkingSection, 1))
	s.begin(holdfast.OK, parking, 500, holdfast.Traits{})
	s.charge(holdfast.OK, parking, 500, holdfast.Traits{})
	nothing := placesOf(parkingSection, 0)
	for _, date := range []holdfast.EventID{1, 2} {
		c := command.StaffHold{Selections: nothing,
			Change: command.OrderChange{Order: parking.Order(), Tickets: []holdfast.TicketNumber{1}}}
		preview := s.answering.PreviewChange(date, &query.ChangeRequest{Hold: c})
		must(s.t, "the preview", preview.Refused, holdfast.SelectionInvalid)
		s.do(holdfast.SelectionInvalid, date, &c)
	}
	s.hold(holdfast.SelectionInvalid, 1, parking, nothing, 1)
	s.hold(holdfast.OK, 2, parking, nothing, 1) // a buyer gets the same add-on on the other date
	s.restore(s.t)
}

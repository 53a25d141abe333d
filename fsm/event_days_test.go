package fsm_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
)

// This file tries every way to get a ticket for a day whose last ticket someone else has. The festival's Saturday has one
// place, and two ticket types with plenty of capacity compete for it. So only the day's limit can refuse the second ticket.

// A wayToAPlace is one way in which a command gives a buyer a ticket of the type festival.wanted.
type wayToAPlace struct {
	kind command.Kind
	name string
	edit func(*eventspec.Spec) // changes the festival before it is created; may be nil
	// prepare runs while the place is available. The function that it returns runs after the rival's turn.
	prepare func(*festival) (try func())
	// keepsPlace says that prepare takes the place, so that it is the rival who must be refused.
	keepsPlace bool
}

func firstTicketOf(order holdfast.OrderID) command.OrderChange {
	return command.OrderChange{Order: order, Tickets: []holdfast.TicketNumber{1}}
}

var waysToAPlace = []wayToAPlace{
	{kind: command.KindHold, name: "by quantity", prepare: holding((*festival).byQuantity)},
	{kind: command.KindHold, name: "by number", prepare: holding((*festival).byNumber)},
	{kind: command.KindHold, name: "wish", prepare: holding((*festival).wish)},
	{kind: command.KindHold, name: "from an allocation", keepsPlace: true, prepare: func(f *festival) func() {
		f.allocate("press")
		return func() { f.send(&command.Hold{Buyer: ann, Allocation: 1, Selections: f.byQuantity()}) }
	}},
	{kind: command.KindHold, name: "from a later allocation", prepare: func(f *festival) func() {
		return func() {
			f.send(&command.Allocate{Allocation: "press", Seats: unitsOf(f.wanted)[:1]})
			f.send(&command.Hold{Buyer: ann, Allocation: 1, Selections: f.byQuantity()})
		}
	}},

	{kind: command.KindSwap, name: "by quantity", prepare: swapping((*festival).byQuantity)},
	{kind: command.KindSwap, name: "by number", prepare: swapping((*festival).byNumber)},
	{kind: command.KindSwap, name: "wish", prepare: swapping((*festival).wish)},

	{kind: command.KindFor[command.StaffHold](), name: "by quantity", prepare: func(f *festival) func() {
		return func() { f.send(&command.StaffHold{Selections: f.byQuantity()}) }
	}},
	{kind: command.KindFor[command.StaffHold](), name: "by number from an allocation", keepsPlace: true, prepare: func(f *festival) func() {
		f.allocate("press")
		return func() { f.send(&command.StaffHold{Selections: f.byNumber()}) }
	}},
	{kind: command.KindFor[command.StaffHold](), name: "change", prepare: func(f *festival) func() {
		held := f.must(&command.StaffHold{Selections: oneOf(friday)})
		return func() { f.send(&command.StaffHold{Hold: held, Selections: f.byQuantity()}) }
	}},

	{kind: command.KindFor[command.ImportOrder](), prepare: func(f *festival) func() {
		ticket := command.ImportedTicket{Import: holdfast.Import{ID: "1", State: holdfast.ImportValid}, Seat: unitsOf(f.wanted)[0], AnyInSection: true}
		return func() {
			f.send(&command.ImportOrder{Order: holdfast.NewImportedOrderID(festivalID, time.Unix(7, 0), [16]byte{}), Tickets: []command.ImportedTicket{ticket}})
		}
	}},

	{kind: command.KindFor[command.StartImport](), prepare: func(f *festival) func() {
		line := command.ImportLine{Import: holdfast.Import{ID: "1", State: holdfast.ImportValid}, Seat: unitsOf(f.wanted)[0], AnyInSection: true}
		order := holdfast.NewImportedOrderID(festivalID, time.Unix(7, 0), [16]byte{})
		f.must(&command.PutImport{Import: 1, Dates: []command.ImportDate{{Event: festivalID, Version: 1}},
			Steps: []command.ImportStep{{Date: festivalID, Order: order, Lines: []command.ImportLine{line}}}})
		return func() { f.must(&command.StartImport{Import: 1, Parts: 1}) }
	}},

	{kind: command.KindFor[command.PutRights](), prepare: func(f *festival) func() {
		ticket := holdfast.TicketID{Order: holdfast.OrderID(holdfast.CommandID{}.ForEvent(festivalID + 1)), Number: 1}
		f.must(&command.StartRenewal{Source: festivalID + 1, DeadlineMs: f.spec.Details.Starts.UnixMs})
		return func() {
			f.must(&command.PutRights{Lines: []command.RightLine{{Ticket: ticket, Seat: unitsOf(f.wanted)[0]}}})
			held, _ := f.send(&command.ClaimRights{Buyer: ann, Tickets: []holdfast.TicketID{ticket}})
			f.send(paymentOf(ann, held))
		}
	}},

	{kind: command.KindFor[command.ChangeOrder](), name: "from Friday", prepare: func(f *festival) func() {
		order := f.buy(ann, friday)
		return func() {
			f.send(&command.ReseatOrder{Order: order, From: unitsOf(friday)[:1], To: unitsOf(f.wanted)[:1]}) // is refused
			held, _ := f.send(&command.StaffHold{Selections: f.byQuantity(), Change: firstTicketOf(order)})
			f.send(&command.ChangeOrder{Order: order, Hold: held, Waive: true})
		}
	}},
	{kind: command.KindFor[command.ChangeOrder](), name: "from another date", prepare: func(f *festival) func() {
		otherDate := command.Header{Event: festivalID + 1}
		spec := f.spec.Clone()
		spec.Name = "next-year"
		f.must(&command.PutEvent{Header: otherDate, Spec: spec})
		f.must(&command.SetSale{Header: otherDate, State: holdfast.SaleOpen})
		old := f.must(&command.StaffHold{Header: otherDate, Selections: oneOf(friday)})
		f.must(&command.Sell{Header: otherDate, Hold: old, SaleKind: holdfast.SoldForCash, Amount: ticketPrice})
		return func() {
			held, _ := f.send(&command.StaffHold{Selections: f.byQuantity(), Change: firstTicketOf(old.Order())})
			f.send(&command.ChangeOrder{Order: old.Order(), Hold: held, Waive: true})
		}
	}},
	{kind: command.KindFor[command.HoldChange](), name: "from Friday",
		edit: func(spec *eventspec.Spec) { spec.Exchanges.Enabled = true },
		prepare: func(f *festival) func() {
			order := f.buy(ann, friday)
			return func() { f.send(&command.HoldChange{Selections: f.byQuantity(), Change: firstTicketOf(order)}) }
		}},

	{kind: command.KindFor[command.WithdrawReturn](), keepsPlace: true, prepare: func(f *festival) func() {
		order := f.buy(ann, f.wanted)
		f.must(&command.ReturnTicket{Order: order, Ticket: 1})
		return func() { f.send(&command.WithdrawReturn{Order: order, Ticket: 1}) }
	}},
	{kind: command.KindFor[command.Scan](), name: "late", keepsPlace: true, prepare: func(f *festival) func() {
		f.wanted = weekend // returns end on Friday, when no other ticket for Saturday enters
		order, _ := f.machine.Order(f.buy(ann, f.wanted))
		scan := &command.Scan{Scan: holdfast.ScanID{1}, Door: "Gate", Ticket: order.TicketRef(order.Tickets[0])}
		scan.OfflineMs = f.wallMs // it arrives after the return, which it takes back
		f.must(&command.ReturnTicket{Order: order.ID, Ticket: 1})
		return func() { f.send(scan) }
	}},

	{kind: command.KindFor[command.ReportUnmatchedPayment](), name: "late capture", prepare: func(f *festival) func() {
		held := f.abandonPayment()
		return func() { f.send(captureOf(held, nil)) }
	}},
	{kind: command.KindFor[command.AckEffect](), name: "captured before its void", prepare: func(f *festival) func() {
		authorisation := captureOf(f.abandonPayment(), nil)
		authorisation.Captured = false
		f.must(authorisation)
		void := f.machine.Effects(0, 1)[0]
		return func() {
			f.must(&command.AckEffect{Effect: void.ID, Result: holdfast.EffectFailed, Amount: ticketPrice})
		}
	}},
	{kind: command.KindFor[command.ReportUnmatchedPayment](), name: "lost in a restore", prepare: func(f *festival) func() {
		lost := newFestival(f.T, f.spec, f.wanted)
		lost.index += 100 // so that its ids differ
		order := lost.buy(ann, f.wanted)
		return func() {
			f.must(&command.SetRestoreEpoch{RestoreEpoch: 1})
			f.send(captureOf(order.Hold(), lost.machine.SaleRecord(order)))
			f.must(&command.SetRestoreEpoch{RestoreEpoch: 1, Reconciled: true})
		}
	}},

	// Any command that makes a ticket available causes offers to the waitlist, all by the same code.
	{kind: command.KindFor[command.Block](), name: "offer to the waitlist", prepare: func(f *festival) func() {
		f.must(&command.Block{Seats: unitsOf(f.wanted)})
		f.joinWaitlist()
		return func() { f.must(&command.Block{Seats: unitsOf(f.wanted), Unblock: true}) }
	}},
	{kind: command.KindFor[command.Allocate](), name: "offer to the waitlist", keepsPlace: true, prepare: func(f *festival) func() {
		f.allocate("press")
		f.joinWaitlist()
		return func() { f.allocate("public") }
	}},

	{kind: command.KindFor[command.PutEvent](), name: "a sold ticket gets another day", prepare: func(f *festival) func() {
		f.buy(ann, friday)
		next := f.spec.Clone()
		next.Tiers[friday].Days = holdfast.FirstDays(2)
		return func() { f.send(&command.PutEvent{ExpectedVersion: 1, Spec: next, Confirm: true}) }
	}},

	{kind: command.KindFor[command.DrawBallot](), name: "a section", edit: addBallot, prepare: func(f *festival) func() {
		return func() { f.winBallot(holdfast.BallotWish{Count: 1, Sections: []string{f.spec.Sections[f.wanted].Name}}) }
	}},
	{kind: command.KindFor[command.DrawBallot](), name: "a ticket type", edit: addBallot, prepare: func(f *festival) func() {
		tickets := []holdfast.BallotTickets{{Section: f.spec.Sections[f.wanted].Name, Count: 1}}
		return func() { f.winBallot(holdfast.BallotWish{Tickets: tickets}) }
	}},
}

// Random commands of every kind name Saturday's place and Ann's holds and orders. A kind that gets the place needs a way above.
func TestEveryCommandThatTakesAPlaceHasAWay(t *testing.T) {
	var takers []string
	for _, kind := range command.Kinds() {
		if kind.ForDirectory() || kind.Roles()&(role.AnyUser|role.Frontend) == 0 {
			continue
		}
		if !takesAPlace(t, kind, false) && !takesAPlace(t, kind, true) {
			continue
		}
		takers = append(takers, kind.String())
		if !slices.ContainsFunc(waysToAPlace, func(way wayToAPlace) bool { return way.kind == kind }) {
			t.Errorf("%s takes a place: add it to waysToAPlace", kind)
		}
	}
	for _, known := range strings.Fields("hold swap staff_hold hold_change import_order withdraw_return") {
		if !slices.Contains(takers, known) {
			t.Errorf("no random %s has taken the place, so the search would miss a new command like it", known)
		}
	}
}

// takesAPlace sends random commands while the place is available: never sold, or else returned by Ann.
func takesAPlace(t *testing.T, kind command.Kind, isReturned bool) bool {
	spec := festivalSpec()
	spec.Exchanges.Enabled = true
	spec.HoldRules.ManyOpenHolds = true
	spec.HoldRules.SkipCoolDown = true
	f := newFestival(t, spec, saturday)
	abandoned := f.abandonPayment()
	order := f.buy(ann, friday)
	held := f.must(&command.Hold{Buyer: ann, Selections: oneOf(friday)})
	objects := []any{festivalID, spec, ann, abandoned, held, order, firstTicketOf(order), holdfast.TicketNumber(1),
		saturday, unitsOf(saturday)[0], unitsOf(saturday)[:1], unitsOf(friday)[:1], f.byQuantity(), f.byNumber(), ticketPrice,
		holdfast.Attempt(1), holdfast.Public, holdfast.PriceTypeIndex(0), holdfast.AccessCode{},
		command.ImportedTicket{Import: holdfast.Import{ID: "1", State: holdfast.ImportValid}, Seat: unitsOf(saturday)[0], AnyInSection: true}}
	if isReturned {
		returned := f.buy(ann, saturday)
		f.must(&command.ReturnTicket{Order: returned, Ticket: 1})
		objects = append(objects, returned)
	}
	for seed := range uint64(40) {
		f.send(commandtest.About(kind, seed, objects...))
		if f.saturdayTickets() > 0 {
			return true
		}
	}
	for _, violation := range f.machine.Check() {
		t.Errorf("%s: %v", kind, violation)
	}
	return false
}

// The states of the last place, in the order in which the rival's purchase reaches them.
var lastPlaceStates = []string{"available", "held", "in payment", "sold", "returned"}

// Saturday must end with exactly one ticket. While the place is available, that shows that the way leads to a ticket.
func TestNoCommandOversellsADay(t *testing.T) {
	for _, way := range waysToAPlace {
		for _, wanted := range []holdfast.SectionIndex{saturday, weekend} {
			for steps, state := range lastPlaceStates {
				spec := festivalSpec()
				if way.edit != nil {
					way.edit(&spec)
				}
				t.Run(fmt.Sprint(way.kind, " ", way.name, "/", spec.Sections[wanted].Name, "/", state), func(t *testing.T) {
					f := newFestival(t, spec, wanted)
					try := way.prepare(f)
					rival := f.rivalBuys(steps, way.keepsPlace)
					try()
					if state == "returned" && !way.keepsPlace { // a returned ticket keeps its place for this
						f.must(&command.WithdrawReturn{Order: rival, Ticket: 1})
					}
					if got := f.saturdayTickets(); got != 1 {
						t.Errorf("Saturday has %d tickets, want 1; the outcomes were %v", got, f.outcomes)
					}
					for _, violation := range f.machine.Check() {
						t.Error(violation)
					}
				})
			}
		}
	}
}

// The festival's sections, each with the tier of the same index.
const (
	friday holdfast.SectionIndex = iota
	saturday
	weekend
)

const (
	festivalID      holdfast.EventID = 1
	sectionCapacity                  = 4
	salesBeginMs                     = 1_900_000_000_000
)

var (
	ann         = holdfast.BuyerOf("ann")
	ticketPrice = holdfast.Money{AmountMinor: 5000, Currency: "eur"}
)

func TestMovingAnEntryToAnotherDayNeedsAConfirmation(t *testing.T) {
	for _, c := range []struct {
		scanHour, fridayEndsHour int64
		undone                   bool
		want                     holdfast.Outcome
	}{
		{scanHour: 45, fridayEndsHour: 44, want: holdfast.ConfirmationRequired}, // Saturday would refuse the pass
		{scanHour: 47, fridayEndsHour: 48, want: holdfast.ConfirmationRequired}, // Saturday would admit it again
		{scanHour: 43, fridayEndsHour: 44, want: holdfast.OK},
		{scanHour: 45, fridayEndsHour: 48, want: holdfast.OK},
		{scanHour: 45, fridayEndsHour: 44, undone: true, want: holdfast.OK},
	} {
		spec := festivalSpec()
		spec.Days[0].Ends = atHour(46)
		f := newFestival(t, spec, weekend)
		order, _ := f.machine.Order(f.buy(ann, weekend))
		f.wallMs = atHour(c.scanHour).UnixMs
		f.must(&command.Scan{Scan: holdfast.ScanID{1}, Door: "north", Ticket: order.TicketRef(order.Tickets[0])})
		if c.undone {
			f.must(&command.UndoScan{Scan: holdfast.ScanID{1}})
		}
		spec.Days[0].Ends = atHour(c.fridayEndsHour)
		plan, _ := f.machine.Plan(festivalID, &spec)
		if _, got := f.send(&command.PutEvent{Spec: spec, ExpectedVersion: plan.Current.Version}); got != c.want {
			t.Errorf("%+v: got %s with the impacts %v, want %s", c, got.String(), plan.Impacts, c.want.String())
		}
	}
}

func TestTheWaitingRoomDoesNotCountTicketsOfPastDays(t *testing.T) {
	for _, hasCapacities := range []bool{true, false} {
		spec := festivalSpec()
		spec.Queue.Enabled = true
		want := 1
		if !hasCapacities {
			spec.Days[0].Capacity = 0
			spec.Days[1].Capacity = 0
			want = 2 * sectionCapacity
		}
		f := newFestival(t, spec, weekend)
		f.wallMs = spec.Days[0].Ends.UnixMs
		f.must(&command.SetSale{State: holdfast.SaleOpen})
		plan, _ := f.machine.Plan(festivalID, &spec)
		if e := plan.Current; e.Queue.Units.Available != want || e.Available.Total.Tickets != want {
			t.Errorf("with capacities %t: the waiting room has %d tickets on Saturday and the event %d, want %d",
				hasCapacities, e.Queue.Units.Available, e.Available.Total.Tickets, want)
		}
	}
}

func atHour(hour int64) eventspec.LocalTime {
	return eventspec.LocalTime{UnixMs: salesBeginMs + hour*time.Hour.Milliseconds()}
}

func festivalSpec() eventspec.Spec {
	s := eventspec.Spec{Name: "festival", Title: "Festival", Currency: ticketPrice.Currency}
	s.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct", AutoCaptureWindowMs: 5000}
	s.HoldRules.HoldTTLMs = 5000
	s.Resale.Enabled = true
	s.Allocations = []eventspec.Allocation{{Name: "press"}}
	s.Details.Show = "summer"
	s.Details.Starts = atHour(24)
	s.Details.Ends = atHour(72)
	s.Days = []eventspec.Day{
		{Name: "Friday", Starts: atHour(24), Ends: atHour(48), Capacity: 2 * sectionCapacity},
		{Name: "Saturday", Starts: atHour(48), Ends: atHour(72), Capacity: 1},
	}
	for i, name := range []string{"Friday", "Saturday", "Weekend"} {
		s.Tiers = append(s.Tiers, eventspec.Tier{Name: name, PriceMinor: ticketPrice.AmountMinor})
		s.Sections = append(s.Sections,
			eventspec.Section{Name: name, Tier: eventspec.TierOf(holdfast.TierIndex(i)), Capacity: sectionCapacity})
	}
	s.Tiers[friday].Days = 0b01
	s.Tiers[saturday].Days = 0b10
	return s
}

func addBallot(s *eventspec.Spec) {
	s.Phases = []eventspec.Phase{
		{Name: "early", Opens: atHour(-1)},
		{Name: "ballot", Opens: atHour(1), Ballot: eventspec.BallotRules{Closes: atHour(2)}},
		{Name: "late", Opens: atHour(10)},
	}
}

// festival is a state machine on which the festival is on sale.
type festival struct {
	*testing.T
	machine  *fsm.Machine
	spec     eventspec.Spec
	wanted   holdfast.SectionIndex // saturday or weekend; the rival wants the other
	index    uint64
	wallMs   int64
	outcomes []string
}

func newFestival(t *testing.T, spec eventspec.Spec, wanted holdfast.SectionIndex) *festival {
	f := &festival{T: t, machine: fsm.New(fsm.Config{Shard: 1}), spec: spec, wanted: wanted, wallMs: salesBeginMs}
	f.must(&command.PutEvent{Spec: spec})
	f.must(&command.SetSale{State: holdfast.SaleOpen})
	return f
}

// send applies a command as an entry of its own, by default for the festival. id is that of the hold that it may make.
func (f *festival) send(c command.Command) (id holdfast.HoldID, _ holdfast.Outcome) {
	f.index++
	f.wallMs++
	var random [10]byte
	binary.BigEndian.PutUint64(random[2:], f.index)
	c.Head().ID = holdfast.NewCommandID(f.machine.Clock().Add(time.Second), random)
	c.Head().Event = max(c.Head().Event, festivalID)
	out := command.Output{WantResults: true}
	f.machine.Apply(f.index, command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), c), 1, f.wallMs, 1), &out)
	var result command.Result
	if _, err := command.DecodeResult(out.Results, &result); err != nil {
		f.Fatal(err)
	}
	f.outcomes = append(f.outcomes, fmt.Sprint(command.KindOfCommand(c), ":", result.Outcome.String()))
	return holdfast.HoldID(c.Head().ID), result.Outcome
}

func (f *festival) must(c command.Command) holdfast.HoldID {
	f.Helper()
	id, outcome := f.send(c)
	if outcome != holdfast.OK {
		f.Fatalf("the last of these outcomes should be ok: %v", f.outcomes)
	}
	return id
}

// rivalBuys takes another buyer this many steps through lastPlaceStates.
func (f *festival) rivalBuys(steps int, isRefused bool) holdfast.OrderID {
	if steps == 0 {
		return holdfast.OrderID{}
	}
	hold := &command.Hold{Buyer: holdfast.BuyerOf("rival"), Selections: oneOf(saturday + weekend - f.wanted)}
	held, outcome := f.send(hold)
	if (outcome != holdfast.OK) != isRefused {
		f.Fatalf("the rival's hold got %s, want a refusal: %t", outcome.String(), isRefused)
	}
	if isRefused {
		return holdfast.OrderID{}
	}
	giveBack := &command.ReturnTicket{Order: held.Order(), Ticket: 1}
	for _, c := range []command.Command{paymentOf(hold.Buyer, held), saleOf(held), giveBack}[:steps-1] {
		f.must(c)
	}
	return held.Order()
}

// saturdayTickets counts, from the seat map, the tickets for Saturday that are held, in payment or sold.
func (f *festival) saturdayTickets() (count int) {
	view := f.machine.StateView()
	defer view.Release()
	states, _, _ := view.Seats(festivalID)
	tiers := f.machine.Spec(festivalID).Tiers
	for unit, state := range states {
		if tiers[unit/sectionCapacity].DaysOf(2).Has(1) && state != holdfast.Available && state != holdfast.Blocked {
			count++
		}
	}
	return count
}

func unitsOf(section holdfast.SectionIndex) (units []holdfast.SeatIndex) {
	for i := range holdfast.SeatIndex(sectionCapacity) {
		units = append(units, holdfast.SeatIndex(section)*sectionCapacity+i)
	}
	return units
}

func oneOf(section holdfast.SectionIndex) []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectGeneral, Section: section, Count: 1}}
}

func (f *festival) byQuantity() []command.SeatSelection { return oneOf(f.wanted) }

func (f *festival) byNumber() []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectSeats, Seats: unitsOf(f.wanted)[:1], Count: 1}}
}

func (f *festival) wish() []command.SeatSelection {
	return []command.SeatSelection{
		{Kind: command.SelectWish, Count: 1, Wish: &command.Wish{Sections: []holdfast.SectionIndex{f.wanted}}}}
}

func holding(selections func(*festival) []command.SeatSelection) func(*festival) func() {
	return func(f *festival) func() {
		return func() { f.send(&command.Hold{Buyer: ann, Selections: selections(f)}) }
	}
}

func swapping(selections func(*festival) []command.SeatSelection) func(*festival) func() {
	return func(f *festival) func() {
		held := f.must(&command.Hold{Buyer: ann, Selections: oneOf(friday)})
		return func() { f.send(&command.Swap{Buyer: ann, Hold: held, Selections: selections(f)}) }
	}
}

func paymentOf(buyer holdfast.BuyerID, held holdfast.HoldID) command.Command {
	return &command.BeginPayment{Buyer: buyer, Hold: held, Attempt: 1, Amount: ticketPrice,
		Capture: holdfast.CaptureAutomatic}
}

func saleOf(held holdfast.HoldID) command.Command {
	return &command.Sell{Hold: held, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: ticketPrice,
		Payment: fmt.Sprintf("pi_%x", held[:]), Mode: holdfast.ModeTest, Account: "acct"}
}

func captureOf(held holdfast.HoldID, purchase []byte) *command.ReportUnmatchedPayment {
	return &command.ReportUnmatchedPayment{Hold: held, Attempt: 1, Amount: ticketPrice, Captured: true, Purchase: purchase,
		Payment: fmt.Sprintf("pi_%x", held[:]), Mode: holdfast.ModeTest, Account: "acct"}
}

func (f *festival) buy(buyer holdfast.BuyerID, section holdfast.SectionIndex) holdfast.OrderID {
	held := f.must(&command.Hold{Buyer: buyer, Selections: oneOf(section)})
	f.must(paymentOf(buyer, held))
	f.must(saleOf(held))
	return held.Order()
}

// abandonPayment gives up on a payment, and lets its hold expire. The money may still arrive.
func (f *festival) abandonPayment() holdfast.HoldID {
	held := f.must(&command.Hold{Buyer: ann, Selections: f.byQuantity()})
	f.must(paymentOf(ann, held))
	f.must(&command.FailPayment{Hold: held, Attempt: 1})
	f.machine.FastForward(time.Minute.Microseconds(), f.wallMs)
	if got := f.saturdayTickets(); got != 0 {
		f.Fatalf("Saturday has %d tickets after the hold's deadline, want 0", got)
	}
	return held
}

func (f *festival) allocate(to string) {
	f.must(&command.Allocate{Allocation: to, Seats: unitsOf(f.wanted)[:1]})
}

func (f *festival) joinWaitlist() {
	f.must(&command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{1}}, WithoutQueueEntry: true, Wish: command.Wish{Sections: []holdfast.SectionIndex{f.wanted}}, Count: 1, Person: []byte("address"),
		Offer: holdfast.NewOfferID(festivalID, time.UnixMilli(f.wallMs), [6]byte{1})})
}

// winBallot draws a ballot that has only this entry.
func (f *festival) winBallot(wish holdfast.BallotWish) {
	f.wallMs = atHour(1).UnixMs
	f.must(&command.EnterBallot{Buyer: ann, Wish: wish, Person: []byte("address"),
		Entry: holdfast.NewBallotEntryID(festivalID, time.UnixMilli(f.wallMs), [6]byte{1})})
	f.wallMs = atHour(2).UnixMs
	f.must(&command.HashState{}) // any entry seals the ballot
	f.must(&command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	f.must(&command.HashState{})
}

func TestBuyersHearOfADayThatIsRestored(t *testing.T) {
	f := newFestival(t, festivalSpec(), weekend)
	f.must(&command.EmailOrder{Order: f.buy(ann, weekend), EmailHash: holdfast.EmailHash{1}})
	for i, days := range []holdfast.DaySet{0b01, 0} {
		spec := festivalSpec()
		spec.Tiers[weekend].Days = days
		f.must(&command.PutEvent{Spec: spec, ExpectedVersion: uint32(i + 1), Confirm: true})
		emails := slices.DeleteFunc(f.machine.Effects(0, 100), func(x holdfast.Effect) bool {
			return x.Reason != holdfast.NotificationEventChanged
		})
		if len(emails) != i+1 {
			t.Fatalf("%d emails after %d edits", len(emails), i+1)
		}
	}
}

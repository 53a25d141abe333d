// Package ticketpairs does two things, one after the other, to one paid ticket, and says in words what that gives. The
// reference model plays every pair and writes docs/reference/pairs.md. The fault harness plays them on a cluster.
package ticketpairs

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// A Site runs the commands and reads of one pair. After a failure of its own, it may return zero values.
type Site interface {
	// Create stores an event.
	Create(eventspec.Spec) holdfast.EventID
	// Send executes a command once, and gives it an id. It returns when the shard has swept the event's orders.
	Send(holdfast.EventID, command.Command) command.Result
	Order(holdfast.EventID, holdfast.OrderID) holdfast.Order
	Seats(holdfast.EventID) []holdfast.SeatState
	Attendance(holdfast.EventID) holdfast.Attendance
}

// An Action is something that happens to a ticket.
type Action struct {
	Name string
	Help string
	do   func(*play) string // returns the answer in words
}

// Actions lists all of them. Do not modify it.
var Actions = []Action{
	{"scan", "its current code is shown at a door", (*play).scan},
	{"late scan", "its first code had entered at an offline door before anything else, and that scan arrives", (*play).lateScan},
	{"undo", "staff take back its latest scan", (*play).undo},
	{"transfer", "it is sent to a friend, who accepts", (*play).transferTicket},
	{"return", "its buyer returns it for resale", (*play).giveBack},
	{"resell", "someone else tries to buy its first seat, at the same price", (*play).resell},
	{"reseat", "staff give it another seat", (*play).reseat},
	{"exchange", "staff exchange it for one of another date and waive any difference; what follows is done to that", (*play).exchange},
	{"upgrade", "staff exchange it for a more expensive one of its date, for the difference in cash; likewise", (*play).upgrade},
	{"refund", "staff refund it and put its seat on sale; if they are told that it has entered, they insist", (*play).refund},
	{"dispute", "the buyer's bank disputes the payment", (*play).dispute},
	{"postpone", "its date is postponed by a week", (*play).postpone},
	{"cancel", "its date is cancelled", (*play).cancel},
}

// Account is the payment account of the events. No worker may serve it.
const Account = "script"

var price = holdfast.Money{AmountMinor: 3000, Currency: "eur"}

// upgradeMinor is the price of the second tier.
const upgradeMinor = 4500

// starts is far enough away for any clock of a test.
var starts = time.Date(2090, 3, 10, 19, 0, 0, 0, time.UTC)

type play struct {
	site  Site
	name  string
	dates [2]holdfast.EventID
	sold  holdfast.Order // as it was after the sale

	// Where the ticket is now.
	date  holdfast.EventID
	order holdfast.OrderID

	scans     []holdfast.ScanID
	scannedAt holdfast.EventID
	serial    byte
}

// Result is what a pair gives.
type Result struct {
	First, Second string // the answers
	Ticket        string // its status, who holds it, and whether it is inside
	Seat          string // the state of its first seat
	Refund        string
	Conflicts     int // that the first date's door shows to staff
}

// Play sells a ticket of a new show with this name, and does two things to it.
func Play(site Site, name string, first, second Action) Result {
	p := &play{site: site, name: name}
	for i := range p.dates {
		p.dates[i] = site.Create(p.spec(i))
		site.Send(p.dates[i], &command.SetSale{State: holdfast.SaleOpen})
	}
	p.date = p.dates[0]
	p.order, _ = p.buy("first")
	p.sold = site.Order(p.date, p.order)
	if len(p.sold.Tickets) == 0 {
		return Result{First: "nothing was sold"}
	}
	var r Result
	r.First = first.do(p)
	r.Second = second.do(p)
	r.Ticket = p.describeTicket()
	if seats := site.Seats(p.dates[0]); len(seats) > 0 {
		r.Seat = seats[0].String()
	}
	if b := site.Order(p.date, p.order).Balance; b.OwedMinor()+b.RefundedMinor > 0 {
		r.Refund = holdfast.Money{AmountMinor: b.OwedMinor() + b.RefundedMinor, Currency: price.Currency}.Decimal()
	}
	r.Conflicts = site.Attendance(p.dates[0]).Conflicts
	return r
}

func (p *play) spec(date int) eventspec.Spec {
	spec := eventspec.Spec{Name: fmt.Sprint(p.name, "-", date), Title: "Pairs", Currency: price.Currency}
	spec.HoldRules = eventspec.HoldRules{HoldTTLMs: eventspec.DurationMsMax, PayWindowMs: eventspec.DurationMsMax}
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: Account,
		AutoCaptureWindowMs: eventspec.DurationMsMax}
	spec.Tiers = []eventspec.Tier{{Name: "all", PriceMinor: price.AmountMinor}, {Name: "front", PriceMinor: upgradeMinor}}
	spec.Sections = []eventspec.Section{
		{Name: "floor", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 4}}},
		{Name: "front", Tier: eventspec.TierOf(1), Capacity: 2}}
	spec.Details.Show = p.name
	spec.Details.Starts.UnixMs = starts.AddDate(0, 0, date).UnixMilli()
	spec.Transfers.Enabled = true
	spec.Resale.Enabled = true
	return spec
}

// next returns a number that no earlier step of the pair has had.
func (p *play) next() byte {
	p.serial++
	return p.serial
}

func inWords(name fmt.Stringer) string { return strings.ReplaceAll(name.String(), "_", " ") }

func answer(outcome holdfast.Outcome) string {
	if outcome == holdfast.OK {
		return "done"
	}
	return "refused: " + inWords(outcome)
}

func (p *play) send(c command.Command) string { return answer(p.site.Send(p.date, c).Outcome) }

// ticket returns the ticket as it is now, and its order.
func (p *play) ticket() (holdfast.Ticket, holdfast.Order) {
	o := p.site.Order(p.date, p.order)
	if len(o.Tickets) == 0 {
		return holdfast.Ticket{Number: 1}, p.sold
	}
	return o.Tickets[0], o
}

func (p *play) describeTicket() string {
	t, _ := p.ticket()
	words := []string{inWords(t.Status)}
	if p.date != p.dates[0] {
		words = append(words, "on the other date")
	}
	if !t.Holder.IsZero() {
		words = append(words, "with the friend")
	}
	if t.Inside {
		words = append(words, "inside")
	}
	return strings.Join(words, ", ")
}

func seat(index holdfast.SeatIndex) []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{index}, Count: 1}}
}

// buy buys the first seat of the first date, with a method that charges at once.
func (p *play) buy(who string) (holdfast.OrderID, holdfast.Outcome) {
	hold := &command.Hold{Buyer: holdfast.BuyerOf(who), Selections: seat(0)}
	if outcome := p.site.Send(p.dates[0], hold).Outcome; outcome != holdfast.OK {
		return holdfast.OrderID{}, outcome
	}
	id := holdfast.HoldID(hold.ID)
	p.site.Send(p.dates[0], &command.BeginPayment{Buyer: hold.Buyer, Hold: id, Attempt: 1, Amount: price,
		Capture: holdfast.CaptureAutomatic})
	sale := &command.Sell{Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: price,
		Payment: fmt.Sprintf("pay_%x", id[:]), Mode: holdfast.ModeTest, Account: Account}
	return id.Order(), p.site.Send(p.dates[0], sale).Outcome
}

func (p *play) sendScan(date holdfast.EventID, c *command.Scan) string {
	c.Scan = holdfast.ScanID{p.next()}
	p.scans = append(p.scans, c.Scan)
	p.scannedAt = date
	result := p.site.Send(date, c)
	switch {
	case result.Scan == nil:
		return answer(result.Outcome)
	case result.Scan.Earlier:
		return "counts for the old date"
	case result.Scan.Admitted() && result.Scan.Offline:
		return "counts"
	}
	return inWords(result.Scan.Verdict)
}

func (p *play) scan() string {
	t, o := p.ticket()
	return p.sendScan(p.date, &command.Scan{Ticket: o.TicketRef(t), Door: "Main"})
}

func (p *play) lateScan() string {
	// Any time before the sale stands for the moment after it, also if the shard's clock has not moved since.
	return p.sendScan(p.dates[0], &command.Scan{Ticket: p.sold.TicketRef(p.sold.Tickets[0]), Door: "Yard",
		OfflineMs: p.sold.SoldAt.UnixMilli() - 1})
}

func (p *play) undo() string {
	if len(p.scans) == 0 {
		return "nothing to undo"
	}
	return answer(p.site.Send(p.scannedAt, &command.UndoScan{Scan: p.scans[len(p.scans)-1]}).Outcome)
}

func (p *play) transferTicket() string {
	t, _ := p.ticket()
	id := holdfast.NewTransferID(p.date, starts, [6]byte{p.next()})
	started := p.site.Send(p.date, &command.StartTransfer{Order: p.order, Ticket: 1, Version: t.Version, Transfer: id})
	if started.Outcome != holdfast.OK {
		return answer(started.Outcome)
	}
	return p.send(&command.AcceptTransfer{Order: p.order, Transfer: id})
}

func (p *play) giveBack() string {
	t, _ := p.ticket()
	return p.send(&command.ReturnTicket{Order: p.order, Ticket: 1, Version: t.Version})
}

func (p *play) resell() string {
	_, outcome := p.buy(fmt.Sprint("buyer ", p.next()))
	return answer(outcome)
}

func (p *play) reseat() string {
	t, _ := p.ticket()
	return p.send(&command.ReseatOrder{Order: p.order, From: []holdfast.SeatIndex{t.Seat},
		To: []holdfast.SeatIndex{t.Seat + 1}})
}

func (p *play) exchange() string { return p.change(p.dates[0]+p.dates[1]-p.date, seat(2), true) }

func (p *play) upgrade() string {
	return p.change(p.date, []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: 1}}, false)
}

// change exchanges the ticket at the box office.
func (p *play) change(to holdfast.EventID, selections []command.SeatSelection, waive bool) string {
	c := &command.ChangeOrder{Order: p.order, Method: holdfast.InCash, Waive: waive}
	if !waive {
		c.DifferenceMinor = upgradeMinor - p.site.Order(p.date, p.order).Amount.AmountMinor
	}
	hold := &command.StaffHold{Selections: selections,
		Change: command.OrderChange{Order: p.order, Tickets: []holdfast.TicketNumber{1}}}
	outcome := p.site.Send(to, hold).Outcome
	if outcome == holdfast.OK {
		c.Hold = holdfast.HoldID(hold.ID)
		outcome = p.site.Send(to, c).Outcome
	}
	if outcome == holdfast.OK {
		p.date = to
		p.order = c.Hold.Order()
	}
	return answer(outcome)
}

func (p *play) refund() string {
	t, _ := p.ticket()
	refund := command.Refund{Order: p.order, Reason: holdfast.RefundBuyer, ReturnSeats: true,
		Seats: []holdfast.SeatIndex{t.Seat}}
	if outcome := p.site.Send(p.date, new(refund)).Outcome; outcome != holdfast.TicketUsed {
		return answer(outcome)
	}
	refund.EvenIfUsed = true
	return "asks, then " + p.send(&refund)
}

func (p *play) dispute() string {
	c := &command.Dispute{State: holdfast.DisputeOpened, Amount: price, Payment: p.sold.Payment}
	return answer(p.site.Send(p.dates[0], c).Outcome)
}

func (p *play) postpone() string {
	later := starts.AddDate(0, 0, 7*int(p.next()))
	return p.send(&command.PostponeEvent{Starts: eventspec.LocalTime{UnixMs: later.UnixMilli()}, Confirm: true})
}

func (p *play) cancel() string { return p.send(&command.CancelEvent{Confirm: true}) }

package dashboard

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// This file groups the tickets of the box office's basket into line items, and reads the buttons of a line item.

// A lineItem is the tickets of a basket that have the same section, tier and price type. There is at least one.
// Its buttons name it by any of its seats.
type lineItem struct {
	Tickets  []holdfast.Ticket
	Section  string
	Tier     string // empty if it repeats Section
	HasSeats bool
}

// First returns the ticket that stands for the line item.
func (item lineItem) First() holdfast.Ticket { return item.Tickets[0] }

// TotalMinor returns what the tickets cost, with their fees.
func (item lineItem) TotalMinor() (sum int64) {
	for _, t := range item.Tickets {
		sum += t.Amounts.Total()
	}
	return sum
}

// EachMinor returns the price of one ticket. It is 0 for a single ticket, and if a discount has made the prices differ.
func (item lineItem) EachMinor() int64 {
	each := item.First().Amounts.Total()
	differs := func(t holdfast.Ticket) bool { return t.Amounts.Total() != each }
	if len(item.Tickets) == 1 || slices.ContainsFunc(item.Tickets, differs) {
		return 0
	}
	return each
}

// LineItems groups a basket's tickets in the order in which they were added. AddOns has the rest of the basket.
func (req *request) LineItems(h holdfast.Hold) (items []lineItem) {
	e := req.Event
	for _, t := range h.Tickets {
		if t.AddOn {
			continue
		}
		name, _ := e.Layout.SeatName(t.Seat)
		at := slices.IndexFunc(items, func(item lineItem) bool {
			return item.Section == name.Section && item.First().Tier == t.Tier && item.First().Type == t.Type
		})
		if at < 0 {
			item := lineItem{Section: name.Section, HasSeats: name.Row != ""}
			if tier := e.Spec.Tiers[t.Tier].Name; item.HasSeats && !strings.EqualFold(tier, name.Section) {
				item.Tier = tier
			}
			at = len(items)
			items = append(items, item)
		}
		items[at].Tickets = append(items[at].Tickets, t)
	}
	return items
}

// SeatsOf names a line item's seats row by row, such as "Row A: 1–4, 7".
func (req *request) SeatsOf(item lineItem) string {
	var names []eventspec.SeatName
	for _, t := range slices.SortedFunc(slices.Values(item.Tickets), bySeat) {
		name, _ := req.Event.Layout.SeatName(t.Seat)
		names = append(names, name)
	}
	return seatsByRow(names, req.Locale())
}

func bySeat(a, b holdfast.Ticket) int { return int(a.Seat) - int(b.Seat) }

// seatsByRow needs the seats of each row next to each other.
func seatsByRow(names []eventspec.SeatName, l *locale.Locale) string {
	var rows, numbers []string
	for i, name := range names {
		numbers = append(numbers, name.Number)
		if i+1 < len(names) && names[i+1].Row == name.Row {
			continue
		}
		text := name.Row + ": " + numberRanges(numbers)
		if !name.RowNamesItself() {
			text = l.Text("Row {row}: {seats}", "row", name.Row, "seats", numberRanges(numbers))
		}
		rows = append(rows, text)
		numbers = nil
	}
	return strings.Join(rows, " · ")
}

// numberRanges shortens three or more consecutive numbers to a range. The seats 1, 3 and 5 are none.
func numberRanges(numbers []string) string {
	var parts []string
	for len(numbers) > 0 {
		run := 1
		for run < len(numbers) && areConsecutive(numbers[run-1], numbers[run]) {
			run++
		}
		if run < 3 {
			parts = append(parts, numbers[:run]...)
		} else {
			parts = append(parts, numbers[0]+"–"+numbers[run-1])
		}
		numbers = numbers[run:]
	}
	return strings.Join(parts, ", ")
}

func areConsecutive(a, b string) bool {
	n, err := strconv.Atoi(a)
	return err == nil && (b == strconv.Itoa(n+1) || b == strconv.Itoa(n-1))
}

// pressedLineItem returns the line item whose button with this name was pressed.
func (req *request) pressedLineItem(h *holdfast.Hold, button string) (_ lineItem, found bool) {
	isNamed := func(t holdfast.Ticket) bool { return fmt.Sprint(uint32(t.Seat)) == req.PostFormValue(button) }
	for _, item := range req.LineItems(*h) {
		if slices.ContainsFunc(item.Tickets, isNamed) {
			return item, true
		}
	}
	return lineItem{}, false
}

// removedSeats returns the seats that the pressed button takes out of the basket.
func (req *request) removedSeats(h *holdfast.Hold) (seats []holdfast.SeatIndex) {
	if seat, err := strconv.ParseUint(req.PostFormValue("remove"), 10, 32); err == nil {
		seats = append(seats, holdfast.SeatIndex(seat))
	}
	if item, found := req.pressedLineItem(h, "fewer"); found {
		seats = append(seats, item.Tickets[len(item.Tickets)-1].Seat)
	}
	item, _ := req.pressedLineItem(h, "remove_all")
	for _, t := range item.Tickets {
		seats = append(seats, t.Seat)
	}
	return seats
}

// SeatLabel names a seat, or the ticket type of a ticket without one.
func (req *request) SeatLabel(seat holdfast.SeatIndex) string {
	name, _ := req.Event.Layout.SeatName(seat)
	return ordersummary.Ticket{SeatName: name, Label: req.Event.Layout.Label(seat)}.LabelIn(req.Locale())
}

// TicketCount says how many tickets a basket has on all its dates, without add-ons.
func (req *request) TicketCount(h holdfast.Hold) string {
	tickets := slices.Clone(h.Tickets)
	for _, date := range h.Basket {
		tickets = append(tickets, date.Tickets...)
	}
	tickets = slices.DeleteFunc(tickets, func(t holdfast.Ticket) bool { return t.AddOn })
	return req.Locale().Plural(int64(len(tickets)), "ticket", "tickets")
}

// SoldSeats says in one line what an order of the request's event has.
func (req *request) SoldSeats(o orderView) string {
	var parts []string
	for _, item := range req.LineItems(holdfast.Hold{Tickets: o.Tickets}) {
		text := fmt.Sprint(len(item.Tickets), " × ", item.Section)
		if item.HasSeats {
			text += " (" + req.SeatsOf(item) + ")"
		}
		parts = append(parts, text)
	}
	for _, x := range req.AddOns(holdfast.Hold{Tickets: o.Tickets}) {
		if x.Count > 0 {
			parts = append(parts, fmt.Sprint(x.Count, " × ", x.Name))
		}
	}
	return strings.Join(parts, ", ")
}

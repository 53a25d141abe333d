package ordersummary

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// Ticket is a ticket with the names that people know it by.
type Ticket struct {
	holdfast.Ticket
	Name                                 string // see TicketName
	Label                                string // such as "Stalls, row C, seat 12", with the price type in parentheses if the event has any
	PriceType                            string // empty for an add-on, and if the event has no price types
	Category                             string // see eventspec.Layout.Category
	SeatName                             eventspec.SeatName
	IsWheelchairSpace, HasRestrictedView bool
	location                             eventspec.SeatLocation
}

// NewTicket names a ticket of the order with the given code.
func NewTicket(layout *eventspec.Layout, code holdfast.OrderCode, t holdfast.Ticket) Ticket {
	out := Ticket{Ticket: t, Name: TicketName(code, t.Number)}
	if !t.AddOn {
		out.PriceType = layout.PriceType(t.Type)
	}
	out.Category = layout.Category(t.Seat, t.Tier)
	out.SeatName, _ = layout.SeatName(t.Seat)
	out.location, _ = layout.SeatLocation(t.Seat)
	out.IsWheelchairSpace = layout.IsWheelchairSpace(t.Seat)
	out.HasRestrictedView = layout.HasRestrictedView(t.Seat)
	out.Label = layout.Label(t.Seat) + out.suffix(locale.English)
	return out
}

// Compare orders tickets as people read them: by section and row as in the plan, then by seat number, and add-ons last.
func (t Ticket) Compare(other Ticket) int {
	if t.AddOn != other.AddOn {
		if t.AddOn {
			return 1
		}
		return -1
	}
	a := t.SeatName.Number
	b := other.SeatName.Number
	return cmp.Or(cmp.Compare(t.location.Section, other.location.Section),
		cmp.Compare(t.location.Row, other.location.Row), cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}

// InSeatOrder returns a copy of the tickets, sorted by Ticket.Compare.
func InSeatOrder(layout *eventspec.Layout, tickets []holdfast.Ticket) []holdfast.Ticket {
	named := func(t holdfast.Ticket) Ticket {
		out := Ticket{Ticket: t}
		out.SeatName, _ = layout.SeatName(t.Seat)
		out.location, _ = layout.SeatLocation(t.Seat)
		return out
	}
	return slices.SortedStableFunc(slices.Values(tickets),
		func(a, b holdfast.Ticket) int { return named(a).Compare(named(b)) })
}

// TicketName returns the name of a ticket that a caller can read aloud: its order's code, a hyphen and its number, such
// as K7M3QXA-2.
func TicketName(code holdfast.OrderCode, number holdfast.TicketNumber) string {
	return code.String() + "-" + strconv.Itoa(int(number))
}

// LabelIn returns the ticket's label in the language l.
func (t Ticket) LabelIn(l *locale.Locale) string {
	if t.SeatName.Number == "" {
		return t.Label
	}
	text := locale.Message("{section}, row {row}, seat {seat}")
	if t.SeatName.RowNamesItself() {
		text = locale.Message("{section}, {row}, seat {seat}")
	}
	return l.Text(text, "section", t.SeatName.Section, "row", t.SeatName.Row, "seat", t.SeatName.Number) + t.suffix(l)
}

func (t Ticket) suffix(l *locale.Locale) (text string) {
	if t.IsWheelchairSpace {
		text = " (" + l.Text("wheelchair space") + ")"
	}
	if t.HasRestrictedView {
		text += " (" + l.Text("restricted view") + ")"
	}
	if t.PriceType != "" {
		text += " (" + t.PriceType + ")"
	}
	return text
}

// AcceptUntil returns when a transfer of a ticket expires, or the event's deadline for transfers if that comes first.
func AcceptUntil(pending holdfast.Transfer, spec *eventspec.Spec) time.Time {
	if ms, dated := spec.Transfers.DeadlineMs(spec); dated && ms < pending.ExpiresAt().UnixMilli() {
		return time.UnixMilli(ms)
	}
	return pending.ExpiresAt()
}

// ShortList names some tickets by their first two different labels, in the language l.
func ShortList(tickets []Ticket, l *locale.Locale) string {
	var labels []string
	for _, t := range tickets {
		label := t.LabelIn(l)
		switch {
		case slices.Contains(labels, label):
		case len(labels) == 2:
			return strings.Join(labels, "; ") + " …"
		default:
			labels = append(labels, label)
		}
	}
	return strings.Join(labels, "; ")
}

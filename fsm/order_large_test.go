package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// withStalls gives an event one section. Each of its rows has blocks of these widths, with aisles between them.
func withStalls(rows int, widths ...int) func(*eventspec.Spec) {
	return func(spec *eventspec.Spec) {
		var seats []eventspec.Seat
		for _, width := range widths {
			for i := range width {
				seats = append(seats, eventspec.Seat{Label: fmt.Sprint(len(seats) + 1), Aisle: i == 0 && len(seats) > 0})
			}
		}
		spec.Allocations = nil
		spec.Sections = []eventspec.Section{{Name: "Stalls", Tier: eventspec.TierOf(0)}}
		for row := range rows {
			spec.Sections[0].Rows = append(spec.Sections[0].Rows, eventspec.NewRow(fmt.Sprint(row+1), eventspec.TierRef{}, seats))
		}
	}
}

func groupOf(count uint8, more ...command.SeatSelection) *command.StaffHold {
	best := command.SeatSelection{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier,
		Count: count, Adjacent: true}
	return &command.StaffHold{Selections: append([]command.SeatSelection{best}, more...)}
}

// rangesByRow describes seats, such as "1:3-9 2:3-8" for two rows. Rows and seats count from 1.
func rangesByRow(seats []holdfast.SeatIndex, width holdfast.SeatIndex) string {
	var ranges []string
	for i := 0; i < len(seats); i++ {
		first := seats[i]
		for i+1 < len(seats) && seats[i+1] == seats[i]+1 && seats[i+1]%width != 0 {
			i++
		}
		ranges = append(ranges, fmt.Sprintf("%d:%d-%d", first/width+1, first%width+1, seats[i]%width+1))
	}
	return strings.Join(ranges, " ")
}

func TestAGroupSitsInACompactBlock(t *testing.T) {
	for name, c := range map[string]struct {
		rows    int
		widths  []int
		blocked []holdfast.SeatIndex
		count   uint8
		want    string
	}{
		"in the middle":       {5, []int{40}, nil, 90, "1:6-35 2:6-35 3:6-35"},
		"in one long row":     {2, []int{100}, nil, 90, "1:6-95"},
		"on one side":         {4, []int{10, 10}, []holdfast.SeatIndex{20}, 28, "1:1-10 2:2-10 3:1-9"},
		"one side too small":  {4, []int{12, 12}, nil, 90, "1:1-23 2:1-23 3:1-22 4:1-22"},
		"one side too narrow": {12, []int{4, 4, 4}, nil, 24, "1:1-12 2:1-12"},
		"diagonal at worst":   {2, []int{12}, []holdfast.SeatIndex{5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18}, 10, "1:1-5 2:8-12"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSale(t, withStalls(c.rows, c.widths...))
			if c.blocked != nil {
				s.must(holdfast.OK, &command.Block{Seats: c.blocked})
			}
			width := 0
			for _, w := range c.widths {
				width += w
			}
			equal(t, "seats", rangesByRow(s.must(holdfast.OK, groupOf(c.count)).Seats, holdfast.SeatIndex(width)), c.want)
		})
	}
}

func TestAGroupIsSeatedAsBeforeAtClusterVersion1(t *testing.T) {
	s := newShard(t)
	s.version = 1
	s.m.state.clusterVersion = 1
	s.sale(withStalls(10, 10, 10), func(spec *eventspec.Spec) { spec.AddAddOn("Programme", 300, 10, 4) })
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{20}})
	hold := s.must(holdfast.OK, groupOf(28, command.SeatSelection{Kind: command.SelectAddOn, Section: 1, Count: 1}))
	equal(t, "seats", rangesByRow(hold.Seats[:28], 20), "1:1-10 2:11-19 3:1-9")
	full := groupOf(64) // the hold keeps its add-on
	full.Hold = hold.Hold
	s.must(holdfast.HoldTooLarge, full)
}

func TestTheLargestOrderSurvivesSnapshotsAndOffloading(t *testing.T) {
	s := newCheckout(t, withStalls(26, 20), func(spec *eventspec.Spec) {
		spec.AddAddOn("Programme", 300, 10, 4)
		spec.PaymentRules.FeePerUnitMinor = 100
	})
	s.compareWithRestored()
	hold := s.must(holdfast.OK, groupOf(248, command.SeatSelection{Kind: command.SelectAddOn, Section: 1, Count: 2}))
	tooMany := groupOf(249) // the hold keeps its add-ons
	tooMany.Hold = hold.Hold
	s.must(holdfast.HoldTooLarge, tooMany)
	var total int64
	for _, ticket := range hold.Tickets {
		total += ticket.Amounts.Total()
		equal(t, fmt.Sprint("ticket ", ticket.Number, " has a fee"), ticket.Amounts.FeesMinor == 100, ticket.Number <= 248)
	}
	s.must(holdfast.OK, &command.Sell{Hold: hold.Hold, SaleKind: holdfast.SoldForCash, Amount: eur(total)})
	order := hold.Hold.Order()
	s.must(holdfast.OK, reseatCommand(order, hold.Seats[247], 519))
	s.must(holdfast.OK, ofSeats(order, hold.Seats[100:200]...))
	change := s.must(holdfast.OK, &command.StaffHold{Change: command.OrderChange{Order: order, Tickets: []holdfast.TicketNumber{70, 240}}})
	s.must(holdfast.OK, &command.Release{Hold: change.Hold, Buyer: change.Hold.StaffBuyer()})

	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleClosed})
	s.applied = nil
	before := s.orderOf(order).Tickets
	s.offload(theEvent)
	s.reload(theEvent)
	after := s.orderOf(order).Tickets
	equal(t, "tickets", fmt.Sprint(after), fmt.Sprint(before))
	equal(t, "valid tickets", len(slices.DeleteFunc(after, func(t holdfast.Ticket) bool { return !t.Valid() })), 150)
}

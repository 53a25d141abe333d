package browser

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// theatre turns the event into a venue with 1,200 seats in curved rows: odd numbers on the left of the aisle and even
// ones on the right, three price categories, wheelchair spaces at the ends of the last row of the stalls, and a
// balcony.
func theatre(s *eventspec.Spec) {
	row := func(label string, side, radius int, tier holdfast.TierIndex, accessible bool) eventspec.Row {
		var seats []eventspec.Seat
		var points []eventspec.Point
		for i := range 2 * side {
			// distance is measured from the middle of the row, in seat widths.
			number := 2*(side-i) - 1
			distance := float64(i-side) - 0.5
			if i >= side {
				number = 2*(i-side) + 2
				distance = float64(i-side) + 1.5
			}
			seat := eventspec.Seat{Label: fmt.Sprint(number), Aisle: i == side}
			if end := min(i, 2*side-1-i); accessible && end < 4 {
				seat.Access = eventspec.CompanionSeat
				if end == 0 {
					seat.Access = eventspec.WheelchairSpace
				}
			}
			sin, cos := math.Sincos(distance * 25 / float64(radius))
			seats = append(seats, seat)
			points = append(points, eventspec.Point{
				X: int32(10 * (500 + float64(radius)*sin)),
				Y: int32(10 * (float64(radius)*cos - 1100)),
			})
		}
		row := eventspec.NewRow(label, eventspec.TierOf(tier), seats)
		row.Points = points
		return row
	}
	stalls := eventspec.Section{
		Name: "Stalls",
		Tier: eventspec.TierOf(0),
	}
	balcony := eventspec.Section{
		Name: "Balcony",
		Tier: eventspec.TierOf(2),
	}
	for r := range 22 {
		tier := holdfast.AnyTier
		if r >= 12 {
			tier = 1
		}
		stalls.Rows = append(stalls.Rows, row(string(rune('A'+r)), 14+r/3, 1250+30*r, tier, r == 21))
	}
	for r := range 10 {
		balcony.Rows = append(balcony.Rows,
			row([]string{"I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X"}[r], 21, 2000+30*r,
				holdfast.AnyTier, false))
	}
	last := len(stalls.Rows) - 1
	seats := uint32(stalls.Rows[last].Seats)
	s.Tiers = []eventspec.Tier{
		{Name: "Front stalls", PriceMinor: 5900},
		{Name: "Rear stalls", PriceMinor: 4500},
		{Name: "Balcony", PriceMinor: 2900},
	}
	s.Sections = []eventspec.Section{stalls, balcony}
	s.Allocations = []eventspec.Allocation{
		{
			Name: "accessible",
			Spans: []eventspec.Span{
				{Row: uint16(last), Last: 3},
				{Row: uint16(last), First: seats - 4, Last: seats - 1},
			},
		},
	}
	s.Accessible = eventspec.Accessible{Allocation: 1}
	s.Shapes = []eventspec.Shape{
		{Text: "Stage", Points: []eventspec.Point{{X: 2600}, {X: 7400}, {X: 7000, Y: 900}, {X: 3000, Y: 900}}},
	}
}

// TestSeatingPlanIsDrawnAsItIs opens the seat map of a theatre on a desktop and on a phone, and reserves a wheelchair space.
func TestSeatingPlanIsDrawnAsItIs(t *testing.T) {
	s := testShop(t, theatre)
	for i, screen := range []screen{desktop, phone} {
		v := visit(t, s.URL, screen)
		end := []string{kb.Home, kb.End}[i]
		v.joinAndWait()
		v.open("/e/" + *event + "/seats")
		v.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
		v.shoot("hall")
		v.openSection(0)
		v.shoot("hall-section")
		// The first row has an aisle between the seats 1 and 2.
		v.eval("focus a seat", `document.querySelector('.plan [data-u="13"]').focus()`)
		v.do("move", chromedp.KeyEvent(kb.ArrowRight))
		if label := v.focused(); label != "Stalls, row A, seat 2, Front stalls, €59.00, available" {
			t.Errorf("the arrow key leads to %q", label)
		}
		v.do("go to the wheelchair space at the end of the last row",
			chromedp.KeyEvent(strings.Repeat(kb.ArrowDown, 21)), chromedp.KeyEvent(end), chromedp.KeyEvent(kb.Enter))
		v.untilText("the page says who can have it", "#unavailable", "reserved for wheelchair users")
		v.do("confirm", chromedp.KeyEvent(kb.Enter))
		v.until("it is reserved", `document.querySelectorAll('.plan .seat.mine').length === 1`)
		v.shoot("hall-reserved")
		v.open("/e/" + *event + "/seats?section=0")
		v.until("the section is shown", `document.body.dataset.ready === 'seats'`)
		v.standsStill()
		v.wellBehaved()
	}
}

// For a small venue, the seat map must show all seats as soon as it loads, without shifting the page's layout.
func TestSmallVenueShowsAllSeatsAtOnce(t *testing.T) {
	s := testShop(t, func(s *eventspec.Spec) {
		theatre(s)
		s.Allocations = nil
		s.Accessible = eventspec.Accessible{}
		for i := range s.Sections {
			rows := s.Sections[i].Rows[:5]
			for r := range rows {
				seats := rows[r].SeatList()[6:22]
				points := rows[r].Points[6:22]
				for j := range points {
					points[j].Y -= int32(i) * 4500
				}
				rows[r] = eventspec.NewRow(rows[r].Label, rows[r].Tier, seats)
				rows[r].Points = points
			}
			s.Sections[i].Rows = rows
		}
	})
	v := visit(t, s.URL, desktop)
	v.joinAndWait()
	v.open("/e/" + *event + "/seats")
	v.until("all seats are shown",
		`document.body.dataset.ready === 'seats' && document.querySelectorAll('.plan .seat.available').length === 160`)
	v.shoot("small-hall")
	v.standsStill()
	v.wellBehaved()
}

// standsStill fails the test if the browser has recorded a layout shift since the page began to load.
func (v *tab) standsStill() {
	v.t.Helper()
	moved := eval[string](v, `new Promise(done => {
		let moved = '';
		const note = s => moved += ' ' + (s.node?.outerHTML ?? s.node?.data)?.slice(0, 60) + ' by '
			+ [s.currentRect.x - s.previousRect.x, s.currentRect.y - s.previousRect.y];
		new PerformanceObserver(list => list.getEntries().forEach(e => e.sources.forEach(note)))
			.observe({ type: 'layout-shift', buffered: true });
		setTimeout(() => done(moved && location.pathname + moved), 1200); // a countdown ticks once
	})`)
	if moved != "" {
		v.t.Errorf("layout shift on the %s: %s", v.screen.name, moved)
	}
}

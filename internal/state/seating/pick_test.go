package seating

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// These tests describe venues as ASCII drawings. Each character is a seat, each line is a row, and an empty line starts
// a new section:
//
// 	.  available            h p s b  held, in payment, sold, blocked
// 	o  held by the buyer    a        available, of allocation 1
// 	*  selected, or chosen by the picker
//
// Rows are in the first price tier (index 0). The prefix "2" puts a row in the second tier (index 1).

// drawn is a test inventory built from an ASCII drawing of the seats.
type drawn struct {
	inv   *Inventory
	spec  *eventspec.Spec
	lines []string
	own   []holdfast.SeatIndex
}

func inventoryFromDrawing(tb testing.TB, lines ...string) *drawn {
	tb.Helper()
	d := &drawn{
		lines: lines,
		spec:  &eventspec.Spec{Name: "play", Currency: "eur", Tiers: []eventspec.Tier{{Name: "near"}, {Name: "far"}}},
	}
	apart := eventspec.Allocation{Name: "apart"}
	d.spec.Sections = []eventspec.Section{{Name: "section 0", Tier: eventspec.TierOf(0)}}
	for _, line := range lines {
		section := &d.spec.Sections[len(d.spec.Sections)-1]
		if line == "" {
			d.spec.Sections = append(d.spec.Sections, eventspec.Section{
				Name: fmt.Sprint("section ", len(d.spec.Sections)),
				Tier: eventspec.TierOf(0),
			})
			continue
		}
		seats := strings.TrimPrefix(line, "2")
		row := eventspec.Row{Label: fmt.Sprint(len(section.Rows)), First: 1, Seats: uint16(len(seats))}
		if seats != line {
			row.Tier = eventspec.TierOf(1)
		}
		for i, mark := range seats {
			if mark == 'a' {
				apart.Spans = append(apart.Spans, eventspec.Span{
					Section: holdfast.SectionIndex(len(d.spec.Sections) - 1),
					Row:     uint16(len(section.Rows)),
					First:   uint32(i),
					Last:    uint32(i),
				})
			}
		}
		section.Rows = append(section.Rows, row)
	}
	d.spec.Allocations = []eventspec.Allocation{apart}
	d.inv = newInventory(tb, d.spec)
	for u, mark := range d.marks() {
		if i := strings.IndexRune("hpsb", mark); i >= 0 {
			putInState(d.inv, holdfast.SeatIndex(u),
				[]holdfast.SeatState{holdfast.Held, holdfast.Paying, holdfast.Sold, holdfast.Blocked}[i], 7)
		}
		if mark == 'o' {
			putInState(d.inv, holdfast.SeatIndex(u), holdfast.Held, 8)
			d.own = append(d.own, holdfast.SeatIndex(u))
		}
	}
	return d
}

// marks returns the drawing as one string, with one character per unit.
func (d *drawn) marks() string { return marks(d.lines) }

func marks(lines []string) string { return strings.ReplaceAll(strings.Join(lines, ""), "2", "") }

// starred returns the units that a drawing marks with *.
func starred(lines ...string) (units []holdfast.SeatIndex) {
	for u, mark := range marks(lines) {
		if mark == '*' {
			units = append(units, holdfast.SeatIndex(u))
		}
	}
	return units
}

// with returns the lines of the ASCII seat map, with the given units marked by *.
func (d *drawn) with(units []holdfast.SeatIndex) []string {
	var lines []string
	u := holdfast.SeatIndex(0)
	for _, line := range d.lines {
		var b strings.Builder
		for _, mark := range line {
			if mark != '2' {
				if slices.Contains(units, u) {
					mark = '*'
				}
				u++
			}
			b.WriteRune(mark)
		}
		lines = append(lines, b.String())
	}
	return lines
}

func TestBestSeats(t *testing.T) {
	any := command.SeatSelection{
		Kind:     command.SelectBest,
		Section:  holdfast.AnySection,
		Tier:     holdfast.AnyTier,
		Adjacent: true,
	}
	in := func(s holdfast.SectionIndex) command.SeatSelection {
		sel := any
		sel.Section = s
		return sel
	}
	far := any
	far.Tier = 1
	apart := any
	apart.Adjacent = false
	for _, c := range []struct {
		rule string
		want command.SeatSelection
		n    uint8
		rows []string
		get  []string // expected result: the rows with * at the picked seats, or the name of a refusal
	}{
		{"the front row, in the middle", any, 2, []string{"......", "......"}, []string{"..**..", "......"}},
		{"at equal distance, the lower number", any, 1, []string{"......"}, []string{"..*..."}},
		{"an odd number in an even row", any, 3, []string{"......"}, []string{".***.."}},
		{"the first row with a long enough run", any, 3, []string{"..s..s", "h.h.h.", ".b...."}, []string{"..s..s", "h.h.h.", ".b***."}},
		{"the run nearest the middle", any, 2, []string{"..ss....ss"}, []string{"..ss**..ss"}},
		{"a distant run when the near ones are too short", any, 3, []string{"...s.s..s"}, []string{"***s.s..s"}},
		{"seats of another allocation end a run", any, 2, []string{"..a..", ".a.a."}, []string{"**a..", ".a.a."}},
		{"sections in the order of the description", any, 2, []string{"s.s", "", "....", "", "...."}, []string{"s.s", "", ".**.", "", "...."}},
		{"the named section only", in(2), 2, []string{"....", "", "....", "", "...."}, []string{"....", "", "....", "", ".**."}},
		{"the named tier only", far, 2, []string{"....", "2....", "...."}, []string{"....", "2.**.", "...."}},
		{"any tier: the first row that fits", any, 4, []string{"..s.", "2.....", "....."}, []string{"..s.", "2****.", "....."}},
		{"adjacent if possible, even if not required", apart, 3, []string{"..s.", "...."}, []string{"..s.", "***."}},
		{"the longest run first, then the rest", apart, 4, []string{".s..s", ".s.s.", "s..ss"}, []string{".s**s", ".s.s.", "s**ss"}},
		{"the longest run first, whole, then one seat", apart, 3, []string{"s.s", "..s"}, []string{"s*s", "**s"}},
		{"adjacent seats may become available", any, 2, []string{".h.", "s.s"}, []string{holdfast.NotEnough.String()}},
		{"adjacent seats cannot become available", any, 2, []string{".s.", "s.s"}, []string{holdfast.SoldOut.String()}},
		{"seats in payment may become available", apart, 3, []string{".p.s"}, []string{holdfast.NotEnough.String()}},
		{"too few even if all become available", apart, 4, []string{".p.s"}, []string{holdfast.SoldOut.String()}},
		{"blocked seats and other allocations cannot become available", apart, 3, []string{".b.a"}, []string{holdfast.SoldOut.String()}},
		{"held seats in other sections do not count", in(1), 2, []string{".hh.", "", ".s"}, []string{holdfast.SoldOut.String()}},
		{"own seats count as available", any, 3, []string{"h.oos", "....h"}, []string{"h***s", "....h"}},
		{"own seats join an available run", any, 3, []string{".oos"}, []string{"***s"}},
		{"own seats do not count as seats that may become available", any, 3, []string{"oos."}, []string{holdfast.SoldOut.String()}},
		{"own seats are not counted twice", any, 4, []string{".oos"}, []string{holdfast.SoldOut.String()}},
	} {
		t.Run(c.rule, func(t *testing.T) {
			d := inventoryFromDrawing(t, c.rows...)
			c.want.Count = c.n
			var got Picker
			o := got.Pick(d.inv, &Request{Selections: []command.SeatSelection{c.want}, CurrentUnits: d.own})
			if drawing := d.with(got.Units); o == holdfast.OK && !slices.Equal(drawing, c.get) {
				t.Errorf("got\n%s\nwant\n%s", strings.Join(drawing, "\n"), strings.Join(c.get, "\n"))
			} else if o != holdfast.OK && o.String() != c.get[0] {
				t.Errorf("got %s, want %s", o, strings.Join(c.get, "\n"))
			}
			d.inv.check(t)
		})
	}
}

// TestRefusalsAndAlternatives requests seats that are unavailable. Each case has a drawing of the venue (rows), and
// three more drawings in which * marks the requested, the unavailable and the suggested seats.
func TestRefusalsAndAlternatives(t *testing.T) {
	const (
		notForYou = holdfast.SeatRestricted
		sold      = holdfast.SeatSold
		paying    = holdfast.SeatInPayment
		held      = holdfast.SeatHeld
	)
	for _, c := range []struct {
		rule                              string
		rows                              []string
		requested, unavailable, suggested []string
		outcome                           holdfast.Outcome
	}{
		{"the nearest seats in the row", []string{".......hh..."}, []string{".......**..."}, []string{".......**..."}, []string{".....**hh..."}, held},
		{"one of two is unavailable: near both", []string{"...h...."}, []string{"..**...."}, []string{"...*...."}, []string{".**h...."}, held},
		{"the same row before a nearer seat in another", []string{"........h", "........."}, []string{"........*", "........."}, []string{"........*", "........."}, []string{".......*h", "........."}, held},
		{"the row in front before the one behind", []string{"...", "ppp", "..."}, []string{"...", ".*.", "..."}, []string{"...", ".*.", "..."}, []string{".*.", "ppp", "..."}, paying},
		{"the nearest row", []string{"....", "s..s", "hhhh", ".s.s", "...."}, []string{"....", "s..s", "**hh", ".s.s", "...."}, []string{"....", "s..s", "**hh", ".s.s", "...."}, []string{"....", "s**s", "hhhh", ".s.s", "...."}, held},
		{"only a row of the same tier", []string{"ss", "2..", ".."}, []string{"**", "2..", ".."}, []string{"**", "2..", ".."}, []string{"ss", "2..", "**"}, sold},
		{"not in another section", []string{"ss", "", ".."}, []string{"**", "", ".."}, []string{"**", "", ".."}, nil, sold},
		{"as many seats as were named in all rows", []string{"s....", "....."}, []string{"*....", "*...."}, []string{"*....", "....."}, []string{"s**..", "....."}, sold},
		{"all unavailable seats, and the first reason", []string{"hpsba."}, []string{"******"}, []string{"*****."}, nil, notForYou},
		{"sold has precedence over in payment", []string{"hps..."}, []string{"***..."}, []string{"***..."}, []string{"hps***"}, sold},
		{"in payment has precedence over held", []string{"hp...."}, []string{"**...."}, []string{"**...."}, []string{"hp**.."}, paying},
		{"a blocked seat is restricted", []string{"b.."}, []string{"*.."}, []string{"*.."}, []string{"b*."}, notForYou},
		{"an available seat of another allocation is restricted", []string{"a.."}, []string{"*.."}, []string{"*.."}, []string{"a*."}, notForYou},
		{"own seats are neither unavailable nor suggested", []string{"ooh..."}, []string{".**..."}, []string{"..*..."}, []string{"ooh**."}, held},
	} {
		t.Run(c.rule, func(t *testing.T) {
			d := inventoryFromDrawing(t, c.rows...)
			req := &Request{
				CurrentUnits: d.own,
				Selections:   []command.SeatSelection{{Kind: command.SelectSeats, Seats: starred(c.requested...)}},
			}
			var got Picker
			if o := got.Pick(d.inv, req); o != c.outcome {
				t.Errorf("got %s, want %s", o, c.outcome)
			}
			got.Explain(d.inv, req, c.outcome)
			if want := starred(c.unavailable...); !slices.Equal(got.Unavailable, want) {
				t.Errorf("unavailable %v, want %v", got.Unavailable, want)
			}
			if want := starred(c.suggested...); !slices.Equal(got.Alternatives, want) {
				t.Errorf("alternatives %v, want %v", got.Alternatives, want)
			}
			d.inv.check(t)
		})
	}
}

// TestSelectionsDoNotOverlap: a request with several selections never gets the same seat twice. Explicitly requested
// seats are picked first, and then the other selections in order.
func TestSelectionsDoNotOverlap(t *testing.T) {
	d := inventoryFromDrawing(t, "......")
	best := command.SeatSelection{
		Kind:     command.SelectBest,
		Section:  holdfast.AnySection,
		Tier:     holdfast.AnyTier,
		Count:    2,
		Adjacent: true,
	}
	var got Picker
	o := got.Pick(d.inv, &Request{
		Selections: []command.SeatSelection{
			best,
			{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{3}},
			best,
		},
	})
	if want := []holdfast.SeatIndex{3, 1, 2, 4, 5}; o != holdfast.OK || !slices.Equal(got.Units, want) {
		t.Errorf("%s, %v; want %v", o, got.Units, want)
	}
	o = got.Pick(d.inv, &Request{Selections: []command.SeatSelection{best, best, best, best}})
	if o != holdfast.SoldOut || len(got.Units) != 0 {
		t.Errorf("%s, %v; four pairs do not fit in six seats; want o = %v, len(got.Units) = 0",
			o, got.Units, holdfast.SoldOut)
	}
	d.inv.check(t)
}

func TestGeneralAdmissionPicksTheFirstPlaces(t *testing.T) {
	spec := &eventspec.Spec{Name: "festival", Currency: "eur", Tiers: []eventspec.Tier{{Name: "day"}},
		Sections: []eventspec.Section{{Name: "field", Tier: eventspec.TierOf(0), Capacity: 6}}}
	inv := newInventory(t, spec)
	putInState(inv, 1, holdfast.Sold, 7)
	putInState(inv, 4, holdfast.Held, 7)
	for _, c := range []struct {
		n       uint8
		outcome holdfast.Outcome
		units   []holdfast.SeatIndex
	}{{1, holdfast.OK, []holdfast.SeatIndex{0}}, {4, holdfast.OK, []holdfast.SeatIndex{0, 2, 3, 5}}, {5, holdfast.NotEnough, nil}, {6, holdfast.SoldOut, nil}} {
		var got Picker
		o := got.Pick(inv, &Request{Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: c.n}}})
		if o != c.outcome || !slices.Equal(got.Units, c.units) {
			t.Errorf("%d units: %s, %v; want %s, %v", c.n, o, got.Units, c.outcome, c.units)
		}
	}

	// General-admission tickets can also be requested by index. If one is unavailable, the picker suggests other available
	// units of the section.
	var got Picker
	req := &Request{Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{1, 2}}}}
	got.Explain(inv, req, got.Pick(inv, req))
	if want := []holdfast.SeatIndex{0, 2}; !slices.Equal(got.Alternatives, want) {
		t.Errorf("alternatives %v, want %v", got.Alternatives, want)
	}
}

// TestPickAllocatesNothing checks that a reused Picker allocates no memory, for several kinds of selection.
func TestPickAllocatesNothing(t *testing.T) {
	inv := newInventory(t, stadium(3, 200))
	inv.hold(scattered(3))
	asks := []*Request{bestOf(2, true), bestOf(7, false), bestOf(64, true), wishFor(3, 2, 0), wishFor(20, 1, 2)}
	for u := range holdfast.SeatIndex(100) {
		asks = append(asks, &Request{
			NoOrphans:  true,
			Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{u, u + 1}}},
		})
	}
	var c Picker
	all := func() {
		for _, req := range asks {
			c.Explain(inv, req, c.Pick(inv, req))
		}
	}
	all()
	if n := testing.AllocsPerRun(3, all); n > 0 {
		t.Errorf("%v allocations, want at most 0", n)
	}
}

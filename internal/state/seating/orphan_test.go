package seating

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// TestOrphanRule checks that a buyer cannot leave an isolated available seat if another choice in the same row avoids it.
// Each case draws the rows as explained in pick_test.go. An asterisk marks the buyer's choice in the field "named", and
// the suggested alternative in the field "instead". If the choice is allowed, "instead" is nil.
func TestOrphanRule(t *testing.T) {
	for _, c := range []struct {
		rule           string
		rows           []string
		named, instead []string
	}{
		{"no seat is orphaned", []string{"......"}, []string{"**...."}, nil},
		{"orphan at the end of the row", []string{"......"}, []string{".**..."}, []string{"**...."}},
		{"orphans at both ends", []string{"......"}, []string{".****."}, []string{"****.."}},
		{"orphan beside a taken seat", []string{"h......."}, []string{"..**...."}, []string{"h**....."}},
		{"orphan beside a blocked seat", []string{"b......."}, []string{"..**...."}, []string{"b**....."}},
		{"orphan between two named seats", []string{"......"}, []string{"*.*..."}, []string{"**...."}},
		{"two available seats between the named ones", []string{"......"}, []string{"*..*.."}, nil},
		{"a seat that was single before is no new orphan", []string{".s...."}, []string{"..**.."}, nil},
		{"allowed if every choice orphans a seat", []string{"s...s"}, []string{".**.."}, nil},
		{"refused if another part of the row avoids orphans", []string{"...s..s"}, []string{"**....."}, []string{"...s**s"}},
		{"other rows do not count as an alternative", []string{"...", "...."}, []string{"**.", "...."}, nil},
		{"one of three seats: the middle orphans two, an end none", []string{"s...s"}, []string{"..*.."}, []string{"s*..s"}},
		{"one of two seats always orphans the other", []string{"s..s"}, []string{".*.."}, nil},
		{"an available seat of another allocation counts as a neighbour", []string{"a......."}, []string{"..**...."}, nil},
		{"an available seat of another allocation must not be orphaned", []string{"sa......"}, []string{"..**...."}, []string{"sa.**..."}},
		{"suggested seats have the same allocation", []string{"...aa"}, []string{".**.."}, []string{"**..."}},
		{"the buyer's own seats count as available", []string{"oo..s"}, []string{".**.."}, []string{"**..."}},
		{"the buyer keeps their own seats", []string{"oo...s"}, []string{"***..."}, nil},
		{"two rows, one with an orphan: suggestions for both", []string{"....", "......"}, []string{"**..", ".**..."}, []string{"**..", "**...."}},
	} {
		t.Run(c.rule, func(t *testing.T) {
			d := inventoryFromDrawing(t, c.rows...)
			req := &Request{
				CurrentUnits: d.own,
				NoOrphans:    true,
				Selections:   []command.SeatSelection{{Kind: command.SelectSeats, Seats: starred(c.named...)}},
			}
			want := holdfast.OK
			if c.instead != nil {
				want = holdfast.SeatOrphaned
			}
			var got Picker
			o := got.Pick(d.inv, req)
			if o != want {
				t.Fatalf("got %s, want %s", o, want)
			}
			got.Explain(d.inv, req, o)
			if want := starred(c.instead...); !slices.Equal(got.Alternatives, want) {
				t.Errorf("suggested %v, want %v", got.Alternatives, want)
			}
			if o != holdfast.OK {
				again := &Request{
					CurrentUnits: d.own,
					NoOrphans:    true,
					Selections:   []command.SeatSelection{{Kind: command.SelectSeats, Seats: got.Alternatives}},
				}
				if o := new(Picker).Pick(d.inv, again); o != holdfast.OK {
					t.Errorf("the suggested seats are refused: %s, want %v", o, holdfast.OK)
				}
			}
			req.NoOrphans = false
			if o := got.Pick(d.inv, req); o != holdfast.OK {
				t.Errorf("without the rule: %s, want %v", o, holdfast.OK)
			}
			d.inv.check(t)
		})
	}
}

func TestBestSeatsAvoidOrphans(t *testing.T) {
	for _, c := range []struct {
		rule       string
		rows, best []string
		n          uint8
	}{
		{"away from the middle", []string{"......."}, []string{"*****.."}, 5},
		{"at equal distance, the lower number", []string{"....."}, []string{"**..."}, 2},
		{"in another available run of the row", []string{"..s...s"}, []string{"**s...s"}, 2},
		{"but not in another row", []string{"...", "...."}, []string{"**.", "...."}, 2},
	} {
		t.Run(c.rule, func(t *testing.T) {
			d := inventoryFromDrawing(t, c.rows...)
			req := bestOf(c.n, true)
			var got Picker
			if o := got.Pick(d.inv, req); o != holdfast.OK {
				t.Fatalf("got %v, want %v", o, holdfast.OK)
			}
			if want := starred(c.best...); !slices.Equal(got.Units, want) {
				t.Errorf("chose %v, want %v", got.Units, want)
			}
		})
	}
}

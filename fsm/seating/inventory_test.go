package seating

import (
	"errors"
	"runtime"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/invariant"
	"pgregory.net/rapid"
)

// TestMovePanicsOnUnexpectedState checks that Transition panics on state changes that only a buggy caller would
// request.
func TestMovePanicsOnUnexpectedState(t *testing.T) {
	const free, held, paying, sold, blocked = holdfast.Free, holdfast.Held, holdfast.Paying, holdfast.Sold, holdfast.Blocked
	for _, c := range []struct {
		what     string
		is       holdfast.SeatState // the seat's actual state; unless free or blocked, it belongs to hold 7
		from, to holdfast.SeatState
		owner    uint32
	}{
		{"a held seat is held again", held, free, held, 8},
		{"a seat of another hold is sold", held, held, sold, 8},
		{"a seat of another hold is freed", held, held, free, 8},
		{"a seat in payment is moved as if held", paying, held, sold, 7},
		{"a sold seat is held again", sold, sold, held, 7},
		{"a free seat is sold without a hold", free, free, sold, 7},
		{"a free seat goes into payment without a hold", free, free, paying, 7},
		{"a held seat is blocked", held, held, blocked, 7},
		{"a blocked seat is held", blocked, blocked, held, 7},
		{"a seat is held without an owner", free, free, held, 0},
		{"a seat is blocked with an owner", free, free, blocked, 7},
		{"a free seat is freed", free, free, free, 0},
		{"an owner number above the maximum", free, free, held, ownerMax + 1},
	} {
		t.Run(c.what, func(t *testing.T) {
			v := newInventory(t, stadium(1, 1))
			bring(v, 5, c.is, 7)
			defer func() {
				err, _ := recover().(error)
				if bug := (*invariant.Error)(nil); !errors.As(err, &bug) {
					t.Errorf("no assertion failed: %v", err)
				}
			}()
			v.Transition(5, c.from, c.to, c.owner)
		})
	}
}

// bring puts a free unit into the given state, using only valid transitions.
func bring(v *Inventory, u holdfast.SeatIndex, to holdfast.SeatState, owner uint32) {
	switch to {
	case holdfast.Free:
	case holdfast.Blocked:
		v.Transition(u, holdfast.Free, holdfast.Blocked, 0)
	default:
		v.Transition(u, holdfast.Free, holdfast.Held, owner)
		if to != holdfast.Held {
			v.Transition(u, holdfast.Held, to, owner)
		}
	}
}

func TestCountersEqualARecount(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		spec := drawSpec(t)
		v, h := newInventory(t, spec), newPlainHouse(spec)
		for range rapid.IntRange(0, 8).Draw(t, "moves") {
			moveAbout(t, v, h)
		}
		var total Counts
		sections, tiers, allocations := make([]Counts, len(spec.Sections)), make([]Counts, len(spec.Tiers)), make([]Counts, 1+len(spec.Allocations))
		for u, at := range h.units {
			s := h.state[u]
			total[s]++
			sections[at.section][s]++
			tiers[at.tier][s]++
			allocations[at.allocation][s]++
		}
		if v.Total() != total || !slices.Equal(v.BySection(), sections) || !slices.Equal(v.ByTier(), tiers) || !slices.Equal(v.ByAllocation(), allocations) {
			t.Fatalf("%v %v %v %v; recounted %v %v %v %v", v.Total(), v.BySection(), v.ByTier(), v.ByAllocation(), total, sections, tiers, allocations)
		}
	})
}

func TestLinksFollowTheUnitsOfAHold(t *testing.T) {
	v := newInventory(t, stadium(1, 1))
	follow := func(first holdfast.SeatIndex) (units []holdfast.SeatIndex) {
		for u := first; int(u) < v.Len(); u = v.Next(u) {
			units = append(units, u)
		}
		return units
	}
	units := []holdfast.SeatIndex{7, 3, 0, 12}
	for _, u := range units {
		v.Transition(u, holdfast.Free, holdfast.Held, 1)
	}
	v.Link(units)
	if got := follow(7); !slices.Equal(got, units) {
		t.Errorf("followed %v, want %v", got, units)
	}
	swapped := []holdfast.SeatIndex{12, 7}
	for _, u := range []holdfast.SeatIndex{3, 0} {
		v.Transition(u, holdfast.Held, holdfast.Free, 1)
	}
	v.Link(swapped)
	if got := follow(12); !slices.Equal(got, swapped) {
		t.Errorf("after a swap followed %v, want %v", got, swapped)
	}
	v.check(t)
}

func TestFrozenInventoryDoesNotChange(t *testing.T) {
	v := newInventory(t, stadium(1, 100))
	v.hold(scattered(3))
	before, l := v.AppendStates(nil), &container.Pin{}
	frozen := v.Freeze(l)
	v.hold(scattered(2))
	v.setGeometry(newGeometry(stadium(2, 100), v.geometry, nil))
	if got := frozen.AppendStates(nil); !slices.Equal(got, before) {
		t.Error("the state view changed")
	}
	if frozen.Owner(0) == v.Owner(0) && frozen.Len() == v.Len() {
		t.Error("the inventory did not change")
	}
	l.Release()
}

func TestCheckFindsEveryDamage(t *testing.T) {
	for what, damage := range map[string]func(v *Inventory){
		"a bit of a state flips in memory":          func(v *Inventory) { v.units.Edit(3).packed ^= 1 },
		"an unknown state":                          func(v *Inventory) { v.units.Edit(3).packed = 6 },
		"a held seat loses its owner":               func(v *Inventory) { v.units.Edit(1).packed = pack(holdfast.Held, 0) },
		"a free seat has an owner":                  func(v *Inventory) { v.units.Edit(3).packed = 9 << stateBits },
		"a free seat is in a chain":                 func(v *Inventory) { v.units.Edit(3).next = 2 },
		"a free seat is missing from the index":     func(v *Inventory) { v.free.clear(3) },
		"a held seat is in the index of free seats": func(v *Inventory) { v.free.set(1) },
		"a bound is too low for its row":            func(v *Inventory) { v.free.segmentMax[0] = 1 },
		"a bound is too low for a block":            func(v *Inventory) { v.free.groupMax[0] = 1 },
		"a bound is too low for a class":            func(v *Inventory) { v.free.zoneMax[0] = 1 },
		"a counter is wrong":                        func(v *Inventory) { v.zoneCounts[0][holdfast.Sold]++ },
		"a unit is missing":                         func(v *Inventory) { v.units = container.Array[unit]{} },
	} {
		v := newInventory(t, stadium(1, 1))
		v.Transition(1, holdfast.Free, holdfast.Held, 7)
		v.check(t)
		damage(v)
		if len(v.Check()) == 0 {
			t.Errorf("not detected: %s", what)
		}
	}
}

// TestAMillionUnitsFitIn15MB measures the memory for the units of one event, without its holds.
func TestAMillionUnitsFitIn15MB(t *testing.T) {
	spec := stadium(10, 5000)
	sponsor := command.Allocation{Name: "sponsor"}
	for s := range spec.Sections {
		for r := range uint16(1000) {
			sponsor.Spans = append(sponsor.Spans, command.Span{Section: holdfast.SectionIndex(s), Row: r, First: 4, Last: 9})
		}
	}
	spec.Allocations = append(spec.Allocations, sponsor)
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before := heap()
	v := newInventory(t, spec)
	v.hold(scattered(2))
	if got := heap() - before; v.Len() != 1_000_000 || got > 15_000_000 {
		t.Errorf("%d units cost %d bytes", v.Len(), got)
	} else {
		t.Logf("%d units cost %d bytes", v.Len(), got)
	}
	runtime.KeepAlive(v)
	runtime.KeepAlive(spec)
}

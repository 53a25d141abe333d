package seatwish_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
)

func TestEachLimitOfAWishIsExact(t *testing.T) {
	const most = holdfast.UnitsPerHoldMax
	lastSection := int(holdfast.AnySection) - 1
	for _, c := range []struct {
		good, bad seatwish.Wish
		says      string
	}{
		{seatwish.Wish{Count: 1}, seatwish.Wish{}, "the count"},
		{seatwish.Wish{Count: most}, seatwish.Wish{Count: most + 1}, "the count"},
		{seatwish.Wish{Count: 2}, seatwish.Wish{Count: 2, Wheelchairs: -1}, "wheelchair"},
		{seatwish.Wish{Count: 2, Wheelchairs: 2}, seatwish.Wish{Count: 2, Wheelchairs: 3}, "wheelchair"},
		{seatwish.Wish{Count: 1}, seatwish.Wish{Count: 1, PriceMaxMinor: -1}, "price"},
		{seatwish.Wish{Count: 1, Sections: make([]int, 7)}, seatwish.Wish{Count: 1, Sections: make([]int, 8)}, "8 sections"},
		{seatwish.Wish{Count: 1, Sections: []int{0}}, seatwish.Wish{Count: 1, Sections: []int{-1}}, "no section"},
		{seatwish.Wish{Count: 1, Sections: []int{lastSection}}, seatwish.Wish{Count: 1, Sections: []int{lastSection + 1}},
			"no section"},
		{seatwish.Wish{Count: 1, Dates: strings.Fields("a b c d e f g")},
			seatwish.Wish{Count: 1, Dates: strings.Fields("a b c d e f g h")}, "at most 7 dates"},
	} {
		if _, err := c.good.Selections(); err != nil {
			t.Errorf("%+v: %v", c.good, err)
		}
		if _, err := c.bad.Selections(); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%+v: %v, want an error about %q", c.bad, err, c.says)
		}
	}
}

func TestAnywhereComesAfterTheNamedSections(t *testing.T) {
	for _, c := range []struct {
		wish seatwish.Wish
		want []holdfast.SectionIndex
	}{
		{seatwish.Wish{Sections: []int{2, 0}, OrAnywhere: true}, []holdfast.SectionIndex{2, 0, holdfast.AnySection}},
		{seatwish.Wish{Sections: []int{2, 0}}, []holdfast.SectionIndex{2, 0}},
		{seatwish.Wish{OrAnywhere: true}, nil},
	} {
		c.wish.Count = 3
		var want client.IndexSelections
		want.AddWish(client.IndexWish{Count: 3, Sections: c.want})
		got, err := c.wish.Selections()
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v gives %+v, %v, want %+v", c.wish, got, err, want)
		}
	}
}

func TestWishSurvivesItsText(t *testing.T) {
	spec := &eventspec.Spec{Sections: make([]eventspec.Section, 3)}
	for _, wish := range []seatwish.Wish{
		{Count: 1, Sections: []int{}},
		{Count: 4, Wheelchairs: 1, AllowSplit: true, PriceMaxMinor: 4500, Sections: []int{2, 0}},
		{Count: 2, OrAnywhere: true, Sections: []int{1}},
	} {
		if got := seatwish.Parse(wish.Text(), spec); got == nil || !reflect.DeepEqual(*got, wish) {
			t.Errorf("%+v comes back as %+v", wish, got)
		}
	}
	for _, text := range []string{"", "2.0.0.0", "2.0.0.x.0", "0.0.0.0.0", "2.0.0.0.0.3"} {
		if got := seatwish.Parse(text, spec); got != nil {
			t.Errorf("%q is read as %+v", text, got)
		}
	}
}

func TestChoiceIsAWishForThoseTickets(t *testing.T) {
	choices := seatwish.Choices([]holdfast.WishChoice{
		{Count: 2, Section: 1, Adjacent: true, PriceMinor: 3000},
		{Count: 3, Wheelchairs: 1, Section: holdfast.AnySection, PriceMinor: 2000},
	})
	want := []seatwish.Choice{
		{PriceMinor: 3000, Wish: seatwish.Wish{Count: 2, PriceMaxMinor: 3000, Sections: []int{1}}},
		{PriceMinor: 2000, Wish: seatwish.Wish{Count: 3, Wheelchairs: 1, AllowSplit: true, PriceMaxMinor: 2000}},
	}
	if !reflect.DeepEqual(choices, want) {
		t.Errorf("got %+v, want %+v", choices, want)
	}
}

package present

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// wishTicketsMax limits the numbers that the form for a wish offers.
const wishTicketsMax = 10

// WishForm returns the form for a wish that can name these dates. It has the values of saved, or the defaults if that is nil.
func WishForm(p *server.PageRequest, dates []*eventcache.Event, saved *seatwish.Wish) page.WishForm {
	spec := &p.View.Event.Spec
	f := page.WishForm{
		Sections:   Sections(p),
		TicketsMax: min(SeatsPerHold(p), wishTicketsMax),
		OrAnywhere: true,
	}
	var accessible []eventspec.Span
	if spec.Accessible.Allocation != holdfast.Public {
		accessible = spec.Allocations[spec.Accessible.Allocation-1].Spans
		f.WheelchairsMax = min(int(cmp.Or(spec.Accessible.SpacesPerOrder, eventspec.SpacesPerOrderDefault)),
			f.TicketsMax)
	}
	f.Sections = slices.DeleteFunc(f.Sections, func(s page.Section) bool { // none of its seats is on offer
		return p.View.Sections[s.Index].Blocked == s.Total &&
			!slices.ContainsFunc(accessible, func(span eventspec.Span) bool { return span.Section == s.Index })
	})
	f.Seated = slices.ContainsFunc(f.Sections, func(s page.Section) bool { return !s.General })
	f.Count = min(2, f.TicketsMax)
	f.Preferred = [...]int{-1, -1, -1}
	f.Dates = wishDates(p, dates)
	f.OrAnyDate = true
	f.ByKind = !f.Seated && len(f.Sections) > 1
	f.Counts = map[holdfast.SectionIndex]int{}
	if saved != nil {
		f.OrAnyDate = saved.OrAnyDate
		copy(f.PreferredDates[:], saved.Dates)
		for _, kind := range saved.Tickets {
			f.Counts[holdfast.SectionIndex(kind.Section)] = kind.Count
		}
		f.Saved = true
		f.Count = saved.Count
		f.Wheelchairs = saved.Wheelchairs
		f.AllowSplit = saved.AllowSplit
		f.PriceMaxMinor = saved.PriceMaxMinor
		f.OrAnywhere = saved.OrAnywhere
		copy(f.Preferred[:], saved.Sections)
	}
	prices := []int64{0, f.PriceMaxMinor} // the saved price stays on offer when the event's prices change
	for _, tier := range Tiers(p) {
		prices = append(prices, tier.Price.AmountMinor)
	}
	slices.Sort(prices)
	for _, minor := range slices.Compact(prices)[1:] {
		f.Prices = append(f.Prices, Money(p, minor))
	}
	return f
}

// wishDates returns those dates that are to come. Each has the name of its venue, unless all have the same.
func wishDates(p *server.PageRequest, dates []*eventcache.Event) (heads []page.EventHead) {
	travels := slices.ContainsFunc(dates, func(date *eventcache.Event) bool {
		return date.Spec().Details.Venue.Name != dates[0].Spec().Details.Venue.Name
	})
	for _, date := range dates {
		head := page.EventHead{Name: date.Ref.Name, When: EventHeadOf(p, date.Spec()).When}
		if travels {
			head.Where = date.Spec().Details.Venue.Name
		}
		if !date.Settings().IsPast() {
			heads = append(heads, head)
		}
	}
	return heads
}

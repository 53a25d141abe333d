package present

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// wishTicketsMax limits the numbers that the form for a wish offers, unless the saved wish has a higher one.
const wishTicketsMax = 10

// WishForm returns the form for a wish that can name these dates. It has the values of saved, or the defaults if that is nil.
func WishForm(p *server.PageRequest, dates []*eventcache.Event, saved *seatwish.Wish) page.WishForm {
	f := page.WishForm{TicketsMax: min(SeatsPerHold(p), wishTicketsMax), OrAnywhere: true, Preferred: [...]int{-1, -1, -1},
		Counts: map[holdfast.SectionIndex]int{}}
	f.Count = min(2, f.TicketsMax)
	var views []eventcache.View // of the dates that are to come
	for _, date := range dates {
		if !date.Settings().IsPast() {
			views = append(views, date.Summary(p.Now()))
		}
	}
	addWishDates(p, &f, views)
	f.OrAnyDate = !f.Travels
	if f.Travels {
		f.PreferredDates[0] = p.Event.Ref.Name
	}
	if len(views) == 0 {
		views = append(views, p.View)
	}
	addWishSections(p, &f, views)
	if saved != nil {
		f.OrAnyDate = saved.OrAnyDate
		f.PreferredDates = [3]string{}
		copy(f.PreferredDates[:], saved.Dates)
		highest := max(f.TicketsMax, saved.Count)
		for _, kind := range saved.Tickets {
			f.Counts[holdfast.SectionIndex(kind.Section)] = kind.Count
			highest = max(highest, kind.Count)
		}
		f.TicketsMax = min(highest, SeatsPerHold(p))
		f.Saved = true
		f.Count = saved.Count
		f.Wheelchairs = saved.Wheelchairs
		f.AllowSplit = saved.AllowSplit
		f.PriceMaxMinor = saved.PriceMaxMinor
		f.OrAnywhere = saved.OrAnywhere
		copy(f.Preferred[:], saved.Sections)
	}
	prices := []int64{0, f.PriceMaxMinor} // the saved price stays on offer when the event's prices change
	for _, v := range views {
		for tier := range holdfast.TierIndex(len(v.Event.Spec.Tiers)) {
			if v.Geometry.OnSale.Has(tier) {
				prices = append(prices, v.Event.FullPrice(tier, 0).AmountMinor)
			}
		}
	}
	slices.Sort(prices)
	for _, minor := range slices.Compact(prices)[1:] {
		f.Prices = append(f.Prices, Money(p, minor))
	}
	return f
}

func addWishDates(p *server.PageRequest, f *page.WishForm, dates []eventcache.View) {
	venuesDiffer := false
	for i := range dates {
		event := dates[i].Event
		first := dates[0].Event
		head := EventHeadOf(p, &event.Spec)
		date := page.WishDate{Name: event.Name, When: head.Label(), Venue: head.Venue}
		date.From, date.To = PriceRange(event, dates[i].Geometry.OnSale)
		f.Dates = append(f.Dates, date)
		venuesDiffer = venuesDiffer || event.Spec.Details.Venue != first.Spec.Details.Venue
		f.Travels = f.Travels || !eventinfo.SamePlace(&event.Spec, &first.Spec)
		f.DatesDiffer = f.DatesDiffer || venuesDiffer || !slices.Equal(event.FullPrices, first.FullPrices)
	}
	for i := range f.Dates {
		if !venuesDiffer {
			f.Dates[i].Venue = ""
		}
	}
}

// addWishSections offers the sections that all dates have, and wheelchair spaces if any date has some.
func addWishSections(p *server.PageRequest, f *page.WishForm, dates []eventcache.View) {
	spec := &p.View.Event.Spec
	var accessible []eventspec.Span
	if spec.Accessible.Allocation != holdfast.Public {
		accessible = spec.Allocations[spec.Accessible.Allocation-1].Spans
	}
	f.Sections = slices.DeleteFunc(Sections(p), func(s page.Section) bool { // none of its seats is on offer
		return p.View.Sections[s.Index].Blocked == s.Total &&
			!slices.ContainsFunc(accessible, func(span eventspec.Span) bool { return span.Section == s.Index })
	})
	f.Seated = slices.ContainsFunc(f.Sections, func(s page.Section) bool { return !s.General })
	own := len(f.Sections)
	untranslated := p.Event.Spec().Sections
	for _, date := range dates {
		other := &date.Event.Spec
		if other.Accessible.Allocation != holdfast.Public {
			spaces := int(cmp.Or(other.Accessible.SpacesPerOrder, eventspec.SpacesPerOrderDefault))
			f.WheelchairsMax = max(f.WheelchairsMax, min(spaces, f.TicketsMax))
		}
		names := make(map[string]bool, len(other.Sections))
		for i := range other.Sections {
			names[other.Sections[i].Name] = true
		}
		f.Sections = slices.DeleteFunc(f.Sections, func(s page.Section) bool {
			return int(s.Index) >= len(untranslated) || !names[untranslated[s.Index].Name]
		})
		f.Seated = f.Seated || other.HasSeats() && !spec.HasSeats()
	}
	f.ByTicketType = !f.Seated && len(f.Sections) > 1 && len(f.Sections) == own
}

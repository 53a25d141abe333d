package queuehttp

import (
	"cmp"
	"io"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the pages of seat wishes. page/static/wish.js keeps a wish in the browser's storage, and sends it
// through the API. A browser without JavaScript keeps it in a cookie, which the button of the visitor's turn sends
// along.

const (
	cookieWish = "hf_wish_" // name prefix of the per-event cookie with a wish, in the form of seatwish.Wish.text
	// wishTicketsMax limits the numbers that the form offers.
	wishTicketsMax = 10
)

func wishCookie(p *server.PageRequest) string {
	return cookieWish + strconv.FormatUint(uint64(p.Event.Room().Ref.ID), 10)
}

// savedWish returns the wish in the browser's cookie, or nil.
func savedWish(p *server.PageRequest) *seatwish.Wish {
	return seatwish.Parse(p.CookieValue(wishCookie(p)), &p.View.Event.Spec)
}

// wishFormView returns the form for a wish, with the values of the browser's cookie.
func wishFormView(p *server.PageRequest) page.WishForm {
	spec := &p.View.Event.Spec
	f := page.WishForm{
		Sections:   present.Sections(p),
		TicketsMax: min(present.SeatsPerHold(p), wishTicketsMax),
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
	f.Dates = wishDates(p)
	f.OrAnyDate = true
	f.ByKind = !f.Seated && len(f.Sections) > 1
	f.Counts = map[holdfast.SectionIndex]int{}
	if w := savedWish(p); w != nil {
		f.OrAnyDate = w.OrAnyDate
		copy(f.PreferredDates[:], w.Dates)
		for _, kind := range w.Tickets {
			f.Counts[holdfast.SectionIndex(kind.Section)] = kind.Count
		}
		f.Saved = true
		f.Count = w.Count
		f.Wheelchairs = w.Wheelchairs
		f.AllowSplit = w.AllowSplit
		f.PriceMaxMinor = w.PriceMaxMinor
		f.OrAnywhere = w.OrAnywhere
		copy(f.Preferred[:], w.Sections)
	}
	prices := []int64{0, f.PriceMaxMinor} // the saved price stays on offer when the event's prices change
	for _, tier := range present.Tiers(p) {
		prices = append(prices, tier.Price.AmountMinor)
	}
	slices.Sort(prices)
	for _, minor := range slices.Compact(prices)[1:] {
		f.Prices = append(f.Prices, present.Money(p, minor))
	}
	return f
}

// wishPage shows the form to a browser without JavaScript, in which the waiting room reloads too often to fill one in.
func (s *Service) wishPage(p *server.PageRequest) error {
	v := page.WishView{Frame: p.Frame, Event: present.EventHead(p), Wish: wishFormView(p)}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Wish(w, v) })
}

// wishForm saves a wish in the browser's cookie, or removes it. The shop keeps nothing.
func (s *Service) wishForm(p *server.PageRequest) error {
	if p.PostFormValue("remove") != "" {
		DropSavedWish(p)
		return p.Redirect("/queue")
	}
	number := func(field string) int {
		n, _ := strconv.Atoi(p.PostFormValue(field))
		return n
	}
	w := seatwish.Wish{Count: max(number("count"), number("wheelchairs")), Wheelchairs: number("wheelchairs"),
		AllowSplit: p.PostFormValue("together") == "", PriceMaxMinor: int64(number("price")),
		OrAnywhere: p.PostFormValue("anywhere") != ""}
	for _, field := range p.PostForm["section"] {
		section, err := strconv.Atoi(field)
		if err != nil {
			break // "any section" ends the list
		}
		w.Sections = append(w.Sections, section)
	}
	w.Dates = slices.DeleteFunc(slices.Clone(p.PostForm["date"]), func(name string) bool { return name == "" })
	w.OrAnyDate = p.PostFormValue("any_date") != "" || p.PostForm.Has("date") && len(w.Dates) == 0
	for section := range p.View.Event.Spec.Sections {
		if count := number("tickets-" + strconv.Itoa(section)); count != 0 {
			w.Tickets = append(w.Tickets, seatwish.Kind{Section: section, Count: count})
		}
	}
	if _, err := w.Selections(); err != nil {
		return p.RedirectError(err, "/wish")
	}
	p.SetCookie(wishCookie(p), w.Text(), server.VisitorLife)
	return p.Redirect("/queue")
}

// A HoldWishFunc holds the seats of a saved wish for a visitor whose session has just started, and writes the response.
type HoldWishFunc func(*server.PageRequest, *seatwish.Wish) error

// DropSavedWish deletes the wish in the browser's cookie.
func DropSavedWish(p *server.PageRequest) { p.DropCookie(wishCookie(p)) }

// wishDates returns the coming dates of the waiting room. Each has the name of its venue, unless all have the same.
func wishDates(p *server.PageRequest) (heads []page.EventHead) {
	dates := p.Event.RoomDates()
	travels := slices.ContainsFunc(dates, func(date *eventcache.Event) bool {
		return date.Spec().Details.Venue.Name != dates[0].Spec().Details.Venue.Name
	})
	for _, date := range dates {
		head := page.EventHead{Name: date.Ref.Name, When: present.EventHeadOf(p, date.Spec()).When}
		if travels {
			head.Where = date.Spec().Details.Venue.Name
		}
		if !date.Settings().IsPast() {
			heads = append(heads, head)
		}
	}
	return heads
}

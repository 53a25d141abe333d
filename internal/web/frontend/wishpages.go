package frontend

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file has the pages of seat wishes. page/static/wish.js keeps a wish in the browser's storage, and sends it through
// the API. A browser without JavaScript keeps it in a cookie, which the button of the visitor's turn sends along.

const (
	cookieWish = "hf_wish_" // name prefix of the per-event cookie with a wish, in the form of wishRequest.text
	// wishTicketsMax limits the numbers that the form offers.
	wishTicketsMax = 10
	// choicesField is the parameter of the seat map's address that says that a wish was refused. Its value has the nearest
	// choices, separated by "_", each in the form of wishRequest.text but with its price in place of the highest price.
	choicesField = "choices"
)

func (p *pageRequest) wishCookie() string {
	return cookieWish + strconv.FormatUint(uint64(p.event.Ref.ID), 10)
}

// text returns the wish as numbers between dots: count, wheelchairs, split, highest price, anywhere, and the sections.
func (w *wishRequest) text() string {
	bit := map[bool]int{true: 1}
	text := fmt.Sprintf("%d.%d.%d.%d.%d", w.Count, w.Wheelchairs, bit[w.AllowSplit], w.PriceMaxMinor, bit[w.OrAnywhere])
	for _, section := range w.Sections {
		text += "." + strconv.Itoa(section)
	}
	return text
}

// parseWish reverses wishRequest.text. It returns nil unless text is a valid wish for the event.
func (p *pageRequest) parseWish(text string) *wishRequest {
	var n []int
	for field := range strings.SplitSeq(text, ".") {
		number, err := strconv.Atoi(field)
		if err != nil {
			return nil
		}
		n = append(n, number)
	}
	if len(n) < 5 {
		return nil
	}
	w := &wishRequest{Count: n[0], Wheelchairs: n[1], AllowSplit: n[2] != 0, PriceMaxMinor: int64(n[3]),
		OrAnywhere: n[4] != 0, Sections: n[5:]}
	unknown := func(section int) bool { return section >= len(p.view.Event.Spec.Sections) }
	if _, err := w.selection(); err != nil || slices.ContainsFunc(w.Sections, unknown) {
		return nil
	}
	return w
}

// savedWish returns the wish in the browser's cookie, or nil.
func (p *pageRequest) savedWish() *wishRequest { return p.parseWish(p.cookie(p.wishCookie())) }

// wishFormView returns the form for a wish, with the values of the browser's cookie.
func (p *pageRequest) wishFormView() page.WishForm {
	spec := &p.view.Event.Spec
	f := page.WishForm{Sections: p.sections(), TicketsMax: min(p.seatsPerHold(), wishTicketsMax), OrAnywhere: true}
	var accessible []eventspec.Span
	if spec.Accessible.Allocation != holdfast.Public {
		accessible = spec.Allocations[spec.Accessible.Allocation-1].Spans
		f.WheelchairsMax = min(
			int(cmp.Or(spec.Accessible.SpacesPerOrder, eventspec.SpacesPerOrderDefault)),
			f.TicketsMax,
		)
	}
	f.Sections = slices.DeleteFunc(f.Sections, func(s page.Section) bool { // none of its seats is on offer
		return p.view.Sections[s.Index].Blocked == s.Total &&
			!slices.ContainsFunc(accessible, func(span eventspec.Span) bool { return span.Section == s.Index })
	})
	f.Seated = slices.ContainsFunc(f.Sections, func(s page.Section) bool { return !s.General })
	f.Count, f.Preferred = min(2, f.TicketsMax), [...]int{-1, -1, -1}
	if w := p.savedWish(); w != nil {
		f.Saved, f.Count, f.Wheelchairs, f.AllowSplit = true, w.Count, w.Wheelchairs, w.AllowSplit
		f.PriceMaxMinor, f.OrAnywhere = w.PriceMaxMinor, w.OrAnywhere
		copy(f.Preferred[:], w.Sections)
	}
	prices := []int64{0, f.PriceMaxMinor} // the saved price stays on offer when the event's prices change
	for _, tier := range p.tiers() {
		prices = append(prices, tier.Price.AmountMinor)
	}
	slices.Sort(prices)
	for _, minor := range slices.Compact(prices)[1:] {
		f.Prices = append(f.Prices, p.money(minor))
	}
	return f
}

// wishPage shows the form to a browser without JavaScript, in which the waiting room reloads too often to fill one in.
func (s *Server) wishPage(p *pageRequest) error {
	v := page.WishView{Frame: p.frame, Event: p.eventHead(), Wish: p.wishFormView()}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Wish(w, v) })
}

// wishForm saves a wish in the browser's cookie, or removes it. The shop keeps nothing.
func (s *Server) wishForm(p *pageRequest) error {
	if p.PostFormValue("remove") != "" {
		s.dropCookie(p.w, p.wishCookie())
		return p.redirect("/queue")
	}
	number := func(field string) int { n, _ := strconv.Atoi(p.PostFormValue(field)); return n }
	w := wishRequest{Count: max(number("count"), number("wheelchairs")), Wheelchairs: number("wheelchairs"),
		AllowSplit: p.PostFormValue("together") == "", PriceMaxMinor: int64(number("price")),
		OrAnywhere: p.PostFormValue("anywhere") != ""}
	for _, field := range p.PostForm["section"] {
		section, err := strconv.Atoi(field)
		if err != nil {
			break // "any section" ends the list
		}
		w.Sections = append(w.Sections, section)
	}
	if _, err := w.selection(); err != nil {
		return p.redirectError(err, "/wish")
	}
	s.setCookie(p.w, p.wishCookie(), w.text(), visitorLife)
	return p.redirect("/queue")
}

// holdWish holds the seats of a wish for a visitor who has a session, and sends the browser to the checkout, or to the
// seat map with the nearest choices. A visitor who has seats already keeps them, unless replace is true.
func (p *pageRequest) holdWish(w *wishRequest, replace bool) error {
	ref, err := p.s.holdRef(p.request, holdfast.HoldID{})
	h, held := p.openHold()
	if held {
		ref.Hold = h.ID
	}
	if err == nil && (replace || !held) {
		h, err = p.s.holdSeats(p.request, ref, &createHoldRequest{Wish: w})
	}
	refusal, refused := errors.AsType[*holdfast.Refusal](err)
	switch status, _ := httpError(err); {
	case err == nil:
		p.s.dropCookie(p.w, p.wishCookie())
		p.s.setCookie(p.w, cookieHold, h.ID.String(), visitorLife)
		return p.redirect("/checkout")
	case refused && refusal.Outcome == holdfast.BuyerHasHold: // another tab was faster
		return p.redirect("/checkout")
	case refused && (refusal.Outcome == holdfast.WishUnmet || len(refusal.Choices) > 0):
		p.s.dropCookie(p.w, p.wishCookie())
		var choices []string
		for _, c := range choiceResponses(refusal.Choices) {
			c.Wish.PriceMaxMinor = c.PriceMinor
			choices = append(choices, c.Wish.text())
		}
		return p.redirect("/seats?" + choicesField + "=" + strings.Join(choices, "_"))
	case errors.Is(err, holdfast.SessionRequired) && replace:
		return p.redirectWithoutSession(err)
	case errors.Is(err, holdfast.SessionRequired), !replace && status >= http.StatusTooManyRequests:
		return p.redirectError(err, "/queue") // its button tries again
	}
	return p.redirectError(err, "/seats")
}

// nearestChoices reads the choices for a refused wish from the page's address. It returns nil if no wish was refused.
// Anybody can write such an address, but a choice is only a wish, and so never costs more than it says.
func (p *pageRequest) nearestChoices() *page.Nearest {
	query, nearest := p.URL.Query(), &page.Nearest{}
	if !query.Has(choicesField) {
		return nil
	}
	for text := range strings.SplitSeq(query.Get(choicesField), "_") {
		w := p.parseWish(text)
		if w == nil || len(w.Sections) > 1 || w.OrAnywhere || len(nearest.Choices) == holdfast.WishChoicesMax {
			continue
		}
		c := page.Choice{
			Count:       w.Count,
			Wheelchairs: w.Wheelchairs,
			Apart:       w.AllowSplit,
			Price:       p.money(w.PriceMaxMinor),
		}
		for _, i := range w.Sections {
			c.Section, c.Standing = p.view.Event.Spec.Sections[i].Name, p.view.Event.Spec.Sections[i].General()
		}
		w.PriceMaxMinor = holdfast.WishChoice{PriceMinor: w.PriceMaxMinor}.PriceMaxMinor()
		c.Wish = w.text()
		nearest.Choices = append(nearest.Choices, c)
	}
	return nearest
}

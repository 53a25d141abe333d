package shop

import (
	"errors"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// choicesField is the parameter of the seat map's URL that says that a wish was refused. Its value has the nearest
// choices, separated by "_", each in the form of seatwish.Wish.text but with its price in place of the maximum price.
const choicesField = "choices"

// HoldSavedWish is a queuehttp.HoldWishFunc.
func (s *Service) HoldSavedWish(p *server.PageRequest, w *seatwish.Wish) error {
	return s.holdWish(p, w, false)
}

// holdWish holds the seats of a wish for a visitor who has a session, and sends the browser to the checkout, or to the
// seat map with the nearest choices. A visitor who has seats already keeps them, unless replace is true.
func (s *Service) holdWish(p *server.PageRequest, w *seatwish.Wish, replace bool) error {
	ref, err := s.HoldRef(p.Request, holdfast.HoldID{})
	h, held := s.OpenHold(p)
	if held {
		ref.Hold = h.ID
	}
	if err == nil && (replace || !held) {
		h, err = s.holdOnDates(p.Request, ref, &CreateHoldRequest{Wish: w})
	}
	refusal, refused := errors.AsType[*holdfast.Refusal](err)
	switch status, _ := server.HTTPError(err); {
	case err == nil:
		queuehttp.DropSavedWish(p)
		rememberNewHold(p.Request, h.ID)
		return p.Redirect("/checkout")
	case refused && refusal.Outcome == holdfast.BuyerHasHold && p.Event.SharesRoom():
		return p.Redirect("/dates")
	case isUnmet(err) && namesDates(w):
		queuehttp.DropSavedWish(p)
		return p.Redirect("/dates?" + choicesField)
	case isUnmet(err) && len(w.Tickets) > 0:
		queuehttp.DropSavedWish(p)
		return p.Redirect("/seats?" + choicesField)
	case refused && refusal.Outcome == holdfast.BuyerHasHold: // another tab was faster
		return p.Redirect("/checkout")
	case refused && (refusal.Outcome == holdfast.WishUnmet || len(refusal.Choices) > 0):
		queuehttp.DropSavedWish(p)
		var choices []string
		for _, c := range seatwish.Choices(refusal.Choices) {
			c.Wish.PriceMaxMinor = c.PriceMinor
			choices = append(choices, c.Wish.Text())
		}
		return p.Redirect("/seats?" + choicesField + "=" + strings.Join(choices, "_"))
	case errors.Is(err, holdfast.SessionRequired) && replace:
		return s.redirectWithoutSession(p, err)
	case errors.Is(err, holdfast.SessionRequired), !replace && status >= http.StatusTooManyRequests:
		return p.RedirectError(err, "/queue") // its button tries again
	}
	return p.RedirectError(err, "/seats")
}

// nearestChoices reads the choices for a refused wish from the page's URL. It returns nil if no wish was refused.
// Anybody can write such a URL, but a choice is only a wish, and so never costs more than it says.
func nearestChoices(p *server.PageRequest) *page.Nearest {
	query := p.URL.Query()
	nearest := &page.Nearest{}
	if !query.Has(choicesField) {
		return nil
	}
	for text := range strings.SplitSeq(query.Get(choicesField), "_") {
		w := seatwish.Parse(text, &p.View.Event.Spec)
		if w == nil || w.Count == 0 || len(w.Sections) > 1 || w.OrAnywhere || len(nearest.Choices) == holdfast.WishChoicesMax {
			continue
		}
		c := page.Choice{
			Count:       w.Count,
			Wheelchairs: w.Wheelchairs,
			Apart:       w.AllowSplit,
			Price:       present.Money(p, w.PriceMaxMinor),
		}
		for _, i := range w.Sections {
			c.Section = p.View.Event.Spec.Sections[i].Name
			c.Standing = p.View.Event.Spec.Sections[i].General()
		}
		w.PriceMaxMinor = holdfast.WishChoice{PriceMinor: w.PriceMaxMinor}.PriceMaxMinor()
		c.Wish = w.Text()
		nearest.Choices = append(nearest.Choices, c)
	}
	return nearest
}

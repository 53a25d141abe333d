package queuehttp

import (
	"io"
	"net/http"
	"strconv"

	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the pages of seat wishes. page/static/wish.js keeps a wish in the browser's storage, and sends it
// through the API. A browser without JavaScript keeps it in a cookie, which the button of the visitor's turn sends
// along.

// cookieWish is the name prefix of the per-event cookie with a wish, in the form of seatwish.Wish.Text.
const cookieWish = "hf_wish_"

func wishCookie(p *server.PageRequest) string {
	return cookieWish + strconv.FormatUint(uint64(p.Event.Room().Ref.ID), 10)
}

// savedWish returns the wish in the browser's cookie, or nil.
func savedWish(p *server.PageRequest) *seatwish.Wish {
	return seatwish.Parse(p.CookieValue(wishCookie(p)), &p.View.Event.Spec)
}

// wishFormView returns the form for a wish, with the values of the browser's cookie.
func wishFormView(p *server.PageRequest) page.WishForm {
	return present.WishForm(p, p.Event.RoomDates(), savedWish(p))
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
	w := seatwish.FromForm(p.PostForm, &p.View.Event.Spec)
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

package shop

import (
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the link in a mail that offers seats to a visitor on the waitlist.

// offerPage serves the link in a waitlist offer email. It shows a confirmation button instead of accepting the offer at
// once, because mail scanners open links automatically.
func (s *Service) offerPage(p *server.PageRequest) error {
	v := page.ConfirmView{
		Frame:   p.Frame,
		Title:   p.Locale.Text("Tickets are available for you"),
		Message: present.EventHead(p).Title,
		Button:  p.Locale.Text("Show my offer"),
		Action:  p.URL.EscapedPath(),
		Fields: []page.Field{{Name: "t",
			Value: p.FormValue("t")}},
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Confirm(w, v) })
}

// offerForm accepts an emailed waitlist offer by transferring the held seats to the visitor who submits the form. The
// emailed link deliberately does not act as a sign-in. If it did, a recipient who forwarded the link to a friend could
// later see the friend's order.
func (s *Service) offerForm(p *server.PageRequest) error {
	id, valid := s.cfg.Secret.VerifyOfferToken(p.PostFormValue("t"), p.Event.Ref.ID)
	if !valid {
		return apierror.NotFound("offer")
	}
	ref, err := s.HoldRef(p.Request, id)
	if err != nil {
		return p.RedirectError(err, "/queue")
	}
	if err := queue.ClaimOffer(p.Context(), s.cfg.Client, ref); err != nil {
		return p.RedirectError(err, "/waitlist")
	}
	p.SetCookie(CookieHold, ref.Hold.String(), server.VisitorLife)
	return p.Redirect("/waitlist")
}

package shop

import (
	"errors"
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the link in an email that offers seats to a visitor on the waitlist, or to the entrant of a ballot.

// offerPage serves the link in a waitlist offer email. It shows a confirmation button instead of accepting the offer at
// once, because email scanners open links automatically.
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
	_, err := s.claimOffer(p.Request, id)
	if errors.Is(err, holdfast.HoldNotYours) { // only a ballot's offer belongs to someone before it is claimed
		return p.RedirectError(errNotWinner, "/ballot")
	}
	if status, _ := server.HTTPError(err); status == http.StatusUnauthorized {
		return p.RedirectError(err, "/queue") // it offers to sign in
	}
	if err != nil {
		return p.RedirectError(err, "/waitlist")
	}
	return p.Redirect("/waitlist")
}

var errNotWinner = apierror.New(http.StatusForbidden, holdfast.HoldNotYours.String(),
	"these seats are held for the winner of a ballot; confirm the address with which you entered").WithSubcode("not_the_winner")

// claimOffer makes the visitor the buyer of an emailed offer of the request's event.
func (s *Service) claimOffer(r *server.Request, offer holdfast.HoldID) (client.HoldRef, error) {
	ref, err := s.HoldRef(r, offer)
	if err != nil {
		return ref, err
	}
	var entrant holdfast.BuyerID
	if key, err := s.cfg.SignIn.EntrantKey(r); err == nil {
		entrant = key.Buyer()
	}
	if err := queue.ClaimOffer(r.Context(), s.cfg.Client, ref, entrant); err != nil {
		return ref, err
	}
	r.SetCookie(CookieHold, offer.String(), server.VisitorLife)
	return ref, nil
}

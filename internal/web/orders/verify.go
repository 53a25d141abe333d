package orders

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file decides who may transfer or return the tickets of a link. The link is not enough, because emails are
// forwarded. It also takes the browser in which they were bought, their holder's session of My tickets, or a code
// that is emailed to them.
//
// The code works only for the visitor who asked for it, so forwarding that email gives nothing away either. The visitor
// types the address, because an edge frontend may not read it.

// cookieVerified names the cookie that says until when a typed code holds, so that it is typed once. It does not have the code,
// which could then be guessed without a limit.
const cookieVerified = "hf_verified"

var (
	errNotVerified = apierror.New(http.StatusForbidden, "verification_required",
		"the link alone cannot transfer, exchange or return tickets; nothing was changed: use the browser or the secret with "+
			"which they were bought, or ask for a code by email")
	errOtherAddress = apierror.InvalidInput("email", "email_not_of_tickets",
		"these tickets were not sent to this address")
	errNoCodesWithoutEmail = apierror.New(http.StatusForbidden, "verification_required",
		"this shop sends no email; use the browser in which the tickets were bought, or ask the organizer").
		WithSubcode("verification_without_email")
)

// checkMayChange returns an error unless the visitor has proved to hold the tickets of a link.
func (s *Service) checkMayChange(r *server.Request, link ticketLink) error {
	if link.only == 0 && s.isBuyerOf(r, &link.order) || s.hasTypedCode(r, link) || s.isSignedInAsHolder(r, link) {
		return nil
	}
	if ok, err := s.checkCode(r, link, r.URL.Query().Get("code")); !ok {
		return cmp.Or[error](err, errNotVerified)
	}
	return nil
}

func (s *Service) mayChange(r *server.Request, link ticketLink) bool {
	return s.checkMayChange(r, link) == nil
}

// checkCode reports whether a code is right. Its error says that too many were wrong.
func (s *Service) checkCode(r *server.Request, link ticketLink, code string) (bool, error) {
	if code == "" || !r.Visitor.HasSecret {
		return false, nil
	}
	return s.cfg.Mailer.CheckCode(r, link.order.PurchaseID().String(), func() bool {
		return s.cfg.Secret.IsVerificationCode(code, codeSubject(r, link), s.cfg.Now())
	})
}

// rememberTypedCode sets cookieVerified. Its MAC covers the code's subject, so a new holder or address ends it.
func (s *Service) rememberTypedCode(r *server.Request, link ticketLink) {
	subject := codeSubject(r, link)
	until := binary.LittleEndian.AppendUint64(nil, uint64(s.cfg.Now().Add(clustersecret.VerificationLife).Unix()))
	signed := s.cfg.Secret.AddMAC(hashdomain.VerifiedCookie, until, subject[:])
	r.SetCookie(cookieVerified, base64.RawURLEncoding.EncodeToString(signed), clustersecret.VerificationLife)
}

func (s *Service) hasTypedCode(r *server.Request, link ticketLink) bool {
	signed, err := base64.RawURLEncoding.DecodeString(r.CookieValue(cookieVerified))
	if err != nil || len(signed) == 0 || !r.Visitor.HasSecret {
		return false
	}
	subject := codeSubject(r, link)
	until, ok := s.cfg.Secret.CheckMAC(hashdomain.VerifiedCookie, signed, subject[:])
	return ok && s.cfg.Now().Unix() < int64(binary.LittleEndian.Uint64(until))
}

// codeSubject ties a code to the visitor, and to the purchase's present address or the ticket's present holder.
func codeSubject(r *server.Request, link ticketLink) hashdomain.Hash {
	holder := binary.LittleEndian.AppendUint16(nil, link.order.TicketVersion)
	if link.only != 0 {
		holder = link.order.Tickets[link.only-1].Holder[:]
	}
	purchase := link.order.PurchaseID()
	return hashdomain.TicketsSubject.Sum(r.Visitor.Secret[:], purchase[:], holder)
}

// codeName identifies the visitor's codes for a link to the mailer, which limits unused ones.
func codeName(r *server.Request, link ticketLink) string {
	subject := codeSubject(r, link)
	return string(subject[:])
}

// emailCode emails a code, if the address is that of the link's holder.
func (s *Service) emailCode(r *server.Request, link ticketLink, typed string) error {
	if !s.canEmailTickets() {
		return errNoCodesWithoutEmail
	}
	address, err := email.Parse(typed)
	if err != nil {
		return err
	}
	if err := s.cfg.Mailer.LimitLinks(r, mailer.Verification, address); err != nil {
		return err
	}
	if matches, err := s.isAddressOf(r, link, address); err != nil {
		return err
	} else if !matches {
		return errOtherAddress
	}
	l := r.Language()
	letter := s.cfg.Mailer.Letter(r)
	letter.Subject = l.Text("Your confirmation code")
	letter.Paragraphs = []string{l.Text("Enter this code to view, transfer, exchange or return your tickets. It is valid for 30 minutes.")}
	letter.Code = s.cfg.Secret.VerificationCode(codeSubject(r, link), s.cfg.Now())
	letter.Footnote = l.Text("Do not share it with anyone. If you did not ask for it, someone else has the link to your tickets.")
	s.cfg.Mailer.LinkSent(r, codeName(r, link))
	return s.cfg.Mailer.SendNow(r, address, letter)
}

// isAddressOf reports whether an address is that of the order or, for a friend's link, that of the friend.
func (s *Service) isAddressOf(r *server.Request, link ticketLink, address email.Address) (bool, error) {
	contact := s.cfg.Checkout.EmailHash(r.Event.Spec().Organization, address)
	if contact == (holdfast.EmailHash{}) { // it would match all orders without an address
		return false, nil
	}
	list := s.cfg.Client.OrdersOf
	if link.only != 0 {
		list = s.cfg.Client.OrdersHeldBy
	}
	isHolders := func(t holdfast.Transfer) bool { return t.ID == link.order.Tickets[link.only-1].Holder }
	for order, err := range list(r.Context(), r.Event.Ref, contact) {
		if err != nil {
			return false, err
		}
		if order.ID == link.order.ID {
			return link.only == 0 || slices.ContainsFunc(order.Transfers, isHolders), nil
		}
	}
	return false, nil
}

// VerificationRequest asks for the code with which tickets are transferred or returned.
type VerificationRequest struct {
	Email string `json:"email"` // the address to which the tickets were sent
}

var errVisitorMissing = apierror.New(http.StatusUnauthorized, "identity_required",
	`a code works only for the visitor who asks for it: send "Authorization: Visitor" with a secret`).
	WithSubcode("visitor_missing")

func (s *Service) postVerification(r *server.Request, link ticketLink) error {
	var in VerificationRequest
	if err := r.ReadJSON(&in); err != nil {
		return err
	}
	if !r.Visitor.HasSecret {
		return errVisitorMissing
	}
	if err := s.emailCode(r, link, in.Email); err != nil {
		return err
	}
	return r.NoContent()
}

// verifyPath returns the path of verifyPage. It leads on to the page of a ticket or, with 0, to that of the link.
func (l ticketLink) verifyPath(number holdfast.TicketNumber) string {
	return l.path("/verify") + "&ticket=" + strconv.Itoa(int(number))
}

// verifyFirst sends a visitor who has only the link to verifyPage.
func verifyFirst(r *server.Request, t heldTicket, _ error) error {
	return r.SeeOther(t.link.verifyPath(t.Number))
}

// afterVerifying returns the page to which verifyPage leads on.
func afterVerifying(r *server.Request, link ticketLink) string {
	if number, err := strconv.ParseUint(r.FormValue("ticket"), 10, 8); err == nil && number != 0 {
		if r.FormValue("games") != "" {
			return link.gamesPath(holdfast.TicketNumber(number), "")
		}
		return link.changePath(holdfast.Ticket{Number: holdfast.TicketNumber(number)})
	}
	return link.path("")
}

func (s *Service) verifyPage(r *server.Request, link ticketLink) error {
	switch {
	case s.mayChange(r, link):
		return r.SeeOther(afterVerifying(r, link))
	case !s.canEmailTickets():
		return errNoCodesWithoutEmail
	}
	return s.writeVerify(r, link, page.VerifyView{})
}

func (s *Service) writeVerify(r *server.Request, link ticketLink, v page.VerifyView) error {
	p := r.NewPage()
	v.Frame = p.Frame
	v.Event = present.EventHead(p)
	v.Action = p.URL.RequestURI()
	v.Tickets = link.path("")
	v.Email = strings.TrimSpace(p.PostFormValue("email"))
	status := http.StatusOK
	if v.Errors != nil {
		status = http.StatusBadRequest
	}
	return p.Render(status, func(w io.Writer) error { return s.cfg.Pages.Verify(w, v) })
}

// verifyForm handles both steps: it emails a code to the address, and then takes the code.
func (s *Service) verifyForm(r *server.Request, link ticketLink) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	l := r.Language()
	if r.PostFormValue("action") != "code" {
		err := s.emailCode(r, link, r.PostFormValue("email"))
		if isInvalid(err, "email") {
			wrong := map[string]string{"email": l.Text("Please enter the email address the tickets were sent to.")}
			return s.writeVerify(r, link, page.VerifyView{Errors: wrong})
		} else if err != nil {
			return err
		}
		return s.writeVerify(r, link, page.VerifyView{Sent: true})
	}
	if ok, err := s.checkCode(r, link, strings.TrimSpace(r.PostFormValue("code"))); !ok {
		wrong := map[string]string{"code": l.Text("This code is incorrect or has expired. Check it, or request a new one.")}
		if err != nil {
			wrong["code"] = server.ErrorText(l, err)
		}
		return s.writeVerify(r, link, page.VerifyView{Sent: true, Errors: wrong})
	}
	s.rememberTypedCode(r, link)
	s.cfg.Mailer.LinkOpened(codeName(r, link))
	return r.SeeOther(afterVerifying(r, link))
}

package checkouthttp

import (
	"bytes"
	"io"
	"net/http"

	"rsc.io/qr"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the page that takes the place of the checkout while a hold waits for a bank transfer. The buyer's cookie opens it,
// and so does the emailed link, which is the hold's payment link. The first email adds the reference as the parameter r. That
// proves the address, so the page shows no reference before the confirmation.

const (
	byTransfer  = "transfer" // CheckoutRequest.Method, and the action of the checkout's form
	byCardQuery = "&by=card" // makes the link of a transfer open the ordinary checkout
)

func paysByCard(r *server.Request) bool { return hasLink(r) && r.URL.Query().Get("by") == "card" }

func (s *Service) beginTransfer(r *server.Request, ref client.HoldRef, details checkout.BuyerDetails) (checkout.BeginResult, error) {
	bill, err := s.cfg.Checkout.BeginTransfer(r.Context(), r.Event, ref.Buyer, ref.Hold, details, func() error {
		if s.cfg.Mailer.LimitFreeOrder(r, details.Email) != nil { // both email an address that nobody has confirmed or paid for
			return &holdfast.Refusal{Op: "begin bank transfer", Outcome: holdfast.BankTransferUnavailable}
		}
		return nil
	})
	return checkout.BeginResult{Quote: bill}, err
}

func (s *Service) openTransferPage(p *server.PageRequest, h holdfast.Hold) error {
	link, err := s.cfg.Checkout.Client.GetPaymentLink(p.Context(), p.Event.Ref, h.ID)
	if err != nil {
		return err
	}
	return s.writeTransfer(p, &link, h)
}

// writeTransfer renders a transfer in any state. h counts only while it is open or paid.
func (s *Service) writeTransfer(p *server.PageRequest, link *holdfast.PaymentLink, h holdfast.Hold) error {
	t := link.Transfer
	v := page.BankTransferView{Event: present.EventHead(p), State: link.State.String(), Action: checkoutPath(p.Request),
		IsTest: p.Event.Spec().PaymentRules.Mode == holdfast.ModeTest, HasRefund: t.HasOrder, Total: link.Amount}
	switch {
	case link.State == holdfast.PaymentLinkPaid:
		// Buyers forward this page's link to whoever pays, so it alone does not give the tickets.
		if own, err := s.cfg.Shop.HoldRef(p.Request, link.Hold); err == nil && own.Buyer == h.Buyer {
			v.OrderPath = s.cfg.Secret.OrderPath(p.Event.Ref.ID, link.Hold.Order(), 0)
		}
	case link.State != holdfast.PaymentLinkOpen:
	case t.Confirmed:
		pay := ordersummary.InstructionsFor(link)
		v.Holder = pay.Holder
		v.IBAN = pay.IBAN
		v.Reference = pay.Reference
		v.Due = pay.Amount
		v.DueOn = p.Locale.Day(t.DueOn())
		if pay.QRText != "" {
			var svg bytes.Buffer
			if err := ticket.WriteSVG(&svg, pay.QRText, pay.Reference); err != nil {
				return err
			}
			v.QR = svg.Bytes()
		}
		if pay.Amount == link.Amount && s.cfg.Accounts.For(p.Event) != nil {
			v.CardPath = s.cfg.Secret.PaymentLinkPath(p.Event.Ref, h.ID) + byCardQuery
		}
	case hasLink(p.Request) && p.FormValue("r") == t.Reference.String():
		v.State = "confirm"
		v.Reference = t.Reference.String()
		if !hasPassedChallenge(p.Request, h.ID) {
			v.Challenge = s.cfg.Bots.View(p)
		}
	default:
		v.State = "emailed"
		v.Email = s.savedDraft(p.Request, h.Buyer).Get("email")
	}
	if link.State == holdfast.PaymentLinkOpen {
		v.Event = present.EventHeadOfHold(p, h)
		v.Hold = *present.Hold(p, h)
	}
	v.Frame = p.Frame
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.BankTransfer(w, v) })
}

// transferForm confirms or withdraws the transfer of an open hold.
func (s *Service) transferForm(p *server.PageRequest, h holdfast.Hold) (err error) {
	back := "/checkout" + linkQuery(p.Request)
	switch action := p.PostFormValue("action"); action {
	case "confirm":
		reference, ok := holdfast.ParseBankReference(p.PostFormValue("r"))
		if !ok || !hasLink(p.Request) {
			return errLinkUnknown
		}
		if !hasPassedChallenge(p.Request, h.ID) {
			err = s.cfg.Bots.Check(p.Request, "bank transfer "+h.ID.String(), botcheck.FormAnswer(p.Request))
		}
		if err == nil {
			err = s.cfg.Checkout.Client.ConfirmBankTransfer(p.Context(), p.Event.Ref, h.ID, reference)
		}
		if err != nil {
			back += "&r=" + reference.String()
		}
	case "back", "cancel":
		link, readErr := s.cfg.Checkout.Client.GetPaymentLink(p.Context(), p.Event.Ref, h.ID)
		if readErr != nil {
			return readErr
		}
		if action == "back" && link.Transfer != nil && link.Transfer.Confirmed { // an old tab must not release the seats
			break
		}
		err = s.cfg.Checkout.Client.WithdrawBankTransfer(p.Context(), p.Event.Ref, h.ID)
		if err == nil && action == "back" { // the link has ended with the transfer
			back = "/checkout"
		} else if err == nil {
			return p.SeeOther(s.cfg.Secret.PaymentLinkPath(p.Event.Ref, h.ID))
		}
	}
	if err != nil {
		return p.RedirectError(err, back)
	}
	return p.Redirect(back)
}

// transferImage serves the QR code for emails, whose readers show no SVG.
func (s *Service) transferImage(r *server.Request) error {
	ref, err := s.linkedHold(r)
	if err != nil {
		return err
	}
	link, err := s.cfg.Checkout.Client.GetPaymentLink(r.Context(), ref.Event, ref.Hold)
	if err != nil {
		return err
	}
	if link.Transfer == nil || !link.Transfer.Confirmed || link.State != holdfast.PaymentLinkOpen {
		return errLinkUnknown
	}
	text := ordersummary.InstructionsFor(&link).QRText
	if text == "" {
		return errLinkUnknown
	}
	code, err := qr.Encode(text, qr.M)
	if err != nil {
		return err
	}
	return r.Bytes(http.StatusOK, "image/png", code.PNG())
}
